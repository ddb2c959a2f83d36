using Baton.Core.Log.Wal;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Log.Snapshots;

public sealed class RecordOutlinesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly string _channel = NodeFixture.NewChannel();

    [Fact]
    public async Task Outlines_give_the_same_state_as_their_records_and_hold_no_message()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, _channel);
        await FillAsync(node);
        var records = new List<WalRecord>();
        await foreach (var entry in node.Services.GetRequiredService<WalStore>().ReadAsync(_channel, 1, long.MaxValue, default))
        {
            records.Add(entry.Record);
        }

        var begin = new WalRecord { Type = WalRecordType.TxnBegin, TimeTick = records[^1].TimeTick + 1, TxnId = 7, KeepaliveMs = 9_000 };
        records.Add(begin);
        records.Add(begin with { Type = WalRecordType.TxnBody, TimeTick = begin.TimeTick + 1, Key = "secret", Payload = new byte[99] });
        var (whole, outlined) = (NewRecovery(), NewRecovery());

        // As a state may, this one ends within the first batch.
        await outlined.TakeRecordAsync(new WalEntry(1, 1, records[0]));
        foreach (var some in records.Chunk(3))
        {
            var batch = new WalBatch(whole.Machine.LastLsn + 1, some);
            foreach (var (lsn, record) in batch.Entries)
            {
                await whole.TakeRecordAsync(new WalEntry(lsn, 1, record));
            }

            var outline = RecordOutlines.Encode(WalBatchCodec.Encode(batch.FirstLsn, some));
            outlined.Replay.OnOutline!(1, outline);

            Assert.Equal(-1, outline.AsSpan().IndexOf("secret"u8));
            Assert.Equal(whole.Machine.Describe(), outlined.Machine.Describe());
            Assert.Equal(whole.Index.Ranges, outlined.Index.Ranges);
            Assert.Equal(whole.Aborts.Encode(), outlined.Aborts.Encode());
            Assert.Equal(whole.Sizes.Sorted(), outlined.Sizes.Sorted());
            Assert.Equal((whole.Ends.All, whole.Ends.Committed), (outlined.Ends.All, outlined.Ends.Committed));
            Assert.Equal((whole.LastRecord, whole.PayloadBytes), (outlined.LastRecord, outlined.PayloadBytes));
        }
    }

    [Fact]
    public async Task A_successor_serves_records_that_it_has_replayed_as_outlines()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var first = await TestNode.LeadingAsync(fixture, plane, _channel);
        await FillAsync(first);
        var consumed = await new TestPartition(() => first, _channel).ConsumeAsync();
        await first.Services.GetRequiredService<NodeJournal>().Current!.Checkpoints.Published;

        first.Tables.IsDown = true;
        await using var second = await TestNode.LeadingAsync(fixture, plane, _channel, term: 2, id: "node-2");

        Assert.Equal(consumed, await new TestPartition(() => second, _channel).ConsumeAsync());
    }

    private ChannelRecovery NewRecovery() => new(TestNode.ClusterId, _channel, NullLogger.Instance);

    private async Task FillAsync(TestNode node)
    {
        var partition = new TestPartition(() => node, _channel);
        for (var n = 1; n <= 10; n++)
        {
            await node.AppendAsync(_channel, "secret");
            await partition.WriteAsync(Txn.Of(n), $"secret={n}");
            await partition.MarkAsync(Txn.Of(n), commit: n % 2 == 0);
        }
    }
}
