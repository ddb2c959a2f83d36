using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Restore;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>A topic as Kafka clients know it.</summary>
public sealed record CatalogTopic(string Name, Guid Id, int Partitions);

/// <summary>The existing topics of a subscription.</summary>
public sealed class SubscribedTopics
{
    private readonly Dictionary<Guid, int> _partitions;

    /// <summary>Of these distinct topics.</summary>
    public SubscribedTopics(IEnumerable<CatalogTopic> topics)
    {
        Topics = [.. topics.OrderBy(t => t.Name, StringComparer.Ordinal)];
        Hash = Subscription.HashOf(Topics);
        _partitions = Topics.ToDictionary(t => t.Id, t => t.Partitions);
    }

    /// <summary>The topics by name.</summary>
    public IReadOnlyList<CatalogTopic> Topics { get; }

    /// <summary>Changes when a topic appears, grows, or is deleted or replaced.</summary>
    public string Hash { get; }

    /// <summary>Whether one of the topics has this partition.</summary>
    public bool Contains(PartitionId partition) => partition.Index < _partitions.GetValueOrDefault(partition.TopicId);
}

/// <summary>The topics and ACLs at one moment. It caches what subscriptions resolve to, since every heartbeat asks. Thread-safe.</summary>
/// <param name="topics">The topics.</param>
/// <param name="users">The ACLs.</param>
/// <param name="previous">An earlier catalog, whose compiled patterns are reused.</param>
public sealed class TopicCatalog(IEnumerable<CatalogTopic> topics, UserDirectory users, TopicCatalog? previous = null)
{
    private const int MaxSubscriptions = 10_000;

    /// <summary>A compiled pattern takes some hundred kilobytes.</summary>
    private const int MaxPatterns = 256;

    private readonly Dictionary<string, CatalogTopic> _topics = topics.ToDictionary(t => t.Name, StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SubscribedTopics> _resolved = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (Regex? Regex, string? Problem)> _patterns =
        previous?._patterns ?? new(StringComparer.Ordinal);

    /// <summary>The topic with this Kafka name, or null.</summary>
    public CatalogTopic? Find(string name) => _topics.GetValueOrDefault(name);

    /// <summary>Those of the partitions that exist.</summary>
    public IReadOnlySet<PartitionId> IdsOf(IEnumerable<NamedPartitions> partitions) => new HashSet<PartitionId>(
        from named in partitions
        let topic = Find(named.Topic)
        from index in named.Partitions
        where index >= 0 && index < topic?.Partitions
        select new PartitionId(topic.Id, index));

    /// <summary>Why <paramref name="pattern"/> cannot be used; null if it can.</summary>
    public string? CheckPattern(string pattern) => Compiled(pattern).Problem;

    /// <summary>The topics that are named, and those that match the pattern and that its principals may describe.</summary>
    /// <param name="key">The subscription's <see cref="Subscription.Key"/>.</param>
    /// <param name="subscription">The subscription.</param>
    public SubscribedTopics Resolve(string key, Subscription subscription) => Cached(
        _resolved, MaxSubscriptions, key, _ => new(subscription.Names.Select(Find).OfType<CatalogTopic>().Union(Matches(subscription))));

    private static T Cached<T>(ConcurrentDictionary<string, T> cache, int max, string key, Func<string, T> create)
    {
        if (!cache.ContainsKey(key) && cache.Count >= max)
        {
            cache.Clear();
        }

        return cache.GetOrAdd(key, create);
    }

    private (Regex? Regex, string? Problem) Compiled(string pattern) => Cached(_patterns, MaxPatterns, pattern, TopicPattern.Compile);

    private Rights RightsOf(IReadOnlyList<string>? principals) => principals is null ? Rights.Superuser
        : principals.Any(TokenNames.IsReserved) ? users.RightsOfToken(principals)
        : new(users.Acls.Where(a => principals.Any(a.AppliesTo)));

    private IEnumerable<CatalogTopic> Matches(Subscription subscription)
    {
        if (subscription.Pattern is not { } pattern || Compiled(pattern).Regex is not { } regex)
        {
            return [];
        }

        var rights = RightsOf(subscription.Principals);
        return _topics.Values.Where(t => !RestoreRun.IsStagingName(t.Name))
            .Where(t => regex.IsMatch(t.Name) && rights.Allow(AclOperation.Describe, AclResource.Topic, t.Name));
    }
}
