// SPDX-License-Identifier: Apache-2.0

extension PrometheusMetrics {
    /// Help texts for the metrics of ProcessHub and of this backend. The guide *Operating a cluster* explains how to
    /// respond to each.
    package static let ownHelp = [
        "metrics_refused_total":
            "Metrics omitted because the limit was reached or the name is used by another type.",
        "process_hub_activities_running": "Attempts of activities that this node runs, by type.",
        "process_hub_activities_waiting": "Processes that wait for a place for an activity on this node, by type.",
        "process_hub_activity_attempts_total": "Attempts of activities that have answered or failed, by type.",
        "process_hub_call_duration_seconds": "How long calls took, on the caller's side or in the method.",
        "process_hub_call_errors_total": "Calls that ended with an error.",
        "process_hub_calls_total": "Calls and casts that ended, with or without an error.",
        "process_hub_certificate_seconds_left": "Seconds until the node's or the CA's certificate expires.",
        "process_hub_dead_letters_total": "Sends and activities that were given up and kept as dead letters.",
        "process_hub_dropped_answers_total": "Replies dropped because the send queue was full.",
        "process_hub_dropped_casts_total": "Casts that were accepted but could not be delivered.",
        "process_hub_dropped_dead_letters_total": "Dead letters that were dropped to make room for later ones.",
        "process_hub_dropped_hook_calls_total": "Events dropped because a hook was too slow.",
        "process_hub_dropped_machine_messages_total": "Messages between nodes dropped: queue full or no connection.",
        "process_hub_failed_casts_total": "Casts whose turn ended with an error.",
        "process_hub_failing_processes": "Processes in the cluster that are not running because they failed.",
        "process_hub_failed_hooks_total": "Hooks that threw, or changed a child into one that breaks a limit.",
        "process_hub_failed_status_writes_total": "Attempts to write the node's status that failed.",
        "process_hub_failed_store_writes_total": "Attempts to write to a hub's store that failed.",
        "process_hub_forgotten_keys_total": "Idempotency keys that were forgotten before their time.",
        "process_hub_guessed_states_total": "Processes that went on without members that may have a newer state.",
        "process_hub_membership_events_total": "Membership events observed by this node, by event.",
        "process_hub_members": "Nodes of the cluster, as this one sees them.",
        "process_hub_overdue_hooks_total": "Hooks that exceeded their time limit.",
        "process_hub_overdue_turns_total": "Turns that ran past their callers' deadlines.",
        "process_hub_broken_cycles_total": "Calls that were failed because they closed a cycle of waiting calls.",
        "process_hub_pool_stalls_total": "Times that the concurrency pool was blocked for seconds.",
        "process_hub_traps_total": "Traps of processes on any member.",
        "process_hub_processes": "Processes that this node runs, by kind.",
        "process_hub_overloaded": "1 while the node refuses calls because of this limit.",
        "process_hub_refused_calls_total": "Calls refused because they would have waited too long, or found no room.",
        "process_hub_field_gaps": "Stored entities of a kind whose fields are not filled in yet.",
        "process_hub_refused_epochs_total": "Epochs from more than a year ahead: a clock is wrong.",
        "process_hub_refused_frames_total": "Frames from peers that this node rejected.",
        "process_hub_states_set_aside_total": "States that lost a fork and were set aside.",
        "process_hub_transport_events_total": "What happened to connections, certificates and the listener.",
        "process_hub_stalled_processes": "Processes that have been unable to start or to commit for ten seconds.",
        "process_hub_store_setbacks_total": "Times that a shared store lost writes which it had acknowledged.",
        "process_hub_unfit": "Whether this node hosts nothing for a hub, because its store or its clock is wrong.",
        "process_hub_unsaved_records": "States, starts and stops not yet written to a hub's store.",
    ]
}
