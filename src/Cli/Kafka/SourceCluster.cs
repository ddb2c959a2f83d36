using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>An offset that a broker can be asked for.</summary>
internal enum LogPosition
{
    Start,

    /// <summary>The end for a <c>read_committed</c> consumer.</summary>
    LastStable,

    HighWatermark,
}

/// <summary>
/// A read-only client of any Kafka-compatible cluster. Calls may overlap. Each retries for 30 s, and then throws a
/// <see cref="SourceException"/> that is transient; other failures are thrown at once.
/// </summary>
internal sealed class SourceCluster : IAsyncDisposable
{
    private const int DefaultPort = 9092, TopicsPerConfigRequest = 100;
    private const sbyte TopicResource = 2;

    private readonly BrokerPool _pool;
    private readonly SourceRouter _router;
    private readonly SourceFetcher _fetcher;
    private readonly SourceGroups _groups;

    private SourceCluster(IReadOnlyList<KafkaAddress> bootstrap, ClientProperties properties)
    {
        _pool = new BrokerPool(new BrokerDialer(properties, bootstrap));
        _router = new SourceRouter(_pool, bootstrap);
        _fetcher = new SourceFetcher(_pool, _router);
        _groups = new SourceGroups(_pool, _router);
        Admin = new SourceAdmin(_pool, _router);
    }

    public SourceAdmin Admin { get; }

    /// <summary>Logs in at one of the servers. It does not retry: a first failure is most likely a mistake.</summary>
    /// <exception cref="CannotLookException">An address is invalid, or no server lets this client in.</exception>
    public static async Task<SourceCluster> ConnectAsync(string bootstrapServers, ClientProperties properties, CancellationToken ct)
    {
        var source = new SourceCluster(AddressesOf(bootstrapServers), properties);
        try
        {
            await source._router.MetadataAsync([], ct);
            return source;
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    /// <summary>Fresh metadata of these topics, or of all that the user may describe. A named topic that is missing has an error.</summary>
    public Task<MetadataResponse> MetadataAsync(IReadOnlyList<string>? topics, CancellationToken ct) =>
        _router.RetryAsync(() => _router.MetadataAsync(topics, ct), ct);

    /// <summary>The offsets of those partitions that exist.</summary>
    public Task<IReadOnlyDictionary<SourcePartition, long>> ListOffsetsAsync(
        IReadOnlyCollection<SourcePartition> partitions, LogPosition position, CancellationToken ct) =>
        _router.RetryAsync<IReadOnlyDictionary<SourcePartition, long>>(
            async () =>
            {
                var leaders = (await _router.RoutesAsync(partitions, ct)).GroupBy(route => route.Value.Leader, route => route.Key);
                var lists = await Task.WhenAll(leaders.Select(leader => ListOffsetsAsync(leader.Key, [.. leader], position, ct)));
                return lists.SelectMany(list => list).ToDictionary();
            },
            ct);

    /// <summary>
    /// Reads committed batches: about <paramref name="maxBytes"/> in all, and one larger batch for each leader at most. A partition is
    /// absent from the result while its leader moves or throttles.
    /// </summary>
    public Task<IReadOnlyList<SourceRecords>> FetchAsync(
        IReadOnlyCollection<FetchPosition> positions, int maxBytes, TimeSpan maxWait, CancellationToken ct) =>
        _router.RetryAsync(() => _fetcher.FetchAsync(positions, maxBytes, maxWait, ct), ct);

    /// <summary>The effective configs of those topics that exist.</summary>
    public async Task<IReadOnlyDictionary<string, IReadOnlyList<DescribedConfig>>> DescribeConfigsAsync(
        IReadOnlyCollection<string> topics, CancellationToken ct)
    {
        var configs = new Dictionary<string, IReadOnlyList<DescribedConfig>>(StringComparer.Ordinal);
        foreach (var chunk in topics.Chunk(TopicsPerConfigRequest))
        {
            foreach (var described in await _router.RetryAsync(() => DescribeConfigsOnceAsync(chunk, ct), ct))
            {
                configs[described.Name] = described.Configs;
            }
        }

        return configs;
    }

    /// <summary>The groups of all brokers, as far as the user may describe them.</summary>
    public Task<IReadOnlyList<ListedGroup>> ListGroupsAsync(CancellationToken ct) => _router.RetryAsync(() => _groups.ListAsync(ct), ct);

    public Task<SourceGroup> DescribeGroupAsync(string group, CancellationToken ct) =>
        _router.RetryAsync(() => _groups.DescribeAsync(group, ct), ct);

    /// <summary>
    /// A group's offsets in these partitions. It waits for offsets that a transaction has yet to commit. A request for all partitions
    /// would not: it leaves out a partition whose first offset is still in a transaction.
    /// </summary>
    public Task<IReadOnlyDictionary<SourcePartition, FetchedOffset>> GroupOffsetsAsync(
        string group, IReadOnlyCollection<SourcePartition> partitions, CancellationToken ct) =>
        _router.RetryAsync(() => _groups.OffsetsAsync(group, partitions, ct), ct);

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    /// <summary>Reads a list such as <c>a:9092, SASL_SSL://b:9093</c>.</summary>
    internal static List<KafkaAddress> AddressesOf(string servers)
    {
        var addresses = new List<KafkaAddress>();
        foreach (var server in servers.Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        {
            var text = server.Split("://", 2)[^1].TrimEnd('/');
            addresses.Add(KafkaAddress.Parse(text) ?? KafkaAddress.Parse($"{text}:{DefaultPort}") ?? throw Invalid());
        }

        return addresses.Count > 0 ? addresses : throw Invalid();

        CannotLookException Invalid() => new(
            $"The bootstrap servers are invalid: {PropertiesFile.Shown(servers)}.", "Give host:port, or several, separated by commas.");
    }

    private async Task<Dictionary<SourcePartition, long>> ListOffsetsAsync(
        KafkaAddress? leader, List<SourcePartition> partitions, LogPosition position, CancellationToken ct)
    {
        if (leader is null)
        {
            throw Failure(partitions[0], KafkaError.LeaderNotAvailable);
        }

        var time = position == LogPosition.Start ? ChannelTime.Earliest : ChannelTime.Latest;
        var topics = partitions.GroupBy(p => p.Topic, StringComparer.Ordinal)
            .Select(t => new ListOffsetsTopic(t.Key, [.. t.Select(p => new ListOffsetsPartition(p.Index, LeaderEpoch: -1, time))]));
        var request = new ListOffsetsRequest(ReplicaId: -1, (sbyte)(position == LogPosition.LastStable ? 1 : 0), [.. topics]);
        var response = await _pool.CallAsync<ListOffsetsResponse>(leader, request, ct);
        var listed = response.Topics
            .SelectMany(topic => topic.Partitions, (topic, offset) => (Topic: topic.Name, Offset: offset))
            .ToLookup(pair => new SourcePartition(pair.Topic, pair.Offset.Index), pair => pair.Offset);
        return partitions.ToDictionary(partition => partition, partition => listed[partition].FirstOrDefault() switch
        {
            { Error: KafkaError.None, Offset: >= 0 } found => found.Offset,
            { Error: not KafkaError.None } failed => throw Failure(partition, failed.Error),
            _ => throw Failure(partition, KafkaError.OffsetNotAvailable),
        });

        static SourceException Failure(SourcePartition of, KafkaError error) =>
            SourceException.Of(error, $"list the offsets of {of}", "Read");
    }

    private async Task<List<DescribedConfigs>> DescribeConfigsOnceAsync(string[] topics, CancellationToken ct)
    {
        var request = new DescribeConfigsRequest([.. topics.Select(t => new DescribeConfigsResource(TopicResource, t, null))], false);
        var response = await _router.CallAnyAsync<DescribeConfigsResponse>(request, ct);
        var existing = response.Results.Where(result => result.Error != KafkaError.UnknownTopicOrPartition).ToList();
        existing.ForEach(result => SourceException.ThrowIf(result.Error, $"give the configs of {result.Name}", "DescribeConfigs"));
        return existing;
    }
}
