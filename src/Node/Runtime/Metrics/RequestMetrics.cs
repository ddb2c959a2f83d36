using System.Collections.Concurrent;
using Baton.Core.Http.Routes;
using Baton.Edge.Metrics;
using Prometheus;

namespace Baton.Node.Runtime.Metrics;

/// <summary>Requests by endpoint and status. Labels are route templates, never paths, so that no caller can create series.</summary>
internal sealed class RequestMetrics
{
    private const string None = "none";

    private readonly ConcurrentDictionary<RouteEndpoint, (string Route, string Method)> _labels = new();
    private readonly Counter _requests;
    private readonly DurationHistogram _seconds;
    private readonly NodeMetrics _node;
    private readonly TimeProvider _time;
    private long _inProgress;

    public RequestMetrics(MetricRegistry metrics, NodeMetrics node, TimeProvider time)
    {
        (_node, _time) = (node, time);
        _requests = metrics.Counter(
            "baton_node_requests_total", "Requests by status; abandoned if the caller disconnected first.", "route", "method", "code");
        _seconds = metrics.Histogram("baton_node_request_seconds", "Request latency, including the wait of long polls.", "route", "method");
        _seconds.Publish(None, None);
        metrics.Gauge("baton_node_requests_in_progress", "Requests in flight, including long polls.", () => Volatile.Read(ref _inProgress));
    }

    /// <summary>Middleware; goes outermost, so that it sees the response that is sent.</summary>
    public async Task CountAsync(HttpContext context, RequestDelegate next)
    {
        var started = _time.GetTimestamp();
        Interlocked.Increment(ref _inProgress);
        try
        {
            await next(context);
        }
        finally
        {
            Interlocked.Decrement(ref _inProgress);
            Record(context, _time.GetElapsedTime(started));
        }
    }

    /// <summary>Counts a request that has ended. Allocates nothing.</summary>
    public void Record(HttpContext context, TimeSpan elapsed)
    {
        // Routing's own responses, such as 405, are endpoints without a route.
        var (route, method) = context.GetEndpoint() is RouteEndpoint endpoint ? _labels.GetOrAdd(endpoint, LabelsOf) : (None, None);
        _requests.WithLabels([route, method, CodeLabel.Of(context)]).Inc();
        _seconds.Record(elapsed, route, method);
        if (context.Response.StatusCode == StatusCodes.Status429TooManyRequests && context.GetRouteValue("channel") is string channel)
        {
            _node.Overloaded(channel);
        }
    }

    /// <summary>A batch on a link counts as an append request. Returns the timestamp for <see cref="BatchEnded"/>.</summary>
    public long BatchStarted()
    {
        Interlocked.Increment(ref _inProgress);
        return _time.GetTimestamp();
    }

    /// <summary>A call on a link has its response. It counts as a POST to <paramref name="route"/>.</summary>
    public void CallEnded(string route, int status, bool isAbandoned, long started)
    {
        Interlocked.Decrement(ref _inProgress);
        _requests.WithLabels([route, HttpMethods.Post, CodeLabel.Of(status, isAbandoned)]).Inc();
        _seconds.Record(_time.GetElapsedTime(started), route, HttpMethods.Post);
    }

    /// <summary>The batch has its response.</summary>
    public void BatchEnded(string channel, int status, bool isAbandoned, long started)
    {
        CallEnded(MessageRoutes.AppendMessages.Path, status, isAbandoned, started);
        if (status == StatusCodes.Status429TooManyRequests)
        {
            _node.Overloaded(channel);
        }
    }

    private static (string Route, string Method) LabelsOf(RouteEndpoint endpoint) => (
        "/" + (endpoint.RoutePattern.RawText ?? "").Trim('/'),
        endpoint.Metadata.GetMetadata<HttpMethodMetadata>() is { HttpMethods: [var method, ..] } ? method : None);
}
