using System.Collections.Concurrent;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;
using Baton.Kafka;

namespace Baton.Gateway.Metadata;

/// <summary>
/// Which channels the partitions of a topic are. Each lookup is cached, so that batches and reads need none. An entry may be stale for any
/// time: a request names the topic's id, and the topic is looked up again when the leader responds NotFound or the route lacks the channel.
/// Concurrent lookups share their calls to the metadata leader, and so do concurrent listings.
/// <para>
/// While the metadata leader is away, clients get the cached topics, which <see cref="TopicRefresher"/> has kept current. They get an error
/// instead if the route shows a later change: a partition count that goes back makes producers fail their messages.
/// </para>
/// <code>
/// without that leader, the route  a named topic gets                                       a list of all gets
/// has the same channels           its cached description                                   the cached list
/// has gained or lost a channel    the same; LEADER_NOT_AVAILABLE if new, grown or deleted  a closed connection
/// may be old: nobody responds     LEADER_NOT_AVAILABLE                                     a closed connection
/// </code>
/// </summary>
internal sealed class TopicDirectory
{
    private readonly ConcurrentDictionary<string, KnownTopic> _known = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Guid, KnownTopic> _byId = new();
    private readonly Lock _lock = new();
    private readonly Catalogue _catalogue;
    private readonly RouteTable _routes;
    private readonly SharedRead<Dictionary<string, KnownTopic>> _lookups;
    private readonly SharedRead<IReadOnlyList<KnownTopic>> _listings;
    private long _listedVersion = long.MinValue;

    public TopicDirectory(Catalogue catalogue, RouteTable routes, TimeProvider time)
    {
        (_catalogue, _routes) = (catalogue, routes);
        _lookups = new(time);
        _listings = new(time);
    }

    /// <summary>Whether all topics were listed since a channel was last added or removed.</summary>
    public bool IsComplete => Volatile.Read(ref _listedVersion) >= _routes.ChannelsVersion;

    /// <summary>A partition; null where it is not there.</summary>
    /// <exception cref="ApiException">The catalogue gave no answer in time.</exception>
    public ValueTask<KnownPartition?> FindAsync(string topic, int partition, CancellationToken ct) =>
        _known.TryGetValue(topic, out var known) && known.Find(partition) is { } found && _routes.Find(found.Channel) is not null
            ? ValueTask.FromResult<KnownPartition?>(found)
            : new ValueTask<KnownPartition?>(LookUpAsync(topic, partition, ct));

    /// <summary>
    /// The topics with these ids, as last seen; an id that no topic has is left out. A topic that is found may be gone, or be replaced by
    /// another of its name: compare the id after any lookup by name.
    /// </summary>
    /// <exception cref="ApiException">The metadata leader did not respond in time.</exception>
    public async ValueTask<IReadOnlyDictionary<Guid, KnownTopic>> ByIdAsync(IEnumerable<Guid> ids, CancellationToken ct)
    {
        // Nodes have no index by id.
        if (!ids.All(_byId.ContainsKey))
        {
            await _listings.NextAsync(ListAsync, ct);
        }

        return _byId;
    }

    /// <summary>A topic as it is now; null where there is none.</summary>
    /// <exception cref="ApiException">The metadata leader did not respond in time, and the cache may be out of date.</exception>
    public async Task<KnownTopic?> LookUpAsync(string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return null;
        }

        try
        {
            _catalogue.ThrowIfUnavailable();
            return (await _lookups.NextAsync(ReadAsync, [name], ct)).GetValueOrDefault(name);
        }
        catch (ApiException) when (Current(name) is { } cached)
        {
            return cached;
        }
    }

    /// <summary>All topics.</summary>
    /// <exception cref="ApiException">The metadata leader did not respond in time, and the cache may be out of date.</exception>
    public async Task<IReadOnlyList<KnownTopic>> AllAsync(CancellationToken ct)
    {
        try
        {
            return await _listings.NextAsync(ListAsync, ct);
        }
        catch (ApiException) when (IsComplete && !_routes.IsCutOff)
        {
            return [.. _known.Values];
        }
    }

    /// <summary>The id that Kafka's clients know a topic by: the same on every cluster that mirrors it, and no other topic's.</summary>
    public Guid IdOf(KnownTopic topic) =>
        TopicIds.Of(topic.View.Origin?.ClusterId ?? _routes.ClusterId ?? "", topic.View.Origin?.TopicId ?? topic.View.TopicId);

    /// <summary>Creates a topic, which then has its leaders.</summary>
    /// <param name="name">What Kafka's clients call it.</param>
    /// <param name="partitions">How many; null for the cluster's default.</param>
    /// <param name="copies">Copies of each; null likewise.</param>
    /// <param name="config">Its settings.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="ApiException">409 where it exists, or cannot be created; the catalogue gave no answer in time.</exception>
    public async Task<KnownTopic> CreateAsync(
        string name, int? partitions, int? copies, IReadOnlyDictionary<string, string> config, CancellationToken ct)
    {
        var own = KafkaNames.TopicOf(name);
        var settings = TopicCodec.ForName(config, name);
        var created = await _catalogue.WriteAsync(new CreateTopic(own, partitions, copies, settings.Count > 0 ? settings : null), ct);
        return Remember(created.Topics!.Single());
    }

    /// <summary>Forgets a topic that is gone.</summary>
    public void Forget(string name)
    {
        lock (_lock)
        {
            if (_known.TryRemove(name, out var gone))
            {
                _byId.TryRemove(IdOf(gone), out _);
            }
        }
    }

    /// <summary>Forgets the topic of a partition that its leader has rejected, unless a newer one has replaced it.</summary>
    public void Forget(KnownPartition stale)
    {
        lock (_lock)
        {
            if (Cached(stale.Topic)?.View.TopicId == stale.TopicId)
            {
                Forget(stale.Topic);
            }
        }
    }

    /// <summary>Forgets the topics of deleted channels. Nobody may ever ask again for a topic that was deleted elsewhere.</summary>
    public void ForgetTopicsOf(IReadOnlySet<string> channels)
    {
        lock (_lock)
        {
            foreach (var (name, _) in _known.Where(t => t.Value.Partitions.Any(p => channels.Contains(p.Channel))))
            {
                Forget(name);
            }
        }
    }

    /// <summary>The topic as last seen, without a lookup; null where it was not.</summary>
    public KnownTopic? Cached(string name) => _known.GetValueOrDefault(name);

    /// <summary>The same by its id.</summary>
    public KnownTopic? Cached(Guid id) => _byId.GetValueOrDefault(id);

    /// <summary>The cached topic, if the route shows that it has not grown since. A deleted one has been forgotten.</summary>
    public KnownTopic? Current(string name) =>
        !_routes.IsCutOff && Cached(name) is { Partitions: [.., var last] } topic
        && PartitionChannels.OwnerOf(last.Channel) is var (owner, partition, generation)
        && _routes.Find(PartitionChannels.NameOf(owner, partition + 1, generation)) is null
            ? topic
            : null;

    private async Task<Dictionary<string, KnownTopic>> ReadAsync(IReadOnlySet<string> names)
    {
        var views = await new TopicBatches(_catalogue).ReadAsync(names.Select(KafkaNames.TopicOf));
        var found = new Dictionary<string, KnownTopic>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            if (views.TryGetValue(KafkaNames.TopicOf(name), out var view))
            {
                found[name] = Remember(view);
            }
            else
            {
                Forget(name);
            }
        }

        return found;
    }

    private async Task<IReadOnlyList<KnownTopic>> ListAsync()
    {
        _catalogue.ThrowIfUnavailable();

        // A topic that is created while the pages are read may be missing from them, and is not gone.
        var (before, version) = (_known.Keys, _routes.ChannelsVersion);
        var all = new List<KnownTopic>();
        string? after = null;
        do
        {
            var query = after is null ? QueryString.Empty : QueryString.Create("after", after);
            var page = await _catalogue.ReadAsync(MetadataRoutes.ListTopics, query, CancellationToken.None);
            all.AddRange((page?.Topics ?? []).Select(Remember));
            after = page?.Next;
        }
        while (after is not null);

        foreach (var gone in before.Except(all.Select(t => t.Name), StringComparer.Ordinal))
        {
            Forget(gone);
        }

        Volatile.Write(ref _listedVersion, version);
        return all;
    }

    private async Task<KnownPartition?> LookUpAsync(string topic, int partition, CancellationToken ct) =>
        (await LookUpAsync(topic, ct))?.Find(partition);

    /// <summary>Keeps a topic that the metadata leader has just described.</summary>
    public KnownTopic Remember(TopicView view)
    {
        var name = KafkaNames.Of(view);
        var before = Cached(name) is { } cached && cached.View.TopicId == view.TopicId ? cached : null;
        if (before?.Partitions.Count > view.Partitions.Count)
        {
            // A later read has overtaken this one.
            return before;
        }

        var partitions = view.Partitions.Select(
            p => before?.Find(p.Partition) is { } same && same.Channel == p.Channel ? same : new(name, view.TopicId, p.Channel));
        var topic = new KnownTopic(view, [.. partitions]);
        var id = IdOf(topic);
        lock (_lock)
        {
            if (_known.TryGetValue(topic.Name, out var replaced) && IdOf(replaced) is var old && old != id)
            {
                _byId.TryRemove(old, out _);
            }

            return _known[topic.Name] = _byId[id] = topic;
        }
    }
}
