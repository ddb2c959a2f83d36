using System.Collections.Concurrent;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>What a successor reads before it accepts writes, and what that costs the leader.</summary>
public sealed class IncrementalCheckpointTests
{
    private const int MaxBlocksRead = 50;

    private readonly ModelWalStorage _model = new();
    private readonly CountedBlocks _storage;
    private readonly ITestOutputHelper _output;

    public IncrementalCheckpointTests(ITestOutputHelper output) => (_storage, _output) = (new CountedBlocks(_model.Direct()), output);

    // A node leads a third of a cluster's partitions, and all of them after two failures.
    [Theory, Tier(Tier.Gate)]
    [InlineData(34, 100, 34, 800)]
    [InlineData(334, 0, 2, 600)]
    [ExtraData(334, 100, 34, 6_000)]
    [ExtraData(1_000, 0, 2, 6_000)]
    public async Task Whenever_an_aged_leader_dies_its_successor_reads_at_most_50_blocks(int channels, int paceMs, int batches, int rounds)
    {
        await using var leader = new AgedLeader(_storage, paceMs);
        await leader.OpenAsync(channels, 1);
        var (states, most) = (leader.ProvideStatesAsync(), 0);
        for (var round = 0; round < rounds || !states.IsCompleted; round++)
        {
            states = round == rounds / 8 ? Task.WhenAll(states, leader.Node.Current.CheckpointAsync(rolls: true)) : states;
            await leader.WriteAsync(batches);

            // The blocks are counted first: states may still be written, and their row follows them.
            var blocks = _storage.Blocks.ToArray();
            await leader.Journal.Checkpoints.Published;
            var row = await _storage.Checkpoints.ReadAsync(1, default);
            var start = (row?.Place.Segment ?? 0, row?.Place.Offset ?? 0);
            most = Math.Max(most, (row?.Ranges.Count ?? 0) + blocks.Count(b => (b.Segment, b.Offset).CompareTo(start) >= 0));
        }

        await states;
        var read = await TakeOverAsync(leader, channels, 2);

        _output.WriteLine($"at most {most} blocks, {read} last; {leader.Captures} captures; {_storage.Blocks.Sum(b => b.Bytes)} bytes");
        Assert.InRange(most, 1, MaxBlocksRead);
        Assert.InRange(read, 1, MaxBlocksRead);
    }

    [Fact]
    public async Task Checkpoints_add_no_append_and_no_write_of_the_directory_and_leave_unchanged_channels_out()
    {
        await using var leader = new AgedLeader(_storage);
        await leader.OpenAsync(100, 1);
        await leader.ProvideStatesAsync();
        await WriteAsync(leader, 500, inTurn: false);
        var (blocks, revision) = (_storage.Blocks.Count, leader.Node.Store.Directory.Known.Revision);

        await WriteAsync(leader, 1_000, inTurn: false);

        Assert.Equal((blocks + 1_000, revision), (_storage.Blocks.Count, leader.Node.Store.Directory.Known.Revision));
        Assert.InRange(leader.Captures, 100, 103);
        Assert.InRange(_storage.Blocks.Skip(blocks).Sum(b => b.Bytes), 1, 100 * AgedLeader.StateBytes);
    }

    [Fact]
    public async Task A_state_replaces_the_outlines_that_have_outgrown_it()
    {
        await using var first = new JournalNode(_storage);
        var log = await first.OpenAsync("ch", 1);
        for (var appends = 0; !_storage.HasCheckpointedRecords; appends++)
        {
            Assert.InRange(appends, 0, 100_000);
            await log.Append("text").Durable;
        }

        await first.Journal.Current!.Checkpoints.Published;
        await using var second = new JournalNode(_storage);
        var state = (await second.OpenAsync("ch", 2)).State;

        Assert.Equal(log.State.Texts, state.Texts);
        Assert.NotEqual(0, state.RestoredLsn);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task After_a_successor_that_wrote_no_state_the_next_takes_that_of_the_leader_before(int blocksOfSuccessor)
    {
        await using var first = new AgedLeader(_storage);
        await first.OpenAsync(10, 1);
        await first.ProvideStatesAsync();
        await WriteAsync(first, 200);
        await using var second = new AgedLeader(_storage);
        await second.OpenAsync(1, 1, "own");
        await second.ProvideStatesAsync();
        await WriteAsync(second, 100);
        await second.Node.Current.CheckpointAsync(rolls: true);
        await second.Journal.Checkpoints.Published;
        second.Writers.Clear();
        await second.OpenAsync(10, 2);
        await WriteAsync(second, blocksOfSuccessor);

        Assert.InRange(await TakeOverAsync(second, 10, 3), 1, MaxBlocksRead);
    }

    [Fact]
    public async Task Channels_that_were_opened_one_by_one_and_closed_are_found_after_a_full_checkpoint_without_them()
    {
        await using var first = new JournalNode(_storage);
        for (var n = 0; n < 60; n++)
        {
            var log = await first.OpenAsync($"ch{n}", 1);
            await log.Append("text").Durable;
            await log.Writer.DisposeAsync();
        }

        await first.Current.CheckpointAsync(rolls: true);
        await first.OpenAsync("other", 1);
        await first.Journal.Current!.Checkpoints.Published;
        await using var second = new JournalNode(_storage);

        Assert.Equal(["text"], (await second.OpenAsync("ch0", 2)).State.Texts);
        Assert.InRange(_storage.Read.Count, 1, 5);
    }

    [Fact]
    public async Task A_reader_finds_a_batch_by_its_outline_without_a_scan_of_the_journal()
    {
        await using var first = new AgedLeader(_storage);
        await first.OpenAsync(2, 1);
        await first.ProvideStatesAsync();
        await WriteAsync(first, 600);
        await using var second = new AgedLeader(_storage);
        await second.OpenAsync(1, 2);
        _storage.Read.Clear();

        await using var entries = second.Node.Store.ReadAsync("p0", 200, 200, default).GetAsyncEnumerator();

        Assert.True(await entries.MoveNextAsync());
        Assert.Equal(200, entries.Current.Lsn);
        Assert.InRange(_storage.Read.Count, 1, 4 * JournalWindow.Blocks);
    }

    [Fact]
    public async Task A_damaged_checkpoint_costs_no_record()
    {
        await using var first = new AgedLeader(_storage);
        await first.OpenAsync(3, 1);
        await first.ProvideStatesAsync();
        await WriteAsync(first, 100);
        var range = (await _storage.Checkpoints.ReadAsync(1, default))!.Ranges[^1];
        _model.Tamper(JournalFormat.Segment(range.Segment).BlobName(JournalFormat.NameOf(1)), bytes =>
        {
            bytes[range.Offset + range.LengthBytes - 1] ^= 1;
            return bytes;
        });

        Assert.InRange(await TakeOverAsync(first, 3, 2), 100, int.MaxValue);
    }

    [Fact]
    public async Task A_batch_whose_outline_was_left_out_is_read_from_the_journal()
    {
        await using var first = new JournalNode(_storage, new WalOptions { CheckpointBlocks = 2 });
        var (large, other) = (await first.OpenAsync("large", 1), await first.OpenAsync("other", 1));
        await large.Append(new string('x', 100_000)).Durable;
        for (var n = 0; n < 4; n++)
        {
            await other.Append("text").Durable;
        }

        await first.Journal.Current!.Checkpoints.Published;
        await using var second = new JournalNode(_storage);

        Assert.Equal(large.State.Texts, (await second.OpenAsync("large", 2)).State.Texts);
    }

    [Fact]
    public async Task A_slow_successor_ignores_a_checkpoint_from_which_its_channel_was_dropped()
    {
        await using var first = new AgedLeader(_storage);
        await first.OpenAsync(2, 1);
        await first.ProvideStatesAsync();
        await WriteAsync(first, 60);
        await using var second = new JournalNode(_storage);
        await second.Store.Directory.ReadAsync(default);
        var handedOver = await second.Store.Directory.ChangeAsync(d => d.HandOver("slow", "node", [("p1", 2)]), default);
        await first.Node.Store.Directory.ReadAsync(default);
        await WriteAsync(first, 30, inTurn: false);
        Assert.NotNull((await ReadAsync()).Checkpointed);

        await first.Node.Store.Directory.ChangeAsync(d => d.Without("p1", 3), default);
        await WriteAsync(first, 30, inTurn: false);

        Assert.Equal(30, (await ReadAsync()).Tail.Batches.Count);

        async Task<TenureEnd> ReadAsync() =>
            (await new CheckpointReader(second.Store.Wal, second.Store.Journals, handedOver, new(long.MaxValue), default)
            .ReadAsync([("p1", handedOver.Channels["p1"][0])], isIncremental: true))["p1"];
    }

    [Fact]
    public async Task A_row_is_deleted_with_its_journal()
    {
        await using var leader = new AgedLeader(_storage);
        await leader.OpenAsync(1, 1);
        await WriteAsync(leader, 30);
        await leader.Node.Store.Directory.SweepAsync(default);
        Assert.NotNull(await _storage.Checkpoints.ReadAsync(1, default));

        await leader.Node.Store.Directory.ChangeAsync(d => d.Without("p0", 2), default);
        await leader.Node.Store.Directory.SweepAsync(default);

        Assert.Null(await _storage.Checkpoints.ReadAsync(1, default));
    }

    private static async Task WriteAsync(AgedLeader leader, int blocks, bool inTurn = true)
    {
        for (var n = 0; n < blocks; n++)
        {
            await leader.WriteAsync(1, inTurn);
        }
    }

    /// <summary>Returns the most blocks that were read of one journal, in sequence or not.</summary>
    private async Task<int> TakeOverAsync(AgedLeader dead, int channels, long term)
    {
        await dead.Journal.Checkpoints.Published;
        await dead.DisposeAsync();
        await using var successor = new AgedLeader(_storage);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _storage.DirectoryHold = asked.Task;
        _storage.Read.Clear();
        var opening = successor.OpenAsync(channels, term);
        asked.SetResult();
        await opening;
        Assert.Equal(dead.Ends, successor.Ends);
        return _storage.Read.CountBy(b => b.Journal).Max(journal => journal.Value);
    }

    private sealed record Block(long Journal, long Segment, long Offset, long Bytes);

    private sealed class CountedBlocks(IWalStorage inner) : InterceptedStorage(inner)
    {
        public ConcurrentQueue<Block> Blocks { get; } = new();

        public ConcurrentQueue<Block> Read { get; } = new();

        /// <summary>An incremental checkpoint has carried the state of a channel that is not empty.</summary>
        public bool HasCheckpointedRecords { get; private set; }

        /// <summary>Reads of the directory wait for it, so that all openings join one takeover.</summary>
        public Task DirectoryHold { get; set; } = Task.CompletedTask;

        public override async Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken)
        {
            await DirectoryHold;
            return await base.ReadDirectoryAsync(cancellationToken);
        }

        public override Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            if (IsJournal(blob) && JournalFormat.ParseBlobName(blob) is var (journal, segment))
            {
                Blocks.Enqueue(new Block(journal, segment, position, block.Length));
                HasCheckpointedRecords |= (JournalFormat.ReadEntries(block[WalBatchCodec.HeaderSizeBytes..]) ?? [])
                    .Where(e => e.IsCheckpoint).SelectMany(e => JournalFormat.ReadEntries(e.Body)!)
                    .Any(e => e is { Kind: JournalEntryKind.State, LastLsn: > 0 });
            }

            return base.AppendAsync(blob, position, block, cancellationToken);
        }

        public override Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
        {
            var name = IsJournal(blob) ? JournalFormat.ParseBlobName(blob) : null;
            Blocks.Where(b => (b.Journal, b.Segment) == name && b.Offset < offset + target.Length && b.Offset + b.Bytes > offset)
                .ToList().ForEach(Read.Enqueue);
            return base.ReadAsync(blob, offset, target, cancellationToken);
        }
    }
}
