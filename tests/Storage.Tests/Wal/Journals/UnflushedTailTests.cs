using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Log.Journals;
using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The table of <c>JournalTakeover.Tails.cs</c>. <see cref="JournalInterleavingTests"/> has the crashes and races.</summary>
public sealed class UnflushedTailTests
{
    private const string Channel = MetadataChannel.Name;

    private readonly ModelWalStorage _model = new();
    private readonly CountedReads _storage;

    public UnflushedTailTests() => _storage = new CountedReads(_model.Direct());

    [Theory]
    [InlineData(250, false)]
    [InlineData(100, false)]
    [InlineData(99, true)]
    [InlineData(0, true)]
    public async Task A_successor_reads_the_own_log_only_if_its_replica_lacks_flushed_records(int replicated, bool readsOwnLog)
    {
        await using var first = new JournalNode(_storage);
        var log = await WriteAsync(first, flushed: 100, unflushed: 150);
        await using var second = new JournalNode(_storage);
        _storage.Reads.Clear();

        var next = await second.OpenAsync(Channel, 2, replica: [.. log.State.Texts.Take(replicated)]);

        Assert.Equal(log.State.Texts, next.State.Texts);
        Assert.Equal(readsOwnLog, _storage.Reads.Any(read => !IsJournal(read.Blob)));
        Assert.Null(next.Writer.Unflushed.Backlog);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Neither_a_successor_nor_a_starting_node_scans_the_blocks_of_busy_partitions()
    {
        await using var first = new JournalNode(_storage);
        var (log, busy) = (await WriteAsync(first, flushed: 0, unflushed: 3), await first.OpenAsync("busy", 1, writesState: false));
        for (var n = 0; n < 1_000; n++)
        {
            await busy.Append(new string('x', 70_000)).Durable;
        }

        await first.Current.Checkpoints.Published;
        await using var second = new JournalNode(_storage);
        var started = new LogState();
        _storage.Reads.Clear();

        await second.Store.ReplayAsync(Channel, started.ReplayOf(Channel), default);
        await log.Append("the reader has not fenced the leader").Durable;
        var next = await second.OpenAsync(Channel, 2, writesState: false, replica: started.Texts);

        Assert.Equal(log.State.Texts.Take(3), started.Texts);
        Assert.Equal(log.State.Texts, next.State.Texts);
        Assert.InRange(_storage.Reads.Sum(read => read.Bytes), 1, 2 * 50 * 71_000);
    }

    [Theory]
    [InlineData(100, 100_000)]
    [InlineData(12, 2_000_000)]
    public async Task After_a_burst_that_checkpoints_could_not_carry_a_successor_still_scans_nothing(int batches, int bytes)
    {
        await using var first = new JournalNode(_storage);
        var log = await WriteAsync(first, flushed: 0, unflushed: 3);
        for (var n = 0; n < batches; n++)
        {
            await log.Append(new string('x', bytes)).Durable;
        }

        await log.Append("the last one").Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(3));
        await using var second = new JournalNode(_storage);
        _storage.Reads.Clear();

        var next = await second.OpenAsync(Channel, 2, writesState: false, replica: log.State.Texts);

        Assert.Equal(log.State.Texts, next.State.Texts);
        Assert.InRange(_storage.Reads.Sum(read => read.Bytes), 1, batches * bytes / 4 * 3);
    }

    [Fact]
    public async Task A_full_checkpoint_holds_the_tail_when_the_incremental_one_is_lost()
    {
        await using var first = new JournalNode(_storage);
        var log = await WriteAsync(first, flushed: 5, unflushed: 5);
        await first.Current.CheckpointAsync(rolls: true);
        await log.Append("after the checkpoint").Durable;
        await first.Current.Checkpoints.Published;
        await _storage.Checkpoints.WriteAsync(first.Current.Id, null, default);
        await using var second = new JournalNode(_storage);

        var next = await second.OpenAsync(Channel, 2);

        Assert.Equal(log.State.Texts, next.State.Texts);
        Assert.Null(next.Writer.Unflushed.Backlog);
    }

    [Fact]
    public async Task A_replica_that_is_ahead_of_the_log_shows_damage()
    {
        await using var first = new JournalNode(_storage);
        var log = await WriteAsync(first, flushed: 2, unflushed: 2);
        await using var second = new JournalNode(_storage);

        var damage = await Assert.ThrowsAsync<WalDamagedException>(
            () => second.OpenAsync(Channel, 2, replica: [.. log.State.Texts, "lost"]));

        Assert.Equal(5, damage.FirstMissingLsn);
    }

    [Fact]
    public async Task An_own_log_that_ends_before_the_tail_is_damage_to_a_successor_and_to_a_starting_node()
    {
        await using var first = new JournalNode(_storage);
        var log = await WriteAsync(first, flushed: 2, unflushed: 0);
        var (blob, length) = (log.Writer.Manifest.Tail!.BlobName(Channel), 0);
        _model.Tamper(blob, bytes => bytes[..(length = bytes.Length)]);
        await log.Append("flushed last").Durable;
        await log.Writer.FlushAsync(default);
        await first.Current.CheckpointAsync(rolls: true);
        _model.Tamper(blob, bytes => bytes[..length]);
        await using var second = new JournalNode(_storage);

        await Assert.ThrowsAsync<WalDamagedException>(() => second.Store.ReplayAsync(Channel, new LogState().ReplayOf(Channel), default));
        await Assert.ThrowsAsync<WalDamagedException>(() => second.OpenAsync(Channel, 2));
    }

    [Fact]
    public async Task The_tail_is_flushed_long_before_it_has_a_full_block()
    {
        await using var node = new JournalNode(_storage);
        var log = await node.OpenAsync(Channel, 1);
        await log.Append(new string('x', JournalBudget.TailBytes / 2)).Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(0, log.Writer.Unflushed.FlushedLsn);

        await log.Append(new string('x', JournalBudget.TailBytes / 2)).Durable;

        await node.WaitAsync(() => log.Writer.Unflushed.FlushedLsn == 2);
    }

    [Fact]
    public void A_state_of_an_older_leader_is_no_tail() =>
        Assert.Null(UnflushedTail.TryDecode(new JournalEntry(JournalEntryKind.State, Channel, 1, 1, 0, """{"version":1}"""u8.ToArray())));

    private static bool IsJournal(string blob) => blob.StartsWith(JournalFormat.Folder, StringComparison.Ordinal);

    private static async Task<LedLog> WriteAsync(JournalNode node, int flushed, int unflushed)
    {
        var log = await node.OpenAsync(Channel, 1);
        for (var lsn = 1; lsn <= flushed + unflushed; lsn++)
        {
            await log.Append($"command {lsn}").Durable;
            await (lsn == flushed ? log.Writer.FlushAsync(default) : Task.CompletedTask);
        }

        await node.Current.Checkpoints.Published;
        return log;
    }

    private sealed class CountedReads(IWalStorage inner) : InterceptedStorage(inner)
    {
        public ConcurrentQueue<(string Blob, long Bytes)> Reads { get; } = new();

        public override async Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
        {
            var bytes = await base.ReadAsync(blob, offset, target, cancellationToken);
            Reads.Enqueue((blob, bytes));
            return bytes;
        }
    }
}
