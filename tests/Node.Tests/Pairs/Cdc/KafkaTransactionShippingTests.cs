using Baton.Core.Pairs.Configuration;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Cdc;

/// <summary>Replication by <c>pchannels</c> cannot carry Kafka transactions, but must carry a log that has had some.</summary>
public sealed class KafkaTransactionShippingTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task The_target_gets_committed_batches_only_and_no_new_transaction_is_accepted()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        var log = new TestPartition(() => scene.Source, scene.SourceChannel);
        await log.RunAsync(1, "a=1 a=2", commit: true);
        await log.RunAsync(2, "a=x a=y", commit: false);
        await log.WriteAsync(Txn.Of(3), "a=3");
        await log.WriteAsync(Txn.Of(4), "a=z");

        await scene.ReplicateAsync();
        await log.WriteAsync(Txn.Of(3), "a=4");
        Assert.Equal("ReplicateViolation", (await log.SendAsync(Txn.Of(5), "a=refused")).Problem?.Code);
        await log.MarkAsync(Txn.Of(3), commit: true);
        await log.MarkAsync(Txn.Of(4), commit: false);

        await Eventually.HoldsAsync(() => scene.Progress()?.AckedLsn == log.Led.Log.LastDurableLsn, "everything is delivered");
        Assert.Equal(["1", "2", "3", "4"], await CdcScene.TextsAsync(scene.Target, scene.TargetChannel));
        Assert.Empty((await scene.Target.StatusAsync(scene.TargetChannel)).OpenTransactions);
    }

    [Fact]
    public async Task A_partition_that_refuses_clients_until_it_is_configured_still_takes_a_marker()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        var log = new TestPartition(() => scene.Source, scene.SourceChannel);
        await log.WriteAsync(Txn.Of(1), "a=x");
        scene.SourcePlane.Replication = new ReplicateStanding(1, Replicates: true);
        await Eventually.HoldsAsync(async () => (await log.SendAsync(Txn.Of(1), "a=x")).Problem is not null, "clients are refused");

        await log.MarkAsync(Txn.Of(1), commit: false);

        Assert.Empty((await scene.Source.StatusAsync(scene.SourceChannel)).OpenTransactions);
    }
}
