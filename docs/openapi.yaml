# Generated from src/Core/Http/Routes by .ci/generate. Do not edit.
openapi: '3.1.2'
info:
  title: Baton
  description: "Every path of the control plane, the nodes and the gateway. [HTTP API](reference/http-api.md) explains them.\n\n- Paths below `/api` belong to the control plane. The others belong to a node, a gateway or both, as their `servers` say.\n  Clients use the gateway.\n- An operation with `x-baton-token-right` also takes an access token instead of a key. Replace `/api/` in its path by\n  `/api/bearer/`, and send `Authorization: Bearer TOKEN`. `read` needs a role of `Oidc:Readers` or `Oidc:Operators`, and\n  `operate` one of `Oidc:Operators`.\n- LSNs, terms, time ticks and broadcast ids are integers of at least 1 and below 2^53.\n- Fields that are not `required` may be omitted from a request. A response omits fields without a value.\n- A write rejects unknown query parameters with 400. A read ignores them, and the response header\n  `X-Baton-Ignored-Query` lists them.\n- A JSON body may have the type `application/json`, `text/json` or any that ends with `+json`.\n- Each body, list and number states its own limits. [Limits](reference/limits.md) has the limits of a whole\n  process, such as bodies in flight.\n"
  license:
    name: MIT
    identifier: MIT
  version: 0.12.0
servers:
  - url: http://127.0.0.1:7071
    description: control plane
paths:
  /api/topology:
    get:
      tags:
        - clusters
      summary: 'Returns the cluster''s nodes, channels, leaders and replicas.'
      operationId: readTopology
      parameters:
        - name: since
          in: query
          description: A version. The request waits for a higher one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The cluster's state.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopologyView'
        '304':
          description: The wait expired without a version above `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/route:
    get:
      tags:
        - clusters
      summary: 'Returns the leader of each channel, in the compact form that gateways poll.'
      operationId: readRoute
      parameters:
        - name: since
          in: query
          description: A version. The request waits for a higher one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RouteView'
        '304':
          description: The wait expired without a version above `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/gateway/route:
    get:
      tags:
        - clusters
      summary: The same for a gateway.
      operationId: readRouteAsGateway
      parameters:
        - name: since
          in: query
          description: A version. The request waits for a higher one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RouteView'
        '304':
          description: The wait expired without a version above `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - gatewaySecret: [ ]
  '/api/channels/{name}':
    put:
      tags:
        - clusters
      summary: Creates a channel and assigns its first leader.
      description: Idempotent. 409 for a name that a topic's partition has.
      operationId: createChannel
      parameters:
        - name: name
          in: path
          description: A channel.
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateChannelRequest'
        required: true
      responses:
        '200':
          description: The channel already existed.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelView'
        '201':
          description: The channel was created.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  '/api/channels/{name}/move':
    post:
      tags:
        - clusters
      summary: Moves a channel's leadership to another node.
      description: '404 for an unknown channel or node. 409 for a node that has failed, has missed its heartbeats or is draining.'
      operationId: moveChannel
      parameters:
        - name: name
          in: path
          description: A channel.
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MoveChannelRequest'
        required: true
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/rebalance:
    post:
      tags:
        - clusters
      summary: 'Rebalances replicas and leaderships, or reports what would move.'
      description: Only one rebalance runs at a time. A request while one is running returns that one.
      operationId: rebalance
      parameters:
        - name: dryRun
          in: query
          description: Validates only. May be given in the body instead.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RebalanceRequest'
      responses:
        '200':
          description: 'With `dryRun`, what would move.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RebalanceView'
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
    delete:
      tags:
        - clusters
      summary: Cancels the running rebalance. Completed moves are not undone.
      description: 404 if no rebalance is running.
      operationId: cancelRebalance
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/pause:
    put:
      tags:
        - clusters
      summary: Pauses automatic failover for a given time.
      description: A second request replaces the first.
      operationId: pauseFailover
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PauseRequest'
        required: true
      responses:
        '200':
          description: The pause is in effect.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PauseView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
    delete:
      tags:
        - clusters
      summary: Ends the pause.
      operationId: resumeFailover
      responses:
        '200':
          description: The pause that ended.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PauseView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/topics/channels:
    post:
      tags:
        - nodes
      summary: Creates the channels of partitions. For the metadata leader.
      description: 'One atomic write creates all channels. 409 for a term other than that in the cluster state, or a name that has another owner. A channel that exists gets the given replication factor.'
      operationId: createTopicChannels
      requestBody:
        description: Up to 256 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateTopicChannelsRequest'
        required: true
      responses:
        '200':
          description: 'All requested channels, including those that already existed.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopicChannelsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
    delete:
      tags:
        - nodes
      summary: Deletes the channels of deleted topics. For the metadata leader.
      description: Channels named in the replicate configuration are not deleted.
      operationId: deleteTopicChannels
      requestBody:
        description: Up to 256 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteTopicChannelsRequest'
        required: true
      responses:
        '200':
          description: The deleted channels.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeletedTopicChannels'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  '/api/nodes/{nodeId}':
    put:
      tags:
        - nodes
      summary: Joins a node to the cluster.
      description: '503 if the process is unreachable at `endpoint`. 409 with `heldBy` if another live process has the id, and 409 for a process that was removed.'
      operationId: joinNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/JoinNodeRequest'
        required: true
      responses:
        '200':
          description: The node's assignments.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JoinNodeResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
    delete:
      tags:
        - clusters
      summary: Moves everything off a node and removes it from the cluster.
      operationId: removeNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/nodes/{nodeId}/heartbeat':
    post:
      tags:
        - nodes
      summary: Moves the channels of a node that is stopping.
      operationId: leave
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      requestBody:
        description: Up to 8 MiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HeartbeatRequest'
        required: true
      responses:
        '200':
          description: The channels that other nodes have taken over.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HeartbeatResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  '/api/nodes/{nodeId}/failed':
    post:
      tags:
        - nodes
      summary: 'Reports that a node is down, or that it cannot lead some channels.'
      operationId: reportNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
        - name: direct
          in: query
          description: Handles the report without the queue.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 32 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/NodeFailedRequest'
        required: true
      responses:
        '202':
          description: 'The report is queued, or with `direct` handled.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeFailedAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  '/api/gateway/nodes/{nodeId}/failed':
    post:
      tags:
        - nodes
      summary: A gateway reports that it cannot reach a node.
      description: '400 with `leaderships`, or if `observedBy` is `operator` or `heartbeat-sweep`.'
      operationId: reportNodeAsGateway
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
        - name: direct
          in: query
          description: Handles the report without the queue.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 32 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/NodeFailedRequest'
        required: true
      responses:
        '202':
          description: 'The report is queued, or with `direct` handled.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeFailedAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - gatewaySecret: [ ]
  '/api/nodes/{nodeId}/drain':
    post:
      tags:
        - clusters
      summary: Moves a node's leaderships to other nodes. The node stays a member.
      operationId: drainNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
    delete:
      tags:
        - clusters
      summary: Lets a drained node lead again.
      operationId: undrainNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: Whether the node was drained.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeUndrained'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/replicate-configuration:
    get:
      tags:
        - clusters
      summary: Returns the replicate configuration. Tokens are never shown.
      operationId: readReplicateConfiguration
      responses:
        '200':
          description: The current configuration.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicateConfigurationView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
    put:
      tags:
        - clusters
      summary: 'Changes the replicate configuration, or promotes this secondary.'
      description: 'With `forceUpdate`, and only this cluster''s own entry as the configuration, a secondary is promoted at once without waiting for its primary. The change continues if the caller disconnects.'
      operationId: updateReplicateConfiguration
      parameters:
        - name: dryRun
          in: query
          description: Validates only. May be given in the body instead.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 1 MiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateReplicateConfigurationRequest'
        required: true
      responses:
        '200':
          description: 'The configuration is in effect, or the dry run passed.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateReplicateConfigurationResponse'
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/replication/route:
    get:
      tags:
        - replication
      summary: Returns the route to a cluster that replicates to this one.
      operationId: readRouteOfTarget
      parameters:
        - name: since
          in: query
          description: A version. The request waits for a higher one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RouteView'
        '304':
          description: No version above `since` came in that time.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
  /api/switchover:
    get:
      tags:
        - clusters
      summary: 'Returns the scheduled switchover, and whether a secondary could become the primary now.'
      operationId: readSwitchover
      parameters:
        - name: to
          in: query
          description: The secondary.
          schema:
            $ref: '#/components/schemas/Id'
        - name: ignoreVeto
          in: query
          description: Skips the hook that may veto the switchover.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: 'With `to`, each precondition.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SwitchoverView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
    put:
      tags:
        - clusters
      summary: Schedules a switchover to a secondary.
      description: 409 if another switchover is scheduled.
      operationId: scheduleSwitchover
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ScheduleSwitchoverRequest'
        required: true
      responses:
        '200':
          description: The switchover is scheduled.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ScheduledSwitchover'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
    delete:
      tags:
        - clusters
      summary: Cancels the scheduled switchover.
      description: 404 if none is scheduled.
      operationId: cancelSwitchover
      responses:
        '200':
          description: The cancelled switchover.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ScheduledSwitchover'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/cdc-tasks:
    get:
      tags:
        - replication
      summary: Lists the tasks that replicate channels to other clusters.
      description: Tokens are included only if the caller's bearer token is the cluster's control secret.
      operationId: readCdcTasks
      parameters:
        - name: state
          in: query
          schema:
            enum:
              - running
              - superseded
              - ended
            type: string
      responses:
        '200':
          description: The tasks.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CdcTasksView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/cdc-tasks/{channel}/{targetCluster}/report':
    post:
      tags:
        - replication
      summary: Reports the outcome of a task at its target. For nodes.
      description: 409 for another task's `broadcastId`.
      operationId: reportCdcTask
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: targetCluster
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      requestBody:
        description: Up to 512 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CdcReport'
        required: true
      responses:
        '200':
          description: The task.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CdcTaskView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  /api/supersession:
    post:
      tags:
        - replication
      summary: Reports that another cluster was promoted in this one's place. For nodes.
      description: A report under another configuration version changes nothing.
      operationId: reportSupersession
      requestBody:
        description: Up to 1 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SupersessionReport'
        required: true
      responses:
        '200':
          description: The report was read.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SupersessionReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  /api/witness/reports:
    post:
      tags:
        - replication
      summary: Has the control plane reconcile with the witness. For nodes.
      operationId: reportToWitness
      parameters:
        - name: direct
          in: query
          description: Handles the report without the queue.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 1 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/WitnessReport'
        required: true
      responses:
        '202':
          description: 'The report is queued, or with `direct` handled.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WitnessReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  '/api/cdc-tasks/{targetCluster}':
    delete:
      tags:
        - replication
      summary: Stops retaining the log for a cluster that will never respond.
      description: 409 while the current configuration names the target.
      operationId: giveUpTarget
      parameters:
        - name: targetCluster
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: How many tasks ended.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CdcTasksGivenUp'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/mirror:
    get:
      tags:
        - replication
      summary: Returns the progress of topic mirroring.
      operationId: readMirror
      parameters:
        - name: partitions
          in: query
          description: Lists every partition.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The status. Mirroring is healthy only if `problems` is empty.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/mirror/sync-topics:
    post:
      tags:
        - replication
      summary: 'Chooses topics for RPO 0, or ends that.'
      description: '`syncTopics` in `GET /api/mirror` tells when they are safe. Before the first attach, first store a configuration with only this cluster, and `"topics": "all"`.'
      operationId: changeSyncTopics
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SyncTopicsChange'
        required: true
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SyncTopicsChanged'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/mirror/suspended:
    put:
      tags:
        - replication
      summary: Restores or drops the RPO and the witness that a promotion has suspended.
      description: 'Send `suspended` of the configuration with `isRestoring`, or without the parts to drop. Send it to both clusters.'
      operationId: replaceSuspendedProtection
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SuspendedProtection'
        required: true
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicateConfigurationView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/mirror/confirm-primary:
    post:
      tags:
        - replication
      summary: 'Tells a primary that was down that no secondary was promoted, so that it accepts writes.'
      operationId: confirmPrimary
      responses:
        '200':
          description: The status afterwards.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/mirror/probe:
    post:
      tags:
        - replication
      summary: 'Has every live node try what a promotion and the failback need, for the region drill. Changes nothing.'
      operationId: probeMirror
      parameters:
        - name: peer
          in: query
          description: The other cluster of the pair.
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: 'The results, also of checks that have failed.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PairProbeView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/salvage:
    get:
      tags:
        - replication
      summary: 'On a former primary: the records that the promoted cluster lacks.'
      operationId: readSalvage
      responses:
        '200':
          description: 'The records, by channel.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SalvageView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/topics/restore:
    post:
      tags:
        - clusters
      summary: 'Restores a topic to a point in time, or reports what would return.'
      description: The operation's id is also the restore's. The same request again joins the running operation.
      operationId: restoreTopic
      parameters:
        - name: dryRun
          in: query
          description: Validates only. May be given in the body instead.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TopicRestoreRequest'
        required: true
      responses:
        '200':
          description: 'The plan: with `dryRun`, or if the same request is done and its results are in place.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestorePreview'
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  /api/restores:
    get:
      tags:
        - clusters
      summary: Lists the running and the latest restores. A secondary lists those of its primary.
      operationId: listRestores
      responses:
        '200':
          description: 'The restores, oldest first.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreList'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/restores/{id}':
    get:
      tags:
        - clusters
      summary: Returns one restore.
      description: '503 while its operation has started, but has not stored the record yet.'
      operationId: readRestore
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: The restore.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/restores/{id}/cancel':
    post:
      tags:
        - clusters
      summary: 'Ends a restore before its swap, or accepts the result of an incomplete one.'
      description: 409 for any other restore that has swapped its topics.
      operationId: cancelRestore
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: The restore afterwards.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/restores/{id}/undo':
    post:
      tags:
        - clusters
      summary: Returns all topics and groups of a restore to the moment before its swap.
      description: 'The undo is a restore with an id of its own. 409 if the restore is not done, another topic has taken the name of a result, or a replaced topic is no longer kept.'
      operationId: undoRestore
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
        - name: dryRun
          in: query
          description: Validates only. May be given in the body instead.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: 'The plan: with `dryRun`, or if the restore is undone already.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestorePreview'
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/channels/{name}/past':
    get:
      tags:
        - clusters
      summary: Returns the offsets that a partition had at a time.
      operationId: readPastPartition
      parameters:
        - name: name
          in: path
          description: The channel.
          required: true
          schema:
            $ref: '#/components/schemas/Id'
        - name: at
          in: query
          description: The time.
          required: true
          schema:
            type: string
            format: date-time
      responses:
        '200':
          description: Its offsets then and now.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PastPartition'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/operations/{id}':
    get:
      tags:
        - clusters
      summary: Returns the status of an operation.
      operationId: readOperation
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: The operation and its steps.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Operation'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/operations:
    get:
      tags:
        - clusters
      summary: Lists the newest operations.
      operationId: readOperations
      parameters:
        - name: status
          in: query
          description: Only running operations.
          schema:
            enum:
              - running
            type: string
        - name: last
          in: query
          description: How many to return.
          schema:
            maximum: 100
            minimum: 1
            type: integer
            format: int32
            default: 20
      responses:
        '200':
          description: 'The operations with their steps, newest first.'
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/Operation'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/timeline:
    get:
      tags:
        - clusters
      summary: 'Lists the cluster''s events, newest first.'
      operationId: readTimeline
      parameters:
        - name: last
          in: query
          description: How many to return.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The newest entries.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/TimelineEntry'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/probes:
    post:
      tags:
        - status
      summary: Sends a probe through both queues and starts an orchestration.
      description: 'It also works on a secondary and during a pause. While a part is down, each probe leaves one message in its queue.'
      operationId: startProbe
      responses:
        '202':
          description: 'The probe was sent. If a send fails, a 503 names the part.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TriggerProbeView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  '/api/probes/{id}':
    get:
      tags:
        - status
      summary: Returns which parts have handled a probe.
      operationId: readProbe
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: integer
            format: int64
      responses:
        '200':
          description: The state of the probe. Poll until every part has passed.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TriggerProbeView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/queues:
    get:
      tags:
        - status
      summary: Returns the backlog of the control plane's queues.
      operationId: readQueues
      responses:
        '200':
          description: Both queues. Counts are capped at 100.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/QueueView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/queues/{name}/dead-letters':
    delete:
      tags:
        - status
      summary: Deletes dead-lettered messages.
      operationId: forgetDeadLetters
      parameters:
        - name: name
          in: path
          required: true
          schema:
            enum:
              - urgent-failover
              - routine-reconcile
            type: string
      responses:
        '200':
          description: The number of deleted messages.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeadLettersDeleted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/status:
    get:
      tags:
        - status
      summary: The status page.
      operationId: openStatusPageOfControlPlane
      responses:
        '200':
          description: The page.
          content:
            text/html: { }
        default:
          $ref: '#/components/responses/Problem'
  '/api/status/files/{name}':
    get:
      tags:
        - status
      summary: A static file of the status page.
      operationId: readStatusFileOfControlPlane
      parameters:
        - name: name
          in: path
          required: true
          schema:
            type: string
      responses:
        '200':
          description: The file.
          content:
            text/css: { }
            text/javascript: { }
            image/svg+xml: { }
        default:
          $ref: '#/components/responses/Problem'
  /api/status/cluster:
    get:
      tags:
        - status
      summary: Returns the status page's data. A gateway serves the same without waking the function app.
      operationId: readStatusAtControlPlane
      responses:
        '200':
          description: The cluster overview.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StatusView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/service:
    get:
      tags:
        - status
      summary: 'Reports what the cluster cannot serve, also while the storage fails.'
      operationId: checkServiceAtControlPlane
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ServiceReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/lag:
    get:
      tags:
        - status
      summary: Returns the lag of consumer groups.
      operationId: readLagAtControlPlane
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LagReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/topics:
    get:
      tags:
        - status
      summary: Returns the same as `/status/topics` does to the superuser.
      operationId: readTopicsReportAtControlPlane
      parameters:
        - name: search
          in: query
          description: 'Text that the name contains, in any case.'
          schema:
            type: string
        - name: sort
          in: query
          description: Figures descend.
          schema:
            enum:
              - name
              - size
              - rate
              - partitions
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopicsReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/topic:
    get:
      tags:
        - status
      summary: Returns the same as `/status/topic` does to the superuser.
      operationId: readTopicReportAtControlPlane
      parameters:
        - name: name
          in: query
          description: Its name for Kafka clients.
          required: true
          schema:
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopicReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/groups:
    get:
      tags:
        - status
      summary: Returns the same as `/status/groups` does to the superuser.
      operationId: readGroupsReportAtControlPlane
      parameters:
        - name: search
          in: query
          description: 'Text that the name contains, in any case.'
          schema:
            type: string
        - name: sort
          in: query
          description: Figures descend.
          schema:
            enum:
              - name
              - lag
              - members
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GroupsReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/status/group:
    get:
      tags:
        - status
      summary: Returns the same as `/status/group` does to the superuser.
      operationId: readGroupReportAtControlPlane
      parameters:
        - name: name
          in: query
          description: Its name for Kafka clients.
          required: true
          schema:
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GroupReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/health:
    get:
      tags:
        - status
      summary: Checks that the control plane and its storage respond.
      description: 503 if storage does not respond within 2 s.
      operationId: readHealth
      responses:
        '200':
          description: Healthy.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthView'
        default:
          $ref: '#/components/responses/Problem'
      x-baton-token-right: read
    head:
      tags:
        - status
      summary: 'As GET, without the body.'
      operationId: probeHealth
      responses:
        '200':
          description: Healthy.
        default:
          description: Unhealthy.
      x-baton-token-right: read
  /api/health/primary:
    get:
      tags:
        - status
      summary: 'Checks whether this cluster accepts writes, for load balancers.'
      description: '503 on a secondary, a read-only cluster, and a primary that was replaced or waits to hear whether it was.'
      operationId: readPrimaryHealth
      responses:
        '200':
          description: The cluster accepts writes.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthView'
        default:
          $ref: '#/components/responses/Problem'
      x-baton-token-right: read
    head:
      tags:
        - status
      summary: 'As GET, without the body.'
      operationId: probePrimaryHealth
      responses:
        '200':
          description: The cluster accepts writes.
        default:
          description: The cluster does not accept writes.
      x-baton-token-right: read
  '/api/nodes/{nodeId}/drill':
    post:
      tags:
        - clusters
      summary: 'Starts a drill, in which a leader fails on purpose.'
      description: 409 if the cluster could not tolerate the failure.
      operationId: drillNode
      parameters:
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
        - name: dryRun
          in: query
          description: Validates only. May be given in the body instead.
          schema:
            type: boolean
            default: false
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrillRequest'
      responses:
        '200':
          description: The drill's preconditions.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillView'
        '202':
          description: The drill has started.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/drills/{drillId}':
    put:
      tags:
        - clusters
      summary: Records what clients saw during a drill.
      operationId: reportDrill
      parameters:
        - name: drillId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      requestBody:
        description: Up to 16 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrillReport'
        required: true
      responses:
        '200':
          description: The result is on the timeline.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrillReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/broadcasts:
    get:
      tags:
        - broadcasts
      summary: 'Lists up to 1,000 broadcasts, by id.'
      operationId: listBroadcasts
      parameters:
        - name: state
          in: query
          schema:
            enum:
              - pending
              - replicated
              - tombstone
              - done
            type: string
      responses:
        '200':
          description: The broadcasts.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/BroadcastView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
    post:
      tags:
        - broadcasts
      summary: Sends one message to many vchannels. All of them eventually receive it.
      description: Idempotent by `broadcastId`. 503 while the control plane stops.
      operationId: createBroadcast
      requestBody:
        description: Up to 2 MiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateBroadcastRequest'
        required: true
      responses:
        '200':
          description: The broadcast has finished.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BroadcastView'
        '202':
          description: The broadcast is in flight.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BroadcastView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  '/api/broadcasts/{id}':
    get:
      tags:
        - broadcasts
      summary: Returns the status of a broadcast.
      operationId: readBroadcast
      parameters:
        - name: id
          in: path
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
      responses:
        '200':
          description: The broadcast.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BroadcastView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/broadcasts/{id}/acks':
    post:
      tags:
        - broadcasts
      summary: Acknowledges that a replicated broadcast's record is durable. For nodes.
      operationId: acknowledgeBroadcast
      parameters:
        - name: id
          in: path
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
      requestBody:
        description: Up to 4 MiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/BroadcastAckRequest'
        required: true
      responses:
        '200':
          description: The broadcast.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BroadcastView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
  /api/repairs/scan:
    post:
      tags:
        - clusters
      summary: Starts an operation that scans logs for damage. It gives up no record.
      operationId: scanLogs
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ScanLogsRequest'
        required: true
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/repairs/{id}/confirm':
    post:
      tags:
        - clusters
      summary: 'Starts the operation that repairs what a scan has found. It accepts that scan''s losses, and no others.'
      description: The id is the scan's. The same request again returns the same operation. 409 while the scan runs.
      operationId: confirmRepair
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '202':
          description: The operation continues in the background.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OperationAccepted'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - adminKey: [ ]
      x-baton-token-right: operate
  '/api/repairs/{id}':
    get:
      tags:
        - clusters
      summary: 'Returns what the operation of a scan has found, or what that of a repair has done.'
      operationId: readRepair
      parameters:
        - name: id
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: The result. It is complete once `running` is false.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepairView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/recovery/assignments:
    post:
      tags:
        - recovery
      summary: Assigns the replicas of a channel that are to be recovered.
      description: 409 for an `epoch` above the channel's term.
      operationId: assignRecovery
      requestBody:
        description: Up to 64 KiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AssignmentsRequest'
        required: true
      responses:
        '200':
          description: What the request changed.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AssignmentResult'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  /api/recovery/replicas:
    get:
      tags:
        - recovery
      summary: Returns the recovery status of each replica.
      operationId: readRecoveries
      parameters:
        - name: channel
          in: query
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: The replicas.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/RecoveryView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  /api/recovery/log:
    get:
      tags:
        - recovery
      summary: 'Lists recovery events, newest first.'
      operationId: readRecoveryLog
      parameters:
        - name: channel
          in: query
          schema:
            $ref: '#/components/schemas/Id'
        - name: replica
          in: query
          description: The replica's node id.
          schema:
            $ref: '#/components/schemas/Id'
        - name: last
          in: query
          description: How many to return.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The newest events.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/RecoveryEntry'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: read
  '/api/recovery/channels/{channel}/replicas/{nodeId}/session':
    delete:
      tags:
        - recovery
      summary: Ends a recovery session.
      operationId: endRecoverySession
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: nodeId
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Id'
      responses:
        '200':
          description: Whether there was a session to end.
          content:
            application/json:
              schema:
                required:
                  - ended
                type: object
                properties:
                  ended:
                    type: boolean
        default:
          $ref: '#/components/responses/Problem'
      security:
        - functionKey: [ ]
      x-baton-token-right: operate
  '/topics/{topic}/partitions/{partition}/messages':
    get:
      tags:
        - messages
      summary: Reads the committed messages of a partition.
      description: 416 if the offset is out of range.
      operationId: consumeMessages
      parameters:
        - name: topic
          in: path
          description: Its Kafka name.
          required: true
          schema:
            type: string
        - name: partition
          in: path
          required: true
          schema:
            minimum: 0
            type: integer
            format: int32
        - name: offset
          in: query
          description: '`earliest`, `latest`, a Kafka offset, or -N for the last N messages (up to 1000).'
          schema:
            type: string
            default: earliest
        - name: shift
          in: query
          description: 'Starts this many messages after the offset, or before it if negative. The offset is first limited to the log. Messages of open transactions count.'
          schema:
            maximum: 1000000
            minimum: -1000000
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: 0 only with a shift.
          schema:
            maximum: 1000
            minimum: 0
            type: integer
            format: int32
            default: 100
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: decode
          in: query
          description: 'Adds each message''s `text`, and applies `key`, `header` and `text` to the messages that were read.'
          schema:
            type: boolean
            default: false
        - name: key
          in: query
          description: 'The whole key, as text or as hex after `0x`.'
          schema:
            maxLength: 1000
            type: string
        - name: header
          in: query
          description: '`name` or `name=value`.'
          schema:
            maxItems: 8
            type: array
            items:
              maxLength: 1000
              type: string
        - name: text
          in: query
          description: 'A part of the key, the value or a header. Case counts.'
          schema:
            maxLength: 1000
            type: string
      responses:
        '200':
          description: 'The messages, and the next offset to read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MessagePage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    post:
      tags:
        - messages
      summary: Appends messages to a partition as one Kafka batch. Responds when they are durable.
      description: A retry with the same producer id and sequence appends nothing and gets the same response. Other messages get 409.
      operationId: produceMessages
      parameters:
        - name: topic
          in: path
          description: Its Kafka name.
          required: true
          schema:
            type: string
        - name: partition
          in: path
          required: true
          schema:
            minimum: 0
            type: integer
            format: int32
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ProduceMessagesRequest'
        required: true
      responses:
        '200':
          description: The messages are durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ProducedMessages'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  '/topics/{topic}/search':
    get:
      tags:
        - messages
      summary: Runs one step of a search through the committed messages of a topic.
      description: 'While the response has a cursor, repeat the request with it. 429 if too many searches are running.'
      operationId: searchMessages
      parameters:
        - name: topic
          in: path
          description: Its Kafka name.
          required: true
          schema:
            type: string
        - name: key
          in: query
          description: 'The whole key, as text or as hex after `0x`.'
          schema:
            maxLength: 1000
            type: string
        - name: header
          in: query
          description: '`name` or `name=value`.'
          schema:
            maxItems: 8
            type: array
            items:
              maxLength: 1000
              type: string
        - name: text
          in: query
          description: 'A part of the key, the value or a header. Case counts.'
          schema:
            maxLength: 1000
            type: string
        - name: partition
          in: query
          description: All by default.
          schema:
            minimum: 0
            type: integer
            format: int32
        - name: since
          in: query
          description: Starts each partition at this time.
          schema:
            type: string
            format: date-time
        - name: offset
          in: query
          description: Starts each partition here instead.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: cursor
          in: query
          description: From the previous response.
          schema:
            type: string
        - name: before
          in: query
          description: 'Searches up to 32 partitions backward, as in `0:latest,1:4711`. Repeat the request with each one''s `olderOffset`.'
          schema:
            type: string
        - name: max
          in: query
          description: Matches.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: maxBytes
          in: query
          description: Lowers the limit of 32 MiB.
          schema:
            minimum: 1
            type: integer
            format: int64
      responses:
        '200':
          description: 'The matches, and how far the search has got.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SearchPage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  '/channels/{channel}/scan':
    get:
      tags:
        - messages
      summary: The leader's part of searchMessages.
      operationId: scanRecords
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: offset
          in: query
          description: The earliest by default.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: sinceMs
          in: query
          description: A Unix time to start at instead.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: before
          in: query
          description: Reads the last messages before this offset.
          schema:
            type: integer
            format: int64
        - name: count
          in: query
          description: How many of them.
          schema:
            maximum: 10000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: 'The messages, and the next offset to read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ScanPage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/records':
    get:
      tags:
        - messages
      summary: The leader's part of consumeMessages.
      operationId: readRecords
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: offset
          in: query
          description: '`earliest`, `latest`, a Kafka offset, or -N for the last N messages (up to 1000).'
          schema:
            type: string
            default: earliest
        - name: shift
          in: query
          description: 'Starts this many messages after the offset, or before it if negative. The offset is first limited to the log. Messages of open transactions count.'
          schema:
            maximum: 1000000
            minimum: -1000000
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: 0 only with a shift.
          schema:
            maximum: 1000
            minimum: 0
            type: integer
            format: int32
            default: 100
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: 'The messages, and the next offset to read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MessagePage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/messages':
    get:
      tags:
        - messages
      summary: Reads a channel.
      description: 416 with `firstAvailable` below the retained history.
      operationId: readMessages
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: from
          in: query
          description: The first LSN.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 1
        - name: max
          in: query
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
        - name: waitMs
          in: query
          description: How long to long-poll for messages.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: isolation
          in: query
          description: '`all` returns every record as it is stored in the log.'
          schema:
            enum:
              - committed
              - all
            type: string
            default: committed
        - name: local
          in: query
          description: Reads this node's own replica.
          schema:
            type: boolean
            default: false
        - name: salvage
          in: query
          description: Also shows void records and retired partitions. Superuser only.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: 'The messages, and the next LSN to read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReadResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    post:
      tags:
        - messages
      summary: Appends messages. Responds when they are durable.
      description: A retry with the same producer id and sequence appends nothing and gets the same response. After 421 the write is not in the log and never will be; after 503 it may be.
      operationId: appendMessages
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Up to 8 MiB and 1,000 messages. [Frames](reference/http-api.md#binary-frames) are the binary equivalent.'
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AppendRequest'
          application/x-baton-frames: { }
        required: true
      responses:
        '200':
          description: The messages are durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AppendResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/transactions':
    post:
      tags:
        - messages
      summary: Begins a transaction.
      description: 429 above 256 open transactions per channel.
      operationId: beginTransaction
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/BeginTransactionRequest'
        required: true
      responses:
        '201':
          description: The transaction is open.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BeginTransactionResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/transactions/{id}/messages':
    post:
      tags:
        - messages
      summary: Appends messages that become visible on commit.
      description: 409 with the reason if the transaction has ended. 413 above 16 MiB in total.
      operationId: appendToTransaction
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: id
          in: path
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Up to 8 MiB and 1,000 messages. [Frames](reference/http-api.md#binary-frames) are the binary equivalent.'
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AppendRequest'
          application/x-baton-frames: { }
        required: true
      responses:
        '200':
          description: The messages are durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AppendResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/transactions/{id}/commit':
    post:
      tags:
        - messages
      summary: 'Commits the transaction, which makes its messages visible.'
      operationId: commitTransaction
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: id
          in: path
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
      responses:
        '200':
          description: The transaction is committed.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AppendResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/transactions/{id}/rollback':
    post:
      tags:
        - messages
      summary: 'Rolls the transaction back, which discards its messages.'
      operationId: rollBackTransaction
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: id
          in: path
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
      responses:
        '200':
          description: The transaction is rolled back.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AppendResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/checksum':
    get:
      tags:
        - messages
      summary: 'A checksum of one chunk of a channel, for `baton verify`.'
      description: 'A chunk ends at 8 MiB or 100,000 records; continue after `throughLsn`. `through=0` reads no record.'
      operationId: readChannelChecksum
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: from
          in: query
          description: The first LSN.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 1
        - name: through
          in: query
          description: 'The last LSN. Default: the end.'
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: keys
          in: query
          description: 'Also hashes each message, up to about 20,000.'
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The checksum.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelChecksum'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/import':
    post:
      tags:
        - messages
      summary: 'Writes a source''s record batches at their offsets, for `baton import`.'
      description: 'Offsets of the range that have no record become holes, and what the partition already has is skipped. 409 `OutOfOrderSequence` if `from` is beyond the partition''s end. 409 `Conflict` if the topic is not importing, or the import cannot continue.'
      operationId: importBatches
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: topicId
          in: query
          description: The topic's id.
          required: true
          schema:
            minimum: 1
            type: integer
            format: int64
        - name: from
          in: query
          description: The range's first offset.
          required: true
          schema:
            type: integer
            format: int64
        - name: to
          in: query
          description: The offset after the range.
          required: true
          schema:
            type: integer
            format: int64
        - name: start
          in: query
          description: The source's log start offset.
          schema:
            type: integer
            format: int64
            default: 0
        - name: end
          in: query
          description: The source's end offset.
          schema:
            type: integer
            format: int64
      requestBody:
        description: 'The source''s whole batches in the range, without aborted ones.'
        content:
          application/vnd.kafka.recordbatch: { }
      responses:
        '200':
          description: The partition's start and end.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ImportPosition'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /channels/offsets:
    post:
      tags:
        - messages
      summary: 'Returns the start or end of several channels, or their LSNs at a timestamp.'
      description: A gateway forwards the request to the leader of the first channel.
      operationId: findOffsets
      requestBody:
        description: 'Up to 1,000 channels.'
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OffsetsRequest'
        required: true
      responses:
        '200':
          description: One result per channel.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OffsetsAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/messages/delete':
    post:
      tags:
        - messages
      summary: Advances the start of a topic's partition for readers.
      description: '404 for a channel without a topic, 416 past its end. Under RPO 0, 503 until every secondary has the new start.'
      operationId: deleteMessages
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: X-Baton-No-Wait
          in: header
          description: Does not wait for an asynchronous secondary.
          schema:
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteMessagesRequest'
        required: true
      responses:
        '200':
          description: The partition's new start.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeletedMessages'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/erase':
    post:
      tags:
        - messages
      summary: 'Erases a partition''s removed records now, for `baton topics erase`.'
      description: 'Ends their restore window on this cluster, also on a secondary. It needs Delete on the topic. Repeat the request until the response has a result: an erasure stops if nobody asks for it for 30 s. 404 if the channel belongs to another topic.'
      operationId: eraseRemovedRecords
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EraseRequest'
        required: true
      responses:
        '200':
          description: 'What was erased, and what is kept.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EraseResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/commands:
    post:
      tags:
        - catalogue
      summary: 'Changes the metadata with 1 to 1,000 commands, atomically.'
      description: '404 or 409 if a command is rejected, 400 if one is malformed. Internal commands require the control secret. The end of an import gets 409 `SecondaryBehind` until every secondary has the topic whole: repeat the request. Without a metadata leader, a request waits up to `Metadata:ForwardTimeoutMs`, and then gets 503. A retry with the same `X-Baton-Producer` gets the original response. The gateway sets that header; a client that calls nodes must set it itself.'
      operationId: writeCatalogue
      parameters:
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: Up to 8 MiB.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MetadataCommandsRequest'
        required: true
      responses:
        '200':
          description: The messages are durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataCommandsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/reset-offsets:
    post:
      tags:
        - catalogue
      summary: Sets the offsets of a group that has no members.
      description: '409 if it has members, or if an `ifOffset` does not hold. A user needs Read on the topics and the group, and Delete on the group to delete an offset.'
      operationId: resetOffsets
      parameters:
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OffsetResetRequest'
        required: true
      responses:
        '200':
          description: 'The offsets are durable, unless it was a dry run.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OffsetResetResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/past-offsets:
    post:
      tags:
        - catalogue
      summary: Reads what a group had committed at a time.
      description: '400 for a future time. 409 if the group had no offsets then, or if the history does not reach back that far.'
      operationId: readPastOffsets
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PastOffsetsRequest'
        required: true
      responses:
        '200':
          description: 'The offsets, or an empty object while the history is being read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PastOffsetsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/past-transactions:
    post:
      tags:
        - catalogue
      summary: 'Tells whether past Kafka transactions committed consumed offsets here, for `baton salvage`.'
      description: 409 if the metadata's history is damaged.
      operationId: readPastTransactions
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PastTransactionsRequest'
        required: true
      responses:
        '200':
          description: 'The transactions, or an empty object while the history is being read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PastTransactionsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/erase-remnants:
    post:
      tags:
        - catalogue
      summary: 'Erases the deleted topics of a name and the unfinished copies of its restores, for `baton topics erase`.'
      description: 'Only on this cluster, which may be a secondary. It needs Delete on the name. Repeat the request until the response has a result.'
      operationId: eraseRemnants
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EraseRemnantsRequest'
        required: true
      responses:
        '200':
          description: 'What was erased, and what is left.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EraseRemnantsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/abort-transaction:
    post:
      tags:
        - catalogue
      summary: 'Aborts a Kafka transaction, and fences its producer.'
      description: '409 if it has committed, or is not the latest of its transactional id. A repeated request changes nothing.'
      operationId: abortTransaction
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AbortTransactionRequest'
        required: true
      responses:
        '200':
          description: The abort is durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AbortTransactionResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/deleted-topics:
    get:
      tags:
        - catalogue
      summary: 'The topics that can be restored, in the order of their deletion.'
      operationId: listDeletedTopics
      parameters:
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/topics:
    get:
      tags:
        - catalogue
      summary: Topics by name.
      operationId: listTopics
      parameters:
        - name: after
          in: query
          description: '`next` of the previous page.'
          schema:
            type: string
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 1000
        - name: names
          in: query
          description: 'Only these topics, separated by commas.'
          schema:
            type: string
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/metadata/topics/{id}':
    get:
      tags:
        - catalogue
      summary: One topic.
      operationId: readTopic
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/group-configs:
    get:
      tags:
        - catalogue
      summary: 'The groups that have configs, by id.'
      operationId: listGroupConfigs
      parameters:
        - name: after
          in: query
          description: '`next` of the previous page.'
          schema:
            type: string
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 1000
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/metadata/group-configs/{id}':
    get:
      tags:
        - catalogue
      summary: 'The configs of one group, which need not exist. The list is empty if it has none.'
      operationId: readGroupConfigs
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/nodes:
    get:
      tags:
        - catalogue
      summary: Nodes by id.
      operationId: listNodes
      parameters:
        - name: after
          in: query
          description: '`next` of the previous page.'
          schema:
            type: string
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 1000
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/metadata/nodes/{id}':
    get:
      tags:
        - catalogue
      summary: One node.
      operationId: readNode
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/groups:
    get:
      tags:
        - catalogue
      summary: Consumer groups by id. Offsets are returned only for a single group.
      operationId: listGroups
      parameters:
        - name: after
          in: query
          description: '`next` of the previous page.'
          schema:
            type: string
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 1000
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: live
          in: query
          description: The leader adds rebalances and joining members.
          schema:
            type: boolean
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/metadata/groups/{id}':
    get:
      tags:
        - catalogue
      summary: One consumer group.
      operationId: readGroup
      parameters:
        - name: id
          in: path
          required: true
          schema:
            type: string
        - name: local
          in: query
          description: 'The node that gets the request responds from its own replica, even if that is stale.'
          schema:
            type: boolean
            default: false
        - name: minLsn
          in: query
          description: 'The `lastLsn` of the caller''s own write. The response includes that write. A node waits up to `Metadata:ReadWaitMs` for it, and then asks the metadata leader. With `local=true` it responds 503 instead.'
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: live
          in: query
          description: The leader adds rebalances and joining members.
          schema:
            type: boolean
      responses:
        '200':
          description: 'The requested metadata, and the node whose replica served it.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataAnswer'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/status:
    get:
      tags:
        - catalogue
      summary: Returns the status of a node's metadata replica.
      operationId: readCatalogueStatus
      parameters:
        - name: hash
          in: query
          description: Adds the replica's hash.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The replica's status.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/users:
    get:
      tags:
        - catalogue
      summary: 'All users with their verifiers, and all ACLs.'
      description: A user needs Describe on the cluster. Only a superuser gets salts and keys. Without `since` the metadata leader responds.
      operationId: readUsers
      parameters:
        - name: since
          in: query
          description: Waits for an `lsn` above this one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The users and ACLs.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UsersView'
        '304':
          description: They have not changed after `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/quotas:
    get:
      tags:
        - catalogue
      summary: All quotas.
      description: A user needs DescribeConfigs on the cluster. Without `since` the metadata leader responds.
      operationId: readQuotas
      parameters:
        - name: since
          in: query
          description: Waits for an `lsn` above this one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The quotas.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/QuotasView'
        '304':
          description: They have not changed after `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    post:
      tags:
        - catalogue
      summary: 'Sets or removes 1 to 1,000 quotas, atomically. Others stay as they are.'
      description: A user needs AlterConfigs on the cluster.
      operationId: alterQuotas
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AlterQuotasRequest'
        required: true
      responses:
        '200':
          description: The changes are durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataCommandsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/role:
    get:
      tags:
        - catalogue
      summary: Returns the primary and the Kafka addresses of the other clusters.
      operationId: readRole
      responses:
        '200':
          description: The role as one node knows it.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorRoleView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/login:
    get:
      tags:
        - catalogue
      summary: 'Returns who the caller is, and which cluster is the primary.'
      description: It needs no right. Kafka's Metadata tells every user as much.
      operationId: readLogin
      parameters:
        - name: names
          in: query
          description: 'Kafka names of topics, separated by commas.'
          schema:
            type: string
      responses:
        '200':
          description: The caller and the cluster.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LoginView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/check-rights:
    post:
      tags:
        - catalogue
      summary: 'Checks the caller''s own rights, and changes nothing.'
      description: 'The 403 names the missing rights, and the command that grants them.'
      operationId: checkRights
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CheckRightsRequest'
        required: true
      responses:
        '200':
          description: The caller has all of them.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CheckRightsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/lag:
    get:
      tags:
        - catalogue
      summary: Returns the part of `/status/lag` whose groups and topics the caller may describe.
      operationId: readVisibleLag
      parameters:
        - name: group
          in: query
          description: 'Only this group, with each partition.'
          schema:
            type: string
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LagReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/primary-topics:
    get:
      tags:
        - catalogue
      summary: Has a cluster that is not the primary ask that for its topics.
      description: '404 on a primary, and while the primary is unreachable.'
      operationId: getPrimaryTopics
      parameters:
        - name: names
          in: query
          description: 'Only the topics with these stored names, separated by commas.'
          schema:
            type: string
      responses:
        '200':
          description: The topics as the primary has them now.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PrimaryTopics'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /metadata/wanted-topics:
    post:
      tags:
        - catalogue
      summary: Asks a secondary to have its primary create a topic.
      description: '409 on a cluster that is not a secondary, and 503 while the primary is unreachable.'
      operationId: wantTopic
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/WantedTopicRequest'
        required: true
      responses:
        '200':
          description: The primary has the topic. It is mirrored here soon.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WantedTopicRequest'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status:
    get:
      tags:
        - status
      summary: The status page.
      operationId: openStatusPage
      responses:
        '200':
          description: The page.
          content:
            text/html: { }
        default:
          $ref: '#/components/responses/Problem'
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  '/status/files/{name}':
    get:
      tags:
        - status
      summary: A static file of the status page.
      operationId: readStatusFile
      parameters:
        - name: name
          in: path
          required: true
          schema:
            type: string
      responses:
        '200':
          description: The file.
          content:
            text/css: { }
            text/javascript: { }
            image/svg+xml: { }
        default:
          $ref: '#/components/responses/Problem'
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  /status/cluster:
    get:
      tags:
        - status
      summary: Returns the cluster overview that the status page shows.
      description: 503 while the cluster's tables cannot be read.
      operationId: readStatus
      responses:
        '200':
          description: The cluster.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StatusView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/problems:
    get:
      tags:
        - status
      summary: Lists what this node or gateway knows that it cannot serve.
      operationId: readProblems
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/ServiceProblem'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/service:
    get:
      tags:
        - status
      summary: 'Reports what the cluster cannot serve, also while the storage fails.'
      operationId: checkService
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ServiceReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/lag:
    get:
      tags:
        - status
      summary: Returns the lag of consumer groups.
      description: A user needs Describe on the cluster.
      operationId: readLag
      parameters:
        - name: group
          in: query
          description: 'Only this group, with each partition.'
          schema:
            type: string
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LagReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/topics:
    get:
      tags:
        - status
      summary: 'Returns a page of the topics that the caller may describe, with sizes and write rates.'
      description: 'For this route and the next three, the metadata leader asks the partitions'' leaders. Callers share the result for 2 s. Names and offsets are Kafka''s. An absent figure is unknown.'
      operationId: readTopicsReport
      parameters:
        - name: search
          in: query
          description: 'Text that the name contains, in any case.'
          schema:
            type: string
        - name: sort
          in: query
          description: Figures descend.
          schema:
            enum:
              - name
              - size
              - rate
              - partitions
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopicsReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/topic:
    get:
      tags:
        - status
      summary: 'Returns a topic with a page of its partitions, its configs and the groups that read it.'
      operationId: readTopicReport
      parameters:
        - name: name
          in: query
          description: Its name for Kafka clients.
          required: true
          schema:
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TopicReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/throttled:
    get:
      tags:
        - status
      summary: Lists the clients that this gateway has throttled in the last minute.
      description: A user needs DescribeConfigs on the cluster. A client whose quota has changed since is left out.
      operationId: readThrottled
      responses:
        '200':
          description: The clients.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ThrottledView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  /status/time:
    get:
      tags:
        - status
      summary: 'Parses a time as the CLI does, for the status page.'
      operationId: parseTime
      parameters:
        - name: text
          in: query
          description: 'What was typed, such as `5m` or `yesterday 23:50`.'
          required: true
          schema:
            type: string
        - name: utcOffsetMinutes
          in: query
          description: For a time without a zone.
          schema:
            type: integer
            format: int32
            default: 0
      responses:
        '200':
          description: The moment.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ParsedTime'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  /status/groups:
    get:
      tags:
        - status
      summary: 'Returns a page of the groups that the caller may describe, with their lag.'
      operationId: readGroupsReport
      parameters:
        - name: search
          in: query
          description: 'Text that the name contains, in any case.'
          schema:
            type: string
        - name: sort
          in: query
          description: Figures descend.
          schema:
            enum:
              - name
              - lag
              - members
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GroupsReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/group:
    get:
      tags:
        - status
      summary: 'Returns a group with its members, and a page of its partitions with offsets and lag.'
      operationId: readGroupReport
      parameters:
        - name: name
          in: query
          description: Its name for Kafka clients.
          required: true
          schema:
            type: string
        - name: skip
          in: query
          description: Rows before the page.
          schema:
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: max
          in: query
          description: The page size.
          schema:
            maximum: 1000
            minimum: 1
            type: integer
            format: int32
            default: 100
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GroupReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/usage:
    post:
      tags:
        - between nodes
      summary: Adds up the sizes and recent writes of the partitions that this node leads.
      operationId: measureUsage
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UsageRequest'
        required: true
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UsageResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /metrics/lag:
    get:
      tags:
        - status
      summary: The lag of consumer groups in Prometheus' text format.
      description: A user needs Describe on the cluster.
      operationId: readLagMetrics
      responses:
        '200':
          description: The result.
          content:
            text/plain: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/transactions:
    get:
      tags:
        - status
      summary: 'Returns the open transactions of Kafka and HTTP clients, the oldest first.'
      operationId: listOpenTransactions
      parameters:
        - name: id
          in: query
          description: Only those with this number or transactional id.
          schema:
            type: string
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TransactionList'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /status/http-transactions:
    get:
      tags:
        - between nodes
      summary: Returns the open HTTP transactions in the channels that this node leads.
      operationId: listHttpTransactions
      parameters:
        - name: id
          in: query
          description: Only those with this number.
          schema:
            type: string
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TransactionList'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /status/positions:
    post:
      tags:
        - between nodes
      summary: Measures the lag at positions in the partitions that this node leads.
      operationId: measureLag
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/LagRequest'
        required: true
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LagResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /health:
    get:
      tags:
        - status
      summary: Checks the health of a gateway or a node.
      description: A gateway returns 503 while it has no route.
      operationId: readHealthOfProcess
      responses:
        '200':
          description: The cluster accepts writes.
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: '#/components/schemas/GatewayHealth'
                  - $ref: '#/components/schemas/NodeHealth'
        '503':
          description: A gateway without a route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GatewayHealth'
        default:
          $ref: '#/components/responses/Problem'
    head:
      tags:
        - status
      summary: 'As GET, without the body.'
      operationId: probeHealthOfProcess
      responses:
        '200':
          description: The cluster accepts writes.
        default:
          description: The cluster does not accept writes.
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  /health/primary:
    get:
      tags:
        - status
      summary: Checks whether the pair's name should lead to this gateway.
      description: '503 unless its cluster has the pair''s name and serves, and it has a Kafka listener.'
      operationId: readPrimaryHealthOfGateway
      responses:
        '200':
          description: The cluster is the primary.
        default:
          $ref: '#/components/responses/Problem'
    head:
      tags:
        - status
      summary: 'As GET, without the body.'
      operationId: probePrimaryHealthOfGateway
      responses:
        '200':
          description: The cluster is the primary.
        default:
          description: The cluster is not the primary or does not serve.
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
  /ready:
    get:
      tags:
        - status
      summary: Whether a node is an active member of its cluster.
      description: 503 while the node is joining or leaving.
      operationId: readReadinessOfNode
      responses:
        '200':
          description: It is.
        default:
          $ref: '#/components/responses/Problem'
    head:
      tags:
        - status
      summary: The same without the body.
      operationId: probeReadinessOfNode
      responses:
        '200':
          description: It is.
        default:
          description: It is not.
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /metrics:
    get:
      tags:
        - status
      summary: Metrics in Prometheus' text format.
      description: A user needs Describe on the cluster. A gateway on loopback needs no login with `Gateway:AnonymousMetrics`.
      operationId: readMetrics
      responses:
        '200':
          description: The metrics.
          content:
            text/plain: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
        - { }
    servers:
      - url: http://127.0.0.1:7200
        description: gateway
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/status':
    get:
      tags:
        - status
      summary: Returns the status of a channel on a node.
      operationId: readChannelStatus
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      responses:
        '200':
          description: The channel.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
        - user: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/join:
    post:
      tags:
        - catalogue
      summary: Joins a group and waits for the other members (JoinGroup).
      operationId: joinGroup
      parameters:
        - name: clientId
          in: query
          description: The Kafka client id.
          schema:
            type: string
        - name: clientHost
          in: query
          description: The client's address.
          schema:
            type: string
        - name: version
          in: query
          description: The API version of the client's request.
          schema:
            minimum: 0
            type: integer
            format: int32
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Kafka''s request, in version 7.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in version 7. Members without a leader tell the member to lead and to skip the assignment.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/sync:
    post:
      tags:
        - catalogue
      summary: Returns a member's assignment (SyncGroup).
      operationId: syncGroup
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/heartbeat:
    post:
      tags:
        - catalogue
      summary: Sends a member's heartbeat.
      operationId: heartbeatGroup
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/consumer-heartbeat:
    post:
      tags:
        - catalogue
      summary: 'Joins, stays in or leaves a group of the consumer protocol (ConsumerGroupHeartbeat).'
      operationId: heartbeatConsumerGroup
      parameters:
        - name: clientId
          in: query
          description: The Kafka client id.
          schema:
            type: string
        - name: clientHost
          in: query
          description: The client's address.
          schema:
            type: string
        - name: version
          in: query
          description: The API version of the client's request.
          schema:
            minimum: 0
            type: integer
            format: int32
        - name: principal
          in: query
          description: The names whose ACLs restrict a pattern; none for the superuser.
          schema:
            type: array
            items:
              type: string
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/consumer-describe:
    post:
      tags:
        - catalogue
      summary: Describes groups of the consumer protocol (ConsumerGroupDescribe).
      operationId: describeConsumerGroup
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/leave:
    post:
      tags:
        - catalogue
      summary: Leaves a group.
      operationId: leaveGroup
      requestBody:
        description: 'Kafka''s request, in version 4.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/commit:
    post:
      tags:
        - catalogue
      summary: Commits a group's offsets.
      operationId: commitGroup
      parameters:
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/offsets:
    post:
      tags:
        - catalogue
      summary: Returns a group's committed offsets.
      operationId: offsetsGroup
      parameters:
        - name: clientId
          in: query
          description: 'Identifies the client, for `/groups/starts`.'
          schema:
            type: string
        - name: version
          in: query
          description: The API version of both bodies.
          schema:
            maximum: 9
            minimum: 8
            type: integer
            format: int32
            default: 8
        - name: copy
          in: query
          description: 'A read-only copy gives its own offsets, instead of naming its former primary.'
          schema:
            type: boolean
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/resume:
    post:
      tags:
        - between nodes
      summary: 'Moves groups'' positions over what cannot be read, in the partitions that this node leads.'
      operationId: resumeGroups
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResumeRequest'
        required: true
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResumeResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/starts:
    post:
      tags:
        - between nodes
      summary: Records where a consumer without committed offsets has begun to fetch. Its group's lag counts from there.
      operationId: recordFetchStarts
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FetchStartsRequest'
        required: true
      responses:
        '200':
          description: How many starts were attributed to a group.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FetchStartsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/describe:
    post:
      tags:
        - catalogue
      summary: Describes groups and their members.
      operationId: describeGroup
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/list:
    post:
      tags:
        - catalogue
      summary: Lists all groups.
      operationId: listGroupsForKafka
      parameters:
        - name: version
          in: query
          description: The API version of both bodies.
          schema:
            maximum: 5
            minimum: 4
            type: integer
            format: int32
            default: 4
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/delete:
    post:
      tags:
        - catalogue
      summary: Deletes groups.
      operationId: deleteGroup
      parameters:
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /groups/forget:
    post:
      tags:
        - catalogue
      summary: Deletes offsets of a group.
      operationId: deleteOffsets
      parameters:
        - name: X-Baton-Producer
          in: header
          description: 'The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.'
          schema:
            type: string
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/init:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's InitProducerId for a transactional id.
      operationId: initTransactions
      parameters:
        - name: version
          in: query
          description: The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer has moved past writes nothing.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/add-partitions:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's AddPartitionsToTxn.
      operationId: addPartitionsToTransaction
      parameters:
        - name: version
          in: query
          description: The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer has moved past writes nothing.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/add-offsets:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's AddOffsetsToTxn.
      operationId: addOffsetsToTransaction
      parameters:
        - name: version
          in: query
          description: The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer has moved past writes nothing.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/commit-offsets:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's TxnOffsetCommit.
      operationId: commitOffsetsInTransaction
      parameters:
        - name: version
          in: query
          description: The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer has moved past writes nothing.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/end:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's EndTxn.
      operationId: endKafkaTransaction
      parameters:
        - name: version
          in: query
          description: The version from `/transactions/lookup` when the request reached its gateway. An attempt that the producer has moved past writes nothing.
          schema:
            minimum: 0
            type: integer
            format: int64
            default: 0
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/describe:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's DescribeTransactions.
      operationId: describeKafkaTransactions
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/list:
    post:
      tags:
        - between nodes
      summary: Serves Kafka's ListTransactions.
      operationId: listKafkaTransactions
      requestBody:
        description: 'Kafka''s request, in the highest version served.'
        content:
          application/octet-stream: { }
        required: true
      responses:
        '200':
          description: 'Kafka''s response, in the highest version served.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/lookup:
    post:
      tags:
        - between nodes
      summary: 'Returns a transactional producer''s version, or the transaction that its batches belong to.'
      operationId: lookUpKafkaTransaction
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TransactionLookup'
        required: true
      responses:
        '200':
          description: The coordinator's current state.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TransactionFound'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/producer-id:
    post:
      tags:
        - between nodes
      summary: Issues the id of an idempotent Kafka producer. Any node forwards it to the metadata leader.
      operationId: issueProducerId
      responses:
        '200':
          description: An id that no other producer has.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ProducerIdResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /transactions/partitions:
    post:
      tags:
        - between nodes
      summary: 'Writes a transaction''s markers to up to 1,000 partitions of this node, or reports on their transactions.'
      operationId: callTransactionPartitions
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PartitionsRequest'
        required: true
      responses:
        '200':
          description: A result or an error for each partition.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PartitionsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/producers':
    get:
      tags:
        - between nodes
      summary: Returns the Kafka producers that a partition remembers.
      operationId: readChannelProducers
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      responses:
        '200':
          description: The producers.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/KnownProducers'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /route:
    get:
      tags:
        - between nodes
      summary: 'Returns the leader of each channel, for gateways.'
      description: 503 while the node cannot determine the route.
      operationId: readRouteAtNode
      parameters:
        - name: since
          in: query
          description: A version. The request waits for a higher one.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: waitMs
          in: query
          description: The duration.
          schema:
            maximum: 60000
            minimum: 0
            type: integer
            format: int32
            default: 0
        - name: look
          in: query
          description: Polls storage for up to 5 s.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RouteView'
        '304':
          description: The wait expired without a version above `since`.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /probe:
    get:
      tags:
        - between nodes
      summary: 'Pings another node, as a gateway''s witness.'
      operationId: probeNode
      parameters:
        - name: node
          in: query
          description: The node to ping.
          required: true
          schema:
            type: string
        - name: incarnation
          in: query
          description: The incarnation that is meant.
          schema:
            minimum: 1
            type: integer
            format: int64
        - name: timeoutMs
          in: query
          description: The least time to wait.
          schema:
            maximum: 3000
            minimum: 0
            type: integer
            format: int32
      responses:
        '200':
          description: What the witness found.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ProbeResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /link:
    get:
      tags:
        - between nodes
      summary: 'Upgrades the connection to a link, for gateways and other nodes.'
      description: Requires an HTTP/1.1 upgrade to `baton-link/1` or `baton-link/2`. Replication on it requires the control secret.
      operationId: openLink
      responses:
        '101':
          description: The connection carries binary frames from here on.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /channels/open:
    post:
      tags:
        - between nodes
      summary: 'Tells a node to lead up to 20,000 channels.'
      description: Responds at once and opens the channels in the background.
      operationId: openChannels
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OpenChannelsRequest'
        required: true
      responses:
        '202':
          description: The request is accepted.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/OpenChannelsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/open':
    post:
      tags:
        - between nodes
      summary: Tells a node to lead a channel.
      description: 409 for an equal or older term.
      operationId: openChannel
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OpenChannelRequest'
        required: true
      responses:
        '200':
          description: The node leads the channel.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/close':
    post:
      tags:
        - between nodes
      summary: Tells a node to stop leading a channel.
      description: 409 for an older term.
      operationId: closeChannel
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CloseChannelRequest'
        required: true
      responses:
        '200':
          description: The node does not lead the channel.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/control':
    post:
      tags:
        - between nodes
      summary: Appends a broadcast's record to one vchannel.
      operationId: appendControl
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ControlRequest'
        required: true
      responses:
        '200':
          description: The record is durable.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ControlResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/replicate':
    post:
      tags:
        - between nodes
      summary: Appends records replicated from another cluster's channel.
      description: A request without records only returns what the channel has. A former source gets 409 with `departure` after a forced promotion.
      operationId: replicate
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicateRequest'
        required: true
      responses:
        '200':
          description: All records are durable or were duplicates.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicateResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/replicated':
    post:
      tags:
        - replication
      summary: 'Searches a channel without a topic for what it has received, for a repair in its source cluster.'
      operationId: readReplicated
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicatedRecordsRequest'
        required: true
      responses:
        '200':
          description: What about 1 MiB of the log has of the range.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicatedRecordsPage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /outage:
    post:
      tags:
        - between nodes
      summary: Simulates an outage of the node.
      operationId: beginOutage
      requestBody:
        description: The duration.
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/OutageRequest'
        required: true
      responses:
        '202':
          description: The outage is starting.
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/channels/{channel}/history':
    get:
      tags:
        - between nodes
      summary: Returns the range that a leader's log retains.
      operationId: readHistory
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
        - name: lsn
          in: query
          description: Adds the record at this LSN.
          schema:
            minimum: 1
            type: integer
            format: int64
        - name: verifySnapshot
          in: query
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The log.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelHistoryResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/connect':
    post:
      tags:
        - between nodes
      summary: Binds a recovery session to a replica.
      description: 409 for a lower or a released session.
      operationId: connectReplica
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaConnectRequest'
        required: true
      responses:
        '200':
          description: The replica's status.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaConnectResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/handshake':
    post:
      tags:
        - between nodes
      summary: Returns what a replica has on disk.
      operationId: shakeHands
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaSessionRequest'
        required: true
      responses:
        '200':
          description: The replica's last record.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaHandshakeResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/position':
    post:
      tags:
        - between nodes
      summary: One record that a replica holds.
      description: 404 if the replica has no record at that LSN.
      operationId: readPosition
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaPositionRequest'
        required: true
      responses:
        '200':
          description: The record.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaPositionResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/catch-up':
    post:
      tags:
        - between nodes
      summary: Tells a replica to fetch the records that it lacks.
      operationId: catchUp
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaCatchUpRequest'
        required: true
      responses:
        '200':
          description: The replica's progress.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaCatchUpResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/truncate':
    post:
      tags:
        - between nodes
      summary: Truncates a replica's log.
      description: 409 outside the range that the replica holds.
      operationId: truncateReplica
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaTruncateRequest'
        required: true
      responses:
        '200':
          description: The replica's last record.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaHandshakeResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/rebuild':
    post:
      tags:
        - between nodes
      summary: Tells a replica to discard its log and rebuild it.
      description: 409 if no snapshot passes verification.
      operationId: rebuildReplica
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaRebuildRequest'
        required: true
      responses:
        '200':
          description: The replica's progress.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplicaRebuildResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/release':
    post:
      tags:
        - between nodes
      summary: Ends a session. The replica resumes following.
      operationId: releaseReplica
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaSessionRequest'
        required: true
      responses:
        '200':
          description: The channel.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChannelStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /repair:
    post:
      tags:
        - between nodes
      summary: 'Starts a step of the node''s repair job, or reports its progress.'
      operationId: repair
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RepairRequest'
        required: true
      responses:
        '200':
          description: The job.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RepairView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /repair/metadata:
    post:
      tags:
        - between nodes
      summary: 'Reads the metadata from the node''s memory, for a repair.'
      operationId: metadataMemory
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MetadataMemoryRequest'
        required: true
      responses:
        '200':
          description: A snapshot. It is empty unless the node has commands after `afterLsn`.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MetadataMemory'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  '/replicas/{channel}/records':
    post:
      tags:
        - between nodes
      summary: 'Reads records from the node''s disk, for a repair.'
      operationId: replicaRecords
      parameters:
        - name: channel
          in: path
          required: true
          schema:
            $ref: '#/components/schemas/Channel'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaRecordsRequest'
        required: true
      responses:
        '200':
          description: 'About 2 MiB of records, from the first that it has.'
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/CopiedRecord'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /replicas/steps:
    post:
      tags:
        - between nodes
      summary: Runs the steps of many recovery sessions.
      operationId: runReplicaSteps
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplicaStepsRequest'
        required: true
      responses:
        '200':
          description: 'One line for each step, as soon as it ends: `{index, response}` or `{index, problem}`.'
          content:
            application/x-ndjson: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/fetch:
    post:
      tags:
        - replication
      summary: Fetches all partitions that this node leads. For a node of a secondary.
      description: '503 if this cluster is not that secondary''s primary in that epoch, or the secondary runs 0.10.0 or older.'
      operationId: mirrorFetch
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MirrorFetchRequest'
        required: true
      responses:
        '200':
          description: 'One or more frames. Each is a four-byte length, that many bytes of JSON, then batches in the log''s format.'
          content:
            application/octet-stream: { }
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/compare:
    post:
      tags:
        - replication
      summary: Finds up to which LSN another cluster's logs match this cluster's.
      operationId: mirrorCompare
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MirrorCompareRequest'
        required: true
      responses:
        '200':
          description: One LSN for each partition.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorCompareResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/records:
    post:
      tags:
        - replication
      summary: 'Reads records of a mirrored partition, for a repair in another cluster.'
      operationId: mirrorRecords
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MirrorRecordsRequest'
        required: true
      responses:
        '200':
          description: 'About 2 MiB of records, from the first that it has.'
          content:
            application/json:
              schema:
                type: array
                items:
                  $ref: '#/components/schemas/CopiedRecord'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/metadata-copy:
    post:
      tags:
        - replication
      summary: 'Reads a secondary''s metadata at its metadata leader, for a repair at the primary.'
      operationId: mirrorMetadataCopy
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SecondaryMetadataRequest'
        required: true
      responses:
        '200':
          description: 'The mirrored metadata, and its cut.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SecondaryMetadata'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/metadata:
    post:
      tags:
        - replication
      summary: Fetches topics and groups from the metadata leader. For a secondary.
      operationId: mirrorMetadata
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MirrorMetadataRequest'
        required: true
      responses:
        '200':
          description: What has changed since `sinceLsn`.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PortableMetadata'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/topics:
    get:
      tags:
        - replication
      summary: 'Describes the topics, at the primary''s metadata leader.'
      operationId: mirrorDescribeTopics
      parameters:
        - name: names
          in: query
          description: 'Only the topics with these stored names, separated by commas.'
          schema:
            type: string
      responses:
        '200':
          description: The topics.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PrimaryTopics'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    post:
      tags:
        - replication
      summary: Creates a topic that a Kafka client has asked a secondary for.
      operationId: mirrorCreateTopic
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/WantedTopicRequest'
        required: true
      responses:
        '200':
          description: The topic exists.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WantedTopicRequest'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/commit:
    post:
      tags:
        - replication
      summary: Commits the offsets that a group's member has sent to a secondary.
      operationId: mirrorCommit
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RelayedCommit'
        required: true
      responses:
        '200':
          description: The coordinator's response.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RelayedCommit'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/history:
    get:
      tags:
        - replication
      summary: 'Returns the cluster''s role, and the ends of the mirrored partitions that this node leads.'
      operationId: mirrorHistory
      parameters:
        - name: version
          in: query
          description: The configuration version to wait for.
          schema:
            type: integer
            format: int64
        - name: messages
          in: query
          description: Searches each log for its last message.
          schema:
            type: boolean
      responses:
        '200':
          description: This node's part of the history.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ClusterHistory'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/cluster-history:
    post:
      tags:
        - between nodes
      summary: 'Collects the history from every node of this cluster or another, to check an attach.'
      operationId: mirrorClusterHistory
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ClusterHistoryRequest'
        required: true
      responses:
        '200':
          description: 'The history, or in `problem` why it could not be read.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ClusterHistory'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/probe:
    post:
      tags:
        - between nodes
      summary: This node's part of the region drill.
      operationId: mirrorProbe
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/NodeProbeRequest'
        required: true
      responses:
        '200':
          description: 'The result, also of checks that have failed.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeProbeResult'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/route:
    get:
      tags:
        - replication
      summary: The leaders of partitions by topic.
      operationId: mirrorRoute
      parameters:
        - name: look
          in: query
          description: Reloads the cluster state.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The route.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorRoute'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/role:
    get:
      tags:
        - replication
      summary: Whether this cluster was promoted.
      operationId: mirrorRole
      responses:
        '200':
          description: The role as this node knows it.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorRoleView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    post:
      tags:
        - replication
      summary: A promoted cluster sends its role to a former primary that has not heard of the promotion.
      operationId: tellMirrorRole
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MirrorRoleView'
        required: true
      responses:
        '200':
          description: 'The role as this node knows it, before it has acted on the request.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorRoleView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/status:
    get:
      tags:
        - replication
      summary: The metadata leader collects the status of all nodes.
      operationId: mirrorStatus
      parameters:
        - name: version
          in: query
          description: The configuration version to wait for.
          schema:
            minimum: 0
            type: integer
            format: int64
        - name: partitions
          in: query
          description: Lists every partition.
          schema:
            type: boolean
            default: false
      responses:
        '200':
          description: The status.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - replicationSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/barrier:
    post:
      tags:
        - between nodes
      summary: Waits up to a second until a secondary has channels that this node leads.
      operationId: mirrorBarrier
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/BarrierRequest'
        required: true
      responses:
        '200':
          description: The result for each of them.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BarrierResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/sync-topics:
    post:
      tags:
        - between nodes
      summary: Has the metadata leader change which topics have RPO 0.
      operationId: mirrorSyncTopics
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SyncTopicsChange'
        required: true
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SyncTopicsChanged'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/confirm-primary:
    post:
      tags:
        - between nodes
      summary: Tells this node that no secondary was promoted.
      operationId: mirrorConfirmPrimary
      responses:
        '200':
          description: Its role afterwards.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorRoleView'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/voids:
    post:
      tags:
        - between nodes
      summary: Tells a replica which records of a partition that this node leads are void.
      operationId: mirrorVoids
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/VoidsRequest'
        required: true
      responses:
        '200':
          description: 'The void ranges, which hold throughout the epoch.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VoidsResponse'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/node:
    get:
      tags:
        - between nodes
      summary: Returns the mirroring progress of the channels that this node leads.
      operationId: mirrorNodeStatus
      parameters:
        - name: version
          in: query
          description: The configuration version to wait for.
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: The status.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeMirrorStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/peer:
    get:
      tags:
        - between nodes
      summary: Returns whether this node has lost the other cluster of a pair with a witness.
      operationId: mirrorPeer
      parameters:
        - name: version
          in: query
          description: The configuration version to wait for.
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PeerReport'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/in-sync:
    get:
      tags:
        - between nodes
      summary: Checks whether the secondary may be listed in the witness. For the metadata leader.
      operationId: mirrorInSync
      parameters:
        - name: version
          in: query
          description: The configuration version to wait for.
          schema:
            minimum: 0
            type: integer
            format: int64
      responses:
        '200':
          description: The result.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SyncProof'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/health:
    get:
      tags:
        - between nodes
      summary: 'Tells a gateway whether this node serves, and what lags on a secondary.'
      operationId: mirrorHealth
      responses:
        '200':
          description: The health of this node.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MirrorHealth'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - clientSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /mirror/salvage:
    get:
      tags:
        - between nodes
      summary: 'Lists the records that only this cluster has, in the partitions that this node leads.'
      operationId: mirrorSalvage
      responses:
        '200':
          description: 'The records, by channel.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NodeSalvage'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/preview:
    post:
      tags:
        - between nodes
      summary: Returns the plan of a restore or an undo.
      operationId: restoresPreview
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestorePreviewStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestorePreview'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/begin:
    post:
      tags:
        - between nodes
      summary: 'Stores a restore''s record, and creates its copies with their group offsets.'
      operationId: restoresBegin
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreBeginStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/copied:
    post:
      tags:
        - between nodes
      summary: Reports that the control plane has copied all records.
      operationId: restoresCopied
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreIdStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/watch:
    post:
      tags:
        - between nodes
      summary: 'Returns a restore, after waiting up to a second for a change.'
      operationId: restoresWatch
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreIdStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/end:
    post:
      tags:
        - between nodes
      summary: 'Cancels or fails a restore before its swap, or accepts the result of an incomplete one.'
      operationId: restoresEnd
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreIdStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreStatus'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restores/list:
    post:
      tags:
        - between nodes
      summary: Lists the restores.
      operationId: restoresList
      responses:
        '200':
          description: 'The restores, oldest first.'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreList'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restore/plan:
    post:
      tags:
        - between nodes
      summary: Finds what a partition had at a time.
      operationId: restorePlan
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestorePlanStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PastPartition'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restore/copy:
    post:
      tags:
        - between nodes
      summary: Copies the next part of a partition.
      operationId: restoreCopy
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreCopyStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CopyProgress'
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restore/end:
    post:
      tags:
        - between nodes
      summary: Returns the next offset that a log would give.
      operationId: restoreEnd
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreEndStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                type: integer
                format: int64
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
  /restore/skip:
    post:
      tags:
        - between nodes
      summary: Makes a restored partition skip to an offset.
      operationId: restoreSkip
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreSkipStep'
        required: true
      responses:
        '200':
          description: The step is done. Repeat it after a 503.
          content:
            application/json:
              schema:
                type: integer
                format: int64
        default:
          $ref: '#/components/responses/Problem'
      security:
        - controlSecret: [ ]
    servers:
      - url: http://127.0.0.1:7301
        description: node
components:
  schemas:
    AbortTransactionRequest:
      required:
        - transactionalId
        - txnId
      type: object
      properties:
        transactionalId:
          type: string
          description: The producer.
        txnId:
          type: integer
          description: The transaction. A request that comes late or twice does not touch a later one.
          format: int64
      additionalProperties: false
      description: '`POST /metadata/abort-transaction`: aborts a Kafka transaction, and fences its producer.'
    AbortTransactionResponse:
      required:
        - wasOpen
        - isComplete
      type: object
      properties:
        wasOpen:
          type: boolean
          description: 'This request has aborted it, and fenced its producer.'
        isComplete:
          type: boolean
          description: All its partitions have the marker.
      description: The transaction is aborted.
    Acl:
      required:
        - user
        - resource
        - name
        - pattern
        - operation
      type: object
      properties:
        user:
          type: string
          description: 'A user, or `*` for all. The user need not exist.'
        resource:
          enum:
            - topic
            - group
            - cluster
            - transactionalId
          type: string
          description: The kind of resource.
        name:
          type: string
          description: 'The Kafka name, a prefix, or `*`. The cluster is `kafka-cluster`.'
        pattern:
          enum:
            - literal
            - prefixed
          type: string
          description: How `Name` is matched.
        operation:
          enum:
            - all
            - read
            - write
            - create
            - delete
            - alter
            - describe
            - clusterAction
            - describeConfigs
            - alterConfigs
            - idempotentWrite
          type: string
          description: What is allowed or denied.
        deny:
          type: boolean
          description: A matching ACL that denies wins over all that allow.
      additionalProperties: false
      description: 'Allows or denies one operation on some resources, by Kafka''s rules.'
    AddedTopics:
      required:
        - joining
        - copying
      type: object
      properties:
        joining:
          type: array
          items:
            type: string
          description: 'These have caught up, and their writes follow the RPO.'
        copying:
          type: array
          items:
            type: string
          description: Nothing waits for these. They count as not mirrored.
      description: 'Topics that new patterns have added, and that do not have the pair''s guarantees yet. They are part of the `MirrorState`, so they reach the secondaries. The primary''s metadata leader writes each step as one record, and its successor continues from there. a topic is its writes a cut waits a promotion keeps it goes on to not mirrored do not wait no nothing copying, in the record that has the new patterns copying do not wait no what has arrived joining, when every secondary is seconds behind joining follow the RPO yes what has arrived protected, when every secondary and its cut have the rest protected follow the RPO yes what the RPO promises not mirrored, by new patterns A protected topic is in neither list. It stays so when it is restored or copied anew, and then holds the cut: see `KeptCut`.'
    AlterQuotasRequest:
      required:
        - quotas
      type: object
      properties:
        quotas:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/Quota'
      additionalProperties: false
      description: '`POST /metadata/quotas`: sets or removes quotas, all or none. Others stay as they are.'
    AlterReplicateConfig:
      required:
        - configuration
      type: object
      properties:
        configuration:
          description: The new configuration.
          $ref: '#/components/schemas/ReplicateConfiguration'
        forced:
          type: boolean
          description: From a force update. Sessions are rolled back where it is appended.
        ignored:
          type: boolean
          description: Superseded before it reached every channel. It is appended for the record and changes nothing.
        readOnly:
          type: boolean
          description: 'Has no effect. Records of releases up to 0.11.0 have it, and it is part of their checksum.'
        isFailback:
          type: boolean
          description: A primary that knew it was replaced has sent it. A successor whose promotion is not stored yet must begin an epoch.
        by:
          type: string
          description: 'Who requested it at the sending cluster, for the timelines of all that apply it. Absent before 0.11.0.'
        reason:
          type: string
          description: 'Why, as that caller says.'
      description: 'A change of the replicate configuration, as a message.'
    AppendRequest:
      required:
        - messages
      type: object
      properties:
        messages:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/MessageBody'
          description: 'One or more messages, appended together, in order.'
        producer:
          description: Makes the write idempotent.
          $ref: '#/components/schemas/ProducerStamp'
      additionalProperties: false
      description: '`POST /channels/{ch}/messages`.'
    AppendResponse:
      required:
        - firstLsn
        - lastLsn
        - timeTick
        - term
      type: object
      properties:
        firstLsn:
          type: integer
          format: int64
        lastLsn:
          type: integer
          format: int64
        timeTick:
          type: integer
          format: int64
        term:
          type: integer
          format: int64
        startLsn:
          type: integer
          description: 'For a Kafka batch: the first LSN that is retained.'
          format: int64
        appendTimeMs:
          type: integer
          description: 'For a Kafka batch in a topic with LogAppendTime: the timestamp of its records, in Unix milliseconds.'
          format: int64
      description: A durable write.
    AssignPartition:
      required:
        - type
        - topic
        - partition
        - channel
        - replicas
        - term
      type: object
      properties:
        type:
          const: AssignPartition
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: 'The partition, from 0.'
          format: int32
        channel:
          type: string
          description: 'Its channel: `NameOf`.'
        replicas:
          type: array
          items:
            type: string
          description: 'The nodes that keep a replica, including the leader.'
        leader:
          type: string
          description: Its leader; absent while it is offline.
        term:
          type: integer
          description: The term of that leadership.
          format: int64
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: 'Sets a partition''s placement, at first and at every later change of its replica set.'
    AssignedReplicaRequest:
      type: object
      properties:
        replicaId:
          type: string
          description: The id of its node.
        endpoint:
          description: 'The replica''s address; by default, the address that its node joined with. Any other address is rejected, because the cluster''s secret would be sent there.'
          $ref: '#/components/schemas/ReplicaEndpoint'
      additionalProperties: false
      description: A replica in a recovery assignment.
    Assignment:
      required:
        - channel
        - role
        - term
      type: object
      properties:
        channel:
          type: string
          description: Its name.
        role:
          type: string
          description: leader or replica.
        term:
          type: integer
          description: The term.
          format: int64
        leaderEndpoint:
          type: string
          description: The leader's address.
          format: uri
        mode:
          enum:
            - sync
            - async
          type: string
          description: How a replica follows.
      description: One channel a node should own.
    AssignmentResult:
      required:
        - added
        - removed
        - sessionsCreated
        - sessionsSuperseded
        - sessionsFailed
      type: object
      properties:
        added:
          type: array
          items:
            type: string
          description: New replicas.
        removed:
          type: array
          items:
            type: string
          description: Removed replicas.
        sessionsCreated:
          type: array
          items:
            type: string
          description: Replicas with a new session.
        sessionsSuperseded:
          type: array
          items:
            type: string
          description: Replicas whose session was superseded by a new one.
        sessionsFailed:
          type: array
          items:
            type: string
          description: Targets that got no session.
      description: 'What a recovery assignment changed, as lists of replica ids, each in order.'
    AssignmentsRequest:
      required:
        - epoch
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        epoch:
          minimum: 1
          type: integer
          description: The channel's term. A request with a term below the known one has no effect.
          format: int64
        replicas:
          type: array
          items:
            $ref: '#/components/schemas/AssignedReplicaRequest'
          description: All replicas of the channel. Recovery of any other replica is abandoned.
        recoveryTargets:
          maxProperties: 16
          type: object
          additionalProperties:
            enum:
              - bootstrap
              - catchup
              - rebuild
              - reassign
            type: string
          description: 'The replicas that should get a session, as node id and kind of recovery.'
      additionalProperties: false
      description: Body of `POST /api/recovery/assignments`.
    AuthorNote:
      required:
        - resource
        - by
      type: object
      properties:
        resource:
          type: string
          description: 'The topic, group, user, ACL or quota.'
        by:
          type: string
          description: 'The principal, as the primary''s timeline names it.'
      description: 'Tells a secondary, for its timeline, who has changed something at the primary.'
    BarrierPart:
      required:
        - channel
        - term
        - lsn
        - isReached
      type: object
      properties:
        channel:
          type: string
        term:
          type: integer
          format: int64
        lsn:
          type: integer
          format: int64
        isReached:
          type: boolean
      description: 'One channel, its leader''s term, the LSN that was waited for, and whether the secondary has that.'
    BarrierRequest:
      required:
        - clusterId
        - channels
      type: object
      properties:
        clusterId:
          type: string
          description: The secondary.
        channels:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: 'For each channel, the LSN to wait for; null for all that is durable now.'
        metadataLsn:
          type: integer
          description: The node first waits until its own metadata has this LSN.
          format: int64
        needsNewAcks:
          type: boolean
          description: 'Earlier acknowledgements do not count: they may be of a log that the secondary has given up.'
      description: '`POST /mirror/barrier`: a node of the primary waits a while until a secondary has channels that the node leads.'
    BarrierResponse:
      required:
        - parts
      type: object
      properties:
        parts:
          type: array
          items:
            $ref: '#/components/schemas/BarrierPart'
      description: 'The response: the channels that the node leads.'
    BeforeAndAfter:
      required:
        - before
        - after
      type: object
      properties:
        before:
          type: integer
          format: int32
        after:
          type: integer
          format: int32
      description: A number before and after.
    BeginTransactionRequest:
      type: object
      properties:
        keepaliveMs:
          type: integer
          format: int64
      additionalProperties: false
      description: '`POST /channels/{ch}/transactions`. Keepalive 0 or absent is the node''s default; below 1 ms otherwise is refused.'
    BeginTransactionResponse:
      required:
        - txnId
        - expiresAt
      type: object
      properties:
        txnId:
          type: integer
          format: int64
        expiresAt:
          type: string
          format: date-time
      description: An open transaction.
    BroadcastAck:
      required:
        - lsn
        - lastConfirmedLsn
        - timeTick
      type: object
      properties:
        lsn:
          type: integer
          description: LSN in the channel.
          format: int64
        lastConfirmedLsn:
          type: integer
          description: Everything up to here was durable and no open transaction began before it.
          format: int64
        timeTick:
          type: integer
          description: The record's time tick; 0 means not acknowledged.
          format: int64
      description: The position of a broadcast's record on one vchannel.
    BroadcastAckRequest:
      required:
        - vchannel
        - ack
        - message
      type: object
      properties:
        vchannel:
          type: string
          description: 'The vchannel, in this cluster''s names.'
        ack:
          description: Where it stands.
          $ref: '#/components/schemas/BroadcastAck'
        message:
          description: 'The message, in this cluster''s names. The task is created from it if it is unknown.'
          $ref: '#/components/schemas/BroadcastMessage'
        source:
          description: 'Where it was replicated from, if it was.'
          $ref: '#/components/schemas/SourcePosition'
      description: '`POST /api/broadcasts/{id}/acks`: nodes only. The record of a broadcast is durable on a vchannel.'
    BroadcastAckView:
      required:
        - vchannel
        - lsn
        - timeTick
      type: object
      properties:
        vchannel:
          type: string
        lsn:
          type: integer
          format: int64
        timeTick:
          type: integer
          format: int64
      description: One ack of a broadcast.
    BroadcastMessage:
      required:
        - kind
        - vchannels
        - resourceKeys
      type: object
      properties:
        kind:
          type: string
          description: '`alterReplicateConfig`, or any name that the users of the log agree on.'
        vchannels:
          type: array
          items:
            type: string
          description: 'All its vchannels, in this cluster''s names.'
        resourceKeys:
          type: array
          items:
            $ref: '#/components/schemas/ResourceKey'
          description: The locks it needs.
        payload:
          contentEncoding: base64
          type: string
          description: 'Its content, opaque to Baton unless the kind is Baton''s own.'
        alterReplicateConfig:
          description: The content if the kind is `alterReplicateConfig`.
          $ref: '#/components/schemas/AlterReplicateConfig'
      description: The message that every record of a broadcast carries.
    BroadcastView:
      required:
        - broadcastId
        - kind
        - state
        - pendingVchannels
        - acked
        - createdAt
      type: object
      properties:
        broadcastId:
          type: integer
          format: int64
        kind:
          type: string
        state:
          enum:
            - pending
            - replicated
            - tombstone
            - done
          type: string
        pendingVchannels:
          type: array
          items:
            type: string
        acked:
          type: array
          items:
            $ref: '#/components/schemas/BroadcastAckView'
        createdAt:
          type: string
          format: date-time
      description: A broadcast task as the API shows it.
    BrokerSettings:
      required:
        - offsetsRetentionMinutes
        - groupMaxSize
        - groupDelayMs
        - maxTransactionTimeoutMs
        - transactionalIdExpirationMs
        - producerIdExpirationMs
      type: object
      properties:
        offsetsRetentionMinutes:
          type: integer
          description: '`Metadata:OffsetsRetentionMinutes`.'
          format: int32
        groupMaxSize:
          type: integer
          description: '`Metadata:GroupMaxSize`.'
          format: int32
        groupDelayMs:
          type: integer
          description: '`Metadata:GroupDelayMs`.'
          format: int32
        maxTransactionTimeoutMs:
          type: integer
          description: '`Metadata:MaxTransactionTimeoutMs`.'
          format: int32
        transactionalIdExpirationMs:
          type: integer
          description: '`Metadata:TransactionalIdExpirationMs`.'
          format: int32
        producerIdExpirationMs:
          type: integer
          description: '`Node:ProducerIdExpirationMs`.'
          format: int64
        consumerSessionTimeoutMs:
          type: integer
          description: '`Metadata:ConsumerSessionTimeoutMs`.'
          format: int32
        consumerHeartbeatIntervalMs:
          type: integer
          description: '`Metadata:ConsumerHeartbeatIntervalMs`.'
          format: int32
        consumerMinSessionTimeoutMs:
          type: integer
          description: The lowest session timeout that a group's config may have.
          format: int32
        consumerMaxSessionTimeoutMs:
          type: integer
          description: The highest.
          format: int32
        consumerMinHeartbeatIntervalMs:
          type: integer
          description: The lowest heartbeat interval that a group's config may have.
          format: int32
        consumerMaxHeartbeatIntervalMs:
          type: integer
          description: The highest.
          format: int32
      description: The node's settings that Kafka's tools read as configs of the broker.
    BudgetUse:
      required:
        - startTick
        - lastProgressTick
      type: object
      properties:
        startTick:
          type: integer
          description: When the transfer began.
          format: int64
        lastProgressTick:
          type: integer
          description: When the session last made progress.
          format: int64
        entries:
          type: integer
          description: Records replayed.
          format: int64
        bytes:
          type: integer
          description: Bytes moved.
          format: int64
      description: What a session has used so far.
    CdcProgress:
      required:
        - targetCluster
        - phase
        - ackedLsn
        - lagMs
      type: object
      properties:
        targetCluster:
          type: string
          description: Its target.
        phase:
          enum:
            - connecting
            - shipping
            - refused
            - historyGone
            - superseded
          type: string
          description: What it does.
        ackedLsn:
          type: integer
          description: Everything to be sent up to this LSN of the source is durable in the target.
          format: int64
        lagMs:
          type: integer
          description: 'Age of the oldest record that is not durable in the target, in milliseconds. 0 if there is none, but never 0 while the target lacks a record that was deleted here.'
          format: int64
        reason:
          type: string
          description: Why the task is not shipping.
        missing:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: Ranges of the source's log that were deleted before they could be sent to the target; absent if there are none.
        broadcastId:
          type: integer
          description: The task's broadcast id.
          format: int64
      description: The progress of a CDC task.
    CdcReport:
      required:
        - broadcastId
      type: object
      properties:
        broadcastId:
          type: integer
          description: The task's broadcast id. A report about an earlier task is rejected with Conflict.
          format: int64
        ended:
          type: boolean
          description: The target has confirmed a configuration without this direction.
        departure:
          description: The target was promoted in this cluster's place.
          $ref: '#/components/schemas/ReplicateDeparture'
        salvage:
          description: 'With departure: the records that only this cluster has, as far as the log has been scanned.'
          $ref: '#/components/schemas/SalvageList'
      description: '`POST /api/cdc-tasks/{channel}/{targetCluster}/report`: nodes only. What the leader of the source channel learnt. Repeating it changes nothing.'
    CdcTaskView:
      required:
        - channel
        - targetCluster
        - targetChannel
        - uri
        - broadcastId
        - startLsn
        - configLsn
        - state
        - createdAt
      type: object
      properties:
        channel:
          type: string
          description: 'The source channel, of this cluster.'
        targetCluster:
          type: string
          description: The target cluster.
        targetChannel:
          type: string
          description: The corresponding channel in the target.
        uri:
          type: string
          description: 'Address of the target: an absolute URI, or host:port for https.'
        token:
          type: string
          description: Bearer token for the target; absent if the caller may not see it.
        broadcastId:
          type: integer
          description: 'The configuration that created the task. If a later configuration creates it again, that is a new task, and reports about this one are stale.'
          format: int64
        startLsn:
          type: integer
          description: The first record to send if the target cannot report what it has.
          format: int64
        configLsn:
          type: integer
          description: LSN of the configuration that created the task. Earlier configuration changes are not sent.
          format: int64
        state:
          enum:
            - running
            - superseded
            - ended
          type: string
          description: The task's lifecycle state.
        createdAt:
          type: string
          description: When the task was created (UTC).
          format: date-time
        departure:
          description: 'With superseded: how far the target had replicated this channel.'
          $ref: '#/components/schemas/ReplicateDeparture'
        salvage:
          description: 'With superseded: the records that only this cluster has.'
          $ref: '#/components/schemas/SalvageList'
        progress:
          description: The progress in the last heartbeat of the channel's leader.
          $ref: '#/components/schemas/CdcProgress'
      description: The replication of one channel to one other cluster.
    CdcTasksGivenUp:
      required:
        - ended
      type: object
      properties:
        ended:
          type: integer
          description: How many tasks the request ended.
          format: int32
      description: '200 of `DELETE /api/cdc-tasks/{targetCluster}`.'
    CdcTasksView:
      required:
        - version
        - tasks
      type: object
      properties:
        version:
          type: integer
          description: Version of the configuration that they belong to.
          format: int64
        tasks:
          type: array
          items:
            $ref: '#/components/schemas/CdcTaskView'
          description: Ordered by channel and target cluster.
      description: '`GET /api/cdc-tasks`. Tokens are shown only to a caller that has the cluster''s secret as its bearer token.'
    Channel:
      pattern: '^(__metadata|[a-z0-9][a-z0-9._-]{0,62})$'
      type: string
    ChannelAtTerm:
      required:
        - channel
        - term
      type: object
      properties:
        channel:
          type: string
        term:
          type: integer
          format: int64
      description: 'A channel and a term at which a node should lead it, or cannot lead it.'
    ChannelChecksum:
      required:
        - startLsn
        - lastLsn
        - throughLsn
        - records
        - checksum
      type: object
      properties:
        startLsn:
          type: integer
          description: Where the channel begins for readers. Nothing before it is covered.
          format: int64
        lastLsn:
          type: integer
          description: Its last durable LSN.
          format: int64
        throughLsn:
          type: integer
          description: The last LSN that is covered. It is less than was asked for where the chunk is full or the log ends.
          format: int64
        records:
          type: integer
          description: How many records are covered. A Kafka batch is one.
          format: int32
        checksum:
          type: string
          description: 'SHA-256 of those records and their LSNs, in hex.'
        firstLsn:
          type: integer
          description: The first LSN of the first record; absent without one.
          format: int64
        compactedLsn:
          type: integer
          description: 'The last compacted LSN; absent if nothing is compacted. Each cluster compacts independently, so checksums match only after this LSN.'
          format: int64
        isPartial:
          type: boolean
          description: The cluster was attached without the records below its start.
        keys:
          type: array
          items:
            $ref: '#/components/schemas/KeyChecksum'
          description: 'With `keys=true`: the committed messages.'
      description: A record is counted at its last LSN. Gaps and void tails are not counted. Mirrored partitions have the same one for the same LSNs.
    ChannelHistoryRequest:
      type: object
      properties:
        lsn:
          minimum: 1
          type: integer
          description: The record to return.
          format: int64
        verifySnapshot:
          type: boolean
          description: Reads and verifies the newest snapshot.
      additionalProperties: false
      description: 'The query of `GET /channels/{ch}/history`, as the request of a step.'
    ChannelHistoryResponse:
      required:
        - term
        - firstLsn
        - headLsn
        - committedLsn
        - snapshotLsn
        - snapshotVerified
      type: object
      properties:
        term:
          type: integer
          description: The leader's term.
          format: int64
        firstLsn:
          type: integer
          description: The first record that can be read.
          format: int64
        headLsn:
          type: integer
          description: The last record that was given an LSN.
          format: int64
        committedLsn:
          type: integer
          description: The last record in storage.
          format: int64
        snapshotLsn:
          type: integer
          description: 'The last LSN covered by the newest snapshot, or by the newest valid one if verification was requested; 0 without one.'
          format: int64
        snapshotVerified:
          type: boolean
          description: That snapshot was read and is intact.
        record:
          description: 'The requested record; absent if the log does not have it, or no longer has it.'
          $ref: '#/components/schemas/ReplicaPositionResponse'
      description: '`GET /channels/{ch}/history`: what of its log a leader knows to be retained.'
    ChannelLink:
      required:
        - clusterId
        - isEqual
        - lagMs
      type: object
      properties:
        clusterId:
          type: string
          description: The other cluster.
        isEqual:
          type: boolean
          description: 'The secondary has all of it durably, and said so under the present configuration.'
        lagMs:
          type: integer
          description: The age of the oldest record that the secondary lacks.
          format: int64
        problem:
          type: string
          description: Why it is not being mirrored; null where it is.
        isPartial:
          type: boolean
          description: The secondary was attached without older records.
        lacksRemoval:
          type: boolean
          description: The secondary has not confirmed a removal.
        hasCut:
          type: boolean
          description: 'Only for the metadata on a primary: the secondary has a cut, and the lag is its age.'
        timeoutAgeMs:
          type: integer
          description: 'How long ago a write last timed out waiting for the secondary, or would have on a primary that is alone. Null if none has under this leader.'
          format: int64
      description: One channel and one other cluster.
    ChannelMirrorStatus:
      required:
        - channel
        - term
        - mirroredLsn
        - openTransactions
        - links
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        term:
          type: integer
          description: The term at which the node leads it.
          format: int64
        mirroredLsn:
          type: integer
          description: 'The last LSN before the cluster''s present epoch, or the log''s end where that has no gap yet.'
          format: int64
        openTransactions:
          type: integer
          description: As in `PartitionMirror`.
          format: int32
        links:
          type: array
          items:
            $ref: '#/components/schemas/ChannelLink'
          description: What it knows of each other cluster.
        completeAt:
          type: string
          description: As in `PartitionMirror`.
          format: date-time
        knownMissing:
          type: integer
          description: As in `PartitionMirror`.
          format: int64
        setAside:
          type: integer
          description: As in `PartitionMirror`.
          format: int64
      description: One of them.
    ChannelOfTopic:
      required:
        - name
        - topicId
      type: object
      properties:
        name:
          type: string
        topicId:
          type: integer
          format: int64
        term:
          type: integer
          description: The term at which its leader has closed it. At any other term it stays.
          format: int64
      additionalProperties: false
      description: 'A channel, and the topic that must own it for it to be deleted.'
    ChannelRepair:
      required:
        - channel
        - status
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        status:
          enum:
            - damaged
            - waiting
            - repairing
            - repaired
            - failed
          type: string
          description: How far that is.
        damage:
          type: array
          items:
            type: string
          description: The first damaged places.
        restored:
          type: array
          items:
            $ref: '#/components/schemas/RestoredRange'
          description: The records of which there is a copy.
        lost:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: Those of which there is none.
        skipped:
          description: 'If the log''s end is unknown: records may be lost from the first LSN on, and new ones follow the last.'
          $ref: '#/components/schemas/LsnRange'
        aborted:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: The readable parts of transactions that the loss aborts.
        transactions:
          type: array
          items:
            $ref: '#/components/schemas/TransactionSummary'
          description: 'The ongoing Kafka transactions that may lack records. Once the channel waits, those that the repair has aborted.'
        transactionParts:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: The readable parts of the ongoing transactions that the scan has found.
        hasUnknownTransactions:
          type: boolean
          description: 'The transaction coordinator could not be asked, so the repair may abort ongoing transactions that are not listed.'
        uncheckedKeys:
          description: 'Where values of deleted keys may return, because the other cluster''s log could not be compared far enough.'
          $ref: '#/components/schemas/LsnRange'
        unreachable:
          type: array
          items:
            type: string
          description: 'Nodes and clusters that may have a copy and could not be asked, with the reason.'
        notes:
          type: array
          items:
            type: string
          description: 'Sentences for the operator: what the loss means, and what to do about it.'
        term:
          type: integer
          description: The channel's term when it began to wait.
          format: int64
        at:
          type: string
          description: When it got its status.
          format: date-time
        error:
          type: string
          description: 'Why it failed, and what to do.'
      description: 'What is wrong with a channel, and what a repair does about it.'
    ChannelSalvage:
      required:
        - channel
        - targetCluster
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        targetCluster:
          type: string
          description: The cluster that lacks them.
        takenLsn:
          type: integer
          description: LSN of the last record that the target received; absent until the target responds.
          format: int64
        salvage:
          description: The records; absent until the log has been scanned.
          $ref: '#/components/schemas/SalvageList'
        topic:
          type: string
          description: 'The topic, where the channel is a mirrored partition. Read its records with `salvage=true`; an HTTP transaction''s messages belong to a range by their commit.'
        hasKafkaTransactions:
          type: boolean
          description: 'Of a counted partition: whether its records may include those of Kafka transactions.'
      description: The records of a channel that only this cluster has.
    ChannelStatus:
      required:
        - channel
        - role
        - term
        - lastLsn
        - lastTimeTick
        - replicateRole
        - openTransactions
        - lastConfirmedLsn
      type: object
      properties:
        channel:
          type: string
          description: Its name.
        role:
          type: string
          description: 'leader, replica or none.'
        term:
          type: integer
          description: The term at which the channel is open on this node.
          format: int64
        lastLsn:
          type: integer
          description: Last durable LSN.
          format: int64
        lastTimeTick:
          type: integer
          description: 'Time tick of the last record, which may still be in flight to storage.'
          format: int64
        replicateRole:
          enum:
            - standalone
            - primary
            - secondary
          type: string
          description: The cluster's replication role according to the channel's own log.
        checkpoint:
          description: The replicate checkpoint of a secondary.
          $ref: '#/components/schemas/ReplicateCheckpoint'
        openTransactions:
          type: array
          items:
            type: integer
            format: int64
          description: Ids of open transactions.
        lastConfirmedLsn:
          type: integer
          description: Everything up to here is durable and no open transaction began before it.
          format: int64
        replicas:
          type: array
          items:
            $ref: '#/components/schemas/ReplicaStatus'
          description: 'On a leader: the nodes that follow it now.'
        following:
          enum:
            - disconnected
            - catchingUp
            - following
            - diverged
            - needsRebuild
          type: string
          description: 'On a replica: how it follows.'
        isUnused:
          type: boolean
          description: True if no client has written to the channel; absent otherwise.
      description: A channel on a node.
    ChannelTime:
      required:
        - channel
        - timestamp
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        timestamp:
          type: integer
          description: 'Unix milliseconds; −1 for the end, −2 for the beginning, −3 for the latest message.'
          format: int64
        term:
          type: integer
          description: Its term by the route; 0 where that is not known.
          format: int64
      additionalProperties: false
      description: A time in a channel.
    ChannelView:
      required:
        - name
        - term
        - replicas
        - status
      type: object
      properties:
        name:
          type: string
          description: Its name.
        leader:
          type: string
          description: The node that leads it; absent while it is offline.
        term:
          type: integer
          description: The term of that leadership.
          format: int64
        replicas:
          type: array
          items:
            $ref: '#/components/schemas/ReplicaView'
          description: Its other copies.
        status:
          enum:
            - online
            - offline
          type: string
          description: Whether it has a leader.
        topicId:
          type: integer
          description: The topic of this partition; absent for a channel without a topic.
          format: int64
        topic:
          type: string
          description: The Kafka name of its topic; absent for a channel without a topic.
        partition:
          type: integer
          description: Its partition of that topic.
          format: int32
        isUnused:
          type: boolean
          description: 'True for a channel without a topic to which no client has written, as of its leader''s heartbeat; else absent.'
        missing:
          type: array
          items:
            $ref: '#/components/schemas/MissingRecords'
          description: Records permanently missing from this cluster or from its targets; absent if there are none.
      description: A channel of a topology.
    CheckRightsRequest:
      required:
        - rights
      type: object
      properties:
        rights:
          maxItems: 100
          type: array
          items:
            $ref: '#/components/schemas/NamedRight'
          description: The rights.
      additionalProperties: false
      description: '`POST /metadata/check-rights`: the rights that the caller is about to need.'
    CheckRightsResponse:
      required:
        - name
      type: object
      properties:
        name:
          type: string
          description: The caller's name.
      description: The caller has all of the rights.
    ClassicMember:
      required:
        - sessionTimeoutMs
        - protocols
        - version
      type: object
      properties:
        sessionTimeoutMs:
          type: integer
          description: How long it may be silent.
          format: int32
        protocols:
          type: array
          items:
            type: string
          description: 'The names of its assignors, the preferred first.'
        version:
          type: integer
          description: 'The version of its `ClassicSubscription`, in which it also gets its assignment.'
          format: int32
      additionalProperties: false
      description: 'Marks a member that uses the classic protocol. Its subscription''s bytes are not kept: they repeat the topics and the owned partitions for every assignor.'
    CloseChannelRequest:
      required:
        - term
      type: object
      properties:
        term:
          type: integer
          format: int64
      description: '`POST /channels/{ch}/close`: control plane only. Closes if open at this term or below.'
    ClusterContents:
      required:
        - topicsWithRecords
        - partitionCount
        - checkedCount
      type: object
      properties:
        topicsWithRecords:
          type: array
          items:
            type: string
          description: 'Those topics, as Kafka clients call them.'
        partitionCount:
          type: integer
          description: The number of partitions of all topics.
          format: int32
        checkedCount:
          type: integer
          description: How many partitions a leader has checked.
          format: int32
      description: Which topics have records.
    ClusterHistory:
      required:
        - clusterId
      type: object
      properties:
        clusterId:
          type: string
          description: The cluster.
        standing:
          description: 'Its stored role, without tokens; null if it never mirrored.'
          $ref: '#/components/schemas/StoredRole'
        state:
          description: Its mirror state; null if it never mirrored.
          $ref: '#/components/schemas/MirrorState'
        supersededBy:
          type: string
          description: The cluster that was promoted in its place.
        partitionCount:
          type: integer
          description: The number of its mirrored partitions.
          format: int32
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionHistory'
          description: Those partitions. One node lists only those that it leads.
        contents:
          description: 'Which of its topics have records, mirrored or not; null if that was not read.'
          $ref: '#/components/schemas/ClusterContents'
        problem:
          type: string
          description: Why the state and the partitions could not be read; null if they were.
        isOutdated:
          type: boolean
          description: 'The problem is that it names no version, or one below the previous release.'
      description: 'Where a cluster''s mirrored topics came from and where they end: the input of `AttachRules`.'
    ClusterHistoryRequest:
      required:
        - findsMessages
      type: object
      properties:
        peer:
          description: The cluster; null for the node's own.
          $ref: '#/components/schemas/MirrorPeer'
        findsMessages:
          type: boolean
          description: 'Searches each log for its last message, which may cost a storage read.'
      description: '`POST /mirror/cluster-history`: has a node collect a `ClusterHistory` from every node of a cluster.'
    CommitOffset:
      required:
        - type
        - groupId
        - topic
        - partition
        - offset
      type: object
      properties:
        type:
          const: CommitOffset
        groupId:
          type: string
          description: The group.
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: 'The partition, from 0; it need not be assigned yet.'
          format: int32
        offset:
          type: integer
          description: 'The next LSN to read, or 0.'
          format: int64
        note:
          type: string
          description: Free text of the consumer.
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: Commits a group's offset in a partition. The offset may move backwards.
    CompressedMembers:
      required:
        - length
        - brotli
      type: object
      properties:
        length:
          type: integer
          description: Their bytes before compression.
          format: int32
        brotli:
          contentEncoding: base64
          type: string
          description: The compressed bytes.
      additionalProperties: false
      description: 'The metadata and assignments of a large group''s members, whose own fields are then empty.'
    ConsumerLag:
      required:
        - messages
        - ageMs
      type: object
      properties:
        messages:
          type: integer
          description: How many messages.
          format: int64
        ageMs:
          type: integer
          description: The age of the oldest unread message.
          format: int64
        held:
          type: integer
          description: Messages from the oldest open transaction on; absent if there are none. They are part of the lag only if that transaction blocks committed messages.
          format: int64
      description: What a consumer has not read.
    ControlRequest:
      required:
        - broadcastId
        - vchannel
        - message
      type: object
      properties:
        broadcastId:
          type: integer
          description: The broadcast.
          format: int64
        vchannel:
          type: string
          description: 'The vchannel to append to. For a configuration change it is the channel itself, or the control vchannel on the first channel.'
        message:
          description: The message.
          $ref: '#/components/schemas/BroadcastMessage'
      description: '`POST /channels/{ch}/control`: one vchannel''s copy of a broadcast. Idempotent by broadcast id and vchannel.'
    ControlResponse:
      required:
        - ack
        - term
        - duplicate
        - rolledBackTxnIds
      type: object
      properties:
        ack:
          description: Where it stands.
          $ref: '#/components/schemas/BroadcastAck'
        term:
          type: integer
          description: The leader's term.
          format: int64
        duplicate:
          type: boolean
          description: The message had already been appended; this is the original response.
        rolledBackTxnIds:
          type: array
          items:
            type: integer
            format: int64
          description: Transactions that a forced configuration ended.
        lastReplicated:
          description: The replicate checkpoint just before a configuration change.
          $ref: '#/components/schemas/ReplicateCheckpoint'
        missing:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: 'With lastReplicated: records that the source deleted before they could be sent; absent if there are none.'
        isUnused:
          type: boolean
          description: True if no client has written to the channel; absent otherwise.
      description: 'A durable control message. For a configuration change, every earlier broadcast record in this channel has been acked to the control plane.'
    CopiedRecord:
      required:
        - term
        - batch
      type: object
      properties:
        term:
          type: integer
          format: int64
        batch:
          contentEncoding: base64
          type: string
      description: 'One record, as a batch of the log, and the term at which it was written.'
    CopyProgress:
      required:
        - nextOffset
        - bytes
        - isComplete
      type: object
      properties:
        nextOffset:
          type: integer
          description: The end of the target's log.
          format: int64
        bytes:
          type: integer
          description: What this step has read.
          format: int64
        isComplete:
          type: boolean
          description: No further step is needed.
      description: The result of one step of copying a `PastPartition`.
    CreateAcls:
      required:
        - type
        - acls
      type: object
      properties:
        type:
          const: CreateAcls
        acls:
          maxItems: 250
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/Acl'
          description: 1 to `MaxAclsPerCommand`.
      additionalProperties: false
      description: Adds those of the ACLs that do not exist.
    CreateBroadcastRequest:
      required:
        - kind
        - vchannels
      type: object
      properties:
        kind:
          type: string
          description: What it does.
        vchannels:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            type: string
          description: Where to.
        payload:
          contentEncoding: base64
          type: string
          description: Up to 512 KiB.
        resourceKeys:
          maxItems: 100
          type: array
          items:
            $ref: '#/components/schemas/ResourceKey'
          description: Locks.
        broadcastId:
          type: integer
          description: 'The id, which makes a retry safe; generated if absent.'
          format: int64
      additionalProperties: false
      description: '`POST /api/broadcasts`.'
    CreateChannelRequest:
      type: object
      properties:
        replicationFactor:
          maximum: 7
          minimum: 1
          type: integer
          description: 'The number of replicas, including the leader.'
          format: int32
          default: 1
      additionalProperties: false
      description: '`PUT /api/channels/{name}`.'
    CreateConsumerGroup:
      required:
        - type
        - groupId
      type: object
      properties:
        type:
          const: CreateConsumerGroup
        groupId:
          type: string
          description: Its id.
        protocol:
          type: string
          description: 'The assignment protocol, as the members name it.'
      additionalProperties: false
      description: 'A new consumer group, with no members.'
    CreateTopic:
      required:
        - type
        - name
      type: object
      properties:
        type:
          const: CreateTopic
        name:
          maxLength: 48
          minLength: 1
          type: string
          description: 'Its name: `TopicNames`.'
        partitions:
          maximum: 1000
          minimum: 1
          type: integer
          description: 'The number of partitions; 1 by default. The leader fills in its setting before it writes (`WithDefaults`), so that a later setting changes no replay.'
          format: int32
        replicationFactor:
          maximum: 7
          minimum: 1
          type: integer
          description: 'Replicas per partition, including the leader; 3 by default.'
          format: int32
        config:
          maxProperties: 64
          type: object
          additionalProperties:
            type: string
          description: Free settings.
      additionalProperties: false
      description: A new topic. Its id is the LSN of this command.
    CreateTopicChannelsRequest:
      required:
        - metadataTerm
        - channels
      type: object
      properties:
        metadataTerm:
          type: integer
          description: 'The term at which the caller leads the metadata. If the cluster state has another term, nothing changes.'
          format: int64
        channels:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/TopicChannel'
          description: '1 to `MaxChannels`, none twice.'
      additionalProperties: false
      description: '`POST /api/topics/channels`: the leader of the metadata asks for the channels of topics'' partitions.'
    CutBounds:
      required:
        - keptLsn
        - stableLsn
      type: object
      properties:
        keptLsn:
          type: integer
          description: No record through here is voided.
          format: int64
        stableLsn:
          type: integer
          description: No transaction with a record through here changes its outcome.
          format: int64
      description: How far a secondary's log is sure to survive a promotion.
    CutScope:
      required:
        - topics
        - lastTopicId
      type: object
      properties:
        topics:
          description: The patterns of the topics for which the cut was made.
          $ref: '#/components/schemas/TopicFilter'
        lastTopicId:
          type: integer
          description: No topic with a higher id on this cluster existed then.
          format: int64
        omitsOnlyAddedTopics:
          type: boolean
          description: The cut covers all but the topics that are being added. The patterns may leave out more.
      description: The topics of a cut that does not cover all. A later cut has those too.
    CutStatus:
      required:
        - mode
      type: object
      properties:
        mode:
          enum:
            - lossless
            - cut
            - keepAll
          type: string
          description: The mode. A secondary has `KeepAll` only while it has no cut.
        at:
          type: string
          description: When the cut last had all of the primary's commits; null without a cut.
          format: date-time
        ageMs:
          type: integer
          description: 'On a secondary, how long ago that was. An idle cut is confirmed once a second.'
          format: int64
        keepsAcknowledged:
          type: boolean
          description: 'The mode is a cut, but it has all that was acknowledged under RPO 0. That is so while a restore replaces its topics.'
        incompleteTopics:
          type: array
          items:
            type: string
          description: Topics that the secondary's cut does not cover yet. After a promotion only added ones are named.
        addedTopics:
          type: array
          items:
            type: string
          description: Those of them that new patterns have added. Any other holds the cut.
      description: 'On a secondary, what a promotion would be now. On a promoted cluster, what it was.'
    DeadLetterView:
      required:
        - at
        - reason
      type: object
      properties:
        at:
          type: string
          description: When (UTC).
          format: date-time
        reason:
          type: string
          description: Why.
      description: A message that was given up.
    DeadLettersDeleted:
      required:
        - deleted
      type: object
      properties:
        deleted:
          type: integer
          description: How many there were.
          format: int32
      description: '200 of `DELETE /api/queues/{name}/dead-letters`.'
    DecideTransaction:
      required:
        - type
        - txnId
        - commit
        - version
      type: object
      properties:
        type:
          const: DecideTransaction
        txnId:
          type: integer
          description: The transaction.
          format: int64
        commit:
          type: boolean
          description: Commit or abort.
        version:
          type: integer
          description: Its producer's next version.
          format: int64
        lastLsns:
          type: array
          items:
            type: integer
            format: int64
          description: 'Each `LastLsn`, in the order of its partitions, before 0.4.0.'
      additionalProperties: false
      description: The decision about an ongoing transaction. A commit applies its offsets.
    DeleteAcls:
      required:
        - type
        - acls
      type: object
      properties:
        type:
          const: DeleteAcls
        acls:
          maxItems: 250
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/Acl'
          description: 1 to `MaxAclsPerCommand`.
      additionalProperties: false
      description: Removes those of the ACLs that exist.
    DeleteConsumerGroup:
      required:
        - type
        - groupId
      type: object
      properties:
        type:
          const: DeleteConsumerGroup
        groupId:
          type: string
      additionalProperties: false
      description: 'Deletes a consumer group that has no members, with its offsets.'
    DeleteMessagesRequest:
      required:
        - beforeLsn
      type: object
      properties:
        beforeLsn:
          type: integer
          description: 'The first LSN to keep, or -1 to delete all messages.'
          format: int64
      additionalProperties: false
      description: '`POST /channels/{channel}/messages/delete`.'
    DeleteTopic:
      required:
        - type
        - name
      type: object
      properties:
        type:
          const: DeleteTopic
        name:
          type: string
          description: The topic.
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: 'Deletes a topic, with its partitions'' placements and the groups'' offsets on it.'
    DeleteTopicChannelsRequest:
      required:
        - metadataTerm
        - channels
      type: object
      properties:
        metadataTerm:
          type: integer
          description: As in `CreateTopicChannelsRequest`.
          format: int64
        channels:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/ChannelOfTopic'
          description: 1 to `MaxChannels`.
      additionalProperties: false
      description: '`DELETE /api/topics/channels`: the leader of the metadata gives up the channels of deleted topics.'
    DeleteTransaction:
      required:
        - type
        - txnId
      type: object
      properties:
        type:
          const: DeleteTransaction
        txnId:
          type: integer
          format: int64
      additionalProperties: false
      description: Forgets a transaction.
    DeleteTransactionalProducer:
      required:
        - type
        - transactionalId
      type: object
      properties:
        type:
          const: DeleteTransactionalProducer
        transactionalId:
          type: string
      additionalProperties: false
      description: Forgets a transactional id.
    DeleteUser:
      required:
        - type
        - name
      type: object
      properties:
        type:
          const: DeleteUser
        name:
          type: string
          description: The user.
        mechanism:
          enum:
            - sha256
            - sha512
          type: string
          description: 'Null removes the user and its ACLs. Otherwise this verifier goes, and the other too unless it has `sessionIds`. The user goes with its last verifier, and its ACLs stay, as in Kafka.'
      additionalProperties: false
      description: 'Removes a user with its ACLs, or only its verifier of one mechanism.'
    DeletedMessages:
      required:
        - firstLsn
      type: object
      properties:
        firstLsn:
          type: integer
          description: The new start. All records below it are deleted.
          format: int64
        unaware:
          type: array
          items:
            type: string
          description: The secondaries whose promotion would undo this removal.
      description: Its 200.
    DeletedTopicChannels:
      required:
        - version
        - deleted
      type: object
      properties:
        version:
          type: integer
          description: The version of the cluster state without these channels.
          format: int64
        deleted:
          type: array
          items:
            type: string
          description: The channels that this request deleted; empty on a retry.
        retainDeletedMs:
          type: integer
          description: How long the logs of deleted topics are retained.
          format: int64
      description: 200 of `DELETE /api/topics/channels`.
    DeletedTopicView:
      required:
        - name
        - kafkaName
        - topicId
        - partitions
        - wasRetired
        - deletedAt
        - restorableUntil
      type: object
      properties:
        name:
          type: string
        kafkaName:
          type: string
        topicId:
          type: integer
          format: int64
        partitions:
          type: integer
          format: int32
        wasRetired:
          type: boolean
        deletedAt:
          type: string
          format: date-time
        restorableUntil:
          type: string
          format: date-time
        deadlineMs:
          type: integer
          description: 'Its `max.compaction.lag.ms`, if that applies.'
          format: int64
        replacedBy:
          type: string
          description: The restore that has replaced it together with other topics or groups.
      description: A deleted or retired topic that `RestoreTopic` can bring back.
    DrillReport:
      required:
        - nodeId
        - channel
        - acknowledged
        - longestGapMs
        - errors
        - lost
        - doubled
        - misplaced
        - restored
      type: object
      properties:
        nodeId:
          type: string
          description: The node that failed.
        channel:
          type: string
          description: Where the clients wrote.
        newLeader:
          type: string
          description: Who led it instead; absent where nobody took over.
        acknowledged:
          type: integer
          description: Writes that were acknowledged.
          format: int32
        longestGapMs:
          type: integer
          description: The longest time between two of them.
          format: int64
        errors:
          type: integer
          description: Requests that ended in an error.
          format: int32
        lost:
          type: integer
          description: Acknowledged writes that are not in the log.
          format: int32
        doubled:
          type: integer
          description: Writes that are there more than once.
          format: int32
        misplaced:
          type: integer
          description: Writes that stand behind a later one.
          format: int32
        restored:
          type: boolean
          description: Whether the node leads again what it led.
      additionalProperties: false
      description: '`PUT /api/drills/{drillId}`: what the clients of a drill saw, for the timeline.'
    DrillRequest:
      type: object
      properties:
        outageMs:
          type: integer
          description: 'For how long it is as if gone, up to `LongestOutageMs`.'
          format: int32
        dryRun:
          type: boolean
          description: Only says whether the cluster can bear it. The query may say it instead.
      additionalProperties: false
      description: '`POST /api/nodes/{nodeId}/drill`: a node is to fail on purpose.'
    DrillView:
      required:
        - nodeId
        - preconditions
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        preconditions:
          type: array
          items:
            $ref: '#/components/schemas/Precondition'
          description: 'What must hold, and whether it does.'
        drillId:
          type: string
          description: The drill that has begun; absent in a dry run.
      description: 'Answer of a drill: 202 where it has begun, 200 of a dry run.'
    DropRetiredTopic:
      required:
        - type
        - topicId
      type: object
      properties:
        type:
          const: DropRetiredTopic
        topicId:
          type: integer
          format: int64
      additionalProperties: false
      description: Gives up the channels of a `RetiredTopic`.
    EffectiveConfig:
      required:
        - name
        - value
        - isDefault
        - hasEffect
      type: object
      properties:
        name:
          type: string
          description: Kafka's name.
        value:
          type: string
          description: Its value.
        isDefault:
          type: boolean
          description: The topic does not set it.
        hasEffect:
          type: boolean
          description: 'False if it is only accepted for compatibility, or the topic''s cleanup policy ignores it.'
      description: A config in force.
    EpochPromotion:
      required:
        - mode
      type: object
      properties:
        mode:
          enum:
            - lossless
            - cut
            - keepAll
          type: string
          description: The promotion's mode.
        cutAt:
          type: string
          description: The time of its cut; null if it returned to the cluster's own state.
          format: date-time
        smallGapAfter:
          type: integer
          description: Logs in this cluster epoch get a `SmallGap`; null if none does.
          format: int64
        added:
          description: The topics that were still being added; null for none. The former primary may be any distance ahead in them.
          $ref: '#/components/schemas/AddedTopics'
        keepsAcknowledged:
          type: boolean
          description: See `KeepsAcknowledged`.
      description: How a cluster's epoch began.
    EpochStart:
      required:
        - epoch
        - previousLsn
        - lsn
      type: object
      properties:
        epoch:
          type: integer
          description: The epoch.
          format: int64
        previousLsn:
          type: integer
          description: The last LSN that the promoted cluster had of the epochs before.
          format: int64
        lsn:
          type: integer
          description: The last LSN of the gap. The epoch's first record follows it.
          format: int64
      description: 'Where an epoch begins in a partition''s log, or continues behind a `Jump`.'
    EraseRemnantsRequest:
      required:
        - topic
      type: object
      properties:
        topic:
          type: string
          description: Its Kafka name. It need not exist.
        topicIds:
          type: array
          items:
            type: integer
            format: int64
          description: 'The remnants to erase. Without it, they are listed.'
        onlyMirrored:
          type: boolean
          description: Leaves this cluster's own topics if the pair does not mirror the name.
        id:
          type: integer
          description: A random number that is the same in each repetition.
          format: int64
      description: '`POST /metadata/erase-remnants`: erases a topic''s `TopicRemnants` now. It may be repeated.'
    EraseRemnantsResponse:
      type: object
      properties:
        result:
          description: As in `EraseResponse`.
          $ref: '#/components/schemas/RemnantReport'
      description: The response to it.
    EraseRequest:
      required:
        - topicId
      type: object
      properties:
        topicId:
          type: integer
          description: The topic that the channel must belong to.
          format: int64
        dryRun:
          type: boolean
          description: Only report what is kept.
        id:
          type: integer
          description: A random number that is the same in each repetition.
          format: int64
      description: '`POST /channels/{channel}/erase`: erases a partition''s removed records now. It may be repeated.'
    EraseResponse:
      type: object
      properties:
        result:
          description: Null while the erasure runs. It stops unless the request is repeated within 30 s.
          $ref: '#/components/schemas/ErasureResult'
      description: The response to it.
    ErasureResult:
      required:
        - erasedBytes
        - kept
        - startLsn
        - isPartial
        - compactedLsn
      type: object
      properties:
        erasedBytes:
          type: integer
          description: The size of those that it deleted.
          format: int64
        kept:
          type: array
          items:
            $ref: '#/components/schemas/KeptBytes'
          description: Those that still have removed records.
        startLsn:
          type: integer
          description: Where the partition starts.
          format: int64
        isPartial:
          type: boolean
          description: This copy never had the records before its start.
        compactedLsn:
          type: integer
          description: How far it is compacted.
          format: int64
        canUndo:
          type: boolean
          description: A restore can still undo a removal.
      description: What an erasure did to a partition's blobs.
    ErrorReason:
      required:
        - code
      type: object
      properties:
        code:
          type: string
          description: '`TopicExists`, `NotSecondary`, `StillWorking`, `NoActiveSession` or `WritesPaused`. It is no enum, since a reader must accept the codes of a later release.'
        topic:
          type: string
          description: 'With TopicExists: the topic''s stored name.'
        cluster:
          type: string
          description: 'With WritesPaused: the cluster that takes over.'
      description: 'Tells an error from others with the same code. A later release may add reasons. Code decides by this, never by the detail.'
    FailoverMark:
      required:
        - version
        - traceparent
      type: object
      properties:
        version:
          type: integer
          description: The state's version that it wrote.
          format: int64
        traceparent:
          type: string
          description: 'Its span, as W3C writes it.'
      description: 'Which change of the state a failover made, and where its trace goes on: for those who follow the state.'
    FetchStart:
      required:
        - topic
        - partition
        - offset
      type: object
      properties:
        topic:
          type: string
          description: Its Kafka name.
        partition:
          type: integer
          format: int32
        offset:
          type: integer
          format: int64
      description: 'The Kafka offset of a consumer''s first fetch of a partition, by the topic''s Kafka name.'
    FetchStartsRequest:
      required:
        - client
        - starts
      type: object
      properties:
        client:
          type: string
          description: The `clientId` of its `/groups/offsets`.
        starts:
          maxItems: 500
          type: array
          items:
            $ref: '#/components/schemas/FetchStart'
          description: At most `MaxStarts`.
      description: '`POST /groups/starts`: where a consumer has begun to fetch.'
    FetchStartsResponse:
      required:
        - matched
      type: object
      properties:
        matched:
          type: integer
          format: int32
      description: How many starts were attributed to a group.
    FirstCommit:
      required:
        - group
        - topic
        - partition
      type: object
      properties:
        group:
          type: string
          description: The group's Kafka name.
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: The partition.
          format: int32
        committedLsn:
          type: integer
          description: 'Its commit, if it has one.'
          format: int64
      description: 'A group has committed on a partition for the first time, or no longer has a commit there.'
    FirstCommits:
      required:
        - changed
        - deletedGroups
      type: object
      properties:
        changed:
          type: array
          items:
            $ref: '#/components/schemas/FirstCommit'
          description: The partitions that have gained or lost their commit.
        deletedGroups:
          type: array
          items:
            type: string
          description: Ids of groups that are gone. No cut may ever have had them.
      description: 'What a primary sends ahead of the cut: on which partitions groups have commits. That rests on no output, so it needs no barrier. `FirstCommitSync` stores it.'
    ForgetDeletedTopic:
      required:
        - type
        - topicId
      type: object
      properties:
        type:
          const: ForgetDeletedTopic
        topicId:
          type: integer
          format: int64
      additionalProperties: false
      description: Drops a `RestorableTopic` whose logs are no longer retained.
    ForgetRestore:
      required:
        - type
        - id
      type: object
      properties:
        type:
          const: ForgetRestore
        id:
          type: string
      additionalProperties: false
      description: Drops a restore's record.
    FoundOffset:
      required:
        - channel
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        error:
          enum:
            - invalidArgument
            - unauthorized
            - forbidden
            - featureDisabled
            - notFound
            - requestTimeout
            - conflict
            - replicateViolation
            - outOfOrderSequence
            - duplicateSequence
            - invalidProducerEpoch
            - invalidTransactionState
            - corruptMessage
            - payloadTooLarge
            - rangeNotSatisfiable
            - notLeader
            - overloaded
            - internal
            - unavailable
            - secondaryBehind
          type: string
          description: 'NotLeader, Unavailable, CorruptMessage, or NotFound where it carries another topic.'
        lsn:
          type: integer
          description: The LSN; 0 where no message is as late.
          format: int64
        timestamp:
          type: integer
          description: 'The time of that message, or −1.'
          format: int64
        sizeBytes:
          type: integer
          description: 'With timestamp -2: the bytes of its segments.'
          format: int64
        upgradedAt:
          type: string
          description: 'With timestamp -2, if the log was written by a version that did not apply topic configs: when a later version first opened it. The age of older records counts from then.'
          format: date-time
        gaps:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: 'With timestamp -2: the LSNs that promotions, restores and repairs have skipped, in order.'
        position:
          description: 'With timestamp −2: how far the log is, to compare it with another cluster''s.'
          $ref: '#/components/schemas/PartitionPosition'
        previousMessageLsn:
          type: integer
          description: 'With `byAppendTime`: the last message below `lsn` that is not aborted. Absent if it was not found in time.'
          format: int64
        isSlow:
          type: boolean
          description: 'With Unavailable: the lookup is still running, and a retry gets its result'
      description: Where it begins.
    GatewayHealth:
      required:
        - status
        - gatewayId
        - routeVersion
        - channels
        - held
      type: object
      properties:
        status:
          type: string
          description: 'ok while it has a route, else noRoute.'
        gatewayId:
          type: string
          description: Who it is.
        routeVersion:
          type: integer
          description: The version of its route; -1 while it has none.
          format: int64
        channels:
          type: integer
          description: The number of channels in the route.
          format: int32
        held:
          type: integer
          description: How many requests it holds.
          format: int32
        kafka:
          type: string
          description: 'The advertised address of its Kafka listener, as host:port.'
        programVersion:
          type: string
          description: Its version.
        oidc:
          description: Which access tokens it accepts.
          $ref: '#/components/schemas/OidcSummary'
        maxBrokerIds:
          type: integer
          description: The broker ids that this host allows. Absent if Kafka:BrokerIds is set.
          format: int32
        pairName:
          type: string
          description: 'The advertised address of its listener for the name of the pair, as host:port.'
        isPairNameShared:
          type: boolean
          description: 'The setting Cluster:Paired, if it is set.'
        problems:
          type: array
          items:
            $ref: '#/components/schemas/ServiceProblem'
          description: 'Limits, jobs and outages, if any. They do not change the status.'
      description: A gateway's health.
    GroupConfig:
      required:
        - name
      type: object
      properties:
        name:
          type: string
          description: What Kafka clients call the group.
        sessionTimeoutMs:
          type: integer
          description: Its consumer.session.timeout.ms.
          format: int32
        heartbeatIntervalMs:
          type: integer
          description: Its consumer.heartbeat.interval.ms.
          format: int32
      description: 'The configs that a group has of its own. As in Kafka they belong to the name: they can be set before the group exists, and they outlive its deletion.'
    GroupMember:
      required:
        - memberId
      type: object
      properties:
        memberId:
          type: string
          description: 'Its id, within the group.'
        clientId:
          type: string
          description: Its client id.
        topics:
          type: array
          items:
            type: string
          description: The topics that it subscribes to.
        assignment:
          type: string
          description: 'Its assignment. In one group of Kafka consumers: `orders:0,1 prices:2`.'
      additionalProperties: false
      description: A member of a consumer group.
    GroupMembership:
      required:
        - generation
        - members
      type: object
      properties:
        generation:
          type: integer
          description: Of the sharing.
          format: int32
        protocolType:
          type: string
          description: What kind of group it is.
        protocol:
          type: string
          description: How was shared.
        leader:
          type: string
          description: Who shared.
        members:
          type: array
          items:
            $ref: '#/components/schemas/KeptMember'
          description: The members; none where all have left.
        compressed:
          description: 'In a large group, the members'' metadata and assignments: see `MembershipCompression`.'
          $ref: '#/components/schemas/CompressedMembers'
      additionalProperties: false
      description: 'How the members of a group last shared: what a new coordinator goes on with.'
    GroupOffsetView:
      required:
        - topic
        - partition
        - offset
        - at
      type: object
      properties:
        topic:
          type: string
        partition:
          type: integer
          format: int32
        offset:
          type: integer
          format: int64
        note:
          type: string
        at:
          type: string
          format: date-time
        kafkaOffset:
          type: integer
          description: 'What a Kafka client has committed, if no LSN stands for it, such as -2.'
          format: int64
      description: A group's committed offset in a partition.
    GroupPosition:
      required:
        - topic
        - partition
      type: object
      properties:
        topic:
          type: string
        partition:
          type: integer
          format: int32
        committedOffset:
          type: integer
          description: Absent if nothing was committed.
          format: int64
        committedAt:
          type: string
          format: date-time
        endOffset:
          type: integer
          format: int64
        lag:
          $ref: '#/components/schemas/ConsumerLag'
        memberId:
          type: string
      description: 'Where a group stands in a partition, in Kafka''s terms. What is unknown, or was never committed, is absent.'
    GroupReport:
      required:
        - at
        - group
        - type
        - members
        - partitionCount
        - partitions
      type: object
      properties:
        at:
          type: string
          description: When its offsets were read.
          format: date-time
        group:
          description: Its state and lag.
          $ref: '#/components/schemas/GroupSummary'
        type:
          type: string
          description: 'Its protocol: `classic` or `consumer`.'
        protocolType:
          type: string
          description: 'What its members are, such as `consumer` or `connect`.'
        assignor:
          type: string
          description: How its partitions were assigned.
        members:
          type: array
          items:
            $ref: '#/components/schemas/MemberSummary'
          description: 'The first 1,000.'
        partitionCount:
          type: integer
          description: 'The partitions that it is assigned, and those of the topics on which it has committed.'
          format: int32
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/GroupPosition'
          description: A page of them.
        transaction:
          description: The oldest open transaction that holds back messages or offsets of the group.
          $ref: '#/components/schemas/TransactionSummary'
      description: '`GET /status/group`: one group.'
    GroupSummary:
      required:
        - name
        - state
        - members
        - topics
        - unknownPartitions
      type: object
      properties:
        name:
          type: string
          description: Its Kafka name.
        state:
          type: string
          description: Kafka's name for its state.
        members:
          type: integer
          description: How many members it has.
          format: int32
        topics:
          type: integer
          description: 'Those on which it has committed, and that the caller may describe.'
          format: int32
        lag:
          description: Of the known partitions; absent if 0 while others are unknown.
          $ref: '#/components/schemas/ConsumerLag'
        unknownPartitions:
          type: integer
          description: Partitions whose lag was not measured.
          format: int32
      description: A group in a list. Its figures cover the topics that the reader may describe.
    GroupView:
      required:
        - groupId
        - state
        - generation
        - members
      type: object
      properties:
        groupId:
          type: string
          description: Its id.
        protocol:
          type: string
          description: 'The assignment protocol, as the members name it.'
        state:
          enum:
            - empty
            - preparingRebalance
            - completingRebalance
            - stable
          type: string
          description: The group's rebalance state.
        generation:
          type: integer
          description: Of the sharing.
          format: int64
        leader:
          type: string
          description: The member that computes the assignment.
        members:
          type: array
          items:
            $ref: '#/components/schemas/GroupMember'
          description: The members.
        offsets:
          type: array
          items:
            $ref: '#/components/schemas/GroupOffsetView'
          description: 'Committed offsets, by topic and partition; absent in lists.'
        name:
          type: string
          description: 'What Kafka''s clients call it, where that is not its id.'
        type:
          type: string
          description: '`consumer` for a group of the consumer protocol (KIP-848); absent for a classic group.'
        assignor:
          type: string
          description: The server-side assignor of such a group.
        isLive:
          type: boolean
          description: 'With `live=true`: false if no coordinator served the read, so this is what was stored.'
        hidesOffsets:
          type: boolean
          description: It also has offsets in topics that the caller may not describe.
      description: A consumer group.
    GroupsReport:
      required:
        - at
        - total
        - matched
        - groups
      type: object
      properties:
        at:
          type: string
          description: When their lag was measured.
          format: date-time
        total:
          type: integer
          description: The groups that the caller may describe.
          format: int32
        matched:
          type: integer
          description: How many of them match the search.
          format: int32
        groups:
          type: array
          items:
            $ref: '#/components/schemas/GroupSummary'
          description: The page.
      description: '`GET /status/groups`: a page of the groups that the reader may describe.'
    GrowTopic:
      required:
        - type
        - name
        - partitions
      type: object
      properties:
        type:
          const: GrowTopic
        name:
          type: string
          description: The topic.
        partitions:
          type: integer
          description: The new total.
          format: int32
        importId:
          type: integer
          description: The topic's id. Required while it is importing.
          format: int64
      additionalProperties: false
      description: Adds partitions to a topic. Those that it has stay as they are.
    HealthView:
      required:
        - status
        - clusterId
        - role
      type: object
      properties:
        status:
          type: string
        clusterId:
          type: string
        role:
          enum:
            - standalone
            - primary
            - secondary
          type: string
      description: The response to a health probe.
    HeartbeatChannel:
      required:
        - name
        - term
        - role
        - flushedLsn
        - committedLsn
      type: object
      properties:
        name:
          type: string
          description: The channel.
        term:
          type: integer
          description: The term that the node knows.
          format: int64
        role:
          type: string
          description: leader or replica.
        flushedLsn:
          type: integer
          description: 'The last LSN that the node has persisted, in blobs on a leader and on disk on a replica. For an empty replica, the LSN before its start.'
          format: int64
        committedLsn:
          type: integer
          description: A leader's last confirmed LSN; the last LSN that a replica knows to be durable.
          format: int64
        lastTerm:
          type: integer
          description: 'On a replica: the term of the record at flushedLsn; absent while the replica is empty.'
          format: int64
        lastCrc:
          type: integer
          description: 'On a replica: the checksum of that record.'
          format: int64
        state:
          enum:
            - disconnected
            - catchingUp
            - following
            - diverged
            - needsRebuild
          type: string
          description: A replica's.
        cdc:
          type: array
          items:
            $ref: '#/components/schemas/CdcProgress'
          description: 'On a leader: the progress of its CDC tasks.'
        missing:
          type: array
          items:
            $ref: '#/components/schemas/MissingRecords'
          description: 'On a leader: records deleted before they could be sent to or from this cluster.'
        isUnused:
          type: boolean
          description: 'On a leader: true if the log has records, but none of a client; absent otherwise.'
        awayMs:
          type: integer
          description: 'On a replica that is not following: milliseconds since it last accepted data from its leader.'
          format: int64
      description: A channel as its node sees it.
    HeartbeatRequest:
      required:
        - incarnation
        - channels
      type: object
      properties:
        incarnation:
          type: integer
          description: The incarnation assigned at the node's join.
          format: int64
        channels:
          type: array
          items:
            $ref: '#/components/schemas/HeartbeatChannel'
          description: The channels that the node leads and follows.
        leaving:
          type: boolean
          description: The node is about to stop and asks for its channels to be moved while it still serves them.
      description: '`POST /api/nodes/{nodeId}/heartbeat`.'
    HeartbeatResponse:
      required:
        - assignments
      type: object
      properties:
        assignments:
          type: array
          items:
            $ref: '#/components/schemas/Assignment'
        mustRejoin:
          type: boolean
        takenOver:
          type: array
          items:
            type: string
          description: 'For a leaving node: the channels in its heartbeat that now have a leader at a higher term. The node waits only for these, because no node takes over the others. Absent in other responses.'
        removed:
          type: boolean
          description: 'An operator has removed the node. It hands over the channels that it still serves, exits, and does not rejoin.'
        replication:
          description: The cluster's replication status; absent for a node that is leaving or must rejoin.
          $ref: '#/components/schemas/ReplicateStanding'
        metadata:
          description: The metadata leader; absent while there is none.
          $ref: '#/components/schemas/LeaderHint'
      description: 'A node''s current assignments. With `mustRejoin` its incarnation is stale, and it owns nothing until it rejoins.'
    HeldBackView:
      required:
        - nodeId
        - at
        - reason
      type: object
      properties:
        nodeId:
          type: string
          description: The node that is gone.
        at:
          type: string
          description: When it was reported (UTC).
          format: date-time
        reason:
          type: string
          description: What was observed.
      description: A failover that is held back.
    HoldTopic:
      required:
        - type
        - name
        - run
      type: object
      properties:
        type:
          const: HoldTopic
        name:
          type: string
        run:
          $ref: '#/components/schemas/RestoreRun'
      additionalProperties: false
      description: 'Makes a topic that an undo brings back `Restoring`. It follows the topic''s `RestoreTopic` in the same append, so no node has seen a topic with that id open.'
    Id:
      pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'
      type: string
    ImportPosition:
      required:
        - startOffset
        - endOffset
      type: object
      properties:
        startOffset:
          type: integer
          description: Its log start offset.
          format: int64
        endOffset:
          type: integer
          description: The offset at which the import continues.
          format: int64
      description: 'How far a partition is imported, in Kafka''s offsets.'
    JoinNodeRequest:
      required:
        - endpoint
      type: object
      properties:
        endpoint:
          type: string
          description: Base address of its HTTP API.
          format: uri
        zone:
          type: string
          description: 'Its failure domain, if it has one.'
        capacity:
          maximum: 1000
          minimum: 1
          type: integer
          description: Relative capacity; 1 by default.
          format: int32
          default: 1
        instance:
          type: string
          description: 'A random id chosen at process start. The same id shows that the process never stopped, so it was wrongly suspected. A new id shows that it restarted.'
        level:
          type: integer
          description: 'The minor number of its release, such as 11. A node below the previous release is refused.'
          format: int32
      description: '`PUT /api/nodes/{nodeId}`.'
    JoinNodeResponse:
      required:
        - nodeId
        - incarnation
        - assignments
      type: object
      properties:
        nodeId:
          type: string
        incarnation:
          type: integer
          format: int64
        assignments:
          type: array
          items:
            $ref: '#/components/schemas/Assignment'
        replication:
          $ref: '#/components/schemas/ReplicateStanding'
        metadata:
          description: The metadata leader; absent while there is none.
          $ref: '#/components/schemas/LeaderHint'
        watch:
          description: The settings with which the node monitors other nodes.
          $ref: '#/components/schemas/WatchRules'
        retainDeletedMs:
          type: integer
          description: How long the logs of deleted topics are retained.
          format: int64
        topicNames:
          type: object
          additionalProperties:
            type: string
          description: As in the route. A node opens channels before it reads the state or the metadata.
      description: 'The node''s incarnation, its current assignments, and the cluster''s replication status.'
    KafkaAddress:
      required:
        - host
        - port
      type: object
      properties:
        host:
          type: string
          description: The advertised host.
        port:
          type: integer
          description: The advertised port.
          format: int32
      description: Where Kafka clients reach a cluster.
    KafkaHeader:
      required:
        - name
      type: object
      properties:
        name:
          type: string
        value:
          contentEncoding: base64
          type: string
      description: A header of a Kafka message.
    KafkaProperties:
      required:
        - at
      type: object
      properties:
        at:
          type: string
          description: The producer's time.
          format: date-time
        isNull:
          type: boolean
          description: 'It has no value, which is not the same as an empty one: where topics are compacted, it deletes its key.'
        keyBytes:
          contentEncoding: base64
          type: string
          description: 'The key, where it is no text (base64 in JSON).'
        headers:
          type: array
          items:
            $ref: '#/components/schemas/KafkaHeader'
          description: In their order; names may come twice.
      description: What Kafka's messages have beside key and payload.
    KafkaTransaction:
      required:
        - txnId
        - transactionalId
        - producerId
        - phase
        - expiresAt
      type: object
      properties:
        txnId:
          type: integer
          description: 'Its id, in the metadata and in every partition: see `TransactionIds`.'
          format: int64
        transactionalId:
          type: string
          description: Its producer's name.
        producerId:
          type: integer
          description: Its producer.
          format: int64
        phase:
          enum:
            - ongoing
            - committing
            - aborting
            - committed
          type: string
          description: How far it is.
        expiresAt:
          type: string
          description: 'When it is aborted, if it is still ongoing.'
          format: date-time
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/TransactionPartition'
          description: Its partitions.
        groups:
          type: array
          items:
            type: string
          description: The groups that it may commit offsets of.
        offsets:
          type: array
          items:
            $ref: '#/components/schemas/TransactionOffset'
          description: The offsets that it commits.
        mergedFrom:
          type: integer
          description: 'If a version before 0.4.0 has merged a run of commits into it, the first of them.'
          format: int64
      description: A Kafka transaction at its coordinator.
    KeptBytes:
      required:
        - reason
        - bytes
      type: object
      properties:
        reason:
          enum:
            - salvage
            - cut
            - secondary
            - transaction
            - reader
            - pin
            - liveRecords
            - restoreWindow
            - cleanup
          type: string
        bytes:
          type: integer
          description: The size of the blobs that have removed records.
          format: int64
        until:
          type: string
          format: date-time
      description: 'The size of the blobs that one reason keeps although they have removed records, and until when if that is known.'
    KeptMember:
      required:
        - memberId
        - clientId
        - clientHost
        - sessionTimeoutMs
        - rebalanceTimeoutMs
        - protocols
        - assignment
      type: object
      properties:
        memberId:
          type: string
          description: Its id.
        instanceId:
          type: string
          description: Its instance id.
        clientId:
          type: string
          description: What its process calls itself.
        clientHost:
          type: string
          description: Where it was.
        sessionTimeoutMs:
          type: integer
          description: Silence after which it counts as dead.
          format: int64
        rebalanceTimeoutMs:
          type: integer
          description: How long others wait for it to join again.
          format: int64
        protocols:
          type: array
          items:
            $ref: '#/components/schemas/KeptProtocol'
          description: Ways to share that it offers.
        assignment:
          contentEncoding: base64
          type: string
          description: Its share.
        formerGeneration:
          type: integer
          description: Its generation before the group was downgraded to classic. It is accepted until the next generation begins.
          format: int32
      additionalProperties: false
      description: One of them.
    KeptProtocol:
      required:
        - name
        - metadata
      type: object
      properties:
        name:
          type: string
          description: Its name.
        metadata:
          contentEncoding: base64
          type: string
          description: What the member says of itself in it.
      additionalProperties: false
      description: One way to share.
    KeyChecksum:
      required:
        - lsn
        - key
      type: object
      properties:
        lsn:
          type: integer
          description: Its LSN.
          format: int64
        key:
          type: integer
          description: 'A hash of the vchannel and key, or of the LSN if there is no key. For a message without a key, of its LSN.'
          format: int64
        value:
          type: integer
          description: 'A hash of the value, timestamp and headers; absent for a tombstone.'
          format: int64
      description: 'One message, as compaction leaves it on every cluster.'
    KnownProducer:
      required:
        - producerId
        - epoch
        - lastSequence
        - lastWriteMs
        - openFromLsn
      type: object
      properties:
        producerId:
          type: integer
          description: The producer.
          format: int64
        epoch:
          type: integer
          description: The epoch of its last batch.
          format: int16
        lastSequence:
          type: integer
          description: The sequence of its last record.
          format: int32
        lastWriteMs:
          type: integer
          description: 'When that was appended, in Unix milliseconds.'
          format: int64
        openFromLsn:
          type: integer
          description: Where its open transaction begins; 0 for none.
          format: int64
      description: A Kafka producer and its last batch.
    KnownProducers:
      required:
        - producers
      type: object
      properties:
        producers:
          type: array
          items:
            $ref: '#/components/schemas/KnownProducer'
      description: The Kafka producers of a partition.
    LagReport:
      required:
        - topics
        - omittedGroups
      type: object
      properties:
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicLag'
          description: 'One entry for each group and topic that it reads, ordered by both.'
        omittedGroups:
          type: integer
          description: Groups that did not fit. They can be asked for one by one.
          format: int32
      description: '`GET /status/lag`: how far consumer groups are behind.'
    LagRequest:
      required:
        - channels
      type: object
      properties:
        channels:
          type: object
          additionalProperties:
            type: array
            items:
              type: integer
              format: int64
          description: 'By channel, the next LSNs that groups will read; 0 stands for the start.'
      description: '`POST /status/positions`: asks a leader for the lag at some positions.'
    LagResponse:
      required:
        - channels
      type: object
      properties:
        channels:
          type: object
          additionalProperties:
            type: array
            items:
              $ref: '#/components/schemas/ConsumerLag'
          description: 'By channel, the lag at each position. A channel that the node could not measure is left out.'
        logs:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/MeasuredLog'
          description: The same channels as they were measured.
      description: The response to a `LagRequest`.
    LastCommit:
      required:
        - producerId
        - txnId
      type: object
      properties:
        producerId:
          type: integer
          format: int64
        txnId:
          type: integer
          format: int64
      description: A producer's last commit marker in a partition.
    LastReplicated:
      required:
        - channel
        - timeTick
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        timeTick:
          type: integer
          description: The record's time tick in the source; 0 if there was no record.
          format: int64
        at:
          type: string
          description: When it was written in the source.
          format: date-time
        missing:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: Records that the source deleted before they could be sent; absent if the channel has everything up to that record.
        problem:
          type: string
          description: Why no last record is known; absent where one is.
        isUnused:
          type: boolean
          description: 'True if topics are mirrored, and only configurations have arrived here. The loss window leaves the channel out.'
      description: The last record that a channel replicated from its source.
    LeaderHint:
      required:
        - nodeId
        - endpoint
        - term
      type: object
      properties:
        nodeId:
          type: string
        endpoint:
          type: string
          format: uri
        term:
          type: integer
          format: int64
      description: 'A channel''s leader, as far as the responding node knows.'
    LeaderUsage:
      required:
        - partitions
        - sizeBytes
        - completeFromStep
        - messages
        - bytes
      type: object
      properties:
        partitions:
          type: integer
          description: How many of the channels it leads.
          format: int32
        sizeBytes:
          type: integer
          description: Their bytes in the storage account.
          format: int64
        completeFromStep:
          type: integer
          description: From this step on it has counted every write to them.
          format: int64
        messages:
          type: array
          items:
            type: integer
            format: int64
          description: In each step; empty if there were none.
        bytes:
          type: array
          items:
            type: integer
            format: int64
          description: Their bytes.
      description: Sums over one leader's partitions of a topic.
    LogEnd:
      required:
        - lsn
        - timeTick
        - epochs
      type: object
      properties:
        lsn:
          type: integer
          description: Its last LSN; 0 where it is empty.
          format: int64
        timeTick:
          type: integer
          description: The time tick of that record; 0 where there is none to compare.
          format: int64
        epochs:
          type: array
          items:
            $ref: '#/components/schemas/EpochStart'
          description: 'Its epochs, oldest first.'
      description: 'Where a partition''s log ends, and by which epochs it got there: enough to tell how far two logs are the same.'
    LoginView:
      required:
        - name
        - isSuperuser
        - clusterId
        - primary
        - secondaries
        - mirrored
      type: object
      properties:
        name:
          type: string
          description: 'The caller: a user''s name, `oid:ID` for a token, or `superuser` for the client secret.'
        isSuperuser:
          type: boolean
          description: No ACL applies to the caller.
        clusterId:
          type: string
          description: This cluster.
        primary:
          type: string
          description: The cluster that takes its writes. A detached cluster names itself.
        secondaries:
          type: array
          items:
            type: string
          description: The clusters that mirror this one.
        mirrored:
          type: array
          items:
            type: string
          description: Those of the query's topics that the pair's patterns match.
        lineage:
          type: string
          description: 'The same in both clusters of a pair, and in no other pair. Absent in a cluster that was never paired.'
          format: uuid
        isSuperseded:
          type: boolean
          description: The primary was promoted in this cluster's place.
        promotedFrom:
          type: string
          description: The cluster in whose place this one was promoted.
      description: '`GET /metadata/login`: who the caller is, and which cluster of a pair this is.'
    LsnRange:
      required:
        - firstLsn
        - lastLsn
      type: object
      properties:
        firstLsn:
          type: integer
          description: Its first LSN.
          format: int64
        lastLsn:
          type: integer
          description: Its last.
          format: int64
      description: A range of a log.
    MatchExcerpt:
      required:
        - before
        - text
        - after
      type: object
      properties:
        before:
          type: string
          description: The text before it.
        text:
          type: string
          description: The match.
        after:
          type: string
          description: The text after it.
        part:
          type: string
          description: '`key`, `value` or `header`.'
      description: 'Where `text` was found, with what surrounds it.'
    MeasuredLog:
      required:
        - endOffset
      type: object
      properties:
        endOffset:
          type: integer
          description: Kafka's high watermark.
          format: int64
        openTxnId:
          type: integer
          description: The transaction at which `read_committed` consumers stop.
          format: int64
      description: A partition at the moment at which its lag was measured.
    MemberSummary:
      required:
        - memberId
      type: object
      properties:
        memberId:
          type: string
        clientId:
          type: string
        host:
          type: string
        instanceId:
          type: string
        assignment:
          type: array
          items:
            $ref: '#/components/schemas/NamedPartitions'
          description: Only for consumers.
      description: A member. Its assignment is absent if it is not in the format of Kafka's consumers.
    MessageBody:
      type: object
      properties:
        payload:
          contentEncoding: base64
          type: string
          description: Up to 1 MiB. It may be a part of a larger buffer that is used again after the write.
        vchannel:
          type: string
          description: 'Its logical stream, of this channel.'
        key:
          type: string
          description: Its key.
      additionalProperties: false
      description: One message of a write.
    MessageHeader:
      required:
        - key
      type: object
      properties:
        key:
          type: string
        value:
          contentEncoding: base64
          type: string
      additionalProperties: false
      description: A header of a message. Several may have one key.
    MessagePage:
      required:
        - messages
        - nextOffset
        - startOffset
        - endOffset
      type: object
      properties:
        messages:
          type: array
          items:
            $ref: '#/components/schemas/TopicMessage'
          description: 'In the order of their offsets, which may leave some out.'
        nextOffset:
          type: integer
          description: Where the next read continues.
          format: int64
        startOffset:
          type: integer
          description: The first offset that is retained.
          format: int64
        endOffset:
          type: integer
          description: The last stable offset.
          format: int64
        remainingShift:
          type: integer
          description: 'The part of the shift that was not made, with its sign: the log ended, or the search reached its limit.'
          format: int32
        searchedFromOffset:
          type: integer
          description: Where a backward search stopped with too few messages. The offsets before it were not read.
          format: int64
        highWatermark:
          type: integer
          description: 'The end offset, if an open transaction holds messages back.'
          format: int64
      description: 'Messages of a partition, as a `read_committed` consumer gets them.'
    MessageText:
      required:
        - key
        - value
        - headers
      type: object
      properties:
        key:
          description: Its key.
          $ref: '#/components/schemas/PayloadText'
        value:
          description: Its value.
          $ref: '#/components/schemas/PayloadText'
        headers:
          type: array
          items:
            $ref: '#/components/schemas/PayloadText'
          description: The values of the first 50.
        match:
          description: Where the filter's text was found.
          $ref: '#/components/schemas/MatchExcerpt'
      description: A message as people read it.
    MetadataAnswer:
      required:
        - lsn
        - term
        - nodeId
        - isLeader
      type: object
      properties:
        lsn:
          type: integer
          description: The LSN of the returned state.
          format: int64
        term:
          type: integer
          description: 'The metadata leader''s term, as the responding node knows it.'
          format: int64
        nodeId:
          type: string
          description: Whose copy answered.
        isLeader:
          type: boolean
          description: Whether the leader responded.
        ageMs:
          type: integer
          description: 'Time since the replica was last known to be in sync; 0 at the leader, absent before the first sync.'
          format: int64
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicView'
          description: 'A page of topics, by name.'
        topic:
          description: One topic.
          $ref: '#/components/schemas/TopicView'
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/MetadataNodeView'
          description: 'A page of nodes, by id.'
        node:
          description: One node.
          $ref: '#/components/schemas/MetadataNodeView'
        groups:
          type: array
          items:
            $ref: '#/components/schemas/GroupView'
          description: 'A page of groups, by id.'
        group:
          description: One group.
          $ref: '#/components/schemas/GroupView'
        next:
          type: string
          description: The value of `after` for the next page; absent on the last page.
        defaults:
          description: 'With topics: what they get where they have no value of their own.'
          $ref: '#/components/schemas/TopicDefaults'
        broker:
          description: 'With a page of topics or group configs: the responding node''s settings.'
          $ref: '#/components/schemas/BrokerSettings'
        mirroredLsn:
          type: integer
          description: 'From the leader under RPO 0: the LSN that every secondary has.'
          format: int64
        syncTopics:
          description: 'From the leader, while only chosen topics have RPO 0: the same for those.'
          $ref: '#/components/schemas/SyncTopicsProgress'
        deletedTopics:
          type: array
          items:
            $ref: '#/components/schemas/DeletedTopicView'
          description: 'The topics that can be restored, in the order of their deletion.'
        groupConfigs:
          type: array
          items:
            $ref: '#/components/schemas/GroupConfig'
          description: 'Of the groups that were asked for, those that have configs.'
      description: 'The response to every metadata read. It has one of the six fields from topics to group, deletedTopics or groupConfigs.'
    MetadataCommand:
      oneOf:
        - $ref: '#/components/schemas/CreateTopic'
        - $ref: '#/components/schemas/DeleteTopic'
        - $ref: '#/components/schemas/UpdateTopicConfig'
        - $ref: '#/components/schemas/RegisterNode'
        - $ref: '#/components/schemas/UpdateNodeStatus'
        - $ref: '#/components/schemas/RemoveNode'
        - $ref: '#/components/schemas/AssignPartition'
        - $ref: '#/components/schemas/SetPartitionLeader'
        - $ref: '#/components/schemas/UpdateIsr'
        - $ref: '#/components/schemas/SetHighWatermark'
        - $ref: '#/components/schemas/CreateConsumerGroup'
        - $ref: '#/components/schemas/UpdateConsumerGroup'
        - $ref: '#/components/schemas/CommitOffset'
        - $ref: '#/components/schemas/DeleteConsumerGroup'
        - $ref: '#/components/schemas/SetGroupMembership'
        - $ref: '#/components/schemas/UpdateModernGroup'
        - $ref: '#/components/schemas/UpdateGroupConfig'
        - $ref: '#/components/schemas/GrowTopic'
        - $ref: '#/components/schemas/SetReplicationFactor'
        - $ref: '#/components/schemas/SetMirrorState'
        - $ref: '#/components/schemas/StageCommand'
        - $ref: '#/components/schemas/SetCut'
        - $ref: '#/components/schemas/MirrorTopic'
        - $ref: '#/components/schemas/RetireTopic'
        - $ref: '#/components/schemas/DropRetiredTopic'
        - $ref: '#/components/schemas/RestoreTopic'
        - $ref: '#/components/schemas/SoftDeleteTopic'
        - $ref: '#/components/schemas/RestoreMirroredTopic'
        - $ref: '#/components/schemas/ForgetDeletedTopic'
        - $ref: '#/components/schemas/PutRestore'
        - $ref: '#/components/schemas/ForgetRestore'
        - $ref: '#/components/schemas/HoldTopic'
        - $ref: '#/components/schemas/PutUser'
        - $ref: '#/components/schemas/DeleteUser'
        - $ref: '#/components/schemas/CreateAcls'
        - $ref: '#/components/schemas/DeleteAcls'
        - $ref: '#/components/schemas/PutTransactionalProducer'
        - $ref: '#/components/schemas/DeleteTransactionalProducer'
        - $ref: '#/components/schemas/PutTransaction'
        - $ref: '#/components/schemas/DecideTransaction'
        - $ref: '#/components/schemas/DeleteTransaction'
        - $ref: '#/components/schemas/SetTransactionReport'
        - $ref: '#/components/schemas/SetKnownTransactions'
      description: A metadata change. `type` identifies the command.
    MetadataCommandsRequest:
      type: object
      properties:
        commands:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/MetadataCommand'
          description: 1 to `MaxCommandsPerRequest`.
      additionalProperties: false
      description: '`POST /metadata/commands`: all or nothing, in order.'
    MetadataCommandsResponse:
      required:
        - firstLsn
        - lastLsn
        - term
        - nodeId
      type: object
      properties:
        firstLsn:
          type: integer
          description: LSN of the first.
          format: int64
        lastLsn:
          type: integer
          description: LSN of the last.
          format: int64
        term:
          type: integer
          description: The term that they were written at.
          format: int64
        nodeId:
          type: string
          description: The leader that wrote them.
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicView'
          description: The topics that they created; absent if there are none.
        unaware:
          type: array
          items:
            type: string
          description: The secondaries whose promotion would undo this removal.
        restores:
          type: array
          items:
            type: string
          description: 'The ids of the restores that `RestoreTopic` has made, in order; absent if there are none.'
      description: Commands that are durable.
    MetadataMemory:
      required:
        - snapshot
        - tick
      type: object
      properties:
        snapshot:
          contentEncoding: base64
          type: string
        tick:
          type: integer
          format: int64
      description: 'A node''s metadata as a `MetadataSnapshot`, and its last time tick. Empty if it has nothing newer.'
    MetadataMemoryRequest:
      required:
        - afterLsn
      type: object
      properties:
        afterLsn:
          type: integer
          format: int64
      description: '`POST /repair/metadata`: asks a node for the metadata in its memory, if that reaches beyond an LSN.'
    MetadataNodeView:
      required:
        - nodeId
        - endpoint
        - incarnation
        - capacity
        - status
      type: object
      properties:
        nodeId:
          type: string
        endpoint:
          type: string
          format: uri
        incarnation:
          type: integer
          format: int64
        zone:
          type: string
        capacity:
          type: integer
          format: int32
        status:
          enum:
            - live
            - draining
            - failed
          type: string
      description: A node.
    MetadataStatus:
      required:
        - nodeId
        - role
        - lsn
        - term
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        role:
          type: string
          description: leader or follower.
        lsn:
          type: integer
          description: The LSN of the node's replica.
          format: int64
        term:
          type: integer
          description: The term that the node knows.
          format: int64
        ageMs:
          type: integer
          description: 'Time since the replica was last known to be in sync; 0 at the leader, absent before the first sync.'
          format: int64
        hash:
          type: string
          description: 'Hash of the replica at exactly lsn, if requested. Absent while the nodes run different releases.'
        leader:
          description: 'The leader, as far as the node knows.'
          $ref: '#/components/schemas/LeaderHint'
        problem:
          type: string
          description: 'Why the replica is not advancing, if it is stuck.'
        recoveredMs:
          type: integer
          description: Duration of the replica's last rebuild from the log (ms); absent before the first.
          format: int64
        recoveredLsn:
          type: integer
          description: The replica's LSN after that rebuild.
          format: int64
      description: '`GET /metadata/status`: the answering node''s own.'
    MirrorBroker:
      required:
        - clusterId
        - brokerId
        - address
      type: object
      properties:
        clusterId:
          type: string
        brokerId:
          type: integer
          format: int32
        address:
          $ref: '#/components/schemas/KafkaAddress'
      description: Another cluster as a Kafka broker.
    MirrorCompareRequest:
      required:
        - topics
      type: object
      properties:
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicPositions'
        txnIds:
          type: array
          items:
            type: integer
            format: int64
          description: 'With one partition: Kafka transactions that are open at the common LSN, whose outcomes are wanted.'
      description: '`POST /mirror/compare`: asks how far the logs of another cluster are the same as these. It changes nothing.'
    MirrorCompareResponse:
      required:
        - commonLsns
      type: object
      properties:
        commonLsns:
          type: array
          items:
            type: integer
            format: int64
          description: 'For each partition in order: 0 where that cluster lacks it, null where the node does not lead it.'
        committed:
          type: array
          items:
            type: boolean
          description: 'For each transaction in order, whether it committed; null while it is open.'
      description: The response to it.
    MirrorCut:
      required:
        - at
        - isSynchronous
        - isOnlySecondary
      type: object
      properties:
        at:
          type: string
          description: 'The state was the primary''s latest at this time or later, by the secondary''s clock.'
          format: date-time
        isSynchronous:
          type: boolean
          description: The primary has promised to acknowledge nothing that this secondary lacks.
        isOnlySecondary:
          type: boolean
          description: No other cluster can be promoted from the same logs.
        scope:
          description: Null if it holds for every mirrored topic.
          $ref: '#/components/schemas/CutScope'
        wasSynchronous:
          type: boolean
          description: 'It was synchronous until it was kept across a restore, and the primary''s promise has held since.'
      description: 'A secondary''s groups and transactions are those of one state of the primary''s metadata, and it has every record that clients had written or read by then.'
    MirrorFetchRequest:
      required:
        - clusterId
        - epoch
        - topics
      type: object
      properties:
        clusterId:
          type: string
          description: The secondary.
        epoch:
          type: integer
          description: The epoch that its metadata has. It gets no records before that is the primary's.
          format: int64
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicPositions'
          description: The partitions.
        programVersion:
          type: string
          description: The version of the sending node.
        hasCut:
          type: boolean
          description: 'The secondary has a cut, or waits for its first. No partition''s start may overtake either.'
        ack:
          description: Set if the request only reports positions to an open stream. Its own response has no parts.
          $ref: '#/components/schemas/StreamAck'
      description: '`POST /mirror/fetch`: one node of a secondary asks one node of the primary for all partitions between the two. The request says where each log ends, so neither side stores a position. The response is a stream of frames, for up to a minute. A frame is the length of a JSON `MirrorFetchHead`, that JSON, and the batches of all its parts.'
    MirrorHealth:
      required:
        - role
        - leadsAny
        - leadsMetadata
      type: object
      properties:
        role:
          description: The cluster's role.
          $ref: '#/components/schemas/MirrorRoleView'
        leadsAny:
          type: boolean
          description: The node has a channel open.
        leadsMetadata:
          type: boolean
          description: It has the metadata open.
        lag:
          description: 'On a secondary, what the node fails to keep current; null if it keeps up.'
          $ref: '#/components/schemas/SecondaryLag'
        mayBeReplaced:
          type: boolean
          description: This primary still waits for a silent secondary that may promote itself.
        partialChannels:
          type: array
          items:
            type: string
          description: Partitions whose older records the secondary lacks.
        readReplicas:
          type: array
          items:
            $ref: '#/components/schemas/ReadReplica'
          description: 'On a primary, its secondaries. Null if it has none.'
      description: '`GET /mirror/health`: what a gateway needs from each node to decide if Kafka clients belong at another cluster.'
    MirrorLink:
      required:
        - clusterId
        - isConnected
        - isEqual
        - partitionsBehind
      type: object
      properties:
        clusterId:
          type: string
          description: The other cluster.
        isConnected:
          type: boolean
          description: 'Every partition and the metadata have been compared with it in the last seconds, and continue there.'
        isEqual:
          type: boolean
          description: 'Besides, the secondary has all of it durably, and no topic is still being added.'
        lagMs:
          type: integer
          description: 'The age of the oldest record that the secondary lacks, except in added topics; null if that is not known.'
          format: int64
        partitionsBehind:
          type: integer
          description: How many partitions are not known to be equal.
          format: int32
        partialPartitions:
          type: integer
          description: Partitions whose older records the secondary was attached without.
          format: int32
        cutAgeMs:
          type: integer
          description: 'The age of the secondary''s cut; null if it has none, or that is not known.'
          format: int64
        incompleteTopics:
          type: array
          items:
            type: string
          description: Topics that the secondary's cut does not cover yet.
        addedTopics:
          type: array
          items:
            type: string
          description: Those of them that new patterns have added. Any other holds the cut.
        timeoutAgeMs:
          type: integer
          description: The time since the secondary was last too slow for a write.
          format: int64
      description: 'Mirroring between this cluster and one other, over all partitions and the metadata.'
    MirrorMetadataRequest:
      required:
        - clusterId
        - topics
        - sinceLsn
      type: object
      properties:
        clusterId:
          type: string
          description: The secondary.
        topics:
          description: 'Its filter, which must be the primary''s.'
          $ref: '#/components/schemas/TopicFilter'
        sinceLsn:
          type: integer
          description: The `Lsn` that it has made durable; 0 asks for everything.
          format: int64
        waitMs:
          type: integer
          description: How long to wait while there is nothing new.
          format: int32
        programVersion:
          type: string
          description: The version of the sending node.
        cutLsn:
          type: integer
          description: 'As `SinceLsn`, for `Cut`.'
          format: int64
        hasNoGateway:
          type: boolean
          description: No gateway with a Kafka listener has polled the secondary lately.
        witnessUri:
          type: string
          description: The witness in the secondary's configuration.
        highestEpoch:
          type: integer
          description: The epoch from which the secondary's promotion would count.
          format: int64
        cut:
          description: The cut that it has.
          $ref: '#/components/schemas/MirrorCut'
        cutAgeMs:
          type: integer
          description: 'The age of that cut, as in `AgeMs`.'
          format: int64
        incompleteTopics:
          type: array
          items:
            type: string
          description: Topics that the secondary's cut does not cover yet.
        sinceTxnId:
          type: integer
          description: 'With incomplete topics, the first transaction that its cut may lack.'
          format: int64
      description: '`POST /mirror/metadata`: the metadata leader of a secondary asks that of the primary for `PortableMetadata`.'
    MirrorPeer:
      required:
        - clusterId
        - uri
      type: object
      properties:
        clusterId:
          type: string
          description: Its id.
        uri:
          type: string
          description: Its control plane.
        token:
          type: string
          description: Its replication secret.
        kafka:
          type: string
          description: Its Kafka listener.
        since:
          type: string
          description: See `Since`.
          format: date-time
      description: Another cluster of the configuration.
    MirrorProblem:
      required:
        - detail
        - reason
      type: object
      properties:
        detail:
          type: string
          description: 'The problem, as the status lists it.'
        reason:
          description: What programs decide by.
          $ref: '#/components/schemas/ErrorReason'
      description: 'A problem of a mirror status, with its reason.'
    MirrorRecordsRequest:
      required:
        - topic
        - origin
        - partition
        - fromLsn
        - through
      type: object
      properties:
        topic:
          type: string
        origin:
          $ref: '#/components/schemas/TopicOrigin'
        partition:
          type: integer
          format: int32
        fromLsn:
          type: integer
          format: int64
        through:
          $ref: '#/components/schemas/LogEnd'
      description: '`POST /mirror/records`: the same of another cluster, as far as its epochs agree with `Through`.'
    MirrorRoleView:
      required:
        - clusterId
        - kafkaClusterId
        - brokerId
        - primary
        - brokers
      type: object
      properties:
        clusterId:
          type: string
          description: The node's cluster.
        kafkaClusterId:
          type: string
          description: The cluster id for Kafka clients.
        brokerId:
          type: integer
          description: The cluster's broker id.
          format: int32
        primary:
          type: string
          description: The cluster that takes writes.
        brokers:
          type: array
          items:
            $ref: '#/components/schemas/MirrorBroker'
          description: The other clusters that have a Kafka address.
        topics:
          description: The mirrored topics; null where none are.
          $ref: '#/components/schemas/TopicFilter'
        isSuperseded:
          type: boolean
          description: 'The primary was promoted in this cluster''s place, so reads here would show a tail that the primary lacks.'
        isReadOnlyCopy:
          type: boolean
          description: 'The primary has detached this cluster as read-only, so its copies no longer change.'
        lostBrokers:
          type: array
          items:
            $ref: '#/components/schemas/MirrorBroker'
          description: 'The clusters that `Brokers` leaves out because they are probably down: the primary that this one has replaced, or a secondary that the witness lets it do without.'
        unreachableSecondaries:
          type: array
          items:
            type: string
          description: The secondaries that serve no Kafka clients. Only the metadata leader knows.
        awaitsAttach:
          type: boolean
          description: 'The cluster belongs to a pair and is not attached, which is why it is attaching.'
        hasLeftPair:
          type: boolean
          description: 'The cluster was replaced, or detached from its primary.'
        isAttaching:
          type: boolean
          description: 'The node cannot yet tell the broker ids or the primary. A new secondary has no metadata from its primary yet. A node that has started or resumed has not loaded the metadata, or cannot yet tell whether its cluster was replaced.'
        promotedFrom:
          type: string
          description: See `From`.
        promotionBroadcastId:
          type: integer
          description: See `BroadcastId`.
          format: int64
        promotionAuthor:
          type: string
          description: See `Author`.
        epoch:
          type: integer
          description: See `Epoch`.
          format: int64
        knownEpoch:
          type: integer
          description: The highest epoch of any cluster that it has recorded.
          format: int64
        secondaries:
          type: array
          items:
            type: string
          description: The clusters that its configuration makes its secondaries.
        lineage:
          type: string
          description: See `Lineage`.
          format: uuid
        syncPatterns:
          type: array
          items:
            type: string
          description: 'The topics that wait for the secondaries, while others do not.'
        isPaced:
          type: boolean
          description: The node paces its writes.
        leaseMs:
          type: integer
          description: 'From a secondary: if it is promoted, it accepts no write for so long.'
          format: int32
      description: '`GET /metadata/role` and `GET /mirror/role`: where Kafka clients belong, as one node knows it. A promoted cluster sends its own with `POST /mirror/role` to a former primary that has not heard of the promotion.'
    MirrorRoute:
      required:
        - nodes
        - metadataLeader
        - topics
      type: object
      properties:
        nodes:
          type: array
          items:
            type: string
            format: uri
          description: The live nodes.
        metadataLeader:
          type: integer
          description: 'An index into `Nodes`, or −1.'
          format: int32
        topics:
          type: object
          additionalProperties:
            type: array
            items:
              type: integer
              format: int32
          description: 'For each topic and partition the index of its leader, or −1.'
        programVersion:
          type: string
          description: The version of the sending node; null until it has joined its cluster.
      description: '`GET /mirror/route`: who leads what, by topic, since channel names may differ between clusters.'
    MirrorState:
      required:
        - lineage
        - kafkaClusterId
        - slots
        - topics
      type: object
      properties:
        lineage:
          type: string
          description: 'Drawn by the first primary. A cluster that is deployed anew under an old id draws another, so its empty metadata deletes nothing.'
          format: uuid
        kafkaClusterId:
          type: string
          description: 'The cluster id for Kafka clients: that of the first primary. A detached cluster takes a new one.'
        slots:
          type: array
          items:
            type: string
          description: 'The clusters that have taken part. A cluster''s index is its Kafka broker id minus 1, and the remainder of every epoch that it begins. So two secondaries that are promoted without knowing of each other begin different epochs.'
        topics:
          description: The filter under which the state was last written.
          $ref: '#/components/schemas/TopicFilter'
        epoch:
          type: integer
          description: Rises whenever a cluster becomes primary without a switchover.
          format: int64
        highestEpoch:
          type: integer
          description: 'The highest epoch that this cluster has known. It is above `Epoch` in both clusters once one that was detached follows its primary again, and in a secondary whose primary has begun an epoch without it.'
          format: int64
        baseEpoch:
          type: integer
          description: 'The epoch that new topics count from, and so begin without a gap. It catches up once the promoted cluster has a secondary again. Until then a new topic may be one that was lost with the old primary, and consumers may hold offsets of that.'
          format: int64
        source:
          type: string
          description: The cluster that the topics are copies from; null where they are this cluster's to write.
        version:
          type: integer
          description: 'With a source, the configuration version when it was written. Else `PrimarySince`.'
          format: int64
        sync:
          description: 'The state of RPO 0. Null until a primary has a secondary, and in a state that 0.3.0 has stored.'
          $ref: '#/components/schemas/SyncState'
        syncTopics:
          description: The topics that have RPO 0 by themselves; null for none.
          $ref: '#/components/schemas/SyncTopics'
        added:
          description: The topics that do not have the pair's guarantees yet; null for none.
          $ref: '#/components/schemas/AddedTopics'
        promotion:
          description: 'How the epoch began. Null in epoch 0, and after a promotion without a cut.'
          $ref: '#/components/schemas/EpochPromotion'
        unmarkedTxnIds:
          type: array
          items:
            type: integer
            format: int64
          description: This cluster's `UnmarkedCommits`; null for none. They change only with the epoch.
      description: 'What the metadata log holds about mirroring. The metadata leader is its only writer, and makes it follow the `PairRole`. Clients may write only while the two agree (`MirrorAccess`). role state the metadata leader writes a crash before that leaves secondary of S any S''s state, with Source = S partitions that fetch nothing yet primary after a switchover Source = S Source = null, the same epoch writes that wait; the next leader does it primary by force, or dropped Source = S or old Source = null, the next epoch the same replaced, and primary again old an epoch above the successor''s the same'
    MirrorStatus:
      required:
        - epoch
        - takesWrites
        - topicCount
        - partitionCount
        - excludedCount
        - links
        - problems
      type: object
      properties:
        topics:
          description: The mirrored topics; null where none are.
          $ref: '#/components/schemas/TopicFilter'
        epoch:
          type: integer
          description: The cluster's epoch.
          format: int64
        takesWrites:
          type: boolean
          description: Whether clients can write to the mirrored topics here.
        topicCount:
          type: integer
          description: How many topics are mirrored.
          format: int32
        partitionCount:
          type: integer
          description: How many partitions they have.
          format: int32
        excludedCount:
          type: integer
          description: How many topics the filter leaves out.
          format: int32
        links:
          type: array
          items:
            $ref: '#/components/schemas/MirrorLink'
          description: 'On a primary one for each secondary, on a secondary one for the primary.'
        problems:
          type: array
          items:
            type: string
          description: 'Everything that is not being mirrored, or that could not be checked. Empty where all is.'
        reasons:
          type: array
          items:
            $ref: '#/components/schemas/MirrorProblem'
          description: The problems that have a reason for programs; null if none has.
        excluded:
          type: array
          items:
            type: string
          description: This cluster's topics that the filter leaves out; null if there is none.
        maxLagMs:
          type: integer
          description: See `MaxLagMs`.
          format: int64
        sync:
          enum:
            - 'off'
            - 'on'
            - ending
            - unconfirmed
            - unlisted
          type: string
          description: What the primary has promised about RPO 0.
        syncTopics:
          description: The topics that have RPO 0 by themselves; null if none is chosen.
          $ref: '#/components/schemas/SyncTopicsStatus'
        schemasRisk:
          enum:
            - safe
            - asynchronous
            - unconfirmed
            - partialHistory
            - notMirrored
            - noSecondary
          type: string
          description: 'Present if a `_schemas` topic is not mirrored, or has no RPO 0.'
        witness:
          description: 'The pair''s witness; null without one. Its problem is not among `Problems`, since mirroring goes on.'
          $ref: '#/components/schemas/WitnessStatus'
        awaitsPeer:
          type: boolean
          description: 'This primary was down, and waits for its secondaries, the witness or an operator.'
        supersededBy:
          type: string
          description: The cluster that was promoted in this one's place.
        unsentChannels:
          type: array
          items:
            type: string
          description: 'On a primary: channels without a topic that no leader replicates. A secondary learns of them only here.'
        transactions:
          description: 'On a primary: what the last forced promotion did with Kafka transactions.'
          $ref: '#/components/schemas/TransactionReport'
        cut:
          description: 'The cut of a secondary, or of a promoted cluster.'
          $ref: '#/components/schemas/CutStatus'
        importing:
          type: array
          items:
            type: string
          description: The mirrored topics whose import a promotion would end.
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionMirror'
          description: Every mirrored partition; only where asked for.
      description: '`GET /api/mirror`: how far a cluster''s topics are mirrored. The metadata leader makes it from one call to each node, so nothing in it is older than the request.'
    MirrorTopic:
      required:
        - type
        - topic
      type: object
      properties:
        type:
          const: MirrorTopic
        topic:
          description: 'The topic as the primary has it. The copy gets its generation, and so its channel names, where those are free.'
          $ref: '#/components/schemas/PortableTopic'
      additionalProperties: false
      description: 'Creates the copy of a primary''s topic. An existing topic of the name becomes the copy, and keeps its channels.'
    MissingRecords:
      required:
        - source
        - target
        - ranges
      type: object
      properties:
        source:
          type: string
          description: The cluster whose log had them.
        target:
          type: string
          description: The cluster that lacks them.
        ranges:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: Where they were in the source's log.
      description: 'Records of a channel that another cluster will never receive, because they were deleted before they could be sent.'
    ModernGroupChange:
      required:
        - epoch
        - assignor
      type: object
      properties:
        epoch:
          type: integer
          description: The group's epoch afterwards.
          format: int32
        assignor:
          type: string
          description: Its assignor afterwards.
        members:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/ModernMember'
          description: See `Members`.
        targets:
          type: object
          additionalProperties:
            type: array
            items:
              $ref: '#/components/schemas/TopicAssignment'
          description: See `Targets`.
        subscriptions:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/Subscription'
          description: See `Subscriptions`.
        topics:
          type: object
          additionalProperties:
            type: string
          description: See `Topics`.
      additionalProperties: false
      description: 'The entries of a group that are new or changed. A null value removes the entry. This is its form in the log, on the way to a secondary and, counted from the empty group, in a snapshot.'
    ModernMember:
      required:
        - clientId
        - clientHost
        - subscription
        - rebalanceTimeoutMs
      type: object
      properties:
        clientId:
          type: string
          description: Its client id when it joined.
        clientHost:
          type: string
          description: Its address when it joined.
        subscription:
          type: string
          description: Its key in `Subscriptions`.
        rebalanceTimeoutMs:
          type: integer
          description: How long it may take to revoke partitions.
          format: int32
        instanceId:
          type: string
          description: The instance id of a static member.
        rackId:
          type: string
          description: Its rack. It is only shown.
        assignor:
          type: string
          description: The assignor that it prefers.
        classic:
          description: Set if it uses the classic protocol.
          $ref: '#/components/schemas/ClassicMember'
        epoch:
          type: integer
          description: The group's epoch when it last gained or released partitions; −2 while it is away.
          format: int32
        previousEpoch:
          type: integer
          description: The epoch that it sent before that. It sends it again if the response was lost.
          format: int32
        assigned:
          type: array
          items:
            $ref: '#/components/schemas/TopicAssignment'
          description: The partitions that it may use.
        revoking:
          type: array
          items:
            $ref: '#/components/schemas/TopicAssignment'
          description: 'The partitions that it was told to give up, and still owns.'
      additionalProperties: false
      description: A member of a `ModernGroup`.
    MoveChannelRequest:
      type: object
      properties:
        to:
          type: string
          description: The new leader.
      additionalProperties: false
      description: '`POST /api/channels/{name}/move`.'
    NamedPartitions:
      required:
        - topic
        - partitions
      type: object
      properties:
        topic:
          type: string
        partitions:
          type: array
          items:
            type: integer
            format: int32
      description: 'Some partitions of one topic, by its Kafka name.'
    NamedRight:
      required:
        - operation
        - resource
        - name
      type: object
      properties:
        operation:
          enum:
            - all
            - read
            - write
            - create
            - delete
            - alter
            - describe
            - clusterAction
            - describeConfigs
            - alterConfigs
            - idempotentWrite
          type: string
          description: The operation.
        resource:
          enum:
            - topic
            - group
            - cluster
            - transactionalId
          type: string
          description: The kind of resource.
        name:
          type: string
          description: Its Kafka name. The cluster is `kafka-cluster`.
      additionalProperties: false
      description: An operation on one resource.
    NewMessage:
      type: object
      properties:
        value:
          contentEncoding: base64
          type: string
          description: 'Absent for null, which deletes the key in a compacted topic.'
        key:
          contentEncoding: base64
          type: string
          description: Null by default.
        headers:
          type: array
          items:
            $ref: '#/components/schemas/MessageHeader'
          description: None by default.
        timestamp:
          type: string
          description: The gateway's time by default.
          format: date-time
      additionalProperties: false
      description: A message to produce.
    NodeBalance:
      required:
        - nodeId
        - leads
        - copies
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        leads:
          description: How many channels it leads.
          $ref: '#/components/schemas/BeforeAndAfter'
        copies:
          description: 'How many replicas of replicated channels it has, including those that it leads.'
          $ref: '#/components/schemas/BeforeAndAfter'
      description: A node's load before and after a rebalance.
    NodeFailedAccepted:
      required:
        - eventId
      type: object
      properties:
        eventId:
          type: string
          description: The id of the queued event. A report with the same id changes nothing.
      description: A queued failure report.
    NodeFailedRequest:
      required:
        - reason
      type: object
      properties:
        reason:
          maxLength: 1000
          minLength: 1
          type: string
          description: 'What was observed, 1 to 1000 characters.'
        observedBy:
          maxLength: 200
          type: string
          description: Who observed it.
        eventId:
          type: string
          description: The report's id. A report with the same id changes nothing.
        incarnation:
          type: integer
          description: 'The failed incarnation, if the reporter knows it.'
          format: int64
        leaderships:
          maxItems: 200
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/ChannelAtTerm'
          description: 'The channels that a live node cannot lead, each with its term; absent if the node itself is down.'
        traceparent:
          type: string
          description: 'The span that the failover belongs below, as W3C has it. Proxies change the header of that name.'
      description: '`POST /api/nodes/{nodeId}/failed`.'
    NodeHealth:
      required:
        - status
        - nodeId
        - clusterId
        - incarnation
        - channelsLed
        - instance
      type: object
      properties:
        status:
          type: string
          description: ok while the process serves.
        nodeId:
          type: string
          description: Who it is.
        clusterId:
          type: string
          description: Its cluster.
        incarnation:
          type: integer
          description: 'The incarnation assigned by the control plane; 0 until the node has joined. A node serves without the control plane, so 0 is not unhealthy.'
          format: int64
        channelsLed:
          type: integer
          description: How many channels it leads.
          format: int32
        instance:
          type: string
          description: A random id chosen at process start. It tells the caller which of two processes with the same node id responded.
        programVersion:
          type: string
          description: Its version. Absent before 0.11.0.
      description: A node's health.
    NodeLoad:
      required:
        - bytesPerSecond
        - cores
      type: object
      properties:
        bytesPerSecond:
          type: integer
          description: 'What it has written to its journal, averaged over about a minute.'
          format: int64
        cores:
          type: integer
          description: The processors that it may use.
          format: int32
        writesPerSecond:
          type: number
          description: 'Blocks written to its journal, averaged over a few seconds.'
          format: double
      description: 'How much a node writes, by its last heartbeat. Absent as it joins or leaves.'
    NodeMirrorStatus:
      required:
        - version
        - channels
      type: object
      properties:
        version:
          type: integer
          description: The configuration version that it had heard before it looked.
          format: int64
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelMirrorStatus'
          description: 'Its mirrored partitions, the metadata, and channels without a topic that replicate.'
        awaitsPeer:
          type: boolean
          description: See `AwaitsPeer`.
      description: '`GET /mirror/node`: what one node knows of the channels that it leads.'
    NodeProbeRequest:
      required:
        - peer
      type: object
      properties:
        peer:
          description: 'The other cluster, as the configuration names it.'
          $ref: '#/components/schemas/MirrorPeer'
        hasWitness:
          type: boolean
          description: The node also sends a report for the witness to each queue.
          default: false
      description: '`POST /mirror/probe`: has a node try what a change of roles would need.'
    NodeProbeResult:
      required:
        - nodeId
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        isOutdated:
          type: boolean
          description: Always false. It is a released field.
        failure:
          type: string
          description: Why the control plane got no result from it.
        peerProblem:
          type: string
          description: 'Why it cannot call the control plane of the other cluster, or one of its nodes.'
        isTokenRejected:
          type: boolean
          description: That problem is a 401 for the token in the configuration.
        reportProblem:
          type: string
          description: Why it cannot send reports for the witness.
        oidc:
          description: Which access tokens it accepts.
          $ref: '#/components/schemas/OidcSummary'
      description: What one node has found.
    NodeSalvage:
      required:
        - checked
        - channels
      type: object
      properties:
        checked:
          type: array
          items:
            type: string
          description: The channels that the node has looked at.
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelSalvage'
          description: 'Those of them that have such records, or may have.'
      description: '`GET /mirror/salvage`: what only this cluster has of the partitions that one node leads.'
    NodeStatus:
      required:
        - nodeId
        - state
        - leads
        - copies
      type: object
      properties:
        nodeId:
          type: string
          description: Its id.
        state:
          enum:
            - live
            - draining
            - failed
          type: string
          description: Whether it may lead.
        silentMs:
          type: integer
          description: Time since its last heartbeat; absent before the first.
          format: int64
        leads:
          type: integer
          description: How many channels it leads.
          format: int32
        copies:
          type: integer
          description: How many other channels it has a replica of.
          format: int32
        zone:
          type: string
          description: 'Its failure domain, if it has one.'
      description: A node.
    NodeUndrained:
      required:
        - nodeId
        - changed
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        changed:
          type: boolean
          description: Whether it was drained before.
      description: '200 of `DELETE /api/nodes/{nodeId}/drain`.'
    NodeView:
      required:
        - nodeId
        - endpoint
        - incarnation
        - failed
        - capacity
      type: object
      properties:
        nodeId:
          type: string
        endpoint:
          type: string
          format: uri
        incarnation:
          type: integer
          format: int64
        failed:
          type: boolean
        zone:
          type: string
        capacity:
          type: integer
          format: int32
        lastHeartbeat:
          type: string
          format: date-time
        draining:
          type: boolean
        programVersion:
          type: string
          description: The version in its last heartbeat. Absent as it joins or leaves.
        load:
          $ref: '#/components/schemas/NodeLoad'
      description: A node of a topology.
    OffsetReset:
      required:
        - topic
        - partition
        - offset
      type: object
      properties:
        topic:
          type: string
          description: Its Kafka name.
        partition:
          type: integer
          description: The partition.
          format: int32
        offset:
          type: integer
          description: Kafka's offset of the next message to read.
          format: int64
        ifOffset:
          type: integer
          description: Applies only if this is the committed offset; -1 for none.
          format: int64
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
        metadata:
          type: string
          description: The consumer's text to store with the offset.
        delete:
          type: boolean
          description: 'Deletes this offset, given as -1.'
          default: false
      additionalProperties: false
      description: The new offset in one partition.
    OffsetResetRequest:
      required:
        - group
        - offsets
      type: object
      properties:
        group:
          type: string
          description: Its Kafka name. It is created if it does not exist.
        offsets:
          maxItems: 20000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/OffsetReset'
          description: The new offsets. One that is rejected rejects all.
        dryRun:
          type: boolean
          description: 'Makes every check, and returns the resulting lag instead of writing.'
          default: false
        delete:
          type: boolean
          description: 'Deletes the offsets, given as -1. Members may subscribe to other topics.'
          default: false
      additionalProperties: false
      description: '`POST /metadata/reset-offsets`: sets offsets of a group that has no members.'
    OffsetResetResponse:
      type: object
      properties:
        lag:
          type: array
          items:
            $ref: '#/components/schemas/TopicLag'
          description: 'For a dry run: the lag on the named topics.'
      description: Its 200.
    OffsetsAnswer:
      required:
        - channels
      type: object
      properties:
        channels:
          type: array
          items:
            $ref: '#/components/schemas/FoundOffset'
          description: 'As asked for, in that order.'
      description: 200 of `POST /channels/offsets`.
    OffsetsRequest:
      type: object
      properties:
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelTime'
          description: 'The channels, as many as of a `FetchRequest`.'
        isolation:
          enum:
            - committed
            - all
          type: string
          description: What is visible.
        byAppendTime:
          type: boolean
          description: 'Finds about where the appends since each time begin, and their `sizeBytes`.'
      additionalProperties: false
      description: '`POST /channels/offsets`: where messages of a time begin.'
    OidcSummary:
      required:
        - digest
        - hasKeys
      type: object
      properties:
        digest:
          type: string
          description: 'Equal where issuers, audiences, claims and superusers mean the same. `off` without an issuer.'
        hasKeys:
          type: boolean
          description: It has fetched the signing keys of the issuer.
      description: Which access tokens a program accepts.
    OpenChannelRequest:
      required:
        - term
      type: object
      properties:
        term:
          type: integer
          description: The term to lead at; above every term that this node or the log has seen.
          format: int64
        replicas:
          type: array
          items:
            type: string
          description: Node ids of the followers.
      description: '`POST /channels/{ch}/open`: control plane only.'
    OpenChannelsRequest:
      required:
        - channels
      type: object
      properties:
        channels:
          maxItems: 20000
          type: array
          items:
            $ref: '#/components/schemas/ChannelAtTerm'
          description: The channels with their terms.
      description: '`POST /channels/open`: control plane only. What the node leads now, as far as it may not know; answered 202 at once, and opened behind the answer. A channel at a term that the node has seen is left as it is, so the same again, or late, changes nothing. One call, however many channels.'
    OpenChannelsResponse:
      required:
        - news
      type: object
      properties:
        news:
          type: integer
          description: 'How many channels the node opens now, because it had not seen them at these terms and was not about to open them.'
          format: int32
      description: 202 of `POST /channels/open`.
    OpenTransaction:
      required:
        - txnId
        - producerId
        - firstLsn
        - lastLsn
      type: object
      properties:
        txnId:
          type: integer
          format: int64
        producerId:
          type: integer
          format: int64
        firstLsn:
          type: integer
          format: int64
        lastLsn:
          type: integer
          format: int64
      description: 'A Kafka transaction that is open in a partition, and where its records begin and end.'
    Operation:
      required:
        - id
        - kind
        - status
        - attempt
        - startedAt
        - steps
      type: object
      properties:
        id:
          type: string
          description: Its id.
        kind:
          type: string
          description: The orchestration's name.
        status:
          enum:
            - running
            - succeeded
            - failed
            - terminated
          type: string
          description: How it stands.
        attempt:
          type: integer
          description: 'The current attempt; instance ids are {id}-{attempt}.'
          format: int32
        startedAt:
          type: string
          description: When it was requested (UTC).
          format: date-time
        finishedAt:
          type: string
          description: When it ended (UTC).
          format: date-time
        steps:
          type: array
          items:
            $ref: '#/components/schemas/OperationStep'
          description: Its steps so far.
        error:
          description: 'Why it failed; while it runs, why the last attempt failed.'
          $ref: '#/components/schemas/Problem'
        by:
          type: string
          description: 'The verified principal that requested it. What the caller says of itself follows as `(client: …)`.'
        reason:
          type: string
          description: 'Why, if they said so.'
        result:
          description: 'Of a change of the replicate configuration that has succeeded: what its request is answered with, a promotion''s report included.'
          $ref: '#/components/schemas/UpdateReplicateConfigurationResponse'
      description: '`GET /api/operations/{id}`: the record that outlives any orchestration instance.'
    OperationAccepted:
      required:
        - operationId
        - statusUrl
      type: object
      properties:
        operationId:
          type: string
        statusUrl:
          type: string
          format: uri
      description: The 202 response for an operation that continues in the background.
    OperationStep:
      required:
        - name
        - at
      type: object
      properties:
        name:
          type: string
          description: 'The same name in code, API, timeline and docs.'
        at:
          type: string
          description: When it began (UTC).
          format: date-time
        detail:
          type: string
          description: What it is doing or did.
      description: 'One step of an operation, recorded before it starts.'
    OutageRequest:
      required:
        - ms
      type: object
      properties:
        ms:
          type: integer
          description: For how long it is as if gone.
          format: int32
      additionalProperties: false
      description: '`POST /outage` of a node: the control plane only.'
    PairProbeView:
      required:
        - nodes
      type: object
      properties:
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/NodeProbeResult'
          description: The result of each live node.
        failbackProblem:
          type: string
          description: 'With a witness: why this cluster would reject the update that follows a promotion.'
      description: '`POST /api/mirror/probe`: what one cluster of a pair has checked for the region drill.'
    ParsedTime:
      required:
        - at
        - isFuture
        - lacksDay
        - lacksZone
      type: object
      properties:
        at:
          type: string
          description: The moment.
          format: date-time
        isFuture:
          type: boolean
          description: It is after the gateway's present.
        lacksDay:
          type: boolean
          description: 'A time of day, which was taken for today''s.'
        lacksZone:
          type: boolean
          description: 'It was read at `utcOffsetMinutes`. On its date, the caller''s zone may have another.'
      description: The response of `GET /status/time`.
    PartitionHistory:
      required:
        - topic
        - origin
        - baseEpoch
        - partition
        - end
        - lastMessageLsn
      type: object
      properties:
        topic:
          type: string
          description: 'The topic, as Kafka clients call it.'
        origin:
          description: The topic's identity.
          $ref: '#/components/schemas/TopicOrigin'
        baseEpoch:
          type: integer
          description: See `BaseEpoch`.
          format: int64
        partition:
          type: integer
          description: The partition.
          format: int32
        end:
          description: The end of its log.
          $ref: '#/components/schemas/LogEnd'
        lastMessageLsn:
          type: integer
          description: 'Its last message that is not aborted, or 0. The end of the log if that was not searched.'
          format: int64
      description: Where one mirrored partition ends.
    PartitionKey:
      type: object
      properties:
        topic:
          type: string
        partition:
          type: integer
          format: int32
      description: 'A partition by its topic''s name in the metadata, which all clusters share.'
    PartitionLag:
      required:
        - partition
      type: object
      properties:
        partition:
          type: integer
          description: The partition.
          format: int32
        lag:
          description: Absent if unknown.
          $ref: '#/components/schemas/ConsumerLag'
        committed:
          description: The commit from which the lag was measured.
          $ref: '#/components/schemas/GroupOffsetView'
        endOffset:
          type: integer
          description: The lag was measured from `committed` to here.
          format: int64
      description: A group's lag on a partition.
    PartitionMirror:
      required:
        - topic
        - partition
        - knownMissing
        - openTransactions
      type: object
      properties:
        topic:
          type: string
          description: 'The topic, as Kafka clients call it.'
        partition:
          type: integer
          description: The partition.
          format: int32
        nextOffset:
          type: integer
          description: The first offset that did not arrive from the primary; null where the partition's leader did not respond.
          format: int64
        completeAt:
          type: string
          description: When the partition last had everything that the primary had. Whatever the primary acknowledged later may be missing; how much that is only the primary knows. Null where not even the time is known.
          format: date-time
        knownMissing:
          type: integer
          description: 'Offsets that the primary is known to have had beyond these: a lower bound of the loss.'
          format: int64
        openTransactions:
          type: integer
          description: 'Transactions of the HTTP API that a promotion rolls back, or has.'
          format: int32
        setAside:
          type: integer
          description: 'The last offsets before `NextOffset` that the cut voids, or has voided.'
          format: int64
        channel:
          type: string
          description: Only on a primary with secondaries.
        secondaries:
          type: array
          items:
            $ref: '#/components/schemas/ChannelLink'
          description: 'Only on a primary. It says how far each secondary has it, where the partition''s leader responded.'
      description: One mirrored partition. After a forced promotion it tells what the partition may have lost.
    PartitionPosition:
      required:
        - partition
        - end
        - durableLsn
        - startLsn
      type: object
      properties:
        partition:
          type: integer
          description: Its number.
          format: int32
        end:
          description: 'The end of its log, including what is being written.'
          $ref: '#/components/schemas/LogEnd'
        durableLsn:
          type: integer
          description: How far the log is durable.
          format: int64
        startLsn:
          type: integer
          description: Where it begins for readers.
          format: int64
        compactedLsn:
          type: integer
          description: 'Records through it may have replaced earlier ones, so they cannot be voided.'
          format: int64
        removedTombstoneLsn:
          type: integer
          description: The last tombstone that the log lacks. It has no value that such a tombstone deleted.
          format: int64
        isPartial:
          type: boolean
          description: The cluster was attached without the records below its start.
        cut:
          description: Null if a promotion would void nothing.
          $ref: '#/components/schemas/CutBounds'
      description: Where a partition is at the cluster that asks.
    PartitionSummary:
      required:
        - partition
        - replicas
        - inSyncReplicas
      type: object
      properties:
        partition:
          type: integer
          format: int32
        leader:
          type: string
        replicas:
          type: array
          items:
            type: string
          description: With the leader.
        inSyncReplicas:
          type: array
          items:
            type: string
        startOffset:
          type: integer
          format: int64
        endOffset:
          type: integer
          format: int64
        sizeBytes:
          type: integer
          format: int64
      description: 'A partition as Kafka describes it: the leader is one of its replicas. What its leader has not told is absent.'
    PartitionTransactions:
      required:
        - mirroredLsn
      type: object
      properties:
        mirroredLsn:
          type: integer
          description: The last LSN before the cluster's epoch.
          format: int64
        open:
          type: array
          items:
            $ref: '#/components/schemas/OpenTransaction'
          description: The transactions that are open.
        lastCommits:
          type: array
          items:
            $ref: '#/components/schemas/LastCommit'
          description: Each producer's last commit marker.
        markedTxnIds:
          type: array
          items:
            type: integer
            format: int64
          description: 'The transaction of each producer''s last marker, commit or abort.'
        setAside:
          type: integer
          description: How many LSNs the promotion has voided.
          format: int64
      description: What one partition has of Kafka transactions.
    PartitionView:
      required:
        - partition
        - channel
        - term
        - replicas
        - isr
        - highWatermark
      type: object
      properties:
        partition:
          type: integer
          description: 'Its number, from 0.'
          format: int32
        channel:
          type: string
          description: 'Its channel, which may not exist yet while the term is 0.'
        leader:
          type: string
          description: Its leader; absent while it has none.
        term:
          type: integer
          description: The leader's term; 0 before the first leader.
          format: int64
        replicas:
          type: array
          items:
            type: string
          description: 'The nodes that keep a replica, including the leader.'
        isr:
          type: array
          items:
            type: string
          description: Those in sync.
        highWatermark:
          type: integer
          description: 'Last LSN that can be read, as far as reported.'
          format: int64
      description: A partition of a topic.
    PartitionsRequest:
      required:
        - channels
      type: object
      properties:
        channels:
          type: array
          items:
            type: string
          description: The partitions.
        txnId:
          type: integer
          description: A transaction to report on; 0 for none.
          format: int64
        producerId:
          type: integer
          description: Its producer.
          format: int64
        commit:
          type: boolean
          description: 'Writes its marker first: true for a commit, false for an abort.'
        sinceTxnId:
          type: integer
          description: 'After a promotion: writes the gap, and lists what is open and the markers from this id on.'
          format: int64
      description: With `commit` it first writes the marker of `txnId`.
    PartitionsResponse:
      required:
        - partitions
        - errors
      type: object
      properties:
        partitions:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/PartitionTransactions'
        errors:
          type: object
          additionalProperties:
            type: string
      description: 'The response, by channel. A partition that could not be served is in `Errors`.'
    PastDecisions:
      required:
        - knownId
        - uncommitted
        - committing
        - undecidedRecords
      type: object
      properties:
        knownId:
          type: integer
          description: Later transactions had not begun.
          format: int64
        uncommitted:
          type: array
          items:
            type: integer
            format: int64
          description: Those that were open or aborting.
        committing:
          type: array
          items:
            type: integer
            format: int64
          description: 'Those that were committed, and perhaps without a marker.'
        undecidedRecords:
          type: integer
          description: 'The records before the copy''s end whose transactions were open, and which it leaves out.'
          format: int64
      description: 'What the coordinator had decided at a time, for one partition.'
    PastOffset:
      required:
        - partition
        - offset
      type: object
      properties:
        partition:
          type: integer
          description: The partition.
          format: int32
        offset:
          type: integer
          description: Kafka's offset. It may be outside the log by now.
          format: int64
        metadata:
          type: string
          description: The consumer's text.
        committedAt:
          type: string
          description: 'Absent if the group returns to the log''s start, for lack of a commit.'
          format: date-time
        beganAt:
          type: integer
          description: 'Without a commit: the offset at which the group seemed to have begun, if that is known.'
          format: int64
      description: A group's earlier position in one partition. It may be outside the log by now.
    PastOffsetsRequest:
      required:
        - group
        - at
      type: object
      properties:
        group:
          type: string
          description: Its Kafka name. It need not exist any more.
        at:
          type: string
          description: The time.
          format: date-time
      additionalProperties: false
      description: '`POST /metadata/past-offsets`: reads what a group had committed at a time.'
    PastOffsetsResponse:
      type: object
      properties:
        topics:
          type: array
          items:
            $ref: '#/components/schemas/PastTopicOffsets'
          description: 'If absent, repeat the request. Null while the history is being read: repeat the request.'
        mirroredFrom:
          type: string
          description: 'The primary, if this cluster was a secondary then. The offsets are those that had arrived.'
        hidesOffsets:
          type: boolean
          description: Topics that the caller may not describe are left out.
      description: Its 200.
    PastPartition:
      required:
        - channel
        - at
        - startOffset
        - endOffset
        - bytes
        - currentStartOffset
        - currentEndOffset
        - voids
      type: object
      properties:
        channel:
          type: string
          description: Its channel.
        at:
          type: string
          description: The time.
          format: date-time
        startOffset:
          type: integer
          description: Its start then.
          format: int64
        endOffset:
          type: integer
          description: Where the copy ends.
          format: int64
        bytes:
          type: integer
          description: The approximate size of those offsets.
          format: int64
        currentStartOffset:
          type: integer
          description: Its start now.
          format: int64
        currentEndOffset:
          type: integer
          description: The end of its log now.
          format: int64
        voids:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: The tails that promotions have lost. They are not restored.
        gaps:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: They stay gaps in the copy.
        transactions:
          description: Only plans of releases before 0.11.0 can lack it.
          $ref: '#/components/schemas/PastTransactions'
      description: A partition as it was at a time.
    PastTopicOffsets:
      required:
        - topic
        - offsets
      type: object
      properties:
        topic:
          type: string
          description: Its present Kafka name.
        topicId:
          type: integer
          description: 'Its present id, unless it is skipped.'
          format: int64
        offsets:
          type: array
          items:
            $ref: '#/components/schemas/PastOffset'
          description: 'The partitions that the group was reading, has a commit in now, or that were added since.'
        skipped:
          type: string
          description: Why no offset of that time applies to the topic.
      description: A group's earlier offsets in one topic.
    PastTransaction:
      required:
        - txnId
        - epoch
        - hasOffsets
      type: object
      properties:
        txnId:
          type: integer
          description: Its id.
          format: int64
        epoch:
          type: integer
          description: The epoch in which it committed.
          format: int64
        hasOffsets:
          type: boolean
          description: This cluster got offsets of mirrored topics with it.
      description: A committed Kafka transaction.
    PastTransactions:
      required:
        - logEndOffset
        - minEndOffset
        - open
      type: object
      properties:
        logEndOffset:
          type: integer
          description: The end of the log at that time. Markers up to there decide which HTTP transactions count.
          format: int64
        minEndOffset:
          type: integer
          description: The least end of a complete copy. Behind it there may be only markers and gaps.
          format: int64
        open:
          type: array
          items:
            type: string
          description: The transactional ids of the first few that were open.
        decisions:
          description: Which Kafka transactions count. A plan of a release before 0.11.0 may leave that to the markers.
          $ref: '#/components/schemas/PastDecisions'
      description: The Kafka transactions of a `PastPartition`.
    PastTransactionsRequest:
      required:
        - txnIds
      type: object
      properties:
        txnIds:
          maxItems: 20000
          minItems: 1
          type: array
          items:
            type: integer
            format: int64
          description: 'The transactions, by the `txnId` of their messages.'
        epoch:
          type: integer
          description: 'Absent for transactions that this cluster has committed. For those of its former primary, the epoch in which that committed them. The response then tells which commits the promotion has kept.'
          format: int64
      additionalProperties: false
      description: '`POST /metadata/past-transactions`: asks whether this cluster got consumed offsets with Kafka transactions.'
    PastTransactionsResponse:
      type: object
      properties:
        transactions:
          type: array
          items:
            $ref: '#/components/schemas/PastTransaction'
          description: 'Those that the metadata''s history tells about. Absent while it is being read: repeat the request.'
      description: Its 200.
    PauseRequest:
      required:
        - forMs
      type: object
      properties:
        forMs:
          type: integer
          description: 'How long from now, in milliseconds: a minute to seven days.'
          format: int64
      additionalProperties: false
      description: '`PUT /api/pause`.'
    PauseView:
      required:
        - since
        - until
        - heldBack
      type: object
      properties:
        since:
          type: string
          description: When it began (UTC).
          format: date-time
        until:
          type: string
          description: When it is over (UTC).
          format: date-time
        by:
          type: string
          description: 'Who ordered it, if they said so.'
        reason:
          type: string
          description: 'Why, if they said so.'
        heldBack:
          type: array
          items:
            $ref: '#/components/schemas/HeldBackView'
          description: 'The nodes that are failed over when it is over, unless they are heard of again.'
      description: A pause of automatic failover.
    PayloadText:
      required:
        - format
      type: object
      properties:
        format:
          type: string
          description: '`text`, `hex`, `avro`, `json` or `protobuf`.'
        text:
          type: string
          description: Absent if the bytes are null. Escape it before you display it.
        schemaId:
          type: integer
          description: Set if the bytes look like Confluent's wire format.
          format: int32
        reason:
          type: string
          description: 'Why bytes with a schema id, as their prefix or in a header, were not decoded.'
        typeName:
          type: string
          description: 'The full name of the decoded value''s type, such as `shop.OrderShipped`.'
        shownBytes:
          type: integer
          description: 'How many of the bytes the text covers, if not all.'
          format: int32
      description: 'A key, a value or a header''s value as text. It must be escaped for display.'
    PeerReport:
      required:
        - version
        - isLossless
      type: object
      properties:
        version:
          type: integer
          description: The configuration version under which it observes that.
          format: int64
        loss:
          type: string
          description: Why it counts the other cluster as lost; null if it does not.
        isLossless:
          type: boolean
          description: 'On a secondary: a promotion now would keep every acknowledged write.'
        since:
          type: string
          description: When the node first counted it as lost. It stays the same throughout one outage.
          format: date-time
      description: '`GET /mirror/peer`: what one node observes of the other cluster now.'
    PortableCut:
      required:
        - changes
        - takenAfterMs
      type: object
      properties:
        changes:
          description: 'Its groups and transactions, as changes since the secondary''s cut. Empty if that is still current.'
          $ref: '#/components/schemas/PortableMetadata'
        takenAfterMs:
          type: integer
          description: 'When it was the latest state, counted from the request''s arrival; negative for an earlier time.'
          format: int64
        incompleteTopics:
          type: array
          items:
            type: string
          description: Topics that a partial cut does not cover. These are Kafka names; null if there is none.
      description: A state of the primary's metadata whose records the secondary has.
    PortableGroup:
      required:
        - groupId
        - offsets
      type: object
      properties:
        groupId:
          type: string
          description: Its id.
        protocol:
          type: string
          description: Its protocol.
        name:
          type: string
          description: What Kafka clients call it; null where none has used it.
        membership:
          description: 'Its members and their assignments. With them a consumer keeps its partitions and its position through a switchover. Without them it would rejoin, and read again from its committed offset. Null if they have not changed.'
          $ref: '#/components/schemas/GroupMembership'
        offsets:
          type: array
          items:
            $ref: '#/components/schemas/PortableOffset'
          description: Its committed offsets.
        isPartial:
          type: boolean
          description: Only the changed offsets are listed.
        modern:
          description: What has changed in a group of the consumer protocol. It takes the place of `Membership`.
          $ref: '#/components/schemas/ModernGroupChange'
        isModernPartial:
          type: boolean
          description: '`modern` counts from the secondary''s state of the group.'
      description: A consumer group with its offsets on mirrored topics.
    PortableMetadata:
      required:
        - lsn
        - state
        - isComplete
        - topics
        - groups
        - deletedTopics
        - deletedGroups
      type: object
      properties:
        lsn:
          type: integer
          description: The LSN of the metadata that it was taken from.
          format: int64
        state:
          description: The primary's mirror state.
          $ref: '#/components/schemas/MirrorState'
        isComplete:
          type: boolean
          description: 'It lists everything, so whatever it does not list is gone.'
        topics:
          type: array
          items:
            $ref: '#/components/schemas/PortableTopic'
          description: Topics that are new or changed.
        groups:
          type: array
          items:
            $ref: '#/components/schemas/PortableGroup'
          description: Groups that are new or changed.
        deletedTopics:
          type: array
          items:
            type: string
          description: Names of topics that are gone.
        deletedGroups:
          type: array
          items:
            type: string
          description: Ids of groups that are gone.
        users:
          description: 'All users and ACLs, which replace the secondary''s. Null if they have not changed.'
          $ref: '#/components/schemas/UsersView'
        groupConfigs:
          type: array
          items:
            $ref: '#/components/schemas/GroupConfig'
          description: 'The group configs that are new or changed, and an empty one for each that is gone. Null if there is none.'
        transactions:
          description: 'Kafka transactions. Null if they have not changed, and from a primary that never had any.'
          $ref: '#/components/schemas/PortableTransactions'
        restores:
          type: array
          items:
            $ref: '#/components/schemas/RestoreRecord'
          description: 'All restores of mirrored topics. Null if none has changed, and in a cut.'
        cut:
          description: Null while the next cut waits for records.
          $ref: '#/components/schemas/PortableCut'
        starts:
          description: Null if there is no news. The JSON name is a released one.
          $ref: '#/components/schemas/FirstCommits'
        authors:
          type: array
          items:
            $ref: '#/components/schemas/AuthorNote'
          description: 'Who has made these changes and those of the cut, as far as the leader knows.'
      description: 'The mirrored part of a primary''s metadata, or what has changed in it since an earlier state.'
    PortableOffset:
      required:
        - topic
        - partition
        - offset
      type: object
      properties:
        topic:
          type: string
        partition:
          type: integer
          format: int32
        offset:
          type: integer
          format: int64
        note:
          type: string
      description: 'A committed offset, as the next LSN to read. It is mirrored as it is.'
    PortableTopic:
      required:
        - name
        - origin
        - generation
        - baseEpoch
        - partitions
        - replicationFactor
        - config
      type: object
      properties:
        name:
          type: string
          description: Its name.
        origin:
          description: Its identity.
          $ref: '#/components/schemas/TopicOrigin'
        generation:
          type: integer
          description: Its generation at the primary.
          format: int64
        baseEpoch:
          type: integer
          description: See `BaseEpoch`.
          format: int64
        partitions:
          type: integer
          description: How many partitions it has.
          format: int32
        replicationFactor:
          type: integer
          description: Its replication factor.
          format: int32
        config:
          type: object
          additionalProperties:
            type: string
          description: Its configs.
        restoredFrom:
          description: See `From`.
          $ref: '#/components/schemas/TopicOrigin'
      description: 'A topic without what belongs to one cluster: leaders, replicas, and its id there.'
    PortableTransactions:
      required:
        - producers
        - transactions
        - deletedProducers
        - deletedTransactions
        - knownId
        - recovery
      type: object
      properties:
        producers:
          type: array
          items:
            $ref: '#/components/schemas/TransactionalProducer'
          description: Producers that are new or changed.
        transactions:
          type: array
          items:
            $ref: '#/components/schemas/KafkaTransaction'
          description: 'Transactions that are new or changed, without topics that are not mirrored or still being added.'
        deletedProducers:
          type: array
          items:
            type: string
          description: Transactional ids that are gone.
        deletedTransactions:
          type: array
          items:
            type: integer
            format: int64
          description: Transactions that are gone.
        knownId:
          type: integer
          description: See `KnownId`.
          format: int64
        recovery:
          description: The report of the last forced promotion.
          $ref: '#/components/schemas/TransactionReport'
      description: 'The coordinator''s state in `PortableMetadata`: all of it, or what has changed.'
    Precondition:
      required:
        - what
        - passed
        - detail
      type: object
      properties:
        what:
          type: string
          description: What must hold.
        passed:
          type: boolean
          description: Whether it does.
        detail:
          type: string
          description: What was found; what to do where it does not hold.
        forcible:
          type: boolean
          description: Whether the order may go on without it where the operator insists.
      description: Something that must hold before an order is carried out.
    PrimaryTopics:
      required:
        - topics
      type: object
      properties:
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicOutline'
          description: 'Those of the requested topics that exist, whether or not they are mirrored.'
      description: '`GET /mirror/topics` and `GET /metadata/primary-topics`: topics as the primary has them now.'
    ProbeResponse:
      required:
        - result
      type: object
      properties:
        result:
          enum:
            - unknown
            - reachable
            - unreachable
          type: string
          description: The result.
      description: '`GET /probe`: what a node found when it pinged another.'
    Problem:
      required:
        - type
        - title
        - status
        - detail
        - code
      type: object
      properties:
        type:
          type: string
          description: A URN naming the code.
        title:
          type: string
          description: The code in words.
        status:
          type: integer
          description: The HTTP status again.
          format: int32
        detail:
          maxLength: 1000
          type: string
          description: What is wrong and what to do.
        code:
          enum:
            - InvalidArgument
            - Unauthorized
            - Forbidden
            - FeatureDisabled
            - NotFound
            - RequestTimeout
            - Conflict
            - ReplicateViolation
            - OutOfOrderSequence
            - DuplicateSequence
            - InvalidProducerEpoch
            - InvalidTransactionState
            - CorruptMessage
            - PayloadTooLarge
            - RangeNotSatisfiable
            - NotLeader
            - Overloaded
            - Internal
            - Unavailable
            - SecondaryBehind
          type: string
          description: '400 `InvalidArgument` and `CorruptMessage`, 401 `Unauthorized`, 403 `Forbidden` and `FeatureDisabled`, 404 `NotFound`, 408 `RequestTimeout`, 409 `Conflict`, `ReplicateViolation`, `OutOfOrderSequence`, `DuplicateSequence`, `SecondaryBehind`, `InvalidProducerEpoch` and `InvalidTransactionState`, 413 `PayloadTooLarge`, 416 `RangeNotSatisfiable`, 421 `NotLeader`, 429 `Overloaded`, 500 `Internal`, 503 `Unavailable`.'
        leader:
          description: 'With NotLeader: the node to retry at.'
          $ref: '#/components/schemas/LeaderHint'
        firstAvailable:
          type: integer
          description: 'With RangeNotSatisfiable: the first LSN that can be read.'
          format: int64
        departure:
          description: 'With ReplicateViolation to a former source: the channel''s position at the forced promotion.'
          $ref: '#/components/schemas/ReplicateDeparture'
        heldBy:
          type: string
          description: 'With Conflict to a join: the address of the other process that has the node''s id.'
          format: uri
        primary:
          type: string
          description: 'With `ReplicateViolation` for a mirrored topic or a group: the cluster that takes the write.'
        records:
          type: array
          items:
            $ref: '#/components/schemas/RejectedRecord'
          description: 'With InvalidArgument for a Kafka batch: the first 10,000 records that violate the topic''s policy.'
        channel:
          type: string
          description: 'With NotFound for a partition''s path: the channel that the partition has now.'
        fix:
          type: string
          description: 'With the refusal of a force update on a primary: how to promote it all the same.'
        limit:
          type: string
          description: 'The name of the [limit](reference/limits.md) that the request exceeded.'
        reason:
          description: Which of several errors with this code it is. Most have none.
          $ref: '#/components/schemas/ErrorReason'
      description: 'The body of every error response (RFC 9457, application/problem+json).'
    ProduceMessagesRequest:
      required:
        - messages
      type: object
      properties:
        messages:
          maxItems: 1000
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/NewMessage'
          description: '1 to 1,000.'
        producer:
          description: Makes a retry safe.
          $ref: '#/components/schemas/ProducerStamp'
      additionalProperties: false
      description: 'Messages for one partition, which are appended together.'
    ProducedMessages:
      required:
        - firstOffset
        - lastOffset
      type: object
      properties:
        firstOffset:
          type: integer
          format: int64
        lastOffset:
          type: integer
          format: int64
      description: The Kafka offsets of messages that are durable.
    ProducerIdResponse:
      required:
        - producerId
      type: object
      properties:
        producerId:
          type: integer
          description: The id.
          format: int64
      description: The metadata leader's response to a gateway that needs an id for an idempotent producer.
    ProducerStamp:
      required:
        - id
      type: object
      properties:
        id:
          type: string
          description: The producer.
        sequence:
          type: integer
          description: 'Increases with each write. Null if the producer sends none; the write is then not deduplicated, and every retry is appended.'
          format: int64
      additionalProperties: false
      description: A producer id and the sequence of its write. A retry with both appends nothing and gets the same response. A different request with both gets 409.
    PromotionReport:
      required:
        - channels
        - transactionsRolledBack
        - broadcastsSupplemented
        - broadcastsIncomplete
        - lastReplicated
        - elapsedMs
        - steps
      type: object
      properties:
        channels:
          type: integer
          description: Channels promoted.
          format: int32
        transactionsRolledBack:
          type: integer
          description: Open transactions that the promotion rolled back.
          format: int32
        broadcastsSupplemented:
          type: integer
          description: Half-delivered broadcasts completed.
          format: int32
        broadcastsIncomplete:
          type: array
          items:
            type: integer
            format: int64
          description: 'Ids of broadcasts left incomplete, because supplementation is disabled or because they name channels that this cluster does not have.'
        lastReplicated:
          type: array
          items:
            $ref: '#/components/schemas/LastReplicated'
          description: 'Per channel: the last record replicated from the old primary.'
        estimatedLossWindowMs:
          type: integer
          description: Time from the oldest of those records to the promotion's start. Writes that the old primary acknowledged in this window may be lost. Unused channels do not count. Null if any channel has no such record.
          format: int64
        elapsedMs:
          type: integer
          description: Time from the request to the end of the promotion.
          format: int64
        steps:
          type: array
          items:
            $ref: '#/components/schemas/OperationStep'
          description: The steps with their times.
        topics:
          description: What the mirrored topics may have lost; absent where none were mirrored.
          $ref: '#/components/schemas/TopicLoss'
      description: 'The report of a forced promotion. In the answer to a dry run: as it would be now, without steps.'
    ProtectedTopic:
      required:
        - name
        - protection
      type: object
      properties:
        name:
          type: string
        protection:
          enum:
            - safe
            - asynchronous
            - unconfirmed
            - partialHistory
            - notMirrored
            - noSecondary
          type: string
      description: 'A topic, as Kafka clients call it, and its protection.'
    PutRestore:
      required:
        - type
        - restore
      type: object
      properties:
        type:
          const: PutRestore
        restore:
          $ref: '#/components/schemas/RestoreRecord'
      additionalProperties: false
      description: 'Stores a restore''s record, in the same append as the changes of its step.'
    PutTransaction:
      required:
        - type
        - transaction
      type: object
      properties:
        type:
          const: PutTransaction
        transaction:
          $ref: '#/components/schemas/KafkaTransaction'
      additionalProperties: false
      description: 'Creates a transaction, or adds to it: see `Merge`.'
    PutTransactionalProducer:
      required:
        - type
        - producer
      type: object
      properties:
        type:
          const: PutTransactionalProducer
        producer:
          $ref: '#/components/schemas/TransactionalProducer'
      additionalProperties: false
      description: Creates or replaces the producer of a transactional id.
    PutUser:
      required:
        - type
        - name
        - verifiers
      type: object
      properties:
        type:
          const: PutUser
        name:
          type: string
          description: The user.
        verifiers:
          type: array
          items:
            $ref: '#/components/schemas/ScramVerifier'
          description: 'One or two, of different mechanisms.'
        mustBeNew:
          type: boolean
          description: 409 if the user exists.
        ifStoredKey:
          type: string
          description: '409 unless a current password of the user has this key. With it a rotation, which reads the verifiers and writes them back, cannot undo a removal or another rotation in between.'
      additionalProperties: false
      description: 'Creates a user, or replaces its verifiers of the given mechanisms. If a request revokes a password of only one mechanism, it also removes the other''s verifier, unless that has `sessionIds`.'
    QueueView:
      required:
        - name
        - waiting
        - scheduled
        - deadLetters
      type: object
      properties:
        name:
          type: string
          description: One of `QueueNames`.
        waiting:
          type: integer
          description: Messages that could be worked on now.
          format: int32
        oldestAt:
          type: string
          description: When the oldest of them came (UTC); absent where none waits.
          format: date-time
        scheduled:
          type: integer
          description: Messages that are held back until their time.
          format: int32
        deadLetters:
          type: array
          items:
            $ref: '#/components/schemas/DeadLetterView'
          description: 'Messages that were given up, the newest first.'
        advice:
          type: string
          description: What is wrong and what to do; absent where nothing is.
      description: '`GET /api/queues`: what waits for the control plane. Each number ends at `MostCounted`.'
    Quota:
      required:
        - key
      type: object
      properties:
        key:
          type: string
          description: producer_byte_rate or consumer_byte_rate.
        user:
          type: string
          description: Empty for the default user; absent if the quota does not depend on the user.
        clientId:
          type: string
          description: Likewise.
        bytesPerSecond:
          type: integer
          description: At each gateway. A change without it removes the quota.
          format: int64
      additionalProperties: false
      description: 'One byte rate of a user, of a client id, or of a user''s client id.'
    QuotasView:
      required:
        - lsn
        - quotas
      type: object
      properties:
        lsn:
          type: integer
          description: They have not changed after this LSN.
          format: int64
        quotas:
          type: array
          items:
            $ref: '#/components/schemas/Quota'
          description: 'By user, client id and key.'
      description: '`GET /metadata/quotas`.'
    ReadMessage:
      required:
        - lsn
        - timeTick
        - type
        - payload
      type: object
      properties:
        lsn:
          type: integer
          description: Its LSN; a message of a committed transaction keeps its own.
          format: int64
        timeTick:
          type: integer
          description: Its time tick.
          format: int64
        type:
          enum:
            - message
            - txnBegin
            - txnBody
            - txnCommit
            - txnRollback
            - broadcast
            - alterReplicateConfig
            - timeTick
            - kafkaBatch
            - gap
            - hole
          type: string
          description: What it is.
        vchannel:
          type: string
          description: Its logical stream.
        key:
          type: string
          description: Its key.
        payload:
          contentEncoding: base64
          type: string
          description: Content (base64 in JSON).
        txnId:
          type: integer
          description: Its transaction.
          format: int64
        keepaliveMs:
          type: integer
          description: Of a begin.
          format: int64
        broadcastId:
          type: integer
          description: Its broadcast.
          format: int64
        commitLsn:
          type: integer
          description: 'Where it became visible, if by a commit.'
          format: int64
        source:
          description: Where it was replicated from.
          $ref: '#/components/schemas/SourcePosition'
        positions:
          type: integer
          description: 'Of a `KafkaBatch`, which only clusters send each other: how many LSNs it takes, the last being `Lsn`.'
          format: int32
        producer:
          description: 'Producer id and sequence, which only clusters send each other, so that a retry at the target is recognised.'
          $ref: '#/components/schemas/ProducerStamp'
        kafka:
          description: What a Kafka client has said of its message; absent on others.
          $ref: '#/components/schemas/KafkaProperties'
      description: One record as a reader sees it.
    ReadReplica:
      required:
        - clusterId
        - except
      type: object
      properties:
        clusterId:
          type: string
          description: A secondary.
        except:
          type: array
          items:
            type: string
          description: The node's partitions that consumers cannot read there.
      description: A secondary at which consumers can read the mirrored partitions of a primary's node.
    ReadResponse:
      required:
        - messages
        - nextLsn
        - lastLsn
      type: object
      properties:
        messages:
          type: array
          items:
            $ref: '#/components/schemas/ReadMessage'
          description: In log order.
        nextLsn:
          type: integer
          description: The next LSN to read.
          format: int64
        lastLsn:
          type: integer
          description: The last durable LSN of the channel.
          format: int64
      description: The result of a read.
    RebalanceMove:
      required:
        - channel
        - from
        - to
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        from:
          type: string
          description: The node that has too many.
        to:
          type: string
          description: The node that has too few.
      description: A replica or a leadership that moves from one node to another.
    RebalanceMoves:
      required:
        - leaders
        - replicas
      type: object
      properties:
        leaders:
          type: array
          items:
            $ref: '#/components/schemas/RebalanceMove'
          description: Leaderships.
        replicas:
          type: array
          items:
            $ref: '#/components/schemas/RebalanceMove'
          description: Copies.
      description: Moves of a rebalance.
    RebalanceRequest:
      type: object
      properties:
        dryRun:
          type: boolean
          description: Only reports what would move. May be given in the query instead.
      additionalProperties: false
      description: '`POST /api/rebalance`.'
    RebalanceView:
      required:
        - moves
        - nodes
      type: object
      properties:
        moves:
          description: What would move.
          $ref: '#/components/schemas/RebalanceMoves'
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/NodeBalance'
          description: The load of each eligible node before and after the rebalance.
      description: Answer of a `POST /api/rebalance` that only asks.
    RebuildProgress:
      required:
        - phase
        - source
        - fromLsn
        - baseLsn
        - targetLsn
      type: object
      properties:
        phase:
          enum:
            - init
            - sourceSelect
            - transfer
            - tailReplay
            - completed
            - aborted
          type: string
          description: The replica's progress.
        source:
          enum:
            - snapshotTail
            - fullBase
          type: string
          description: From what.
        fromLsn:
          type: integer
          description: 'The last LSN that the rebuilt replica omits, or has only from the snapshot.'
          format: int64
        baseLsn:
          type: integer
          description: 'The LSN at which the base is complete: the snapshot''s LSN, or the target with fullBase.'
          format: int64
        targetLsn:
          type: integer
          description: The committed LSN when the source was chosen.
          format: int64
        reachedLsn:
          type: integer
          description: The last LSN of the new log; absent until the replica reports that the old log is deleted.
          format: int64
      description: The rebuild within a session.
    RecoveryBudget:
      type: object
      properties:
        maxDuration:
          type: integer
          description: Ticks from the session's start.
          format: int64
        maxEntries:
          type: integer
          description: Records replayed.
          format: int64
        maxBytes:
          type: integer
          description: Bytes moved.
          format: int64
        maxStall:
          type: integer
          description: Ticks without progress.
          format: int64
      description: The limits of a session. 0 means unlimited. Only a value strictly above a limit exceeds it.
    RecoveryEntry:
      required:
        - at
        - number
        - channel
        - replica
        - sessionId
        - event
        - detail
      type: object
      properties:
        at:
          type: string
          format: date-time
        number:
          type: integer
          description: 'With the session id, the entry''s unique key. Writing the entry twice keeps one row.'
          format: int64
        channel:
          type: string
        replica:
          type: string
        sessionId:
          type: integer
          description: The session that the entry is about; 0 if there is none.
          format: int64
        event:
          type: string
          description: 'What happened: see [the events](design/replicas.md#reading-the-log).'
        detail:
          type: string
          description: The reason or the figures; may be empty.
      description: 'A logged `RecoveryEvent`, as `GET /api/recovery/log` shows it. Its number is part of its key.'
    RecoverySession:
      required:
        - id
        - epoch
        - kind
      type: object
      properties:
        id:
          type: integer
          description: 'Unique in the cluster and increasing, so that a call from an older session is detected.'
          format: int64
        epoch:
          type: integer
          description: The epoch in which the session was created. It is invalid in any other.
          format: int64
        kind:
          enum:
            - bootstrap
            - catchup
            - rebuild
            - reassign
          type: string
          description: The kind of recovery.
        phase:
          enum:
            - init
            - connecting
            - handshake
            - catchup
            - completed
            - invalidated
          type: string
          description: The replica's progress.
        endedBecause:
          type: string
          description: Why the session was invalidated; the first reason is kept.
        startLsn:
          type: integer
          description: The last record that replica and log have in common.
          format: int64
        targetLsn:
          type: integer
          description: The LSN to reach.
          format: int64
        frozenTargetLsn:
          type: integer
          description: The target once catch-up has begun. Later commits reach the replica through the leader's feed.
          format: int64
        recoveredTo:
          type: integer
          description: 'The progress of a catch-up. For a rebuild, see `rebuild`.'
          format: int64
        truncateToLsn:
          type: integer
          description: The LSN to truncate the replica to; absent if it needs no truncation.
          format: int64
        truncationRecorded:
          type: boolean
          description: The replica was truncated to that LSN.
        budget:
          description: The session's limits.
          $ref: '#/components/schemas/RecoveryBudget'
        use:
          description: What the session has used; absent until the transfer begins.
          $ref: '#/components/schemas/BudgetUse'
        rebuild:
          description: The rebuild; absent for any other kind.
          $ref: '#/components/schemas/RebuildProgress'
      description: 'One attempt to recover one replica. A value: it changes only through its `ReplicaSender`, which hands out another.'
    RecoveryView:
      required:
        - channel
        - replicaId
        - endpoint
        - epoch
        - state
      type: object
      properties:
        channel:
          type: string
        replicaId:
          type: string
        endpoint:
          $ref: '#/components/schemas/ReplicaEndpoint'
        epoch:
          type: integer
          description: The channel's term against which the replica is evaluated.
          format: int64
        state:
          enum:
            - disconnected
            - connecting
            - catchingUp
            - inSync
            - degraded
            - needsRebuild
          type: string
        session:
          description: 'Its last session that did not complete, if any.'
          $ref: '#/components/schemas/RecoverySession'
      description: 'A replica as `GET /api/recovery/replicas` shows it, with its last session unless that completed.'
    RegisterNode:
      required:
        - type
        - nodeId
        - endpoint
        - incarnation
      type: object
      properties:
        type:
          const: RegisterNode
        nodeId:
          type: string
          description: The node.
        endpoint:
          type: string
          description: Base address of its HTTP API.
          format: uri
        incarnation:
          type: integer
          description: Incremented at every join.
          format: int64
        zone:
          type: string
          description: 'Its failure domain, if it has one.'
        capacity:
          type: integer
          description: Relative capacity.
          format: int32
      additionalProperties: false
      description: Registers a node that has joined. A new incarnation makes it live. The same incarnation updates its details but not its status.
    RejectedRecord:
      required:
        - index
        - fault
      type: object
      properties:
        index:
          type: integer
          description: 'Its index in the batch, from 0.'
          format: int32
        fault:
          enum:
            - nullKey
            - timestamp
          type: string
          description: What is wrong with it.
      description: A record that caused its Kafka batch to be rejected.
    RelayedCommit:
      required:
        - kafka
      type: object
      properties:
        kafka:
          contentEncoding: base64
          type: string
          description: Kafka's OffsetCommit request or response.
      description: The body of `POST /mirror/commit` and of its response.
    RemnantReport:
      required:
        - erased
        - left
        - leftLogs
        - wasDeleted
      type: object
      properties:
        erased:
          type: array
          items:
            $ref: '#/components/schemas/TopicRemnant'
          description: Those that the request has erased.
        left:
          type: array
          items:
            $ref: '#/components/schemas/TopicRemnant'
          description: The others.
        leftLogs:
          type: integer
          description: Stored logs of topics that can no longer be restored.
          format: int32
        wasDeleted:
          type: boolean
          description: A topic of that name is known to have been deleted.
      description: A topic's remnants on one cluster.
    RemoveNode:
      required:
        - type
        - nodeId
      type: object
      properties:
        type:
          const: RemoveNode
        nodeId:
          type: string
      additionalProperties: false
      description: Removes a node from the membership.
    RepairRequest:
      required:
        - id
      type: object
      properties:
        id:
          type: string
          description: 'The job, as the caller names it.'
        scan:
          type: array
          items:
            type: string
          description: 'Starts the job: the channels to scan, which the node leads.'
        apply:
          type: array
          items:
            type: string
          description: 'After the scan: the channels to repair. This accepts the losses that the scan has reported, and no others.'
        withoutSecondary:
          type: boolean
          description: 'With a scan: repair channels without a topic even if a secondary cannot be asked for its copy.'
      description: '`POST /repair`. With an id alone it asks how far the job is. Every request may be repeated.'
    RepairView:
      required:
        - running
        - scanned
        - rescued
        - channels
      type: object
      properties:
        running:
          type: boolean
          description: It scans or repairs.
        scanned:
          type: integer
          description: How many channels it has scanned.
          format: int32
        rescued:
          type: array
          items:
            type: string
          description: Damaged blobs whose content the node has written again from memory.
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelRepair'
          description: 'The channels that were not found whole. Once the job has ended, that includes those it could not scan.'
      description: 'What a scan has found or a repair has done, in an operation or in one node''s job.'
    ReplicaCatchUpRequest:
      required:
        - sessionId
        - targetLsn
      type: object
      properties:
        sessionId:
          type: integer
          description: The bound session.
          format: int64
        targetLsn:
          type: integer
          description: The LSN that the replica must reach.
          format: int64
        waitMs:
          maximum: 60000
          minimum: 0
          type: integer
          description: How long the request may wait for that LSN.
          format: int32
          default: 0
      additionalProperties: false
      description: '`POST /replicas/{ch}/catch-up`.'
    ReplicaCatchUpResponse:
      required:
        - flushedLsn
        - done
        - state
      type: object
      properties:
        flushedLsn:
          type: integer
          description: 'The last LSN on the replica''s disk, or the target if that is lower.'
          format: int64
        done:
          type: boolean
          description: The target LSN is on disk.
        state:
          enum:
            - disconnected
            - catchingUp
            - following
            - diverged
            - needsRebuild
          type: string
          description: 'Why the catch-up cannot continue: diverged, or needsRebuild.'
        bytes:
          type: integer
          description: Bytes fetched since this catch-up was requested or restarted.
          format: int64
      description: The progress of a catch-up.
    ReplicaConnectRequest:
      required:
        - sessionId
        - epoch
      type: object
      properties:
        sessionId:
          type: integer
          description: Above 0. A higher id supersedes the bound session.
          format: int64
        epoch:
          type: integer
          description: The term at which the session was created.
          format: int64
        leaderEndpoint:
          type: string
          description: 'The address of that term''s leader, in case the replica does not know it yet.'
          format: uri
      additionalProperties: false
      description: '`POST /replicas/{ch}/connect`: binds a recovery session to a replica.'
    ReplicaConnectResponse:
      required:
        - state
        - term
        - firstLsn
        - flushedLsn
      type: object
      properties:
        state:
          enum:
            - disconnected
            - catchingUp
            - following
            - diverged
            - needsRebuild
          type: string
          description: What it is doing.
        term:
          type: integer
          description: The highest term that it knows.
          format: int64
        firstLsn:
          type: integer
          description: 'The first LSN that it holds, or would hold next when it is empty.'
          format: int64
        flushedLsn:
          type: integer
          description: The last LSN on its disk.
          format: int64
      description: A replica's current status.
    ReplicaEndpoint:
      required:
        - dataAddress
        - controlAddress
        - version
      type: object
      properties:
        dataAddress:
          type: string
          description: The address for reading and writing the replica.
          format: uri
        controlAddress:
          type: string
          description: The address for the steps of a session.
          format: uri
        version:
          type: integer
          description: The node's incarnation. It increases whenever another process serves these addresses.
          format: int64
      description: A replica's addresses and incarnation.
    ReplicaHandshakeResponse:
      required:
        - flushedLsn
        - lastTerm
        - lastCrc
        - firstLsn
      type: object
      properties:
        flushedLsn:
          type: integer
          description: Its last LSN; firstLsn - 1 when it is empty.
          format: int64
        lastTerm:
          type: integer
          description: Term of that record; 0 when it is empty.
          format: int64
        lastCrc:
          type: integer
          description: Checksum of that record; 0 when it is empty.
          format: int64
        firstLsn:
          type: integer
          description: 'The first LSN that it holds, or would hold next.'
          format: int64
      description: Returns what a replica has on disk.
    ReplicaPositionRequest:
      required:
        - sessionId
        - lsn
      type: object
      properties:
        sessionId:
          type: integer
          format: int64
        lsn:
          type: integer
          format: int64
      additionalProperties: false
      description: '`POST /replicas/{ch}/position`: asks for one record, to find the last one that the replica and the log have in common.'
    ReplicaPositionResponse:
      required:
        - lsn
        - term
        - crc
      type: object
      properties:
        lsn:
          type: integer
          description: Its LSN.
          format: int64
        term:
          type: integer
          description: The term under which it was written.
          format: int64
        crc:
          type: integer
          description: Its checksum.
          format: int64
      description: A record that a replica holds.
    ReplicaRebuildRequest:
      required:
        - sessionId
        - source
        - targetLsn
      type: object
      properties:
        sessionId:
          type: integer
          description: The bound session.
          format: int64
        source:
          enum:
            - snapshot_tail
            - full_base
          type: string
          description: '`SnapshotTail` or `FullBase`.'
        targetLsn:
          type: integer
          description: The LSN that the replica must reach.
          format: int64
        waitMs:
          maximum: 60000
          minimum: 0
          type: integer
          description: How long the request may wait for that LSN.
          format: int32
          default: 0
      additionalProperties: false
      description: '`POST /replicas/{ch}/rebuild`: drops the replica''s copy and builds it anew.'
    ReplicaRebuildResponse:
      required:
        - phase
        - transferredLsn
        - done
      type: object
      properties:
        phase:
          type: string
          description: 'source_select, transfer, tail_replay, completed or aborted.'
        transferredLsn:
          type: integer
          description: 'The last LSN on the replica''s disk, or the target if that is lower.'
          format: int64
        done:
          type: boolean
          description: The target LSN is on disk.
        snapshotLsn:
          type: integer
          description: 'With `snapshot_tail`: the snapshot after which the replica starts, once it is chosen.'
          format: int64
        bytes:
          type: integer
          description: Bytes fetched since this catch-up was requested or restarted.
          format: int64
      description: The progress of a rebuild.
    ReplicaRecordsRequest:
      required:
        - fromLsn
        - throughLsn
      type: object
      properties:
        fromLsn:
          type: integer
          format: int64
        throughLsn:
          type: integer
          format: int64
      description: '`POST /replicas/{channel}/records`: asks for the first records that a node''s disk has of a range.'
    ReplicaSessionRequest:
      required:
        - sessionId
      type: object
      properties:
        sessionId:
          type: integer
          description: The bound session.
          format: int64
      additionalProperties: false
      description: '`POST /replicas/{ch}/handshake` and `/release`.'
    ReplicaStatus:
      required:
        - nodeId
        - mode
        - flushedLsn
        - lagRecords
      type: object
      properties:
        nodeId:
          type: string
          description: The node.
        mode:
          enum:
            - sync
            - async
          type: string
          description: When it gets a batch.
        flushedLsn:
          type: integer
          description: The last LSN that it has reported on disk.
          format: int64
        lagRecords:
          type: integer
          description: How many durable records it lacks.
          format: int64
      description: A replica as its leader sees it.
    ReplicaStep:
      required:
        - channel
        - step
        - request
      type: object
      properties:
        channel:
          type: string
          description: The channel.
        step:
          type: string
          description: 'The last segment of the step''s own route, such as `connect` or `history`.'
        request:
          anyOf:
            - $ref: '#/components/schemas/ReplicaConnectRequest'
            - $ref: '#/components/schemas/ReplicaSessionRequest'
            - $ref: '#/components/schemas/ReplicaPositionRequest'
            - $ref: '#/components/schemas/ReplicaCatchUpRequest'
            - $ref: '#/components/schemas/ReplicaTruncateRequest'
            - $ref: '#/components/schemas/ReplicaRebuildRequest'
            - $ref: '#/components/schemas/ChannelHistoryRequest'
          description: 'The body of that route, or the query of `history`.'
      additionalProperties: false
      description: One step.
    ReplicaStepsRequest:
      required:
        - steps
      type: object
      properties:
        steps:
          maxItems: 500
          minItems: 1
          type: array
          items:
            $ref: '#/components/schemas/ReplicaStep'
          description: 1 to `MaxSteps`.
      additionalProperties: false
      description: '`POST /replicas/steps`: steps of many recovery sessions, which the node runs in any order.'
    ReplicaTruncateRequest:
      required:
        - sessionId
        - lsn
      type: object
      properties:
        sessionId:
          type: integer
          format: int64
        lsn:
          type: integer
          format: int64
      additionalProperties: false
      description: '`POST /replicas/{ch}/truncate`: drops every record above `Lsn`.'
    ReplicaView:
      required:
        - nodeId
        - mode
        - state
        - flushedLsn
      type: object
      properties:
        nodeId:
          type: string
          description: The node that keeps it.
        mode:
          enum:
            - sync
            - async
          type: string
          description: When it gets a batch.
        state:
          enum:
            - disconnected
            - connecting
            - catchingUp
            - inSync
            - degraded
            - needsRebuild
          type: string
          description: Its state in the control plane's view. Only an inSync replica is ready to lead.
        flushedLsn:
          type: integer
          description: 'The last LSN on its disk, from its last heartbeat or from the cluster state.'
          format: int64
        following:
          enum:
            - disconnected
            - catchingUp
            - following
            - diverged
            - needsRebuild
          type: string
          description: What it reported doing in its last heartbeat; absent before the first.
        leaving:
          type: boolean
          description: The replica is removed once the requested number of others are in sync; absent otherwise.
      description: A replica of a topology.
    ReplicateCheckpoint:
      required:
        - clusterId
        - channel
        - lsn
        - timeTick
      type: object
      properties:
        clusterId:
          type: string
          description: Source cluster.
        channel:
          type: string
          description: Source channel.
        lsn:
          type: integer
          description: Source LSN of the last replicated record; 0 = none.
          format: int64
        timeTick:
          type: integer
          description: Its time tick; 0 = none.
          format: int64
      description: How far a secondary channel has replicated its source channel.
    ReplicateCluster:
      type: object
      properties:
        clusterId:
          type: string
          description: Its id.
        uri:
          type: string
          description: 'Its address: an absolute URI or host:port.'
        pchannels:
          type: array
          items:
            type: string
          description: Its channels without a topic. Position i corresponds to position i of every other cluster.
        token:
          type: string
          description: Opaque credential for its endpoint; may be empty.
        kafka:
          type: string
          description: 'The `host:port` of its Kafka listener, to which the other clusters send Kafka clients. It may change at any time.'
      additionalProperties: false
      description: One cluster of a configuration.
    ReplicateConfiguration:
      type: object
      properties:
        clusters:
          type: array
          items:
            $ref: '#/components/schemas/ReplicateCluster'
          description: 'The clusters, in any order.'
        topology:
          description: The edges; none means no replication.
          $ref: '#/components/schemas/ReplicateTopology'
        topics:
          description: The topics that are mirrored; null where none are.
          $ref: '#/components/schemas/TopicFilter'
        maxLagMs:
          type: integer
          description: 'How far a secondary may fall behind before writes wait for it, in milliseconds. With 0 a write is acknowledged only when every secondary has it. Null for no bound.'
          format: int64
        witness:
          description: The witness by which a pair under RPO 0 survives the loss of either region. Null for none.
          $ref: '#/components/schemas/WitnessConfiguration'
      additionalProperties: false
      description: 'Which clusters there are and who replicates to whom. An input is kept as it came: nulls inside are for the validator to name.'
    ReplicateConfigurationView:
      required:
        - clusterId
        - role
        - version
        - forceUpdated
      type: object
      properties:
        clusterId:
          type: string
        role:
          enum:
            - standalone
            - primary
            - secondary
          type: string
        configuration:
          $ref: '#/components/schemas/ReplicateConfiguration'
        version:
          type: integer
          format: int64
        forceUpdated:
          type: boolean
        forceUpdateTimestamp:
          type: string
          format: date-time
        superseded:
          $ref: '#/components/schemas/Supersession'
        readOnlyCopyOf:
          type: string
          description: The primary that detached this cluster. It rejects writes until it gets a configuration.
        awaitsAttach:
          type: boolean
          description: It belongs to a pair and is not attached. It rejects writes until it gets a configuration.
        isDeployedForPair:
          type: boolean
          description: The control plane has `Cluster:Paired=true`. Only `GET /api/replicate-configuration` says so.
        replacedBy:
          description: 'The id and the address of the cluster that was promoted in this one''s place, also if only the witness says so.'
          $ref: '#/components/schemas/ReplicateCluster'
        formerPrimary:
          description: 'The id and the address of the primary that this cluster has replaced, until it has a secondary again.'
          $ref: '#/components/schemas/ReplicateCluster'
        suspended:
          description: The RPO and the witness that a promotion has taken out of force.
          $ref: '#/components/schemas/SuspendedProtection'
      description: '`GET /api/replicate-configuration`. Tokens are never shown.'
    ReplicateDeparture:
      required:
        - by
        - broadcastId
        - from
      type: object
      properties:
        by:
          type: string
          description: The cluster that was promoted.
        broadcastId:
          type: integer
          description: The broadcast that forced the promotion.
          format: int64
        from:
          description: 'The source''s cluster and channel, and the source LSN and time tick of the last replicated record; both 0 if there was none.'
          $ref: '#/components/schemas/ReplicateCheckpoint'
      description: 'A channel''s position in its source at a forced promotion. Records up to that position are here; later ones are only in the source. The channel keeps it until it follows a source again, and returns it to its former source, which thereby learns that it was superseded.'
    ReplicateEdge:
      type: object
      properties:
        source:
          type: string
        target:
          type: string
        since:
          type: string
          description: 'An empty partition of the target does without records that were appended earlier, unless it is compacted. It needs `topics`.'
          format: date-time
      additionalProperties: false
      description: One direction of replication.
    ReplicateRequest:
      required:
        - clusterId
        - channel
        - records
      type: object
      properties:
        clusterId:
          type: string
          description: Source cluster.
        channel:
          type: string
          description: Source channel.
        records:
          type: array
          items:
            $ref: '#/components/schemas/ReadMessage'
          description: 'The records, with their source positions and the source''s names. A request without records asks for the channel''s position.'
        followed:
          description: 'In a request without records, if the sender once followed this channel: the last record that it replicated from it.'
          $ref: '#/components/schemas/ReplicateCheckpoint'
      description: '`POST /channels/{ch}/replicate`: records of the source channel, in its order.'
    ReplicateResponse:
      required:
        - appended
        - ignored
        - lastLsn
      type: object
      properties:
        appended:
          type: integer
          format: int32
        ignored:
          type: integer
          format: int32
        checkpoint:
          $ref: '#/components/schemas/ReplicateCheckpoint'
        lastLsn:
          type: integer
          format: int64
        knowledge:
          description: 'For a request without records: what the channel has.'
          $ref: '#/components/schemas/TargetKnowledge'
      description: The result of a replicate request. All records are durable or were duplicates.
    ReplicateStanding:
      required:
        - version
        - replicates
      type: object
      properties:
        version:
          type: integer
          description: 'Version of the configuration. When it increases, the CDC tasks may have changed.'
          format: int64
        replicates:
          type: boolean
          description: 'Several clusters are configured, so a channel accepts no writes until a configuration names it.'
        superseded:
          description: Another cluster was promoted in this one's place. A pair that mirrors no topics has this too.
          $ref: '#/components/schemas/Supersession'
        mirror:
          description: The stored form of `Role`.
          $ref: '#/components/schemas/StoredRole'
        awaitsAttach:
          type: boolean
          description: 'The cluster belongs to a pair, is not attached, and has no copy of mirrored topics: it is new or rebuilt, or was the secondary of channels only. It takes no writes and serves no Kafka clients until its next configuration.'
      description: What nodes must know about the replicate configuration beyond each channel's own log.
    ReplicateTopology:
      type: object
      properties:
        edges:
          type: array
          items:
            $ref: '#/components/schemas/ReplicateEdge'
      additionalProperties: false
      description: The edges of a configuration.
    ReplicatedRecordsPage:
      required:
        - records
      type: object
      properties:
        records:
          type: array
          items:
            $ref: '#/components/schemas/CopiedRecord'
          description: 'In the order of their arrival, which for a transaction is that of its commit.'
        nextLsn:
          type: integer
          description: Where the search goes on; null at the log's end.
          format: int64
      description: Messages and transactions with the LSNs that they had in their source.
    ReplicatedRecordsRequest:
      required:
        - clusterId
        - channel
        - range
        - searchFromLsn
      type: object
      properties:
        clusterId:
          type: string
          description: The cluster that has sent them.
        channel:
          type: string
          description: Its channel.
        range:
          description: The LSNs in that channel.
          $ref: '#/components/schemas/LsnRange'
        searchFromLsn:
          type: integer
          description: 'Where to go on in the secondary''s log: 1, or the last response''s `nextLsn`.'
          format: int64
      description: '`POST /channels/{channel}/replicated`: asks a secondary for the messages of a range of LSNs.'
    ReportReader:
      required:
        - name
        - seesCluster
      type: object
      properties:
        name:
          type: string
          description: Its name.
        seesCluster:
          type: boolean
          description: Whether it may read `/status/cluster` and `/status/service`.
      description: The caller.
    ResourceKey:
      required:
        - domain
        - key
      type: object
      properties:
        domain:
          enum:
            - collection
            - database
            - privilege
            - cluster
          type: string
          description: Kind of resource.
        key:
          type: string
          description: Its name.
        shared:
          type: boolean
          description: Others may hold it shared at the same time.
      description: A lock that a broadcast takes.
    RestoreBeginStep:
      required:
        - id
        - request
        - startedAt
      type: object
      properties:
        id:
          type: string
          description: See `Id`.
        request:
          description: The request.
          $ref: '#/components/schemas/RestoreRequest'
        startedAt:
          type: string
          description: See `StartedAt`.
          format: date-time
      description: 'Creates a restore''s record and copies, unless they exist.'
    RestoreCopy:
      required:
        - topicId
        - logs
        - source
      type: object
      properties:
        topicId:
          type: integer
          description: Its id.
          format: int64
        logs:
          description: Its logs.
          $ref: '#/components/schemas/TopicLogs'
        source:
          description: 'The source, with its partitions of that time.'
          $ref: '#/components/schemas/RestoreLogs'
      description: A topic that a restore fills.
    RestoreCopyStep:
      required:
        - channel
        - topicId
        - source
      type: object
      properties:
        channel:
          type: string
        topicId:
          type: integer
          format: int64
        source:
          $ref: '#/components/schemas/PastPartition'
      description: Copies the next part of `Source` into a channel of the topic `TopicId`.
    RestoreEndStep:
      required:
        - channel
      type: object
      properties:
        channel:
          type: string
      description: Asks for the next offset that a log would give.
    RestoreIdStep:
      required:
        - id
      type: object
      properties:
        id:
          type: string
          description: Its id.
        problem:
          type: string
          description: 'Why the restore has failed. Without it, `/restores/end` cancels.'
        request:
          description: 'When it is ended while its operation runs: the request, since the record may not exist yet.'
          $ref: '#/components/schemas/RestoreRequest'
      description: Names a restore.
    RestoreList:
      required:
        - restores
      type: object
      properties:
        restores:
          type: array
          items:
            $ref: '#/components/schemas/RestoreView'
      description: '`GET /api/restores`: the running and the latest restores, oldest first.'
    RestoreLogs:
      required:
        - logs
        - partitions
      type: object
      properties:
        logs:
          $ref: '#/components/schemas/TopicLogs'
        partitions:
          type: integer
          format: int32
      description: The first `Partitions` logs of a topic.
    RestoreMember:
      required:
        - source
        - name
      type: object
      properties:
        source:
          type: string
          description: The Kafka name that it had at the restore's moment.
        name:
          type: string
          description: The Kafka name of the result.
        logs:
          description: 'The logs that are copied, on the cluster that has begun the restore; null if none are.'
          $ref: '#/components/schemas/RestoreLogs'
        result:
          description: 'The topic that has the name afterwards. An undo knows it from the start, and has none if it only deletes.'
          $ref: '#/components/schemas/TopicOrigin'
        replaced:
          description: 'After the swap: the topic that had the name; null if none had.'
          $ref: '#/components/schemas/TopicOrigin'
      description: One topic of a restore.
    RestoreMirroredTopic:
      required:
        - type
        - topicId
        - topic
      type: object
      properties:
        type:
          const: RestoreMirroredTopic
        topicId:
          type: integer
          description: The id that the deleted copy had.
          format: int64
        topic:
          description: The restored topic as the primary has it.
          $ref: '#/components/schemas/PortableTopic'
      additionalProperties: false
      description: 'As `MirrorTopic`, but the new copy continues in the logs of a `RestorableTopic`.'
    RestoreOwner:
      required:
        - clusterId
      type: object
      properties:
        clusterId:
          type: string
          description: The cluster.
        primarySince:
          type: integer
          description: Its `Version`; null if it was in no pair.
          format: int64
      description: The primary that has begun a restore.
    RestorePlanStep:
      required:
        - channel
        - at
      type: object
      properties:
        channel:
          type: string
        at:
          type: string
          format: date-time
      description: Asks what a partition had at a time.
    RestorePosition:
      required:
        - group
        - groupId
        - topic
        - origin
        - to
      type: object
      properties:
        group:
          type: string
          description: The group's Kafka name.
        groupId:
          type: string
          description: Its id.
        topic:
          type: string
          description: The topic's name in the metadata.
        origin:
          description: The topic that has the offsets.
          $ref: '#/components/schemas/TopicOrigin'
        to:
          type: array
          items:
            $ref: '#/components/schemas/SavedOffset'
          description: 'The offsets that return, as they are stored.'
        was:
          type: array
          items:
            $ref: '#/components/schemas/SavedOffset'
          description: The offsets before the swap.
      description: Where a restore puts a group in a topic that it does not restore.
    RestorePreview:
      required:
        - channels
        - configs
        - groups
        - warnings
      type: object
      properties:
        channels:
          type: array
          items:
            type: string
          description: 'The source''s channels, by partition. An undo copies none.'
        configs:
          type: array
          items:
            $ref: '#/components/schemas/RestoredConfig'
          description: The configs that differ from today's.
        groups:
          type: array
          items:
            type: string
          description: The groups whose offsets return.
        warnings:
          type: array
          items:
            type: string
          description: What else the operator should know. The first topic also has those for the whole restore.
        replaces:
          type: boolean
          description: A topic would be deleted.
          default: false
        isDone:
          type: boolean
          description: 'The same request is done, and its results are in place. So nothing would happen to any topic.'
          default: false
        topic:
          type: string
          description: The topic that it describes.
        id:
          type: string
          description: 'The id that the restore has, or would get.'
        isRunning:
          type: boolean
          description: The same request is running.
        moment:
          type: string
          description: The time that it really returns to.
          format: date-time
        continuesSource:
          type: boolean
          description: The topic that would be replaced has the source's messages at the same offsets.
        others:
          type: array
          items:
            $ref: '#/components/schemas/RestorePreview'
          description: 'The other topics, in the order of names.'
      description: 'The plan of a restore or of an undo: what it would do to its first topic, and in `Others` to the rest.'
    RestorePreviewStep:
      required:
        - request
      type: object
      properties:
        request:
          description: The request.
          $ref: '#/components/schemas/RestoreRequest'
      description: Asks the metadata leader for a plan.
    RestoreRecord:
      required:
        - id
        - request
        - startedAt
        - moment
        - topics
      type: object
      properties:
        id:
          type: string
          description: 'Its id, which is also that of its operation.'
        request:
          description: What was asked for.
          $ref: '#/components/schemas/RestoreRequest'
        startedAt:
          type: string
          description: In whole milliseconds. It tells this restore's topics from those of another with the same request.
          format: date-time
        moment:
          type: string
          description: The time that the topics and groups really return to.
          format: date-time
        topics:
          type: array
          items:
            $ref: '#/components/schemas/RestoreMember'
          description: Its topics.
        state:
          enum:
            - creating
            - copying
            - ready
            - swapped
            - done
            - cancelled
            - failed
          type: string
          description: How far it is.
        changedAt:
          type: string
          description: When `State` last changed.
          format: date-time
        owner:
          description: 'The primary that has begun it; null if an earlier version has, which stored no record.'
          $ref: '#/components/schemas/RestoreOwner'
        positions:
          type: array
          items:
            $ref: '#/components/schemas/RestorePosition'
          description: 'Where its named groups return to, in the topics that are not among its own.'
        scope:
          enum:
            - noApplication
            - wholeApplication
            - partOfApplication
          type: string
          description: How much of an application it returns.
        swappedAfter:
          type: string
          description: The last moment before the swap.
          format: date-time
        unconfirmed:
          type: array
          items:
            type: string
          description: The secondaries that it has not waited for.
        problem:
          type: string
          description: 'Why it has failed. After the swap: why its topics may lack records.'
      description: 'A restore or an undo, as the metadata stores it. It is mirrored, so it names topics by their origins.'
    RestoreRequest:
      required:
        - topics
      type: object
      properties:
        topics:
          type: array
          items:
            type: string
          description: 'The Kafka names that the topics had at that time, in ordinal order. An undo has none.'
        at:
          type: string
          description: 'The time, in whole milliseconds. An undo has none.'
          format: date-time
        newName:
          type: string
          description: The name of the results; null if the topics keep theirs.
        replaces:
          type: boolean
          description: Topics that have the results' names are deleted.
        isWhole:
          type: boolean
          description: 'False only if a release before 0.11.0 has begun the restore, and could tear transactions.'
        withoutGroups:
          type: boolean
          description: The results get no group offsets.
        groups:
          type: array
          items:
            type: string
          description: 'The groups that also return in the topics which are not restored, in ordinal order.'
        undoes:
          type: string
          description: The id of the restore that it takes back; null unless it is an undo.
      description: A request in its canonical form. An undo has no topics and no time.
    RestoreRun:
      required:
        - topic
        - at
        - target
        - replaces
        - startedMs
      type: object
      properties:
        topic:
          type: string
          description: The source's Kafka name at that time.
        at:
          type: string
          description: 'The time, in whole milliseconds.'
          format: date-time
        target:
          type: string
          description: The Kafka name of the result.
        replaces:
          type: boolean
          description: A topic that has that name is deleted.
        startedMs:
          type: integer
          description: Unix milliseconds. It tells the runs of one request apart.
          format: int64
        isWhole:
          type: boolean
          description: 'False only if a release before 0.11.0 has begun the restore, and could tear transactions.'
      description: 'Ties a topic to the restore that has made it or brought it back, in its `TopicLifecycle`.'
    RestoreSkipStep:
      required:
        - channel
        - topicId
        - offset
      type: object
      properties:
        channel:
          type: string
        topicId:
          type: integer
          format: int64
        offset:
          type: integer
          format: int64
      description: Makes the next message in a channel of the topic `TopicId` get at least `Offset`.
    RestoreStatus:
      required:
        - view
        - copies
      type: object
      properties:
        view:
          description: The restore. It is another one if the same request was done already.
          $ref: '#/components/schemas/RestoreView'
        copies:
          type: array
          items:
            $ref: '#/components/schemas/RestoreCopy'
          description: 'While it is `Copying`: what to copy, in the order of its topics.'
        isRepeat:
          type: boolean
          description: The same request was done already.
      description: What a restore's operation needs to know.
    RestoreTopic:
      required:
        - type
        - name
        - topicId
      type: object
      properties:
        type:
          const: RestoreTopic
        name:
          type: string
          description: The name that it had.
        topicId:
          type: integer
          description: The id that it had. Its new id is the LSN of this command.
          format: int64
        newName:
          type: string
          description: 'Another name for it, as Kafka clients will call it.'
      additionalProperties: false
      description: 'Brings a `RestorableTopic` back, with its logs, configs and group offsets.'
    RestoreView:
      required:
        - id
        - state
        - command
        - topics
        - groups
        - moment
        - startedAt
        - summary
      type: object
      properties:
        id:
          type: string
          description: Its id.
        state:
          enum:
            - creating
            - copying
            - ready
            - swapped
            - done
            - cancelled
            - failed
          type: string
          description: How far it is.
        command:
          type: string
          description: 'Its whole request, as a command of `baton`.'
        topics:
          type: array
          items:
            type: string
          description: The names of its results.
        groups:
          type: array
          items:
            type: string
          description: Its named groups.
        moment:
          type: string
          description: The time that it returns to.
          format: date-time
        startedAt:
          type: string
          description: When it was requested.
          format: date-time
        summary:
          type: array
          items:
            type: string
          description: 'What it does, or how it has ended.'
        undoes:
          type: string
          description: 'For an undo, the id of the restore that it takes back.'
        waitsFor:
          type: string
          description: What holds it up.
        problem:
          type: string
          description: 'Why it has ended before the swap. In the state `done`, why it is incomplete.'
        warning:
          type: string
          description: What the operator must know about its result; null if nothing.
        undo:
          type: string
          description: 'The command that takes it back, while its results are in place.'
        undoAdvice:
          type: string
          description: That command in a sentence.
      description: A restore in `GET /api/restores`.
    RestoredConfig:
      required:
        - name
      type: object
      properties:
        name:
          type: string
        then:
          type: string
        now:
          type: string
      description: 'A config''s value at the time of a restore, and today. Null stands for the default.'
    RestoredRange:
      required:
        - firstLsn
        - lastLsn
        - from
      type: object
      properties:
        firstLsn:
          type: integer
          format: int64
        lastLsn:
          type: integer
          format: int64
        from:
          type: string
      description: 'Records, and the node or cluster that has them.'
    ResumeRequest:
      type: object
      properties:
        positions:
          maxItems: 1000
          type: array
          items:
            $ref: '#/components/schemas/GroupPosition'
          description: At most `MaxChannels`.
      description: '`POST /groups/resume`: asks a leader where groups resume in its partitions.'
    ResumeResponse:
      required:
        - lsns
        - empty
      type: object
      properties:
        lsns:
          type: array
          items:
            type: integer
            format: int64
          description: 'For each position, the LSN at which its group resumes; 0 if the node does not lead the partition.'
        empty:
          type: array
          items:
            type: integer
            format: int32
          description: The indexes of those positions at the start whose partitions have no message.
      description: The response to a `ResumeRequest`.
    RetireTopic:
      required:
        - type
        - name
        - topicId
      type: object
      properties:
        type:
          const: RetireTopic
        name:
          type: string
          description: The topic.
        topicId:
          type: integer
          description: Only if this is its id.
          format: int64
        mirrorVersion:
          type: integer
          description: 'Only while the topics are copies, at this `Version`.'
          format: int64
      additionalProperties: false
      description: 'Deletes a topic but keeps its channels, as a `RetiredTopic`.'
    RouteEntry:
      required:
        - endpoint
        - nodeId
        - term
      type: object
      properties:
        endpoint:
          type: string
          description: Base address of its node.
          format: uri
        nodeId:
          type: string
          description: Its node.
        term:
          type: integer
          description: The leader's term.
          format: int64
        incarnation:
          type: integer
          description: 'The node''s incarnation. A failure report names it, so that a late report does not affect a node that has restarted.'
          format: int64
      description: Where a channel's leader is.
    RouteView:
      required:
        - version
        - channels
      type: object
      properties:
        version:
          type: integer
          description: The version of the cluster state; never decreases.
          format: int64
        channels:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/RouteEntry'
          description: The channels that have a leader.
        offline:
          type: array
          items:
            type: string
          description: 'The channels without a leader, because no live node is available. A channel in neither list does not exist.'
        clusterId:
          type: string
          description: The cluster of these nodes.
        others:
          type: array
          items:
            $ref: '#/components/schemas/RouteEntry'
          description: 'The live nodes that lead nothing, at term 0. They serve the next route if all leaders are down.'
        trace:
          description: The last failover that was traced; null where none was.
          $ref: '#/components/schemas/FailoverMark'
        topicNames:
          type: object
          additionalProperties:
            type: string
          description: 'The Kafka names of topics whose channels are named otherwise, by the channel of partition 0.'
      description: '`GET /api/route`.'
    SalvageList:
      required:
        - throughLsn
        - count
        - ranges
      type: object
      properties:
        throughLsn:
          type: integer
          description: The log has been scanned up to this LSN.
          format: int64
        count:
          type: integer
          description: 'The number of records: messages, including those of committed transactions, and broadcast records.'
          format: int64
        ranges:
          maxItems: 1000
          type: array
          items:
            $ref: '#/components/schemas/SalvageRange'
          description: 'Their ranges, in log order. Records that are not messages lie between them.'
      description: The records of a channel that a promoted cluster lacks.
    SalvageRange:
      required:
        - firstLsn
        - lastLsn
        - count
      type: object
      properties:
        firstLsn:
          type: integer
          description: Its first such record.
          format: int64
        lastLsn:
          type: integer
          description: Its last.
          format: int64
        count:
          type: integer
          description: How many.
          format: int64
        txnId:
          type: integer
          description: 'If present, only the records of this transaction count. It is set if they are too scattered to list each run.'
          format: int64
        isEarlier:
          type: boolean
          description: There has been another promotion since the one that lost these records.
      description: A range of the log in which the promoted cluster lacks every visible record.
    SalvageView:
      required:
        - channels
      type: object
      properties:
        superseded:
          description: 'The promotion that superseded this cluster; absent if there was none, or if the cluster was since reattached or kept. The records found stay listed until the same channels replicate to that cluster again.'
          $ref: '#/components/schemas/Supersession'
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelSalvage'
          description: 'The channels, in order.'
      description: '`GET /api/salvage`: what only this cluster has since another was promoted in its place.'
    SavedOffset:
      required:
        - partition
        - offset
      type: object
      properties:
        partition:
          type: integer
          format: int32
        offset:
          type: integer
          format: int64
        note:
          type: string
      description: A committed offset on a deleted topic.
    ScanLogsRequest:
      type: object
      properties:
        channel:
          type: string
          description: 'The stored name of the only channel to scan. Without it, all are scanned.'
        withoutSecondary:
          type: boolean
          description: Repair channels without a topic even if a secondary cannot be asked for its copy.
      description: '`POST /api/repairs/scan`.'
    ScanPage:
      required:
        - messages
        - nextOffset
        - endOffset
      type: object
      properties:
        messages:
          type: array
          items:
            $ref: '#/components/schemas/TopicMessage'
          description: 'Committed messages, in the order of their offsets.'
        nextOffset:
          type: integer
          description: Where the next read continues.
          format: int64
        endOffset:
          type: integer
          description: The last stable offset.
          format: int64
        skipped:
          type: string
          description: 'Which offsets were passed without being read, and why.'
        highWatermark:
          type: integer
          description: 'The end offset, if an open transaction holds messages back.'
          format: int64
        olderOffset:
          type: integer
          description: Where a backward search continues. Absent if the partition is done.
          format: int64
      description: A leader's read for a search.
    ScheduleSwitchoverRequest:
      required:
        - to
        - at
      type: object
      properties:
        to:
          type: string
          description: The secondary.
        at:
          type: string
          description: When.
          format: date-time
      additionalProperties: false
      description: '`PUT /api/switchover`: a secondary is to be the primary at a set time.'
    ScheduledSwitchover:
      required:
        - to
        - at
        - scheduledAt
      type: object
      properties:
        to:
          type: string
          description: The secondary that is to be the primary.
        at:
          type: string
          description: When (UTC).
          format: date-time
        scheduledAt:
          type: string
          description: When that was ordered (UTC).
          format: date-time
      description: A switchover that waits for its time.
    ScramKeys:
      required:
        - storedKey
        - serverKey
      type: object
      properties:
        storedKey:
          type: string
          description: Checks a client's proof.
        serverKey:
          type: string
          description: Signs the server's last message.
        sessionIds:
          type: string
          description: 'The sessions taken over from replaced passwords. Write it back unchanged to keep them. Its own logins get the first, so any number of replacements needs one id. A password that has any is the mechanism''s own, and outlives a change of the other mechanism''s.'
      description: 'What a server stores of one password (RFC 5802), in base64. The password cannot be derived from it.'
    ScramVerifier:
      required:
        - mechanism
        - iterations
        - salt
        - current
      type: object
      properties:
        mechanism:
          enum:
            - sha256
            - sha512
          type: string
          description: The mechanism.
        iterations:
          maximum: 16384
          minimum: 4096
          type: integer
          description: PBKDF2 iterations.
          format: int32
        salt:
          type: string
          description: 1 to 256 bytes in base64.
        current:
          description: Of the current password.
          $ref: '#/components/schemas/ScramKeys'
        previous:
          description: 'Of the password before it, until the rotation is finished.'
          $ref: '#/components/schemas/ScramKeys'
      additionalProperties: false
      description: 'Checks a password for one mechanism. During a rotation it accepts the previous one too. They share the salt, since a SCRAM server sends the salt before it knows which password the client has.'
    SearchPage:
      required:
        - partitions
        - searchedMessages
        - searchedBytes
        - undecoded
        - skipped
      type: object
      properties:
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/SearchedPartition'
          description: 'Those that this step has read, in order.'
        searchedMessages:
          type: integer
          description: The messages that it has compared with the filter.
          format: int64
        searchedBytes:
          type: integer
          description: Their decompressed size.
          format: int64
        undecoded:
          type: integer
          description: 'Messages that might have matched if they had been decoded. They have a schema that was not read, or binary data.'
          format: int64
        undecodedReason:
          type: string
          description: Why the first of them was not decoded.
        skipped:
          type: array
          items:
            type: string
          description: A sentence for each range of offsets that could not be read.
        cursor:
          type: string
          description: 'Absent if the search is complete, and in a backward search.'
      description: One step of a search through a topic.
    SearchedPartition:
      required:
        - partition
        - messages
        - nextOffset
        - endOffset
      type: object
      properties:
        partition:
          type: integer
          description: Its number.
          format: int32
        messages:
          type: array
          items:
            $ref: '#/components/schemas/TopicMessage'
          description: The matches.
        nextOffset:
          type: integer
          description: The first offset that was not searched.
          format: int64
        endOffset:
          type: integer
          description: Where the search of this partition ends.
          format: int64
        olderOffset:
          type: integer
          description: Where a backward search continues. Absent if the partition is done.
          format: int64
        reachedAt:
          type: string
          description: The earliest timestamp that a backward step has passed.
          format: date-time
      description: What a step of a search has found in a partition.
    SecondaryLag:
      required:
        - channels
      type: object
      properties:
        channels:
          type: array
          items:
            type: string
          description: 'Partitions, and the metadata, that lag although the primary serves.'
        isCutStalled:
          type: boolean
          description: 'The cut stands still although the primary serves, so `read_committed` readers may wait.'
        isPrimaryUnreachable:
          type: boolean
          description: 'The primary is down, or the link to it is.'
      description: What a node of a secondary has failed to keep current for some seconds.
    SecondaryMetadata:
      required:
        - clusterId
      type: object
      properties:
        clusterId:
          type: string
          description: The secondary.
        metadata:
          description: All of it; null if the cluster does not follow that primary.
          $ref: '#/components/schemas/PortableMetadata'
        cut:
          description: 'The cut of its groups and transactions, dated by its last confirmation; null if it has none.'
          $ref: '#/components/schemas/MirrorCut'
        cutLsn:
          type: integer
          description: The cut's LSN at the primary. It is null if the metadata leader has changed since the last cut.
          format: int64
      description: What a secondary has of its primary's metadata.
    SecondaryMetadataRequest:
      required:
        - clusterId
      type: object
      properties:
        clusterId:
          type: string
          description: The primary.
      description: '`POST /mirror/metadata-copy`: asks a secondary for what it has of its primary''s metadata.'
    ServiceProblem:
      required:
        - kind
        - subject
        - cause
        - fix
      type: object
      properties:
        kind:
          type: string
          description: 'channel, group, limit, capacity, overloaded, storage, node, queue, job, import, restore, transaction, or pending for what is normal for some seconds. It is text, so that a reader can show a kind of a later version.'
        subject:
          type: string
          description: 'The channel, topic, group, transaction, limit, node, gateway, queue or storage service.'
        cause:
          type: string
          description: 'What fails and why, as a sentence that names the subject.'
        fix:
          type: string
          description: 'The operator''s next step, as a sentence.'
      description: Something that a node or gateway knows it cannot serve now.
    ServiceReport:
      required:
        - problems
      type: object
      properties:
        problems:
          type: array
          items:
            $ref: '#/components/schemas/ServiceProblem'
          description: 'The problems, those of the storage first.'
        isStorageDown:
          type: boolean
          description: The storage fails for the whole cluster.
      description: '`GET /status/service`: what the cluster cannot serve now. Similar problems share an entry.'
    SetCut:
      required:
        - type
        - staged
        - retired
      type: object
      properties:
        type:
          const: SetCut
        staged:
          type: integer
          description: How many there are.
          format: int32
        retired:
          type: integer
          description: 'Only with this many retired topics: one that was retired meanwhile lacks its records.'
          format: int32
        cut:
          description: The cut that they lead to; null if the secondary may lack their records.
          $ref: '#/components/schemas/MirrorCut'
      additionalProperties: false
      description: Applies the staged commands at once.
    SetGroupMembership:
      required:
        - type
        - groupId
        - name
        - membership
      type: object
      properties:
        type:
          const: SetGroupMembership
        groupId:
          type: string
          description: The group.
        name:
          type: string
          description: What its members call it.
        membership:
          description: The sharing.
          $ref: '#/components/schemas/GroupMembership'
      additionalProperties: false
      description: 'How the members of a group of Kafka''s clients have shared, kept for its next coordinator. Makes the group where there is none.'
    SetHighWatermark:
      required:
        - type
        - topic
        - partition
        - highWatermark
      type: object
      properties:
        type:
          const: SetHighWatermark
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: 'The partition, from 0.'
          format: int32
        highWatermark:
          type: integer
          description: Last LSN that can be read; 0 for none.
          format: int64
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: Sets a partition's high watermark. A value below the current one is accepted and changes nothing.
    SetKnownTransactions:
      required:
        - type
        - knownId
      type: object
      properties:
        type:
          const: SetKnownTransactions
        knownId:
          type: integer
          format: int64
      additionalProperties: false
      description: Replaces `KnownId`.
    SetMirrorState:
      required:
        - type
        - state
      type: object
      properties:
        type:
          const: SetMirrorState
        state:
          $ref: '#/components/schemas/MirrorState'
      additionalProperties: false
      description: Replaces the `MirrorState`.
    SetPartitionLeader:
      required:
        - type
        - topic
        - partition
        - term
      type: object
      properties:
        type:
          const: SetPartitionLeader
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: 'The partition, from 0.'
          format: int32
        leader:
          type: string
          description: Its leader; absent while it is offline.
        term:
          type: integer
          description: The term of that leadership. A partition that goes offline keeps its term.
          format: int64
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: Sets a partition's leader.
    SetReplicationFactor:
      required:
        - type
        - name
        - replicationFactor
      type: object
      properties:
        type:
          const: SetReplicationFactor
        name:
          type: string
          description: The topic.
        replicationFactor:
          maximum: 7
          minimum: 1
          type: integer
          description: 'Replicas of each partition, the leader''s included.'
          format: int32
      additionalProperties: false
      description: Changes how many replicas a topic's partitions have. It needs Alter on the cluster.
    SetTransactionReport:
      required:
        - type
        - report
      type: object
      properties:
        type:
          const: SetTransactionReport
        report:
          $ref: '#/components/schemas/TransactionReport'
      additionalProperties: false
      description: Replaces `Recovery`.
    SoftDeleteTopic:
      required:
        - type
        - name
        - clusterId
      type: object
      properties:
        type:
          const: SoftDeleteTopic
        name:
          type: string
          description: The topic.
        clusterId:
          type: string
          description: The cluster whose metadata this is.
        topicId:
          type: integer
          description: Only if this is its id.
          format: int64
        retires:
          type: boolean
          description: It stands for a `RetireTopic`.
        mirrorVersion:
          type: integer
          description: See `MirrorVersion`.
          format: int64
      additionalProperties: false
      description: 'Deletes or retires a topic, and keeps it as a `RestorableTopic`. The metadata leader writes it in place of its `Removal`, whose meaning is fixed by the logs of earlier versions.'
    SourcePosition:
      required:
        - clusterId
        - channel
        - lsn
        - timeTick
      type: object
      properties:
        clusterId:
          type: string
        channel:
          type: string
        lsn:
          type: integer
          format: int64
        timeTick:
          type: integer
          format: int64
      description: Position of a replicated record in its source channel.
    StageCommand:
      required:
        - type
        - index
        - command
      type: object
      properties:
        type:
          const: StageCommand
        index:
          type: integer
          description: Its place among them. 0 drops what an interrupted sync has left.
          format: int32
        command:
          description: The change.
          $ref: '#/components/schemas/MetadataCommand'
      additionalProperties: false
      description: A change of groups or transactions that takes effect with the next `SetCut`.
    StatusChannel:
      required:
        - name
        - term
        - replicas
      type: object
      properties:
        name:
          type: string
          description: Its name.
        leader:
          type: string
          description: The node that leads it; absent while none can.
        term:
          type: integer
          description: The term of that leadership.
          format: int64
        lastLsn:
          type: integer
          description: The last durable LSN that its leader reported; absent before the first report.
          format: int64
        replicas:
          type: array
          items:
            $ref: '#/components/schemas/ReplicaView'
          description: Its other copies.
        topic:
          type: string
          description: The Kafka name of its topic; absent for a channel without a topic.
        partition:
          type: integer
          description: Its partition of that topic.
          format: int32
      description: A channel and its placement.
    StatusView:
      required:
        - at
        - clusterId
        - role
        - version
        - nodes
        - channelCount
        - offlineCount
        - channels
        - targets
        - operations
        - timeline
      type: object
      properties:
        at:
          type: string
          description: When the tables were read (UTC).
          format: date-time
        clusterId:
          type: string
          description: Whose status.
        role:
          enum:
            - standalone
            - primary
            - secondary
          type: string
          description: Its role in replication.
        version:
          type: integer
          description: Version of the cluster state. It increases with every leader change.
          format: int64
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/NodeStatus'
          description: 'The nodes, by id.'
        channelCount:
          type: integer
          description: How many channels there are.
          format: int32
        offlineCount:
          type: integer
          description: How many of them have no leader.
          format: int32
        channels:
          type: array
          items:
            $ref: '#/components/schemas/StatusChannel'
          description: 'Channels in creation order. If not all fit, those with problems take priority.'
        targets:
          type: array
          items:
            $ref: '#/components/schemas/TargetStatus'
          description: The progress of each cluster that this one replicates to.
        operations:
          type: array
          items:
            $ref: '#/components/schemas/Operation'
          description: What is running.
        timeline:
          type: array
          items: { }
          description: 'Events, newest first, as in GET /api/timeline, without reconciliation passes.'
        source:
          type: string
          description: The cluster that this one follows; absent if there is none.
        superseded:
          description: The cluster that was promoted in this one's place; absent if there is none.
          $ref: '#/components/schemas/Supersession'
        writeRefusal:
          type: string
          description: 'Why it takes no writes, if it has left its pair or has not joined it yet.'
        mirror:
          description: How far its topics are mirrored; absent where none are.
          $ref: '#/components/schemas/MirrorStatus'
        unreplicated:
          type: array
          items:
            $ref: '#/components/schemas/Unreplicated'
          description: What the configuration leaves unprotected; absent if everything is protected.
        pause:
          description: Holds failovers back; absent where none does.
          $ref: '#/components/schemas/PauseView'
      description: '`GET /status/cluster`: a cluster on one page, for people. However large the cluster, the lists are short.'
    StoredRole:
      required:
        - peers
      type: object
      properties:
        topics:
          description: See `Topics`.
          $ref: '#/components/schemas/TopicFilter'
        source:
          type: string
          description: See `Source`.
        peers:
          type: array
          items:
            $ref: '#/components/schemas/MirrorPeer'
          description: See `Peers`.
        maxLagMs:
          type: integer
          description: See `MaxLagMs`.
          format: int64
        witness:
          description: See `Witness`.
          $ref: '#/components/schemas/WitnessStanding'
        primarySince:
          type: integer
          description: See `PrimarySince`.
          format: int64
        tookOver:
          type: boolean
          description: '`Switchover`, without a source.'
        handedOver:
          type: boolean
          description: '`Switchover`, with a source.'
        promotedFrom:
          type: string
          description: See `From`.
        promotionBroadcastId:
          type: integer
          description: See `BroadcastId`.
          format: int64
        promotionAuthor:
          type: string
          description: See `Author`.
        formerPrimary:
          description: See `FormerPrimary`.
          $ref: '#/components/schemas/MirrorPeer'
        promoteAs:
          enum:
            - lossless
            - cut
            - keepAll
          type: string
          description: See `Mode`.
        promotionWitnessed:
          type: boolean
          description: The promotion has won the witness.
        detachedFrom:
          type: string
          description: See `From`.
        detachedWhenReplaced:
          type: boolean
          description: See `WasReplaced`.
        readOnlyCopyOf:
          description: See `Of`.
          $ref: '#/components/schemas/MirrorPeer'
        readOnlyCopyToken:
          type: string
          description: Only stored. No response has it.
        discardVersion:
          type: integer
          description: See `DiscardVersion`.
          format: int64
        handingOverTo:
          type: string
          description: See `Successor`.
        handoverId:
          type: string
          description: See `OperationId`.
        isRedacted:
          type: boolean
          description: See `IsRedacted`.
        successorEpoch:
          type: integer
          description: See `SuccessorEpoch`.
          format: int64
        overriddenWitness:
          description: See `OverriddenWitness`.
          $ref: '#/components/schemas/WitnessStanding'
        suspended:
          description: See `Suspended`.
          $ref: '#/components/schemas/SuspendedProtection'
      description: 'A `PairRole` as the column `Mirror` and the HTTP bodies have it. Released versions read and write these fields, so they keep their names and meanings. Only this type reads them: see `ToRole` and `Of`.'
    StreamAck:
      required:
        - streamId
        - sequence
        - endsStream
      type: object
      properties:
        streamId:
          type: integer
          description: See `StreamId`.
          format: int64
        sequence:
          type: integer
          description: 'Counts from 1. Several are in flight, and may arrive in any order.'
          format: int64
        endsStream:
          type: boolean
          description: 'The secondary wants other partitions, and asks for them when the stream has ended.'
      description: The request only reports positions to an open stream.
    Subscription:
      required:
        - names
      type: object
      properties:
        names:
          type: array
          items:
            type: string
          description: 'Topic names, distinct and in order. The topics need not exist.'
        pattern:
          type: string
          description: An RE2 pattern for further topics.
        principals:
          type: array
          items:
            type: string
          description: 'Whose ACLs restrict the pattern. Null for the superuser, and without a pattern.'
        topicsHash:
          type: string
          description: The `Hash` that the group's targets were computed for; null if they are outdated.
      additionalProperties: false
      description: What members subscribe to. A group stores each distinct subscription once.
    Supersession:
      required:
        - by
        - broadcastId
        - at
      type: object
      properties:
        by:
          type: string
          description: The cluster that was promoted.
        broadcastId:
          type: integer
          description: The broadcast that forced the promotion.
          format: int64
        at:
          type: string
          description: When this cluster learnt of it (UTC).
          format: date-time
        refusesWrites:
          type: boolean
          description: 'Always true: client writes are rejected until an operator attaches or detaches this cluster.'
      description: What a former primary knows of the promotion that replaced it.
    SupersessionReport:
      required:
        - version
        - by
        - broadcastId
      type: object
      properties:
        version:
          type: integer
          description: The configuration version under which it saw that.
          format: int64
        by:
          type: string
          description: The promoted cluster.
        broadcastId:
          type: integer
          description: The broadcast that forced it.
          format: int64
        epoch:
          type: integer
          description: The epoch of the promoted cluster.
          format: int64
        author:
          type: string
          description: 'Who requested the promotion, as the promoted cluster says.'
      description: '`POST /api/supersession`: a node has seen that another cluster was promoted in place of its own.'
    SuspendedProtection:
      type: object
      properties:
        maxLagMs:
          type: integer
          description: See `MaxLagMs`; null if no limit is suspended.
          format: int64
        witness:
          description: Null if no witness is suspended.
          $ref: '#/components/schemas/WitnessConfiguration'
        isRestoring:
          type: boolean
          description: The primary sets them again when its secondaries have caught up.
      additionalProperties: false
      description: 'The RPO and the witness that a promotion has taken out of force. A witness is kept only with RPO 0. They stay in the role until a configuration has them again, or an operator drops them. Also the body of `PUT /api/mirror/suspended`.'
    SwitchoverView:
      type: object
      properties:
        scheduled:
          description: The one that waits for its time; absent where none does.
          $ref: '#/components/schemas/ScheduledSwitchover'
        preconditions:
          type: array
          items:
            $ref: '#/components/schemas/Precondition'
          description: 'With `to` in the query: what must hold for a switchover to that cluster, as it is now.'
      description: '`GET /api/switchover`.'
    SyncProof:
      required:
        - version
        - isClose
        - isInSync
      type: object
      properties:
        version:
          type: integer
          description: The configuration version that every node had heard before the check.
          format: int64
        isClose:
          type: boolean
          description: 'It knows the witness and fetches everything, and writes could wait for it again.'
        isInSync:
          type: boolean
          description: 'Every node waits for it, and it has all that was acknowledged before.'
      description: '`GET /mirror/in-sync`: how close the secondary is, as the primary''s metadata leader has just checked.'
    SyncState:
      required:
        - phase
      type: object
      properties:
        phase:
          enum:
            - 'off'
            - 'on'
            - ending
            - unconfirmed
            - unlisted
          type: string
          description: The promise.
        fenceId:
          type: integer
          description: 'While it is unconfirmed: a secondary may know the transactions and producers through this id, and would let them commit. So nothing more of theirs is acknowledged.'
          format: int64
      description: 'RPO 0 in the metadata log, where it is ordered with commits and reaches the secondaries. The primary''s metadata leader makes it follow the configuration. Each step is one record, and the next leader continues from there.'
    SyncTopics:
      required:
        - patterns
      type: object
      properties:
        patterns:
          type: array
          items:
            type: string
          description: The names and patterns that the operator has chosen; at least one.
        confirmed:
          type: array
          items:
            type: string
          description: The patterns of whose topics every secondary keeps all that was acknowledged without it.
        confirmedUnder:
          type: integer
          description: The primary's configuration version that names those secondaries.
          format: int64
      description: 'The topics that have RPO 0 whatever the pair''s lag limit is. They are part of the `MirrorState`, so they reach the secondaries and outlast every change of roles. Each step is one record, and the next metadata leader continues from there. a pattern is its topics'' writes and reads a promotion keeps it goes on to absent do not wait what the cut has chosen, by the operator chosen wait, on each node that has this state what has waited confirmed, when the secondaries have the rest confirmed wait all that clients saw chosen, under a new configuration Nothing waits, and nothing is confirmed, while the primary has no secondary or the witness lets it go on alone.'
    SyncTopicsChange:
      required:
        - patterns
        - isChosen
      type: object
      properties:
        patterns:
          type: array
          items:
            type: string
          description: Topic names or patterns.
        isChosen:
          type: boolean
          description: True adds them. False removes the stored patterns that they match.
      additionalProperties: false
      description: '`POST /api/mirror/sync-topics`: changes the `SyncTopics`. A retry changes nothing more.'
    SyncTopicsChanged:
      required:
        - patterns
        - unaware
      type: object
      properties:
        patterns:
          type: array
          items:
            type: string
          description: All that are chosen now.
        unaware:
          type: array
          items:
            type: string
          description: The secondaries that have not confirmed the change.
      description: The response to a `SyncTopicsChange`.
    SyncTopicsProgress:
      required:
        - patterns
        - mirroredLsn
      type: object
      properties:
        patterns:
          type: array
          items:
            type: string
        mirroredLsn:
          type: integer
          format: int64
      description: 'The patterns of the topics with RPO 0, and the LSN through which every secondary has the metadata.'
    SyncTopicsStatus:
      required:
        - patterns
        - isConfirmed
        - topics
      type: object
      properties:
        patterns:
          type: array
          items:
            type: string
          description: The names and patterns that are chosen for RPO 0.
        isConfirmed:
          type: boolean
          description: Every secondary has confirmed every pattern.
        topics:
          type: array
          items:
            $ref: '#/components/schemas/ProtectedTopic'
          description: The topics that match.
      description: How far the promise of the `SyncTopics` holds.
    TakenHistory:
      required:
        - clusterId
        - channel
        - lsn
        - timeTick
      type: object
      properties:
        clusterId:
          type: string
          description: The other cluster.
        channel:
          type: string
          description: The channel there.
        lsn:
          type: integer
          description: Source LSN of the last replicated record.
          format: int64
        timeTick:
          type: integer
          description: Its time tick; see `HasAny`.
          format: int64
        missing:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
          description: Records that were deleted before they could be sent; absent if there are none.
        sinceLsn:
          type: integer
          description: 'The local LSN from which this channel held only that cluster''s records, when it last followed that cluster; 0 if unknown.'
          format: int64
        throughLsn:
          type: integer
          description: The local LSN at which that range ends.
          format: int64
        sentBack:
          type: boolean
          description: 'A later configuration made that cluster replicate from this one, so its log may hold this cluster''s records after lsn.'
      description: 'What a channel has replicated from a current or former source channel: everything that the source sends up to a position, except records deleted before they could be sent. A source that connects or reconnects uses it to decide where to start and what to skip.'
    TargetKnowledge:
      required:
        - taken
        - isWhole
        - holdsFollowed
      type: object
      properties:
        taken:
          type: array
          items:
            $ref: '#/components/schemas/TakenHistory'
          description: One entry for each channel that it follows or followed.
        isWhole:
          type: boolean
          description: 'If true, anything not in taken was never replicated. If false, that is unknown.'
        holdsFollowed:
          type: boolean
          description: 'The channel has the record that the source says it replicated from it. If not, the channel''s log was lost and recreated.'
        openTxnId:
          type: integer
          description: The partly received replicated transaction; absent if there is none.
          format: int64
      description: 'What a channel has of other clusters'' records, so that a source knows where to start and what to skip.'
    TargetStanding:
      required:
        - clusterId
      type: object
      properties:
        clusterId:
          type: string
          description: The other cluster.
        phase:
          enum:
            - connecting
            - shipping
            - refused
            - historyGone
            - superseded
          type: string
          description: The phase of the least advanced task; absent until every channel's leader has reported its task.
        lagMs:
          type: integer
          description: The highest lag of any channel (milliseconds); absent if the phase is.
          format: int64
        reason:
          type: string
          description: 'Why the target receives nothing, if so.'
        missing:
          type: object
          additionalProperties:
            type: array
            items:
              $ref: '#/components/schemas/LsnRange'
          description: 'Records that the target will never receive, by channel of this cluster; absent if there are none.'
      description: 'The status of a cluster that this one replicates to, over all channels.'
    TargetStatus:
      required:
        - clusterId
        - lacking
      type: object
      properties:
        clusterId:
          type: string
          description: The other cluster.
        phase:
          enum:
            - connecting
            - shipping
            - refused
            - historyGone
            - superseded
          type: string
          description: The phase of the least advanced task; absent until a leader has reported its task.
        lagMs:
          type: integer
          description: The highest lag of any channel (milliseconds); absent if the phase is.
          format: int64
        channel:
          type: string
          description: The channel that both values refer to.
        reason:
          type: string
          description: 'Why the target receives nothing, if so.'
        lacking:
          type: integer
          description: How many channels have records that the other cluster will never get.
          format: int32
        topic:
          type: string
          description: 'The Kafka name of its topic, if it has one.'
        partition:
          type: integer
          description: Its partition of that topic.
          format: int32
      description: 'The progress of a cluster that this one replicates to, over all channels.'
    ThrottledClient:
      required:
        - user
        - clientId
        - quota
        - throttleMs
      type: object
      properties:
        user:
          type: string
          description: The user.
        clientId:
          type: string
          description: Empty for HTTP requests.
        quota:
          description: 'The quota that they exceeded, perhaps together with others.'
          $ref: '#/components/schemas/Quota'
        throttleMs:
          type: integer
          description: Their last throttle time.
          format: int32
      description: The connections of one user with one client id.
    ThrottledView:
      required:
        - gatewayId
        - clients
        - isComplete
      type: object
      properties:
        gatewayId:
          type: string
          description: The gateway that responded. Others throttle by themselves.
        clients:
          maxItems: 1000
          type: array
          items:
            $ref: '#/components/schemas/ThrottledClient'
          description: 'By user, client id and key.'
        isComplete:
          type: boolean
          description: False if there were more than it lists.
      description: '`GET /status/throttled`: whom one gateway has throttled in the last minute, by a quota that is still the same.'
    TimelineEntry:
      required:
        - id
        - kind
        - at
        - summary
      type: object
      properties:
        id:
          type: string
          description: Unique per event. Writing the entry twice keeps one row.
        kind:
          type: string
          description: 'The kind of event: `failover`, `moved`, `promotionFinished` and so on.'
        at:
          type: string
          format: date-time
        summary:
          type: string
          description: One sentence for an operator.
        operationId:
          type: string
          description: 'The operation it belongs to, if any.'
        steps:
          type: array
          items:
            $ref: '#/components/schemas/TimelineStep'
          description: 'Timings, if the event has steps.'
        by:
          type: string
          description: 'The command''s verified principal. What the caller says of itself follows as `(client: …)`.'
        reason:
          type: string
          description: 'The command''s reason, if given.'
        was:
          type: array
          items:
            type: string
          description: The old values of a destructive change.
        undo:
          type: array
          items:
            type: string
          description: 'The `baton` commands that undo it, in order, quoted for bash.'
        omitted:
          type: integer
          description: How many changes of a burst have their undo only in a node's log.
          format: int64
      description: An event in `GET /api/timeline`. Writing the same id and time twice leaves one row.
    TimelineStep:
      required:
        - name
        - elapsedMs
      type: object
      properties:
        name:
          type: string
        elapsedMs:
          type: integer
          format: int64
        detail:
          type: string
      description: A step of an event and its duration.
    TopicAssignment:
      required:
        - topicId
        - partitions
      type: object
      properties:
        topicId:
          type: string
          description: The topic.
          format: uuid
        partitions:
          type: array
          items:
            type: integer
            format: int32
          description: The partitions.
        since:
          type: integer
          description: 'For partitions that a member owns: the epoch in which it got them.'
          format: int32
      additionalProperties: false
      description: Some partitions of one topic.
    TopicChannel:
      required:
        - name
        - topicId
      type: object
      properties:
        name:
          type: string
          description: Its name.
        topicId:
          type: integer
          description: The topic that it belongs to.
          format: int64
        replicationFactor:
          maximum: 7
          minimum: 1
          type: integer
          description: 'The requested number of replicas, including the leader.'
          format: int32
          default: 1
        lastTerm:
          type: integer
          description: 'For a restored topic, the highest term of its logs.'
          format: int64
        topic:
          type: string
          description: 'The Kafka name of the topic, for messages and metrics. One of its channels is enough.'
      additionalProperties: false
      description: A channel to create for a partition.
    TopicChannelsResponse:
      required:
        - version
        - channels
      type: object
      properties:
        version:
          type: integer
          description: The version of the cluster state that has these channels.
          format: int64
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelView'
          description: 'All requested channels, in request order, whether this request or an earlier one created them.'
      description: 200 of `POST /api/topics/channels`.
    TopicDefaults:
      required:
        - partitions
        - replicationFactor
        - retentionMs
        - retentionBytes
      type: object
      properties:
        partitions:
          type: integer
          description: '`Metadata:DefaultPartitions`.'
          format: int32
        replicationFactor:
          type: integer
          description: '`Metadata:DefaultReplicationFactor`.'
          format: int32
        retentionMs:
          type: integer
          description: '`Wal:RetainMs`.'
          format: int64
        retentionBytes:
          type: integer
          description: '`Wal:RetainBytes`.'
          format: int64
        newTopicConfigs:
          type: string
          description: '`Metadata:DefaultTopicConfigs`, if it is set. Only new topics get these.'
        restoreWindowMs:
          type: integer
          description: The default of `file.delete.delay.ms`.
          format: int64
      description: The cluster's defaults for configs that a topic does not set.
    TopicFilter:
      oneOf:
        - const: all
        - type: object
          properties:
            include:
              type: array
              items:
                type: string
              default:
                - '*'
            exclude:
              type: array
              items:
                type: string
          additionalProperties: false
      description: 'Topics by their Kafka names. In a pattern, `*` matches any characters and `?` matches one. In JSON it is `"all"`, or an object with the two lists.'
    TopicLag:
      required:
        - groupId
        - group
        - topic
        - unknownPartitions
      type: object
      properties:
        groupId:
          type: string
          description: The group's id in the metadata.
        group:
          type: string
          description: Its name for Kafka clients.
        topic:
          type: string
          description: What they call the topic.
        lag:
          description: Of the known partitions; absent if 0 while others are unknown.
          $ref: '#/components/schemas/ConsumerLag'
        unknownPartitions:
          type: integer
          description: Partitions whose leader gave no result.
          format: int32
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionLag'
          description: 'Each partition, if one group was asked for.'
        transaction:
          description: 'The oldest open transaction that holds messages back. Without one, the oldest that has offsets of the group.'
          $ref: '#/components/schemas/TransactionSummary'
      description: A group's lag on a topic.
    TopicLogs:
      required:
        - name
        - generation
      type: object
      properties:
        name:
          type: string
        generation:
          type: integer
          format: int64
      description: 'A topic''s logs, by the name and generation under which they were created. A restore does not rename them.'
    TopicLoss:
      required:
        - partitions
      type: object
      properties:
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionMirror'
          description: Each partition.
        maxLagMs:
          type: integer
          description: 'The bound on lag that the primary had, as far as this cluster has heard.'
          format: int64
        problem:
          type: string
          description: 'Why the partitions are not known, where they are not.'
        patterns:
          description: 'The mirrored topics. The old primary''s other topics are lost with it, and nothing else here covers them.'
          $ref: '#/components/schemas/TopicFilter'
        epoch:
          type: integer
          description: The epoch that the promotion has begun.
          format: int64
        transactions:
          description: What the promotion did with Kafka transactions; null before it.
          $ref: '#/components/schemas/TransactionReport'
        cut:
          description: The promotion's mode and cut. Null where the cluster did not report them.
          $ref: '#/components/schemas/CutStatus'
        partialPartitions:
          type: integer
          description: Partitions whose older records the secondary was attached without.
          format: int32
        importing:
          type: array
          items:
            type: string
          description: 'In a dry run: the topics whose import it would end. Null after the promotion.'
        syncTopics:
          description: See `SyncTopics`.
          $ref: '#/components/schemas/SyncTopicsStatus'
      description: 'What a forced promotion may cost the mirrored topics. Only the old primary knows the exact loss: `baton salvage`.'
    TopicMessage:
      required:
        - offset
        - timestamp
        - headers
      type: object
      properties:
        offset:
          type: integer
          description: Its Kafka offset.
          format: int64
        timestamp:
          type: string
          description: Its Kafka timestamp.
          format: date-time
        key:
          contentEncoding: base64
          type: string
          description: Absent if it is null.
        value:
          contentEncoding: base64
          type: string
          description: Absent if it is null.
        headers:
          type: array
          items:
            $ref: '#/components/schemas/MessageHeader'
          description: In their order.
        text:
          description: 'Set by a search, and by a read that asks for it.'
          $ref: '#/components/schemas/MessageText'
      description: A message of a partition.
    TopicOrigin:
      required:
        - clusterId
        - topicId
        - createdAt
      type: object
      properties:
        clusterId:
          type: string
          description: The cluster on which it was created.
        topicId:
          type: integer
          description: Its id there.
          format: int64
        createdAt:
          type: string
          description: When; a cluster that is deployed anew under its old id gives out the same topic ids again.
          format: date-time
      description: The identity of a topic across clusters. A topic that is deleted and created again has another.
    TopicOutline:
      required:
        - name
        - id
        - partitions
        - replicationFactor
      type: object
      properties:
        name:
          type: string
          description: The Kafka name.
        id:
          type: string
          description: Its Kafka id.
          format: uuid
        partitions:
          type: integer
          description: The partition count.
          format: int32
        replicationFactor:
          type: integer
          description: The replicas of each partition in one cluster.
          format: int32
      description: 'What Kafka''s Metadata says of a topic, apart from its brokers.'
    TopicPositions:
      required:
        - name
        - origin
        - partitions
      type: object
      properties:
        name:
          type: string
        origin:
          $ref: '#/components/schemas/TopicOrigin'
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionPosition'
      description: Partitions of one topic.
    TopicRemnant:
      required:
        - name
        - topicId
      type: object
      properties:
        name:
          type: string
          description: Its Kafka name.
        topicId:
          type: integer
          description: Its id.
          format: int64
        deletedAt:
          type: string
          description: Absent for a copy that still exists.
          format: date-time
        keptFor:
          type: string
          description: Why it cannot be erased now.
      description: 'A deleted or replaced topic, or the unfinished copy of a restore.'
    TopicReport:
      required:
        - at
        - name
        - createdAt
        - replicationFactor
        - usage
        - unknownNodes
        - mayRead
        - partitions
        - groupCount
        - groups
      type: object
      properties:
        at:
          type: string
          description: When its leaders were asked.
          format: date-time
        name:
          type: string
          description: Its Kafka name.
        createdAt:
          type: string
          description: When it was created.
          format: date-time
        replicationFactor:
          type: integer
          description: 'Replicas of each partition, with the leader.'
          format: int32
        usage:
          description: The sum over its partitions.
          $ref: '#/components/schemas/TopicUsage'
        unknownNodes:
          type: array
          items:
            type: string
          description: Its leaders that gave no figures.
        mayRead:
          type: boolean
          description: Whether the caller may read its messages.
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionSummary'
          description: A page of its partitions.
        configs:
          type: array
          items:
            $ref: '#/components/schemas/EffectiveConfig'
          description: Needs DescribeConfigs.
        groupCount:
          type: integer
          description: How many groups that the reader may describe have committed offsets on it.
          format: int32
        groups:
          type: array
          items:
            $ref: '#/components/schemas/GroupSummary'
          description: The 100 that lag most here.
      description: '`GET /status/topic`: one topic.'
    TopicRestoreRequest:
      required:
        - topic
        - at
      type: object
      properties:
        topic:
          type: string
          description: The Kafka name that the topic had at that time.
        at:
          type: string
          description: The time.
          format: date-time
        newName:
          type: string
          description: An asterisk stands for each topic's name. See `Wildcard`.
        replace:
          type: boolean
          description: Deletes the topic that has the result's name.
          default: false
        dryRun:
          type: boolean
          description: Only returns the `RestorePreview`.
          default: false
        otherTopics:
          maxItems: 49
          type: array
          items:
            type: string
          description: They return to the same moment.
        wholeTransactions:
          type: boolean
          description: 'Has no effect, and goes in the next release. The `baton` of 0.11.0 sends it.'
          default: false
        withoutGroups:
          type: boolean
          description: The result gets no group offsets.
          default: false
        groups:
          type: array
          items:
            type: string
          description: They also return in the topics that are not restored.
      additionalProperties: false
      description: '`POST /api/topics/restore`.'
    TopicSummary:
      required:
        - name
        - replicationFactor
        - usage
      type: object
      properties:
        name:
          type: string
        replicationFactor:
          type: integer
          format: int32
        usage:
          $ref: '#/components/schemas/TopicUsage'
      description: 'A topic in a list, under its Kafka name.'
    TopicUsage:
      required:
        - partitions
        - offlinePartitions
        - underReplicatedPartitions
        - unknownPartitions
      type: object
      properties:
        partitions:
          type: integer
          description: How many partitions there are.
          format: int32
        offlinePartitions:
          type: integer
          description: Those without a leader.
          format: int32
        underReplicatedPartitions:
          type: integer
          description: Fewer in sync than the factor and the nodes allow.
          format: int32
        unknownPartitions:
          type: integer
          description: 'The sums lack these, and are absent if they would be 0.'
          format: int32
        sizeBytes:
          type: integer
          description: Their bytes in the storage account.
          format: int64
        messagesPerSecond:
          type: number
          description: 'Writes, over the last two steps of the history.'
          format: double
        bytesPerSecond:
          type: number
          description: 'The same for their bytes, as they are stored.'
          format: double
        history:
          description: Absent if all partitions are unknown.
          $ref: '#/components/schemas/WriteHistory'
        startingPartitions:
          type: integer
          description: 'Of those, fully placed ones of topics under a minute old. Absent if none.'
          format: int32
      description: 'Sums over some partitions. A sum covers those that are known, and is absent if it is 0 while others are unknown.'
    TopicView:
      required:
        - name
        - topicId
        - createdAt
        - replicationFactor
        - config
        - partitions
      type: object
      properties:
        name:
          type: string
          description: Its name.
        topicId:
          type: integer
          description: 'Its id: LSN of its creation.'
          format: int64
        createdAt:
          type: string
          description: When.
          format: date-time
        replicationFactor:
          type: integer
          description: 'Replicas per partition, including the leader.'
          format: int32
        config:
          type: object
          additionalProperties:
            type: string
          description: Its settings.
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionView'
          description: 'All partitions, in order.'
        origin:
          description: 'Where it was created, if it is a mirrored copy.'
          $ref: '#/components/schemas/TopicOrigin'
        hidesConfigs:
          type: boolean
          description: 'Its configs are left out, since the caller lacks DescribeConfigs on it.'
      description: A topic.
    TopicsReport:
      required:
        - at
        - clusterId
        - reader
        - total
        - matched
        - summary
        - unknownNodes
        - topics
      type: object
      properties:
        at:
          type: string
          description: When their leaders were asked.
          format: date-time
        clusterId:
          type: string
          description: The cluster.
        reader:
          description: Who asks.
          $ref: '#/components/schemas/ReportReader'
        total:
          type: integer
          description: The topics that the caller may describe.
          format: int32
        matched:
          type: integer
          description: How many of them match the search.
          format: int32
        summary:
          description: 'Over all, whatever the search.'
          $ref: '#/components/schemas/TopicUsage'
        unknownNodes:
          type: array
          items:
            type: string
          description: Leaders that gave no figures.
        topics:
          type: array
          items:
            $ref: '#/components/schemas/TopicSummary'
          description: The page.
      description: '`GET /status/topics`: a page of the topics that the reader may describe.'
    TopologyView:
      required:
        - clusterId
        - version
        - role
        - nodes
        - channels
      type: object
      properties:
        clusterId:
          type: string
        version:
          type: integer
          format: int64
        role:
          enum:
            - standalone
            - primary
            - secondary
          type: string
        nodes:
          type: array
          items:
            $ref: '#/components/schemas/NodeView'
        channels:
          type: array
          items:
            $ref: '#/components/schemas/ChannelView'
        pause:
          description: Holds failovers back; absent where none does.
          $ref: '#/components/schemas/PauseView'
        programVersion:
          type: string
          description: The version of the control plane.
      description: '`GET /api/topology`.'
    TornTransaction:
      required:
        - producerId
        - txnId
        - startedAt
        - reason
      type: object
      properties:
        transactionalId:
          type: string
          description: Null if it was never replicated.
        producerId:
          type: integer
          description: Its producer.
          format: int64
        txnId:
          type: integer
          description: 'Its id, which HTTP readers see on its messages.'
          format: int64
        startedAt:
          type: string
          description: When it began.
          format: date-time
        reason:
          type: string
          description: What is missing.
      description: A Kafka transaction that a forced promotion may have left incomplete.
    TransactionFound:
      required:
        - version
      type: object
      properties:
        version:
          type: integer
          description: See `VersionOf`.
          format: int64
        error:
          enum:
            - none
            - invalidCommitOffsetSize
            - policyViolation
            - invalidTxnState
            - invalidProducerIdMapping
            - concurrentTransactions
            - unknownProducerId
            - producerFenced
          type: string
          description: 'For a Produce, why its producer has no ongoing transaction.'
        txnId:
          type: integer
          description: The ongoing transaction.
          format: int64
        notIncluded:
          type: array
          items:
            $ref: '#/components/schemas/PartitionKey'
          description: The partitions that it does not include.
        hasOffsets:
          type: boolean
          description: The ongoing transaction has offsets to commit.
        topicIds:
          type: object
          additionalProperties:
            type: integer
            format: int64
          description: 'For a Produce, the id of each of its topics that exists, by Kafka''s name.'
      description: The response to a `TransactionLookup`.
    TransactionList:
      required:
        - transactions
        - total
        - unknownNodes
      type: object
      properties:
        transactions:
          type: array
          items:
            $ref: '#/components/schemas/TransactionRow'
          description: 'The oldest 1,000.'
        total:
          type: integer
          description: How many there are.
          format: int32
        unknownNodes:
          type: array
          items:
            type: string
          description: Nodes that did not list their HTTP transactions.
      description: '`GET /status/transactions`: the open transactions, the oldest first.'
    TransactionLookup:
      required:
        - transactionalId
      type: object
      properties:
        transactionalId:
          type: string
          description: The request's transactional id.
        producerId:
          type: integer
          description: 'For a Produce, its producer.'
          format: int64
        epoch:
          type: integer
          description: Its epoch.
          format: int16
        partitions:
          type: array
          items:
            $ref: '#/components/schemas/PartitionKey'
          description: 'Its partitions, by Kafka''s topic names; null for any other request.'
      description: Without `partitions` it asks for the version. With them it asks for the ongoing transaction of that producer and epoch.
    TransactionOffset:
      required:
        - groupId
        - topic
        - partition
        - offset
      type: object
      properties:
        groupId:
          type: string
          description: The group.
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: The partition.
          format: int32
        offset:
          type: integer
          description: As `Offset`.
          format: int64
        note:
          type: string
          description: As `Note`.
        previous:
          type: integer
          description: 'From the decision on, the offset that it replaced. Nothing reads it, but stored commands have it.'
          format: int64
        version:
          type: integer
          description: 'The version of the request that sent it, and then of the decision that applied it; 0 if it is not known.'
          format: int64
      description: An offset that a transaction commits.
    TransactionPartition:
      required:
        - topic
        - partition
      type: object
      properties:
        topic:
          type: string
          description: Its topic.
        partition:
          type: integer
          description: Its number.
          format: int32
        lastLsn:
          type: integer
          description: The transaction's last record there; 0 for none. Only versions before 0.4.0 note it.
          format: int64
        markerLsn:
          type: integer
          description: 'Its marker there, once it is `Committed`.'
          format: int64
      description: A partition of a transaction.
    TransactionReport:
      required:
        - epoch
        - isDone
      type: object
      properties:
        epoch:
          type: integer
          description: The cluster epoch that the promotion began.
          format: int64
        isDone:
          type: boolean
          description: False until every partition is checked. Transactional producers wait for that.
        aborted:
          type: integer
          description: Transactions that it aborted everywhere.
          format: int32
        completed:
          type: integer
          description: Commits that get their missing markers.
          format: int32
        tornCount:
          type: integer
          description: Transactions of which a part may be visible and another lost.
          format: int32
        torn:
          type: array
          items:
            $ref: '#/components/schemas/TornTransaction'
          description: The first 120 of those. The metadata leader logs all.
        continued:
          type: integer
          description: Transactions that stayed open; null unless the promotion was lossless.
          format: int32
        producersSince:
          type: integer
          description: Producers that were initialised in this cluster epoch or later go on; null unless the promotion was lossless.
          format: int64
      description: What a forced promotion did with Kafka transactions.
    TransactionRow:
      required:
        - transaction
        - topics
        - groups
      type: object
      properties:
        transaction:
          description: The transaction.
          $ref: '#/components/schemas/TransactionSummary'
        topics:
          type: array
          items:
            type: string
          description: The topics that a Kafka transaction writes to.
        groups:
          type: array
          items:
            type: string
          description: Those whose offsets it has. Their new members wait for it.
      description: A transaction in that list.
    TransactionSummary:
      required:
        - txnId
        - startedAt
      type: object
      properties:
        txnId:
          type: integer
          description: Its number. That of an HTTP transaction is unique only within its partition.
          format: int64
        startedAt:
          type: string
          description: When it began.
          format: date-time
        transactionalId:
          type: string
          description: 'Absent for an HTTP transaction, and without Describe on the id.'
        phase:
          enum:
            - ongoing
            - committing
            - aborting
            - committed
          type: string
          description: How far the coordinator is with a Kafka transaction.
        expiresAt:
          type: string
          description: When a Kafka transaction times out.
          format: date-time
        partition:
          type: string
          description: Of an HTTP transaction.
      description: 'An open transaction, Kafka''s or the HTTP API''s, as operators see it.'
    TransactionalProducer:
      required:
        - transactionalId
        - producerId
        - epoch
        - timeoutMs
      type: object
      properties:
        transactionalId:
          type: string
          description: The id.
        producerId:
          type: integer
          description: The producer.
          format: int64
        epoch:
          type: integer
          description: Its epoch. A lower one is fenced.
          format: int16
        timeoutMs:
          type: integer
          description: How long its transactions may last.
          format: int32
        version:
          type: integer
          description: 'Rises with every write for this id, except when an ongoing transaction gets another partition or group.'
          format: int64
        idleVersion:
          type: integer
          description: The `Version` of its last InitProducerId or decision. Later requests belong to its next transaction.
          format: int64
        txnId:
          type: integer
          description: Its latest transaction; 0 if it has had none in this epoch.
          format: int64
        committed:
          type: boolean
          description: Whether that committed; null until it is decided.
        lastProducerId:
          type: integer
          description: 'The producer that may adopt this epoch: it asked for it, or its transaction timed out. -1 for none.'
          format: int64
        lastEpoch:
          type: integer
          description: That producer's epoch.
          format: int16
        clusterEpoch:
          type: integer
          description: The `Epoch` in which it got its producer id.
          format: int64
        fenceId:
          type: integer
          description: 'The `FenceId` under which it was initialised, if any.'
          format: int64
        commitsOffsets:
          type: boolean
          description: Its latest transaction has offsets. Up to 0.9.0 only clusters that mirror noted it.
      description: The producer that holds a transactional id.
    TriggerProbePart:
      required:
        - name
        - passed
      type: object
      properties:
        name:
          type: string
          description: 'urgent-failover, routine-reconcile or durable.'
        passed:
          type: boolean
          description: Whether its function has handled this probe or a later one.
        advice:
          type: string
          description: What to check if it does not pass.
      description: One trigger of a probe.
    TriggerProbeView:
      required:
        - id
        - parts
      type: object
      properties:
        id:
          type: integer
          description: 'The probe''s number, from 1.'
          format: int64
        parts:
          type: array
          items:
            $ref: '#/components/schemas/TriggerProbePart'
          description: The two queues and Durable.
      description: '`POST /api/probes` and `GET /api/probes/{id}`: which of the control plane''s triggers have run for a probe.'
    Unreplicated:
      required:
        - what
        - fix
      type: object
      properties:
        what:
          type: string
          description: What is not protected.
        fix:
          type: string
          description: The command that protects it.
      description: 'Data that a replicating cluster''s configuration does not protect. Nothing fails for it, so no task reports it.'
    UpdateConsumerGroup:
      required:
        - type
        - groupId
      type: object
      properties:
        type:
          const: UpdateConsumerGroup
        groupId:
          type: string
          description: The group.
        state:
          enum:
            - empty
            - preparingRebalance
            - completingRebalance
            - stable
          type: string
          description: The group's rebalance state.
        generation:
          type: integer
          description: Incremented by the members at each rebalance; never decreases.
          format: int64
        leader:
          type: string
          description: The member that computes the assignment; must be one of the members.
        members:
          type: array
          items:
            $ref: '#/components/schemas/GroupMember'
          description: All members. A leader that is not among them is cleared.
      additionalProperties: false
      description: Changes a consumer group. Omitted fields keep their values.
    UpdateGroupConfig:
      required:
        - type
        - name
        - config
      type: object
      properties:
        type:
          const: UpdateGroupConfig
        name:
          type: string
          description: What Kafka clients call the group.
        config:
          type: object
          additionalProperties:
            type:
              - 'null'
              - string
          description: New values; null removes the key.
      additionalProperties: false
      description: 'Changes the configs of a group, which need not exist. Omitted configs keep their values.'
    UpdateIsr:
      required:
        - type
        - topic
        - partition
        - isr
        - term
      type: object
      properties:
        type:
          const: UpdateIsr
        topic:
          type: string
          description: The topic.
        partition:
          type: integer
          description: 'The partition, from 0.'
          format: int32
        isr:
          type: array
          items:
            type: string
          description: 'The in-sync replicas, out of the partition''s replicas and its leader.'
        term:
          type: integer
          description: The term of the reporting leader.
          format: int64
        topicId:
          type: integer
          description: Applies only if this is the topic's id.
          format: int64
      additionalProperties: false
      description: Sets the in-sync replicas of a partition.
    UpdateModernGroup:
      required:
        - type
        - groupId
        - name
        - change
      type: object
      properties:
        type:
          const: UpdateModernGroup
        groupId:
          type: string
          description: The group.
        name:
          type: string
          description: What its members call it.
        change:
          description: The change.
          $ref: '#/components/schemas/ModernGroupChange'
      additionalProperties: false
      description: 'Changes a group of Kafka''s consumer protocol (KIP-848). It creates the group, or converts one that has no members.'
    UpdateNodeStatus:
      required:
        - type
        - nodeId
        - status
      type: object
      properties:
        type:
          const: UpdateNodeStatus
        nodeId:
          type: string
          description: The node.
        status:
          enum:
            - live
            - draining
            - failed
          type: string
          description: Its status.
        incarnation:
          type: integer
          description: Applies only if the node has this incarnation.
          format: int64
      additionalProperties: false
      description: Sets a node's status.
    UpdateReplicateConfigurationRequest:
      type: object
      properties:
        configuration:
          description: The configuration wanted.
          $ref: '#/components/schemas/ReplicateConfiguration'
        forceUpdate:
          type: boolean
          description: 'Promote this secondary at once, without its primary.'
        waitMs:
          maximum: 60000
          minimum: 0
          type: integer
          description: How long to wait for completion before responding with 202.
          format: int32
          default: 10000
        dryRun:
          type: boolean
          description: Validates only. May be given in the query instead.
        promoteAs:
          enum:
            - lossless
            - cut
            - keepAll
          type: string
          description: 'With `forceUpdate`: the best mode that the promotion may use. `lossless` is rejected: only the secondary can choose it.'
        ignoreVeto:
          type: boolean
          description: A planned promotion is not shown to the hook that may refuse it.
        ignoreWitness:
          type: boolean
          description: 'Goes on although the witness is unreachable, or does not list the secondary. Both clusters may then acknowledge.'
        takeBack:
          type: boolean
          description: 'With `forceUpdate`: promotes a primary too, since the other cluster may have replaced it unnoticed. With a witness it needs `ignoreWitness`. Each request begins a new epoch.'
        aboveEpoch:
          maximum: 1000000
          minimum: 0
          type: integer
          description: 'With `forceUpdate`: an epoch that the other cluster may have reached. Implies `takeBack`.'
          format: int64
        rotateTokens:
          type: boolean
          description: The tokens replace those in force. Not with `forceUpdate`.
        discard:
          type: boolean
          description: 'Attaches a secondary although its source is superseded, or lacks records of it.'
        readOnly:
          type: boolean
          description: 'Rejects the update unless it detaches a secondary. With or without this, a detached secondary rejects writes.'
      additionalProperties: false
      description: '`PUT /api/replicate-configuration`.'
    UpdateReplicateConfigurationResponse:
      required:
        - outcome
        - meta
      type: object
      properties:
        outcome:
          enum:
            - applied
            - unchanged
            - validated
          type: string
        meta:
          $ref: '#/components/schemas/ReplicateConfigurationView'
        promotion:
          $ref: '#/components/schemas/PromotionReport'
        operationId:
          type: string
        targets:
          type: array
          items:
            $ref: '#/components/schemas/TargetStanding'
          description: 'On a source: the status of each cluster that it replicates to; otherwise absent.'
        hook:
          description: 'Of a dry run: what the hook said that may refuse a planned promotion; absent where none was asked.'
          $ref: '#/components/schemas/VetoAnswer'
      description: The outcome of an update.
    UpdateTopicConfig:
      required:
        - type
        - name
        - config
      type: object
      properties:
        type:
          const: UpdateTopicConfig
        name:
          type: string
          description: The topic.
        config:
          type: object
          additionalProperties:
            type:
              - 'null'
              - string
          description: New values; null removes the key.
        importId:
          type: integer
          description: 'The topic''s id. Required to remove the config that marks an import, which ends that import.'
          format: int64
      additionalProperties: false
      description: Changes a topic's configs. Omitted configs keep their values.
    UsageRequest:
      required:
        - firstStep
        - topics
      type: object
      properties:
        firstStep:
          type: integer
          description: Steps of 5 s since the Unix epoch.
          format: int64
        topics:
          type: object
          additionalProperties:
            type: array
            items:
              type: string
          description: Channels by topic id.
      description: '`POST /status/usage`: asks a leader for the size and the recent writes of its partitions.'
    UsageResponse:
      required:
        - topics
      type: object
      properties:
        topics:
          type: object
          additionalProperties:
            $ref: '#/components/schemas/LeaderUsage'
      description: 'The response to a `UsageRequest`, by topic id.'
    User:
      required:
        - name
        - verifiers
      type: object
      properties:
        name:
          type: string
          description: Its name.
        verifiers:
          type: array
          items:
            $ref: '#/components/schemas/ScramVerifier'
          description: At most one for each mechanism.
      description: A named user. It exists while it has a verifier.
    UsersView:
      required:
        - lsn
        - users
        - acls
      type: object
      properties:
        lsn:
          type: integer
          description: Of their last change; 0 if there never was a user or an ACL.
          format: int64
        users:
          type: array
          items:
            $ref: '#/components/schemas/User'
          description: By name.
        acls:
          type: array
          items:
            $ref: '#/components/schemas/Acl'
          description: 'By user, resource and name.'
        hidesKeys:
          type: boolean
          description: 'The salts and keys are empty, since the caller is not a superuser.'
      description: '`GET /metadata/users`: all users with their verifiers, and all ACLs.'
    VetoAnswer:
      required:
        - allow
      type: object
      properties:
        allow:
          type: boolean
          description: It may go on.
        reason:
          type: string
          description: 'Why, or why not.'
      description: What a hook says to a planned promotion.
    VoidsRequest:
      required:
        - channel
        - epoch
      type: object
      properties:
        channel:
          type: string
          description: The partition.
        epoch:
          type: integer
          description: The cluster's epoch in the replica's metadata. The response holds until that changes.
          format: int64
      description: '`POST /mirror/voids`: a replica asks the leader of a partition which of its records promotions have voided.'
    VoidsResponse:
      required:
        - voids
      type: object
      properties:
        voids:
          type: array
          items:
            $ref: '#/components/schemas/LsnRange'
      description: 'The response to it: the void ranges, in order.'
    WantedTopicRequest:
      required:
        - name
      type: object
      properties:
        name:
          type: string
          description: What Kafka clients call it.
        partitions:
          type: integer
          description: Null for the primary's default.
          format: int32
        replicationFactor:
          type: integer
          description: Null for the primary's default.
          format: int32
        config:
          type: object
          additionalProperties:
            type: string
          description: Its settings.
        principal:
          type: string
          description: The client that asked. The secondary's node sets it.
        isAutoCreation:
          type: boolean
          description: 'The client has only used the name, and has not asked for a creation.'
      description: Has the primary create a topic that a Kafka client has asked a secondary for.
    WatchRules:
      required:
        - heartbeatTimeoutMs
        - readyLag
      type: object
      properties:
        heartbeatTimeoutMs:
          type: integer
          description: 'Time without a heartbeat after which a node is reported: Failover:HeartbeatTimeoutMs.'
          format: int32
        readyLag:
          type: integer
          description: Records that a replica may be behind its leader and still count as in sync.
          format: int64
        leaderPolicy:
          enum:
            - preferCoordinator
            - spread
          type: string
          description: Placement:LeaderPolicy.
        pingTimeoutMs:
          type: integer
          description: Failover:PingTimeoutMs; 0 for off.
          format: int32
      description: The control plane's settings with which a node monitors other nodes.
    WitnessConfiguration:
      type: object
      properties:
        uri:
          type: string
          description: 'The blob, without a query. Its container must exist.'
        token:
          type: string
          description: 'A shared access signature. It is never shown, and kept if omitted.'
        delayMs:
          maximum: 3600000
          minimum: 10000
          type: integer
          description: How long the primary must be silent before the secondary promotes itself. Null for the default.
          format: int64
          default: 30000
      additionalProperties: false
      description: The witness of a pair under RPO 0.
    WitnessRecord:
      required:
        - pair
        - epoch
        - primary
        - version
      type: object
      properties:
        pair:
          type: string
          description: See `PairOf`.
        epoch:
          type: integer
          description: Rises with every change of the primary.
          format: int64
        primary:
          type: string
          description: The only cluster that may change `InSync`.
        version:
          type: integer
          description: The primary's configuration version at that change. No secondary can be listed under it or an older one.
          format: int64
        inSync:
          type: array
          items:
            type: string
          description: 'The secondaries that have every acknowledged write, and may therefore promote themselves.'
        successor:
          type: string
          description: The secondary of a switchover. It may take the witness once its configuration makes it the primary.
        formerPrimary:
          type: string
          description: The cluster that the primary replaced while it was listed. That cluster has acknowledged nothing alone.
        pausedUntil:
          type: string
          description: 'The end of the primary''s `baton pause`, which a secondary cannot read from a primary that is down.'
          format: date-time
      description: 'The content of the witness blob. Control planes change it by ETag, so of two competing writes one fails. The competition that matters is between `Unlisted`, which lets the primary acknowledge alone, and `ClaimedBy`, which promotes the secondary.'
    WitnessReport:
      required:
        - reportedBy
      type: object
      properties:
        reportedBy:
          type: string
          description: The node.
        isRoutine:
          type: boolean
          description: 'Nothing is lost: the primary may be able to list its secondary, or to become a secondary itself.'
      description: '`POST /api/witness/reports`, and a queue message: a node has lost the other cluster. It only wakes the control plane, which asks that node again, so it may come late or twice.'
    WitnessStanding:
      required:
        - uri
        - delayMs
        - pair
      type: object
      properties:
        uri:
          type: string
          description: See `Uri`.
        token:
          type: string
          description: See `Token`.
        delayMs:
          type: integer
          description: See `DelayMs`.
          format: int64
        pair:
          type: string
          description: See `PairOf`.
        phase:
          enum:
            - unlisted
            - joining
            - protected
            - alone
            - replaced
            - diverged
          type: string
          description: The phase.
        isShared:
          type: boolean
          description: 'Both clusters have this witness in their configuration. Until then the primary cannot go on alone: an operator could promote the secondary without it.'
        heldBy:
          type: string
          description: The operation that has unlisted the secondary to change the configuration. It stays unlisted while that runs.
        promotionId:
          type: string
          description: 'The promotion that has won the witness, until the former primary is in the configuration again.'
      description: The witness in a cluster's `PairRole`. Only the control plane changes it.
    WitnessStatus:
      required:
        - uri
        - delayMs
        - isProtected
      type: object
      properties:
        uri:
          type: string
          description: The blob.
        delayMs:
          type: integer
          description: See `DelayMs`.
          format: int64
        isProtected:
          type: boolean
          description: 'The secondary would promote itself if the primary were lost now, as far as this cluster can tell.'
        phase:
          enum:
            - unlisted
            - joining
            - protected
            - alone
            - replaced
            - diverged
          type: string
          description: The primary's phase; null on a secondary.
        record:
          description: The blob's content; null if it could not be read.
          $ref: '#/components/schemas/WitnessRecord'
        problem:
          type: string
          description: Why the pair is unprotected. Its whole sentences also say what to do. Null if it is protected.
        isFailbackStuck:
          type: boolean
          description: The automatic failback waits for an operator. The problem says why.
      description: 'The witness in `GET /api/mirror`. Each request reads the blob, and checks the right to write it.'
    WriteHistory:
      required:
        - from
        - stepMs
        - messages
        - bytes
      type: object
      properties:
        from:
          type: string
          description: When the first step began.
          format: date-time
        stepMs:
          type: integer
          description: The length of a step.
          format: int32
        completeFrom:
          type: string
          description: Earlier steps lack some partitions. Absent if all do.
          format: date-time
        messages:
          type: array
          items:
            type:
              - 'null'
              - integer
            format: int64
          description: In each step; null if unknown.
        bytes:
          type: array
          items:
            type:
              - 'null'
              - integer
            format: int64
          description: Their bytes.
      description: 'What was written in each step of the last minutes, oldest first. A null is unknown.'
  responses:
    Problem:
      description: 'An error. `code` identifies it, and each code has one HTTP status.'
      headers:
        Retry-After:
          description: 'With 429 and 503: seconds.'
          schema:
            type: integer
      content:
        application/problem+json:
          schema:
            $ref: '#/components/schemas/Problem'
  securitySchemes:
    functionKey:
      type: apiKey
      description: 'A key of the function app. Joins, heartbeats, the channels of topics, CDC reports and broadcast acks also need `controlSecret`.'
      name: x-functions-key
      in: header
    adminKey:
      type: apiKey
      description: The function app's admin key. It is also valid wherever a function key is.
      name: x-functions-key
      in: header
    clientSecret:
      type: http
      description: '`Cluster:ClientSecret`, or a superuser''s access token. Any other valid access token is accepted where `user` is, and needs the same rights.'
      scheme: bearer
    gatewaySecret:
      type: http
      description: '`Cluster:GatewaySecret`.'
      scheme: bearer
    replicationSecret:
      type: http
      description: '`Cluster:ReplicationSecret`: the cluster''s `token` in a replicate configuration.'
      scheme: bearer
    controlSecret:
      type: http
      description: '`Cluster:Secret`. It is valid on every route of a node.'
      scheme: bearer
    user:
      type: http
      description: 'A named user and its password. [Users](reference/http-api.md#users) lists the right that each path needs.'
      scheme: basic
tags:
  - name: clusters
    description: 'The cluster, its channels and its replication.'
  - name: nodes
    description: Requests from nodes to the control plane.
  - name: replication
    description: Replication to other clusters.
  - name: broadcasts
    description: One message to many vchannels.
  - name: recovery
    description: Replica recovery.
  - name: messages
    description: Writing to channels and reading them.
  - name: catalogue
    description: 'Topics, nodes and consumer groups.'
  - name: status
    description: 'Health, metrics and the status page.'
  - name: between nodes
    description: Requests to a node from the control plane and other nodes. Not for clients.
