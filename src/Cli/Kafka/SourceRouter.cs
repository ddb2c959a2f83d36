using System.Collections.Concurrent;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>Where a partition is read. It has no leader during an election, and no route at all if it does not exist.</summary>
internal sealed record PartitionRoute(Guid TopicId, KafkaAddress? Leader);

/// <summary>Knows which broker leads a partition or coordinates a group, until a failure puts that in doubt.</summary>
internal sealed class SourceRouter(BrokerPool pool, IReadOnlyList<KafkaAddress> bootstrap)
{
    private const int MaxCoordinators = 10_000;

    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(30);
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 100, MaxMs: 2_000);

    private readonly ConcurrentDictionary<string, Dictionary<int, PartitionRoute>> _topics = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, KafkaAddress> _coordinators = new(StringComparer.Ordinal);
    private volatile KafkaAddress[] _brokers = [];
    private volatile KafkaAddress _lastResponder = bootstrap[0];

    /// <summary>Repeats <paramref name="attempt"/> with fresh routes while it fails transiently, for 30 s.</summary>
    public async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken ct)
    {
        var startedAt = Machine.Time.GetTimestamp();
        for (var retry = 0; ; retry++)
        {
            try
            {
                return await attempt();
            }
            catch (SourceException e) when (e.IsTransient)
            {
                Forget();
                if (Machine.Time.GetElapsedTime(startedAt) >= RetryFor)
                {
                    throw;
                }
            }

            await Task.Delay(Backoff.Step(retry), Machine.Time, ct);
        }
    }

    public void Forget()
    {
        _topics.Clear();
        _coordinators.Clear();
    }

    /// <summary>Asks one broker after another until one responds.</summary>
    public async Task<TResponse> CallAnyAsync<TResponse>(object request, CancellationToken ct)
    {
        SourceException? first = null;
        foreach (var address in bootstrap.Prepend(_lastResponder).Concat(_brokers).Distinct())
        {
            try
            {
                var response = await pool.CallAsync<TResponse>(address, request, ct);
                _lastResponder = address;
                return response;
            }
            catch (SourceException e) when (e.IsTransient)
            {
                first ??= e;
            }
        }

        throw first!;
    }

    public async Task<MetadataResponse> MetadataAsync(IEnumerable<string>? topics, CancellationToken ct) =>
        (await RefreshAsync(topics, ct)).Metadata;

    /// <summary>The routes of those partitions that exist. Only fresh metadata says that one does not.</summary>
    public async Task<Dictionary<SourcePartition, PartitionRoute>> RoutesAsync(
        IEnumerable<SourcePartition> partitions, CancellationToken ct)
    {
        var routes = new Dictionary<SourcePartition, PartitionRoute>();
        var unknown = partitions.Where(partition => !TryRoute(partition, _topics)).ToList();
        if (unknown.Count > 0)
        {
            var (_, fresh) = await RefreshAsync(unknown.Select(partition => partition.Topic), ct);
            unknown.ForEach(partition => TryRoute(partition, fresh));
        }

        return routes;

        bool TryRoute(SourcePartition partition, IReadOnlyDictionary<string, Dictionary<int, PartitionRoute>> topics)
        {
            if (topics.GetValueOrDefault(partition.Topic)?.GetValueOrDefault(partition.Index) is not { } route)
            {
                return false;
            }

            routes[partition] = route;
            return true;
        }
    }

    public async Task<KafkaAddress> CoordinatorAsync(string group, CancellationToken ct)
    {
        if (_coordinators.TryGetValue(group, out var known))
        {
            return known;
        }

        var found = await CallAnyAsync<FindCoordinatorResponse>(new FindCoordinatorRequest(group, KeyType: 0, []), ct);
        SourceException.ThrowIf(found.Error, $"find the coordinator of the group {group}");
        if (_coordinators.Count >= MaxCoordinators)
        {
            _coordinators.Clear();
        }

        return _coordinators[group] = new KafkaAddress(found.Host, found.Port);
    }

    private async Task<(MetadataResponse Metadata, Dictionary<string, Dictionary<int, PartitionRoute>> Routes)> RefreshAsync(
        IEnumerable<string>? topics, CancellationToken ct)
    {
        var named = topics?.Distinct(StringComparer.Ordinal).Select(name => new MetadataRequestTopic(name)).ToList();
        var metadata = await CallAnyAsync<MetadataResponse>(new MetadataRequest(named, AllowAutoTopicCreation: false), ct);

        // A broker that has just started knows no brokers yet, and no topics.
        if (metadata.Brokers.Count == 0)
        {
            throw SourceException.Of(KafkaError.BrokerNotAvailable, "list its brokers");
        }

        // Another of the addresses may be the primary's, and an import must not alternate between the two.
        if (bootstrap.Count > 1 && metadata.Brokers is [{ Rack: CopyReaders.Rack } copy])
        {
            throw new SourceException(
                $"{SourceException.Name(new KafkaAddress(copy.Host, copy.Port))} is a read-only copy, which gets no new records.",
                "Give only that address to import the copy, or leave it out to import its primary.");
        }

        // An old broker was asked for all topics.
        if (named is not null)
        {
            var all = metadata.Topics.ToLookup(topic => topic.Name, StringComparer.Ordinal);
            metadata = metadata with { Topics = [.. named.Select(topic => all[topic.Name].FirstOrDefault() ?? Missing(topic.Name))] };
        }

        var brokers = metadata.Brokers.DistinctBy(b => b.NodeId).ToDictionary(b => b.NodeId, b => new KafkaAddress(b.Host, b.Port));
        _brokers = [.. brokers.Values];
        var routes = new Dictionary<string, Dictionary<int, PartitionRoute>>(StringComparer.Ordinal);
        foreach (var topic in metadata.Topics)
        {
            var name = topic.Name ?? "";
            if (topic.Error is KafkaError.UnknownTopicOrPartition or KafkaError.InvalidTopicException)
            {
                _topics.TryRemove(name, out _);
                continue;
            }

            SourceException.ThrowIf(topic.Error, $"describe the topic {name}", "Read");
            _topics[name] = routes[name] = topic.Partitions
                .DistinctBy(p => p.Index)
                .ToDictionary(p => p.Index, p => new PartitionRoute(topic.TopicId, brokers.GetValueOrDefault(p.LeaderId)));
        }

        return (metadata, routes);

        static TopicMetadata Missing(string? name) => new(KafkaError.UnknownTopicOrPartition, name, Guid.Empty, IsInternal: false, []);
    }
}
