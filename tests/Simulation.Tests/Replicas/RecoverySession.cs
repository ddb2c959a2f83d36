using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Node.Recovery;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>The calls of one recovery session to the real follower and leader, as the control plane's SessionSteps.</summary>
internal sealed class RecoverySession(World world, Region region, Actor control, ReplicaSender sender)
{
    private const int WaitMs = 20 * Actor.MsPerTick;

    private Ledger Log => region.Channels[sender.Replica.Channel];

    private long Id => sender.Session!.Id;

    private long Tick => world.Scheduler.Now;

    public async Task RunAsync(ReplicaRegistry registry)
    {
        var run = RecoveryRun.Start(sender, Tick);
        while (!run.IsOver)
        {
            var step = await StepAsync(run) ?? run.Refused("no response", Tick);
            world.Note(run.Next.Kind.ToString())?.Add($"{sender.Replica}: {string.Join(", ", step.Events.Select(e => e.Event))}");
            run = step.Run;
        }

        registry.Settle(run);
        await CallReplicaAsync(async follower =>
        {
            await follower.ReleaseAsync(Id, default);
            return run;
        });
    }

    private static RecordMark? Mark(ReplicaPositionResponse? record) => record is null ? null : new(record.Term, record.Crc);

    /// <summary>Null if the replica or the leader refuses, or does not respond.</summary>
    private async Task<RunStep?> StepAsync(RecoveryRun run)
    {
        var (lsn, channel) = (run.Next.TargetLsn, region.State.Channels[Log.Channel]);
        var source = run.Next.Source == RebuildSource.SnapshotTail ? ReplicaRebuildRequest.SnapshotTail : ReplicaRebuildRequest.FullBase;
        return run.Next.Kind switch
        {
            RecoveryActionKind.Pin => run.Pinned(Tick),
            RecoveryActionKind.Unpin => run.Unpinned(),
            _ when channel.Term != sender.Epoch || channel.Leader is null => null,
            RecoveryActionKind.Truncate or RecoveryActionKind.Rebuild when await region.ControlPlane.ChangeAsync(
                "unready", sender.Replica.ReplicaId, state => ReplicaReadiness.Revoke(state, sender.Replica)) is null => null,
            RecoveryActionKind.Connect =>
                await CallReplicaAsync(f => f.ConnectAsync(new(Id, sender.Epoch, region.Nodes[channel.Leader!].Endpoint), default)) is null
                    ? null
                    : run.Connected(Tick),
            RecoveryActionKind.Handshake => await HandshakeAsync(run),
            RecoveryActionKind.FindCommon => await CallReplicaAsync(f => FindCommonAsync(f, run)),
            RecoveryActionKind.Truncate =>
                await CallReplicaAsync(f => f.TruncateAsync(Id, lsn, default)) is { } left ? run.Truncated(left.FlushedLsn, Tick) : null,
            RecoveryActionKind.CatchUp => await CallReplicaAsync(f => f.CatchUpAsync(new(Id, lsn, WaitMs), default))
                is { State: not (FollowState.Diverged or FollowState.NeedsRebuild) } got ? run.Progressed(got.FlushedLsn, 0, Tick) : null,
            RecoveryActionKind.Rebuild => await CallReplicaAsync(f => f.RebuildAsync(new(Id, source, lsn, WaitMs), default))
                is { Phase: not "aborted" } built ? run.Progressed(built.TransferredLsn, 0, Tick) : null,
            _ when lsn == 0 => run.Verified(null, null, Tick),
            _ => await CallLeaderAsync(lsn) is { } log && await CallReplicaAsync(f => f.PositionAsync(Id, lsn, default)) is { } held
                ? run.Verified(Mark(held), Mark(log.Record), Tick)
                : null,
        };
    }

    private async Task<RunStep?> HandshakeAsync(RecoveryRun run)
    {
        if (await CallReplicaAsync(f => f.HandshakeAsync(Id, default)) is not { } held)
        {
            return null;
        }

        var last = held.FlushedLsn < held.FirstLsn ? null : new RecordMark(held.LastTerm, held.LastCrc);
        var position = new ReplicaPosition(held.FlushedLsn, last, held.FirstLsn);
        if (world.Fault == PlantedFault.LineageIsNotCompared && last is not null && last != Log.At(held.FlushedLsn)?.Mark)
        {
            return run.Handshaken(position, new RetainedHistory(held.FlushedLsn, 0, held.FlushedLsn), last, Tick);
        }

        return await CallLeaderAsync(last is null ? null : held.FlushedLsn) is { } log
            ? run.Handshaken(position, new RetainedHistory(log.HeadLsn, log.FirstLsn - 1, log.CommittedLsn), Mark(log.Record), Tick)
            : null;
    }

    private async Task<RunStep> FindCommonAsync(Follower follower, RecoveryRun run)
    {
        foreach (var entry in Log.Entries.Where(e => e.Lsn >= run.Position!.FirstLsn && e.Lsn <= run.Position.FlushedLsn).Reverse())
        {
            if (Mark(await follower.PositionAsync(Id, entry.Lsn, default)) == entry.Mark)
            {
                return run.CommonFound(entry.Lsn, Tick);
            }
        }

        return run.CommonFound(0, Tick);
    }

    private async Task<ChannelHistoryResponse?> CallLeaderAsync(long? lsn) =>
        await region.CallRealAsync(control, Log, leader => leader.Led.History.DescribeAsync(lsn, verifySnapshot: false, default)) is { } log
        && log.Term == sender.Epoch ? log : null;

    private Task<T?> CallReplicaAsync<T>(Func<Follower, Task<T>> serveAsync)
        where T : class
    {
        var node = region.Nodes[sender.Replica.ReplicaId];
        return world.Network.CallAsync(control, node.Actor, () =>
            RealNode.RespondAsync(() => serveAsync(node.Real!.Replicas.Find(Log.Channel) ?? throw Follower.NotFollowed(Log.Channel))));
    }
}
