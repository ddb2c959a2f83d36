openapi: 3.1.0
info:
  title: Baton
  version: 0.1.0
  license: {name: MIT, identifier: MIT}
  description: |
    Every path of the control plane, the nodes and the gateway. [HTTP API](http-api.md) says in words what they do.

    - Paths below `/api` are the control plane's. The others are a node's, a gateway's or both, as their `servers` say.
      Clients use the gateway.
    - LSNs, terms, time ticks and broadcast ids are whole numbers from 1 on and below 2^53.
    - Members that are not `required` may be left out of a request. In an answer, one without a value is left out.
    - A query's names that a path does not know are refused with 400 where the request changes something. Elsewhere
      `X-Baton-Ignored-Query` names them.
    - A JSON body may have the type `application/json`, `text/json` or any that ends with `+json`.
    - Bodies, lists and numbers have the limits that stand at them. [Limits](http-api.md#limits) has those of a whole
      program, such as bodies under way.
servers:
  - {url: 'http://127.0.0.1:7071', description: control plane}
security: []
tags:
  - {name: clusters, description: 'The cluster, its channels, and how it replicates.'}
  - {name: nodes, description: What nodes ask of the control plane.}
  - {name: replication, description: What goes to other clusters.}
  - {name: broadcasts, description: One message to many vchannels.}
  - {name: recovery, description: How copies come in sync.}
  - {name: messages, description: Writing to channels and reading them.}
  - {name: catalogue, description: 'Topics, nodes and consumer groups.'}
  - {name: status, description: 'Health, metrics and the status page.'}
  - {name: between nodes, description: 'What the control plane and other nodes ask of a node. Not for clients.'}

paths:
  # The control plane: clusters and channels.

  /api/replicate-configuration:
    get:
      operationId: readReplicateConfiguration
      summary: How this cluster replicates. Tokens are never shown.
      tags: [clusters]
      security: [functionKey: []]
      responses:
        '200':
          description: The configuration in force.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicateConfigurationView'}}}
        default: {$ref: '#/components/responses/Problem'}
    put:
      operationId: updateReplicateConfiguration
      summary: Changes how clusters replicate, or promotes this secondary.
      description: >-
        With `forceUpdate`, and only this cluster's own entry as the configuration, a secondary is promoted at once and
        nothing waits for its primary. The change goes on when the caller hangs up.
      tags: [clusters]
      security: [adminKey: []]
      parameters:
        - {$ref: '#/components/parameters/dryRun'}
      requestBody:
        description: Up to 1 MiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UpdateReplicateConfigurationRequest'}}}
      responses:
        '200':
          description: 'It is in force, or would be.'
          content: {application/json: {schema: {$ref: '#/components/schemas/UpdateReplicateConfigurationResponse'}}}
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}

  /api/operations/{id}:
    get:
      operationId: readOperation
      summary: How an operation stands.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/Id'}}
      responses:
        '200':
          description: The operation and its steps.
          content: {application/json: {schema: {$ref: '#/components/schemas/Operation'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/operations:
    get:
      operationId: readOperations
      summary: The newest operations.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {name: status, in: query, description: Only those that run., schema: {type: string, enum: [running]}}
        - {name: last, in: query, description: How many., schema: {type: integer, minimum: 1, maximum: 100, default: 20}}
      responses:
        '200':
          description: 'With their steps, the newest first.'
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Operation'}}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/topology:
    get:
      operationId: readTopology
      summary: 'The whole cluster: nodes, channels, leaders, copies.'
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/waitMs'}
      responses:
        '200':
          description: The cluster's state.
          content: {application/json: {schema: {$ref: '#/components/schemas/TopologyView'}}}
        '304': {description: No version above `since` came in that time.}
        default: {$ref: '#/components/responses/Problem'}

  /api/route:
    get:
      operationId: readRoute
      summary: 'Who leads what, in the small form that gateways follow.'
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/waitMs'}
      responses:
        '200':
          description: The route.
          content: {application/json: {schema: {$ref: '#/components/schemas/RouteView'}}}
        '304': {description: No version above `since` came in that time.}
        default: {$ref: '#/components/responses/Problem'}

  /api/replication/route:
    get:
      operationId: readRouteOfTarget
      summary: The same for a cluster that replicates to this one.
      tags: [replication]
      security: [replicationSecret: []]
      parameters:
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/waitMs'}
      responses:
        '200':
          description: The route.
          content: {application/json: {schema: {$ref: '#/components/schemas/RouteView'}}}
        '304': {description: No version above `since` came in that time.}
        default: {$ref: '#/components/responses/Problem'}

  /api/gateway/route:
    get:
      operationId: readRouteAsGateway
      summary: The same for a gateway.
      tags: [clusters]
      security: [gatewaySecret: []]
      parameters:
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/waitMs'}
      responses:
        '200':
          description: The route.
          content: {application/json: {schema: {$ref: '#/components/schemas/RouteView'}}}
        '304': {description: No version above `since` came in that time.}
        default: {$ref: '#/components/responses/Problem'}

  /api/channels/{name}:
    put:
      operationId: createChannel
      summary: Creates a channel and gives it its first leader.
      description: The same again changes nothing. 409 for a name that a topic's partition has.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/name'}
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CreateChannelRequest'}}}
      responses:
        '200':
          description: It was there.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelView'}}}
        '201':
          description: It was created.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/channels/{name}/move:
    post:
      operationId: moveChannel
      summary: Has another node lead a channel.
      description: 404 for an unknown channel or node. 409 for a node that has failed, is silent or is being drained.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/name'}
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MoveChannelRequest'}}}
      responses:
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}

  /api/rebalance:
    post:
      operationId: rebalance
      summary: 'Evens out copies and leaderships, or says what would move.'
      description: There is one at a time. Asked for while it runs, it is the same.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/dryRun'}
      requestBody:
        description: Up to 16 KiB.
        content: {application/json: {schema: {$ref: '#/components/schemas/RebalanceRequest'}}}
      responses:
        '200':
          description: 'With `dryRun`, what would move.'
          content: {application/json: {schema: {$ref: '#/components/schemas/RebalanceView'}}}
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: cancelRebalance
      summary: 'Cancels the rebalance that runs. What has moved stays.'
      description: 404 where none runs.
      tags: [clusters]
      security: [functionKey: []]
      responses:
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}

  /api/switchover:
    get:
      operationId: readSwitchover
      summary: 'What waits for its time, and whether a secondary could be the primary now.'
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {name: to, in: query, description: The secondary., schema: {$ref: '#/components/schemas/Id'}}
        - name: ignoreVeto
          in: query
          description: Does not ask the hook that may refuse it.
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: 'With `to`, each precondition.'
          content: {application/json: {schema: {$ref: '#/components/schemas/SwitchoverView'}}}
        default: {$ref: '#/components/responses/Problem'}
    put:
      operationId: scheduleSwitchover
      summary: A secondary is to be the primary at a set time.
      description: 409 where another waits.
      tags: [clusters]
      security: [adminKey: []]
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ScheduleSwitchoverRequest'}}}
      responses:
        '200':
          description: It waits for its time.
          content: {application/json: {schema: {$ref: '#/components/schemas/ScheduledSwitchover'}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: cancelSwitchover
      summary: Cancels the one that waits.
      description: 404 where none waits.
      tags: [clusters]
      security: [adminKey: []]
      responses:
        '200':
          description: What it was.
          content: {application/json: {schema: {$ref: '#/components/schemas/ScheduledSwitchover'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/pause:
    put:
      operationId: pauseFailover
      summary: No automatic failover for a while.
      description: A second order takes the place of the first.
      tags: [clusters]
      security: [adminKey: []]
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PauseRequest'}}}
      responses:
        '200':
          description: It is in force.
          content: {application/json: {schema: {$ref: '#/components/schemas/PauseView'}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: resumeFailover
      summary: Ends the pause.
      tags: [clusters]
      security: [adminKey: []]
      responses:
        '200':
          description: The pause as it was.
          content: {application/json: {schema: {$ref: '#/components/schemas/PauseView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/topics/channels:
    post:
      operationId: createTopicChannels
      summary: 'The metadata leader asks for the channels of partitions.'
      description: >-
        All are created in one write, or none. 409 at another term than the state's, or for a name of another owner.
      tags: [nodes]
      security: [functionKey: []]
      requestBody:
        description: Up to 256 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CreateTopicChannelsRequest'}}}
      responses:
        '200':
          description: 'All of them, whoever created them.'
          content: {application/json: {schema: {$ref: '#/components/schemas/TopicChannelsResponse'}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: deleteTopicChannels
      summary: The metadata leader gives up the channels of deleted topics.
      description: Channels that the replicate configuration names are left alone.
      tags: [nodes]
      security: [functionKey: []]
      requestBody:
        description: Up to 256 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DeleteTopicChannelsRequest'}}}
      responses:
        '200':
          description: Those that went.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeletedTopicChannels'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/timeline:
    get:
      operationId: readTimeline
      summary: 'What happened, newest first.'
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/last'}
      responses:
        '200':
          description: The newest entries.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/TimelineEntry'}}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/queues:
    get:
      operationId: readQueues
      summary: What waits for the control plane.
      tags: [status]
      security: [functionKey: []]
      responses:
        '200':
          description: 'Both queues. Counts end at 100.'
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/QueueView'}}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/queues/{name}/dead-letters:
    delete:
      operationId: forgetDeadLetters
      summary: Deletes messages that nobody could act on.
      tags: [status]
      security: [functionKey: []]
      parameters:
        - {name: name, in: path, required: true, schema: {type: string, enum: [urgent-failover, routine-reconcile]}}
      responses:
        '200':
          description: How many there were.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeadLettersDeleted'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/status:
    get:
      operationId: openStatusPageOfControlPlane
      summary: The status page.
      tags: [status]
      responses:
        '200': {description: The page., content: {text/html: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/status/files/{name}:
    get:
      operationId: readStatusFileOfControlPlane
      summary: What belongs to the status page.
      tags: [status]
      parameters:
        - {$ref: '#/components/parameters/file'}
      responses:
        '200': {description: The file., content: {text/css: {}, text/javascript: {}, image/svg+xml: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/status/cluster:
    get:
      operationId: readStatusAtControlPlane
      summary: What the status page shows. A gateway has the same without waking the function app.
      tags: [status]
      security: [functionKey: []]
      responses:
        '200':
          description: The cluster for people.
          content: {application/json: {schema: {$ref: '#/components/schemas/StatusView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/health:
    get:
      operationId: readHealth
      summary: Whether the control plane and its storage answer.
      description: 503 where the storage does not answer in 2 s.
      tags: [status]
      responses:
        '200': {description: They do., content: {application/json: {schema: {$ref: '#/components/schemas/HealthView'}}}}
        default: {$ref: '#/components/responses/Problem'}
    head:
      operationId: probeHealth
      summary: The same without the body.
      tags: [status]
      responses:
        '200': {description: They do.}
        default: {description: They do not.}

  /api/health/primary:
    get:
      operationId: readPrimaryHealth
      summary: 'Whether this cluster takes writes, for load balancers.'
      description: 503 where it is a secondary.
      tags: [status]
      responses:
        '200': {description: It does., content: {application/json: {schema: {$ref: '#/components/schemas/HealthView'}}}}
        default: {$ref: '#/components/responses/Problem'}
    head:
      operationId: probePrimaryHealth
      summary: The same without the body.
      tags: [status]
      responses:
        '200': {description: It does.}
        default: {description: It does not.}

  # The control plane: nodes of the cluster.

  /api/nodes/{nodeId}:
    put:
      operationId: joinNode
      summary: A node joins.
      description: >-
        503 where the process is not reached at `endpoint`. 409 with `heldBy` where another live process has the id, and
        409 for a process that was removed.
      tags: [nodes]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/JoinNodeRequest'}}}
      responses:
        '200':
          description: What the node is to do.
          content: {application/json: {schema: {$ref: '#/components/schemas/JoinNodeResponse'}}}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: removeNode
      summary: Moves everything off a node and takes it out of the cluster.
      tags: [clusters]
      security: [adminKey: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
      responses:
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}

  /api/nodes/{nodeId}/heartbeat:
    post:
      operationId: beat
      summary: 'A node of the first release says that it lives, and any node that it leaves.'
      tags: [nodes]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
      requestBody:
        description: Up to 8 MiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/HeartbeatRequest'}}}
      responses:
        '200':
          description: What the node is to do.
          content: {application/json: {schema: {$ref: '#/components/schemas/HeartbeatResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/nodes/{nodeId}/failed:
    post:
      operationId: reportNode
      summary: 'Reports that a node is gone, or that it cannot lead some channels.'
      tags: [nodes]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
      requestBody:
        description: Up to 32 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NodeFailedRequest'}}}
      responses:
        '202':
          description: The report is in its queue.
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeFailedAccepted'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/gateway/nodes/{nodeId}/failed:
    post:
      operationId: reportNodeAsGateway
      summary: A gateway reports that it cannot reach a node.
      description: 400 with `leaderships`, or if `observedBy` is `operator` or `heartbeat-sweep`.
      tags: [nodes]
      security: [gatewaySecret: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
      requestBody:
        description: Up to 32 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NodeFailedRequest'}}}
      responses:
        '202':
          description: The report is in its queue.
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeFailedAccepted'}}}
        default: {$ref: '#/components/responses/Problem'}

  # The control plane: replication, broadcasts and recovery.

  /api/nodes/{nodeId}/drain:
    parameters:
      - {$ref: '#/components/parameters/nodeId'}
    post:
      operationId: drainNode
      summary: 'Others lead what a node leads, and it stays a member.'
      tags: [clusters]
      security: [functionKey: []]
      responses:
        '202': {$ref: '#/components/responses/Accepted'}
        default: {$ref: '#/components/responses/Problem'}
    delete:
      operationId: undrainNode
      summary: The node may lead again.
      tags: [clusters]
      security: [functionKey: []]
      responses:
        '200':
          description: Whether it was drained.
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeUndrained'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/nodes/{nodeId}/drill:
    post:
      operationId: drillNode
      summary: A leader fails on purpose.
      description: 409 where the cluster could not bear it.
      tags: [clusters]
      security: [adminKey: []]
      parameters:
        - {$ref: '#/components/parameters/nodeId'}
        - {$ref: '#/components/parameters/dryRun'}
      requestBody:
        description: Up to 16 KiB.
        content: {application/json: {schema: {$ref: '#/components/schemas/DrillRequest'}}}
      responses:
        '200':
          description: What must hold for it.
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillView'}}}
        '202':
          description: It has begun.
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/drills/{drillId}:
    put:
      operationId: reportDrill
      summary: What clients saw of a drill.
      tags: [clusters]
      security: [functionKey: []]
      parameters:
        - {name: drillId, in: path, required: true, schema: {$ref: '#/components/schemas/Id'}}
      requestBody:
        description: Up to 16 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DrillReport'}}}
      responses:
        '200':
          description: It is on the timeline.
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillReport'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/cdc-tasks:
    get:
      operationId: readCdcTasks
      summary: 'What is sent to other clusters, by channel.'
      description: Tokens are shown to a caller whose bearer token is the cluster's control secret.
      tags: [replication]
      security: [functionKey: []]
      parameters:
        - {name: state, in: query, schema: {type: string, enum: [running, superseded, ended]}}
      responses:
        '200':
          description: The tasks.
          content: {application/json: {schema: {$ref: '#/components/schemas/CdcTasksView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/cdc-tasks/{channel}/{targetCluster}/report:
    post:
      operationId: reportCdcTask
      summary: A node says what became of a target.
      description: 409 for another task's `broadcastId`.
      tags: [replication]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {$ref: '#/components/parameters/targetCluster'}
      requestBody:
        description: Up to 512 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CdcReport'}}}
      responses:
        '200':
          description: The task.
          content: {application/json: {schema: {$ref: '#/components/schemas/CdcTaskView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/cdc-tasks/{targetCluster}:
    delete:
      operationId: giveUpTarget
      summary: Stops keeping the log for a cluster that will never answer.
      description: 409 while the configuration in force has it.
      tags: [replication]
      security: [adminKey: []]
      parameters:
        - {$ref: '#/components/parameters/targetCluster'}
      responses:
        '200':
          description: How many tasks ended.
          content: {application/json: {schema: {$ref: '#/components/schemas/CdcTasksGivenUp'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/mirror:
    get:
      operationId: readMirror
      summary: How far the topics are mirrored.
      tags: [replication]
      security: [functionKey: []]
      parameters:
        - {name: partitions, in: query, description: Lists every partition., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The status. It is healthy only where `problems` is empty.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/salvage:
    get:
      operationId: readSalvage
      summary: 'On a former primary: the records that the promoted cluster lacks.'
      tags: [replication]
      security: [functionKey: []]
      responses:
        '200':
          description: 'The records, by channel.'
          content: {application/json: {schema: {$ref: '#/components/schemas/SalvageView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/broadcasts:
    get:
      operationId: listBroadcasts
      summary: 'Broadcasts by their ids, 1,000 at most.'
      tags: [broadcasts]
      security: [functionKey: []]
      parameters:
        - {name: state, in: query, schema: {type: string, enum: [pending, replicated, tombstone, done]}}
      responses:
        '200':
          description: The broadcasts.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/BroadcastView'}}}}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: createBroadcast
      summary: 'Sends one message to many vchannels: all of them, or all in the end.'
      description: The same `broadcastId` again is the same broadcast. 503 while the control plane stops.
      tags: [broadcasts]
      security: [functionKey: []]
      requestBody:
        description: Up to 2 MiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CreateBroadcastRequest'}}}
      responses:
        '200':
          description: It is over.
          content: {application/json: {schema: {$ref: '#/components/schemas/BroadcastView'}}}
        '202':
          description: It is under way.
          content: {application/json: {schema: {$ref: '#/components/schemas/BroadcastView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/broadcasts/{id}:
    get:
      operationId: readBroadcast
      summary: How a broadcast stands.
      tags: [broadcasts]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/broadcastId'}
      responses:
        '200':
          description: The broadcast.
          content: {application/json: {schema: {$ref: '#/components/schemas/BroadcastView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/broadcasts/{id}/acks:
    post:
      operationId: acknowledgeBroadcast
      summary: A node says that a replicated broadcast's record is durable.
      tags: [broadcasts]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/broadcastId'}
      requestBody:
        description: Up to 4 MiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/BroadcastAckRequest'}}}
      responses:
        '200':
          description: The broadcast.
          content: {application/json: {schema: {$ref: '#/components/schemas/BroadcastView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/recovery/assignments:
    post:
      operationId: assignRecovery
      summary: Says which copies of a channel are to be recovered.
      description: 409 for an `epoch` above the channel's term.
      tags: [recovery]
      security: [functionKey: []]
      requestBody:
        description: Up to 64 KiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/AssignmentsRequest'}}}
      responses:
        '200':
          description: What it changed.
          content: {application/json: {schema: {$ref: '#/components/schemas/AssignmentResult'}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/recovery/replicas:
    get:
      operationId: readRecoveries
      summary: How the recovery of each copy stands.
      tags: [recovery]
      security: [functionKey: []]
      parameters:
        - {name: channel, in: query, schema: {$ref: '#/components/schemas/Id'}}
      responses:
        '200':
          description: The copies.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/RecoveryView'}}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/recovery/log:
    get:
      operationId: readRecoveryLog
      summary: 'What happened to copies, newest first.'
      tags: [recovery]
      security: [functionKey: []]
      parameters:
        - {name: channel, in: query, schema: {$ref: '#/components/schemas/Id'}}
        - {name: replica, in: query, description: Its node., schema: {$ref: '#/components/schemas/Id'}}
        - {$ref: '#/components/parameters/last'}
      responses:
        '200':
          description: The newest events.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/RecoveryEntry'}}}}
        default: {$ref: '#/components/responses/Problem'}

  /api/recovery/channels/{channel}/replicas/{nodeId}/session:
    delete:
      operationId: endRecoverySession
      summary: Ends a recovery session.
      tags: [recovery]
      security: [functionKey: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {$ref: '#/components/parameters/nodeId'}
      responses:
        '200':
          description: Whether there was one.
          content: {application/json: {schema: {type: object, required: [ended], properties: {ended: {type: boolean}}}}}
        default: {$ref: '#/components/responses/Problem'}

  # Nodes and the gateway: for clients.

  /channels/{channel}/messages:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    parameters:
      - {$ref: '#/components/parameters/channel'}
    get:
      operationId: readMessages
      summary: Reads a channel.
      description: 416 with `firstAvailable` below the retained history.
      tags: [messages]
      security: [clientSecret: []]
      parameters:
        - {name: from, in: query, description: The first LSN., schema: {type: integer, format: int64, minimum: 0, default: 1}}
        - {name: max, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - name: waitMs
          in: query
          description: How long to wait for something to show.
          schema: {type: integer, minimum: 0, maximum: 60000, default: 0}
        - name: isolation
          in: query
          description: '`all` shows every record as it stands in the log.'
          schema: {type: string, enum: [committed, all], default: committed}
        - {name: local, in: query, description: 'Reads this node''s own copy.', schema: {type: boolean, default: false}}
        - {name: salvage, in: query, description: Also shows void records and retired partitions., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: 'Messages, and where to read on.'
          content: {application/json: {schema: {$ref: '#/components/schemas/ReadResponse'}}}
        default: {$ref: '#/components/responses/Problem'}
    post:
      operationId: appendMessages
      summary: Appends messages. The answer comes when they are durable.
      description: >-
        The same producer and sequence again appends nothing and gets the same answer. After 421 the write is not in the
        log and never will be; after 503 it may be.
      tags: [messages]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody: {$ref: '#/components/requestBodies/Messages'}
      responses:
        '200':
          description: They are durable.
          content: {application/json: {schema: {$ref: '#/components/schemas/AppendResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/transactions:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    parameters:
      - {$ref: '#/components/parameters/channel'}
    post:
      operationId: beginTransaction
      summary: Begins a transaction.
      description: 429 above 256 open ones of a channel.
      tags: [messages]
      security: [clientSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/BeginTransactionRequest'}}}
      responses:
        '201':
          description: It is open.
          content: {application/json: {schema: {$ref: '#/components/schemas/BeginTransactionResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/transactions/{id}/messages:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    parameters:
      - {$ref: '#/components/parameters/channel'}
      - {$ref: '#/components/parameters/txnId'}
    post:
      operationId: appendToTransaction
      summary: Appends messages that appear with the commit.
      description: 409 with the reason after the transaction's end. 413 above 16 MiB in all.
      tags: [messages]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody: {$ref: '#/components/requestBodies/Messages'}
      responses:
        '200':
          description: They are durable.
          content: {application/json: {schema: {$ref: '#/components/schemas/AppendResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/transactions/{id}/commit:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    parameters:
      - {$ref: '#/components/parameters/channel'}
      - {$ref: '#/components/parameters/txnId'}
    post:
      operationId: commitTransaction
      summary: Shows the transaction's messages.
      tags: [messages]
      security: [clientSecret: []]
      responses:
        '200':
          description: It is committed.
          content: {application/json: {schema: {$ref: '#/components/schemas/AppendResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/transactions/{id}/rollback:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    parameters:
      - {$ref: '#/components/parameters/channel'}
      - {$ref: '#/components/parameters/txnId'}
    post:
      operationId: rollBackTransaction
      summary: Gives the transaction's messages up.
      tags: [messages]
      security: [clientSecret: []]
      responses:
        '200':
          description: It is rolled back.
          content: {application/json: {schema: {$ref: '#/components/schemas/AppendResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  # Nodes and the gateway: the catalogue.

  /metadata/commands:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: writeCatalogue
      summary: 'Changes the catalogue: 1 to 1,000 commands, all or none.'
      description: >-
        404 or 409 where one is refused, 400 where one is malformed. Commands of the cluster itself take its control
        secret.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody:
        description: Up to 8 MiB.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MetadataCommandsRequest'}}}
      responses:
        '200':
          description: They are durable.
          content: {application/json: {schema: {$ref: '#/components/schemas/MetadataCommandsResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/topics:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: listTopics
      summary: Topics by name.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/max'}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/topics/{id}:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readTopic
      summary: One topic.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/nodes:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: listNodes
      summary: Nodes by id.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/max'}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/nodes/{id}:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readNode
      summary: One node.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/groups:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: listGroups
      summary: Consumer groups by id. Offsets come with one group only.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/max'}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/groups/{id}:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readGroup
      summary: One consumer group.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/local'}
        - {$ref: '#/components/parameters/minLsn'}
      responses:
        '200': {$ref: '#/components/responses/Catalogue'}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/status:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readCatalogueStatus
      summary: How far a node's copy of the catalogue is.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {name: hash, in: query, description: Adds the copy's hash., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The copy.
          content: {application/json: {schema: {$ref: '#/components/schemas/MetadataStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/role:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readRole
      summary: The primary and the Kafka addresses of the others.
      tags: [catalogue]
      security: [clientSecret: []]
      responses:
        '200':
          description: The role as one node knows it.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorRoleView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /metadata/wanted-topics:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: wantTopic
      summary: Asks a secondary to have its primary create a topic.
      description: 409 on a cluster that is no secondary.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/WantedTopicRequest'}}}
      responses:
        '200':
          description: The primary has the topic. It is mirrored here soon.
          content: {application/json: {schema: {$ref: '#/components/schemas/WantedTopicRequest'}}}
        default: {$ref: '#/components/responses/Problem'}

  # Nodes and the gateway: looking at them.

  /status:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}]
    get:
      operationId: openStatusPage
      summary: The status page.
      tags: [status]
      responses:
        '200': {description: The page., content: {text/html: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /status/files/{name}:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}]
    get:
      operationId: readStatusFile
      summary: What belongs to the status page.
      tags: [status]
      parameters:
        - {$ref: '#/components/parameters/file'}
      responses:
        '200': {description: The file., content: {text/css: {}, text/javascript: {}, image/svg+xml: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /status/cluster:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readStatus
      summary: 'The cluster for people: what the status page shows.'
      description: 503 while the cluster's tables cannot be read.
      tags: [status]
      security: [clientSecret: []]
      responses:
        '200':
          description: The cluster.
          content: {application/json: {schema: {$ref: '#/components/schemas/StatusView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /health:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readHealthOfProcess
      summary: Whether a gateway or a node serves.
      description: A gateway answers 503 while it knows no route.
      tags: [status]
      responses:
        '200':
          description: It does.
          content:
            application/json:
              schema: {oneOf: [{$ref: '#/components/schemas/GatewayHealth'}, {$ref: '#/components/schemas/NodeHealth'}]}
        '503':
          description: A gateway without a route.
          content: {application/json: {schema: {$ref: '#/components/schemas/GatewayHealth'}}}
        default: {$ref: '#/components/responses/Problem'}
    head:
      operationId: probeHealthOfProcess
      summary: The same without the body.
      tags: [status]
      responses:
        '200': {description: It does.}
        default: {description: It does not.}

  /metrics:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readMetrics
      summary: Metrics in the text format of Prometheus.
      description: A node asks for the client secret, a gateway only if `Gateway:AnonymousMetrics` is false.
      tags: [status]
      security: [clientSecret: [], {}]
      responses:
        '200': {description: The metrics., content: {text/plain: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/checksum:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readChannelChecksum
      summary: A checksum of one chunk of a channel, for `baton verify`.
      description: 'A chunk ends at 8 MiB or 100,000 records: go on behind `throughLsn`. `through=0` reads no record.'
      tags: [messages]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {name: from, in: query, description: The first LSN., schema: {type: integer, format: int64, minimum: 0, default: 1}}
        - {name: through, in: query, description: 'The last LSN. Default: the end.', schema: {type: integer, format: int64, minimum: 0}}
      responses:
        '200':
          description: The checksum.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelChecksum'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/status:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readChannelStatus
      summary: How a channel stands on a node.
      tags: [status]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      responses:
        '200':
          description: The channel.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /route:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readRouteAtNode
      summary: 'Who leads what, for gateways.'
      description: 503 while the node cannot say.
      tags: [between nodes]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/waitMs'}
        - {name: look, in: query, description: 'Looks into the storage for up to 5 s.', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The route.
          content: {application/json: {schema: {$ref: '#/components/schemas/RouteView'}}}
        '304': {description: No version above `since` came in that time.}
        default: {$ref: '#/components/responses/Problem'}

  # Nodes: what the control plane, other nodes and other clusters ask.

  /channels/open:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: openChannels
      summary: 'Orders a node to lead channels: up to 20,000.'
      description: Answered at once; the channels are opened behind the answer.
      tags: [between nodes]
      security: [controlSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/OpenChannelsRequest'}}}
      responses:
        '202':
          description: The order is taken.
          content: {application/json: {schema: {$ref: '#/components/schemas/OpenChannelsResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/open:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: openChannel
      summary: Orders a node to lead a channel.
      description: 409 for an equal or older term.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/OpenChannelRequest'}}}
      responses:
        '200':
          description: It leads.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/close:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: closeChannel
      summary: Orders a node to let go of a channel.
      description: 409 for an older term.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CloseChannelRequest'}}}
      responses:
        '200':
          description: It does not lead.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/control:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: appendControl
      summary: Appends one vchannel's copy of a broadcast.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ControlRequest'}}}
      responses:
        '200':
          description: It is durable.
          content: {application/json: {schema: {$ref: '#/components/schemas/ControlResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/replicate:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: replicate
      summary: Takes records of another cluster's channel.
      description: 'Without records it only says what the channel has. 409 with `departure` to a source that was left by force.'
      tags: [between nodes]
      security: [replicationSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicateRequest'}}}
      responses:
        '200':
          description: All are durable or were there.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicateResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/feed:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: follow
      summary: 'What a leader pushes to a replica: a stream that does not end by itself.'
      description: 409 for another term. 429 where 16 replicas are served already.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {name: term, in: query, required: true, schema: {type: integer, format: int64, minimum: 1}}
        - {name: replica, in: query, required: true, description: Its node., schema: {$ref: '#/components/schemas/Id'}}
        - {name: mode, in: query, required: true, schema: {type: string, enum: [sync, async]}}
      responses:
        '200': {description: The stream., content: {application/x-baton-feed: {}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/replicas/{nodeId}:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: reportProgress
      summary: A replica tells its leader how far it is.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {$ref: '#/components/parameters/nodeId'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaProgressRequest'}}}
      responses:
        '204': {description: The leader knows.}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/history:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: readHistory
      summary: What a leader's log still has.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
        - {name: lsn, in: query, description: Adds the record there., schema: {type: integer, format: int64, minimum: 1}}
        - {name: verifySnapshot, in: query, schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The log.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelHistoryResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/connect:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: connectReplica
      summary: Binds a recovery session to a replica.
      description: 409 for a lower or a released session.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaConnectRequest'}}}
      responses:
        '200':
          description: The replica as it stands.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaConnectResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/handshake:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: shakeHands
      summary: What a replica has on its disk.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaSessionRequest'}}}
      responses:
        '200':
          description: Its last record.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaHandshakeResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/position:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: readPosition
      summary: One record that a replica holds.
      description: 404 where it has none there.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaPositionRequest'}}}
      responses:
        '200':
          description: The record.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaPositionResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/catch-up:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: catchUp
      summary: Has a replica fetch what it lacks.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaCatchUpRequest'}}}
      responses:
        '200':
          description: How far it is.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaCatchUpResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/truncate:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: truncateReplica
      summary: Has a replica drop its last records.
      description: 409 outside what is held.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaTruncateRequest'}}}
      responses:
        '200':
          description: Its last record.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaHandshakeResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/rebuild:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: rebuildReplica
      summary: Has a replica drop its copy and fetch a new one.
      description: 409 where no snapshot verifies.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaRebuildRequest'}}}
      responses:
        '200':
          description: How far it is.
          content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaRebuildResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /replicas/{channel}/release:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: releaseReplica
      summary: Ends a session. The replica follows again.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReplicaSessionRequest'}}}
      responses:
        '200':
          description: The channel.
          content: {application/json: {schema: {$ref: '#/components/schemas/ChannelStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  # What gateways ask of nodes for Kafka's clients.

  /channels/fetch:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: fetch
      summary: Record batches of several channels.
      tags: [messages]
      security: [clientSecret: []]
      requestBody:
        description: Up to 1,000 channels.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FetchRequest'}}}
      responses:
        '200':
          description: 'A length in four bytes, as much JSON, and the batches behind it.'
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/offsets:
    servers: [{url: 'http://127.0.0.1:7200', description: gateway}, {url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: findOffsets
      summary: Where several channels begin and end, or what they had at a time.
      description: A gateway sends it to the leader of the first channel.
      tags: [messages]
      security: [clientSecret: []]
      requestBody:
        description: Up to 1,000 channels.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/OffsetsRequest'}}}
      responses:
        '200':
          description: One for each channel.
          content: {application/json: {schema: {$ref: '#/components/schemas/OffsetsAnswer'}}}
        default: {$ref: '#/components/responses/Problem'}

  /channels/{channel}/messages/delete:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: deleteMessages
      summary: Has a partition of a topic begin later for its readers.
      description: 404 for a channel that is no topic's, 416 behind its end.
      tags: [messages]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/channel'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DeleteMessagesRequest'}}}
      responses:
        '200':
          description: Where it begins now.
          content: {application/json: {schema: {$ref: '#/components/schemas/DeletedMessages'}}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/join:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: joinGroup
      summary: 'Joins a group, and waits for the others.'
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {name: clientId, in: query, description: What the client calls itself., schema: {type: string}}
        - {name: clientHost, in: query, description: Its address., schema: {type: string}}
        - {name: version, in: query, description: The version that it asked in., schema: {type: integer, minimum: 0}}
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/sync:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: syncGroup
      summary: 'Asks for one''s share.'
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/heartbeat:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: heartbeatGroup
      summary: Says that a member lives.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/leave:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: leaveGroup
      summary: Leaves a group.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/commit:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: commitGroup
      summary: Keeps how far a group has read.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/offsets:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: offsetsGroup
      summary: How far a group has read.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/describe:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: describeGroup
      summary: The members of groups.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/list:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: listGroupsForKafka
      summary: All groups.
      tags: [catalogue]
      security: [clientSecret: []]
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/delete:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: deleteGroup
      summary: Deletes groups.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /groups/forget:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: deleteOffsets
      summary: Deletes offsets of a group.
      tags: [catalogue]
      security: [clientSecret: []]
      parameters:
        - {$ref: '#/components/parameters/producer'}
      requestBody:
        description: Kafka's request in its highest version here.
        required: true
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: Kafka's answer in its highest version here.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/fetch:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: mirrorFetch
      summary: A node of a secondary fetches all partitions that this node leads.
      description: 503 where this cluster is not that secondary's primary in that epoch.
      tags: [replication]
      security: [replicationSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MirrorFetchRequest'}}}
      responses:
        '200':
          description: 'A length in four bytes, as much JSON, and batches in the format of the log.'
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/compare:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: mirrorCompare
      summary: How far the logs of another cluster are the same as these.
      tags: [replication]
      security: [replicationSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MirrorCompareRequest'}}}
      responses:
        '200':
          description: One LSN for each partition.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorCompareResponse'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/metadata:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: mirrorMetadata
      summary: A secondary fetches topics and groups from the metadata leader.
      tags: [replication]
      security: [replicationSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/MirrorMetadataRequest'}}}
      responses:
        '200':
          description: What has changed since `sinceLsn`.
          content: {application/json: {schema: {$ref: '#/components/schemas/PortableMetadata'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/topics:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: mirrorCreateTopic
      summary: Creates a topic that a Kafka client has asked a secondary for.
      tags: [replication]
      security: [replicationSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/WantedTopicRequest'}}}
      responses:
        '200':
          description: The topic exists.
          content: {application/json: {schema: {$ref: '#/components/schemas/WantedTopicRequest'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/commit:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: mirrorCommit
      summary: Commits the offsets that a group's member has sent to a secondary.
      tags: [replication]
      security: [replicationSecret: []]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RelayedCommit'}}}
      responses:
        '200':
          description: The coordinator's response.
          content: {application/json: {schema: {$ref: '#/components/schemas/RelayedCommit'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/route:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: mirrorRoute
      summary: The leaders of partitions by topic.
      tags: [replication]
      security: [replicationSecret: []]
      parameters:
        - {name: look, in: query, description: Reads the cluster's state anew., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The route.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorRoute'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/role:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: mirrorRole
      summary: Whether this cluster was promoted.
      tags: [replication]
      security: [replicationSecret: []]
      responses:
        '200':
          description: The role as this node knows it.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorRoleView'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/status:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: mirrorStatus
      summary: The metadata leader collects the status of all nodes.
      tags: [replication]
      security: [replicationSecret: []]
      parameters:
        - {name: version, in: query, description: The configuration version to wait for., schema: {type: integer, format: int64, minimum: 0}}
        - {name: partitions, in: query, description: Lists every partition., schema: {type: boolean, default: false}}
      responses:
        '200':
          description: The status.
          content: {application/json: {schema: {$ref: '#/components/schemas/MirrorStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/node:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: mirrorNodeStatus
      summary: How far the channels that this node leads are mirrored.
      tags: [between nodes]
      security: [controlSecret: []]
      parameters:
        - {name: version, in: query, description: The configuration version to wait for., schema: {type: integer, format: int64, minimum: 0}}
      responses:
        '200':
          description: The status.
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeMirrorStatus'}}}
        default: {$ref: '#/components/responses/Problem'}

  /mirror/salvage:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    get:
      operationId: mirrorSalvage
      summary: What only this cluster has of the partitions that this node leads.
      tags: [between nodes]
      security: [controlSecret: []]
      responses:
        '200':
          description: 'The records, by channel.'
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeSalvage'}}}
        default: {$ref: '#/components/responses/Problem'}

  /outage:
    servers: [{url: 'http://127.0.0.1:7301', description: node}]
    post:
      operationId: beginOutage
      summary: A node is as if gone for a while.
      tags: [between nodes]
      security: [controlSecret: []]
      requestBody:
        description: For how long.
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/OutageRequest'}}}
      responses:
        '202': {description: It begins.}
        default: {$ref: '#/components/responses/Problem'}

components:
  securitySchemes:
    functionKey:
      type: apiKey
      in: header
      name: x-functions-key
      description: >-
        A key of the function app. With `Cluster:RequireNodeSecret`, joins, heartbeats, the channels of topics, CDC reports and
        broadcast acks also need `controlSecret`.
    adminKey:
      type: apiKey
      in: header
      name: x-functions-key
      description: The function app's admin key. It opens all that a function key opens.
    clientSecret: {type: http, scheme: bearer, description: '`Cluster:ClientSecret`.'}
    gatewaySecret: {type: http, scheme: bearer, description: '`Cluster:GatewaySecret`.'}
    replicationSecret:
      type: http
      scheme: bearer
      description: '`Cluster:ReplicationSecret`: the cluster''s `token` in a replicate configuration.'
    controlSecret: {type: http, scheme: bearer, description: '`Cluster:Secret`. At a node it opens every path.'}

  parameters:
    channel: {name: channel, in: path, required: true, schema: {$ref: '#/components/schemas/Channel'}}
    name: {name: name, in: path, required: true, description: A channel., schema: {$ref: '#/components/schemas/Channel'}}
    nodeId: {name: nodeId, in: path, required: true, schema: {$ref: '#/components/schemas/Id'}}
    targetCluster: {name: targetCluster, in: path, required: true, schema: {$ref: '#/components/schemas/Id'}}
    broadcastId: {name: id, in: path, required: true, schema: {type: integer, format: int64, minimum: 1}}
    txnId: {name: id, in: path, required: true, schema: {type: integer, format: int64, minimum: 1}}
    file: {name: name, in: path, required: true, schema: {type: string}}
    since:
      name: since
      in: query
      description: 'A version: the answer waits for a higher one.'
      schema: {type: integer, format: int64, minimum: 0}
    waitMs: {name: waitMs, in: query, description: For how long., schema: {type: integer, minimum: 0, maximum: 60000, default: 0}}
    last: {name: last, in: query, description: How many., schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
    dryRun: {name: dryRun, in: query, description: 'Only checks. The body may say it instead.', schema: {type: boolean, default: false}}
    after: {name: after, in: query, description: '`next` of the page before.', schema: {type: string}}
    max: {name: max, in: query, description: Rows of a page., schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
    local: {name: local, in: query, description: 'The asked node answers, whatever it has.', schema: {type: boolean, default: false}}
    minLsn:
      name: minLsn
      in: query
      description: The `lastLsn` of one's own write. The answer has it.
      schema: {type: integer, format: int64, minimum: 0}
    producer:
      name: X-Baton-Producer
      in: header
      description: 'The stamp `id;sequence`, by which a repeat is recognised.'
      schema: {type: string}

  requestBodies:
    Messages:
      description: 'Up to 8 MiB and 1,000 messages. [Frames](http-api.md#binary-frames) say the same in binary.'
      required: true
      content:
        application/json: {schema: {$ref: '#/components/schemas/AppendRequest'}}
        application/x-baton-frames: {}

  responses:
    Problem:
      description: An error. `code` says which, and has one HTTP status.
      headers:
        Retry-After: {description: 'With 429 and 503: seconds.', schema: {type: integer}}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    Accepted:
      description: It goes on behind the answer.
      content: {application/json: {schema: {$ref: '#/components/schemas/OperationAccepted'}}}
    Catalogue:
      description: 'What was asked for, and whose copy answered.'
      content: {application/json: {schema: {$ref: '#/components/schemas/MetadataAnswer'}}}

  schemas:
    Id: {type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'}
    Channel: {type: string, pattern: '^(__metadata|[a-z0-9][a-z0-9._-]{0,62})$'}
    # Each of the others has the name of its type in the code.
    AlterReplicateConfig:
      description: 'A change of the replicate configuration, as a message.'
      type: object
      required: [configuration]
      properties:
        configuration: {$ref: '#/components/schemas/ReplicateConfiguration'}
        forced: {type: boolean, description: 'By force update: sessions are rolled back where it is appended.'}
        ignored: {type: boolean, description: 'Superseded before it was everywhere: appended for the record, changes
          nothing.'}
    AppendRequest:
      type: object
      required: [messages]
      additionalProperties: false
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/MessageBody'}, minItems: 1, maxItems: 1000,
          description: 'One or more messages, appended together, in order.'}
        producer: {$ref: '#/components/schemas/ProducerStamp', description: Makes the write idempotent.}
    AppendResponse:
      description: A write that is durable.
      type: object
      required: [firstLsn, lastLsn, timeTick, term]
      properties:
        firstLsn: {type: integer, format: int64}
        lastLsn: {type: integer, format: int64}
        timeTick: {type: integer, format: int64}
        term: {type: integer, format: int64}
        startLsn: {type: integer, format: int64, description: 'For a Kafka batch: the first LSN that can be read.'}
        appendTimeMs: {type: integer, format: int64, description: 'For a Kafka batch in a topic with LogAppendTime: the
          timestamp of its records, in Unix milliseconds.'}
    AssignPartition:
      description: 'Where a partition is: its first place, and every later change of its replica set.'
      type: object
      required: [type, topic, partition, channel, replicas, term]
      additionalProperties: false
      properties:
        type: {const: AssignPartition}
        topic: {type: string}
        partition: {type: integer, format: int32, description: 'The partition, from 0.'}
        channel: {type: string}
        replicas: {type: array, items: {type: string}, description: 'The nodes that keep a copy, the leader included.'}
        leader: {type: string, description: 'Its leader; absent while it is offline.'}
        term: {type: integer, format: int64, description: The term of that leadership.}
        topicId: {type: integer, format: int64, description: 'Only if this is the topic''s id.'}
    AssignedReplicaRequest:
      description: A replica of an intent.
      type: object
      additionalProperties: false
      properties:
        replicaId: {type: string, description: The id of its node.}
        endpoint: {$ref: '#/components/schemas/ReplicaEndpoint', description: 'Where it is; left out, where its node
          has joined. No other address is taken, since the cluster''s secret would be sent there.'}
    Assignment:
      description: One channel a node should own.
      type: object
      required: [channel, role, term]
      properties:
        channel: {type: string}
        role: {type: string}
        term: {type: integer, format: int64}
        leaderEndpoint: {type: string, format: uri, description: Where its leader is.}
        mode: {type: string, enum: [sync, async], description: How a replica follows.}
    AssignmentResult:
      description: 'What an intent changed: replica ids, each list in their order.'
      type: object
      required: [added, removed, sessionsCreated, sessionsSuperseded, sessionsFailed]
      properties:
        added: {type: array, items: {type: string}, description: Replicas that are new.}
        removed: {type: array, items: {type: string}, description: Replicas that were given up.}
        sessionsCreated: {type: array, items: {type: string}, description: Those with a new session.}
        sessionsSuperseded: {type: array, items: {type: string}, description: Those whose session gave way to a new
          one.}
        sessionsFailed: {type: array, items: {type: string}, description: Targets that got no session.}
    AssignmentsRequest:
      type: object
      required: [epoch]
      additionalProperties: false
      properties:
        channel: {type: string}
        epoch: {type: integer, format: int64, minimum: 1, description: Its term. A lower one than is known has no effect
          at all.}
        replicas: {type: array, items: {$ref: '#/components/schemas/AssignedReplicaRequest'}, description: 'All its
          replicas; the recoveries of others are given up.'}
        recoveryTargets: {type: object, additionalProperties: {type: string, enum: [bootstrap, catchup, rebuild,
          reassign]}, maxProperties: 16, description: 'Node ids, and what for: those that are to have a session.'}
    BeforeAndAfter:
      description: A number before and after.
      type: object
      required: [before, after]
      properties:
        before: {type: integer, format: int32}
        after: {type: integer, format: int32}
    BeginTransactionRequest:
      type: object
      additionalProperties: false
      properties:
        keepaliveMs: {type: integer, format: int64}
    BeginTransactionResponse:
      description: An open transaction.
      type: object
      required: [txnId, expiresAt]
      properties:
        txnId: {type: integer, format: int64}
        expiresAt: {type: string, format: date-time}
    BroadcastAck:
      description: 'Where a broadcast''s record stands on one vchannel.'
      type: object
      required: [lsn, lastConfirmedLsn, timeTick]
      properties:
        lsn: {type: integer, format: int64, description: LSN in the channel.}
        lastConfirmedLsn: {type: integer, format: int64, description: Everything up to here was durable and no open
          transaction began before it.}
        timeTick: {type: integer, format: int64, description: 'The record''s time tick; 0 is no ack.'}
    BroadcastAckRequest:
      type: object
      required: [vchannel, ack, message]
      properties:
        vchannel: {type: string, description: 'The vchannel, in this cluster''s names.'}
        ack: {$ref: '#/components/schemas/BroadcastAck'}
        message: {$ref: '#/components/schemas/BroadcastMessage', description: 'The message, in this cluster''s names,
          from which an unknown task is made.'}
        source: {$ref: '#/components/schemas/SourcePosition', description: 'Where it was replicated from, if it was.'}
    BroadcastAckView:
      description: One ack of a broadcast.
      type: object
      required: [vchannel, lsn, timeTick]
      properties:
        vchannel: {type: string}
        lsn: {type: integer, format: int64}
        timeTick: {type: integer, format: int64}
    BroadcastMessage:
      description: 'The message of a broadcast: what every record of it carries.'
      type: object
      required: [kind, vchannels, resourceKeys]
      properties:
        kind: {type: string, description: 'What it does: `alterReplicateConfig`, or any name the users of the log agree
          on.'}
        vchannels: {type: array, items: {type: string}, description: 'All its vchannels, in this cluster''s names.'}
        resourceKeys: {type: array, items: {$ref: '#/components/schemas/ResourceKey'}, description: The locks it
          needs.}
        payload: {type: string, contentEncoding: base64, description: 'Its content, opaque to Baton unless the kind is
          Baton''s own.'}
        alterReplicateConfig: {$ref: '#/components/schemas/AlterReplicateConfig', description: 'The content where the
          kind is `alterReplicateConfig`.'}
    BroadcastView:
      description: A broadcast task as the API shows it.
      type: object
      required: [broadcastId, kind, state, pendingVchannels, acked, createdAt]
      properties:
        broadcastId: {type: integer, format: int64}
        kind: {type: string}
        state: {type: string, enum: [pending, replicated, tombstone, done]}
        pendingVchannels: {type: array, items: {type: string}}
        acked: {type: array, items: {$ref: '#/components/schemas/BroadcastAckView'}}
        createdAt: {type: string, format: date-time}
    BudgetUse:
      description: What a session has taken so far.
      type: object
      required: [startTick, lastProgressTick]
      properties:
        startTick: {type: integer, format: int64, description: When it began to transfer.}
        lastProgressTick: {type: integer, format: int64, description: When it last got further.}
        entries: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
    CdcProgress:
      description: How far a CDC task is.
      type: object
      required: [targetCluster, phase, ackedLsn, lagMs]
      properties:
        targetCluster: {type: string}
        phase: {type: string, enum: [connecting, shipping, refused, historyGone, superseded]}
        ackedLsn: {type: integer, format: int64, description: Everything to be sent up to this LSN of the source is
          durable in the target.}
        lagMs: {type: integer, format: int64, description: 'Age of the oldest record that is not; 0 where there is none,
          and never while the target lacks any that was deleted here (milliseconds).'}
        reason: {type: string, description: Why it does not ship.}
        missing: {type: array, items: {$ref: '#/components/schemas/LsnRange'}, description: 'Stretches of the
          source''s log that the target never got, because they had been deleted before they could be sent; absent where
          there are none.'}
        broadcastId: {type: integer, format: int64, description: 'The task''s own; absent from nodes of earlier
          versions.'}
    CdcReport:
      type: object
      required: [broadcastId]
      properties:
        broadcastId: {type: integer, format: int64, description: 'The task''s own: a report about an earlier task is
          refused with Conflict.'}
        ended: {type: boolean, description: The target has confirmed a configuration without this direction.}
        departure: {$ref: '#/components/schemas/ReplicateDeparture', description: 'The target was promoted in this
          cluster''s place.'}
        salvage: {$ref: '#/components/schemas/SalvageList', description: 'With departure: what only this cluster has,
          as far as it has been looked through.'}
    CdcTaskView:
      description: 'One channel''s records on their way to one other cluster.'
      type: object
      required: [channel, targetCluster, targetChannel, uri, broadcastId, startLsn, configLsn, state, createdAt]
      properties:
        channel: {type: string, description: 'The source channel, of this cluster.'}
        targetCluster: {type: string, description: The cluster that they go to.}
        targetChannel: {type: string, description: The channel there that corresponds.}
        uri: {type: string, description: 'Address of the target: an absolute URI, or host:port for https.'}
        token: {type: string, description: 'Bearer for the target; absent where it is not shown to the caller.'}
        broadcastId: {type: integer, format: int64, description: 'The configuration that created the task. A later
          configuration that creates it again makes another task, and reports of this one are late.'}
        startLsn: {type: integer, format: int64, description: The first record to send where the target cannot tell what
          it has.}
        configLsn: {type: integer, format: int64, description: LSN of the configuration that created the task. Changes
          of configuration before it are history and are not sent.}
        state: {type: string, enum: [running, superseded, ended], description: Where the task is in its life.}
        createdAt: {type: string, format: date-time, description: When it was made (UTC).}
        departure: {$ref: '#/components/schemas/ReplicateDeparture', description: 'With superseded: how far the target
          had taken this channel over.'}
        salvage: {$ref: '#/components/schemas/SalvageList', description: 'With superseded: what only this cluster
          has.'}
        progress: {$ref: '#/components/schemas/CdcProgress', description: 'How far the channel''s leader is, by its
          last heartbeat.'}
    CdcTasksGivenUp:
      type: object
      required: [ended]
      properties:
        ended: {type: integer, format: int32, description: How many tasks this has ended.}
    CdcTasksView:
      type: object
      required: [version, tasks]
      properties:
        version: {type: integer, format: int64, description: Version of the configuration that they belong to.}
        tasks: {type: array, items: {$ref: '#/components/schemas/CdcTaskView'}, description: In the order of channel
          and target cluster.}
    ChannelAtTerm:
      description: 'A channel at a term: to be led there, or that cannot be.'
      type: object
      required: [channel, term]
      properties:
        channel: {type: string}
        term: {type: integer, format: int64}
    ChannelChecksum:
      description: A record counts where its last LSN lies. Gaps and void tails do not count.
      type: object
      required: [startLsn, lastLsn, throughLsn, records, checksum]
      properties:
        startLsn: {type: integer, format: int64, description: Where the channel begins for readers.}
        lastLsn: {type: integer, format: int64, description: Its last durable LSN.}
        throughLsn: {type: integer, format: int64, description: The last LSN that is covered.}
        records: {type: integer, format: int32, description: How many records are covered. A Kafka batch is one.}
        checksum: {type: string, description: 'SHA-256 of those records and their LSNs, in hex.'}
        firstLsn: {type: integer, format: int64, description: 'The first LSN of the first record; absent without one.'}
        compactedLsn: {type: integer, format: int64, description: 'The last LSN that is compacted. Each cluster compacts by
          itself, so checksums are equal only behind it. Absent where nothing is compacted.'}
    ChannelHistoryResponse:
      type: object
      required: [term, firstLsn, headLsn, committedLsn, snapshotLsn, snapshotVerified]
      properties:
        term: {type: integer, format: int64, description: The term at which it leads.}
        firstLsn: {type: integer, format: int64, description: The first record that can be read.}
        headLsn: {type: integer, format: int64, description: The last record that was given an LSN.}
        committedLsn: {type: integer, format: int64, description: The last record that is in the storage.}
        snapshotLsn: {type: integer, format: int64, description: 'What the newest snapshot covers, the newest that
          verifies where that was asked for; 0 without one.'}
        snapshotVerified: {type: boolean, description: That snapshot was read and is whole.}
        record: {$ref: '#/components/schemas/ReplicaPositionResponse', description: 'The record that was asked for;
          absent where the log does not have it, or not any more.'}
    ChannelLink:
      type: object
      required: [clusterId, isEqual, lagMs]
      properties:
        clusterId: {type: string}
        isEqual: {type: boolean}
        lagMs: {type: integer, format: int64}
        problem: {type: string}
    ChannelMirrorStatus:
      type: object
      required: [channel, term, mirroredLsn, openTransactions, links]
      properties:
        channel: {type: string}
        term: {type: integer, format: int64}
        mirroredLsn: {type: integer, format: int64}
        openTransactions: {type: integer, format: int32}
        links: {type: array, items: {$ref: '#/components/schemas/ChannelLink'}}
        completeAt: {type: string, format: date-time}
        knownMissing: {type: integer, format: int64}
    ChannelOfTopic:
      description: 'A channel, and the topic that must own it for it to be deleted.'
      type: object
      required: [name, topicId]
      additionalProperties: false
      properties:
        name: {type: string}
        topicId: {type: integer, format: int64}
    ChannelSalvage:
      description: What only this cluster has of a channel.
      type: object
      required: [channel, targetCluster]
      properties:
        channel: {type: string}
        targetCluster: {type: string, description: The cluster that lacks it.}
        takenLsn: {type: integer, format: int64, description: 'LSN of the last record that the target had taken; absent
          while its answer is outstanding.'}
        salvage: {$ref: '#/components/schemas/SalvageList', description: 'The records; absent while nobody has
          looked.'}
        topic: {type: string}
    ChannelStatus:
      description: A channel on a node.
      type: object
      required: [channel, role, term, lastLsn, lastTimeTick, replicateRole, openTransactions, lastConfirmedLsn]
      properties:
        channel: {type: string}
        role: {type: string, description: 'leader, replica or none.'}
        term: {type: integer, format: int64, description: The term it is open at here.}
        lastLsn: {type: integer, format: int64}
        lastTimeTick: {type: integer, format: int64, description: 'Time tick of the last record, which may still be on
          its way to the storage.'}
        replicateRole: {type: string, enum: [standalone, primary, secondary], description: 'What the channel''s own log
          says the cluster is.'}
        checkpoint: {$ref: '#/components/schemas/ReplicateCheckpoint', description: The replicate checkpoint of a
          secondary.}
        openTransactions: {type: array, items: {type: integer, format: int64}, description: Ids of open transactions.}
        lastConfirmedLsn: {type: integer, format: int64, description: Everything up to here is durable and no open
          transaction began before it.}
        replicas: {type: array, items: {$ref: '#/components/schemas/ReplicaStatus'}, description: 'Of a leader: the
          nodes that follow it now.'}
        following: {type: string, enum: [disconnected, catchingUp, following, diverged, needsRebuild], description: 'Of
          a replica: how it follows.'}
    ChannelTime:
      type: object
      required: [channel, timestamp]
      additionalProperties: false
      properties:
        channel: {type: string}
        timestamp: {type: integer, format: int64}
        term: {type: integer, format: int64}
    ChannelToFetch:
      type: object
      required: [channel, fromLsn]
      additionalProperties: false
      properties:
        channel: {type: string}
        fromLsn: {type: integer, format: int64}
        term: {type: integer, format: int64}
        maxBytes: {type: integer, format: int32}
    ChannelView:
      description: A channel of a topology.
      type: object
      required: [name, term, replicas, status]
      properties:
        name: {type: string}
        leader: {type: string, description: 'The node that leads it; absent while it is offline.'}
        term: {type: integer, format: int64, description: The term of that leadership.}
        replicas: {type: array, items: {$ref: '#/components/schemas/ReplicaView'}}
        status: {type: string, enum: [online, offline], description: Whether it has a leader.}
        topicId: {type: integer, format: int64, description: 'The topic whose partition it is; absent where it is no
          topic''s.'}
        missing: {type: array, items: {$ref: '#/components/schemas/MissingRecords'}, description: 'What this cluster
          lacks of those that it followed, and others of it, for good; absent where nobody lacks anything.'}
    CloseChannelRequest:
      type: object
      required: [term]
      properties:
        term: {type: integer, format: int64}
    CommitOffset:
      description: Where a group goes on reading a partition. It may go back.
      type: object
      required: [type, groupId, topic, partition, offset]
      additionalProperties: false
      properties:
        type: {const: CommitOffset}
        groupId: {type: string}
        topic: {type: string}
        partition: {type: integer, format: int32, description: 'The partition, from 0; it need not be assigned yet.'}
        offset: {type: integer, format: int64, description: 'The next LSN to read, or 0.'}
        note: {type: string, description: Free text of the consumer.}
        topicId: {type: integer, format: int64, description: 'Only if this is the topic''s id.'}
    ControlRequest:
      type: object
      required: [broadcastId, vchannel, message]
      properties:
        broadcastId: {type: integer, format: int64}
        vchannel: {type: string, description: 'The vchannel to append to; for a change of configuration the channel
          itself, or the control vchannel on the first.'}
        message: {$ref: '#/components/schemas/BroadcastMessage'}
    ControlResponse:
      description: 'A control message that is durable. When it answers a change of configuration, every broadcast record
        before it in this channel has been acked to the control plane.'
      type: object
      required: [ack, term, duplicate, rolledBackTxnIds]
      properties:
        ack: {$ref: '#/components/schemas/BroadcastAck'}
        term: {type: integer, format: int64}
        duplicate: {type: boolean, description: 'It had been appended before; the answer is the first one''s.'}
        rolledBackTxnIds: {type: array, items: {type: integer, format: int64}, description: Transactions that a forced
          configuration ended.}
        lastReplicated: {$ref: '#/components/schemas/ReplicateCheckpoint', description: The replicate checkpoint just
          before a change of configuration.}
        missing: {type: array, items: {$ref: '#/components/schemas/LsnRange'}, description: 'With lastReplicated: what
          that source had deleted before it could be sent; absent where nothing was.'}
    CreateBroadcastRequest:
      type: object
      required: [kind, vchannels]
      additionalProperties: false
      properties:
        kind: {type: string}
        vchannels: {type: array, items: {type: string}, minItems: 1, maxItems: 1000}
        payload: {type: string, contentEncoding: base64, description: Up to 512 KiB.}
        resourceKeys: {type: array, items: {$ref: '#/components/schemas/ResourceKey'}, maxItems: 100}
        broadcastId: {type: integer, format: int64, description: 'The id, to repeat a request safely; given out when
          absent.'}
    CreateChannelRequest:
      type: object
      additionalProperties: false
      properties:
        replicationFactor: {type: integer, format: int32, minimum: 1, maximum: 7, default: 1, description: 'Copies, the
          leader''s counted.'}
    CreateConsumerGroup:
      description: 'A new consumer group, with no members.'
      type: object
      required: [type, groupId]
      additionalProperties: false
      properties:
        type: {const: CreateConsumerGroup}
        groupId: {type: string}
        protocol: {type: string, description: 'How its members share partitions, in their words.'}
    CreateTopic:
      description: A new topic. Its id is the LSN of this command.
      type: object
      required: [type, name]
      additionalProperties: false
      properties:
        type: {const: CreateTopic}
        name: {type: string, minLength: 1, maxLength: 48}
        partitions: {type: integer, format: int32, minimum: 1, maximum: 1000, description: 'How many; 1 when not
          given.'}
        replicationFactor: {type: integer, format: int32, minimum: 1, maximum: 7, description: 'Copies of each
          partition, the leader''s included; 3 when not given.'}
        config: {type: object, additionalProperties: {type: string}, maxProperties: 64}
    CreateTopicChannelsRequest:
      type: object
      required: [metadataTerm, channels]
      additionalProperties: false
      properties:
        metadataTerm: {type: integer, format: int64, description: 'The term at which the asker leads the metadata. At
          another than the state''s, nothing happens.'}
        channels: {type: array, items: {$ref: '#/components/schemas/TopicChannel'}, minItems: 1, maxItems: 1000}
    DeadLetterView:
      type: object
      required: [at, reason]
      properties:
        at: {type: string, format: date-time}
        reason: {type: string}
    DeadLettersDeleted:
      type: object
      required: [deleted]
      properties:
        deleted: {type: integer, format: int32}
    DeleteConsumerGroup:
      description: 'Ends a consumer group that has no members, with its offsets.'
      type: object
      required: [type, groupId]
      additionalProperties: false
      properties:
        type: {const: DeleteConsumerGroup}
        groupId: {type: string}
    DeleteMessagesRequest:
      type: object
      required: [beforeLsn]
      additionalProperties: false
      properties:
        beforeLsn: {type: integer, format: int64, description: 'The first LSN that stays, or -1 for none.'}
    DeleteTopic:
      description: 'Ends a topic, with its partitions'' places and the groups'' offsets on it.'
      type: object
      required: [type, name]
      additionalProperties: false
      properties:
        type: {const: DeleteTopic}
        name: {type: string}
        topicId: {type: integer, format: int64, description: Only if this is its id.}
    DeleteTopicChannelsRequest:
      type: object
      required: [metadataTerm, channels]
      additionalProperties: false
      properties:
        metadataTerm: {type: integer, format: int64}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelOfTopic'}, minItems: 1, maxItems: 1000}
    DeletedMessages:
      type: object
      required: [firstLsn]
      properties:
        firstLsn: {type: integer, format: int64}
    DeletedTopicChannels:
      type: object
      required: [version, deleted]
      properties:
        version: {type: integer, format: int64, description: The version of the state that does not have them.}
        deleted: {type: array, items: {type: string}, description: 'Those that this request took out; a repeat finds
          none.'}
    DrillReport:
      type: object
      required: [nodeId, channel, acknowledged, longestGapMs, errors, lost, doubled, misplaced, restored]
      additionalProperties: false
      properties:
        nodeId: {type: string}
        channel: {type: string}
        newLeader: {type: string}
        acknowledged: {type: integer, format: int32}
        longestGapMs: {type: integer, format: int64}
        errors: {type: integer, format: int32}
        lost: {type: integer, format: int32}
        doubled: {type: integer, format: int32}
        misplaced: {type: integer, format: int32}
        restored: {type: boolean}
    DrillRequest:
      type: object
      additionalProperties: false
      properties:
        outageMs: {type: integer, format: int32}
        dryRun: {type: boolean}
    DrillView:
      type: object
      required: [nodeId, preconditions]
      properties:
        nodeId: {type: string}
        preconditions: {type: array, items: {$ref: '#/components/schemas/Precondition'}}
        drillId: {type: string}
    DropRetiredTopic:
      type: object
      required: [type, topicId]
      additionalProperties: false
      properties:
        type: {const: DropRetiredTopic}
        topicId: {type: integer, format: int64}
    EpochStart:
      type: object
      required: [epoch, previousLsn, lsn]
      properties:
        epoch: {type: integer, format: int64}
        previousLsn: {type: integer, format: int64}
        lsn: {type: integer, format: int64}
    FailoverMark:
      type: object
      required: [version, traceparent]
      properties:
        version: {type: integer, format: int64}
        traceparent: {type: string}
    FetchRequest:
      type: object
      additionalProperties: false
      properties:
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelToFetch'}}
        waitMs: {type: integer, format: int32}
        minBytes: {type: integer, format: int32}
        maxBytes: {type: integer, format: int32}
        isolation: {type: string, enum: [committed, all]}
    FoundOffset:
      type: object
      required: [channel]
      properties:
        channel: {type: string}
        error: {type: string, enum: [invalidArgument, unauthorized, featureDisabled, notFound, requestTimeout, conflict,
          replicateViolation, outOfOrderSequence, duplicateSequence, invalidProducerEpoch, corruptMessage, payloadTooLarge,
          rangeNotSatisfiable, notLeader, overloaded, internal, unavailable]}
        lsn: {type: integer, format: int64}
        timestamp: {type: integer, format: int64}
        sizeBytes: {type: integer, format: int64, description: 'With timestamp -2: the bytes of its segments.'}
        upgradedAt: {type: string, format: date-time, description: 'With timestamp -2, where a version that did not apply topic
          configs wrote the log: when a later one first opened it.'}
    GatewayHealth:
      description: What a gateway says of itself.
      type: object
      required: [status, gatewayId, routeVersion, channels, held]
      properties:
        status: {type: string, description: 'ok while it has a route, else noRoute.'}
        gatewayId: {type: string}
        routeVersion: {type: integer, format: int64, description: 'The version of its route; -1 while it has none.'}
        channels: {type: integer, format: int32, description: How many channels that has.}
        held: {type: integer, format: int32, description: How many requests it holds.}
        kafka: {type: string, description: 'The advertised address of its Kafka listener, as host:port.'}
    GroupMember:
      description: A member of a consumer group.
      type: object
      required: [memberId]
      additionalProperties: false
      properties:
        memberId: {type: string, description: 'Its id, within the group.'}
        clientId: {type: string, description: What its process calls itself.}
        topics: {type: array, items: {type: string}, description: What it wants to read.}
        assignment: {type: string, description: 'What it was given to read, in the group''s own words.'}
    GroupMembership:
      type: object
      required: [generation, members]
      additionalProperties: false
      properties:
        generation: {type: integer, format: int32}
        protocolType: {type: string}
        protocol: {type: string}
        leader: {type: string}
        members: {type: array, items: {$ref: '#/components/schemas/KeptMember'}}
    GroupOffsetView:
      description: Where a group goes on reading a partition.
      type: object
      required: [topic, partition, offset, at]
      properties:
        topic: {type: string}
        partition: {type: integer, format: int32}
        offset: {type: integer, format: int64}
        note: {type: string}
        at: {type: string, format: date-time}
    GroupView:
      description: A consumer group.
      type: object
      required: [groupId, state, generation, members]
      properties:
        groupId: {type: string}
        protocol: {type: string, description: 'How its members share partitions, in their words.'}
        state: {type: string, enum: [empty, preparingRebalance, completingRebalance, stable], description: Where they
          are in sharing them.}
        generation: {type: integer, format: int64}
        leader: {type: string, description: The member that shares.}
        members: {type: array, items: {$ref: '#/components/schemas/GroupMember'}}
        offsets: {type: array, items: {$ref: '#/components/schemas/GroupOffsetView'}, description: 'Where it goes on,
          by topic and partition; absent in lists.'}
        name: {type: string}
    GrowTopic:
      description: Gives a topic more partitions.
      type: object
      required: [type, name, partitions]
      additionalProperties: false
      properties:
        type: {const: GrowTopic}
        name: {type: string}
        partitions: {type: integer, format: int32, description: How many it has afterwards.}
    HealthView:
      description: What a probe is told.
      type: object
      required: [status, clusterId, role]
      properties:
        status: {type: string}
        clusterId: {type: string}
        role: {type: string, enum: [standalone, primary, secondary]}
    HeartbeatChannel:
      description: A channel as its node sees it.
      type: object
      required: [name, term, role, flushedLsn, committedLsn]
      properties:
        name: {type: string}
        term: {type: integer, format: int64, description: The term that the node knows.}
        role: {type: string}
        flushedLsn: {type: integer, format: int64, description: 'Last LSN that the node has for good: in the blobs as
          leader, on its disk as replica; of a replica''s copy that is empty, the LSN before its beginning.'}
        committedLsn: {type: integer, format: int64, description: 'A leader''s last confirmed LSN; the last LSN that a
          replica knows to be durable.'}
        lastTerm: {type: integer, format: int64, description: 'A replica''s: term of the record at flushedLsn; absent
          while its copy is empty.'}
        lastCrc: {type: integer, format: int64, description: 'A replica''s: checksum of that record.'}
        state: {type: string, enum: [disconnected, catchingUp, following, diverged, needsRebuild]}
        cdc: {type: array, items: {$ref: '#/components/schemas/CdcProgress'}, description: 'A leader''s: how far its
          CDC tasks are.'}
        missing: {type: array, items: {$ref: '#/components/schemas/MissingRecords'}, description: 'A leader''s: what
          was deleted before it could be sent to this cluster, or from it.'}
        awayMs: {type: integer, format: int64, description: 'Of a replica that does not follow now: for how many
          milliseconds it has taken nothing of what its leader pushes. A node of an earlier version does not say so.'}
    HeartbeatRequest:
      type: object
      required: [incarnation, channels]
      properties:
        incarnation: {type: integer, format: int64, description: The incarnation that its join gave it.}
        channels: {type: array, items: {$ref: '#/components/schemas/HeartbeatChannel'}, description: What it leads and
          follows.}
        leaving: {type: boolean, description: 'It is about to stop, and wants its channels moved to others while it
          still serves them.'}
    HeartbeatResponse:
      description: 'What a node should own now. With `mustRejoin` its incarnation is not the present one, so it owns
        nothing until it joins again.'
      type: object
      required: [assignments]
      properties:
        assignments: {type: array, items: {$ref: '#/components/schemas/Assignment'}}
        mustRejoin: {type: boolean}
        takenOver: {type: array, items: {type: string}, description: 'To a node that leaves: the channels of its beat
          that have a leader at a higher term now. For these it waits, and for no others: nobody takes those over.
          Absent in other answers.'}
        removed: {type: boolean, description: 'An operator has removed the node: it hands over what it still serves,
          ends, and does not join again.'}
        replication: {$ref: '#/components/schemas/ReplicateStanding', description: 'How the cluster replicates; absent
          in the answer to a node that leaves or must join again.'}
        metadata: {$ref: '#/components/schemas/LeaderHint', description: 'Who leads the metadata; absent while nobody
          does.'}
    HeldBackView:
      type: object
      required: [nodeId, at, reason]
      properties:
        nodeId: {type: string}
        at: {type: string, format: date-time}
        reason: {type: string}
    JoinNodeRequest:
      type: object
      required: [endpoint]
      properties:
        endpoint: {type: string, format: uri, description: Base address of its HTTP API.}
        zone: {type: string, description: 'Its failure domain, if it has one.'}
        capacity: {type: integer, format: int32, minimum: 1, maximum: 1000, default: 1, description: 'Relative capacity;
          1 when not given.'}
        instance: {type: string, description: 'An id that the node''s process drew at its start. The same again: the
          process has lived all the time, so a suspicion of it was wrong. Another: it did end.'}
    JoinNodeResponse:
      description: 'A join: the node''s incarnation, what it owns now, and how its cluster replicates.'
      type: object
      required: [nodeId, incarnation, assignments]
      properties:
        nodeId: {type: string}
        incarnation: {type: integer, format: int64}
        assignments: {type: array, items: {$ref: '#/components/schemas/Assignment'}}
        replication: {$ref: '#/components/schemas/ReplicateStanding'}
        metadata: {$ref: '#/components/schemas/LeaderHint', description: 'Who leads the metadata; absent while nobody
          does.'}
        watch: {$ref: '#/components/schemas/WatchRules', description: 'What the node goes by where it looks at others;
          the first release did not say.'}
    KafkaAddress:
      type: object
      required: [host, port]
      properties:
        host: {type: string}
        port: {type: integer, format: int32}
    KafkaHeader:
      type: object
      required: [name]
      properties:
        name: {type: string}
        value: {type: string, contentEncoding: base64}
    KafkaProperties:
      type: object
      required: [at]
      properties:
        at: {type: string, format: date-time}
        isNull: {type: boolean}
        keyBytes: {type: string, contentEncoding: base64}
        headers: {type: array, items: {$ref: '#/components/schemas/KafkaHeader'}}
    KeptMember:
      type: object
      required: [memberId, clientId, clientHost, sessionTimeoutMs, rebalanceTimeoutMs, protocols, assignment]
      additionalProperties: false
      properties:
        memberId: {type: string}
        instanceId: {type: string}
        clientId: {type: string}
        clientHost: {type: string}
        sessionTimeoutMs: {type: integer, format: int64}
        rebalanceTimeoutMs: {type: integer, format: int64}
        protocols: {type: array, items: {$ref: '#/components/schemas/KeptProtocol'}}
        assignment: {type: string, contentEncoding: base64}
    KeptProtocol:
      type: object
      required: [name, metadata]
      additionalProperties: false
      properties:
        name: {type: string}
        metadata: {type: string, contentEncoding: base64}
    LastReplicated:
      description: The last record a channel took over from its source.
      type: object
      required: [channel, timeTick]
      properties:
        channel: {type: string}
        timeTick: {type: integer, format: int64, description: 'The record''s time tick there; 0 where there was none.'}
        at: {type: string, format: date-time, description: When it was written there.}
        missing: {type: array, items: {$ref: '#/components/schemas/LsnRange'}, description: 'What the source had
          deleted before it could be sent; absent where the channel has everything up to that record.'}
        problem: {type: string}
    LeaderHint:
      description: 'Who leads a channel, as far as the answering node knows.'
      type: object
      required: [nodeId, endpoint, term]
      properties:
        nodeId: {type: string}
        endpoint: {type: string, format: uri}
        term: {type: integer, format: int64}
    LogEnd:
      type: object
      required: [lsn, timeTick, epochs]
      properties:
        lsn: {type: integer, format: int64}
        timeTick: {type: integer, format: int64}
        epochs: {type: array, items: {$ref: '#/components/schemas/EpochStart'}}
    LsnRange:
      description: A stretch of a log.
      type: object
      required: [firstLsn, lastLsn]
      properties:
        firstLsn: {type: integer, format: int64}
        lastLsn: {type: integer, format: int64}
    MessageBody:
      description: One message of a write.
      type: object
      additionalProperties: false
      properties:
        payload: {type: string, contentEncoding: base64, description: Up to 1 MiB.}
        vchannel: {type: string, description: 'Its logical stream, of this channel.'}
        key: {type: string}
    MetadataAnswer:
      description: 'Answer of every read: one of the six, from topics to group, is there.'
      type: object
      required: [lsn, term, nodeId, isLeader]
      properties:
        lsn: {type: integer, format: int64, description: The state is that of this LSN.}
        term: {type: integer, format: int64, description: 'The term that the answering node knows of the metadata''s
          leader.'}
        nodeId: {type: string}
        isLeader: {type: boolean, description: 'Whether it is the leader''s.'}
        ageMs: {type: integer, format: int64, description: 'How long ago the copy was known to be what the leader had; 0
          at the leader, absent where it was not yet.'}
        topics: {type: array, items: {$ref: '#/components/schemas/TopicView'}, description: 'A page of topics, by
          name.'}
        topic: {$ref: '#/components/schemas/TopicView'}
        nodes: {type: array, items: {$ref: '#/components/schemas/MetadataNodeView'}, description: 'A page of nodes, by
          id.'}
        node: {$ref: '#/components/schemas/MetadataNodeView'}
        groups: {type: array, items: {$ref: '#/components/schemas/GroupView'}, description: 'A page of groups, by
          id.'}
        group: {$ref: '#/components/schemas/GroupView'}
        next: {type: string, description: 'With a page: what to ask for the next one with, as after; absent with the
          last.'}
        defaults: {$ref: '#/components/schemas/TopicDefaults'}
    TopicDefaults:
      description: What a topic gets from the cluster's settings where it has no value of its own.
      type: object
      required: [partitions, replicationFactor, retentionMs, retentionBytes]
      properties:
        partitions: {type: integer, format: int32}
        replicationFactor: {type: integer, format: int32}
        retentionMs: {type: integer, format: int64}
        retentionBytes: {type: integer, format: int64}
    MetadataCommand:
      description: 'A change of the catalogue. `type` says which.'
      oneOf: [{$ref: '#/components/schemas/CreateTopic'}, {$ref: '#/components/schemas/GrowTopic'}, {$ref:
        '#/components/schemas/DeleteTopic'}, {$ref:
        '#/components/schemas/UpdateTopicConfig'}, {$ref: '#/components/schemas/RegisterNode'}, {$ref:
        '#/components/schemas/UpdateNodeStatus'}, {$ref: '#/components/schemas/RemoveNode'}, {$ref:
        '#/components/schemas/AssignPartition'}, {$ref: '#/components/schemas/SetPartitionLeader'}, {$ref:
        '#/components/schemas/UpdateIsr'}, {$ref: '#/components/schemas/SetHighWatermark'}, {$ref:
        '#/components/schemas/CreateConsumerGroup'}, {$ref: '#/components/schemas/UpdateConsumerGroup'}, {$ref:
        '#/components/schemas/CommitOffset'}, {$ref: '#/components/schemas/DeleteConsumerGroup'}, {$ref:
        '#/components/schemas/SetGroupMembership'}, {$ref: '#/components/schemas/SetMirrorState'}, {$ref:
        '#/components/schemas/MirrorTopic'}, {$ref: '#/components/schemas/RetireTopic'}, {$ref:
        '#/components/schemas/DropRetiredTopic'}]
    MetadataCommandsRequest:
      type: object
      additionalProperties: false
      properties:
        commands: {type: array, items: {$ref: '#/components/schemas/MetadataCommand'}, minItems: 1, maxItems: 1000}
    MetadataCommandsResponse:
      description: Commands that are durable.
      type: object
      required: [firstLsn, lastLsn, term, nodeId]
      properties:
        firstLsn: {type: integer, format: int64, description: LSN of the first.}
        lastLsn: {type: integer, format: int64, description: LSN of the last.}
        term: {type: integer, format: int64, description: The term that they were written at.}
        nodeId: {type: string, description: The leader that wrote them.}
        topics: {type: array, items: {$ref: '#/components/schemas/TopicView'}, description: 'The topics that they
          created; absent where they created none.'}
    MetadataNodeView:
      description: A node.
      type: object
      required: [nodeId, endpoint, incarnation, capacity, status]
      properties:
        nodeId: {type: string}
        endpoint: {type: string, format: uri}
        incarnation: {type: integer, format: int64}
        zone: {type: string}
        capacity: {type: integer, format: int32}
        status: {type: string, enum: [live, draining, failed]}
    MetadataStatus:
      type: object
      required: [nodeId, role, lsn, term]
      properties:
        nodeId: {type: string}
        role: {type: string}
        lsn: {type: integer, format: int64, description: Its copy is that of this LSN.}
        term: {type: integer, format: int64, description: The term that it knows.}
        ageMs: {type: integer, format: int64, description: 'How long ago its copy was known to be what the leader had; 0
          at the leader, absent where it was not yet.'}
        hash: {type: string, description: 'Hash of its copy at exactly lsn, where asked for.'}
        leader: {$ref: '#/components/schemas/LeaderHint', description: 'Who leads, as far as it knows.'}
        problem: {type: string, description: 'Why its copy does not go on, if it does not.'}
        recoveredMs: {type: integer, format: int64, description: 'What it took, at the last time, to make the copy from
          the log (ms); absent before the first.'}
        recoveredLsn: {type: integer, format: int64, description: The LSN that the copy had then.}
    MirrorBroker:
      type: object
      required: [clusterId, brokerId, address]
      properties:
        clusterId: {type: string}
        brokerId: {type: integer, format: int32}
        address: {$ref: '#/components/schemas/KafkaAddress'}
    MirrorCompareRequest:
      type: object
      required: [topics]
      properties:
        topics: {type: array, items: {$ref: '#/components/schemas/TopicPositions'}}
    MirrorCompareResponse:
      type: object
      required: [commonLsns]
      properties:
        commonLsns: {type: array, items: {type: integer, format: int64}}
    MirrorFetchRequest:
      type: object
      required: [clusterId, epoch, topics]
      properties:
        clusterId: {type: string}
        epoch: {type: integer, format: int64}
        topics: {type: array, items: {$ref: '#/components/schemas/TopicPositions'}}
        waitMs: {type: integer, format: int32}
    MirrorLink:
      type: object
      required: [clusterId, isConnected, isEqual, partitionsBehind]
      properties:
        clusterId: {type: string}
        isConnected: {type: boolean}
        isEqual: {type: boolean}
        lagMs: {type: integer, format: int64}
        partitionsBehind: {type: integer, format: int32}
    MirrorMetadataRequest:
      type: object
      required: [clusterId, topics, sinceLsn]
      properties:
        clusterId: {type: string}
        topics: {$ref: '#/components/schemas/TopicFilter'}
        sinceLsn: {type: integer, format: int64}
        waitMs: {type: integer, format: int32}
    MirrorPeer:
      type: object
      required: [clusterId, uri]
      properties:
        clusterId: {type: string}
        uri: {type: string}
        token: {type: string}
        kafka: {type: string}
    MirrorRoleView:
      type: object
      required: [clusterId, kafkaClusterId, brokerId, primary, brokers]
      properties:
        clusterId: {type: string}
        kafkaClusterId: {type: string}
        brokerId: {type: integer, format: int32}
        primary: {type: string}
        brokers: {type: array, items: {$ref: '#/components/schemas/MirrorBroker'}}
        topics: {$ref: '#/components/schemas/TopicFilter'}
        isSuperseded: {type: boolean}
        epoch: {type: integer, format: int64}
        promotedFrom: {type: string}
    MirrorRoute:
      type: object
      required: [nodes, metadataLeader, topics]
      properties:
        nodes: {type: array, items: {type: string, format: uri}}
        metadataLeader: {type: integer, format: int32}
        topics: {type: object, additionalProperties: {type: array, items: {type: integer, format: int32}}}
    MirrorStanding:
      type: object
      required: [peers]
      properties:
        topics: {$ref: '#/components/schemas/TopicFilter'}
        source: {type: string}
        peers: {type: array, items: {$ref: '#/components/schemas/MirrorPeer'}}
        maxLagMs: {type: integer, format: int64}
        primarySince: {type: integer, format: int64}
        tookOver: {type: boolean}
        promotedFrom: {type: string}
        handingOverTo: {type: string}
        handoverId: {type: string}
        isRedacted: {type: boolean}
    MirrorState:
      type: object
      required: [lineage, kafkaClusterId, slots, topics]
      properties:
        lineage: {type: string, format: uuid}
        kafkaClusterId: {type: string}
        slots: {type: array, items: {type: string}}
        topics: {$ref: '#/components/schemas/TopicFilter'}
        epoch: {type: integer, format: int64}
        highestEpoch: {type: integer, format: int64}
        baseEpoch: {type: integer, format: int64}
        source: {type: string}
        version: {type: integer, format: int64}
    MirrorStatus:
      type: object
      required: [epoch, takesWrites, topicCount, partitionCount, excludedCount, links, problems]
      properties:
        topics: {$ref: '#/components/schemas/TopicFilter'}
        epoch: {type: integer, format: int64}
        takesWrites: {type: boolean}
        topicCount: {type: integer, format: int32}
        partitionCount: {type: integer, format: int32}
        excludedCount: {type: integer, format: int32}
        links: {type: array, items: {$ref: '#/components/schemas/MirrorLink'}}
        problems: {type: array, items: {type: string}}
        maxLagMs: {type: integer, format: int64}
        supersededBy: {type: string}
        unsentChannels: {type: array, items: {type: string}, description: 'On a primary: channels without a topic that
          no leader replicates.'}
        partitions: {type: array, items: {$ref: '#/components/schemas/PartitionMirror'}}
    MirrorTopic:
      type: object
      required: [type, topic]
      additionalProperties: false
      properties:
        type: {const: MirrorTopic}
        topic: {$ref: '#/components/schemas/PortableTopic'}
    MissingRecords:
      description: 'Records of a channel that another cluster will never have: they had been deleted before they could
        be sent.'
      type: object
      required: [source, target, ranges]
      properties:
        source: {type: string, description: The cluster in whose log they were.}
        target: {type: string, description: The cluster that lacks them.}
        ranges: {type: array, items: {$ref: '#/components/schemas/LsnRange'}, description: 'Where they were in the
          source''s log.'}
    MoveChannelRequest:
      type: object
      additionalProperties: false
      properties:
        to: {type: string, description: The node that is to lead.}
    NodeBalance:
      description: What a node has before and after a rebalance.
      type: object
      required: [nodeId, leads, copies]
      properties:
        nodeId: {type: string}
        leads: {$ref: '#/components/schemas/BeforeAndAfter', description: How many channels it leads.}
        copies: {$ref: '#/components/schemas/BeforeAndAfter', description: 'How many copies of replicated channels it
          has, those included that it leads.'}
    NodeFailedAccepted:
      description: A report that is in its queue.
      type: object
      required: [eventId]
      properties:
        eventId: {type: string, description: 'The event it became: the same id again changes nothing.'}
    NodeFailedRequest:
      type: object
      required: [reason]
      properties:
        reason: {type: string, minLength: 1, maxLength: 1000}
        observedBy: {type: string, maxLength: 200}
        eventId: {type: string, description: 'Its id: the same again changes nothing.'}
        incarnation: {type: integer, format: int64, description: 'The incarnation it is about, where the reporter
          knows.'}
        leaderships: {type: array, items: {$ref: '#/components/schemas/ChannelAtTerm'}, minItems: 1, maxItems: 200,
          description: 'The channels that the node cannot lead, although it lives, each with the term at which it cannot
          (leaderships); absent where the node itself is gone.'}
        traceparent: {type: string}
    NodeHealth:
      description: What a node says of itself.
      type: object
      required: [status, nodeId, clusterId, incarnation, channelsLed, instance]
      properties:
        status: {type: string, description: ok while the process serves.}
        nodeId: {type: string}
        clusterId: {type: string}
        incarnation: {type: integer, format: int64, description: 'What the control plane knows it by; 0 while it has not
          joined. Serving does not need the control plane, so this makes nobody unhealthy.'}
        channelsLed: {type: integer, format: int32, description: How many channels it leads.}
        instance: {type: string, description: 'The id that its process drew at its start: whoever calls knows by it
          which of two processes with one node id has answered.'}
    NodeMirrorStatus:
      type: object
      required: [version, channels]
      properties:
        version: {type: integer, format: int64}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelMirrorStatus'}}
    NodeSalvage:
      type: object
      required: [checked, channels]
      properties:
        checked: {type: array, items: {type: string}}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelSalvage'}}
    NodeStatus:
      description: A node.
      type: object
      required: [nodeId, state, leads, copies]
      properties:
        nodeId: {type: string}
        state: {type: string, enum: [live, draining, failed], description: Whether it may lead.}
        silentMs: {type: integer, format: int64, description: 'Time since its last heartbeat; absent before the first.'}
        leads: {type: integer, format: int32, description: How many channels it leads.}
        copies: {type: integer, format: int32, description: How many others it has a copy of.}
        zone: {type: string, description: 'Its failure domain, if it has one.'}
    NodeUndrained:
      type: object
      required: [nodeId, changed]
      properties:
        nodeId: {type: string}
        changed: {type: boolean}
    NodeView:
      description: A node of a topology.
      type: object
      required: [nodeId, endpoint, incarnation, failed, capacity]
      properties:
        nodeId: {type: string}
        endpoint: {type: string, format: uri}
        incarnation: {type: integer, format: int64}
        failed: {type: boolean}
        zone: {type: string}
        capacity: {type: integer, format: int32}
        lastHeartbeat: {type: string, format: date-time}
        draining: {type: boolean}
    OffsetsAnswer:
      type: object
      required: [channels]
      properties:
        channels: {type: array, items: {$ref: '#/components/schemas/FoundOffset'}}
    OffsetsRequest:
      type: object
      additionalProperties: false
      properties:
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelTime'}}
        isolation: {type: string, enum: [committed, all]}
    OpenChannelRequest:
      type: object
      required: [term]
      properties:
        term: {type: integer, format: int64, description: 'The term to lead at; above every term this node or the log
          has seen.'}
        replicas: {type: array, items: {type: string}, description: Node ids that follow.}
    OpenChannelsRequest:
      type: object
      required: [channels]
      properties:
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelAtTerm'}, maxItems: 20000, description: The
          channels with their terms.}
    OpenChannelsResponse:
      type: object
      required: [news]
      properties:
        news: {type: integer, format: int32, description: 'How many of the channels the node had not seen at their
          terms, and was not about to open: it opens these now.'}
    Operation:
      type: object
      required: [id, kind, status, attempt, startedAt, steps]
      properties:
        id: {type: string}
        kind: {type: string}
        status: {type: string, enum: [running, succeeded, failed, terminated]}
        attempt: {type: integer, format: int32, description: 'Which attempt is at work; instance ids are
          {id}-{attempt}.'}
        startedAt: {type: string, format: date-time, description: When it was asked for (UTC).}
        finishedAt: {type: string, format: date-time, description: When it ended (UTC).}
        steps: {type: array, items: {$ref: '#/components/schemas/OperationStep'}, description: Its steps so far.}
        error: {$ref: '#/components/schemas/Problem', description: 'Why it failed; while it runs, why its last attempt
          was lost.'}
        by: {type: string}
        reason: {type: string}
        result: {$ref: '#/components/schemas/UpdateReplicateConfigurationResponse'}
    OperationAccepted:
      description: '202 of anything that runs on.'
      type: object
      required: [operationId, statusUrl]
      properties:
        operationId: {type: string}
        statusUrl: {type: string, format: uri}
    OperationStep:
      description: 'One step of an operation, recorded before it starts.'
      type: object
      required: [name, at]
      properties:
        name: {type: string, description: 'The same name in code, API, timeline and docs.'}
        at: {type: string, format: date-time, description: When it began (UTC).}
        detail: {type: string, description: What it is doing or did.}
    OutageRequest:
      type: object
      required: [ms]
      additionalProperties: false
      properties:
        ms: {type: integer, format: int32}
    PartitionMirror:
      type: object
      required: [topic, partition, knownMissing, openTransactions]
      properties:
        topic: {type: string}
        partition: {type: integer, format: int32}
        nextOffset: {type: integer, format: int64}
        completeAt: {type: string, format: date-time}
        knownMissing: {type: integer, format: int64}
        openTransactions: {type: integer, format: int32}
        channel: {type: string, description: Only on a primary with secondaries.}
        secondaries: {type: array, items: {$ref: '#/components/schemas/ChannelLink'}, description: Only on a primary.}
    PartitionPosition:
      type: object
      required: [partition, end, durableLsn, startLsn]
      properties:
        partition: {type: integer, format: int32}
        end: {$ref: '#/components/schemas/LogEnd'}
        durableLsn: {type: integer, format: int64}
        startLsn: {type: integer, format: int64}
        compactedLsn: {type: integer, format: int64}
        removedTombstoneLsn: {type: integer, format: int64}
    PartitionView:
      description: A partition of a topic.
      type: object
      required: [partition, channel, term, replicas, isr, highWatermark]
      properties:
        partition: {type: integer, format: int32, description: 'Its number, from 0.'}
        channel: {type: string, description: Its channel. It may not be there yet while the term is 0.}
        leader: {type: string, description: 'Its leader; absent while it has none.'}
        term: {type: integer, format: int64, description: 'Of that leadership; 0 before the first.'}
        replicas: {type: array, items: {type: string}, description: 'The nodes that keep a copy, the leader included.'}
        isr: {type: array, items: {type: string}}
        highWatermark: {type: integer, format: int64, description: 'Last LSN that can be read, as far as reported.'}
    PauseRequest:
      type: object
      required: [forMs]
      additionalProperties: false
      properties:
        forMs: {type: integer, format: int64}
    PauseView:
      type: object
      required: [since, until, heldBack]
      properties:
        since: {type: string, format: date-time}
        until: {type: string, format: date-time}
        by: {type: string}
        reason: {type: string}
        heldBack: {type: array, items: {$ref: '#/components/schemas/HeldBackView'}}
    PortableGroup:
      type: object
      required: [groupId, offsets]
      properties:
        groupId: {type: string}
        protocol: {type: string}
        name: {type: string}
        membership: {$ref: '#/components/schemas/GroupMembership'}
        offsets: {type: array, items: {$ref: '#/components/schemas/PortableOffset'}}
    PortableMetadata:
      type: object
      required: [lsn, state, isComplete, topics, groups, deletedTopics, deletedGroups]
      properties:
        lsn: {type: integer, format: int64}
        state: {$ref: '#/components/schemas/MirrorState'}
        isComplete: {type: boolean}
        topics: {type: array, items: {$ref: '#/components/schemas/PortableTopic'}}
        groups: {type: array, items: {$ref: '#/components/schemas/PortableGroup'}}
        deletedTopics: {type: array, items: {type: string}}
        deletedGroups: {type: array, items: {type: string}}
    PortableOffset:
      type: object
      required: [topic, partition, offset]
      properties:
        topic: {type: string}
        partition: {type: integer, format: int32}
        offset: {type: integer, format: int64}
        note: {type: string}
    PortableTopic:
      type: object
      required: [name, origin, generation, baseEpoch, partitions, replicationFactor, config]
      properties:
        name: {type: string}
        origin: {$ref: '#/components/schemas/TopicOrigin'}
        generation: {type: integer, format: int64}
        baseEpoch: {type: integer, format: int64}
        partitions: {type: integer, format: int32}
        replicationFactor: {type: integer, format: int32}
        config: {type: object, additionalProperties: {type: string}}
    Precondition:
      type: object
      required: [what, passed, detail]
      properties:
        what: {type: string}
        passed: {type: boolean}
        detail: {type: string}
        forcible: {type: boolean}
    Problem:
      description: 'The body of every error answer (RFC 9457, application/problem+json).'
      type: object
      required: [type, title, status, detail, code]
      properties:
        type: {type: string, description: A URN naming the code.}
        title: {type: string, description: The code in words.}
        status: {type: integer, format: int32, description: The HTTP status again.}
        detail: {type: string, maxLength: 1000, description: What is wrong and what to do.}
        code:
          type: string
          description: >-
            400 `InvalidArgument`, 401 `Unauthorized`, 403 `FeatureDisabled`, 404 `NotFound`, 408 `RequestTimeout`, 409
            `Conflict` and `ReplicateViolation`, 413 `PayloadTooLarge`, 416 `RangeNotSatisfiable`, 421 `NotLeader`, 429
            `Overloaded`, 500 `Internal`, 503 `Unavailable`.
          enum: [InvalidArgument, Unauthorized, FeatureDisabled, NotFound, RequestTimeout, Conflict, ReplicateViolation,
            PayloadTooLarge, RangeNotSatisfiable, NotLeader, Overloaded, Internal, Unavailable,
            OutOfOrderSequence, DuplicateSequence, InvalidProducerEpoch, CorruptMessage]
        leader: {$ref: '#/components/schemas/LeaderHint', description: 'With NotLeader: where to go.'}
        records: {type: array, items: {$ref: '#/components/schemas/RejectedRecord'}, description: 'With InvalidArgument for
          a Kafka batch: the first 10,000 records that break the topic''s policy.'}
        firstAvailable: {type: integer, format: int64, description: 'With RangeNotSatisfiable: the first LSN that can be
          read.'}
        departure: {$ref: '#/components/schemas/ReplicateDeparture', description: 'With ReplicateViolation to a former
          source: where the channel left it by force.'}
        heldBy: {type: string, format: uri, description: 'With Conflict to a join: the address of the other process that
          has the node''s id.'}
        primary: {type: string}
    ProducerStamp:
      description: 'A producer''s id and the sequence of its write: the same again appends nothing and gives the same
        answer.'
      type: object
      required: [id]
      additionalProperties: false
      properties:
        id: {type: string}
        sequence: {type: integer, format: int64, description: 'Rises with each write. Null where the producer gives
          none: then nothing says that a write has come before, and it is appended as often as it comes.'}
    PromotionReport:
      description: What an operator must know of a forced promotion.
      type: object
      required: [channels, transactionsRolledBack, broadcastsSupplemented, broadcastsIncomplete, lastReplicated,
        elapsedMs, steps]
      properties:
        channels: {type: integer, format: int32}
        transactionsRolledBack: {type: integer, format: int32, description: Open transactions ended by it.}
        broadcastsSupplemented: {type: integer, format: int32}
        broadcastsIncomplete: {type: array, items: {type: integer, format: int64}, description: 'Broadcast ids left
          incomplete: because supplementation is switched off, or because they name channels that this cluster does not
          have.'}
        lastReplicated: {type: array, items: {$ref: '#/components/schemas/LastReplicated'}, description: 'Per channel:
          the last record taken over from the old primary.'}
        estimatedLossWindowMs: {type: integer, format: int64, description: 'From the oldest of those to the promotion''s
          start: what the old primary acknowledged since may be missing. Null where any channel has no such record.'}
        elapsedMs: {type: integer, format: int64, description: From the request to the end.}
        steps: {type: array, items: {$ref: '#/components/schemas/OperationStep'}, description: The steps with their
          times.}
        topics: {$ref: '#/components/schemas/TopicLoss'}
    QueueView:
      type: object
      required: [name, waiting, scheduled, deadLetters]
      properties:
        name: {type: string}
        waiting: {type: integer, format: int32}
        oldestAt: {type: string, format: date-time}
        scheduled: {type: integer, format: int32}
        deadLetters: {type: array, items: {$ref: '#/components/schemas/DeadLetterView'}}
        advice: {type: string}
    ReadMessage:
      description: One record as a reader sees it.
      type: object
      required: [lsn, timeTick, type, payload]
      properties:
        lsn: {type: integer, format: int64, description: 'Its LSN; a message of a committed transaction keeps its own.'}
        timeTick: {type: integer, format: int64}
        type: {type: string, enum: [message, txnBegin, txnBody, txnCommit, txnRollback, broadcast, alterReplicateConfig,
          timeTick, kafkaBatch, gap, hole]}
        vchannel: {type: string}
        key: {type: string}
        payload: {type: string, contentEncoding: base64, description: Content (base64 in JSON).}
        txnId: {type: integer, format: int64}
        keepaliveMs: {type: integer, format: int64}
        broadcastId: {type: integer, format: int64}
        commitLsn: {type: integer, format: int64, description: 'Where it became visible, if by a commit.'}
        source: {$ref: '#/components/schemas/SourcePosition', description: Where it was replicated from.}
        positions: {type: integer, format: int32}
        kafka: {$ref: '#/components/schemas/KafkaProperties'}
        producer: {$ref: '#/components/schemas/ProducerStamp'}
    ReadResponse:
      description: A read.
      type: object
      required: [messages, nextLsn, lastLsn]
      properties:
        messages: {type: array, items: {$ref: '#/components/schemas/ReadMessage'}}
        nextLsn: {type: integer, format: int64, description: Where to read on.}
        lastLsn: {type: integer, format: int64, description: The last durable LSN of the channel.}
    RebalanceMove:
      description: 'A copy, or a leadership, that goes from one node to another.'
      type: object
      required: [channel, from, to]
      properties:
        channel: {type: string}
        from: {type: string, description: The node that has too many.}
        to: {type: string, description: The node that has too few.}
    RebalanceMoves:
      description: Moves of a rebalance.
      type: object
      required: [leaders, replicas]
      properties:
        leaders: {type: array, items: {$ref: '#/components/schemas/RebalanceMove'}}
        replicas: {type: array, items: {$ref: '#/components/schemas/RebalanceMove'}}
    RebalanceRequest:
      type: object
      additionalProperties: false
      properties:
        dryRun: {type: boolean, description: Only says what would move. The query may say it instead.}
    RebalanceView:
      type: object
      required: [moves, nodes]
      properties:
        moves: {$ref: '#/components/schemas/RebalanceMoves'}
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeBalance'}, description: What each node that may
          be given channels has before and after it.}
    RebuildProgress:
      description: The rebuild within a session.
      type: object
      required: [phase, source, fromLsn, baseLsn, targetLsn]
      properties:
        phase: {type: string, enum: [init, sourceSelect, transfer, tailReplay, completed, aborted], description: How far
          it is.}
        source: {type: string, enum: [snapshotTail, fullBase]}
        fromLsn: {type: integer, format: int64, description: 'The last LSN that the new copy does without, or has from
          the snapshot alone.'}
        baseLsn: {type: integer, format: int64, description: 'Where the base is whole: the snapshot''s LSN, or the
          target with fullBase.'}
        targetLsn: {type: integer, format: int64, description: What was committed when the source was chosen.}
        reachedLsn: {type: integer, format: int64, description: 'The last LSN of the new copy; absent until the replica
          has told that the old one is gone.'}
    RecoveryBudget:
      description: 'What a session may take. 0 is no bound; what is strictly above one breaks it.'
      type: object
      properties:
        maxDuration: {type: integer, format: int64, description: Ticks from its begin.}
        maxEntries: {type: integer, format: int64}
        maxBytes: {type: integer, format: int64}
        maxStall: {type: integer, format: int64}
    RecoveryEntry:
      type: object
      required: [at, number, channel, replica, sessionId, event, detail]
      properties:
        at: {type: string, format: date-time}
        number: {type: integer, format: int64, description: 'With the session, what makes it one of its kind: writing it
          twice keeps one row.'}
        channel: {type: string}
        replica: {type: string}
        sessionId: {type: integer, format: int64, description: 'The session that it is about; 0 where it is about
          none.'}
        event: {type: string, description: 'What happened: see [the events](replicas.md#reading-the-log).'}
        detail: {type: string, description: 'Why, or with which numbers; may be empty.'}
    RecoverySession:
      description: One attempt to bring one replica back.
      type: object
      required: [id, epoch, kind]
      properties:
        id: {type: integer, format: int64, description: 'Unique in the cluster and rising: a call of an older session is
          told by it.'}
        epoch: {type: integer, format: int64, description: 'The epoch at which it was made; it means nothing at
          another.'}
        kind: {type: string, enum: [bootstrap, catchup, rebuild, reassign], description: What it is for.}
        phase: {type: string, enum: [init, connecting, handshake, catchup, completed, invalidated], description: How far
          it is.}
        endedBecause: {type: string, description: 'Why it was invalidated; the first reason stays.'}
        startLsn: {type: integer, format: int64, description: The last record that replica and log have in common.}
        targetLsn: {type: integer, format: int64, description: How far it is to come.}
        frozenTargetLsn: {type: integer, format: int64, description: 'The target once catching up has begun: what is
          committed later is left to the leader''s feed.'}
        recoveredTo: {type: integer, format: int64, description: 'How far a catch-up has come; of a rebuild, `rebuild`
          tells.'}
        truncateToLsn: {type: integer, format: int64, description: 'Where the copy must be cut; absent where it must
          not.'}
        truncationRecorded: {type: boolean, description: It was cut there.}
        budget: {$ref: '#/components/schemas/RecoveryBudget', description: What it may take.}
        use: {$ref: '#/components/schemas/BudgetUse', description: 'What it has taken; absent until the transfer
          begins.'}
        rebuild: {$ref: '#/components/schemas/RebuildProgress', description: 'The rebuild; absent for any other
          kind.'}
    RecoveryView:
      type: object
      required: [channel, replicaId, endpoint, epoch, state]
      properties:
        channel: {type: string}
        replicaId: {type: string}
        endpoint: {$ref: '#/components/schemas/ReplicaEndpoint'}
        epoch: {type: integer, format: int64, description: 'The term of the channel''s leadership by which it is
          judged.'}
        state: {type: string, enum: [disconnected, connecting, catchingUp, inSync, degraded, needsRebuild]}
        session: {$ref: '#/components/schemas/RecoverySession', description: 'Its last session that did not complete,
          if any.'}
    RegisterNode:
      description: 'A node that has joined. At a new incarnation it is live; the same incarnation again changes what is
        said of it, but not its status.'
      type: object
      required: [type, nodeId, endpoint, incarnation]
      additionalProperties: false
      properties:
        type: {const: RegisterNode}
        nodeId: {type: string}
        endpoint: {type: string, format: uri, description: Base address of its HTTP API.}
        incarnation: {type: integer, format: int64, description: Raised at every join.}
        zone: {type: string, description: 'Its failure domain, if it has one.'}
        capacity: {type: integer, format: int32}
    RejectedRecord:
      description: A record for which its Kafka batch is rejected.
      type: object
      required: [index, fault]
      properties:
        index: {type: integer, format: int32, description: 'Its place in the batch, from 0.'}
        fault: {type: string, enum: [nullKey, timestamp]}
    RelayedCommit:
      type: object
      required: [kafka]
      properties:
        kafka: {type: string, contentEncoding: base64, description: Kafka's OffsetCommit request or response.}
    RemoveNode:
      description: A node that is no member any more.
      type: object
      required: [type, nodeId]
      additionalProperties: false
      properties:
        type: {const: RemoveNode}
        nodeId: {type: string}
    ReplicaCatchUpRequest:
      type: object
      required: [sessionId, targetLsn]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64, description: The session that is bound.}
        targetLsn: {type: integer, format: int64, description: How far the replica must come.}
        waitMs: {type: integer, format: int32, minimum: 0, maximum: 60000, default: 0, description: How long the answer
          may wait for that.}
    ReplicaCatchUpResponse:
      description: How far a catch-up is.
      type: object
      required: [flushedLsn, done, state]
      properties:
        flushedLsn: {type: integer, format: int64, description: 'The last LSN on the replica''s disk, or the target
          where that is less.'}
        done: {type: boolean, description: The target is on the disk.}
        state: {type: string, enum: [disconnected, catchingUp, following, diverged, needsRebuild], description: 'Says
          why it gets no further: diverged, or needsRebuild.'}
        bytes: {type: integer, format: int64, description: 'How much this order has fetched since it was given, or given
          anew.'}
    ReplicaConnectRequest:
      type: object
      required: [sessionId, epoch]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64, description: Above 0. A higher one supersedes the one that is bound.}
        epoch: {type: integer, format: int64, description: The term at which the session was made.}
        leaderEndpoint: {type: string, format: uri, description: 'Where the leader of that term is, if the replica may
          not know it yet.'}
    ReplicaConnectResponse:
      description: A replica as it stands now.
      type: object
      required: [state, term, firstLsn, flushedLsn]
      properties:
        state: {type: string, enum: [disconnected, catchingUp, following, diverged, needsRebuild], description: What it
          is doing.}
        term: {type: integer, format: int64, description: The highest term that it knows.}
        firstLsn: {type: integer, format: int64, description: 'The first LSN that it holds, or would hold next when it
          is empty.'}
        flushedLsn: {type: integer, format: int64, description: The last LSN on its disk.}
    ReplicaEndpoint:
      description: 'Where a replica is reached, and in which life.'
      type: object
      required: [dataAddress, controlAddress, version]
      properties:
        dataAddress: {type: string, format: uri, description: Where its copy is read and written.}
        controlAddress: {type: string, format: uri, description: Where it takes the steps of a session.}
        version: {type: integer, format: int64, description: 'Raised whenever what answers there is another process: its
          node''s incarnation.'}
    ReplicaHandshakeResponse:
      description: What a replica has on its disk.
      type: object
      required: [flushedLsn, lastTerm, lastCrc, firstLsn]
      properties:
        flushedLsn: {type: integer, format: int64, description: 'Its last LSN; firstLsn - 1 when it is empty.'}
        lastTerm: {type: integer, format: int64, description: 'Term of that record; 0 when it is empty.'}
        lastCrc: {type: integer, format: int64, description: 'Checksum of that record; 0 when it is empty.'}
        firstLsn: {type: integer, format: int64, description: 'The first LSN that it holds, or would hold next.'}
    ReplicaPositionRequest:
      type: object
      required: [sessionId, lsn]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64}
        lsn: {type: integer, format: int64}
    ReplicaPositionResponse:
      description: A record that a replica holds.
      type: object
      required: [lsn, term, crc]
      properties:
        lsn: {type: integer, format: int64}
        term: {type: integer, format: int64, description: The term under which it was written.}
        crc: {type: integer, format: int64}
    ReplicaProgressRequest:
      type: object
      required: [term, flushedLsn]
      additionalProperties: false
      properties:
        term: {type: integer, format: int64, description: The term at which it follows.}
        flushedLsn: {type: integer, format: int64, description: The last LSN on its disk.}
    ReplicaRebuildRequest:
      type: object
      required: [sessionId, source, targetLsn]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64, description: The session that is bound.}
        source: {type: string, enum: [snapshot_tail, full_base]}
        targetLsn: {type: integer, format: int64, description: How far the copy must come.}
        waitMs: {type: integer, format: int32, minimum: 0, maximum: 60000, default: 0, description: How long the answer
          may wait for that.}
    ReplicaRebuildResponse:
      description: How far a rebuild is.
      type: object
      required: [phase, transferredLsn, done]
      properties:
        phase: {type: string, description: 'source_select, transfer, tail_replay, completed or aborted.'}
        transferredLsn: {type: integer, format: int64, description: 'The last LSN on the replica''s disk, or the target
          where that is less.'}
        done: {type: boolean, description: The target is on the disk.}
        snapshotLsn: {type: integer, format: int64, description: 'With `snapshot_tail`: the snapshot that the copy
          begins behind, once it is chosen.'}
        bytes: {type: integer, format: int64, description: 'How much this order has fetched since it was given, or given
          anew.'}
    ReplicaSessionRequest:
      type: object
      required: [sessionId]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64, description: The session that is bound.}
    ReplicaStatus:
      description: A replica as the leader that it follows sees it.
      type: object
      required: [nodeId, mode, flushedLsn, lagRecords]
      properties:
        nodeId: {type: string}
        mode: {type: string, enum: [sync, async], description: When it gets a batch.}
        flushedLsn: {type: integer, format: int64, description: The last LSN that it has said to have on its disk.}
        lagRecords: {type: integer, format: int64, description: How many durable records it lacks.}
    ReplicaTruncateRequest:
      type: object
      required: [sessionId, lsn]
      additionalProperties: false
      properties:
        sessionId: {type: integer, format: int64}
        lsn: {type: integer, format: int64}
    ReplicaView:
      description: A replica of a topology.
      type: object
      required: [nodeId, mode, state, flushedLsn]
      properties:
        nodeId: {type: string, description: The node that keeps it.}
        mode: {type: string, enum: [sync, async], description: When it gets a batch.}
        state: {type: string, enum: [disconnected, connecting, catchingUp, inSync, degraded, needsRebuild], description:
          'What the cluster''s state says of it: only inSync makes it ready to lead.'}
        flushedLsn: {type: integer, format: int64, description: 'The last LSN that it has on its disk, by its last
          heartbeat or by the state.'}
        following: {type: string, enum: [disconnected, catchingUp, following, diverged, needsRebuild], description:
          'What it was doing at its last heartbeat, by its own account; absent before the first.'}
        leaving: {type: boolean, description: 'It goes once as many others are in sync as were asked for; absent where
          it does not.'}
    ReplicateCheckpoint:
      description: How far a secondary channel has taken over its source channel.
      type: object
      required: [clusterId, channel, lsn, timeTick]
      properties:
        clusterId: {type: string}
        channel: {type: string}
        lsn: {type: integer, format: int64, description: 'LSN in the source channel of the last record taken over; 0 =
          none.'}
        timeTick: {type: integer, format: int64, description: 'Its time tick; 0 = none.'}
    ReplicateCluster:
      description: One cluster of a configuration.
      type: object
      additionalProperties: false
      properties:
        clusterId: {type: string}
        uri: {type: string, description: 'Its address: an absolute URI or host:port.'}
        pchannels: {type: array, items: {type: string}, description: Its physical channels. Position i corresponds to
          position i of every other cluster.}
        token: {type: string, description: 'Opaque credential for its endpoint; may be empty.'}
        kafka: {type: string}
    ReplicateConfiguration:
      description: Which clusters there are and who replicates to whom.
      type: object
      additionalProperties: false
      properties:
        clusters: {type: array, items: {$ref: '#/components/schemas/ReplicateCluster'}, description: 'The clusters, in
          any order.'}
        topology: {$ref: '#/components/schemas/ReplicateTopology', description: 'The edges; none means no
          replication.'}
        topics: {$ref: '#/components/schemas/TopicFilter'}
        maxLagMs: {type: integer, format: int64}
    ReplicateConfigurationView:
      type: object
      required: [clusterId, role, version, forceUpdated]
      properties:
        clusterId: {type: string}
        role: {type: string, enum: [standalone, primary, secondary]}
        configuration: {$ref: '#/components/schemas/ReplicateConfiguration'}
        version: {type: integer, format: int64}
        forceUpdated: {type: boolean}
        forceUpdateTimestamp: {type: string, format: date-time}
        superseded: {$ref: '#/components/schemas/Supersession'}
    ReplicateDeparture:
      description: 'Where a channel left its source by force: what the source had sent up to then is here, what came
        after it is there alone. A channel that was forced keeps it until it follows a source again, and tells it to its
        former source, which so learns that it was superseded.'
      type: object
      required: [by, broadcastId, from]
      properties:
        by: {type: string, description: The cluster that was promoted.}
        broadcastId: {type: integer, format: int64, description: The broadcast that forced it.}
        from: {$ref: '#/components/schemas/ReplicateCheckpoint', description: 'How far the source had been taken over:
          its cluster, channel, and the LSN and time tick there of the last record taken; both 0 where none was.'}
    ReplicateEdge:
      description: One direction of replication.
      type: object
      additionalProperties: false
      properties:
        source: {type: string}
        target: {type: string}
    ReplicateRequest:
      type: object
      required: [clusterId, channel, records]
      properties:
        clusterId: {type: string}
        channel: {type: string}
        records: {type: array, items: {$ref: '#/components/schemas/ReadMessage'}, description: 'The records, with
          their positions in the source; names inside are the source''s. None asks how far the channel is.'}
        followed: {$ref: '#/components/schemas/ReplicateCheckpoint', description: 'Without records, where the sender
          itself once followed this channel: the last record that it took from it.'}
    ReplicateResponse:
      description: 'What became of replicated records: all are durable or were recognised as repeats.'
      type: object
      required: [appended, ignored, lastLsn]
      properties:
        appended: {type: integer, format: int32}
        ignored: {type: integer, format: int32}
        checkpoint: {$ref: '#/components/schemas/ReplicateCheckpoint'}
        lastLsn: {type: integer, format: int64}
        knowledge: {$ref: '#/components/schemas/TargetKnowledge', description: 'To a request without records: what the
          channel has. Absent in answers of the versions that do not say it.'}
    ReplicateStanding:
      description: 'What the nodes of a cluster must know of its replicate configuration beyond what each channel''s own
        log says.'
      type: object
      required: [version, replicates]
      properties:
        version: {type: integer, format: int64, description: 'Version of the configuration: when it rises, there may be
          other CDC tasks.'}
        replicates: {type: boolean, description: 'Several clusters are configured: a channel that no configuration has
          named yet takes no writes.'}
        superseded: {$ref: '#/components/schemas/Supersession', description: 'Another cluster was promoted in this
          one''s place.'}
        mirror: {$ref: '#/components/schemas/MirrorStanding'}
    ReplicateTopology:
      description: The edges of a configuration.
      type: object
      additionalProperties: false
      properties:
        edges: {type: array, items: {$ref: '#/components/schemas/ReplicateEdge'}}
    ResourceKey:
      description: A lock that a broadcast takes.
      type: object
      required: [domain, key]
      properties:
        domain: {type: string, enum: [collection, database, privilege, cluster]}
        key: {type: string}
        shared: {type: boolean, description: Others may hold it shared at the same time.}
    RetireTopic:
      type: object
      required: [type, name, topicId]
      additionalProperties: false
      properties:
        type: {const: RetireTopic}
        name: {type: string}
        topicId: {type: integer, format: int64}
        mirrorVersion: {type: integer, format: int64}
    RouteEntry:
      description: 'Where a channel''s leader is.'
      type: object
      required: [endpoint, nodeId, term]
      properties:
        endpoint: {type: string, format: uri, description: Base address of its node.}
        nodeId: {type: string}
        term: {type: integer, format: int64, description: The term it leads at.}
        incarnation: {type: integer, format: int64, description: 'Its node''s incarnation: who reports that the node is
          gone names it, so that a late report says nothing of a node that has come back.'}
    RouteView:
      type: object
      required: [version, channels]
      properties:
        version: {type: integer, format: int64, description: 'The state''s version; never goes back.'}
        channels: {type: object, additionalProperties: {$ref: '#/components/schemas/RouteEntry'}, description: The
          channels that have a leader.}
        offline: {type: array, items: {type: string}, description: 'The channels that have none, for want of a live
          node. Whatever is in neither does not exist.'}
        clusterId: {type: string, description: 'The cluster whose nodes these are; the first release did not say.'}
        others: {type: array, items: {$ref: '#/components/schemas/RouteEntry'}, description: 'The live nodes that lead
          nothing, at term 0: they know the next route when all leaders are gone.'}
        trace: {$ref: '#/components/schemas/FailoverMark'}
    SalvageList:
      description: The records of a channel that a promoted cluster lacks.
      type: object
      required: [throughLsn, count, ranges]
      properties:
        throughLsn: {type: integer, format: int64, description: The log has been looked through up to here.}
        count: {type: integer, format: int64, description: 'How many records: messages, those of committed transactions
          included, and copies of broadcasts.'}
        ranges: {type: array, items: {$ref: '#/components/schemas/SalvageRange'}, maxItems: 1000, description: 'Where
          they are, in the log''s order. Records that are no messages lie between them.'}
    SalvageRange:
      description: A stretch of the log in which every visible record is one that the promoted cluster lacks.
      type: object
      required: [firstLsn, lastLsn, count]
      properties:
        firstLsn: {type: integer, format: int64, description: Its first such record.}
        lastLsn: {type: integer, format: int64}
        count: {type: integer, format: int64}
    SalvageView:
      type: object
      required: [channels]
      properties:
        superseded: {$ref: '#/components/schemas/Supersession', description: 'By whom this cluster is superseded;
          absent where it is not, or has been attached again or kept since: what it found is still listed, until the
          same channels replicate to that cluster anew.'}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelSalvage'}, description: 'The channels, in
          order.'}
    ScheduleSwitchoverRequest:
      type: object
      required: [to, at]
      additionalProperties: false
      properties:
        to: {type: string}
        at: {type: string, format: date-time}
    ScheduledSwitchover:
      type: object
      required: [to, at, scheduledAt]
      properties:
        to: {type: string}
        at: {type: string, format: date-time}
        scheduledAt: {type: string, format: date-time}
    SetGroupMembership:
      type: object
      required: [type, groupId, name, membership]
      additionalProperties: false
      properties:
        type: {const: SetGroupMembership}
        groupId: {type: string}
        name: {type: string}
        membership: {$ref: '#/components/schemas/GroupMembership'}
    SetHighWatermark:
      description: How far a partition is readable. A lower one than the present is accepted and changes nothing.
      type: object
      required: [type, topic, partition, highWatermark]
      additionalProperties: false
      properties:
        type: {const: SetHighWatermark}
        topic: {type: string}
        partition: {type: integer, format: int32, description: 'The partition, from 0.'}
        highWatermark: {type: integer, format: int64, description: 'Last LSN that can be read; 0 for none.'}
        topicId: {type: integer, format: int64, description: 'Only if this is the topic''s id.'}
    SetMirrorState:
      type: object
      required: [type, state]
      additionalProperties: false
      properties:
        type: {const: SetMirrorState}
        state: {$ref: '#/components/schemas/MirrorState'}
    SetPartitionLeader:
      description: Who leads a partition.
      type: object
      required: [type, topic, partition, term]
      additionalProperties: false
      properties:
        type: {const: SetPartitionLeader}
        topic: {type: string}
        partition: {type: integer, format: int32, description: 'The partition, from 0.'}
        leader: {type: string, description: 'Its leader; absent while it is offline.'}
        term: {type: integer, format: int64, description: The term of that leadership. A partition that goes offline
          keeps its term.}
        topicId: {type: integer, format: int64, description: 'Only if this is the topic''s id.'}
    SourcePosition:
      description: Position of a replicated record in its source channel.
      type: object
      required: [clusterId, channel, lsn, timeTick]
      properties:
        clusterId: {type: string}
        channel: {type: string}
        lsn: {type: integer, format: int64}
        timeTick: {type: integer, format: int64}
    StatusChannel:
      description: A channel and where it is.
      type: object
      required: [name, term, replicas]
      properties:
        name: {type: string}
        leader: {type: string, description: 'The node that leads it; absent while none can.'}
        term: {type: integer, format: int64, description: The term of that leadership.}
        lastLsn: {type: integer, format: int64, description: 'The last durable LSN that its leader has told; absent
          while it has told none.'}
        replicas: {type: array, items: {$ref: '#/components/schemas/ReplicaView'}}
    StatusView:
      type: object
      required: [at, clusterId, role, version, nodes, channelCount, offlineCount, channels, targets, operations,
        timeline]
      properties:
        at: {type: string, format: date-time, description: When the tables were read (UTC).}
        clusterId: {type: string}
        role: {type: string, enum: [standalone, primary, secondary], description: Its role in replication.}
        version: {type: integer, format: int64, description: 'Version of the cluster''s state: rises with every change
          of a leader.'}
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeStatus'}, description: 'The nodes, by id.'}
        channelCount: {type: integer, format: int32, description: How many channels there are.}
        offlineCount: {type: integer, format: int32, description: How many of them have no leader.}
        channels: {type: array, items: {$ref: '#/components/schemas/StatusChannel'}, description: 'Channels in
          creation order: all, or as many as there is room for, and those with something wrong before others.'}
        targets: {type: array, items: {$ref: '#/components/schemas/TargetStatus'}, description: How far each cluster
          is that this one replicates to.}
        operations: {type: array, items: {$ref: '#/components/schemas/Operation'}}
        timeline: {type: array, items: {}, description: 'What happened, newest first, as GET /api/timeline gives it,
          without passes of reconciliation.'}
        source: {type: string, description: 'The cluster that this one follows; absent where it follows none.'}
        superseded: {$ref: '#/components/schemas/Supersession', description: 'Which cluster was promoted in this
          one''s place; absent where none was.'}
        pause: {$ref: '#/components/schemas/PauseView'}
        mirror: {$ref: '#/components/schemas/MirrorStatus'}
        unreplicated: {type: array, items: {$ref: '#/components/schemas/Unreplicated'}, description: 'What the
          configuration leaves unprotected; absent where it leaves nothing.'}
    Supersession:
      description: What a former primary knows of the promotion that replaced it.
      type: object
      required: [by, broadcastId, at, refusesWrites]
      properties:
        by: {type: string, description: The cluster that was promoted.}
        broadcastId: {type: integer, format: int64, description: The broadcast that forced it.}
        at: {type: string, format: date-time, description: When this cluster learnt of it (UTC).}
        refusesWrites: {type: boolean, description: 'Whether clients'' writes are refused until an operator attaches
          this cluster again or keeps it.'}
    SwitchoverView:
      type: object
      properties:
        scheduled: {$ref: '#/components/schemas/ScheduledSwitchover'}
        preconditions: {type: array, items: {$ref: '#/components/schemas/Precondition'}}
    TakenHistory:
      description: 'What a channel has of a channel of another cluster that it follows or once followed: everything that
        this sends up to a position, but for what it had deleted before it could be sent. So a source that comes to it,
        for the first time or again, knows where to begin and what to leave out.'
      type: object
      required: [clusterId, channel, lsn, timeTick]
      properties:
        clusterId: {type: string}
        channel: {type: string}
        lsn: {type: integer, format: int64, description: LSN there of the last record taken.}
        timeTick: {type: integer, format: int64}
        missing: {type: array, items: {$ref: '#/components/schemas/LsnRange'}, description: 'What was not sent because
          it had been deleted; absent where nothing was.'}
        sinceLsn: {type: integer, format: int64, description: 'LSN of this channel''s own log from which on it held
          nothing but that cluster''s records, at the last time that it followed it; 0 where that is not known.'}
        throughLsn: {type: integer, format: int64, description: 'LSN of this channel''s own log up to which that was
          so.'}
        sentBack: {type: boolean, description: 'A configuration since then had that cluster replicate from this one: its
          log may hold records of this one behind lsn.'}
    TargetKnowledge:
      description: 'What a channel has of other clusters'' records, so that a source knows where to begin and what to
        leave out.'
      type: object
      required: [taken, isWhole, holdsFollowed]
      properties:
        taken: {type: array, items: {$ref: '#/components/schemas/TakenHistory'}, description: Of each channel that it
          follows or followed.}
        isWhole: {type: boolean, description: 'Whatever is not in taken was never taken; else it is not known.'}
        holdsFollowed: {type: boolean, description: 'It has the record that the source says to have taken from it. If
          not, its log was lost and begun anew.'}
        openTxnId: {type: integer, format: int64, description: 'The replicated transaction of which it has a part;
          absent where there is none.'}
    TargetStanding:
      description: 'How a cluster stands that this one replicates to, over all channels.'
      type: object
      required: [clusterId]
      properties:
        clusterId: {type: string}
        phase: {type: string, enum: [connecting, shipping, refused, historyGone, superseded], description: 'What the
          task does that is least far; absent while the leader of a channel has not spoken of its task yet.'}
        lagMs: {type: integer, format: int64, description: 'The longest lag of a channel (milliseconds); absent with the
          phase.'}
        reason: {type: string, description: 'Why it gets nothing, where it does not.'}
        missing: {type: object, additionalProperties: {type: array, items: {$ref: '#/components/schemas/LsnRange'}},
          description: 'What it will never have, by channel of this cluster; absent where it gets everything.'}
    TargetStatus:
      description: 'How far a cluster is that this one replicates to, over all channels.'
      type: object
      required: [clusterId, lacking]
      properties:
        clusterId: {type: string}
        phase: {type: string, enum: [connecting, shipping, refused, historyGone, superseded], description: 'What the
          task does that is least far; absent while no leader has spoken of its task.'}
        lagMs: {type: integer, format: int64, description: 'The longest lag of a channel (milliseconds); absent with the
          phase.'}
        channel: {type: string, description: The channel that both are of.}
        reason: {type: string, description: 'Why it gets nothing, where it does not.'}
        lacking: {type: integer, format: int32, description: How many channels have records that the other cluster will
          never get.}
    TimelineEntry:
      type: object
      required: [id, kind, at, summary]
      properties:
        id: {type: string, description: 'Unique for one happening: writing it twice keeps one row.'}
        kind: {type: string, description: 'What it is: `failover`, `moved`, `promotionFinished` and so on.'}
        at: {type: string, format: date-time}
        summary: {type: string, description: One sentence for an operator.}
        operationId: {type: string, description: 'The operation it belongs to, if any.'}
        steps: {type: array, items: {$ref: '#/components/schemas/TimelineStep'}, description: 'Timings, where there
          are steps.'}
        by: {type: string}
        reason: {type: string}
    TimelineStep:
      description: A step of a happening and how long it took.
      type: object
      required: [name, elapsedMs]
      properties:
        name: {type: string}
        elapsedMs: {type: integer, format: int64}
        detail: {type: string}
    TopicChannel:
      description: A channel that is to carry a partition.
      type: object
      required: [name, topicId]
      additionalProperties: false
      properties:
        name: {type: string}
        topicId: {type: integer, format: int64, description: The topic that it belongs to.}
        replicationFactor: {type: integer, format: int32, minimum: 1, maximum: 7, default: 1, description: 'Copies asked
          for, the leader''s included.'}
    TopicChannelsResponse:
      type: object
      required: [version, channels]
      properties:
        version: {type: integer, format: int64, description: The version of the state that has them.}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelView'}, description: 'All that were asked
          for, in that order, whether this request created them or one before.'}
    TopicFilter:
      description: 'Topics by their Kafka names. In a pattern, `*` stands for any characters and `?` for one.'
      oneOf:
        - {const: all}
        - type: object
          additionalProperties: false
          properties:
            include: {type: array, items: {type: string}, default: ['*']}
            exclude: {type: array, items: {type: string}}
    TopicLoss:
      type: object
      required: [partitions]
      properties:
        partitions: {type: array, items: {$ref: '#/components/schemas/PartitionMirror'}}
        maxLagMs: {type: integer, format: int64}
        problem: {type: string}
    TopicOrigin:
      type: object
      required: [clusterId, topicId, createdAt]
      properties:
        clusterId: {type: string}
        topicId: {type: integer, format: int64}
        createdAt: {type: string, format: date-time}
    TopicPositions:
      type: object
      required: [name, origin, partitions]
      properties:
        name: {type: string}
        origin: {$ref: '#/components/schemas/TopicOrigin'}
        partitions: {type: array, items: {$ref: '#/components/schemas/PartitionPosition'}}
    TopicView:
      description: A topic.
      type: object
      required: [name, topicId, createdAt, replicationFactor, config, partitions]
      properties:
        name: {type: string}
        topicId: {type: integer, format: int64, description: 'Its id: LSN of its creation.'}
        createdAt: {type: string, format: date-time}
        replicationFactor: {type: integer, format: int32, description: 'Copies of each partition, the leader''s
          included.'}
        config: {type: object, additionalProperties: {type: string}}
        partitions: {type: array, items: {$ref: '#/components/schemas/PartitionView'}, description: 'All partitions,
          in order.'}
        origin: {$ref: '#/components/schemas/TopicOrigin'}
    TopologyView:
      type: object
      required: [clusterId, version, role, nodes, channels]
      properties:
        clusterId: {type: string}
        version: {type: integer, format: int64}
        role: {type: string, enum: [standalone, primary, secondary]}
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeView'}}
        channels: {type: array, items: {$ref: '#/components/schemas/ChannelView'}}
        pause: {$ref: '#/components/schemas/PauseView'}
    Unreplicated:
      type: object
      required: [what, fix]
      properties:
        what: {type: string, description: What is not protected.}
        fix: {type: string, description: The command that protects it.}
    UpdateConsumerGroup:
      description: 'Changes a consumer group; what is left out stays.'
      type: object
      required: [type, groupId]
      additionalProperties: false
      properties:
        type: {const: UpdateConsumerGroup}
        groupId: {type: string}
        state: {type: string, enum: [empty, preparingRebalance, completingRebalance, stable], description: Where its
          members are in sharing partitions.}
        generation: {type: integer, format: int64, description: 'Raised by its members at each sharing; never goes
          back.'}
        leader: {type: string, description: 'The member that shares; must be one of the members.'}
        members: {type: array, items: {$ref: '#/components/schemas/GroupMember'}, description: All members. A leader
          that is not among them is none any more.}
    UpdateIsr:
      description: Which replicas of a partition are in sync.
      type: object
      required: [type, topic, partition, isr, term]
      additionalProperties: false
      properties:
        type: {const: UpdateIsr}
        topic: {type: string}
        partition: {type: integer, format: int32, description: 'The partition, from 0.'}
        isr: {type: array, items: {type: string}, description: 'Those in sync, out of its replicas and its leader.'}
        term: {type: integer, format: int64, description: The term of the leader that says so.}
        topicId: {type: integer, format: int64, description: 'Only if this is the topic''s id.'}
    UpdateNodeStatus:
      description: What has become of a node.
      type: object
      required: [type, nodeId, status]
      additionalProperties: false
      properties:
        type: {const: UpdateNodeStatus}
        nodeId: {type: string}
        status: {type: string, enum: [live, draining, failed]}
        incarnation: {type: integer, format: int64, description: Only if it is at this incarnation.}
    UpdateReplicateConfigurationRequest:
      type: object
      additionalProperties: false
      properties:
        configuration: {$ref: '#/components/schemas/ReplicateConfiguration'}
        forceUpdate: {type: boolean, description: 'Promote this secondary at once, without its primary.'}
        waitMs: {type: integer, format: int32, minimum: 0, maximum: 60000, default: 10000, description: How long to wait
          for the end before answering 202.}
        dryRun: {type: boolean, description: Check only. The query may say it instead.}
        ignoreVeto: {type: boolean}
        rotateTokens: {type: boolean, description: 'The tokens replace those in force. Not with `forceUpdate`.'}
    UpdateReplicateConfigurationResponse:
      description: How an update ended.
      type: object
      required: [outcome, meta]
      properties:
        outcome: {type: string, enum: [applied, unchanged, validated]}
        meta: {$ref: '#/components/schemas/ReplicateConfigurationView'}
        promotion: {$ref: '#/components/schemas/PromotionReport'}
        operationId: {type: string}
        targets: {type: array, items: {$ref: '#/components/schemas/TargetStanding'}, description: 'Of a source: how
          each cluster stands that it replicates to; absent for any other.'}
        hook: {$ref: '#/components/schemas/VetoAnswer'}
    UpdateTopicConfig:
      description: 'Changes settings of a topic; those not named stay.'
      type: object
      required: [type, name, config]
      additionalProperties: false
      properties:
        type: {const: UpdateTopicConfig}
        name: {type: string}
        config: {type: object, additionalProperties: {type: [string, 'null']}, description: 'New values; null removes
          the key.'}
    VetoAnswer:
      type: object
      required: [allow]
      properties:
        allow: {type: boolean}
        reason: {type: string}
    WantedTopicRequest:
      type: object
      required: [name]
      properties:
        name: {type: string}
        partitions: {type: integer, format: int32}
        replicationFactor: {type: integer, format: int32}
        config: {type: object, additionalProperties: {type: string}}
    WatchRules:
      description: 'What a node goes by that looks at the others: settings of the control plane.'
      type: object
      required: [heartbeatTimeoutMs, readyLag]
      properties:
        heartbeatTimeoutMs: {type: integer, format: int32, description: 'Silence after which a node is reported:
          Failover:HeartbeatTimeoutMs.'}
        readyLag: {type: integer, format: int64, description: 'Records that a replica may be behind its leader and still
          count as in sync: Recovery:ReadyLag.'}
        leaderPolicy: {type: string, enum: [preferCoordinator, spread], description: 'Placement:LeaderPolicy.'}
