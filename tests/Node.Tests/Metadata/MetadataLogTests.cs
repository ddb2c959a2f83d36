using Baton.Core.Cluster;
using Baton.Core.Wal;
using Baton.Node.Log;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Segments;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Metadata;

/// <summary>The storage calls of the metadata log.</summary>
public sealed class MetadataLogTests
{
    private const string Channel = MetadataChannel.Name;
    private static readonly WalRecord[] Command = [new() { Type = WalRecordType.Message, TimeTick = 1, Payload = new byte[100] }];
    private static readonly int BlockBytes = WalBatchCodec.Encode(1, Command).Length;

    private static readonly WalReplay Ignore = new(_ => ValueTask.CompletedTask) { Profile = LogProfiles.Metadata };

    private readonly ModelWalStorage _model = new();
    private readonly MetadataCalls _calls = new();

    [Fact]
    public async Task After_a_burst_of_five_writes_100_clients_share_one_write_in_each_interval()
    {
        var pace = TimeSpan.FromMilliseconds(100);
        await using var writer = await Store(new() { PaceMs = 100 }).OpenAsync(Channel, 1, "test", Ignore, default);
        _calls.Done.Clear();
        for (var i = 0; i < 5; i++)
        {
            await writer.Append(Command).Durable.AtOnceAsync();
        }

        for (var i = 0; i < 10; i++)
        {
            await TestMachine.UntilIdleAsync();
            var written = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => writer.Append(Command).Durable));
            var began = TestMachine.Time.GetTimestamp();
            await written;
            Assert.Equal(pace, TestMachine.Time.GetElapsedTime(began));
        }

        Assert.Equal(15, _calls.Sizes(LogCallKind.Append).Length);

        // Neither a write after a quiet interval nor the last one before a close waits.
        await TestMachine.AdvanceAsync(pace);
        await writer.Append(Command).Durable.AtOnceAsync();
        var last = writer.Append(Command);
        await writer.DisposeAsync().AsTask().AtOnceAsync();
        await last.Durable;
    }

    [Fact]
    public async Task A_thousand_blocks_of_two_terms_and_four_segments_are_read_at_once_in_ranges_of_20()
    {
        await WriteAsync(term: 1, blocks: 500);
        await WriteAsync(term: 2, blocks: 500);
        var (inFlight, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _calls.Before = call => call.Kind == LogCallKind.Read && Interlocked.Increment(ref inFlight) > 0 ? all.Task : Task.CompletedTask;
        var replaying = ReplayAsync(fromLsn: null);

        // 50 places, and the end of each segment.
        await Eventually.HoldsAsync(() => Volatile.Read(ref inFlight) == 54, "all ranges are in flight");
        all.SetResult();

        Assert.Equal(Enumerable.Range(1, 1_000), await replaying);
        Assert.Equal((54, 20 * BlockBytes), (_calls.Sizes(LogCallKind.Read).Length, _calls.Sizes(LogCallKind.Read).Max()));
    }

    [Fact]
    public async Task A_replay_resumes_at_any_LSN_and_reads_at_most_20_blocks_before_it()
    {
        await WriteAsync(term: 1, blocks: 330);
        for (var lsn = 270; lsn <= 331; lsn++)
        {
            Assert.Equal(Enumerable.Range(lsn, 331 - lsn), await ReplayAsync(lsn));
            Assert.InRange(_calls.Sizes(LogCallKind.Read).Sum() / BlockBytes, 331 - lsn, 351 - lsn);
        }

        await Assert.ThrowsAsync<WalDamagedException>(() => ReplayAsync(332));
    }

    [Fact]
    public async Task An_open_segment_that_ends_before_a_stored_place_is_damaged()
    {
        await WriteAsync(term: 1, blocks: 50);
        _model.Tamper(new WalSegment(1, 1).BlobName(Channel), bytes => bytes[..^(20 * BlockBytes)]);

        Assert.Equal(31, (await Assert.ThrowsAsync<WalDamagedException>(() => ReplayAsync(fromLsn: null))).FirstMissingLsn);
    }

    internal static Task PlacesAreStoredAsync(WalStore store, long lastLsn) => Eventually.HoldsAsync(
        async () => await store.ReadManifestAsync(Channel, default) is { Tail: { } tail } manifest
            && RecentPlaces.In(manifest, tail).Any(place => place.Lsn > lastLsn - RecentPlaces.SpacingBlocks),
        "the last place is stored");

    private WalStore Store(WalOptions options) =>
        new(new InterceptedLogs(_model.Direct(), _calls), options, TestMachine.Time, NullLoggerFactory.Instance);

    private async Task WriteAsync(long term, int blocks)
    {
        var store = Store(new() { MaxSegmentBlocks = 301 });
        await using var writer = await store.OpenAsync(Channel, term, "test", Ignore, default);
        for (var i = 0; i < blocks; i++)
        {
            await writer.Append(Command).Durable;
        }

        await PlacesAreStoredAsync(store, writer.LastDurableLsn);
    }

    private async Task<List<int>> ReplayAsync(long? fromLsn)
    {
        var lsns = new List<int>();
        _calls.Done.Clear();
        await Store(new()).ReplayAsync(Channel, new WalReplay(AddAsync) { Profile = LogProfiles.Metadata, Resume = _ => fromLsn }, default);
        return lsns;

        ValueTask AddAsync(WalEntry entry)
        {
            lsns.Add((int)entry.Lsn);
            return ValueTask.CompletedTask;
        }
    }
}
