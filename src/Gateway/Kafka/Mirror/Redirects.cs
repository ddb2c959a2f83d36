using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Gateway.Routing;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>
/// Sends clients to the primary when this cluster cannot serve them well, without waiting for a node. Clients ask any broker for metadata,
/// so a secondary also has clients that were given only the primary's address.
/// </summary>
internal sealed class Redirects(
    Brokers brokers, ClusterWatch watch, RouteTable routes, TopicDirectory topics, IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>Whether this cluster may lack topics that the primary has had for seconds.</summary>
    public bool HasStaleMetadata(BrokerView view) => view.IsFrozen() || (!view.IsPrimary && IsUnwell(MetadataChannel.Name));

    /// <summary>
    /// Whether a secondary's Metadata names the primary as the leader and the controller. A connection does not show what its client does
    /// on others, so it does, unless the client is known to find the primary after a rejected write, or may be unable to reach it.
    /// </summary>
    /// <param name="client">The connection.</param>
    /// <param name="allowsAutoCreation">The request's flag.</param>
    public bool NamesPrimaryTo(KafkaClient client, bool allowsAutoCreation = false)
    {
        var mayOnlyRead = client.Has(Quirks.SharesMetadataConnection)
            && !(allowsAutoCreation && client.Has(Quirks.AutoCreatesOnlyAsProducer));
        return client.HasWritten || (!mayOnlyRead && settings.Value.RedirectsReaders && !watch.Health.IsPrimaryUnreachable);
    }

    /// <summary>Whether <paramref name="client"/> is to read the partition at the primary.</summary>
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

    private bool IsHeldBack(KafkaClient client) =>
        watch.Health.HoldsBack(time.GetElapsedTime(client.ConnectedAt), time.GetElapsedTime(client.ReadAt), watch.PrimaryUnreachableFor);

    // Also while the primary is unreachable: a reader below the start here would be reset, and skip records that still exist.
    private bool IsPartial(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known && watch.Health.IsPartial(known.Channel);

    private bool IsUnwell(string topic, int partition) =>
        IsUnwell(MetadataChannel.Name) || (topics.Cached(topic)?.Find(partition) is { } known && IsUnwell(known.Channel));

    private bool IsUnwell(string channel) => watch.Health.Lags(channel)
        || (routes.Find(channel) is { } route && (route.Leader is not { } leader || watch.Health.IsSilent(leader.NodeId)));
}
