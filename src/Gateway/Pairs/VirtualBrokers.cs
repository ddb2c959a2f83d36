using System.Numerics;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Pairs;

/// <summary>
/// Shows a cluster as several brokers at one address. A client then opens several connections, each with its own requests in flight, and a
/// load balancer spreads them over the gateways.
/// <para>
/// A gateway cannot tell which broker a connection was meant for, and serves every partition on each. An id's address does not depend on
/// the count. So gateways with different counts, or without this feature, serve each other's ids.
/// </para>
/// </summary>
internal static class VirtualBrokers
{
    /// <summary>Each id costs librdkafka a thread, in every client.</summary>
    public const int MaxCount = 1 << MaxLetters;

    /// <summary>
    /// The usual number without <c>Kafka:BrokerIds</c>. At a pace of 33 ms that carries about 2,000 requests a second for one producer.
    /// It divides every higher <see cref="Capacity"/>, so a gateway that shows it finds no batch of a grown producer misdirected.
    /// </summary>
    public const int AutomaticCount = 16;

    /// <summary>
    /// Consecutive partitions with one leader. A consumer that is assigned a range then needs few connections and fetches. Six busy
    /// partitions fill an idempotent librdkafka's five requests in flight and its send queue. With fewer, each of its broker threads spins
    /// while it waits for a response (rd_kafka_toppar_producer_serve).
    /// </summary>
    public const int RunLength = 6;

    private const int MaxLetters = 6;

    /// <summary>How many brokers can share <paramref name="host"/>. The letters of an IPv6 address do not count.</summary>
    public static int Capacity(string host) =>
        host.Contains(':', StringComparison.Ordinal) ? 1 : 1 << Math.Min(MaxLetters, NameOf(host).Count(char.IsAsciiLetter));

    /// <summary>A cluster's brokers: <paramref name="count"/>, or as many as its host allows.</summary>
    public static IEnumerable<Broker> Of(Broker first, int count) => Enumerable.Range(0, CountAt(first, count))
        .Select(i => i == 0 ? first : first with { NodeId = IdOf(first, i), Host = Spell(NameOf(first.Host), i) });

    /// <summary>As many ids as a partition can have replicas. They share one spelling of the host, so an IP address has them too.</summary>
    public static IEnumerable<Broker> OnePerReplica(Broker first) =>
        Enumerable.Range(0, MetadataLimits.MaxReplicationFactor).Select(i => first with { NodeId = IdOf(first, i) });

    /// <summary>The same on every gateway and in every version: a leader that moves can reorder a plain producer's batches.</summary>
    public static int LeaderId(Broker first, int count, string topic, int partition)
    {
        var start = 0u;
        foreach (var character in topic)
        {
            start = BitOperations.Crc32C(start, (byte)character);
        }

        return IdOf(first, (int)((start + (partition / RunLength)) % CountAt(first, count)));
    }

    /// <summary>
    /// As <see cref="LeaderId"/>, but no further broker gets less than a whole run, on which its thread would spin. A topic's last runs
    /// take the remainder in turn: a broker with all of it fills its window long before the others, and librdkafka then starves some of its
    /// partitions. <see cref="SmallTopics"/> share a run. Adding partitions or small topics can move leaders.
    /// </summary>
    public static int LeaderIdInWholeRuns(Broker first, int count, string topic, int partition, int partitions, int sharedRun)
    {
        var runs = partitions / RunLength;
        if (runs == 0)
        {
            return IdOf(first, sharedRun % CountAt(first, count));
        }

        var run = partition < runs * RunLength ? partition / RunLength : runs - 1 - (partition % RunLength % runs);
        return LeaderId(first, count, topic, run * RunLength);
    }

    /// <summary>Whether two broker ids stand for one cluster.</summary>
    public static bool AreOfOneCluster(int one, int other) => (one - other) % MirrorState.MaxClusters == 0;

    /// <summary>The name whose spellings are the hosts of the further brokers.</summary>
    public static string NameOf(string host) => host == "127.0.0.1" ? "localhost" : host;

    private static int CountAt(Broker first, int count) => count == 1 ? 1 : Math.Min(count, Capacity(first.Host));

    // The first id is the cluster's slot, so no two clusters share an id.
    private static int IdOf(Broker first, int index) => first.NodeId + (index * MirrorState.MaxClusters);

    // librdkafka before 2.10 merges brokers with the same host and port (rd_kafka_broker_update). It compares letter case, which DNS and
    // TLS ignore. Each bit of the index flips the case of one letter.
    private static string Spell(string name, int index)
    {
        var letters = name.ToCharArray();
        for (var (at, bits) = (0, index); bits > 0; at++)
        {
            if (char.IsAsciiLetter(letters[at]))
            {
                letters[at] ^= (char)((bits & 1) * ('a' - 'A'));
                bits >>= 1;
            }
        }

        return new string(letters);
    }
}
