using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Pairs.Mirroring;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Replication;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>
/// Carries one partition from the primary's <see cref="MirrorFetchHandler"/> to the secondary's leader, in place of HTTP.
/// </summary>
internal sealed class MirrorClient(World world, RealLeader copy, int partition)
{
    private SimNode Node => copy.Node;

    private bool CanFetch => Node.Role is PairRole.Secondary && Node.Metadata is { Mirror.IsCopy: true, Topics.IsEmpty: false }
        && !world.IsStalled(copy.Ledger);

    public async Task RunAsync()
    {
        while (await Node.Actor.Until(() => copy.Led.Log.Ended || CanFetch) && !copy.Led.Log.Ended)
        {
            if (!await TryFetchAsync())
            {
                await Node.Actor.Sleep(5, 20);
            }

            if (!copy.Led.Log.Ended && Node.Metadata.Cut is not null)
            {
                copy.Ledger.ReadAsCopyLsn = Math.Max(copy.Ledger.ReadAsCopyLsn, copy.Led.Partition!.Visible.Limits()?.StableLsn ?? 0);
            }
        }
    }

    private async Task<bool> TryFetchAsync()
    {
        var (version, epoch, region) = (Node.Standing.Version, Node.Epoch, Node.Region);
        var origin = Node.Metadata.Topics[World.Topic].OriginIn(region.Id);
        try
        {
            var topic = new TopicPositions(World.Topic, origin, [await copy.Led.Partition!.PositionAsync(partition)]);
            var request = new MirrorFetchRequest(region.Id, epoch, [topic]);
            var batches = await region.Peer.CallRealAsync(
                Node.Actor, region.Peer.Partitions[partition], source => ServeAsync(source, request), PartitionFetcher.LongPollTicks);
            if (batches is null || world.IsStalled(copy.Ledger))
            {
                return false;
            }

            foreach (var batch in batches)
            {
                await await copy.Led.Partition!.Writes.AppendMirroredAsync(WalBatchCodec.Decode(batch), version);
            }

            return true;
        }
        catch (ApiException refusal)
        {
            world.Note("not mirrored")?.Add($"{copy}: {refusal.Message}");
            return false;
        }
    }

    /// <summary>The stream's first frame with records or a failure; null if none comes within the request's wait.</summary>
    private static async Task<MirrorFrame?> ReadFrameAsync(SimNode source, MirrorFetchRequest request)
    {
        var wait = TimeSpan.FromMilliseconds(PartitionFetcher.LongPollTicks * Actor.MsPerTick);
        using var disconnect = new CancellationTokenSource(wait, source.Actor);
        MirrorFrame? first = null;
        try
        {
            await source.Real!.Get<MirrorFetchHandler>().StreamAsync(request, TakeAsync, disconnect.Token);
            return first;
        }
        catch (OperationCanceledException) when (disconnect.IsCancellationRequested)
        {
            return first;
        }

        Task TakeAsync(MirrorFrame frame)
        {
            if (frame.Batches.Count == 0 && frame.Head.Parts.All(part => part.Outcome == MirrorOutcome.Shipped))
            {
                return Task.CompletedTask;
            }

            first ??= frame;
            return disconnect.CancelAsync();
        }
    }

    private async Task<IReadOnlyList<byte[]>> ServeAsync(RealLeader source, MirrorFetchRequest request)
    {
        if (await ReadFrameAsync(source.Node, request) is not var (head, batches))
        {
            return [];
        }

        var outcome = head.Parts is [var part] ? part.Outcome : MirrorOutcome.Shipped;
        world.Check(Invariant.CopiesAreEqual, outcome != MirrorOutcome.Diverged, () => $"{copy} has diverged from {source}");
        return outcome == MirrorOutcome.Shipped ? batches : throw new ApiException(ApiErrorCode.Unavailable, "the leader is not ready");
    }
}
