using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Access;

/// <summary>
/// Waits until this node's metadata has everything that the leader had at the call, as Raft's ReadIndex does. Callers share one request
/// to the leader, and there are at most 50 a second, because anyone can cause one with a wrong password.
/// </summary>
internal sealed class MetadataCatchUp(
    MetadataCopy copy,
    MetadataFollower follower,
    MetadataForwarder forwarder,
    ChannelTable channels,
    Drain drain,
    IOptions<ClusterSettings> cluster,
    IOptions<MetadataSettings> settings,
    TimeProvider time)
{
    private readonly SharedRead<long> _reads =
        new(time) { MaxGathering = Timeout.InfiniteTimeSpan, MinInterval = TimeSpan.FromMilliseconds(20) };

    /// <summary>This node's metadata is not loaded, or has reported a problem with following the leader.</summary>
    public bool MayBeStalled => (!follower.IsRecovered || follower.Problem is not null) && !IsLeader;

    private bool IsLeader => channels.Find(MetadataChannel.Name) is not null;

    /// <exception cref="ApiException">Unavailable: the metadata is not loaded, no leader responds, or this node stays behind.</exception>
    public Task WaitAsync(CancellationToken ct)
    {
        if (IsLeader)
        {
            return Task.CompletedTask;
        }

        if (!follower.IsRecovered)
        {
            throw Unavailable("it has not loaded the metadata yet");
        }

        // A request that is already in flight may have been served before the change that this caller needs.
        return _reads.NextAsync(CatchUpAsync, ct);
    }

    private static ApiException Unavailable(string reason) =>
        new(ApiErrorCode.Unavailable, $"this node cannot check users, imports or transactions now: {reason}") { RetryAfterSeconds = 1 };

    private async Task<long> CatchUpAsync()
    {
        try
        {
            var lsn = await LeaderLsnAsync(drain.Over);
            if (!await copy.WaitAsync(s => s.LastLsn >= lsn, TimeSpan.FromMilliseconds(settings.Value.ForwardTimeoutMs), drain.Over))
            {
                throw Unavailable("its metadata is behind the leader's");
            }

            return lsn;
        }
        catch (OperationCanceledException)
        {
            throw Unavailable("it is stopping");
        }
    }

    private async Task<long> LeaderLsnAsync(CancellationToken ct)
    {
        var route = MetadataRoutes.ListNodes.With(InQuery.Max, 1);
        var request = new ForwardedRequest(route.Method, route.Target, $"Bearer {cluster.Value.Secret}", null, default);
        return await forwarder.AnswerAsync(request, (_, _) => Task.FromResult(Results.Empty), ct) switch
        {
            ForwardedAnswer { Status: StatusCodes.Status200OK } response =>
                JsonSerializer.Deserialize<MetadataAnswer>(response.Body.Span, BatonJson.Options)!.Lsn,
            ForwardedAnswer failed => throw Unavailable($"the metadata leader responded {failed.Status}"),

            // This node has become the leader.
            _ => copy.State.LastLsn,
        };
    }
}
