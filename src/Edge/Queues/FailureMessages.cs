using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Connections;
using Baton.Edge.Peers;
using Baton.Edge.Settings;
using Baton.Edge.Telemetry;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Queues;

/// <summary>
/// Reports that a node is gone, or that it cannot lead: into the queue of urgent messages itself where this process has a connection to
/// it, and by the control plane's <c>POST /api/nodes/{id}/failed</c> otherwise, which puts the same message there.
/// A report that has changed nothing is also sent <em>directly</em>: the HTTP function then handles it, without a queue or its trigger.
/// </summary>
public sealed class FailureMessages : IDisposable
{
    private const int MaxReason = 1_000;
    private const int MaxObserver = 200;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The HTTP functions may have to start first.</summary>
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromSeconds(15);

    private readonly TimeProvider _time;
    private readonly IMessageQueues? _queues;
    private readonly IdSource _ids;
    private readonly PeerClient _client;
    private readonly Peer _controlPlane;
    private readonly HttpRoute<NodeFailedRequest, NodeFailedAccepted> _reportNode;

    /// <summary>Sends by <paramref name="queues"/> where there are any. Otherwise <paramref name="secret"/> logs it in.</summary>
    public FailureMessages(
        IOptions<ControlPlaneSettings> controlPlane,
        Connector connector,
        TimeProvider time,
        IdSource ids,
        IMessageQueues? queues = null,
        string? secret = null)
    {
        ArgumentNullException.ThrowIfNull(controlPlane);
        ArgumentNullException.ThrowIfNull(connector);
        (_time, _queues, _ids) = (time, queues, ids);
        var options = new ConnectionOptions { ConnectTimeout = CallTimeout, UsesProxy = true, FollowsRedirects = true };
        _client = new PeerClient(connector.CreateHandler(options), time);
        _controlPlane = _client.ControlPlane(controlPlane.Value, secret);
        _reportNode = controlPlane.Value.Key.Length > 0 ? TopologyRoutes.ReportNode : TopologyRoutes.ReportNodeAsGateway;
    }

    /// <summary>How long an observer leaves a report to the queue alone.</summary>
    public static TimeSpan DirectAfter { get; } = TimeSpan.FromSeconds(3);

    /// <summary>The message that says what <paramref name="report"/> says of a node.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.InvalidArgument"/>: it says nothing that can be acted on.</exception>
    public static UrgentFailoverMessage MessageOf(string nodeId, NodeFailedRequest report, DateTimeOffset now, IdSource ids)
    {
        ArgumentNullException.ThrowIfNull(report);
        if (!Names.IsValidId(nodeId))
        {
            throw Invalid("the node's id must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.");
        }

        if (string.IsNullOrWhiteSpace(report.Reason) || report.Reason.Length > MaxReason)
        {
            throw Invalid($"'reason' must say in 1 to {MaxReason} characters what was observed.");
        }

        var eventId = report.EventId ?? ids.NewGuid().ToString("N");
        if (!Names.IsValidId(eventId) || report.ObservedBy?.Length > MaxObserver)
        {
            throw Invalid(
                "'eventId' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit; "
                + $"'observedBy' at most {MaxObserver} characters.");
        }

        if (report.Leaderships is { } leaderships && !Leaderships.AreValid(leaderships))
        {
            throw Invalid(
                $"'leaderships' must be 1 to {Leaderships.Max} objects, each with a channel that the node cannot lead and its term "
                + "(above 0), and no channel twice. Leave it out if the node itself has failed.");
        }

        return new UrgentFailoverMessage(
            eventId, nodeId, report.Reason, now, report.Incarnation, report.ObservedBy, report.Leaderships, report.Traceparent);
    }

    /// <summary>Sends a message to the urgent queue.</summary>
    public static Task EnqueueAsync(IMessageQueues queues, UrgentFailoverMessage message, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(queues);
        return queues.SendAsync(QueueNames.Urgent, Text(message), cancellationToken);
    }

    /// <summary>Sends a report about the other cluster to its queue.</summary>
    /// <exception cref="ApiException">It may not have been sent.</exception>
    public static Task EnqueueAsync(IMessageQueues queues, WitnessReport report, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(queues);
        ArgumentNullException.ThrowIfNull(report);
        var queue = report.IsRoutine ? QueueNames.Routine : QueueNames.Urgent;
        return queues.SendAsync(queue, JsonSerializer.Serialize(report, BatonJson.Options), cancellationToken);
    }

    /// <summary>A message as it is sent, of a node that there is not.</summary>
    public static string Example() =>
        Text(MessageOf("example", new NodeFailedRequest("example", "example", Incarnation: 1), DateTimeOffset.UnixEpoch, IdSource.Secure));

    /// <summary>Returns when the report was taken. One attempt: whoever reports knows whether it still holds.</summary>
    /// <exception cref="ApiException">It may not have been taken.</exception>
    public async Task SendAsync(string nodeId, NodeFailedRequest report, CancellationToken cancellationToken)
    {
        // Here a failover begins for those who look at it afterwards.
        using var span = FailoverTrace.Begin("Report")?.SetTag("baton.node", nodeId).SetTag("baton.reason", report.Reason);
        report = span is null ? report : report with { Traceparent = span.Id };
        var message = MessageOf(nodeId, report, _time.GetUtcNow(), _ids);
        if (_queues is not null)
        {
            await EnqueueAsync(_queues, message, cancellationToken);
            return;
        }

        await PostAsync(_reportNode.At(nodeId).Sending(report), CallTimeout, cancellationToken);
    }

    /// <summary>The same for a report about the other cluster.</summary>
    /// <exception cref="ApiException">It may not have been taken.</exception>
    public Task SendAsync(WitnessReport report, CancellationToken cancellationToken) => _queues is not null
        ? EnqueueAsync(_queues, report, cancellationToken)
        : PostAsync(PairRoutes.ReportToWitness.Sending(report), CallTimeout, cancellationToken);

    /// <summary>Returns when the control plane has handled the report.</summary>
    /// <exception cref="ApiException">It may not have.</exception>
    public Task SendDirectAsync(string nodeId, NodeFailedRequest report, CancellationToken cancellationToken) =>
        PostAsync(_reportNode.At(nodeId).WithFlag(InQuery.Direct).Sending(report), DirectTimeout, cancellationToken);

    /// <inheritdoc cref="SendDirectAsync(string, NodeFailedRequest, CancellationToken)"/>
    public Task SendDirectAsync(WitnessReport report, CancellationToken cancellationToken) =>
        PostAsync(PairRoutes.ReportToWitness.WithFlag(InQuery.Direct).Sending(report), DirectTimeout, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    private async Task PostAsync<T>(HttpRoute<T> route, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var response = await _controlPlane.CallAsync(PeerRequest.Of(route, timeout), cancellationToken);
            response.EnsureSuccess();
        }
        catch (PeerCallException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the report was not accepted: {e.Message}");
        }
    }

    private static string Text(UrgentFailoverMessage message) => JsonSerializer.Serialize(message, BatonJson.Options);

    private static ApiException Invalid(string detail) => new(ApiErrorCode.InvalidArgument, detail);
}
