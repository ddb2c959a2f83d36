using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Routing;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>
/// Which channels the partitions of a topic are. Each look into the catalogue is remembered, so that batches and reads need none; what
/// the route does not know any more is looked up again.
/// </summary>
internal sealed class TopicDirectory(Catalogue catalogue, RouteTable routes)
{
    private const string Path = "/metadata/topics";

    private readonly ConcurrentDictionary<string, KnownTopic> _known = new(StringComparer.Ordinal);
    private volatile bool _hasListed;

    /// <summary>A partition; null where it is not there.</summary>
    /// <exception cref="ApiException">The catalogue gave no answer in time.</exception>
    public ValueTask<KnownPartition?> FindAsync(string topic, int partition, CancellationToken ct) =>
        _known.TryGetValue(topic, out var known) && known.Find(partition) is { } found && routes.Find(found.Channel) is not null
            ? ValueTask.FromResult<KnownPartition?>(found)
            : new ValueTask<KnownPartition?>(LookUpAsync(topic, partition, ct));

    /// <summary>A topic as it is now; null where there is none. While the catalogue does not answer, as it was.</summary>
    /// <exception cref="ApiException">The catalogue gave no answer in time, and never did.</exception>
    public async Task<KnownTopic?> LookUpAsync(string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return null;
        }

        try
        {
            if (await catalogue.ReadAsync($"{Path}/{KafkaNames.TopicOf(name)}", QueryString.Empty, ct) is { Topic: { } view })
            {
                return Remember(view);
            }

            Forget(name);
            return null;
        }
        catch (ApiException) when (_known.ContainsKey(name))
        {
            return _known.GetValueOrDefault(name);
        }
    }

    /// <summary>All topics. While the catalogue does not answer, as they were.</summary>
    /// <exception cref="ApiException">The catalogue gave no answer in time, and never did.</exception>
    public async Task<IReadOnlyList<KnownTopic>> AllAsync(CancellationToken ct)
    {
        var all = new List<KnownTopic>();
        string? after = null;
        try
        {
            do
            {
                var page = await catalogue.ReadAsync(Path, after is null ? QueryString.Empty : QueryString.Create("after", after), ct);
                all.AddRange((page?.Topics ?? []).Select(Remember));
                after = page?.Next;
            }
            while (after is not null);
        }
        catch (ApiException) when (_hasListed)
        {
            return [.. _known.Values];
        }

        foreach (var gone in _known.Keys.Except(all.Select(t => t.Name), StringComparer.Ordinal))
        {
            Forget(gone);
        }

        _hasListed = true;
        return all;
    }

    /// <summary>The id that Kafka's clients know a topic by: the same on every cluster that mirrors it, and no other topic's.</summary>
    public Guid IdOf(KnownTopic topic)
    {
        var id = SHA256.HashData(Encoding.UTF8.GetBytes(topic.View.Origin?.ClusterId ?? routes.ClusterId ?? ""))
            .AsSpan(0, 2 * sizeof(long));
        BinaryPrimitives.WriteInt64BigEndian(id[sizeof(long)..], topic.View.Origin?.TopicId ?? topic.View.TopicId);
        return new Guid(id, bigEndian: true);
    }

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
        var settings = own == name
            ? config
            : new Dictionary<string, string>(config, StringComparer.Ordinal) { [KafkaNames.Setting] = name };
        var created = await catalogue.WriteAsync(new CreateTopic(own, partitions, copies, settings.Count > 0 ? settings : null), ct);
        return Remember(created.Topics!.Single());
    }

    /// <summary>Forgets a topic that is gone.</summary>
    public void Forget(string name) => _known.TryRemove(name, out _);

    private async Task<KnownPartition?> LookUpAsync(string topic, int partition, CancellationToken ct) =>
        (await LookUpAsync(topic, ct))?.Find(partition);

    private KnownTopic Remember(TopicView view)
    {
        var before = _known.GetValueOrDefault(KafkaNames.Of(view));
        var partitions = view.Partitions.Select(
            p => before?.Find(p.Partition) is { } same && same.Channel == p.Channel ? same : new KnownPartition(p.Channel));
        var topic = new KnownTopic(view, [.. partitions]);
        _known[topic.Name] = topic;
        return topic;
    }
}
