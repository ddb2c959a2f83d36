using Baton.DevHost.Tests.Mirror;
using Baton.Kafka.Messages;
using Baton.ReleasedData;
using static Baton.ReleasedData.RestoringPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Work continues on the pair that 54813cd6 left. tests/ReleasedData/README.md describes the data.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedRestoringPairTests(ReleasedRestoringPair pair) : IClassFixture<ReleasedRestoringPair>
{
    [Fact]
    public async Task Consumers_read_the_same_records()
    {
        foreach (var partition in Settled)
        {
            Assert.Equal(pair.Recorded(pair.A, partition), await KafkaPair.ReadAsync(pair.A, partition));
        }
    }

    [Fact]
    public Task Topics_finished_restores_and_the_suspended_RPO_are_described_as_before() =>
        ReleasedArchive.AssertResponsesAsync(pair.Manifest, "metadata", pair.A, pair.B);

    [Fact]
    public Task Stored_digests_tell_the_retry_of_an_HTTP_request_from_other_content() =>
        ReleasedArchive.AssertResponsesAsync(pair.Manifest, "repeats", pair.A, pair.B);

    [Fact]
    public async Task Quotas_are_listed_and_throttle_a_producer_at_their_rate()
    {
        await ReleasedArchive.AssertResponsesAsync(pair.Manifest, "quotas", pair.A, pair.B);
        await pair.A.RunAsync(new Core.Metadata.CreateTopic("new-bulk", 1));

        // The bucket holds one second's worth, so this batch leaves a debt of 100 s. It has no client id, and so gets the default.
        var batch = RawBatch.Of(producerId: -1, sequence: -1, new string('x', 101 * DefaultBytesPerSecond));
        var request = new ProduceRequest(null, Acks: -1, TimeoutMs: 30_000, [new("new-bulk", [new(0, batch)])]);
        using var client = await RawClient.ConnectAsync(pair.A.Kafka.Port);
        var throttleMs = 0;
        await MirrorClient.UntilAsync(
            "the gateway has the quotas", async () => (throttleMs = ((ProduceResponse)(await client.CallAsync(request))!).ThrottleMs) > 0);

        Assert.InRange(throttleMs, 60_000, 101_000);
    }

    [Fact]
    public async Task Records_that_DeleteRecords_removed_are_restored_with_the_group_offset_of_that_time()
    {
        var restored = await pair.AssertRestoresAsync(pair.A, BeforeFact, Orders);

        using var consumer = KafkaPair.Consumer(pair.A);
        Assert.Equal(EarlierOffset, consumer.Committed([restored], KafkaPair.Timeout)[0].Offset.Value);
    }

    [Fact]
    public Task Records_that_retention_removed_are_restored() => pair.AssertRestoresAsync(pair.A, BeforeFact, Events);

    [Fact]
    public Task Values_that_compaction_replaced_are_restored() => pair.AssertRestoresAsync(pair.A, BeforeFact, Prices);

    [Fact]
    public Task A_topic_that_a_restore_replaced_is_restored() => pair.AssertRestoresAsync(pair.A, AfterFact, Customers);

    [Fact]
    public async Task A_running_restore_replaces_its_topic_and_reuses_no_offset()
    {
        await UntilSucceededAsync(pair.A, pair.RunningRestore);

        var before = pair.RecordedAt(BeforeFact, Ledger);
        Assert.Equal(before, await KafkaPair.ReadAsync(pair.A, Ledger));
        using var producer = KafkaPair.Producer(pair.A);
        var offsetOfBadRecord = before[^1].Offset + 1;
        Assert.InRange((await KafkaPair.ProduceAsync(producer, Ledger, "new"))[0], offsetOfBadRecord + 1, long.MaxValue);
    }
}
