using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Gateway.Routing;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>
/// Decides which cluster of a pair serves a client, without waiting for a node. Clients ask any broker for metadata, so a secondary also
/// has clients that were given only the primary's address.
/// <code>
/// a secondary                         names as the leader   lets wait at its end    lists offsets
/// that reaches its primary            the primary           consumers in its rack   none
/// that does not                       itself (1)            all consumers           those that later records cannot change
/// with Kafka:RedirectsReaders=false   itself (1)            all consumers           all, from its own log
/// </code>
/// (1) Except to a connection that has asked for something that only the primary can do.
/// A read-only copy sends readers to the primary, except those that ask for the copy: see <see cref="BrokerView.For"/>.
/// </summary>
internal sealed class Redirects(
    Brokers brokers, ClusterWatch watch, RouteTable routes, TopicDirectory topics, IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>Whether this cluster may lack topics that the primary has had for seconds.</summary>
    public bool HasStaleMetadata(BrokerView view) => view.IsFrozen() || (!view.IsPrimary && IsUnwell(MetadataChannel.Name));

    /// <summary>Whether a request to this cluster's metadata leader would be held.</summary>
    public bool IsMetadataLeaderAway => IsLeaderAway(MetadataChannel.Name);

    /// <summary>Whether a secondary stands in for the leader, because its readers may have nowhere else to go.</summary>
    public bool StandsIn => !settings.Value.RedirectsReaders || watch.Health.IsPrimaryUnreachable;

    /// <summary>Whether a secondary's Metadata names the primary as the leader.</summary>
    public bool NamesPrimaryTo(KafkaClient client) =>
        !StandsIn || client.HasWritten || (client.EndRefusedAt is { } at && time.GetElapsedTime(at) < ClusterHealth.TrialLasts);

    /// <summary>The controller. A read-only copy has left the pair, so a tool that is pointed at it must not change the primary.</summary>
    public int ControllerFor(BrokerView view, KafkaClient client) =>
        view.ControllerId(view.Role.IsReadOnlyCopy ? client.HasWritten : NamesPrimaryTo(client));

    /// <summary>Whether Metadata should describe the primary's topics instead of their copies, and can.</summary>
    public bool AsksPrimaryForTopics(BrokerView view) => !view.IsPrimary && (view.Role.IsSuperseded || !StandsIn) && !IsMetadataLeaderAway;

    /// <summary>At the primary: the broker of the secondary that <paramref name="rack"/> names, if that keeps up (KIP-392).</summary>
    public int? ReadReplicaFor(BrokerView view, string rack, KnownPartition partition) =>
        view.IsPrimary && view.Role.Brokers.FirstOrDefault(b => b.ClusterId == rack) is { } secondary
        && view.Role.Topics?.Matches(partition.Topic) == true && watch.Health.IsReadableAt(rack, partition.Channel)
            ? secondary.BrokerId
            : null;

    /// <summary>Whether <paramref name="client"/> gets nothing of the partition here, whatever its rack.</summary>
    public bool SendsReader(BrokerView view, string topic, int partition, KafkaClient client) =>
        view.IsCopy(topic)
        && (view.Role.IsSuperseded
            || (settings.Value.RedirectsReaders
                && (view.Role.IsReadOnlyCopy || IsUnwell(topic, partition) || IsPartial(topic, partition) || IsHeldBack(client))));

    /// <summary>Whether the topic is written at another cluster, as last heard. It costs a primary no call and no lock.</summary>
    public bool IsCopy(string topic) => brokers.Known?.IsCopy(topic) == true;

    /// <summary>Rejects a write that no node here would reject in time. A healthy node decides itself: it holds in a switchover.</summary>
    /// <exception cref="ApiException">It names the primary.</exception>
    public void CheckWrite(string topic, int partition)
    {
        if (IsCopy(topic) && brokers.Last is var view && (view.IsFrozen() || IsUnwell(topic, partition)))
        {
            throw MirrorAccess.ToPrimary(view.Role.Primary, "is the primary").ToException();
        }
    }

    /// <summary>Whether the channel has no leader, or one that did not respond to the last poll.</summary>
    public bool IsLeaderAway(string channel) =>
        routes.Find(channel) is { } route && (route.Leader is not { } leader || watch.Health.IsSilent(leader.NodeId));

    private bool IsHeldBack(KafkaClient client) => watch.Health.HoldsBack(time.GetElapsedTime(client.ReadAt), watch.PrimaryUnreachableFor);

    // Also while the primary is unreachable: a reader below the start here would be reset, and skip records that still exist.
    private bool IsPartial(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known && watch.Health.IsPartial(known.Channel);

    private bool IsUnwell(string topic, int partition) =>
        IsUnwell(MetadataChannel.Name) || (topics.Cached(topic)?.Find(partition) is { } known && IsUnwell(known.Channel));

    private bool IsUnwell(string channel) => watch.Health.Lags(channel) || IsLeaderAway(channel);
}
