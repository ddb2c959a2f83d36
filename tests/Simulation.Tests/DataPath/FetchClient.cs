using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Kafka.Records;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>One fetch on a gateway's session: a read, and polls while there is nothing new. The ledger checks each read.</summary>
internal sealed class FetchClient(World world, Actor gateway, Region region, int partition, Isolation isolation = Isolation.Committed)
{
    private SessionPosition _position;
    private bool _hasChanged;

    private Ledger Ledger => region.Partitions[partition];

    /// <summary>Any leader serves this read, also a secondary's.</summary>
    public Task<Fetched?> ReadAsync(long fromLsn) => region.RouteAsync(gateway, Ledger, to => ReadAsync(to, fromLsn), isMonitored: false);

    /// <summary>An application's fetch at the primary. It waits while the log ends at <paramref name="seenLsn"/>.</summary>
    public Task<Fetched?> FetchAsync(long fromLsn, long seenLsn) =>
        region.RouteAsync(gateway, Ledger, to => FetchAsync(to, Math.Max(1, fromLsn), seenLsn), isMonitored: false);

    private async Task<Fetched?> FetchAsync(Route route, long fromLsn, long seenLsn)
    {
        var (node, epoch) = (route.Node, route.Node.Epoch);
        var fetched = IsPrimary() ? await ReadAsync(route, fromLsn) : null;
        fetched = fetched is { Batches: [] } && fetched.ThroughLsn == seenLsn ? await WaitAsync(route, fromLsn, seenLsn) : fetched;
        if (fetched is null || !IsPrimary())
        {
            return null;
        }

        world.Rules.Read.AddRange(fetched.Batches.Select(batch => (batch, epoch)));
        return fetched;

        bool IsPrimary() => node.AcceptsWrites(node.Metadata) && node.Epoch == epoch;
    }

    private async Task<Fetched?> WaitAsync(Route route, long fromLsn, long seenLsn)
    {
        _hasChanged = false;
        for (var deadline = world.Scheduler.Now + PartitionReads.LongPollTicks; !_hasChanged && world.Scheduler.Now < deadline;)
        {
            if (await CallAsync(route, [], (int)(deadline - world.Scheduler.Now)) is null)
            {
                return null;
            }
        }

        // A response has the changes from before its read, so one more call is needed to be sure.
        var fetched = await ReadAsync(route, fromLsn);
        if (fetched is not null && fetched.ThroughLsn != seenLsn && !_hasChanged && await CallAsync(route, []) is not null)
        {
            world.Check(Invariant.ConsumerIsWoken, _hasChanged, () => $"{route.Node.Id} did not report that {Ledger} grew past {seenLsn}");
        }

        return fetched;
    }

    private async Task<Fetched?> ReadAsync(Route route, long fromLsn)
    {
        var wanted = new ChannelToFetch(Ledger.Channel, fromLsn, route.Term, world.Scheduler.Pick([1, 500, 100_000, 100_000]));
        if (await CallAsync(route, [wanted]) is not { Reads: [{ Found: var found, Batches: [var bytes] }] })
        {
            return null;
        }

        world.Note("fetch")?.Add($"{route.Node.Id}/{Ledger.Channel} from {fromLsn}, {isolation}: {found.Error} {bytes.Length} bytes");
        return found.Error is null or ApiErrorCode.RangeNotSatisfiable
            ? new Fetched(Check(bytes, fromLsn, found.EndLsn), (isolation == Isolation.All ? found.EndLsn : found.StableLsn) - 1)
            : null;
    }

    private List<Entry> Check(ReadOnlyMemory<byte> bytes, long fromLsn, long endLsn)
    {
        const int CrcAt = 17;
        var (batches, lastLsn) = (new List<Entry>(), 0L);
        while (!bytes.IsEmpty)
        {
            var batch = RecordBatch.First(bytes);
            bytes = bytes[batch.Bytes.Length..];
            lastLsn = batch.BaseOffset + batch.LastOffsetDelta + 1;
            if (!batch.IsControl)
            {
                var stored = Ledger.At(lastLsn);
                var isStored = stored is not null && stored.Record.Payload.Span.EndsWith(batch.Bytes.Span[CrcAt..]);
                world.Check(Invariant.FetchIsTheLog, isStored, () => $"{Ledger} lacks the batch that was fetched at {lastLsn}");
                batches.AddRange(isStored ? [stored!] : []);
                Ledger.PublishedLsn = Math.Max(Ledger.PublishedLsn, lastLsn);
            }
        }

        // A gap behind the response's end may have been written since, and may have voided some of it.
        if (lastLsn > 0 && !Ledger.Live.Exists(e => e.Lsn >= endLsn && e.Gap?.KeptLsn < e.FirstLsn - 1))
        {
            var expected = (isolation == Isolation.All ? Ledger.Live : Ledger.Committed(fromLsn))
                .Where(e => e.Record.Type == WalRecordType.KafkaBatch && e.Lsn >= fromLsn && e.Lsn <= lastLsn);
            world.Check(Invariant.FetchIsTheLog, batches.SequenceEqual(expected), () => $"{Ledger} differs from {fromLsn} to {lastLsn}");
        }

        return batches;
    }

    private async Task<SessionResponse?> CallAsync(Route route, ChannelToFetch[] channels, int waitTicks = 0)
    {
        var request = new SessionRequest(_position, new(channels, waitTicks * Actor.MsPerTick, Isolation: isolation), int.MaxValue);
        if (await world.Links.CallAsync(gateway, route, LinkApi.Fetch, FetchMessages.Write(request), waitTicks) is not { } bytes)
        {
            return null;
        }

        var response = FetchMessages.ReadResponse(bytes);
        _hasChanged |= response.Position.Session != _position.Session || response.Changed.Contains(Ledger.Channel, StringComparer.Ordinal);
        _position = response.Position;
        return response;
    }
}
