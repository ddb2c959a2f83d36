using System.Runtime.CompilerServices;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Node.Log.Partitions.Compaction;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>Compaction, retention and DeleteRecords in a log with Kafka transactions.</summary>
public sealed class KafkaCleanupTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private PartitionScene _scene = null!;
    private TestPartition _log = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await PartitionScene.StartAsync(fixture);
        _scene.Configure("cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0");
        _log = new TestPartition(() => _scene.Leader, _scene.Channel);
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task An_aborted_batch_replaces_nothing_and_goes_and_nothing_is_compacted_behind_an_open_one()
    {
        await _log.RunAsync(1, "a=1 b=1", commit: true);
        await _log.WriteAsync(Txn.Of(2), "a=secret");
        await _log.RunAsync(3, "b=2", commit: true);
        await CleanAsync();
        Assert.Equal("0:a=1 1:b=1 3:a=secret 4:b=2 |5", await _log.ConsumeAsync(Isolation.All));

        await _log.MarkAsync(Txn.Of(2), commit: false);
        await CleanAsync();
        await _scene.FailOverAsync();

        Assert.Equal(("0:a=1 4:b=2 |7", "0:a=1 4:b=2 |7"), (await _log.ConsumeAsync(), await _log.ConsumeAsync(Isolation.All)));
        Assert.Equal("1 2", await _log.ReadAsync());
        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
        await ReplayAsync();
    }

    [Fact]
    public async Task A_marker_stays_while_a_batch_does_and_its_removal_counts_as_that_of_a_tombstone()
    {
        var (first, second) = (Txn.Of(1), Txn.Of(2) with { ProducerId = 1 });
        await _log.WriteAsync(first, "a=1");
        await _log.MarkAsync(first, commit: true);
        await CleanAsync();
        Assert.Equal([WalRecordType.KafkaBatch, WalRecordType.TxnCommit], await ReplayAsync());
        Assert.Equal(0, _scene.Led.Mirror.RemovedTombstoneLsn);

        await _log.WriteAsync(second, "a=2");
        await _log.MarkAsync(second, commit: true);
        await CleanAsync();

        Assert.Equal([WalRecordType.Hole, WalRecordType.KafkaBatch, WalRecordType.TxnCommit], await ReplayAsync());
        Assert.Equal(("2:a=2 |3", 2), (await _log.ConsumeAsync(), _scene.Led.Mirror.RemovedTombstoneLsn));
    }

    [Fact]
    public async Task The_checksums_of_keys_cover_committed_messages_and_survive_compaction()
    {
        await _log.RunAsync(1, "a=1 b=1 a=2", commit: true);
        await _log.RunAsync(2, "b=x", commit: false);
        await _scene.ProduceAsync(new Message("c", null));
        var before = await KeysAsync();

        await CleanAsync();

        Assert.Equal([1L, 2, 3, 7], before.Select(m => m.Lsn));
        Assert.Equal((before[0].Key, before[0].Value, null), (before[2].Key, before[1].Value, before[3].Value));
        Assert.Equal((3, 3), (before.DistinctBy(m => m.Key).Count(), before.DistinctBy(m => m.Value).Count()));
        Assert.Equal(before.Skip(1), await KeysAsync());

        async Task<IReadOnlyList<KeyChecksum>> KeysAsync() =>
            (await TestNode.OkAsync<ChannelChecksum>(_scene.Leader.Client.GetAsync($"channels/{_log.Channel}/checksum?keys=true"))).Keys!;
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_last_abort_marker_stays_so_that_the_next_leader_has_the_same_end()
    {
        await _log.RunAsync(1, "a=1", commit: true);
        await _log.RunAsync(2, "a=x a=y", commit: false);

        await CleanAsync();
        await _scene.FailOverAsync();

        Assert.Equal(("0:a=1 |5", "0:a=1 |5"), (await _log.ConsumeAsync(), await _log.ConsumeAsync(Isolation.All)));
        await _scene.ProduceAsync(new Message("b", "1"));
        await CleanAsync();
        Assert.Equal("0:a=1 5:b=1 |6", await _log.ConsumeAsync(Isolation.All));
        await ReplayAsync();
    }

    [Fact]
    public async Task The_marker_of_a_transaction_that_a_gap_lists_stays_without_its_batches()
    {
        var txn = Txn.Of(1);
        var batch = TestBatches.Of([new("a", "x")], producerId: txn.ProducerId, sequence: 0, isTransactional: true);
        var gap = new LogGap(1, [new EpochStart(1, 1, 10)]) { Open = [new OpenTransaction(txn.Id, txn.ProducerId, 1, 1)] };
        WalEntry[] log =
        [
            new(1, 1, new WalRecord { Type = WalRecordType.KafkaBatch, TimeTick = 1, TxnId = txn.Id, Payload = batch }),
            new(10, 1, gap.ToRecord(1, 10, 1)),
            new(11, 1, new TransactionMarker(txn.Id, txn.ProducerId, Commit: false).ToRecord(2, 1)),
        ];
        var pass = new CompactionPass(ReadAsync, 11, new KeptRecords((0, 0), new HashSet<long>(), []));

        var types = await ReplayAsync(pass.RewriteAsync(1, 11, 0, new([], 0), default));

        Assert.Equal([WalRecordType.Hole, WalRecordType.Gap, WalRecordType.TxnRollback], types);

        async IAsyncEnumerable<WalEntry> ReadAsync(long from, long through, [EnumeratorCancellation] CancellationToken ct)
        {
            await Task.Yield();
            foreach (var entry in log.Where(e => e.Lsn >= from && e.FirstLsn <= through))
            {
                ct.ThrowIfCancellationRequested();
                yield return entry;
            }
        }
    }

    [Fact]
    public async Task Retention_keeps_an_open_transaction_and_removes_it_once_it_is_aborted()
    {
        _scene.Configure("retention.ms=60000");
        await _log.WriteAsync(Txn.Of(1), "a=secret");
        await CleanAsync();
        Assert.Equal("0:a=secret |1", await _log.ConsumeAsync(Isolation.All));

        await _log.MarkAsync(Txn.Of(1), commit: false);
        await CleanAsync();
        await _scene.FailOverAsync();

        var start = await _scene.StartOffsetAsync();
        Assert.InRange(start, 1, 2);
        Assert.Equal($"|{start}", await _log.ConsumeAsync(offset: start));
        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "1:a=2 2:a=3 |3")]
    [InlineData(false, "|4")]
    public async Task DeleteRecords_inside_an_open_transaction_leaves_the_rest_to_its_marker(bool commit, string consumed)
    {
        _scene.Configure("retention.ms=-1");
        await _log.WriteAsync(Txn.Of(1), "a=1 a=2");
        await _log.WriteAsync(Txn.Of(1), "a=3");

        await _scene.Led.Partition!.Kafka.DeleteMessagesAsync(beforeLsn: 2, default);
        await CleanAsync();
        await _scene.FailOverAsync();

        Assert.Equal("|1", await _log.ConsumeAsync(offset: 1));
        await _log.MarkAsync(Txn.Of(1), commit);
        Assert.Equal(consumed, await _log.ConsumeAsync(offset: 1));
    }

    /// <summary>The types of the records. A new secondary that gets them must have nothing open.</summary>
    private static async Task<List<WalRecordType>> ReplayAsync(IAsyncEnumerable<WalEntry> log)
    {
        var (machine, types) = (new ChannelMachine(TestNode.ClusterId, "copy"), new List<WalRecordType>());
        await foreach (var (lsn, _, record) in log)
        {
            machine.Apply(lsn, record);
            types.Add(record.Type);
        }

        Assert.Equal(0, machine.OpenTransactionCount);
        return types;
    }

    private Task<List<WalRecordType>> ReplayAsync() => ReplayAsync(_scene.Led.Log.RecordsAsync(1, _scene.Led.Log.LastDurableLsn, default));

    private Task CleanAsync()
    {
        _scene.Time.Skew += TimeSpan.FromMinutes(10);
        return _scene.CleanAsync();
    }
}
