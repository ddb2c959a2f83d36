using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Pairs;

/// <summary>
/// The brokers that a Kafka client is shown. Each cluster is one broker, or several <see cref="VirtualBrokers"/>. Clusters that mirror
/// each other are one Kafka cluster, so a client that knows either finds the primary.
/// <para>
/// The primary leads all topics, and coordinates all groups and transactions. A secondary is their follower, in a rack that has
/// its cluster's id. <see cref="PairRouting"/> has the cases in which it names itself as the leader.
/// </para>
/// </summary>
/// <param name="Role">The cluster's role.</param>
/// <param name="Self">This cluster's first broker.</param>
/// <param name="IdsPerCluster">Of secondaries too: a client that tries brokers at random then soon finds the surviving cluster.</param>
internal sealed record BrokerView(MirrorRoleView Role, Broker Self, int IdsPerCluster = 1)
{
    /// <summary>The primary's first broker; this cluster's where the primary's address is not configured.</summary>
    public Broker Primary { get; } = Role.Brokers.Where(b => b.ClusterId == Role.Primary).Select(Of).FirstOrDefault() ?? Self;

    /// <summary>The further brokers are for the producers of <see cref="Kafka.Produce.ProducerSpread"/>, and hidden from others.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>This cluster has all the ids that its host allows. More ids of the other clusters would only cost threads.</summary>
    public bool IsGrown { get; init; }

    /// <summary>This is the view of a client that came by the pair's name: the primary alone, at that address.</summary>
    public bool IsAtPairName { get; private init; }

    /// <summary>All brokers: the only ids that a client may name, as in a replica assignment.</summary>
    public IReadOnlyList<Broker> All => [.. Role.Brokers.Select(Of).Prepend(Self).SelectMany(b => VirtualBrokers.Of(b, IdsOf(b)))];

    /// <summary><see cref="All"/> with further ids that lead nothing, so that each cluster has one for every possible replica.</summary>
    public IReadOnlyList<Broker> AllAndSpare =>
        [.. All.UnionBy(Role.Brokers.Select(Of).Prepend(Self).SelectMany(VirtualBrokers.OnePerReplica), b => b.NodeId)];

    /// <summary><see cref="All"/> with the first id of every possible cluster, at this cluster's address.</summary>
    public IReadOnlyList<Broker> AllAndEveryCluster =>
        [.. All.UnionBy(Enumerable.Range(1, MirrorState.MaxClusters).Select(id => Self with { NodeId = id }), b => b.NodeId)];

    /// <summary>Whether clients have no other cluster to go to for writes.</summary>
    public bool IsPrimary => Primary.NodeId == Self.NodeId;

    /// <summary>Whether another cluster is listed, and serves clients.</summary>
    public bool HasReachablePeer => Role.Brokers.Any(IsReachable);

    /// <summary>Whether this cluster was promoted, and its former primary has not been attached again.</summary>
    public bool HasLostPrimary => Role.LostBrokers?.Any(lost => lost.ClusterId == Role.PromotedFrom) == true;

    /// <summary>Whether <paramref name="client"/> asks for this cluster's own records and offsets, and not for the primary's.</summary>
    public bool IsReadAsCopyBy(KafkaClient? client) =>
        client is not null && CopyReaders.Includes(client.Software.ClientId, Role.IsReadOnlyCopy);

    /// <summary>The view for <see cref="Verdict.ServeCopyAlone"/>.</summary>
    public BrokerView OfCopyAlone() => new(Role with { Brokers = [] }, Self with { Rack = CopyReaders.Rack });

    /// <summary>The view for <see cref="Verdict.ServeAtName"/>.</summary>
    public BrokerView At(KafkaAddress pairName)
    {
        var self = new Broker(Self.NodeId, pairName.Host, pairName.Port, Rack: null);
        return new(Role with { Brokers = [] }, self, IdsPerCluster) { IsAutomatic = IsAutomatic, IsAtPairName = true };
    }

    public BrokerView WithoutUnreachableSecondaries() => this with { Role = Role with { Brokers = [.. Role.Brokers.Where(IsReachable)] } };

    /// <summary>The first broker of another cluster; null if that is not listed, or serves no clients.</summary>
    public int? BrokerIdOf(string clusterId)
    {
        for (var i = 0; i < Role.Brokers.Count; i++)
        {
            if (Role.Brokers[i].ClusterId == clusterId && IsReachable(Role.Brokers[i]))
            {
                return Role.Brokers[i].BrokerId;
            }
        }

        return null;
    }

    /// <summary>The first brokers of the clusters that keep <paramref name="topic"/> current; none if it is not mirrored.</summary>
    public int[] HoldersOf(string topic) =>
        Role.Topics?.Matches(topic) == true && (IsPrimary || Role is { IsSuperseded: false, IsReadOnlyCopy: false })
            ? [.. Role.Brokers.Select(b => b.BrokerId).Append(Self.NodeId).Order()]
            : [];

    /// <summary>
    /// A partition's replicas. Java's consumer fetches only at a listed one, so each other cluster appears once. Tools take the length for
    /// the replication factor, so the leader fills the rest.
    /// </summary>
    public static int[] Replicas(int leader, int[] holders, int replicationFactor)
    {
        var followers = Array.FindAll(holders, id => !VirtualBrokers.AreOfOneCluster(id, leader));
        return [.. Enumerable.Repeat(leader, Math.Max(1, replicationFactor - followers.Length)), .. followers];
    }

    /// <summary>
    /// The broker that leads a partition. A secondary serves mirrored topics on its first broker alone, since it knows writers and idle
    /// readers only by their connection. <paramref name="sharedRun"/> is that of <see cref="SmallTopics"/>.
    /// </summary>
    public int LeaderId(string topic, int partition, int partitions, bool needsPrimary, int? sharedRun = null)
    {
        if (!IsPrimary && !needsPrimary)
        {
            return Self.NodeId;
        }

        return LeaderIdAt(Primary, topic, partition, partitions, sharedRun);
    }

    /// <summary>The same among the brokers of the cluster whose first one is <paramref name="first"/>.</summary>
    public int LeaderIdAt(Broker first, string topic, int partition, int partitions, int? sharedRun) => IsAutomatic
        ? VirtualBrokers.LeaderIdInWholeRuns(first, IdsOf(first), topic, partition, partitions, sharedRun ?? 0)
        : VirtualBrokers.LeaderId(first, IdsPerCluster, topic, partition);

    private static Broker Of(MirrorBroker broker) => new(broker.BrokerId, broker.Address.Host, broker.Address.Port, broker.ClusterId);

    // A secondary that was promoted fetches no more, and a superseded cluster still counts it among its secondaries.
    private bool IsReachable(MirrorBroker broker) =>
        broker.ClusterId == Role.Primary || Role.UnreachableSecondaries?.Contains(broker.ClusterId, StringComparer.Ordinal) != true;

    private int IdsOf(Broker first) => IsGrown && first.NodeId == Self.NodeId ? VirtualBrokers.MaxCount : IdsPerCluster;
}
