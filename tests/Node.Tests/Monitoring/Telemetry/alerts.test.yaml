# promtool test rules: in cluster a everything is wrong, in b nothing is.
rule_files:
  - ../../../../telemetry/alerts.yaml
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - series: baton_gateway_requests_total{baton_cluster="a",code="503"}
        values: 0+5x40
      - series: baton_gateway_requests_total{baton_cluster="b",code="200"}
        values: 0+5x40
      - series: baton_gateway_route_channels{baton_cluster="a"}
        values: 3x40
      - series: baton_gateway_route_channels{baton_cluster="b"}
        values: 2x40
      - series: baton_node_channel_term{baton_cluster="b",instance="b1",channel="x"}
        values: 1x40
      - series: baton_node_channel_term{baton_cluster="b",instance="b2",channel="x"}
        values: 2x40
      - series: baton_node_channel_term{baton_cluster="b",instance="b2",channel="y"}
        values: 2x40
      - series: baton_node_last_heartbeat_age_seconds{baton_cluster="a",instance="a1"}
        values: 0+30x40
      - series: baton_node_last_heartbeat_age_seconds{baton_cluster="b",instance="b1"}
        values: 1x40
      - series: baton_wal_append_seconds_bucket{baton_cluster="a",instance="a1",le="1"}
        values: 0+90x40
      - series: baton_wal_append_seconds_bucket{baton_cluster="a",instance="a1",le="2.5"}
        values: 0+100x40
      - series: baton_wal_append_seconds_bucket{baton_cluster="a",instance="a1",le="+Inf"}
        values: 0+100x40
      - series: baton_wal_append_seconds_bucket{baton_cluster="b",instance="b1",le="1"}
        values: 0+100x40
      - series: baton_wal_append_seconds_bucket{baton_cluster="b",instance="b1",le="+Inf"}
        values: 0+100x40
      - series: baton_node_overloads_total{baton_cluster="a",instance="a1",channel="x"}
        values: 0+1x40
      - series: baton_node_overloads_total{baton_cluster="b",instance="b1",channel="x"}
        values: 7x40
      - series: baton_cdc_lag_ms{baton_cluster="a",instance="a1",channel="x",target="c"}
        values: 70000x40
      - series: baton_cdc_lag_ms{baton_cluster="b",instance="b1",channel="x",target="c"}
        values: 200x40
      - series: baton_mirror_stopped_channels{baton_cluster="a",instance="a1",peer="c"}
        values: 2x40
      - series: baton_mirror_stopped_channels{baton_cluster="b",instance="b1",peer="c"}
        values: 0x40
      - series: baton_witness_listed{baton_cluster="a",instance="a1"}
        values: 0x40
      - series: baton_witness_listed{baton_cluster="b",instance="b1"}
        values: 1x40
      - series: baton_cdc_tasks{baton_cluster="a",instance="a1",phase="historyGone"}
        values: 1x40
      - series: baton_cdc_tasks{baton_cluster="b",instance="b1",phase="shipping"}
        values: 1x40
      - series: baton_metadata_is_leader{baton_cluster="a",instance="a1"}
        values: 0x40
      - series: baton_metadata_is_leader{baton_cluster="b",instance="b1"}
        values: 0x40
      - series: baton_metadata_is_leader{baton_cluster="b",instance="b2"}
        values: 1x40
      - series: baton_failover_storage_retries_total{baton_cluster="a"}
        values: 0+3x40
      - series: baton_failover_storage_retries_total{baton_cluster="b"}
        values: 3x40
      - series: baton_tls_certificate_expiry_timestamp_seconds{baton_cluster="a",instance="a1",certificate="http"}
        values: 1000000x40
      - series: baton_tls_certificate_expiry_timestamp_seconds{baton_cluster="b",instance="b1",certificate="http"}
        values: 2000000x40
      - series: baton_service_problems{baton_cluster="a",kind="storage"}
        values: 1x40
      - series: baton_service_problems{baton_cluster="b",kind="storage"}
        values: 0x40
      - series: baton_job_failing{baton_cluster="a",name="spill"}
        values: 1x40
      - series: baton_job_failing{baton_cluster="b",name="spill"}
        values: 0x40
      - series: baton_consumer_lag_seconds{baton_cluster="a",group="g",topic="t"}
        values: 400x40
      - series: baton_consumer_lag_seconds{baton_cluster="b",group="g",topic="t"}
        values: 20x40
      - series: baton_transaction_blocking_seconds{baton_cluster="a"}
        values: 0+30x40
      - series: baton_transaction_blocking_seconds{baton_cluster="b"}
        values: 0+30x9 0+30x9 0+30x9 0+30x9
      - series: baton_limit_usage_ratio{baton_cluster="a",limit="x"}
        values: 0.8x40
      - series: baton_limit_usage_ratio{baton_cluster="b",limit="x"}
        values: 0.79x40
      - series: baton_limit_rejections_total{baton_cluster="a",limit="rising"}
        values: 0+1x40
      - series: baton_limit_rejections_total{baton_cluster="b",limit="rising"}
        values: 4x40
      - series: baton_limit_rejections_total{baton_cluster="a",limit="first"}
        values: _x30 1x10
      - series: baton_budget_wait_ratio{baton_cluster="a",budget="batches_in_flight"}
        values: 0.9x40
      - series: baton_budget_wait_ratio{baton_cluster="b",budget="batches_in_flight"}
        values: 0.1x40
      - series: baton_limit_rejections_total{baton_cluster="b",limit="first"}
        values: _x30 0x10
      - series: baton_pair_unprotected{baton_cluster="a"}
        values: 1x40
      # One check fails, on an instance that is stopped after the next.
      - series: baton_pair_unprotected{baton_cluster="b",instance="b1"}
        values: 0x13 1x9
      - series: baton_pair_unprotected{baton_cluster="b",instance="b2"}
        values: _x24 0x16
      # One trigger has never passed, and the other's series ends.
      - series: baton_probe_passed_timestamp_seconds{baton_cluster="a",trigger="durable"}
        values: 0x40
      - series: baton_probe_passed_timestamp_seconds{baton_cluster="a",trigger="urgent-failover"}
        values: 30x2
      # One probe fails.
      - series: baton_probe_passed_timestamp_seconds{baton_cluster="b",trigger="durable"}
        values: 1x9 300x9 0x9 900x9
    promql_expr_test:
      - expr: count by (alertname, baton_cluster) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - { labels: '{alertname="BatonClientErrors", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonChannelWithoutLeader", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonNodeCutOff", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonAppendsSlow", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonWritesRefused", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonReplicationBehind", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonReplicationStopped", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonMirroringStopped", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonPairUnprotected", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonPairCheckFailing", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonControlPlaneDown", baton_cluster="a"}', value: 2 }
          - { labels: '{alertname="BatonCatalogueWithoutLeader", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonFailoverWaits", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonCertificateExpires", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonNotServing", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonJobFailing", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonConsumerBehind", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonTransactionBlocks", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonOverloaded", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonLimitNear", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonLimitRejects", baton_cluster="a"}', value: 2 }
