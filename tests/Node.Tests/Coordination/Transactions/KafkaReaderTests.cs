using System.Net.Http.Headers;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Node.Tests.Coordination.Transactions;

/// <summary>What readers see of Kafka transactions. The nodes keep no records in memory, and the test writes the markers.</summary>
public sealed class KafkaReaderTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const long Latest = -1, HighestTime = -3;

    private PartitionScene _scene = null!;
    private TestPartition _log = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await PartitionScene.StartAsync(fixture);
        _log = new TestPartition(() => _scene.Leader, _scene.Channel);
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Theory, Tier(Tier.Gate)]
    [InlineData("stays")]
    [InlineData("replays")]
    [InlineData("has a snapshot")]
    public async Task Committed_readers_stop_at_an_open_transaction_and_pass_aborted_ones_to_the_end(string leader)
    {
        Assert.Equal(0, await _log.WriteAsync(Txn.Of(1), "a=1 a=2"));
        await ExpectAsync("|0", "");

        await _log.WriteAsync(Txn.Of(2), "b=x");
        await _scene.ProduceAsync(new Message("c", "3"));
        await _log.WriteAsync(Txn.Of(1), "a=4");
        await _log.MarkAsync(Txn.Of(1), commit: true);
        await ExpectAsync("0:a=1 1:a=2 |2", "1 2");

        await _log.WriteAsync(Txn.Of(2), "b=y b=z");
        await _log.MarkAsync(Txn.Of(2), commit: false);
        await ExpectAsync("0:a=1 1:a=2 3:c=3 4:a=4 |9", "1 2 3 4");
        Assert.Equal("0:a=1 1:a=2 2:b=x 3:c=3 4:a=4 6:b=y 7:b=z |9", await _log.ConsumeAsync(Isolation.All));
        Assert.Equal("|9", await _log.ConsumeAsync(offset: 7));

        async Task ExpectAsync(string consumed, string read)
        {
            await (leader == "has a snapshot" ? _scene.Led.Snapshots.WriteAsync(default) : Task.CompletedTask);
            await (leader == "stays" ? Task.CompletedTask : _scene.FailOverAsync());
            Assert.Equal((consumed, consumed), (await _log.ConsumeAsync(), await _log.ConsumeAsync(maxBytes: 1)));
            Assert.Equal((read, read), (await _log.ReadAsync(), await _log.ReadAsync("max=1")));
        }
    }

    [Fact]
    public async Task ListOffsets_shows_a_committed_reader_neither_aborted_nor_open_records()
    {
        await _log.RunAsync(1, "a=x", commit: false, timestamp: 5_000);
        await _log.RunAsync(2, "a=1", commit: true, timestamp: 2_000);
        await _log.WriteAsync(Txn.Of(3), "a=2", timestamp: 9_000);

        Assert.Equal("3 2 -1 2", await OffsetsAsync(Isolation.Committed));
        Assert.Equal("5 0 0 4", await OffsetsAsync(Isolation.All));

        async Task<string> OffsetsAsync(Isolation isolation) =>
            string.Join(' ', await Task.WhenAll(new[] { Latest, 1_500, 3_000, HighestTime }.Select(t => _log.OffsetAsync(t, isolation))));
    }

    [Fact]
    public async Task A_replica_shows_what_its_leader_shows_and_a_commit_wakes_every_waiting_reader()
    {
        await using var replica = await _scene.StartFollowerAsync(fixture);
        await _log.RunAsync(1, "a=1 a=2", commit: true);
        await _log.RunAsync(2, "a=x", commit: false);
        await _log.WriteAsync(Txn.Of(3), "a=3");
        await _scene.AppendAsync(null, "4");
        await Eventually.HoldsAsync(
            async () => await replica.StatusAsync(_log.Channel) is { Following: FollowState.Following, LastLsn: 7 }, "it follows");
        Assert.Equal(("1 2", "1 2"), (await _log.ReadAsync("max=1"), await _log.ReadAsync("max=1&local=true", replica)));

        var path = $"channels/{_log.Channel}/messages?from=3&waitMs=60000&local=true";
        var polls = Task.WhenAll(new[] { _scene.Leader, replica }.Select(n => TestNode.OkAsync<ReadResponse>(n.Client.GetAsync(path))));
        await Eventually.HoldsAsync(() => _scene.Leader.WaitingReaders(_log.Channel) == 1, "the reader waits");
        await _log.MarkAsync(Txn.Of(3), commit: true);

        Every.Item(await polls, page => Assert.Equal([(6L, Txn.Of(3).Id), (7, 0)], page.Messages.Select(m => (m.Lsn, m.TxnId ?? 0))));
        Assert.Equal(["3", "4"], TestBatches.Read((await _log.FetchAsync(offset: 5)).Batches).Select(m => m.Value));
    }

    [Fact]
    public async Task Salvage_reads_past_a_transaction_without_an_end()
    {
        await _log.WriteAsync(Txn.Of(1), "a=open");
        await _log.RunAsync(2, "a=x", commit: false);
        await _log.RunAsync(3, "a=1", commit: true);

        var read = _scene.Leader.Control.GetAsync($"channels/{_log.Channel}/messages?salvage=true");

        Assert.Equal(4, Assert.Single((await TestNode.OkAsync<ReadResponse>(read)).Messages).Lsn);
    }

    [Fact]
    public async Task Http_and_Kafka_transactions_interleave_and_neither_api_ends_the_other_kind()
    {
        var (kept, dropped) = (await _scene.BeginAsync(), await _scene.BeginAsync());
        await _scene.AppendAsync("h", "http", kept);
        await _log.RunAsync(1, "k=1", commit: true);
        await _log.WriteAsync(Txn.Of(2), "k=2");
        await _scene.AppendAsync("h", "x", dropped);
        Assert.Equal(("|0", "1"), (await _log.ConsumeAsync(), await _log.ReadAsync()));

        var commit = _scene.Leader.PostRawAsync($"channels/{_log.Channel}/transactions/{Txn.Of(2).Id}/commit", "");
        await TestNode.ProblemAsync(commit, ApiErrorCode.NotFound);
        await _scene.EndAsync(kept, commits: true);
        await _scene.EndAsync(dropped, commits: false);
        Assert.Equal(("2:h=http 3:k=1 |4", "1"), (await _log.ConsumeAsync(), await _log.ReadAsync()));

        await _log.MarkAsync(Txn.Of(2), commit: true);
        Assert.Equal(("2:h=http 3:k=1 5:k=2 |6", "1 2 http"), (await _log.ConsumeAsync(), await _log.ReadAsync()));
    }

    [Fact]
    public async Task A_transactional_batch_is_refused_outside_the_produce_stream()
    {
        var batch = TestBatches.Of([new("a", "1")], producerId: 7, sequence: 0, isTransactional: true);
        using var content = new ByteArrayContent(batch) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } };

        var append = _scene.Leader.Client.PostAsync(new Uri($"channels/{_log.Channel}/messages", UriKind.Relative), content);

        await TestNode.ProblemAsync(append, ApiErrorCode.InvalidArgument);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_leader_reads_a_long_transaction_ahead_once_and_not_for_every_fetch_or_poll(bool isKafka)
    {
        const int Batches = 40, Bytes = 100_000;
        for (var i = 0; i < Batches; i++)
        {
            await _log.WriteAsync(Txn.Of(1), $"a={new string('x', Bytes)}");
        }

        await _scene.Led.Snapshots.WriteAsync(default);
        await _scene.FailOverAsync();
        Assert.Equal("", await _log.ReadAsync());
        _scene.Calls.Reset();
        Assert.Equal("", await _log.ReadAsync());
        var onePoll = _scene.Calls.ReadBytes;

        // Without a cache, the first batch costs its window of the old leader's journal.
        Assert.InRange(onePoll, 0, JournalWindow.Bytes + (2 * Bytes));

        await _log.MarkAsync(Txn.Of(1), commit: true);
        await _scene.Led.Snapshots.WriteAsync(default);
        await _scene.FailOverAsync();
        var (committed, all) = (await BytesToReadAsync(Isolation.Committed), await BytesToReadAsync(Isolation.All));

        Assert.InRange(committed, Batches * Bytes, all + (3 * Batches * Bytes));

        async Task<long> BytesToReadAsync(Isolation isolation)
        {
            _scene.Calls.Reset();
            var read = isKafka
                ? await _log.ConsumeAsync(isolation, maxBytes: 1)
                : await _log.ReadAsync($"max=1&isolation={(isolation == Isolation.All ? "all" : "committed")}");
            Assert.InRange(read.Length, Batches * Bytes, (Batches + 1) * Bytes);
            return _scene.Calls.ReadBytes;
        }
    }
}
