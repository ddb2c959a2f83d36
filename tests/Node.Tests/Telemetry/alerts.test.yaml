# promtool test rules: in cluster a everything is wrong, in b nothing is.
rule_files:
  - ../../../telemetry/alerts.yaml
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
          - { labels: '{alertname="BatonCatalogueWithoutLeader", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonFailoverWaits", baton_cluster="a"}', value: 1 }
          - { labels: '{alertname="BatonCertificateExpires", baton_cluster="a"}', value: 1 }
