# Scales the deployment "billing", whose pods are the consumer group "billing", by its lag. docs/use/consumer-groups.md has the scrape job.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
spec:
  scaleTargetRef:
    name: billing
  minReplicaCount: 0
  # The topic's partitions: more consumers would be idle.
  maxReplicaCount: 12
  # While the lag is unknown. This also starts a new group, which has no series before its first member joins.
  fallback:
    failureThreshold: 3
    replicas: 2
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus.monitoring.svc:9090
        # max, because a gateway and the metadata leader may both be scraped.
        query: max(baton_consumer_lag_messages{baton_cluster="a", group="billing", topic="orders"})
        threshold: "1000"
        # By default KEDA takes a missing series for 0.
        ignoreNullValues: "false"
