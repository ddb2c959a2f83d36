using System.Text.Json;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Replication;

namespace Baton.Simulation.Tests.Cuts;

/// <summary>The only writer of the mirror state, in the order of the node's MetadataMirror and SyncKeeper.</summary>
internal sealed class MetadataMirror(World world, ModelChannel log)
{
    private const int TellWithinTicks = 25;

    private static readonly HashSet<string> NoTopics = [];

    private (SyncState? State, long Since) _seen;

    private SimNode Node => log.Node;

    private Region Region => Node.Region;

    public async Task RunAsync()
    {
        while (!log.HasEnded)
        {
            var version = Node.Standing.Version;
            if (Node.Role is PairRole.Secondary)
            {
                await FollowAsync(version);
            }
            else if (!await LeadAsync() && !await KeepSyncAsync())
            {
                await Node.Actor.Until(() => log.HasEnded || Node.Standing.Version != version);
            }

            await Node.Actor.Sleep(1, Node.Role is not PairRole.Secondary ? 6 : 20);
        }
    }

    private static MetadataCommand Unstaged(MetadataCommand command) => command switch
    {
        StageCommand staged => staged.Command,
        SetCut cut => cut with { Staged = 0 },
        _ => command,
    };

    /// <summary>False if the state follows the role already.</summary>
    private async Task<bool> LeadAsync()
    {
        if (Node.Role.StateToLead(log.Head.Mirror, Region.Id, Guid.Empty) is not { } next || next == log.Head.Mirror)
        {
            return false;
        }

        var origin = world.Fault == PlantedFault.RpoZeroAbortsOpen ? new RoleOrigin.Detach(null) : Node.Role.Basis.Origin;
        var commands = EpochChange.Commands(log.Head, next, "b", origin);
        await log.WriteInBatchesAsync("lead", world.Fault == PlantedFault.MembersSurviveCut ? [commands[^1]] : commands);
        return true;
    }

    /// <summary>False if only a new configuration changes the state of RPO 0.</summary>
    private async Task<bool> KeepSyncAsync()
    {
        if (log.Durable.Mirror is not { IsCopy: false } mirror || (mirror.Sync is null && !Node.HasSecondary))
        {
            return false;
        }

        _seen = ReferenceEquals(_seen.State, mirror.Sync) ? _seen : (mirror.Sync, world.Scheduler.Now);
        var next = (mirror.Sync ?? SyncState.Off).Next(
            Node.Role is { MaxLagMs: 0, Peers.Count: > 0 },
            !Node.HasSecondary || ReferenceEquals(log.Cuts.Known, mirror) || world.Fault == PlantedFault.RpoOffTakenAsHeard,
            world.Scheduler.Now - _seen.Since >= TellWithinTicks,
            TransactionIds.Next(log.Head.Transactions.LastId, Node.Actor.GetUtcNow()));
        if (next == mirror.Sync)
        {
            return next.Phase is SyncPhase.Ending or SyncPhase.Unconfirmed;
        }

        world.Rules.LastFenceId = next.Phase == SyncPhase.Unconfirmed ? next.FenceId : world.Rules.LastFenceId;
        return await log.WriteAsync($"rpo {next.Phase}", next.Commands(mirror));
    }

    /// <summary>Copies until a call fails or the configuration changes.</summary>
    private async Task FollowAsync(long version)
    {
        var (source, request) = (Region.Peer, new MirrorMetadataRequest(Region.Id, TopicFilter.All, 0) { CutLsn = 0 });
        while (await Node.Actor.Until(() => IsOver() || !world.IsStalled(log.Ledger)) && !IsOver())
        {
            var sent = request with { Cut = log.Durable.Cut };
            var news = await source.CallAsync(
                Node.Actor, source.Metadata, led => led.Cuts.ServeAsync(sent), PartitionFetcher.LongPollTicks);
            if (news is null || IsOver() || world.IsStalled(log.Ledger) || log.Head.Mirror?.Version > version
                || (!news.IsEmpty && !await ApplyAsync(news, version)))
            {
                return;
            }

            var cutLsn = news.IsComplete || log.Durable.Cut is null ? 0 : news.Cut?.Changes.Lsn ?? request.CutLsn;
            request = request with { SinceLsn = news.Lsn, CutLsn = cutLsn };
        }

        bool IsOver() => log.HasEnded || Node.Standing.Version != version;
    }

    private async Task<bool> ApplyAsync(PortableMetadata news, long version)
    {
        if (world.Scheduler.Chance(3))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(news, BatonJson.Options);
            news = JsonSerializer.Deserialize<PortableMetadata>(json, BatonJson.Options)!;
        }

        var sync = new MetadataSync(log.Head, news, Region.Id) { AskedAt = Node.Actor.GetUtcNow(), IsOnlySecondary = true };
        var commands = sync.Commands(Region.Peer.Id, version, NoTopics);
        return await log.WriteInBatchesAsync("sync", world.Fault == PlantedFault.CutNotStaged ? [.. commands.Select(Unstaged)] : commands)
            && await log.SettleAsync(log.Machine.LastLsn);
    }
}
