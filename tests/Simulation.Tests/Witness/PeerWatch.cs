using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Witness;

/// <summary>A node's view of the other cluster, and its reports to the control plane.</summary>
internal sealed class PeerWatch(WitnessWorld world, PairedCluster cluster, PairedNode node)
{
    private const int Second = WitnessWorld.Second;

    private readonly PeerSilence _unconfirmed = new(), _silent = new(), _unserved = new();
    private long _sampledAt = world.Scheduler.Now;
    private long _nextReportAt;
    private long? _respondedAt, _servedAt;
    private string? _loss;

    private long Now => world.Scheduler.Now;

    /// <summary>As <c>GET /mirror/peer</c>.</summary>
    public PeerReport Observe() => new(node.Heard.Version, _loss, cluster.HasSynchronousCut);

    /// <summary>A node of the primary has responded to a metadata fetch.</summary>
    public void Responded(bool isServed) => (_respondedAt, _servedAt) = (Now, isServed ? Now : _servedAt);

    public void Sample(List<ChannelLeader> led)
    {
        var (mirror, hadLoss) = (node.Role, _loss is not null);
        var metadata = cluster.Leaders[PairedCluster.Metadata] is { } leader && leader.Node == node ? leader : null;
        _loss = FindLoss(led, metadata);
        _sampledAt = Now;
        var isRoutine = metadata is not null && mirror is not PairRole.Secondary and { WantsRpoZero: true, Witness: { } witness }
            && (witness.Phase != WitnessPhase.Protected || node.Heard.Superseded is not null);
        if (_loss is not null && (world.Fault == PlantedFault.LossIsReportedOnce ? !hadLoss : !hadLoss || Now >= _nextReportAt))
        {
            world.Note("loss")?.Add($"{node.Actor} at v{node.Heard.Version}: {_loss}");
            Report(node);
        }
        else if (isRoutine && Now >= _nextReportAt)
        {
            Report(lostBy: null);
        }

        if (metadata is not null && node.Heard is { Superseded: null, Role.Secondaries.Count: > 0 }
            && !(metadata.FetchedAt > Now - Second) && world.Scheduler.Chance(30))
        {
            world.Scheduler.Start(AskIfPromotedAsync());
        }
    }

    private string? FindLoss(List<ChannelLeader> led, ChannelLeader? metadata)
    {
        var (mirror, elapsed) = (node.Role, Actor.Ticks(Now - _sampledAt));
        long? waited = 0;
        if (mirror is (PairRole.Primary or PairRole.HandingOver) and { MaxLagMs: 0, Witness: not null })
        {
            waited = metadata is null ? 0 : Now - metadata.FetchedAt;
            foreach (var leader in led)
            {
                waited = waited is { } ticks ? Math.Max(ticks, leader.Lag) : null;
            }
        }

        var fetches = metadata is not null && mirror is PairRole.Secondary { MaxLagMs: 0, Witness: not null };
        var unconfirmed = _unconfirmed.Sample(Span(waited), elapsed);
        var silent = _silent.Sample(Span(fetches ? Now - _respondedAt : 0), elapsed);
        var unserved = _unserved.Sample(Span(fetches ? Now - _servedAt : 0), elapsed);
        var delayMs = mirror.Witness?.DelayMs ?? WitnessConfiguration.DefaultDelayMs;
        var delay = TimeSpan.FromMilliseconds(delayMs);
        return unconfirmed >= (world.Fault == PlantedFault.PrimaryWaitsAsLong ? delay : PeerSilence.PrimaryDelay(delayMs)) ? "unconfirmed"
            : silent >= delay ? "silent"
            : unserved >= delay + (world.Fault == PlantedFault.SlowPrimaryCountsAsLost ? default : PeerSilence.DegradedGrace) ? "unserved"
            : null;

        static TimeSpan? Span(long? ticks) => ticks is { } known ? Actor.Ticks(known) : null;
    }

    private void Report(PairedNode? lostBy)
    {
        _nextReportAt = Now + (2 * Second);
        cluster.ControlPlane.Enqueue(instance => cluster.ControlPlane.ReconcileAsync(instance, lostBy));
    }

    /// <summary>As <c>PromotionWatch</c>. A former primary learns that it is superseded only from the promoted cluster.</summary>
    private async Task AskIfPromotedAsync()
    {
        var (version, epoch, asked) = (node.Heard.Version, node.Metadata.Epoch.Number, world.Scheduler.Pick(cluster.Peer.Nodes));
        var promoted = await world.Network.CallAsync(
            node.Actor,
            asked.Actor,
            () => Task.FromResult(
                asked.Role.Basis.Origin is RoleOrigin.Promotion && asked.Metadata.Epoch.Number > epoch ? cluster.Peer.Id : null));
        if (promoted is not null)
        {
            var superseded = new Supersession(promoted, 0, node.Actor.GetUtcNow(), RefusesWrites: true);
            cluster.ControlPlane.Enqueue(instance => WitnessControlPlane.SupersedeAsync(instance, version, superseded));
        }
    }
}
