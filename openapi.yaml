openapi: 3.1.0
info:
  title: ProcessHub administration
  version: "1"
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: |
    Every node answers this, by default on a free port of 127.0.0.1. `phub` finds it by itself; others read the port from the
    line `admin:` that `phub node` prints, and the token from the file `token` beside the status files:

        curl -H "Authorization: Bearer $(cat /tmp/phub-$(id -u)/token)" http://127.0.0.1:PORT/v1/nodes

    The token in the file `read-token` beside it is for those who only look: every GET takes it, and any other method answers
    403 to it. States, the events of a process and the texts of errors are closed to it.

    `phub token NAME --call KIND.METHOD` makes a scoped token, which may only call, subscribe, edit and list its kinds.
    Anything else answers 403 with the code `missingRight`.

    Any node knows what runs on all of them, and can start, stop, call and move it. `/v1/node` and `/v1/events` are about
    the node that is asked.

    A body has at most 1 MiB, and its JSON is nested at most 72 deep. In a query, `+` is a space and `%2B` a plus sign.

    Each answer to a change has an `outcome`: `executed`, `notExecuted` (it did not happen and never will) or `unknown` (it
    may have happened, or may yet). Fields may be added; those that are there keep their meaning.
servers:
  - url: http://127.0.0.1:8080
security:
  - token: []
tags:
  - name: node
  - name: processes
  - name: state
  - name: events
paths:
  /live:
    get:
      tags: [node]
      summary: Whether the program answers
      operationId: live
      security: []
      responses:
        "200": {$ref: "#/components/responses/Text"}
  /ready:
    get:
      tags: [node]
      summary: Whether the node serves, and knows what runs on the members
      operationId: ready
      description: >-
        A node that finds others by DNS is not ready while it is alone and no name has had an address. Nor is a node
        that has no quorum, or that cannot save while a majority of the members can. The answer says why.
      security: []
      responses:
        "200": {$ref: "#/components/responses/Text"}
        "503": {$ref: "#/components/responses/Fault"}
  /metrics:
    get:
      tags: [node]
      summary: Metrics in the text format of Prometheus, if the program has any
      operationId: metrics
      responses:
        "200": {$ref: "#/components/responses/Text"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/nodes:
    get:
      tags: [node]
      summary: The members of the cluster, as the node that is asked sees them
      operationId: nodes
      responses:
        "200":
          description: Sorted by name
          content:
            application/json:
              schema:
                type: object
                required: [nodes, access]
                properties:
                  nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}
                  access: {enum: [read, all], description: What the token of the request allows}
                  dead: {type: array, items: {$ref: "#/components/schemas/DeadNode"}, description: Those that this node saw die}
        default: {$ref: "#/components/responses/Fault"}

  /v1/overview:
    get:
      tags: [node]
      summary: What is wrong in the cluster, gathered from all members
      operationId: overview
      responses:
        "200":
          description: Members that do not answer within two seconds are marked
          content:
            application/json:
              schema:
                type: object
                required: [cluster, time, access, nodes, dead, failing, failingCount, quarantines, busiest, queues, events]
                properties:
                  cluster: {type: string}
                  time: {$ref: "#/components/schemas/Time"}
                  access: {enum: [read, all]}
                  nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}
                  dead: {type: array, items: {$ref: "#/components/schemas/DeadNode"}}
                  failing:
                    description: Up to 20 processes that are quarantined or stalled, are down after a failure, or failed in the last minute
                    type: array
                    items: {$ref: "#/components/schemas/Process"}
                  failingCount: {type: integer}
                  failingWork:
                    description: Up to 5 processes of each sort. A `state` is one that a node failed to read in the last five minutes
                    type: array
                    items:
                      type: object
                      required: [hub, id, sort, text]
                      properties:
                        hub: {type: string}
                        id: {type: string}
                        sort: {type: string, description: "`timer`, `job`, `send`, `activity`, `state`, `list` with a kind as its id, or `gateway` with the name of a list"}
                        text: {type: string}
                  moreFailingWork: {type: integer, description: At most so many are left out}
                  isWorkKnown: {type: boolean, description: Whether all members have reported their failing work}
                  progress:
                    description: The imports, erasures and backfills that are under way, or have ended in the last minute
                    type: array
                    items: {type: object, required: [hub, text], properties: {hub: {type: string}, text: {type: string}}}
                  badRequests:
                    description: The latest unknown names and malformed requests of the gateways' clients
                    type: array
                    items:
                      type: object
                      required: [hub, text, count, time]
                      properties:
                        hub: {type: string}
                        name: {type: string, description: As the client has sent it}
                        text: {type: string}
                        count: {type: integer}
                        time: {$ref: "#/components/schemas/Time"}
                  stuckSends: {type: array, maxItems: 20, items: {$ref: "#/components/schemas/StuckSend"}}
                  deadLetterCount: {type: integer, description: Of the hubs whose dead letters could be counted within a second}
                  activities:
                    description: The types of activity that a member has had work for, the failing ones first
                    type: array
                    maxItems: 20
                    items: {$ref: "#/components/schemas/ActivityLoad"}
                  orphans: {type: array, maxItems: 20, items: {type: string}, description: A sentence for each new kind that is refused because it may be a renamed type}
                  crashCosts: {type: array, items: {type: string}, description: What a crash may cost each kind of this node}
                  quarantines:
                    type: array
                    items:
                      type: object
                      required: [hub, kind, id, why]
                      properties:
                        hub: {type: string}
                        kind: {type: string}
                        id: {type: [string, "null"], description: Null if the whole kind is quarantined}
                        why: {type: string}
                  methods:
                    description: The calls of the last five minutes on the present members, most errors first, then most calls
                    type: array
                    maxItems: 100
                    items:
                      type: object
                      required: [kind, method, calls, errors, refusals]
                      properties:
                        kind: {type: string}
                        method: {type: string, description: The library's own methods are in parentheses}
                        calls: {type: integer}
                        errors: {type: integer, description: Without the refusals}
                        refusals: {type: integer, description: Calls that threw an error which the kind declares}
                        mean: {type: number, description: Seconds in the method}
                        p99: {type: number, description: The highest 99th percentile of any node}
                  gateway:
                    description: What gateways have served in the last five minutes, most errors first, then most time
                    type: array
                    maxItems: 100
                    items:
                      type: object
                      required: [hub, name, sort, count, perSecond, errors, refusals, followers, seconds]
                      properties:
                        hub: {type: string}
                        name: {type: string}
                        sort: {type: string, description: "`command`, `read`, `list` or `live`"}
                        count: {type: integer, description: "Requests, or the results of a list"}
                        perSecond: {type: number}
                        errors: {type: integer}
                        refusals: {type: integer, description: "Declared refusals and missing rights, without `badRequests`"}
                        followers: {type: integer}
                        seconds:
                          description: "The time of all requests together, by part: `waiting`, `waking`, `method`, `saving`, `lists`"
                          type: object
                          additionalProperties: {type: number}
                        p99: {type: number, description: The highest 99th percentile of the whole time on any node}
                  deploys:
                    description: When a node started with another label `version` than the node before it; oldest first
                    type: array
                    maxItems: 31
                    items:
                      type: object
                      required: [release, time]
                      properties:
                        release: {type: string}
                        time: {$ref: "#/components/schemas/Time"}
                  busiest: {type: array, maxItems: 10, items: {$ref: "#/components/schemas/Load"}}
                  queues: {type: array, maxItems: 10, items: {$ref: "#/components/schemas/Load"}}
                  events: {$ref: "#/components/schemas/PastEvents"}
        default: {$ref: "#/components/responses/Fault"}

  /v1/graphs:
    get:
      tags: [node]
      summary: The measurements of the last hour, of all nodes
      operationId: graphs
      parameters:
        - {name: since, in: query, description: The time of the first point that is wanted, schema: {type: string, pattern: '^(20[0-9]{2}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,3})?Z)?$'}}
      responses:
        "200":
          description: Oldest first
          content:
            application/json:
              schema:
                type: object
                required: [stepSeconds, points]
                properties:
                  stepSeconds: {type: integer}
                  points:
                    type: array
                    items:
                      type: object
                      required: [time, moves, nodes, kinds]
                      properties:
                        time: {$ref: "#/components/schemas/Time"}
                        moves: {type: integer, description: Processes that moved or were taken over in this step}
                        nodes:
                          type: object
                          additionalProperties:
                            type: object
                            required: [cores, memoryBytes]
                            properties: {cores: {type: number}, memoryBytes: {type: integer}, storeLag: {type: number}}
                        kinds:
                          type: object
                          additionalProperties:
                            type: object
                            required: [callsPerSecond, errorsPerSecond]
                            properties:
                              callsPerSecond: {type: number}
                              errorsPerSecond: {type: number, description: Without the errors that the kind declares}
                              mean: {type: number, description: Seconds in methods}
                              p99: {type: number, description: The highest 99th percentile of any node}
        default: {$ref: "#/components/responses/Fault"}

  /v1/timers:
    get:
      tags: [processes]
      summary: The next timers of all processes, awake or asleep; wakes none
      operationId: timers
      parameters:
        - {$ref: "#/components/parameters/hub"}
      responses:
        "200":
          description: The next one first, of each hub's 100 processes that are due next. One that does not answer is left out
          content:
            application/json:
              schema:
                type: object
                required: [timers]
                properties:
                  timers:
                    type: array
                    maxItems: 100
                    items:
                      type: object
                      required: [hub, id, timer]
                      properties:
                        hub: {type: string}
                        id: {type: string}
                        timer: {$ref: "#/components/schemas/Timer"}
        default: {$ref: "#/components/responses/Fault"}

  /v1/jobs:
    get:
      tags: [processes]
      summary: The jobs that members declare, with their next times and last runs
      operationId: jobs
      parameters:
        - {$ref: "#/components/parameters/hub"}
      responses:
        "200":
          description: By hub and name
          content:
            application/json:
              schema:
                type: object
                required: [jobs]
                properties:
                  jobs:
                    type: array
                    items:
                      type: object
                      required: [hub, id, name, isRunning, runs]
                      properties:
                        hub: {type: string}
                        id: {type: string, description: That of its entity}
                        name: {type: string}
                        timer: {$ref: "#/components/schemas/Timer"}
                        isRunning: {type: boolean, description: Whether a run has not ended}
                        current: {$ref: "#/components/schemas/PendingActivity"}
                        failure: {type: string, description: Why it counts as failing}
                        progress: {type: string, description: "Only for a backfill: how far it has come, in words"}
                        isDone: {type: boolean, description: Only for a backfill}
                        isHalted: {type: boolean, description: Only for a backfill}
                        runs:
                          description: The last 20 attempts and skipped times, newest first. An attempt whose node ended is missing
                          type: array
                          items:
                            type: object
                            required: [time, seconds, node, result]
                            properties:
                              time: {$ref: "#/components/schemas/Time"}
                              seconds: {type: number}
                              node: {type: string}
                              result: {type: string, enum: [succeeded, failed, skipped]}
                              error: {type: string}
        default: {$ref: "#/components/responses/Fault"}
  /v1/jobs/halt:
    post:
      tags: [processes]
      summary: Halts a backfill, which keeps its place
      operationId: haltBackfill
      description: It gets 404 with the code `unknownJob` if no member declares the backfill.
      parameters:
        - {$ref: "#/components/parameters/hub"}
        - {name: name, in: query, required: true, schema: {type: string, minLength: 1}}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/jobs/resume:
    post:
      tags: [processes]
      summary: Lets a halted backfill go on
      operationId: resumeBackfill
      description: It gets 404 with the code `unknownJob` if no member declares the backfill.
      parameters:
        - {$ref: "#/components/parameters/hub"}
        - {name: name, in: query, required: true, schema: {type: string, minLength: 1}}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/jobs/run:
    post:
      tags: [processes]
      summary: Begins a run of a job, and does not wait for it
      operationId: runJob
      description: It gets 404 with the code `unknownJob`, or 409 with `stillRunning` if the last run has not ended.
      parameters:
        - {$ref: "#/components/parameters/hub"}
        - {name: name, in: query, required: true, schema: {type: string, minLength: 1}}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}

  /v1/kinds:
    get:
      tags: [processes]
      summary: The kinds that the node knows and their methods; for a scoped token, those that it may use
      operationId: kinds
      parameters:
        - {$ref: "#/components/parameters/hub"}
      responses:
        "200":
          description: Types have their Swift names
          content:
            application/json:
              schema:
                type: object
                required: [kinds]
                properties:
                  kinds:
                    type: array
                    items:
                      type: object
                      required: [name, hub, methods, errors]
                      properties:
                        name: {type: string}
                        hub: {type: string}
                        errors: {type: array, items: {type: string}, description: The errors that arrive with their values}
                        crashCost: {type: string, description: "What a process may lose when this node crashes, in words"}
                        fields: {type: array, description: "Only for an entity, and not for a scoped token", items: {$ref: "#/components/schemas/Field"}}
                        secretProperties: {type: array, items: {type: string}, description: The paths that the dashboard hides}
                        fieldGaps: {type: integer, description: The stored entities whose fields are not filled in yet}
                        methods:
                          type: array
                          items:
                            type: object
                            required: [name, parameters, result, isIdempotent]
                            properties:
                              name: {type: string}
                              parameters:
                                type: array
                                items:
                                  type: object
                                  required: [label, type]
                                  properties: {label: {type: string}, type: {type: string}}
                              result: {type: [string, "null"]}
                              isIdempotent: {type: boolean}
        default: {$ref: "#/components/responses/Fault"}

  /v1/nodes/{name}:
    parameters:
      - {$ref: "#/components/parameters/node"}
    delete:
      tags: [node]
      summary: Makes all members forget a dead node
      operationId: dismiss
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/node/drain:
    post:
      tags: [node]
      summary: Moves every process off this node, which takes none until it is uncordoned
      operationId: drain
      requestBody: {$ref: "#/components/requestBodies/Drain"}
      responses:
        "200": {$ref: "#/components/responses/Drained"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/node/cordon:
    post:
      tags: [node]
      summary: Keeps what runs on this node, and lets it take nothing new until it is uncordoned
      operationId: cordon
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/node/uncordon:
    post:
      tags: [node]
      summary: Lets this node take processes again
      operationId: uncordon
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/cluster/reset-size:
    post:
      tags: [node]
      summary: Makes the members that this node sees the whole cluster, so that they have a quorum
      operationId: resetSize
      description: >-
        Use it only if the missing nodes are gone for good. It answers 409 with `noSize` if all hubs have the partition
        strategy `sharedStore`.
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/nodes/{name}/drain:
    parameters:
      - {$ref: "#/components/parameters/node"}
    post:
      tags: [node]
      summary: Moves every process off a member, which takes none until it is uncordoned
      operationId: drainMember
      requestBody: {$ref: "#/components/requestBodies/Drain"}
      responses:
        "200": {$ref: "#/components/responses/Drained"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/nodes/{name}/cordon:
    parameters:
      - {$ref: "#/components/parameters/node"}
    post:
      tags: [node]
      summary: Keeps what runs on a member, and lets it take nothing new until it is uncordoned
      operationId: cordonMember
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/nodes/{name}/uncordon:
    parameters:
      - {$ref: "#/components/parameters/node"}
    post:
      tags: [node]
      summary: Lets a member take processes again
      operationId: uncordonMember
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes:
    get:
      tags: [processes]
      summary: Processes, a page at a time, sorted by id
      operationId: processes
      parameters:
        - {$ref: "#/components/parameters/hub"}
        - {name: kind, in: query, schema: {type: string}}
        - {name: node, in: query, description: Where they run, schema: {type: string}}
        - {name: tag, in: query, schema: {type: string}}
        - {name: search, in: query, description: "What stands in their id, tags or metadata", schema: {type: string}}
        - {name: state, in: query, description: Any but `asleep` if it is empty, schema: {enum: [running, waiting, failing, asleep, ""]}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: after, in: query, description: "`next` of the page before", schema: {type: string}}
      responses:
        "200":
          description: A page
          content:
            application/json:
              schema:
                type: object
                required: [processes, next, total]
                properties:
                  processes: {type: array, items: {$ref: "#/components/schemas/Process"}}
                  next: {type: [string, "null"], description: "Goes into `after` for the next page; null on the last"}
                  silent: {type: string, description: "A member that did not answer, so that its entities may be missing"}
                  total: {type: integer, description: "How many match on all pages; for `asleep`, on this one, which may be empty before the last"}
        default: {$ref: "#/components/responses/Fault"}
    post:
      tags: [processes]
      summary: Starts a process, wherever it belongs, and answers when it runs
      operationId: start
      parameters:
        - {$ref: "#/components/parameters/hub"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, kind]
              additionalProperties: false
              properties:
                id: {$ref: "#/components/schemas/ID"}
                kind: {type: string, minLength: 1, examples: [counter], description: One that the node that is asked knows}
                arguments: {description: "What the kind's initializer takes, as its type reads it"}
                metadata: {type: [object, "null"], additionalProperties: {$ref: "#/components/schemas/MetadataValue"}}
                tags: {type: [array, "null"], maxItems: 16, items: {$ref: "#/components/schemas/Tag"}}
      responses:
        "201": {$ref: "#/components/responses/Change"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/tagged:
    get:
      tags: [processes]
      summary: The ids of all processes with a tag, awake or asleep
      description: >-
        Asks every member, and reads the stores if the hub has sleeping processes. It fails if a member does not answer,
        so the list is complete.
      operationId: tagged
      parameters:
        - {$ref: "#/components/parameters/hub"}
        - {name: tag, in: query, required: true, schema: {$ref: "#/components/schemas/Tag"}}
      responses:
        "200":
          description: The list, sorted
          content:
            application/json:
              schema:
                type: object
                required: [ids, unreadable]
                properties:
                  hub: {type: string, description: Missing if no hub has such a process}
                  ids: {type: array, items: {$ref: "#/components/schemas/ID"}}
                  unreadable:
                    type: array
                    items: {$ref: "#/components/schemas/ID"}
                    description: Sleeping processes that may have the tag, because their stored data cannot be decoded
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [processes]
      summary: One process
      operationId: lookup
      responses:
        "200":
          description: The process
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Process"}
        default: {$ref: "#/components/responses/Fault"}
    delete:
      tags: [processes]
      summary: Stops a process and deletes its state
      operationId: stop
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/why:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [processes]
      summary: Why a process is where it is
      operationId: why
      responses:
        "200":
          description: The reason, in words and as fields
          content:
            application/json:
              schema:
                type: object
                required: [id, hub, node, state, reason, place, recorded, failures, why]
                properties:
                  id: {type: string}
                  hub: {type: string}
                  node: {type: [string, "null"]}
                  state: {$ref: "#/components/schemas/State"}
                  reason: {enum: [hashed, placed, moving, staying, failing, waiting, partitioned, asleep]}
                  place: {type: [string, "null"], description: Where the rules have it run now}
                  recorded: {type: array, items: {type: string}, description: "Nodes named for it by a move, its start or a strategy"}
                  failures: {type: integer}
                  why: {type: string}
                  placement: {type: string, description: "`why` without the last failure, stuck sends and activities"}
                  failure: {$ref: "#/components/schemas/Failure"}
                  hasGivenUp: {type: boolean}
                  held: {type: string}
                  stalled: {type: string}
        default: {$ref: "#/components/responses/Fault"}

  /v1/processes/{id}/history:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [processes]
      summary: What the members remember of a process, also of one that is stopped or asleep
      operationId: history
      responses:
        "200":
          description: Its starts, moves, failures and ends
          content:
            application/json:
              schema:
                type: object
                required: [events]
                properties:
                  events: {$ref: "#/components/schemas/PastEvents"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/call:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [processes]
      summary: Calls a method
      operationId: call
      parameters:
        - name: Idempotency-Key
          in: header
          description: |
            A call that is repeated with its key takes effect once and gets the first answer. The key with another method or
            other arguments gets 422 with the code `keyReused`. Quotes around it are not part of it. Each token
            has its own keys.
          schema: {type: string, minLength: 1, maxLength: 255, pattern: '^[!#-~]([ -~]*[!-~])?$'}
        - name: Idempotency-Key-Born
          in: header
          description: |
            When the first request with this key was made. A repeat that is too late then fails with the code `expired`.
            Without it, a process that remembers 100 000 such keys refuses new ones with the code `overloaded`.
          schema: {type: string, format: date-time}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [method]
              additionalProperties: false
              properties:
                method: {type: string, minLength: 1, examples: [value], description: "`increment(by:)`, or `increment` where that is clear"}
                arguments:
                  type: [array, object, "null"]
                  description: In order, or by the labels that `/v1/kinds` lists; each as the method's type reads it
                start:
                  description: What to start if no process has this id, awake or asleep
                  type: [object, "null"]
                  required: [kind]
                  additionalProperties: false
                  properties:
                    kind: {type: string, minLength: 1, examples: [counter]}
                    arguments: {description: "What the kind's initializer takes"}
                    idleSeconds: {type: [number, "null"], minimum: 0.001, maximum: 31536000, description: It sleeps after so long without a call}
                    metadata: {type: [object, "null"], additionalProperties: {$ref: "#/components/schemas/MetadataValue"}}
                    tags: {type: [array, "null"], maxItems: 16, items: {$ref: "#/components/schemas/Tag"}}
      responses:
        "200":
          description: What it returned
          content:
            application/json:
              schema:
                type: object
                required: [outcome, result]
                properties:
                  outcome: {$ref: "#/components/schemas/Outcome"}
                  result: {description: Null if the method returns nothing}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/events:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [events]
      summary: The events that a process publishes, each once and in order, wherever it runs
      operationId: subscribe
      description: |
        Server-sent events. Each has an `id`, and its JSON value as data. Three have a name: `end` after the process was
        stopped; `error`, which also ends the stream, with the code `fellBehind`, `rewound` or `missingRight`; and `skipped`
        for an event that cannot be decoded or has no JSON form. The data of the last two is the `error` of a `Fault`.
        The stream begins with an `id` without data. If it just closes, go on at any node with the last id.
      parameters:
        - {name: after, in: query, description: "The id of the last event that you have, or `start`; without it, only new events", schema: {type: string}}
        - {name: signals, in: query, description: "Whether to add the events `signal` and `output`, which have no id. Their data is that of a gateway's stream.", schema: {type: boolean, default: false}}
        - {name: Last-Event-ID, in: header, description: "Takes the place of `after`", schema: {type: string}}
      responses:
        "200":
          description: Events
          content:
            text/event-stream:
              schema: {type: string}
        default: {$ref: "#/components/responses/Fault"}

  /v1/processes/{id}/move:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [processes]
      summary: Moves a process to another node, where it stays until that node leaves
      operationId: move
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [to]
              additionalProperties: false
              properties:
                to: {type: string, minLength: 1, examples: [b], description: The name of a node}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/rebalance:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [processes]
      summary: Evens out the nodes of a hub that uses the load balancer, with few moves
      operationId: rebalance
      parameters:
        - {name: preview, in: query, description: Only returns the moves, schema: {type: boolean, default: false}}
      description: |
        Needs the full-access token. It answers when every move has ended, with 200 even if some have failed. It gets the
        code `invalidConfiguration` under another distribution, and `severalHubs` if several hubs use the load balancer
        and `hub` selects none.
      responses:
        "200":
          description: The moves that were made, and those that failed
          content:
            application/json:
              schema:
                type: object
                required: [hub, moves, failures]
                properties:
                  hub: {type: string}
                  moves: {type: array, items: {$ref: "#/components/schemas/RebalanceMove"}}
                  failures: {type: array, items: {$ref: "#/components/schemas/RebalanceMove"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/erase:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [processes]
      summary: Stops a process and deletes its data, also what a stop leaves behind
      operationId: erase
      parameters:
        - {name: preview, in: query, description: Only returns `hadData`, schema: {type: boolean, default: false}}
        - {name: cancelActivities, in: query, description: Gives up activities instead of waiting for them, schema: {type: boolean, default: false}}
      description: |
        Needs the full-access token. It also succeeds for a process that has stopped or never existed, and is safe to
        repeat. It waits up to 30 seconds for the process's sends to end, and then gets 504 with those that are open.
        It gets 409 with the code `severalHubs` if the node has several hubs and neither `hub` nor the kind of an
        entity selects one. It gets the code `unknownKind` if the hub has nothing of the id, and the id names a kind
        that is neither declared nor stored.
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/restart:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [processes]
      summary: Makes the next instance of a process now
      operationId: restart
      parameters:
        - {name: fresh, in: query, description: "Discards what the process has not saved, or had not saved when it failed", schema: {type: boolean, default: false}}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/events:
    get:
      tags: [events]
      summary: What happens in the hubs of the node that is asked
      operationId: events
      description: |
        Server-sent events. The data of each is an object with `event` (the name of a hook: `activated`,
        `registryInserted`, `childrenMigrated`, …), `node` (who tells it), `hub`, `time`, and what belongs to the event: `id` or
        `ids` and `count`, `on`, `from`, `to`, `member`, `cause`, `reason`, `failures`. `missed` says how many came before and
        are lost.
      parameters:
        - {$ref: "#/components/parameters/hub"}
      responses:
        "200":
          description: Events, until the connection or the node ends
          content:
            text/event-stream:
              schema: {type: string}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/state:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: The state of a process, without waking it; needs the full token
      operationId: state
      responses:
        "200": {$ref: "#/components/responses/HeldState"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/edit:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: Wakes an entity and returns its exact state; needs the full token or the right `--edit KIND`
      operationId: stateToEdit
      responses:
        "200":
          description: Change `state`, and post all of this
          content:
            application/json:
              schema:
                type: object
                required: [revision, state]
                properties:
                  revision: {type: string}
                  state: {description: Any JSON}
        default: {$ref: "#/components/responses/Fault"}
    post:
      tags: [state]
      summary: Edits the state of an entity, and sets the old one aside; needs the same rights
      description: |
        If the state no longer has the revision, the answer is 409 with the code `stale`. If the release that runs the
        entity cannot decode the result, it is 400 with `undecodableArguments`.
      operationId: edit
      parameters:
        - {name: preview, in: query, description: Whether to return the difference and change nothing, schema: {type: boolean, default: false}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              oneOf: [{required: [state]}, {anyOf: [{required: [set]}, {required: [asOf]}]}]
              properties:
                revision: {type: string, description: Only a preview may leave it out}
                state: {description: The whole new state}
                set: {type: object, description: New values by path, examples: [{gold: 100, items.0.name: tea}]}
                asOf: {type: string, description: "An `entry` of the history or a time, whose state is put back, also into a stopped entity. `set` is applied after it"}
                force: {type: boolean, description: "With `asOf`, goes back although there are `lostSecrets`"}
      responses:
        "200":
          description: The outcome is `notExecuted` after a preview, or if nothing differs
          content:
            application/json:
              schema:
                type: object
                required: [outcome, revision, difference]
                properties:
                  outcome: {$ref: "#/components/schemas/Outcome"}
                  revision: {type: string, description: That of the state which the entity has now}
                  difference: {$ref: "#/components/schemas/Difference"}
                  setAside: {type: string, description: The id of the old state}
                  lostSecrets: {type: array, items: {type: string}, description: The secrets that an earlier state comes back without}
        default: {$ref: "#/components/responses/Fault"}
  /v1/processes/{id}/changes:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/idInQuery"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: The history of an entity, which may sleep or be stopped; needs the full token or the right `--edit KIND`
      operationId: changesOfEntity
      parameters:
        - {name: method, in: query, description: Only changes by this method, schema: {type: string}}
        - {name: property, in: query, description: Only changes at this path, schema: {type: string}}
        - {name: after, in: query, description: The `next` of the page before, schema: {type: string}}
        - {name: release, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        "200": {$ref: "#/components/responses/Changes"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/changes:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: All that a release has changed in a kind, entity by entity; needs the same rights
      operationId: changesOfRelease
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1}}
        - {name: release, in: query, required: true, schema: {type: string, minLength: 1}}
        - {name: method, in: query, description: Only changes by this method, schema: {type: string}}
        - {name: property, in: query, description: Only changes at this path, schema: {type: string}}
        - {name: after, in: query, description: The `next` of the page before, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
      responses:
        "200": {$ref: "#/components/responses/Changes"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/changes/revert:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Takes a property, or else whole states, back to the values before a release; needs the same rights
      operationId: revert
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1}}
        - {name: release, in: query, required: true, schema: {type: string, minLength: 1}}
        - {name: method, in: query, description: Only changes by this method, schema: {type: string}}
        - {name: property, in: query, description: Only changes at this path, schema: {type: string}}
        - {name: after, in: query, description: The `next` of the page before, schema: {type: string}}
        - {name: preview, in: query, description: Whether to change nothing, schema: {type: boolean, default: false}}
        - {name: force, in: query, description: Whether to revert parts of transactions too, schema: {type: boolean, default: false}}
      responses:
        "200":
          description: One page of the entities. Repeat the request with `next` as `after`, until there is none
          content:
            application/json:
              schema:
                type: object
                required: [entities]
                properties:
                  next: {type: string}
                  entities:
                    type: array
                    items:
                      type: object
                      required: [id]
                      properties:
                        id: {type: string}
                        difference: {$ref: "#/components/schemas/Difference"}
                        skipped: {type: string, description: Why the entity keeps its value}
                        failed: {type: string, description: The error of its edit}
        default: {$ref: "#/components/responses/Fault"}
  /v1/forked-states:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    delete:
      tags: [state]
      summary: Discards all states that have lost a fork
      operationId: discardForked
      parameters:
        - {name: kind, in: query, description: Only those of this kind, schema: {type: string}}
      responses:
        "200":
          description: Their number
          content:
            application/json:
              schema:
                type: object
                required: [outcome, states]
                properties:
                  outcome: {$ref: "#/components/schemas/Outcome"}
                  states: {type: integer}
        default: {$ref: "#/components/responses/Fault"}
  /v1/replaced-states:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    delete:
      tags: [state]
      summary: Discards all states that edits and restores have set aside
      operationId: discardReplaced
      responses:
        "200":
          description: Their number
          content:
            application/json:
              schema:
                type: object
                required: [outcome, states]
                properties:
                  outcome: {$ref: "#/components/schemas/Outcome"}
                  states: {type: integer}
        default: {$ref: "#/components/responses/Fault"}
  /v1/entities:
    get:
      tags: [state]
      summary: The entities of a kind, awake or asleep; the read-only token gets only their keys, by key
      operationId: findEntities
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1, examples: [Order]}}
        - {$ref: "#/components/parameters/hub"}
        - {name: where, in: query, description: 'Conditions, which need the full token. Each is a field, one of `=`, `!=`, `<`, `<=`, `>`, `>=` or `~` for contains, and a value without quotes. Dates are ISO 8601. In an optional field `null` is no value, and `"null"` is that text.', schema: {type: array, items: {type: string}, examples: [["user=ada", "total>=100"]]}}
        - {name: sort, in: query, description: The field to sort by instead of the key, schema: {type: string}}
        - {name: order, in: query, description: The direction of `sort`, schema: {type: string, enum: [ascending, descending], default: ascending}}
        - {name: limit, in: query, description: "The size of a page, which is 100 if only `after` is given. Without both, the answer has all matches, or is the error `tooLarge` beyond 10 000 or 64 MiB", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: after, in: query, description: "`next` of the previous page", schema: {type: string}}
        - {name: states, in: query, description: Whether to include the states, schema: {type: boolean, default: false}}
      responses:
        "200":
          description: The page
          content:
            application/json:
              schema:
                type: object
                required: [hub, kind, fields, entities, next, unreadable]
                properties:
                  hub: {type: string}
                  kind: {type: string}
                  fields: {type: array, items: {$ref: "#/components/schemas/Field"}}
                  entities:
                    type: array
                    items:
                      type: object
                      required: [id, key, node]
                      properties:
                        id: {type: string}
                        key: {type: string}
                        node: {type: [string, "null"], description: Null unless it is awake}
                        fields: {type: object, description: "By name. Dates are ISO 8601, and decimals and integers from 2^63 on are strings"}
                        state: {description: Any JSON}
                  next: {type: [string, "null"], description: Null at the end}
                  unreadable: {type: integer, description: Those left out because their states cannot be read}
        default: {$ref: "#/components/responses/Fault"}
  /v1/entities/count:
    get:
      tags: [state]
      summary: The number of entities of a kind that meet the conditions
      operationId: countEntities
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1, examples: [Order]}}
        - {$ref: "#/components/parameters/hub"}
        - {name: where, in: query, description: As for `/v1/entities`, schema: {type: array, items: {type: string}, examples: [["user=ada", "total>=100"]]}}
      responses:
        "200":
          description: The number
          content:
            application/json:
              schema:
                type: object
                required: [count, unreadable]
                properties:
                  count: {type: integer}
                  unreadable: {type: integer, description: Those left out because their states cannot be read}
        default: {$ref: "#/components/responses/Fault"}
  /v1/entities/export:
    get:
      tags: [state]
      summary: A page of entities as JSON lines that an import reads; needs the full token
      operationId: exportEntities
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1, examples: [Order]}}
        - {$ref: "#/components/parameters/hub"}
        - {name: where, in: query, description: As for `/v1/entities`, schema: {type: array, items: {type: string}, examples: [["user=ada"]]}}
        - {name: after, in: query, description: The `next` of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        "200":
          description: The page
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BulkPage"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/entities/import:
    post:
      tags: [state]
      summary: Creates those entities of some rows that do not exist
      operationId: importEntities
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1, examples: [Order]}}
        - {$ref: "#/components/parameters/hub"}
        - {name: preview, in: query, description: Whether only to check the rows, schema: {type: boolean, default: false}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rows]
              properties:
                header: {$ref: "#/components/schemas/ImportRow"}
                rows: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/ImportRow"}}
                exactRows:
                  type: array
                  maxItems: 500
                  items: {$ref: "#/components/schemas/ImportRow"}
                  description: Replaces `rows`. The answer then has `isExact`
                checkedRows:
                  type: array
                  maxItems: 500
                  items: {$ref: "#/components/schemas/ImportRow"}
                  description: Replaces both. A node before 2.0, which lacks most options, ignores it and answers without `isChecked`
                delimiter: {type: string, description: "That of the CSV file. Unless it is a comma, 1.250 needs a `decimalMark`"}
                options:
                  type: object
                  required: [keyColumn]
                  properties:
                    keyColumn: {type: string, examples: [key]}
                    decimalMark: {type: string, enum: [point, comma]}
                    "null": {type: string, description: The cell that stands for null, examples: ["NULL"]}
                    uuidCase: {type: string, enum: [upper, lower], description: How the program spells UUIDs in keys and texts}
                    timeZone: {type: string, description: That of days and times which have none, examples: [Europe/Berlin]}
                    columns: {type: object, additionalProperties: {type: string}, description: The properties of headers with other names}
                    skippedColumns: {type: array, items: {type: string}, description: "Headers to leave out; `*` for all that name no property"}
      responses:
        "200":
          description: If a row has a fault, nothing was created
          content:
            application/json:
              schema:
                type: object
                required: [created, faults]
                properties:
                  created: {type: integer}
                  isExact: {type: boolean, description: Whether the node knows `exactRows`}
                  isChecked: {type: boolean, description: Whether the node knows `checkedRows`}
                  faults:
                    type: array
                    items: {type: object, required: [line, reason], properties: {line: {type: integer}, reason: {type: string}}}
        default: {$ref: "#/components/responses/Fault"}
  /v1/entities/erase:
    post:
      tags: [state]
      summary: Erases a page of the entities that meet the conditions; go on until `next` is missing
      operationId: eraseEntities
      description: |
        It includes the stopped entities whose history ends with a match.
        The last pages finish the entities that an earlier erasure with the same conditions has left. If some entities of
        a page are left, the answer is an error that names them. Its `value` is the page, with which you can go on.
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, minLength: 1, examples: [Order]}}
        - {$ref: "#/components/parameters/hub"}
        - {name: where, in: query, description: As for `/v1/entities`, schema: {type: array, items: {type: string}, examples: [["user=ada"]]}}
        - {name: after, in: query, description: The `next` of the previous page, schema: {type: string}}
        - {name: all, in: query, description: Must be true if there is no condition, schema: {type: boolean, default: false}}
        - {name: stopped, in: query, description: Makes a node of 1.6 erase stopped entities too, schema: {type: boolean, enum: [true], default: true}}
        - {name: cancelActivities, in: query, description: Gives up activities instead of waiting for them, schema: {type: boolean, default: false}}
        - {name: preview, in: query, description: Only returns the ids, schema: {type: boolean, default: false}}
      responses:
        "200":
          description: The page
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BulkPage"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/set-aside:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: Stuck sends, dead letters, and the states that lost a fork or were replaced
      operationId: statesSetAside
      parameters:
        - {name: limit, in: query, description: The most dead letters of each hub, schema: {type: integer, minimum: 1, maximum: 10000, default: 100}}
        - {name: stuckSeconds, in: query, description: How long a send must have been stuck, schema: {type: integer, minimum: 0, maximum: 86400, default: 30}}
      responses:
        "200":
          description: All of them
          content:
            application/json:
              schema:
                type: object
                required: [states, stuckSends, deadLetters, hasMoreDeadLetters]
                properties:
                  stuckSends: {type: array, description: The longest first, items: {$ref: "#/components/schemas/StuckSend"}}
                  deadLetters: {type: array, description: Each hub's oldest first, items: {$ref: "#/components/schemas/DeadLetter"}}
                  hasMoreDeadLetters: {type: boolean}
                  deadLettersFault: {type: string, description: Why the dead letters of some hub are missing}
                  silent: {type: string, description: "A member that did not answer, so that its stuck sends are missing"}
                  states:
                    type: array
                    items:
                      type: object
                      required: [id, hub, process, kind, epoch, turns]
                      properties:
                        id: {type: string}
                        hub: {type: string}
                        process: {type: string}
                        kind: {type: string}
                        epoch: {type: string}
                        turns: {type: integer, description: The calls in its history}
                        replacedBy: {enum: [edit, restore], description: Missing if it lost a fork}
                        replacedAt: {type: string, format: date-time}
        default: {$ref: "#/components/responses/Fault"}
  /v1/set-aside/{id}:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/hub"}
    get:
      tags: [state]
      summary: A state that was set aside, or a dead letter with its arguments; needs the full token
      operationId: stateSetAside
      responses:
        "200":
          description: Whichever has this id
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/HeldState"}
                  - type: object
                    required: [deadLetter, arguments]
                    properties:
                      deadLetter: {$ref: "#/components/schemas/DeadLetter"}
                      arguments: {description: "In their order, as they are encoded"}
        default: {$ref: "#/components/responses/Fault"}
    delete:
      tags: [state]
      summary: Discards a state that was set aside, or a dead letter
      operationId: discard
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/set-aside/{id}/keep:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Puts this state back, and sets the process's current one aside
      operationId: keep
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/set-aside/{id}/retry:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Replaces a dead letter by a new send
      operationId: retry
      description: |
        One that needs force gets 409 with the code `needsForce`, and one that was erased 422 with `expired`. A repetition
        gets 404 with `unknownSend`.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                force: {type: [boolean, "null"], default: false}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/set-aside/{id}/give-up:
    parameters:
      - {$ref: "#/components/parameters/id"}
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Gives up a stuck send, unless its next attempt succeeds
      operationId: giveUp
      description: It ends in its sender's answer method, or as a dead letter.
      parameters:
        - {name: of, in: query, schema: {$ref: "#/components/schemas/ID"}, description: "Its process, for an activity or a send that is not listed as stuck"}
      responses:
        "200": {$ref: "#/components/responses/Change"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup:
    get:
      tags: [state]
      summary: The hubs that have a store
      operationId: backupHubs
      responses:
        "200":
          description: Their ids
          content:
            application/json:
              schema:
                type: object
                required: [hubs]
                properties:
                  hubs: {type: array, items: {type: string}}
                  restoring: {type: array, items: {type: string}, description: Those that a restore has closed}
                  cluster: {type: string}
                  withTransactions: {type: array, items: {type: string}, description: Those that allow transactions}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/page:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: The next processes with their states, as `phub backup` writes them
      operationId: backupPage
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                after: {anyOf: [{$ref: "#/components/schemas/ID"}, {type: "null"}]}
      responses:
        "200":
          description: A page, which may be empty before the last
          content:
            application/json:
              schema:
                type: object
                required: [batches, unreadable, next]
                properties:
                  batches: {type: array, items: {type: string, contentEncoding: base64}}
                  unreadable:
                    type: array
                    items: {type: string}
                    description: The ids that are left out, because their states cannot be read
                  next: {type: [string, "null"], description: "Goes into `after` for the next page; null on the last"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/existing:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Which of these ids have a process, awake or asleep
      operationId: existing
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/ID"}}
              additionalProperties: false
      responses:
        "200":
          description: Those ids
          content:
            application/json:
              schema:
                type: object
                required: [ids]
                properties:
                  ids: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/ID"}}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/children:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: The processes that have one of these ids as their parent
      operationId: childrenOf
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/ID"}}
              additionalProperties: false
      responses:
        "200":
          description: Their children, sorted
          content:
            application/json:
              schema:
                type: object
                required: [ids]
                properties:
                  ids: {type: array, items: {$ref: "#/components/schemas/ID"}}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/compare:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Compares one batch of a backup with the hub; this body may have 96 MiB
      description: >-
        Without `restore` it returns the differences and writes nothing. With it, it sets aside the states that differ.
        Do that after closing the hub, and before the step `stop`.
      operationId: compare
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [batch]
              properties:
                batch: {type: string, contentEncoding: base64, pattern: '^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$'}
                restore: {anyOf: [{$ref: "#/components/schemas/Run"}, {type: "null"}]}
      responses:
        "200":
          description: What overwriting does to each process
          content:
            application/json:
              schema:
                type: object
                required: [processes, declared, room]
                properties:
                  declared: {type: array, items: {type: string}, description: Those that the hub's configuration declares}
                  room:
                    type: object
                    description: What the hub could set aside before this request
                    properties: {count: {type: integer}, bytes: {type: integer}}
                  processes:
                    type: array
                    items:
                      type: object
                      required: [id, action, isSetAside, isUnreadable]
                      properties:
                        id: {type: string}
                        action: {enum: [add, replace, same]}
                        bytes: {type: integer, description: The size of the state to set aside}
                        isSetAside: {type: boolean}
                        isUnreadable: {type: boolean}
                        isBusy: {type: boolean, description: "A call was still running, and its changes are not set aside"}
                        difference: {$ref: "#/components/schemas/Difference"}
                        losses:
                          type: object
                          description: What it has now and lacks in the backup
                          properties: {timers: {type: integer}, sends: {type: integer}, keys: {type: integer}}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/restore:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Takes one step of a restore for one batch of a backup; this body may have 96 MiB
      description: >-
        Take each step for all batches before the next. `stop` is only for `overwrite`. Close the hub after `check`,
        pass its `restore` to the later steps, and open it at the end. Only a hub that was not closed needs `start`,
        once, with an empty batch.
      operationId: restore
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [step, batch, existing]
              properties:
                step: {enum: [check, stop, save, record, start, release]}
                batch: {type: string, contentEncoding: base64, pattern: '^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$'}
                existing: {enum: [refuse, keep, overwrite]}
                restore: {anyOf: [{$ref: "#/components/schemas/Run"}, {type: "null"}]}
      responses:
        "200":
          description: It was done
          content:
            application/json:
              schema:
                type: object
                required: [outcome, processes]
                properties:
                  outcome: {$ref: "#/components/schemas/Outcome"}
                  processes: {type: integer, description: How many were stopped or saved; 0 for the other steps}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/hold:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Holds back the hub's deliveries for a backup
      description: The lease lasts 30 seconds. The pages agree on all sends if a `renew` after the last one succeeds.
      operationId: holdDeliveries
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [step, backup]
              additionalProperties: false
              properties:
                step: {enum: [begin, renew, end]}
                backup: {$ref: "#/components/schemas/Run"}
      responses:
        "200":
          description: It was done
          content:
            application/json:
              schema:
                type: object
                required: [earlier]
                properties:
                  earlier: {type: array, items: {type: string}, description: Always empty}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/close:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Keeps callers and senders out for a restore
      description: It lasts until `open`, and takes over from an unfinished restore.
      operationId: closeHub
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [restore]
              additionalProperties: false
              properties:
                restore: {$ref: "#/components/schemas/Run"}
                only: {anyOf: [{$ref: "#/components/schemas/ID"}, {type: "null"}]}
                ids: {type: [array, "null"], minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/ID"}, description: The processes to close beside `only`}
                removesOthers: {type: [boolean, "null"], description: Has no effect on this step}
      responses:
        "200":
          description: It was done
          content:
            application/json:
              schema:
                type: object
                required: [wasClosed, earlier]
                properties:
                  wasClosed: {type: boolean, description: Whether a restore was unfinished}
                  earlier: {type: array, items: {type: string}, description: Always empty}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/clear:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Stops a page of all processes of a closed hub
      description: Their states and sends are discarded. Declared children stay.
      operationId: clearHub
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [restore]
              additionalProperties: false
              properties:
                restore: {$ref: "#/components/schemas/Run"}
                after: {anyOf: [{$ref: "#/components/schemas/ID"}, {type: "null"}]}
      responses:
        "200":
          description: It was done
          content:
            application/json:
              schema:
                type: object
                required: [next]
                properties:
                  next: {type: [string, "null"], description: "Goes into `after` for the next page; null on the last"}
        default: {$ref: "#/components/responses/Fault"}
  /v1/backup/open:
    parameters:
      - {$ref: "#/components/parameters/hub"}
    post:
      tags: [state]
      summary: Starts the restored processes and lets callers in
      description: Without `restore`, it cancels any restore.
      operationId: openHub
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                restore: {anyOf: [{$ref: "#/components/schemas/Run"}, {type: "null"}]}
      responses:
        "200":
          description: It was done
          content:
            application/json:
              schema:
                type: object
                required: [wasClosed]
                properties:
                  wasClosed: {type: boolean, description: Whether a restore was unfinished}
        default: {$ref: "#/components/responses/Fault"}
components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  parameters:
    id:
      name: id
      in: path
      required: true
      description: Percent-encoded, with `%2F` for a slash
      schema: {$ref: "#/components/schemas/ID"}
    node:
      name: name
      in: path
      required: true
      schema: {type: string, minLength: 1, examples: [b]}
    idInQuery:
      name: id
      in: query
      description: |
        The id, with `-` in its place in the path: `/v1/processes/-?id=..`. It works for every id. The ids `.` and `..` need it,
        because browsers, proxies and most clients remove them from a path.
      schema: {$ref: "#/components/schemas/ID"}
    hub:
      name: hub
      in: query
      description: Needed only where several hubs may be meant
      schema: {type: string}
  requestBodies:
    Drain:
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            properties:
              seconds: {type: [number, "null"], exclusiveMinimum: 0, maximum: 3600, default: 25, description: How long it may take}

  responses:
    Changes:
      description: Entries of histories, each entity's newest first. A page may be short or empty although more follow
      content:
        application/json:
          schema:
            type: object
            required: [entries, isKept, endsInGap]
            properties:
              next: {type: string}
              isKept: {type: boolean, description: Whether the kind keeps a history in this node's release}
              endsInGap: {type: boolean, description: The state has changed without an entry since the newest one}
              entries:
                type: array
                items:
                  type: object
                  required: [id, entry, time, calls, followsGap]
                  properties:
                    id: {type: string, description: The entity}
                    entry: {type: string}
                    time: {type: string, format: date-time}
                    release: {type: string}
                    difference: {$ref: "#/components/schemas/Difference"}
                    followsGap: {type: boolean}
                    calls:
                      type: array
                      items:
                        type: object
                        required: [method, origin, count]
                        properties:
                          method: {type: string}
                          origin: {type: string, examples: [user, operator, timer, sender, activity, job, presence, transaction, code]}
                          name: {type: string}
                          transaction: {type: string}
                          count: {type: integer}
    Drained:
      description: What became of them
      content:
        application/json:
          schema:
            type: object
            required: [outcome, moved, left, failed]
            properties:
              outcome: {$ref: "#/components/schemas/Outcome"}
              moved: {type: integer}
              left: {type: integer, description: How many go on here}
              failed:
                type: array
                description: Some of those, and why
                items:
                  type: object
                  required: [hub, id, why]
                  properties:
                    hub: {type: string}
                    id: {type: string}
                    why: {type: string}
    Text:
      description: A text
      content:
        text/plain:
          schema: {type: string}
    HeldState:
      description: A state
      content:
        application/json:
          schema: {$ref: "#/components/schemas/HeldState"}
    Change:
      description: It was done
      content:
        application/json:
          schema:
            type: object
            required: [outcome]
            properties:
              outcome: {$ref: "#/components/schemas/Outcome"}
              process: {$ref: "#/components/schemas/Process"}
              startsOver:
                type: boolean
                description: After a restart, whether the process began again from its arguments, because nothing kept its state
              hadData: {type: boolean, description: "For an erasure, whether the hub had anything of the process"}
              isHalted: {type: boolean, description: "For a backfill, which is halted instead of stopped: false if it had sent all its calls"}
    Fault:
      description: Why it was not done, or what is not known of it
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Fault"}
    BadRequest:
      description: The request does not fit this description, or, with a code of `Mismatch`, not this cluster
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Fault"}
  schemas:
    RebalanceMove:
      type: object
      required: [id, from, to]
      properties:
        id: {type: string}
        from: {type: string}
        to: {type: string}
        error: {type: string, description: Why the move failed}
    BulkPage:
      type: object
      required: [count]
      properties:
        count: {type: integer}
        lines: {type: string, description: Only in an export}
        next: {type: string, description: The cursor of the next page; missing on the last}
        failures:
          description: The entities that are left. The page is then the `value` of an error
          type: array
          items:
            type: object
            required: [id, code, why]
            properties: {id: {type: string}, code: {type: string}, why: {type: string}}
        ids: {type: array, items: {type: string}, description: "Those that a preview would erase, or whose exported states are too large to import"}
        details:
          type: object
          properties:
            stopped: {type: integer, description: The erased entities that had stopped before}
            finished: {type: integer, description: The entities of interrupted erasures that this one has finished}
            unfinished: {type: integer, description: Those that it leaves to their own erasures}
            timers: {type: integer, description: What an export leaves out}
            sends: {type: integer}
            activities: {type: integer}
    ImportRow:
      type: object
      required: [line, cells]
      properties:
        line: {type: integer, description: Its number in the file}
        cells: {type: array, items: {type: string}, description: "The cells of CSV, or without a header one object of JSON"}
        quoted: {type: array, items: {type: integer}, description: The indices of the cells that were in quotes}
    Difference:
      type: object
      required: [changes, count]
      properties:
        count: {type: integer, description: The number of all changes}
        changes:
          type: array
          maxItems: 200
          items:
            type: object
            required: [path]
            properties:
              path: {type: string}
              old: {type: string, description: "JSON, cut off after 1 KiB; missing if the value is new"}
              new: {type: string, description: The same; missing if the value is removed}
    Fault:
      type: object
      required: [error]
      properties:
        error:
          type: object
          required: [code, message, outcome]
          properties:
            code: {type: string}
            message: {type: string}
            outcome: {$ref: "#/components/schemas/Outcome"}
            type: {type: string, description: "With the code `thrown`: the type of the method's error"}
            value: {description: "That error, if its kind has registered its type; or the answer of a step that has left some entities"}
    Field:
      type: object
      required: [name, type, isOptional, isCollection]
      properties:
        name: {type: string}
        type: {type: string, enum: [text, integer, number, decimal, bool, date, uuid]}
        isOptional: {type: boolean}
        isCollection: {type: boolean}
    Mismatch:
      description: Codes for a kind, method, node or store that the cluster does not have, and for arguments of another type
      enum: [unknownKind, unknownMethod, unknownNode, invalidConfiguration, undecodableArguments]
    MetadataValue:
      description: Any JSON without null
      anyOf:
        - {type: [string, number, boolean]}
        - {type: array, items: {$ref: "#/components/schemas/MetadataValue"}}
        - {type: object, additionalProperties: {$ref: "#/components/schemas/MetadataValue"}}
    Run: {type: string, pattern: '^[0-9a-fA-F]{1,16}$', description: A random id that you choose for one backup or restore}
    ID:
      type: string
      examples: [visits]
      minLength: 1
      maxLength: 255
      pattern: '^[^\x00-\x1f\x7f-\x9f]+$'
      description: At most 255 bytes of UTF-8 without control characters
    Tag:
      type: string
      minLength: 1
      maxLength: 64
      pattern: '^[^\x00-\x1f\x7f-\x9f]+$'
      description: At most 64 bytes of UTF-8 without control characters; a longer one is answered with 413
    Outcome: {enum: [executed, notExecuted, unknown]}
    State:
      description: "`waiting`: nobody runs it just now. `failing`: nobody does because it failed, and it is tried again unless it has given up. `asleep`: it is only in the store"
      enum: [running, waiting, failing, asleep]
    Node:
      type: object
      required: [name, zone, version, weight, service, processes, kinds, isSelf]
      properties:
        name: {type: string}
        zone: {type: [string, "null"]}
        version: {type: [string, "null"], description: "The node's label `version`"}
        weight: {type: number}
        service:
          description: |
            `cordoned`: it keeps what it has and takes nothing new, because somebody said so. `damped`: the same for a while,
            because it came and went too often.
          enum: [inService, draining, cordoned, damped]
        processes: {type: integer}
        kinds: {type: object, additionalProperties: {type: integer}, description: How many of each kind}
        address: {type: string}
        isSelf: {type: boolean}
        labels: {type: object, additionalProperties: {type: string}}
        isAnswering: {type: boolean, description: Only in an overview}
        health:
          description: Only in an overview, if the node answered
          type: object
          required: [cores, memoryBytes, isPartitioned]
          properties:
            cores: {type: number}
            memoryBytes: {type: integer}
            storeLag: {type: number, description: The seconds that records wait for the store}
            storeFault: {type: string}
            overloads:
              description: Why the node has refused calls in the last 15 seconds
              type: array
              items:
                type: object
                required: [limit, text]
                properties:
                  limit: {type: string, description: "processor, database or process"}
                  text: {type: string}
            isPartitioned: {type: boolean}
            strangers: {type: array, maxItems: 20, items: {type: string}, description: Nodes that use its store and are no members}
    Time: {type: string, format: date-time}
    HeldState:
      type: object
      required: [id, hub, kind, source, version, turns, state]
      properties:
        id: {type: string}
        hub: {type: string}
        kind: {type: string}
        source: {enum: [instance, store, setAside]}
        version: {type: integer, description: The kind's state version when it was taken}
        turns: {type: integer, description: The calls in its history}
        state: {description: "As the kind's type encodes it, or as it is stored if this node cannot decode that"}
    Send:
      type: object
      required: [id, hub, to, method, failures]
      properties:
        id: {type: string}
        hub: {type: string}
        to: {type: string}
        method: {type: string}
        failures: {type: integer, description: "How often its method threw. Outside effects may have happened, whatever the outcome"}
        lastError: {type: string}
    DeadLetter:
      type: object
      required: [hub, sender, send, time, outcome, needsForce]
      properties:
        hub: {type: string, description: The sender's hub}
        sender: {type: string}
        send: {$ref: "#/components/schemas/Send"}
        time: {$ref: "#/components/schemas/Time"}
        outcome: {$ref: "#/components/schemas/Outcome"}
        needsForce: {type: boolean, description: "It may have run, or a `sendFailed` hook may have refunded it"}
        isErased: {type: boolean, description: "Only there if its sender or receiver was erased, so that it cannot be retried"}
        activityKey: {type: string, description: "Only there for an activity. In `send`, `method` is then its name and `failures` its attempts"}
    PendingActivity:
      type: object
      required: [key, name, attempts, isRunning, isCancelled]
      properties:
        key: {type: string}
        name: {type: string}
        attempts: {type: integer, description: Including one that runs}
        isRunning: {type: boolean}
        isCancelled: {type: boolean}
        lastError: {type: string}
        nextAttempt: {$ref: "#/components/schemas/Time"}
        began: {type: string, format: date-time, description: When the running attempt began}
    ActivityLoad:
      type: object
      required: [hub, name, limit, running, waiting, answered, failed, isFailing]
      properties:
        hub: {type: string}
        name: {type: string}
        limit: {type: integer, description: The attempts that one node runs at a time}
        running: {type: integer}
        waiting: {type: integer, description: The processes that wait for a place}
        answered: {type: integer, description: Attempts since the nodes started that returned or threw a registered error}
        postponed: {type: integer, description: Attempts since then that threw `RetryLater`}
        failed: {type: integer, description: "The other attempts since then, without the cancelled ones"}
        mean: {type: number, description: Seconds of the attempts that ended in the last five minutes}
        p99: {type: number, description: The highest 99th percentile of those on any node}
        isFailing: {type: boolean, description: "Whether the last attempt has failed, within the last two hours"}
        lastError: {type: string}
        lastFailure: {$ref: "#/components/schemas/Time"}
    StuckSend:
      type: object
      required: [hub, sender, isSenderStopped, send, seconds]
      properties:
        hub: {type: string, description: The sender's hub}
        sender: {type: [string, "null"], description: Null for the retry of a dead letter}
        isSenderStopped: {type: boolean}
        send: {$ref: "#/components/schemas/Send"}
        seconds: {type: integer, description: How long its attempts have failed on the sender's current node}
    DeadNode:
      type: object
      required: [name, time, why]
      properties:
        name: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        why: {type: string}
    Failure:
      description: The last failure, also while the process runs again
      type: object
      required: [error, node, time, count, retry]
      properties:
        error: {type: string}
        node: {type: string}
        time: {$ref: "#/components/schemas/Time"}
        count: {type: integer, description: How often in a row it had failed by then}
        retry: {type: [string, "null"], format: date-time, description: "When it is started again, if it waits for that"}
    Load:
      description: Over the last 10 to 20 seconds
      type: object
      required: [hub, id, kind, node, callsPerSecond, busy, waiting]
      properties:
        hub: {type: string}
        id: {type: string}
        kind: {type: string}
        node: {type: string}
        callsPerSecond: {type: number}
        busy: {type: number, description: "The seconds that its methods run, or its `run()` computes, in each second"}
        waiting: {type: integer, description: The calls in its queue now}
    Timer:
      type: object
      required: [name, method, due, nextAttempt, failures]
      properties:
        name: {type: string}
        method: {type: string}
        due: {$ref: "#/components/schemas/Time"}
        nextAttempt: {$ref: "#/components/schemas/Time"}
        periodSeconds: {type: number}
        rule: {type: string, description: Of a timer with a calendar, examples: ["every Monday at 09:00 (Europe/Berlin)"]}
        failures: {type: integer}
        lastError: {type: string}
    PastEvents:
      description: Newest first
      type: array
      maxItems: 100
      items:
        type: object
        required: [event, time, node, count, text, isBad]
        properties:
          event: {type: string, examples: [died, deployed, edited, started, moved, failed]}
          time: {$ref: "#/components/schemas/Time"}
          node: {type: string}
          hub: {type: string}
          id: {type: string, description: "The process, or the last of several"}
          count: {type: integer, description: How many like events it stands for}
          text: {type: string}
          isBad: {type: boolean}
    Process:
      type: object
      required: [id, kind, hub, node, epoch, state, failures, tags, metadata]
      properties:
        id: {type: string}
        kind: {type: string}
        hub: {type: string}
        node: {type: [string, "null"]}
        epoch: {type: [string, "null"]}
        state: {$ref: "#/components/schemas/State"}
        failures: {type: integer, description: "How often it failed, in a row or within its window"}
        hasGivenUp: {type: boolean, description: "It is `failing`, and is tried again only by a restart"}
        tags: {type: array, items: {type: string}}
        metadata: {type: object}
        parent: {type: string, description: The process with which it is stopped}
        failure: {$ref: "#/components/schemas/Failure"}
        held: {type: string, description: "Why a trap keeps it from running. Listings leave out `failure`, this and what follows"}
        isQuarantined: {type: boolean, description: "It or its kind keeps trapping, so it is `failing`. Listings have this too"}
        stalled: {type: string, description: "What it waits for, if it has been unable to start or to commit for ten seconds"}
        children: {type: array, maxItems: 100, items: {type: string}, description: The first of its children by id}
        requires: {type: object, additionalProperties: {type: string}, description: The labels that its node must have}
        childCount: {type: integer, description: "How many children it has, if any"}
        lastSaved: {type: string, format: date-time, description: When the state that the store has was taken}
        arguments: {description: "What it was started with, or a text with their size if they are large. Only for the full token"}
        pendingFault: {type: string, description: "Why `pending` is missing"}
        pending:
          description: Its first 100 timers, sends that are not confirmed, and activities that have not ended
          type: object
          required: [timers, timerCount, sends, sendCount]
          properties:
            timerCount: {type: integer}
            sendCount: {type: integer}
            activityCount: {type: integer}
            watchCount: {type: integer}
            watches:
              type: array
              items:
                type: object
                required: [id, method]
                properties: {id: {type: string}, method: {type: string}}
            activities:
              type: array
              items: {$ref: "#/components/schemas/PendingActivity"}
            timers:
              type: array
              items: {$ref: "#/components/schemas/Timer"}
            sends:
              type: array
              items: {$ref: "#/components/schemas/Send"}
        replicas:
          type: array
          items:
            type: object
            required: [node, role]
            properties: {node: {type: string}, role: {type: string, examples: [active, passive]}}
