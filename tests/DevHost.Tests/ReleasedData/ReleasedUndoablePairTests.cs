using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.JournalledPair;
using static Baton.ReleasedData.UndoablePair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Work continues on the pair that 06424340 left. tests/ReleasedData/README.md describes the data. The tests share the clusters, so each
/// changes only topics of its own, and they leave a as the primary.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedUndoablePairTests(ReleasedUndoablePair pair) : IClassFixture<ReleasedUndoablePair>
{
    [Fact]
    public async Task The_running_restore_copies_the_other_partitions_and_replaces_its_topic()
    {
        await RestoringPair.UntilSucceededAsync(pair.A, pair.RunningRestore);

        await AssertRecordsAsync(pair.A, Events, pair.RecordedEarlier);
    }

    [Fact]
    public async Task The_secondary_undoes_the_finished_restore_with_its_group_after_a_switchover()
    {
        await RestoringPair.UntilSucceededAsync(pair.A, pair.RunningRestore);
        await AssertRecordsAsync(pair.A, Outputs, pair.RecordedEarlier);
        Assert.Equal(EarlierOffset, CommittedOffset(pair.A, KafkaPair.Group, Requests));

        await Mirroring.SwitchOverAsync(pair.A, pair.B, default);
        try
        {
            await UndoAsync(pair.B, pair.DoneRestore);
        }
        finally
        {
            await Mirroring.SwitchOverAsync(pair.B, pair.A, default);
        }

        await AssertRecordsAsync(pair.A, Outputs, pair.RecordedReplaced);
        Assert.Equal(LaterOffset, CommittedOffset(pair.A, KafkaPair.Group, Requests));
    }

    [Fact]
    public async Task The_finished_undo_is_listed_and_can_be_undone()
    {
        var undo = Assert.Single(await RestoresAsync(pair.A), restore => restore.Id == pair.DoneUndo);
        Assert.Equal(RestoreState.Done, undo.State);
        Assert.Equal(pair.Recorded(pair.A, Customers), await KafkaPair.ReadAsync(pair.A, Customers));

        await UndoAsync(pair.A, undo.Id);

        await AssertRecordsAsync(pair.A, [Customers], pair.RecordedEarlier);
    }

    [Fact]
    public async Task The_emptied_partition_has_no_message_and_goes_on_after_its_markers()
    {
        Assert.Empty(await KafkaPair.ReadAsync(pair.A, Emptied));

        using var producer = KafkaPair.Producer(pair.A);
        var offsets = await KafkaPair.ProduceAsync(producer, Emptied, "new");

        Assert.InRange(offsets[0], 6, long.MaxValue);
        Assert.Equal(offsets, (await KafkaPair.ReadAsync(pair.A, Emptied)).Select(record => record.Offset));
    }

    [Fact]
    public void The_commit_that_followed_a_pending_offset_outlasts_the_abort()
    {
        using var clerk = PromotedPair.TransactionalProducer(pair.A, OpenTransactionalId);

        Assert.Equal(ShippingOffset + 1, CommittedOffset(pair.A, Shipping, Invoices));
    }

    private static async Task AssertRecordsAsync(
        LocalCluster cluster, IEnumerable<TopicPartition> partitions, Func<TopicPartition, IReadOnlyList<KafkaRecord>> expected)
    {
        foreach (var partition in partitions)
        {
            Assert.Equal(expected(partition), await KafkaPair.ReadAsync(cluster, partition));
        }
    }
}
