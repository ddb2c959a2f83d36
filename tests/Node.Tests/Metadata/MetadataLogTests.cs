using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Node.Log;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Metadata;

/// <summary>The storage calls that read a metadata log from outside the journal, whose manifest has recent places.</summary>
public sealed class MetadataLogTests
{
    private const string Channel = MetadataChannel.Name;
    private static readonly WalRecord[] Command = [new() { Type = WalRecordType.Message, TimeTick = 1, Payload = new byte[100] }];
    private static readonly int BlockBytes = WalBatchCodec.Encode(1, Command).Length;

    private readonly ModelWalStorage _model = new();
    private readonly MetadataCalls _calls = new();

    [Fact]
    public async Task A_thousand_blocks_of_four_segments_are_read_at_once_in_ranges_of_20()
    {
        await WriteAsync(blocks: 1_000);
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
        await WriteAsync(blocks: 330);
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
        await WriteAsync(blocks: 50);
        _model.Tamper(new WalSegment(1, 1).BlobName(Channel), bytes => bytes[..^(20 * BlockBytes)]);

        Assert.Equal(31, (await Assert.ThrowsAsync<WalDamagedException>(() => ReplayAsync(fromLsn: null))).FirstMissingLsn);
    }

    private WalStore Store() =>
        new(new InterceptedLogs(_model.Direct(), _calls), new WalOptions(), TestMachine.Time, NullLoggerFactory.Instance);

    private async Task WriteAsync(int blocks)
    {
        var log = new UnjournalledLog(_model.Direct(), Channel, term: 1) { StoresPlaces = true };
        Assert.True(await log.TryCreateAsync());
        for (var block = 1; block <= blocks; block++)
        {
            await log.AppendAsync(Command);
            await (block % 300 == 0 ? log.RollAsync() : Task.CompletedTask);
        }
    }

    private async Task<List<int>> ReplayAsync(long? fromLsn)
    {
        var lsns = new List<int>();
        _calls.Done.Clear();
        await Store().ReplayAsync(Channel, new WalReplay(AddAsync) { Profile = LogProfiles.Metadata, Resume = _ => fromLsn }, default);
        return lsns;

        ValueTask AddAsync(WalEntry entry)
        {
            lsns.Add((int)entry.Lsn);
            return ValueTask.CompletedTask;
        }
    }
}
