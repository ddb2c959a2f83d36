using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Cluster;

namespace Baton.Cluster.Tests.Life;

/// <summary>What a secondary does not get.</summary>
internal enum Stall
{
    Everything,
    Metadata,
    Records,

    /// <summary>The records of <see cref="Topics.Balances"/>. That holds the cut back for all topics.</summary>
    Balances,
}

/// <summary>The events that break something. Each ends by itself.</summary>
internal static class Faults
{
    private const string MetadataRoute = "POST /mirror/metadata";

    public static void Inject(TestCluster cluster, Region region, LifeEvent fault)
    {
        var (network, duration) = (cluster.Network, fault.Duration);
        var node = fault.Choice == 0 ? region.BusiestNode : region.Nodes[fault.Choice % region.Nodes.Count];
        var gateway = region.Gateways[fault.Choice % region.Gateways.Count];
        var isSilent = fault.Choice % 2 == 1;
        Action inject = fault.Kind switch
        {
            EventKind.KillNode => () => Kill(node),
            EventKind.KillNodeInWrite => () => region.BusiestNode.Kill(duration),
            EventKind.KillAllNodes => () => region.Nodes.ToList().ForEach(Kill),
            EventKind.KillGateway => () => gateway.Kill(duration),
            EventKind.KillControlPlane => () => region.ControlPlane.Kill(duration),
            EventKind.KillNodeAndControlPlane => () => Array.ForEach([region.ControlPlane, node], server => server.Kill(duration)),
            EventKind.PauseNode => () => node.Pause(duration),
            EventKind.PauseGateway => () => gateway.Pause(duration),
            EventKind.PauseControlPlane => () => region.ControlPlane.Pause(duration),
            EventKind.IsolateNode => () => node.Isolate(duration),
            EventKind.CutNodeFromStorage => () => Cut(p => p.Host == node.Host, p => p.Host == region.Storage.Host),
            EventKind.CutNodeFromPeers => () => Cut(p => p.Host == node.Host, p => region.Nodes.Any(n => n != node && n.Host == p.Host)),
            EventKind.ReplaceLiveLeader => () => HideFailover(cluster, region.BusiestNode, gateway, duration),
            EventKind.StorageOutage => () => network.Isolate(p => p.Host == region.Storage.Host, duration),
            EventKind.TableOutage or EventKind.BlobOutage => () => Throttle(blobs: fault.Kind == EventKind.BlobOutage),
            EventKind.JournalTableThrottled => () => AddStorageFaults(cluster, region.Storage, duration, (_, request) =>
                StorageService.IsJournalWrite(request) ? StorageFault.Throttled : StorageFault.None),
            EventKind.FlakyStorage => () => MakeFlaky(cluster, region.Storage, duration),
            EventKind.QueueOutage => () => network.Isolate(p => p.Host == region.Queues.Host, duration),
            EventKind.LoseRegion => LoseRegion,
            EventKind.LoseRegionAfterCommit => () => region.Lose(duration, isSilent: false),
            EventKind.PauseRegion => () => region.Pause(duration),
            EventKind.IsolateRegion => () => region.Isolate(duration),
            EventKind.CutRegionsApart => () => Cut(p => p.Region == cluster.A.Id, p => p.Region == cluster.B.Id),
            EventKind.CutWitness => () => Cut(p => p.Region == "w", p => p.Region == region.Id || fault.Choice % 2 == 1),
            _ => throw new ArgumentOutOfRangeException(nameof(fault), fault.Kind, "It is no fault."),
        };
        inject();

        void Kill(Server server)
        {
            Action<TimeSpan> end = isSilent && server.MovesAtRestart ? server.Vanish : server.Kill;
            end(duration);
        }

        void LoseRegion()
        {
            region.Nodes.ToList().ForEach(Kill);
            region.Lose(duration, isSilent);
        }

        void Throttle(bool blobs) => AddStorageFaults(cluster, region.Storage, duration, (_, request) =>
            (request.RequestUri!.Port == region.Storage.BlobEndpoint.Port) == blobs ? StorageFault.Throttled : StorageFault.None);

        void Cut(Func<VirtualProcess, bool> one, Func<VirtualProcess, bool> other) =>
            network.Cut((from, to) => (one(from) && other(to)) || (other(from) && one(to)), duration);
    }

    public static void StallMirroring(TestCluster cluster, Region primary, Stall stall, TimeSpan duration)
    {
        if (stall == Stall.Everything)
        {
            cluster.Network.Cut((from, to) => from.Region == primary.Id && to.Region == cluster.PeerOf(primary).Id, duration);
            return;
        }

        foreach (var node in primary.Nodes)
        {
            var tap = stall == Stall.Metadata
                ? Tap.Intercept(node, MetadataRoute, ResponseFaults.LoseRequestAsync)
                : Tap.Intercept(node, MirrorTap.Route, stall == Stall.Balances ? MirrorTap.Hide(Topics.Balances) : MirrorTap.LoseAsync);
            cluster.Clock.Schedule(duration, tap.Remove);
        }
    }

    /// <summary>The secondary's next request for the metadata fails, so it begins again with all of it.</summary>
    public static void RestartMetadataMirroring(TestCluster cluster, Region primary)
    {
        foreach (var node in primary.Nodes)
        {
            var tap = Tap.Intercept(
                node, MetadataRoute, ResponseFaults.First(1, (http, _) => ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable)));
            cluster.Clock.Schedule(TimeSpan.FromSeconds(2), tap.Remove);
        }
    }

    /// <summary>Each append takes so much longer, and none fails.</summary>
    public static void SlowDownAppends(TestCluster cluster, StorageService storage, TimeSpan duration, int minMs = 3_000, int maxMs = 5_000)
    {
        var until = cluster.Now + duration;
        var random = cluster.Streams.Of($"slow appends of {storage.Host}");
        storage.Delay = request =>
            TimeSpan.FromMilliseconds(cluster.Now < until && StorageService.IsAppend(request) ? random.Next(minMs, maxMs) : 0);
    }

    /// <summary>The node's writes to its logs take effect, and it gets no response.</summary>
    public static void LoseWriteResponses(TestCluster cluster, Server node, TimeSpan duration) =>
        AddStorageFaults(cluster, node.Region.Storage, duration, (caller, request) =>
            caller.Host == node.Host && request.RequestUri!.Port == node.Region.Storage.BlobEndpoint.Port
                ? StorageFault.ResponseLost
                : StorageFault.None);

    // The node and one gateway keep each other, their clients and the logs. Only the fence in storage can tell them of the new leader.
    private static void HideFailover(TestCluster cluster, Server node, Server gateway, TimeSpan duration)
    {
        var region = node.Region;
        cluster.Network.Cut((from, to) => IsServer(from) && IsServer(to) && IsStale(from) != IsStale(to), duration);
        AddStorageFaults(cluster, region.Storage, duration, (caller, request) => IsStale(caller)
            && request.RequestUri!.AbsolutePath.Split('/', '(').Any(part => part is TableNames.ClusterState or TableNames.Nodes)
                ? StorageFault.Throttled
                : StorageFault.None);

        bool IsServer(VirtualProcess process) => process.Region == region.Id && process.Host != region.Storage.Host;

        bool IsStale(VirtualProcess process) => process.Host == node.Host || process.Host == gateway.Host;
    }

    private static void MakeFlaky(TestCluster cluster, StorageService storage, TimeSpan duration)
    {
        var faults = Enum.GetValues<StorageFault>();
        AddStorageFaults(cluster, storage, duration, (caller, _) =>
        {
            var random = cluster.Streams.Of($"faults of {storage.Host} for {caller.Host}");
            return random.Next(6) == 0 ? faults[random.Next(faults.Length)] : StorageFault.None;
        });
    }

    private static void AddStorageFaults(
        TestCluster cluster, StorageService storage, TimeSpan duration, Func<VirtualProcess, HttpRequestMessage, StorageFault> faults)
    {
        var (until, earlier) = (cluster.Now + duration, storage.Faults);
        storage.Faults = (caller, request) =>
            cluster.Now < until && faults(caller, request) is not StorageFault.None and var fault ? fault : earlier(caller, request);
    }
}
