using Baton.Core.Log.Producers;

namespace Baton.Core.Tests.Log.Producers;

public sealed class KeptEpochTests
{
    [Theory]
    [InlineData("lossless", true, false)]
    [InlineData("lossless lossless", true, true)]
    [InlineData("lossless", false, true)]
    [InlineData("cut", true, true)]
    [InlineData("cut lossless", true, true)]
    [InlineData("lossless cut", true, true)]
    public void A_producer_may_skip_unless_the_witness_proves_that_nothing_was_lost(string modes, bool isWitnessed, bool maySkip)
    {
        var cluster = new ProducerCluster("a");
        cluster.ReplaceTopic();
        cluster.Produce(new(7, 0, 0));
        foreach (var mode in modes.Split(' '))
        {
            cluster.Append(cluster.Partition.PrepareEpoch(cluster.Partition.Epoch + 1, isSmall: mode == "lossless")!.Records[0]);
        }

        cluster.FailOver();

        var batch = new KafkaBatch(new byte[61], 1, new(7, 0, 2)) { IsEpochWitnessed = isWitnessed };
        var prepared = cluster.Partition.PrepareAppend(new([]) { Kafka = batch }, new(cluster.PartitionClock, default));
        Assert.Equal(maySkip, prepared.Error is null);
    }
}
