using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>A sequence error is fatal to clients, so it must not come from a primary that was replaced without knowing it.</summary>
public sealed class FormerPrimarySequenceTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task Under_RPO_0_a_gap_in_the_sequences_is_an_error_only_while_the_secondary_still_follows()
    {
        await using var pair = await PairScene.StartAsync(fixture);
        var atA = (await TestProducer.CreateTopicAsync(pair.A, partitions: 1))[0];
        var atB = await TestProducer.PartitionAsync(pair.B, 0);
        var producer = await TestProducer.IssueIdAsync(pair.A.Leader);
        Assert.Null(await atA.ProduceAsync(producer, sequence: 0));
        await Eventually.HoldsAsync(() => atA.Led.Mirror.Secondaries.AckedLsn >= 1, "b has the batch");
        await pair.ServeAsync(pair.A, maxLagMs: 0);
        await Eventually.HoldsAsync(
            async () => await atA.ProduceAsync(producer, sequence: 2) == nameof(ApiErrorCode.OutOfOrderSequence), "a reports the gap");

        await PairScene.PromoteAsync(pair.B);
        Assert.Null(await atB.ProduceAsync(producer, sequence: 1));

        // Fetches that b sent before its promotion arrive late, as at a node that was frozen.
        var (produced, last) = (atA.ProduceAsync(producer, sequence: 2), atA.Led.Mirror.Secondaries.Of("b")!);
        await Eventually.HoldsAsync(
            () =>
            {
                atA.Led.Mirror.Secondaries.Acked("b", last.Lsn, last.Version);
                return produced.IsCompleted;
            },
            "a responds");
        Assert.Equal(nameof(ApiErrorCode.Unavailable), await produced);

        await pair.B.LoseAsync("n1", noticed: false);
        Assert.Equal(nameof(ApiErrorCode.Unavailable), await atA.ProduceAsync(producer, sequence: 2));
    }
}
