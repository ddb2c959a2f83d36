using Baton.Node.Log.Channels.Opening;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Kafka;

public sealed class OffsetsByTimeTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const int Batches = 100;
    private const int PerBatch = 50;

    private readonly List<Message> _written = [];
    private PartitionScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await PartitionScene.StartAsync(fixture);
        var (random, value) = (new Random(4), new string('x', 1_000));
        for (var batch = 0; batch < Batches; batch++)
        {
            // Times rise roughly. One batch is dated far ahead, and a later one further.
            var ahead = batch == 40 ? 1_000_000 : batch == 80 ? 2_000_000 : 0;
            var messages = Enumerable.Range(batch * PerBatch, PerBatch)
                .Select(i => new Message("k", value, ahead + i + random.Next(200), i));
            _written.AddRange(messages);
            await _scene.ProduceAsync([.. _written.TakeLast(PerBatch)]);
        }
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Theory, Tier(Tier.Gate)]
    [InlineData("the journal")]
    [InlineData("a checkpoint")]
    [InlineData("a snapshot")]
    public async Task A_new_leader_finds_every_timestamp_exactly_and_reads_a_small_part_of_the_log_for_it(string opensFrom)
    {
        await _scene.Led.Snapshots.WriteAsync(default);
        await (opensFrom == "a checkpoint" ? _scene.Leader.CheckpointAsync() : Task.CompletedTask);
        await (opensFrom == "a snapshot" ? _scene.ReleaseAsync() : Task.CompletedTask);
        await _scene.FailOverAsync();
        await _scene.ListOffsetsAsync(-1);

        // A state from before the flush sends the lookup to a window of the journal.
        var windowBytes = opensFrom == "the journal" ? JournalWindow.Bytes : 0;
        foreach (var timestamp in new long[] { 2_000_000, 0, 1_900, 2_500, 4_900, 1_002_100, 1_500_000, 3_000_000, -3 })
        {
            _scene.Calls.Reset();
            await AssertFoundAsync(timestamp, _written);
            Assert.InRange(_scene.Calls.ReadBytes, 0, windowBytes + (_scene.Led.Partition!.Cleanup.SizeBytes / 10));
        }
    }

    [Fact]
    public async Task Messages_below_the_start_are_not_found()
    {
        const int Start = (80 * PerBatch) + 45;
        await _scene.Led.Partition!.Kafka.DeleteMessagesAsync(Start + 1, default);

        foreach (var timestamp in new long[] { 0, 4_900, 2_004_200, -3 })
        {
            await AssertFoundAsync(timestamp, _written[Start..]);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_log_whose_snapshot_has_no_index_is_read_once()
    {
        await _scene.Led.Snapshots.WriteAsync(default);
        await AppendWithoutIndexAsync();
        await _scene.FailOverAsync();
        await AssertFoundAsync(-3, _written);

        _scene.Calls.Reset();
        await AssertFoundAsync(1_000_000, _written);

        Assert.InRange(_scene.Calls.ReadBytes, 1, _scene.Led.Partition!.Cleanup.SizeBytes / 10);
    }

    /// <summary>Leaves one more record, no state in the journal, and a snapshot without an index, as earlier versions wrote.</summary>
    private async Task AppendWithoutIndexAsync()
    {
        await _scene.ProduceAsync(new Message("k", "last", Timestamp: 0));
        var recovery = new ChannelRecovery(TestNode.ClusterId, _scene.Channel, NullLogger.Instance);
        await using var journal = fixture.OpenStore().NewJournal("old", opensAtOnce: 1);
        var writer = await journal.OpenAsync(_scene.Channel, _scene.SkipTerms(), recovery.Replay);
        var snapshot = new ChannelSnapshot(ChannelSnapshot.Present, recovery.Machine.EncodeSnapshot(), [], []);
        await writer.WriteSnapshotAsync(recovery.Machine.LastLsn, snapshot.Encode(), default);
    }

    private async Task AssertFoundAsync(long timestamp, List<Message> messages)
    {
        var expected = timestamp == -3 ? messages.MaxBy(m => m.Timestamp) : messages.Find(m => m.Timestamp >= timestamp);
        var found = await _scene.ListOffsetsAsync(timestamp);
        Assert.Equal((null, expected?.Offset ?? -1, expected?.Timestamp ?? -1), (found.Error, found.Lsn - 1, found.Timestamp));
    }
}
