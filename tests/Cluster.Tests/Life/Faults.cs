using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Platform;
using Baton.Cluster.Tests.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>The events that break something. Each ends by itself.</summary>
internal static class Faults
{
    public static void Inject(TestCluster cluster, Region region, LifeEvent fault)
    {
        var (network, duration) = (cluster.Network, fault.Duration);
        var node = fault.Choice == 0 ? region.BusiestNode : region.Nodes[fault.Choice % region.Nodes.Count];
        var gateway = region.Gateways[fault.Choice % region.Gateways.Count];
        Action inject = fault.Kind switch
        {
            EventKind.KillNode => () => node.Kill(duration),
            EventKind.KillAllNodes => () => region.Nodes.ToList().ForEach(each => each.Kill(duration)),
            EventKind.KillGateway => () => gateway.Kill(duration),
            EventKind.KillControlPlane => () => region.ControlPlane.Kill(duration),
            EventKind.KillNodeAndControlPlane => () => Array.ForEach([region.ControlPlane, node], server => server.Kill(duration)),
            EventKind.PauseNode => () => node.Pause(duration),
            EventKind.PauseGateway => () => gateway.Pause(duration),
            EventKind.PauseControlPlane => () => region.ControlPlane.Pause(duration),
            EventKind.IsolateNode => () => node.Isolate(duration),
            EventKind.CutNodeFromStorage => () => Cut(p => p.Host == node.Host, p => p.Host == region.Storage.Host),
            EventKind.CutNodeFromPeers => () => Cut(p => p.Host == node.Host, p => region.Nodes.Any(n => n != node && n.Host == p.Host)),
            EventKind.StorageOutage => () => network.Isolate(p => p.Host == region.Storage.Host, duration),
            EventKind.FlakyStorage => () => MakeFlaky(cluster, region.Storage, duration),
            EventKind.QueueOutage => () => network.Isolate(p => p.Host == region.Queues.Host, duration),
            EventKind.LoseRegion => () => region.Lose(duration, isSilent: fault.Choice % 2 == 1),
            EventKind.PauseRegion => () => region.Pause(duration),
            EventKind.IsolateRegion => () => region.Isolate(duration),
            EventKind.CutRegionsApart => () => Cut(p => p.Region == cluster.A.Id, p => p.Region == cluster.B.Id),
            EventKind.CutWitness => () => Cut(p => p.Region == "w", p => p.Region == region.Id || fault.Choice % 2 == 1),
            _ => throw new ArgumentOutOfRangeException(nameof(fault), fault.Kind, "It is no fault."),
        };
        inject();

        void Cut(Func<VirtualProcess, bool> one, Func<VirtualProcess, bool> other) =>
            network.Cut((from, to) => (one(from) && other(to)) || (other(from) && one(to)), duration);
    }

    private static void MakeFlaky(TestCluster cluster, StorageService storage, TimeSpan duration)
    {
        var (until, faults) = (cluster.Now + duration, Enum.GetValues<StorageFault>());
        storage.Faults = (_, _) =>
            cluster.Now < until && cluster.Random.Next(6) == 0 ? faults[cluster.Random.Next(faults.Length)] : StorageFault.None;
    }
}
