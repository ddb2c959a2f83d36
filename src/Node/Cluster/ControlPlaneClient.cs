using System.Net;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Peers;
using Baton.Edge.Settings;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>This node's calls to its control plane. One attempt each: whoever calls knows whether and when another is right.</summary>
internal sealed class ControlPlaneClient(
    PeerClient client,
    IOptions<NodeSettings> node,
    IOptions<ClusterSettings> cluster,
    IOptions<ControlPlaneSettings> controlPlane,
    NodeMetrics metrics) : IDisposable
{
    /// <summary>Joining again makes what this node has opened since void, so a slow answer is waited for.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);

    private readonly Peer _peer = client.ControlPlane(controlPlane.Value, cluster.Value.Secret);
    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(node.Value.ControlPlaneTimeoutMs);
    private readonly string _nodeId = node.Value.Id;
    private long _retainDeletedMs = DeletedTopicChannels.DefaultRetainMs;

    /// <summary>How long the control plane retains the logs of deleted topics, as of the last join or deletion.</summary>
    public TimeSpan RetainDeleted => TimeSpan.FromMilliseconds(Volatile.Read(ref _retainDeletedMs));

    /// <summary>Joins or rejoins; everything this node held before is void.</summary>
    public async Task<JoinNodeResponse> JoinAsync(JoinNodeRequest request, CancellationToken ct)
    {
        var route = TopologyRoutes.JoinNode.At(_nodeId).Sending(request);
        var joining = SendAsync(route, JoinTimeout, a => AreWhole(a.Assignments), ct);
        var answer = await CountedAsync("join", joining);
        metrics.HeartbeatTaken();
        Volatile.Write(ref _retainDeletedMs, answer.RetainDeletedMs ?? DeletedTopicChannels.DefaultRetainMs);
        return answer;
    }

    /// <summary>The control plane's version, if it names one.</summary>
    public async Task<string?> VersionAsync(CancellationToken ct)
    {
        var call = SendAsync(TopologyRoutes.ReadTopology, JoinTimeout, t => t.ClusterId is not null, ct);
        return (await CountedAsync("version", call)).ProgramVersion;
    }

    /// <summary>Says that this node leaves and what it still serves, and hears what others have taken over.</summary>
    public Task<HeartbeatResponse> LeaveAsync(HeartbeatRequest request, CancellationToken ct)
    {
        var route = TopologyRoutes.Leave.At(_nodeId).Sending(request with { Leaving = true });
        var call = SendAsync(route, _timeout, a => AreWhole(a.Assignments), ct);
        return CountedAsync("leave", call);
    }

    /// <summary>Says that a record of a broadcast is durable. Repeating it changes nothing.</summary>
    public Task AckBroadcastAsync(long broadcastId, BroadcastAckRequest request, CancellationToken ct)
    {
        var route = BroadcastRoutes.AcknowledgeBroadcast.At(broadcastId).Sending(request);
        var call = SendAsync(PeerRequest.Of(route, _timeout), ct);
        return CountedAsync("ack", call);
    }

    /// <summary>Creates the channels of topics' partitions, and answers them with their leaders. Repeating it changes nothing.</summary>
    public Task<TopicChannelsResponse> CreateTopicChannelsAsync(CreateTopicChannelsRequest request, CancellationToken ct)
    {
        var call = SendAsync(TopologyRoutes.CreateTopicChannels.Sending(request), JoinTimeout, IsWhole, ct);
        return CountedAsync("topic-channels", call);

        static bool IsWhole(TopicChannelsResponse response) =>
            response.Channels?.All(channel => channel is { Name: not null, Replicas: not null }) == true;
    }

    /// <summary>Takes channels of deleted topics out of the cluster. Repeating it changes nothing.</summary>
    public async Task<DeletedTopicChannels> DeleteTopicChannelsAsync(DeleteTopicChannelsRequest request, CancellationToken ct)
    {
        var call = SendAsync(TopologyRoutes.DeleteTopicChannels.Sending(request), JoinTimeout, c => c.Deleted is not null, ct);
        var response = await CountedAsync("topic-channels", call);
        Volatile.Write(ref _retainDeletedMs, response.RetainDeletedMs ?? DeletedTopicChannels.DefaultRetainMs);
        return response;
    }

    /// <summary>What the channels of this cluster send to which others, with the tokens that it takes.</summary>
    public Task<CdcTasksView> CdcTasksAsync(CancellationToken ct)
    {
        var call = SendAsync(PairRoutes.ReadCdcTasks, _timeout, view => view.Tasks?.All(IsWhole) == true, ct);
        return CountedAsync("cdc-tasks", call);

        static bool IsWhole(CdcTaskView task) =>
            task is { Channel: not null, TargetCluster: not null, TargetChannel: not null, Uri: not null };
    }

    /// <summary>Says what the leader of a source channel learnt. Repeating it changes nothing.</summary>
    public Task ReportCdcAsync(string channel, string targetCluster, CdcReport report, CancellationToken ct)
    {
        var route = PairRoutes.ReportCdcTask.At(channel).At(targetCluster).Sending(report);
        var call = SendAsync(PeerRequest.Of(route, _timeout), ct);
        return CountedAsync("cdc-report", call);
    }

    /// <summary>The witness, as the control plane reads it now; null if there is none, or it cannot.</summary>
    public async Task<Core.Promotion.Witness.WitnessRecord?> WitnessAsync(TimeSpan timeout, CancellationToken ct)
    {
        var call = SendAsync(PairRoutes.ReadMirror, timeout, _ => true, ct);
        return (await CountedAsync("witness", call)).Witness?.Record;
    }

    /// <summary>Reports that another cluster was promoted in this one's place. Repeating it changes nothing.</summary>
    public Task ReportSupersessionAsync(Core.Pairs.Mirroring.SupersessionReport report, CancellationToken ct)
    {
        var request = PeerRequest.Of(PairRoutes.ReportSupersession.Sending(report), _timeout);
        return CountedAsync("supersession", SendAsync(request, ct));
    }

    public void Dispose() => client.Dispose();

    private static bool AreWhole(IReadOnlyList<Assignment>? assignments) =>
        assignments?.All(a => a is { Channel: not null, Role: not null }) == true;

    private async Task<T> CountedAsync<T>(string name, Task<T> call)
    {
        try
        {
            var answer = await call;
            metrics.ControlPlaneCalled(name, answered: true);
            return answer;
        }
        catch (ControlPlaneException)
        {
            metrics.ControlPlaneCalled(name, answered: false);
            throw;
        }
    }

    /// <summary>
    /// The response's body. A body that fails <paramref name="isWhole"/> counts as no response: it must not close a channel or end a loop.
    /// </summary>
    private async Task<T> SendAsync<T>(HttpRoute<T> route, TimeSpan timeout, Func<T, bool> isWhole, CancellationToken ct)
    {
        var response = await SendAsync(PeerRequest.Of(route, timeout), ct);
        try
        {
            var read = response.Read<T>();
            if (!isWhole(read))
            {
                throw new ControlPlaneException($"{route.Method} {route.RelativeTarget} returned an incomplete response", response.Status);
            }

            return read;
        }
        catch (PeerCallException e)
        {
            throw new ControlPlaneException($"{route.Method} {route.RelativeTarget} returned unexpected JSON", response.Status, e);
        }
    }

    /// <summary>The successful response.</summary>
    /// <exception cref="ControlPlaneException">No response in time, or an error.</exception>
    private async Task<PeerResponse> SendAsync(PeerRequest request, CancellationToken ct)
    {
        var call = $"{request.Method} {request.Path}";
        PeerResponse response;
        try
        {
            response = await _peer.CallAsync(request, ct);
        }
        catch (PeerCallException e)
        {
            throw new ControlPlaneException(e.Fault == PeerFault.TimedOut ? $"{call} timed out" : $"{call} failed: {e.Message}", null, e);
        }

        if (response.IsSuccess)
        {
            return response;
        }

        var problem = response.ReadProblem();
        throw new ControlPlaneException($"{call} responded {(int)response.Status}: {problem?.Detail ?? "no detail"}", response.Status)
        {
            IsConflict = response.Status == HttpStatusCode.Conflict && problem?.Code == nameof(ApiErrorCode.Conflict),
            IdHeldBy = problem?.HeldBy,
        };
    }
}

/// <summary>A call to the control plane did not succeed.</summary>
internal sealed class ControlPlaneException(string message, HttpStatusCode? status, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The status it answered, or null when there was no answer.</summary>
    public HttpStatusCode? Status { get; } = status;

    /// <summary>It is a 409 of the control plane's own, and not of something that stands before it.</summary>
    public bool IsConflict { get; init; }

    /// <summary>
    /// With such a 409 to a join: where the other process answers that has this node's id. Null where that is not the reason.
    /// </summary>
    public Uri? IdHeldBy { get; init; }
}
