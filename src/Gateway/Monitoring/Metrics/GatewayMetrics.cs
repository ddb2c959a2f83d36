using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Edge.Metrics;
using Baton.Kafka;
using Prometheus;

namespace Baton.Gateway.Monitoring.Metrics;

/// <summary>The metrics of a gateway: docs/reference/metrics.md. No value of a label comes from a client.</summary>
internal sealed class GatewayMetrics
{
    private readonly Counter _requests;
    private readonly DurationHistogram _requestSeconds;
    private readonly DurationHistogram _heldSeconds;
    private readonly Counter _retries;
    private readonly Counter _reports;
    private readonly Counter _polls;
    private readonly Counter _kafkaRequests;
    private readonly Counter _kafkaResponses;
    private readonly Counter _kafkaIdleTimeouts;
    private readonly Counter _throttled;
    private readonly Counter _throttleSeconds;
    private readonly ConcurrentDictionary<(string Request, KafkaError Error), Counter.Child> _kafkaSeries = new();
    private int _kafkaConnections;

    public GatewayMetrics(MetricRegistry metrics)
    {
        _requests = metrics.Counter(
            "baton_gateway_requests_total", "Requests by status; abandoned if the client disconnected first.", "code");
        _requestSeconds = metrics.Histogram("baton_gateway_request_seconds", "Request latency, including the wait of long polls.");
        _heldSeconds = metrics.Histogram("baton_gateway_held_seconds", "Latency of held requests, until the node's response.");
        _retries = metrics.Counter("baton_gateway_retries_total", "Attempts without a response to forward, by reason.", "reason");
        _reports = metrics.Counter("baton_gateway_reports_total", "Reports of unreachable nodes, by outcome.", "outcome");
        _polls = metrics.Counter("baton_gateway_route_polls_total", "Polls for the route, by outcome and source.", "outcome", "source");
        _kafkaRequests = metrics.Counter("baton_gateway_kafka_requests_total", "Requests of Kafka clients, by API name.", "request");
        _kafkaResponses = metrics.Counter(
            "baton_gateway_kafka_responses_total", "Requests of Kafka clients, by API name and error code.", "request", "error");
        _kafkaIdleTimeouts = metrics.Counter("baton_gateway_kafka_idle_timeouts_total", "Kafka connections that were closed as idle.");
        _throttled = metrics.Counter("baton_gateway_throttled_requests_total", "Requests of clients over their quota.", "quota");
        _throttleSeconds = metrics.Counter("baton_gateway_throttle_seconds_total", "The sum of their throttle times.", "quota");
        metrics.Gauge("baton_gateway_kafka_connections", "Connections of Kafka clients.", () => Volatile.Read(ref _kafkaConnections));
        ProcessMetrics.AddTo(metrics);
    }

    /// <summary>A request has its response, or its client has disconnected.</summary>
    public void Ended(HttpContext context, TimeSpan elapsed)
    {
        _requests.WithLabels([CodeLabel.Of(context)]).Inc();
        _requestSeconds.Record(elapsed);
    }

    /// <summary>A request that was held has an answer.</summary>
    public void Held(TimeSpan elapsed) => _heldSeconds.Record(elapsed);

    /// <summary>An attempt brought no answer to pass on.</summary>
    public void Retried(string reason) => _retries.WithLabels([reason]).Inc();

    /// <summary>What became of a report: sent, failed, dropped.</summary>
    public void Reported(string outcome) => _reports.WithLabels([outcome]).Inc();

    /// <summary>What asking a node, or the control plane, for the route brought: changed, unchanged, older, failed.</summary>
    public void Polled(string outcome, bool ofNode) => _polls.WithLabels([outcome, ofNode ? "node" : "controlPlane"]).Inc();

    /// <summary>A Kafka client has come, or gone.</summary>
    /// <param name="change">1 or −1.</param>
    public void KafkaClients(int change) => Interlocked.Add(ref _kafkaConnections, change);

    /// <summary>A Kafka connection is closed after <c>Kafka:MaxIdleMs</c>.</summary>
    public void KafkaIdleTimeout() => _kafkaIdleTimeouts.Inc();

    /// <summary>A request has found its client over the quota with this key.</summary>
    public void Throttled(string key, TimeSpan delay)
    {
        _throttled.WithLabels([key]).Inc();
        _throttleSeconds.WithLabels([key]).Inc(delay.TotalSeconds);
    }

    /// <summary>A Kafka client asks for something.</summary>
    /// <param name="request">Kafka's name of the request.</param>
    public void KafkaAsked(string request) => _kafkaRequests.WithLabels([request]).Inc();

    /// <summary>A Kafka request has ended. It counts once for each of its errors, or as <c>NONE</c>.</summary>
    public void KafkaResponded(string request, IReadOnlyCollection<KafkaError> errors)
    {
        if (errors.Count == 0)
        {
            KafkaSeries(request, KafkaError.None).Inc();
        }

        foreach (var error in errors)
        {
            KafkaSeries(request, error).Inc();
        }
    }

    private Counter.Child KafkaSeries(string request, KafkaError error) => _kafkaSeries.GetOrAdd(
        (request, error),
        static (key, counter) => counter.WithLabels([key.Request, JsonNamingPolicy.SnakeCaseUpper.ConvertName(key.Error.ToString())]),
        _kafkaResponses);
}
