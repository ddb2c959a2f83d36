using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A client's configuration.</summary>
internal sealed record ClientOptions
{
    /// <summary>The only region that it talks to, whatever the metadata says; null follows the metadata of all regions.</summary>
    public Region? PinnedTo { get; init; }

    /// <summary>The same for an admin tool, which its user points at the cluster that seems to be the primary.</summary>
    public Func<Region>? PointedAt { get; init; }

    /// <summary>Its <c>client.rack</c>. One that is pinned means to read that region's own copy, and so names it.</summary>
    public string Rack { get => field ?? PinnedTo?.Id ?? ""; init; }

    /// <summary>The region in which it runs. Without one, its round trips take 20 to 40 ms.</summary>
    public Region? LocatedIn { get; init; }

    /// <summary>Gateways treat some libraries specially.</summary>
    public string Software { get; init; } = "apache-kafka-java";

    public string Version { get; init; } = "2.6.1";

    /// <summary>Its only bootstrap server is <see cref="TrafficManager.Name"/>.</summary>
    public bool UsesPairName { get; init; }

    /// <summary>The only topic for which it asks; null asks for all.</summary>
    public string? Subscription { get; init; }

    /// <summary>Hears what librdkafka reports to its application: a failed connect, a timeout, or a close by the only broker.</summary>
    public Action<string>? OnConnectionError { get; init; }

    /// <summary>As kafka-go, it asks for metadata on one connection for as long as that lasts.</summary>
    public bool KeepsMetadataConnection { get; init; }

    /// <summary>Its <c>group.protocol</c> is <c>consumer</c>.</summary>
    public bool UsesConsumerProtocol { get; init; }

    /// <summary>Its <c>compression.type</c> is <c>gzip</c>.</summary>
    public bool Compresses { get; init; }

    public short Acks { get; init; } = -1;

    public string ClientId { get; init; } = "";

    public string User { get; init; } = "test";

    public string Password { get; init; } = Region.ClientSecret;

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary>A broker's error code.</summary>
internal sealed class KafkaException(KafkaError error, string? detail = null) : IOException($"{error} {detail}".TrimEnd())
{
    public KafkaError Error => error;

    /// <summary>Kafka's clients send the same request again after these.</summary>
    public bool IsRetriable => error is KafkaError.UnknownTopicOrPartition or KafkaError.LeaderNotAvailable
        or KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut or KafkaError.CoordinatorLoadInProgress
        or KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator or KafkaError.NotController or KafkaError.UnknownTopicId
        or KafkaError.ConcurrentTransactions or KafkaError.UnstableOffsetCommit or KafkaError.OperationNotAttempted
        or KafkaError.RebootstrapRequired;

    public static KafkaError FirstOf(IReadOnlyList<PartitionErrors> topics) => topics
        .SelectMany(topic => topic.Partitions.Select(partition => partition.Error))
        .FirstOrDefault(code => code is not (KafkaError.None or KafkaError.OperationNotAttempted));

    public static void ThrowIf(KafkaError error)
    {
        if (error != KafkaError.None)
        {
            throw new KafkaException(error);
        }
    }
}

/// <summary>
/// What all of Kafka's clients have in common: metadata, a connection to each broker, and retries. Real clients run on threads and on the
/// real clock, so they cannot run in virtual time.
/// </summary>
internal sealed class KafkaClient(TestCluster cluster, string name, ClientOptions options)
{
    public const sbyte GroupKey = 0, TransactionKey = 1;

    private readonly Dictionary<int, Task<KafkaConnection>> _connections = [];
    private readonly Dictionary<(sbyte, string), FoundCoordinator> _coordinators = [];
    private KafkaConnection? _bootstrap;
    private Task<MetadataResponse>? _metadata;
    private string? _lastFailure;
    private int _brokers;

    public TestCluster Cluster => cluster;

    public VirtualProcess Process { get; } = cluster.Network.Spawn($"{options.LocatedIn?.Id ?? "client"}-{name}");

    /// <summary>For its own choices, and those of its application.</summary>
    public Random Random { get; } = cluster.Streams.Next($"client {name}");

    public string Name => name;

    public ClientOptions Options => options;

    public bool UsesConsumerProtocol => options.UsesConsumerProtocol;

    public bool IsPinned => options.PinnedTo is not null;

    public TimeSpan RequestTimeout => options.RequestTimeout;

    /// <summary>How many requests it has given up without a response. Each may still arrive.</summary>
    public int LostResponses { get; private set; }

    private Region? OnlyRegion => options.PinnedTo ?? options.PointedAt?.Invoke();

    /// <summary>The cached metadata of all topics.</summary>
    public Task<MetadataResponse> MetadataAsync() =>
        _metadata is null or { IsFaulted: true } ? _metadata = FetchMetadataAsync() : _metadata;

    public void ForgetMetadata()
    {
        _metadata = _metadata is { IsCompleted: false } ? _metadata : null;
        _coordinators.Clear();
    }

    public async Task<TopicMetadata> TopicAsync(string topic)
    {
        var found = (await MetadataAsync()).Topics.FirstOrDefault(t => t.Name == topic);
        KafkaException.ThrowIf(found?.Error ?? KafkaError.UnknownTopicOrPartition);
        return found!;
    }

    public async Task<KafkaConnection> LeaderAsync(string topic, int partition)
    {
        var found = (await TopicAsync(topic)).Partitions.FirstOrDefault(p => p.Index == partition);
        KafkaException.ThrowIf(found?.Error ?? KafkaError.UnknownTopicOrPartition);
        return await BrokerAsync(found!.LeaderId);
    }

    public async Task<TResponse> CallControllerAsync<TResponse>(object request) =>
        await (await BrokerAsync((await MetadataAsync()).ControllerId)).CallAsync<TResponse>(request, RequestTimeout);

    public async Task<TResponse> CallCoordinatorAsync<TResponse>(sbyte keyType, string key, object request, TimeSpan wait = default)
    {
        if (!_coordinators.TryGetValue((keyType, key), out var coordinator))
        {
            var found = await CallAnyAsync<FindCoordinatorResponse>(new FindCoordinatorRequest(key, keyType, [key]));
            KafkaException.ThrowIf(found.Coordinators[0].Error);
            coordinator = _coordinators[(keyType, key)] = found.Coordinators[0];
        }

        // As in Kafka's clients, a coordinator has a connection of its own.
        var connection = await ConnectionAsync(int.MaxValue - coordinator.NodeId, coordinator.Host);
        return await connection.CallAsync<TResponse>(request, RequestTimeout + wait);
    }

    /// <summary>Repeats <paramref name="attempt"/> after every retriable failure. It is the caller that has a deadline.</summary>
    /// <exception cref="KafkaException">An error that is not retriable.</exception>
    public async Task<T> RetryAsync<T>(Func<Task<T>> attempt)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                return await attempt();
            }
            catch (IOException e) when (e is not KafkaException { IsRetriable: false })
            {
                await BackOffAsync(e, failures);
            }
        }
    }

    /// <summary>The same for a response that is only an error code.</summary>
    public Task InsistAsync(Func<Task<KafkaError>> attempt) => RetryAsync(async () =>
    {
        KafkaException.ThrowIf(await attempt());
        return true;
    });

    /// <summary>Waits, and has the next attempt ask for metadata.</summary>
    public async Task BackOffAsync(Exception failure, int failures)
    {
        LostResponses += failure is KafkaException ? 0 : 1;
        if (failure is not KafkaException && failure.InnerException is not IOException)
        {
            options.OnConnectionError?.Invoke(failure.Message);
        }

        if (failure.Message != _lastFailure || failures == 0)
        {
            cluster.Log.Write(name, _lastFailure = failure.Message);
        }

        await Process.SleepAsync(TimeSpan.FromMilliseconds(Math.Min(100 << Math.Min(failures, 5), 2_000)));

        // A secondary that cannot reach its primary keeps naming itself on a connection that has not written.
        if (failures > 1 && failure is KafkaException { Error: KafkaError.NotLeaderOrFollower } && !options.KeepsMetadataConnection)
        {
            _bootstrap = null;
        }

        ForgetMetadata();
    }

    public async Task<KafkaConnection> BrokerAsync(int id)
    {
        if (OnlyRegion is { } region)
        {
            return await ConnectionAsync(0, region.Address);
        }

        var broker = (await MetadataAsync()).Brokers.FirstOrDefault(b => b.NodeId == id);
        return await ConnectionAsync(id, broker?.Host ?? throw new KafkaException(KafkaError.LeaderNotAvailable));
    }

    private async Task<KafkaConnection> ConnectionAsync(int id, string host)
    {
        if (_connections.GetValueOrDefault(id) is { IsFaulted: false } opening && await opening is { IsClosed: false } open)
        {
            if (string.Equals(open.Host, host, StringComparison.OrdinalIgnoreCase))
            {
                return open;
            }

            open.Dispose();
        }

        var opened = await (_connections[id] = KafkaConnection.OpenAsync(cluster.Network, Process, host, options));
        if (options.OnConnectionError is { } report)
        {
            cluster.Clock.Watch(ReportCloseAsync(opened, report));
        }

        return opened;
    }

    private async Task ReportCloseAsync(KafkaConnection connection, Action<string> report)
    {
        await connection.Closed;
        if (_brokers <= 1)
        {
            report($"its only broker, {connection.Host}, closed the connection");
        }
    }

    private async Task<MetadataResponse> FetchMetadataAsync()
    {
        var request = new MetadataRequest(options.Subscription is { } topic ? [new(topic)] : null, AllowAutoTopicCreation: false);
        var response = await CallAnyAsync<MetadataResponse>(request);
        KafkaException.ThrowIf(response.Error);
        _brokers = response.Brokers.Count;
        return response;
    }

    // Clients ask any broker that they know. This one mostly asks the same again.
    private async Task<TResponse> CallAnyAsync<TResponse>(object request)
    {
        var connection = _bootstrap;
        if (connection is not { IsClosed: false } || (!options.KeepsMetadataConnection && Random.Next(4) == 0))
        {
            var region = OnlyRegion ?? cluster.Regions[Random.Next(cluster.Regions.Count)];
            var (id, host) = options.UsesPairName ? (-1, TrafficManager.Name) : (-1 - region.Id[0], region.Address);
            connection = _bootstrap = await ConnectionAsync(id, host);
        }

        return await connection.CallAsync<TResponse>(request, RequestTimeout);
    }
}
