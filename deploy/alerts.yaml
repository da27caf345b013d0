# SPDX-License-Identifier: Apache-2.0
#
# The alerts of the guide "Operating a cluster", for `rule_files` in Prometheus. Check it with `promtool check rules`.
groups:
  - name: process-hub
    rules:
      - alert: ProcessHubNodeDied
        expr: increase(process_hub_membership_events_total{event="died"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} saw a node die"
          description: "`phub top` names the node. Look for a crash, an out-of-memory kill or a host failure."
      - alert: ProcessHubCallsRefused
        expr: rate(process_hub_refused_calls_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses calls"
          description: "`phub top` lists the longest queues. Spread the work, speed up the methods or add nodes."
      - alert: ProcessHubOverloaded
        expr: process_hub_overloaded > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing calls, and its limit is the {{ $labels.limit }}"
          description: Add nodes for the processor, speed up the database, or split the process that `phub top` names.
      - alert: ProcessHubCertificateExpires
        expr: process_hub_certificate_seconds_left < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: It is the node's or the CA's. Replace the files, which the node reloads without a restart.
      - alert: ProcessHubProcessesFail
        # A process in a crash loop is up for a moment after each restart.
        expr: max(max_over_time(process_hub_failing_processes[2m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} processes are in a crash loop"
          description: "`phub top` shows their errors. Fix the cause, then deploy or run `phub restart`."
      - alert: ProcessHubWorkFails
        # On a busy node, some activity may always wait for its next attempt.
        expr: process_hub_failing_work{sort!="activity"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a failing {{ $labels.sort }}"
          description: "`phub top` names them, with their errors. A failing state is one that the node cannot read."
      - alert: ProcessHubJobSkipped
        expr: increase(process_hub_skipped_job_runs_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A job has skipped a time, because its last run had not ended
          description: "`phub jobs` names it. Give it a deadline, or a longer period."
      - alert: ProcessHubProcessesStalled
        expr: process_hub_stalled_processes > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} processes on {{ $labels.instance }} cannot start or commit"
          description: "`phub top` names them, and `phub why` says what each waits for."
      - alert: ProcessHubProcessTrapped
        expr: increase(process_hub_traps_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} saw a process trap"
          description: The log of the node that ended names the process. Fix the bug and deploy.
      - alert: ProcessHubTargetMissing
        expr: up{job="phub"} == 0 or absent(up{job="phub"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ or $labels.instance \"any node\" }}"
          description: Check that the node runs, and the token and certificate of the scrape job.
      - alert: ProcessHubSavesFail
        expr: increase(process_hub_failed_store_writes_total[2m]) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its store"
          description: The log has the error. Keep the nodes running, because unsaved changes are only in their memory.
      - alert: ProcessHubNodeUnfit
        expr: process_hub_unfit > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} hosts nothing for the hub {{ $labels.hub }}"
          description: Its database or its clock differs from the other nodes'. Its log and `/ready` say which.
      - alert: ProcessHubStoreWentBack
        expr: increase(process_hub_store_setbacks_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} saw its store lose acknowledged writes"
          description: Look for a failover or a restore. Processes that were asleep may have older states.
      - alert: ProcessHubSendsGivenUp
        expr: increase(process_hub_dead_letters_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Sends were given up, and are kept as dead letters
          description: "`phub set-aside` lists them. Fix the cause, then retry or discard each."
