using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>A partition that is led here and copied from the primary.</summary>
internal sealed record CopiedPartition(Partition Led, TopicState Topic, int Partition)
{
    /// <summary>What a request of cluster <paramref name="clusterId"/> calls it.</summary>
    public (Partition Led, string Topic, TopicOrigin Origin, int Partition) Describe(string clusterId) =>
        (Led, Topic.Name, Topic.OriginIn(clusterId), Partition);
}

/// <summary>
/// On a secondary, keeps one <see cref="Fetcher"/> for each node of the primary that leads a partition which is led here. There are no task
/// rows: what to fetch follows from the metadata and the two routes, and is worked out again several times a second.
/// </summary>
internal sealed class PartitionMirrors(
    ChannelTable channels,
    MetadataCopy copy,
    MirrorRole role,
    ICluster cluster,
    PeerClusters peers,
    PeerVersions versions,
    NodeJournal journal,
    DivergedTopics diverged,
    AuditTrail audit,
    TimeProvider time,
    Random random,
    ILogger<PartitionMirrors> log) : IJobSource
{
    /// <summary>Between two assignments, and between two routes while the last one is wrong.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);

    /// <summary>Between two routes otherwise. A leader that has frozen fails no fetch, so only the route tells of its successor.</summary>
    private static readonly TimeSpan RouteEvery = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxMetadataAge = TimeSpan.FromSeconds(1);

    public IEnumerable<Job> Jobs() =>
    [
        new("partition-mirroring", "Restart the node: its partitions fall behind the primary's.", RunAsync)
        {
            Scope = AsSecondary,
            Backoff = new(Soon.TotalMilliseconds, RouteEvery.TotalMilliseconds),
        },
    ];

    private JobScope AsSecondary()
    {
        var changed = role.Changed;
        return new(role.Standing?.Role is PairRole.Secondary { Basis.IsRedacted: false }, changed);
    }

    private async Task RunAsync(JobRun run)
    {
        if (role.Standing is not { Role: PairRole.Secondary { Basis.IsRedacted: false } } standing)
        {
            return;
        }

        var fetchers = new Dictionary<Uri, Fetcher>();
        try
        {
            await FollowAsync(standing, fetchers, run);
        }
        finally
        {
            await Task.WhenAll(fetchers.Values.Select(f => f.DisposeAsync().AsTask()));
        }
    }

    private async Task FollowAsync(ReplicateStanding standing, Dictionary<Uri, Fetcher> fetchers, JobRun run)
    {
        var primary = ((PairRole.Secondary)standing.Role!).Source;
        var source = new MirrorSource(primary, standing.Version, role, journal, diverged, audit);
        var (route, routeAt, isWrong) = ((MirrorRoute?)null, 0L, false);
        string? refusal = null;
        while (true)
        {
            var state = copy.State.Mirror;
            var partitions = state?.Source == primary.ClusterId && !HasMissedTopic() ? Partitions() : [];
            var pause = Soon;
            try
            {
                if (partitions.Count > 0 && (route is null || isWrong || time.GetElapsedTime(routeAt) >= RouteEvery))
                {
                    var read = await peers.RouteAsync(primary, isWrong, run.Token);
                    refusal = await versions.CheckForRecordsAsync(primary, read, run.Token);
                    route = read;
                    routeAt = time.GetTimestamp();
                }

                var byNode = partitions.ToLookup(p => refusal is null ? route?.LeaderOf(p.Topic.Name, p.Partition) : null);
                await AssignAsync(fetchers, byNode, node => new Fetcher(node, source, peers, time, random, log), state);
                foreach (var partition in byNode[null])
                {
                    partition.Led.Mirror.Copy.Failed(refusal ?? "it has no leader on the primary");
                }

                var lacksLeader = refusal is null && byNode.Contains(null);
                isWrong = fetchers.Values.Aggregate(lacksLeader, (wrong, fetcher) => fetcher.TakeFailure() || wrong);
            }
            catch (PeerException e)
            {
                // Running fetches go on, but none begins until a node of the primary gives the route in time.
                partitions.ForEach(p => p.Led.Mirror.Copy.Failed(e.Message));
                pause = RouteEvery;
            }

            run.Progress();
            await Task.Delay(pause, time, run.Token);
        }
    }

    // A fetch acknowledges records by the topic's origin, which a retired copy shares with the copy that replaced it. A topic's id is the
    // LSN that created it, so the cluster state shows when stalled metadata may lack such a replacement. Age alone would stop all
    // mirroring while the metadata has no leader.
    private bool HasMissedTopic() => !(copy.Age <= MaxMetadataAge) && channels.Find(MetadataChannel.Name) is null
        && cluster.Known?.Channels.Values.Any(c => c.TopicId > copy.State.LastLsn) == true;

    private List<CopiedPartition> Partitions() =>
    [
        .. from led in channels.Partitions()
           let place = role.PlaceOf(led.Name)
           where place.Kind == ChannelKind.Mirrored
           select new CopiedPartition(led, place.Topic!, place.Partition),
    ];

    private static async Task AssignAsync(
        Dictionary<Uri, Fetcher> fetchers, ILookup<Uri?, CopiedPartition> byNode, Func<Uri, Fetcher> create, MirrorState? state)
    {
        foreach (var node in fetchers.Keys.Where(n => !byNode.Contains(n)).ToArray())
        {
            await fetchers[node].DisposeAsync();
            fetchers.Remove(node);
        }

        foreach (var partitions in byNode.Where(g => g.Key is not null))
        {
            var fetcher = fetchers.GetValueOrDefault(partitions.Key!) ?? (fetchers[partitions.Key!] = create(partitions.Key!));
            fetcher.Assign([.. partitions], state!.Epoch);
        }
    }
}
