using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Collects the <see cref="MirrorStatus"/> of the cluster, with one call to each live node.</summary>
internal sealed class MirrorSurveyor(
    ChannelTable channels,
    MetadataCopy copy,
    ICluster cluster,
    MirrorRole role,
    OwnNodes nodes,
    PeerClusters peers,
    PeerVersions versions,
    SecondaryTokens tokens,
    MirrorMetadataHandler secondaries,
    PromotionProblems promotionProblems,
    IOptions<NodeSettings> self,
    TimeProvider time,
    ILogger<MirrorSurveyor> log)
{
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(3);

    /// <summary>For the metadata leader to write the mirror state that a new configuration asks for.</summary>
    private static readonly TimeSpan StateWait = TimeSpan.FromSeconds(1);

    /// <summary>The cluster's status. Only the metadata leader knows every topic.</summary>
    /// <param name="version">Every node hears this configuration version, or a later one, before it responds.</param>
    /// <param name="withPartitions">Lists every partition, for a promotion. The primary is not contacted then.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="ApiException">NotLeader; Unavailable where the configuration or the cluster's state cannot be read.</exception>
    public async Task<MirrorStatus> OfClusterAsync(long version, bool withPartitions, CancellationToken ct)
    {
        var led = channels.Led(MetadataChannel.Name);
        var standing = await role.HeardAsync(version, ct);
        if (standing.Version < version)
        {
            throw MirrorAccess.Changing.ToException();
        }

        if (standing.Role is not (PairRole.Secondary or PairRole.ReadOnlyCopy) and { Topics: not null, Basis: var basis })
        {
            await copy.WaitAsync(s => s.Mirror is { IsCopy: false } state && state.Version == basis.PrimarySince, StateWait, ct);
        }

        var state = await ReadStateAsync(ct);
        var said = await Task.WhenAll(state.Nodes.Where(n => n.Value.IsLive && role.Mirror is not null).Select(
            async n => KeyValuePair.Create(n.Key, await OfNodeAsync(new LeaderHint(n.Key, n.Value.Endpoint, 0), standing.Version, ct))));
        var metadata = copy.State;
        var survey = new MirrorSurvey(standing, state, metadata, said.ToDictionary(StringComparer.Ordinal))
        {
            Requests = secondaries.RequestsUnder(led.Metadata!, metadata.Mirror),
        };
        var status = survey.Status(withPartitions, time.GetUtcNow());
        status = await tokens.CheckAsync(status, role.ClusterId, standing, ct);
        var paused = status.Links.Select(link => versions.ProblemOf(link.ClusterId)).OfType<string>();
        status = status with { Problems = [.. paused, .. status.Problems, .. promotionProblems.Find()] };
        return withPartitions || status.Problems.Count > 0 || standing.Role is not PairRole.Secondary { Source: var primary }
            ? status
            : await WithPrimaryAsync(status, primary, ct);
    }

    /// <summary>The status for the status page; null where no topics are mirrored. It names what keeps it from being checked.</summary>
    public async Task<MirrorStatus?> ForPageAsync(CancellationToken ct)
    {
        if (role.Mirror is not { } mirror || (mirror.Peers.Count == 0 && !promotionProblems.Find().Any()))
        {
            return null;
        }

        try
        {
            var status = await OfClusterAsync(version: 0, withPartitions: false, ct);
            return WitnessStatus.ProblemOf(role.Standing!) is { } problem
                ? status with { Problems = [problem, .. status.Problems] }
                : status;
        }
        catch (ApiException e)
        {
            return new MirrorStatus(mirror.Topics, 0, TakesWrites: false, 0, 0, 0, [], [$"Mirroring could not be checked: {e.Message}"]);
        }
    }

    /// <summary>What this node knows, once it has heard <paramref name="version"/>.</summary>
    public async Task<NodeMirrorStatus> OfThisNodeAsync(long version, CancellationToken ct)
    {
        var standing = await role.HeardAsync(version, ct);
        var said = new List<ChannelMirrorStatus>();
        foreach (var led in standing.Role is null ? [] : channels.Held())
        {
            try
            {
                var place = role.PlaceOf(led.Name);
                if (place.Kind == ChannelKind.Mirrored || MetadataChannel.Is(led.Name))
                {
                    said.Add(await led.Mirror.StatusAsync(standing, place));
                }
                else if (led.PChannel?.Cdc.Progress() is { Count: > 0 } tasks)
                {
                    var links = tasks.Select(t => LinkOf(t) with { TimeoutAgeMs = led.Mirror.Secondaries.TimeoutAgeMs(t.TargetCluster) });
                    said.Add(new ChannelMirrorStatus(led.Name, led.Term, led.Log.LastDurableLsn, 0, [.. links]));
                }
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotLeader)
            {
                // The survey finds that no leader has reported on it.
            }
        }

        return new NodeMirrorStatus(standing.Version, said) { AwaitsPeer = role.AwaitsPeer };
    }

    private static ChannelLink LinkOf(CdcProgress task) => new(
        task.TargetCluster, task.LagMs == 0, task.LagMs, task.Phase == CdcPhase.Shipping ? null : task.Reason ?? "it is still connecting");

    private async Task<ClusterState> ReadStateAsync(CancellationToken ct)
    {
        try
        {
            await cluster.RouteAsync(ct);
            return cluster.Known ?? throw MirrorAccess.Changing.ToException();
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, e.Message);
        }
    }

    private async Task<NodeMirrorStatus?> OfNodeAsync(LeaderHint node, long version, CancellationToken ct)
    {
        try
        {
            if (node.NodeId == self.Value.Id)
            {
                using var limit = new Deadline(NodeTimeout, time, ct);
                return await OfThisNodeAsync(version, limit.Token).WaitAsync(limit.Token);
            }

            var request = PeerRequest.Of(MirrorRoutes.MirrorNodeStatus.With(InQuery.Version, version), NodeTimeout);
            return (await nodes.Node(node.NodeId, node.Endpoint).CallAsync(request, ct)).Read<NodeMirrorStatus>();
        }
        catch (Exception e) when (e is PeerCallException or IOException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            log.LogInformation(
                "Failed to get the mirror status of node {NodeId}; the cluster status reports it as unchecked: {Reason}",
                node.NodeId,
                e.Message);
            return null;
        }
    }

    // Only the primary knows of a partition that has not arrived at all, and of its channels without a topic.
    private async Task<MirrorStatus> WithPrimaryAsync(MirrorStatus status, MirrorPeer primary, CancellationToken ct)
    {
        using var limit = new Deadline(NodeTimeout + StateWait, time, ct);
        try
        {
            var leader = await peers.MetadataLeaderAsync(primary, limit.Token);
            var theirs = await peers.CallAsync(primary, leader, MirrorRoutes.MirrorStatus, PeerClusters.LongTimeout, limit.Token);
            string[] unsent = theirs.UnsentChannels is { } names
                ? [$"Not replicated: {InWords.Few(names)}. `baton status` there says why."]
                : [];
            return status with
            {
                Links = [.. theirs.Links.Where(l => l.ClusterId == role.ClusterId).Select(l => l with { ClusterId = primary.ClusterId })],
                SyncTopics = theirs.SyncTopics,
                SchemasRisk = theirs.SchemasRisk,
                Problems = [.. theirs.Problems.Concat(unsent).Select(p => $"Cluster {primary.ClusterId} reports: {p}")],
            };
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            var reason = e is PeerException ? e.Message : "no response in time";
            return status with { Problems = [$"Cluster {primary.ClusterId} could not be asked what it has not sent yet: {reason}."] };
        }
    }
}
