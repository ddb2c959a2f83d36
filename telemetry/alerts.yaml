# Prometheus alert rules for conditions that should page someone. docs/reference/metrics.md says what each metric means.
#
# If one Prometheus scrapes several clusters, give all targets of a cluster the same label baton_cluster.
groups:
  - name: baton
    rules:
      - alert: BatonClientErrors
        expr: sum by (baton_cluster) (rate(baton_gateway_requests_total{code=~"500|503"}[2m])) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Clients of cluster {{ $labels.baton_cluster }} get {{ $value | humanize }} errors per second.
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
          summary: Cluster {{ $labels.baton_cluster }} has {{ $value }} partitions or channels without a leader.
          description: Run `baton status`. It names them, and the nodes that are down. Start one of these nodes, or a new one.

      - alert: BatonNodeCutOff
        expr: baton_node_last_heartbeat_age_seconds > 10
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.instance }} is running, but its heartbeats are failing.
          description: Run `baton doctor`. It says whether the storage account, the node's access to it, or the node is at fault.

      - alert: BatonAppendsSlow
        # One second. Lower it if your clients tolerate less.
        expr: histogram_quantile(0.99, sum by (baton_cluster, le) (rate(baton_wal_append_seconds_bucket[5m]))) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The p99 append latency in cluster {{ $labels.baton_cluster }} is {{ $value | humanizeDuration }}.
          description: Run `baton doctor`. If it passes, the storage account is slow or throttling. Its Azure metrics show which.

      - alert: BatonWritesRefused
        expr: sum by (baton_cluster, channel, topic, partition) (rate(baton_node_overloads_total[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            Cluster {{ $labels.baton_cluster }} is overloaded, and rejects writes to
            {{ if $labels.topic }}{{ $labels.topic }}-{{ $labels.partition }}{{ else }}channel {{ $labels.channel }}{{ end }}.
          description: Run `baton doctor`. It says whether the storage is slow, or the cluster has outgrown its settings.

      - alert: BatonReplicationBehind
        # One minute. Set it to your RPO.
        expr: max by (baton_cluster, target) (baton_cdc_lag_ms or baton_mirror_lag_ms) > 60000
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.target }} lags {{ $value }} ms behind {{ $labels.baton_cluster }}; a promotion would lose that data.
          description: Run `baton status` for the partitions that lag, and `baton doctor`, which calls the other cluster.

      - alert: BatonReplicationStopped
        expr: sum by (baton_cluster, phase) (baton_cdc_tasks{phase=~"refused|historyGone|superseded"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} is not replicating {{ $value }} of its channels ({{ $labels.phase }}).
          description: Run `baton status`. It gives each channel's reason. `baton attach` recreates a secondary that lost its position.

      - alert: BatonMirroringStopped
        expr: sum by (baton_cluster, peer) (baton_mirror_stopped_channels) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} partitions are not being mirrored between clusters {{ $labels.baton_cluster }} and {{ $labels.peer }}.'
          description: Run `baton status`. It gives the reason and the command that fixes it.

      - alert: BatonPairUnprotected
        expr: min by (baton_cluster) (baton_witness_listed) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The secondary of cluster {{ $labels.baton_cluster }} is not listed in the witness, and would not promote itself.
          description: Run `baton witness`. It gives the reason.

      - alert: BatonPairCheckFailing
        # This and the next need the control plane's export by OTLP. One failed check lasts up to eleven minutes here.
        expr: max by (baton_cluster) (last_over_time(baton_pair_unprotected[6m])) > 0
        for: 12m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} is not attached, has lost the other cluster, or is not protected by its witness.
          description: Run `baton status` on both clusters. It gives the reason.

      - alert: BatonControlPlaneDown
        # A stopped control plane exports nothing, so this looks back a week. It ends after that.
        expr: time() - max by (baton_cluster, trigger) (max_over_time(baton_probe_passed_timestamp_seconds[1w])) > 600
        for: 6m
        labels:
          severity: critical
        annotations:
          summary: The timer or the trigger {{ $labels.trigger }} of cluster {{ $labels.baton_cluster }}'s control plane does not run.
          description: Run `baton doctor`. It names the part, and what to check.

      - alert: BatonCatalogueWithoutLeader
        expr: sum by (baton_cluster) (baton_metadata_is_leader) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} has no single metadata leader, so its topics and groups cannot be changed.
          description: Run `baton status`, and `baton timeline` for recent failovers. If a node hangs, run `baton failover` with its id.

      - alert: BatonFailoverWaits
        expr: sum by (baton_cluster) (rate(baton_failover_storage_retries_total[5m])) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: A failover in cluster {{ $labels.baton_cluster }} is waiting for the storage account.
          description: Run `baton doctor`. It says why the control plane cannot reach its tables. The failover resumes once it can.

      - alert: BatonCertificateExpires
        expr: min by (baton_cluster, certificate) (baton_tls_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.certificate }} certificate of cluster {{ $labels.baton_cluster }} has less than two weeks left.
          description: Renew it, or search the logs for "Could not reload". `baton doctor` names servers with a rejected certificate.

      - alert: BatonNotServing
        expr: sum by (baton_cluster, kind) (baton_service_problems) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} has {{ $value }} problems of kind {{ $labels.kind }}.
          description: Run `baton status`. It gives each cause and the next step.

      - alert: BatonJobFailing
        expr: max by (baton_cluster, name) (baton_job_failing) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Job {{ $labels.name }} keeps failing or hangs in cluster {{ $labels.baton_cluster }}.
          description: Run `baton status`. It gives the cause and the next step. For a gateway, so does its log.

      - alert: BatonConsumerBehind
        # Five minutes. A group without members counts too: delete one that is not used any more, or exclude it here.
        # If it has only left this topic, run `baton groups delete-offsets`.
        expr: max by (baton_cluster, group, topic) (baton_consumer_lag_seconds) > 300
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on topic {{ $labels.topic }}.
          description: Run `baton groups` with the group's name. If the group is abandoned, `baton groups delete` ends this alert.

      - alert: BatonTransactionBlocks
        # One minute, as Metadata:TransactionWarningMs. Raise both if long transactions share a topic with other producers.
        expr: max by (baton_cluster) (baton_transaction_blocking_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: An open transaction has blocked consumers of cluster {{ $labels.baton_cluster }} for {{ $value | humanizeDuration }}.
          description: Run `baton status`. It names the transaction, and the command that aborts it.

      - alert: BatonOverloaded
        expr: max by (baton_cluster, budget) (baton_budget_wait_ratio) >= 0.33
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Clients of cluster {{ $labels.baton_cluster }} keep waiting for the budget {{ $labels.budget }}.
          description: Run `baton status`. It gives the remedy. A bulk load needs none, and only takes longer.

      - alert: BatonLimitNear
        expr: max by (baton_cluster, limit) (baton_limit_usage_ratio) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} uses {{ $value | humanizePercentage }} of the limit {{ $labels.limit }}.
          description: See docs/reference/limits.md for how to make room. `baton status` reports a table once it is full.

      - alert: BatonLimitRejects
        # A series begins with its first rejection, which increase() does not see.
        expr: |
          sum by (baton_cluster, limit) (
            increase(baton_limit_rejections_total[10m]) > 0
              or (baton_limit_rejections_total unless last_over_time(baton_limit_rejections_total[1h] offset 10m))) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.baton_cluster }} rejects requests at the limit {{ $labels.limit }}.
          description: Search the logs for the limit's name, to find the client and the fix. `baton status` reports full tables.
