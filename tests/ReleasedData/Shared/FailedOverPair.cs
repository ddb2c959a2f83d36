using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the pair share whose primary, b, was killed just after a failover.</summary>
public static class FailedOverPair
{
    /// <summary>The first of five ports, for two control planes, two Kafka listeners and the witness. The stored data names them.</summary>
    public const int FirstPort = 21_432;

    /// <summary>The manifest's fact with the last <see cref="SentBatch"/> of each idempotent producer.</summary>
    public const string ProducersFact = "producers";

    /// <summary>The same for the one producer of <see cref="Drafts"/>.</summary>
    public const string ProducerOfDraftsFact = "producer of drafts";

    /// <summary>The manifest's fact with the <see cref="RawMember"/> of the KIP-848 group.</summary>
    public const string MemberFact = "member";

    /// <summary>The manifest's fact with the epoch of b's promotion, as a has stored it.</summary>
    public const string SuccessorEpochFact = "successor epoch";

    /// <summary>The message of <see cref="Orders"/> that the group reads next.</summary>
    public const string NextOfGroup = "plain, in the inherited journal";

    /// <summary>A user who may write to <see cref="Audit"/>, and whose first password was replaced.</summary>
    public const string User = "auditor";

    /// <summary>Batches of idempotent and plain producers. Its replication factor was changed from 1 to 2.</summary>
    public static readonly TopicPartition Orders = PairWithWitness.Orders;

    /// <summary>Its topic is stored under another name, so the cluster state lists the Kafka name.</summary>
    public static readonly TopicPartition Audit = new("Audit.Trail", 0);

    /// <summary>Deleted and restored twice.</summary>
    public static readonly TopicPartition Invoices = new("invoices", 0);

    /// <summary>Deleted, restored, and deleted again.</summary>
    public static readonly TopicPartition Drafts = new("drafts", 0);

    /// <summary>The partitions whose records the manifest lists.</summary>
    public static readonly IReadOnlyList<TopicPartition> Partitions = [Orders, Audit, Invoices, .. PromotedPair.Payments];

    /// <summary>Starts the witness on its folder in the clusters' data folder.</summary>
    public static Task<LocalWitness> StartWitnessAsync(string dataFolder) =>
        LocalWitness.StartAsync(Path.Combine(dataFolder, "witness"), keepData: true, FirstPort + 4, profile: null, CancellationToken.None);

    /// <summary>Starts a with its one node, and b with so many of its two.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine, int nodesOfB) =>
        ImportingPair.StartPairAsync(machine, nodesOfB, FirstPort);

    /// <summary>Writes to <see cref="Orders"/> without idempotence, on a new connection, and returns the offset.</summary>
    public static async Task<long> ProducePlainAsync(LocalCluster cluster, string value)
    {
        using var producer = new Clients($"{cluster.Kafka}").Producer(config => config.EnableIdempotence = false);
        return (await producer.ProduceAsync(Orders, Clients.Message(value)).WaitAsync(KafkaPair.Timeout)).Offset;
    }
}
