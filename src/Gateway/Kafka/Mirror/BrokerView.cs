using Baton.Core.Mirror;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>
/// The brokers that a Kafka client is shown. Each cluster is one broker, or several <see cref="VirtualBrokers"/>. Clusters that mirror
/// each other are one Kafka cluster, so a client that knows either finds the primary.
/// <para>
/// <see cref="Redirects"/> decides to whom a secondary names the primary as leader and controller. A superseded cluster names it to all,
/// since its logs may end with records that the primary lacks. The primary coordinates all groups and transactions.
/// </para>
/// </summary>
/// <param name="Role">The cluster's role.</param>
/// <param name="Self">This cluster's first broker.</param>
/// <param name="IdsPerCluster">Of secondaries too: a client that tries brokers at random then soon finds the surviving cluster.</param>
internal sealed record BrokerView(MirrorRoleView Role, Broker Self, int IdsPerCluster = 1)
{
    /// <summary>The primary's first broker; this cluster's where the primary's address is not configured.</summary>
    public Broker Primary { get; } = Role.Brokers.Where(b => b.ClusterId == Role.Primary).Select(Of).FirstOrDefault() ?? Self;

    /// <summary>The further brokers are for the producers of <see cref="Produce.ProducerSpread"/>, and hidden from other clients.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>All brokers: the only ids that a client may name, as in a replica assignment.</summary>
    public IReadOnlyList<Broker> All => [.. Role.Brokers.Select(Of).Prepend(Self).SelectMany(b => VirtualBrokers.Of(b, IdsPerCluster))];

    /// <summary>The same with the lost clusters' first brokers, which a client may still take for a coordinator.</summary>
    public IReadOnlyList<Broker> AllAndLost => [.. All, .. (Role.LostBrokers ?? []).Select(Of)];

    /// <summary><see cref="All"/> with further ids that lead nothing, so that each cluster has one for every possible replica.</summary>
    public IReadOnlyList<Broker> AllAndSpare =>
        [.. All.UnionBy(Role.Brokers.Select(Of).Prepend(Self).SelectMany(VirtualBrokers.OnePerReplica), b => b.NodeId)];

    /// <summary>Whether clients have no other cluster to go to for writes.</summary>
    public bool IsPrimary => Primary.NodeId == Self.NodeId;

    /// <summary>Whether another broker accepts the writes to <paramref name="topic"/>.</summary>
    public bool IsCopy(string topic) => !IsPrimary && Role.Topics?.Matches(topic) == true;

    /// <summary>Whether the primary's changes of <paramref name="topic"/> no longer arrive here. Null stands for any metadata.</summary>
    public bool IsFrozen(string? topic = null) =>
        (Role.IsSuperseded || Role.IsReadOnlyCopy) && (topic is null ? !IsPrimary : IsCopy(topic));

    /// <summary>The broker that changes topics.</summary>
    public int ControllerId(bool needsPrimary) => needsPrimary || Role.IsSuperseded ? Primary.NodeId : Self.NodeId;

    /// <summary>
    /// The broker that leads a partition. A secondary serves mirrored topics on its first broker alone, since it knows writers and idle
    /// readers only by their connection. <paramref name="sharedRun"/> is that of <see cref="SmallTopics"/>.
    /// </summary>
    public int LeaderId(string topic, int partition, int partitions, bool needsPrimary, int? sharedRun = null)
    {
        var isCopy = IsCopy(topic);
        if (isCopy && !needsPrimary && !Role.IsSuperseded)
        {
            return Self.NodeId;
        }

        var first = isCopy ? Primary : Self;
        return IsAutomatic
            ? VirtualBrokers.LeaderIdInWholeRuns(first, IdsPerCluster, topic, partition, partitions, sharedRun ?? 0)
            : VirtualBrokers.LeaderId(first, IdsPerCluster, topic, partition);
    }

    private static Broker Of(MirrorBroker broker) => new(broker.BrokerId, broker.Address.Host, broker.Address.Port);
}
