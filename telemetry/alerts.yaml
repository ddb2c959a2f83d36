# Prometheus alert rules for what is worth waking somebody. docs/metrics.md says what each metric means.
#
# Where one Prometheus sees several clusters, give all targets of a cluster the same label baton_cluster.
groups:
  - name: baton
    rules:
      - alert: BatonClientErrors
        expr: sum by (baton_cluster) (rate(baton_gateway_requests_total{code=~"500|503"}[2m])) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Clients of cluster {{ $labels.baton_cluster }} get errors, {{ $value | humanize }} a second.
          description: Run `baton status`, then `baton doctor`. Both say what is wrong and what to do.

      - alert: BatonChannelWithoutLeader
        expr: |
          max by (baton_cluster) (baton_gateway_route_channels)
            - (count by (baton_cluster) (group by (baton_cluster, channel) (baton_node_channel_term))
              or 0 * max by (baton_cluster) (baton_gateway_route_channels))
            > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No node of cluster {{ $labels.baton_cluster }} leads {{ $value }} of its channels.
          description: Run `baton status`. It names the channels and the nodes that are gone; start one of these nodes, or a new one.

      - alert: BatonNodeCutOff
        expr: baton_node_last_heartbeat_age_seconds > 10
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.instance }} lives, and its heartbeats do not get through.
          description: Run `baton doctor`. It says whether the storage account, the node's access to it, or the node is at fault.

      - alert: BatonAppendsSlow
        # A second: what your clients bear may be less.
        expr: histogram_quantile(0.99, sum by (baton_cluster, le) (rate(baton_wal_append_seconds_bucket[5m]))) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: One of a hundred appends in cluster {{ $labels.baton_cluster }} takes {{ $value | humanizeDuration }} or longer.
          description: Run `baton doctor`. If all is well there, the storage account is slow or throttles; its own metrics in Azure say which.

      - alert: BatonWritesRefused
        expr: sum by (baton_cluster, channel) (rate(baton_node_overloads_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Writes to channel {{ $labels.channel }} of cluster {{ $labels.baton_cluster }} get 429.
          description: Run `baton status` for who leads the channel, and `baton move` to give it to a node that leads less.

      - alert: BatonReplicationBehind
        # A minute: put here what a promotion may lose.
        expr: max by (baton_cluster, target) (baton_cdc_lag_ms or baton_mirror_lag_ms) > 60000
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.target }} lacks the last {{ $value }} ms of cluster {{ $labels.baton_cluster }}, and would lose them.
          description: Run `baton status` for the channels that lag, and `baton doctor`, which calls the other cluster.

      - alert: BatonReplicationStopped
        expr: sum by (baton_cluster, phase) (baton_cdc_tasks{phase=~"refused|historyGone|superseded"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} does not replicate {{ $value }} of its channels ({{ $labels.phase }}).
          description: Run `baton status`. It gives the reason for each channel; `baton attach` makes a secondary that lost its place anew.

      - alert: BatonMirroringStopped
        expr: sum by (baton_cluster, peer) (baton_mirror_stopped_channels) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} channels are not being mirrored between clusters {{ $labels.baton_cluster }} and {{ $labels.peer }}.'
          description: Run `baton status`. It gives the reason, and the command that helps.

      - alert: BatonCatalogueWithoutLeader
        expr: sum by (baton_cluster) (baton_metadata_is_leader) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Topics and groups of cluster {{ $labels.baton_cluster }} cannot be changed, since not one node leads the catalogue.
          description: Run `baton status`, and `baton timeline` for the last failovers. If a node hangs, `baton failover` with its id.

      - alert: BatonFailoverWaits
        expr: sum by (baton_cluster) (rate(baton_failover_storage_retries_total[5m])) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: A failover in cluster {{ $labels.baton_cluster }} waits for the storage account.
          description: Run `baton doctor`. It says why the control plane does not reach its tables. The failover goes on by itself after that.
