// The alerts of docs/operate/monitor.md. They query the table, because Azure Monitor's metric store drops custom dimensions, and a metric
// alert does not fire without data. Each program exports once a minute: a gauge's value, and a counter's increase.
// The control plane's timer adds its samples every five minutes: src/Functions/Monitoring/AlertChecks.cs.
param location string
param tags object
param clusterId string
param insightsId string
param nodes int
param emails string[]
param actionGroupId string

// Without "by", summarize returns a row even for no input. So a rule on too few samples also fires if nothing arrives.
var never = 'summarize samples = count() | where samples == 0'

// The errors of one failover can fall into two minutes, but not into three.
func inMinutes(count int) string => 'summarize minutes = dcount(bin(timestamp, 1m)) | where minutes >= ${count}'

// The same for each value of a dimension. Each gets an alert of its own, so one that lasts hides no other.
func inMinutesBy(dimension string, count int) string =>
  'summarize minutes = dcount(bin(timestamp, 1m)) by subject = tostring(customDimensions["${dimension}"]) | where minutes >= ${count}'

var kafkaErrors = '"UNKNOWN_SERVER_ERROR", "REQUEST_TIMED_OUT", "COORDINATOR_NOT_AVAILABLE"'

type Alert = {
  name: string
  severity: int
  summary: string
  advice: string?
  windowMinutes: int?
  samples: string[]
  condition: string
}

var alerts Alert[] = [
  {
    name: 'nodes-missing'
    severity: 1
    summary: 'Fewer than ${nodes} nodes export metrics.'
    samples: ['name == "baton_node_incarnation"']
    condition: 'summarize nodes = dcount(cloud_RoleInstance) | where nodes < ${nodes}'
  }
  {
    name: 'no-leader'
    severity: 0
    summary: 'No node leads the metadata, or the cluster exports nothing.'
    samples: ['name == "baton_metadata_is_leader" and value > 0']
    condition: never
  }
  {
    name: 'no-gateway'
    severity: 0
    summary: 'No gateway has a route, or none exports metrics.'
    samples: ['name == "baton_gateway_route_version" and value >= 0']
    condition: never
  }
  {
    name: 'not-serving'
    severity: 1
    summary: 'A node cannot serve a partition or group, or its storage fails.'
    samples: ['name == "baton_service_problems" and value > 0']
    condition: inMinutes(3)
  }
  {
    name: 'client-errors'
    severity: 1
    summary: 'Clients keep getting server errors.'
    samples: [
      'name == "baton_gateway_requests_total" and value > 0 and tostring(customDimensions["code"]) in ("500", "503")'
      'name == "baton_gateway_kafka_responses_total" and value > 0 and tostring(customDimensions["error"]) in (${kafkaErrors})'
    ]
    condition: inMinutes(3)
  }
  {
    name: 'mirroring'
    severity: 1
    summary: 'Mirroring has stopped or is a minute behind, so a promotion would lose data.'
    samples: ['name == "baton_mirror_lag_ms" and value > 60000', 'name == "baton_mirror_stopped_channels" and value > 0']
    condition: inMinutes(5)
  }
  {
    name: 'job-failing'
    severity: 2
    summary: 'A background job keeps failing.'
    samples: ['name == "baton_job_failing" and value > 0 and tostring(customDimensions["name"]) !endswith "-certificate"']
    condition: inMinutes(5)
  }
  {
    name: 'certificate'
    severity: 1
    summary: 'A certificate expires within two weeks: that of the nodes (http), of the Kafka port, or the CA.'
    advice: 'azd up renews those that it has issued. Replace your own, or the CA, first: docs/operate/monitor.md.'
    samples: ['name == "baton_job_failing" and value > 0 and tostring(customDimensions["name"]) endswith "-certificate"']
    condition: inMinutesBy('name', 5)
  }
  {
    name: 'consumer-lag'
    severity: 2
    summary: 'A consumer group is over five minutes behind.'
    advice: 'Run baton groups GROUP. If it is abandoned, end this alert with baton groups delete, or delete-offsets for one topic.'
    samples: ['name == "baton_consumer_lag_seconds" and value > 300']
    condition: inMinutesBy('group', 5)
  }
  {
    name: 'control-plane'
    severity: 1
    summary: 'The timer, a queue trigger or the orchestrations of the control plane do not run. A failover or a promotion may not happen.'
    advice: 'Run baton doctor. It names the part, and what to check.'
    // Three runs of the timer, so that a deployment may cost one.
    windowMinutes: 15
    samples: ['name == "baton_probe_passed_timestamp_seconds" and value > 0']
    condition: 'summarize triggers = dcount(tostring(customDimensions["trigger"])) | where triggers < 3'
  }
  {
    name: 'pair-unprotected'
    severity: 1
    summary: 'The pair is not attached, has lost a cluster, or would not promote its secondary by its witness.'
    advice: 'Run baton status on both clusters. For a cluster that has left its pair for good, set BATON_PAIRED=false, and run azd up.'
    // A node's failover can fail one check, but not two.
    windowMinutes: 15
    samples: ['name == "baton_pair_unprotected" and value > 0']
    condition: inMinutes(2)
  }
]

resource recipients 'Microsoft.Insights/actionGroups@2023-01-01' = if (!empty(emails)) {
  name: 'ag-baton'
  location: 'global'
  tags: tags
  properties: {
    groupShortName: 'Baton'
    enabled: true
    emailReceivers: [for (email, i) in emails: { name: 'email-${i}', emailAddress: email, useCommonAlertSchema: true }]
  }
}

resource rules 'Microsoft.Insights/scheduledQueryRules@2023-12-01' = [
  for alert in alerts: {
    name: 'baton-${alert.name}'
    location: location
    tags: tags
    kind: 'LogAlert'
    properties: {
      displayName: 'Baton ${clusterId} ${alert.name}'
      description: '${alert.summary} ${alert.?advice ?? 'Run baton status, then baton doctor.'}'
      severity: alert.severity
      enabled: true
      scopes: [insightsId]
      evaluationFrequency: 'PT5M'
      windowSize: 'PT${alert.?windowMinutes ?? 10}M'
      autoMitigate: true
      // A new workspace may not have the table yet.
      skipQueryValidation: true
      criteria: {
        allOf: [
          {
            query: 'customMetrics | where (${join(alert.samples, ') or (')}) | ${alert.condition}'
            timeAggregation: 'Count'
            dimensions: contains(alert.condition, ' by subject ') ? [{ name: 'subject', operator: 'Include', values: ['*'] }] : []
            operator: 'GreaterThan'
            threshold: 0
            failingPeriods: { numberOfEvaluationPeriods: 1, minFailingPeriodsToAlert: 1 }
          }
        ]
      }
      actions: { actionGroups: [...(empty(emails) ? [] : [recipients.id]), ...(empty(actionGroupId) ? [] : [actionGroupId])] }
    }
  }
]
