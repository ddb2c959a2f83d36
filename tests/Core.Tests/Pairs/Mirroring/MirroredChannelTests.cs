using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Tests.Log.Channels;

namespace Baton.Core.Tests.Pairs.Mirroring;

/// <summary>A partition's machine and its shipments, in the cases that the model does not reach.</summary>
public sealed class MirroredChannelTests
{
    private readonly LiveChannel _primary = new("a", "a-0");
    private readonly ChannelMachine _copy = new("b", "b-0");

    [Fact]
    public void A_configuration_in_a_partitions_log_is_mirrored_without_changing_the_copys_role()
    {
        _primary.Configure(1, SourceRecords.Pair);

        var batch = Ship().Single();
        var applied = Apply(_copy, _copy.PrepareMirrored(batch));

        Assert.Equal(_primary.Log[0].Payload.ToArray(), batch.Records[0].Payload.ToArray());
        Assert.Equal((1, ClusterRole.Standalone, null), (_copy.LastLsn, _copy.Role, applied.Ack));
    }

    [Fact]
    public void A_configuration_that_is_not_inert_is_refused()
    {
        _primary.Configure(1, SourceRecords.Pair);

        Assert.Equal(ApiErrorCode.CorruptMessage, _copy.PrepareMirrored(new WalBatch(1, _primary.Log)).Error?.Code);
    }

    [Fact]
    public void A_batch_whose_ticks_go_back_is_refused_before_it_is_in_the_log()
    {
        _primary.Append(LiveChannel.Messages("1", "2"));

        Assert.Equal(ApiErrorCode.CorruptMessage, _copy.PrepareMirrored(new WalBatch(1, [_primary.Log[1], _primary.Log[0]])).Error?.Code);
    }

    [Fact]
    public void A_large_shipment_is_split_between_appends()
    {
        var megabyte = new MessageBody(new byte[1 << 20]);
        for (var sequence = 0; sequence < 3; sequence++)
        {
            _primary.Append(new AppendRequest([megabyte, megabyte], new ProducerStamp("p", sequence)));
        }

        Assert.Equal([(1L, 4L), (5, 6)], Ship().Select(b => (b.FirstLsn, b.LastLsn)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_keeps_epochs_and_void_tails_with_or_without_a_configuration(bool isConfigured)
    {
        _ = isConfigured ? _primary.Configure(1, SourceRecords.Pair).Error : _primary.Append(LiveChannel.Messages("kept")).Error;
        _primary.Append(LiveChannel.Messages("lost", "lost"));
        var epoch = new EpochStart(9, 1, 1 + (9 * LogGap.LsnsPerEpoch));
        Apply(_primary.Machine, _primary.Machine.PrepareMirrored(new WalBatch(4, [new LogGap(1, [epoch]).ToRecord(3, epoch.Lsn, 1)])));
        var bytes = _primary.Machine.EncodeSnapshot();

        var restored = ChannelMachine.TryRestore("a", "a-0", bytes, out _)!;

        Assert.Equal([epoch], restored.End.Epochs);
        Assert.Equal([new LsnRange(2, 3)], restored.Voids);
        Assert.Equal(isConfigured, restored.Configuration is not null);
        Every.Item(Enumerable.Range(0, bytes.Length), n => Assert.Null(ChannelMachine.TryRestore("a", "a-0", bytes.AsMemory(0, n), out _)));
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(5, 3)]
    [InlineData(50, 3)]
    [InlineData(101, 2)]
    [InlineData(200, 0)]
    public void The_positions_that_a_secondary_lacks_do_not_count_a_gap(long lsn, long expected) =>
        Assert.Equal(expected, new LogEnd(103, 0, [new EpochStart(1, 5, 100)]).PositionsAfter(lsn));

    [Theory]
    [InlineData(99, ShipmentStep.Send)]
    [InlineData(100, ShipmentStep.Diverged)]
    public void A_tail_that_fills_the_gap_cannot_be_voided(long tailEnd, ShipmentStep expected) =>
        Assert.Equal(expected, ShipmentPlan.Of(new LogEnd(103, 0, [new EpochStart(1, 5, 100)]), 1, new LogEnd(tailEnd, 0, [])).Step);

    private static Applied Apply(ChannelMachine machine, Prepared<WriteAnswer> prepared) =>
        machine.Apply(prepared.DurableLsn, Assert.Single(prepared.Records));

    private List<WalBatch> Ship()
    {
        var shipment = new Shipment(0, 0, int.MaxValue);
        foreach (var (lsn, record) in new WalBatch(1, _primary.Log).Entries)
        {
            shipment.TryAdd(lsn, record);
        }

        return [.. shipment.ToBatches().Select(b => WalBatchCodec.Decode(b))];
    }
}
