using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A pair whose clusters both have one message in <see cref="Topic"/>, with a connection to each.</summary>
internal static class ConnectedPair
{
    public const string Topic = "t";

    // Broker ids.
    public const int A = 1, B = 2;

    public const KafkaError NotLeader = KafkaError.NotLeaderOrFollower;

    /// <summary>Longer than any test.</summary>
    public static readonly TimeSpan Long = TimeSpan.FromHours(1);

    public static Task RunAsync(Func<TestCluster, KafkaConnection, KafkaConnection, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
            using var atA = await cluster.ConnectAsync(cluster.A);
            Assert.Equal(KafkaError.None, await atA.ProduceAsync(Topic));
            await cluster.Pair.AttachAndVerifyAsync();
            using var atB = await cluster.ConnectAsync(cluster.B);
            await test(cluster, atA, atB);
        });
}
