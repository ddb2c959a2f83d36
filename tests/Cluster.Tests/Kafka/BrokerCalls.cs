using System.Collections;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Single Kafka requests on one connection, without a client's retries.</summary>
internal static class BrokerCalls
{
    private static readonly ClientOptions Unknown = new() { Software = "test" };
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static Task<KafkaConnection> ConnectAsync(this TestCluster cluster, Region region, ClientOptions? options = null) =>
        KafkaConnection.OpenAsync(cluster.Network, cluster.Test, region.Address, options ?? Unknown);

    public static Task<KafkaConnection> ConnectAsync(this TestCluster cluster, Server gateway) =>
        KafkaConnection.OpenAsync(cluster.Network, cluster.Test, gateway.Address, Unknown);

    public static Task<KafkaConnection> ConnectByPairNameAsync(this TestCluster cluster, ClientOptions? options = null) =>
        KafkaConnection.OpenAsync(cluster.Network, cluster.Test, TrafficManager.Name, options ?? Unknown);

    /// <summary>A connection on which nothing has been sent.</summary>
    public static Task<KafkaConnection> ConnectWithoutLoginAsync(this TestCluster cluster, Region region) =>
        KafkaConnection.ConnectAsync(cluster.Network, cluster.Test, region.Address);

    public static Task<T> CallAsync<T>(this KafkaConnection broker, object request, short? version = null) =>
        broker.CallAsync<T>(request, Timeout, version);

    /// <summary>The response, or null if the broker closes the connection instead.</summary>
    public static async Task<T?> TryCallAsync<T>(this KafkaConnection broker, object request, short? version = null)
        where T : class
    {
        try
        {
            return await broker.CallAsync<T>(request, version);
        }
        catch (IOException e) when (e.InnerException is not TimeoutException)
        {
            return null;
        }
    }

    /// <summary>Starts a login with this token. Null if the broker closes the connection.</summary>
    public static async Task<SaslAuthenticateResponse?> AuthenticateAsync(this KafkaConnection broker, string mechanism, string token)
    {
        await broker.TryCallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest(mechanism));
        return await broker.TryCallAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(token)));
    }

    /// <summary>All errors in the response, at any depth, in their order.</summary>
    public static async Task<List<KafkaError>> ErrorsAsync(this KafkaConnection broker, object request, short? version = null) =>
        [.. ErrorsOf(await broker.CallAsync<object>(request, version))];

    public static Task<MetadataResponse> MetadataAsync(this KafkaConnection broker, string topic) =>
        broker.CallAsync<MetadataResponse>(new MetadataRequest([new(topic)], AllowAutoTopicCreation: false));

    /// <summary>The broker id for each partition.</summary>
    public static async Task<List<int>> LeadersAsync(this KafkaConnection broker, string topic) =>
        [.. (await broker.MetadataAsync(topic)).Topics[0].Partitions.Select(partition => partition.LeaderId)];

    public static async Task<int> CoordinatorAsync(this KafkaConnection broker, sbyte keyType) =>
        (await broker.CallAsync<FindCoordinatorResponse>(new FindCoordinatorRequest("", keyType, ["app"]))).Coordinators.Single().NodeId;

    /// <summary>Writes one message to partition 0.</summary>
    public static async Task<KafkaError> ProduceAsync(this KafkaConnection broker, string topic, string value = "v", string key = "k")
    {
        var batch = Batches.Write([new(-1, key, value)], VirtualClock.Start, producer: null, sequence: 0, isTransactional: false);
        var response = await broker.CallAsync<ProduceResponse>(new ProduceRequest(null, -1, 120_000, [new(topic, [new(0, batch)])]));
        return response.Topics[0].Partitions[0].Error;
    }

    /// <summary>Reads partitions by the topic's name.</summary>
    public static async Task<IReadOnlyList<FetchedPartition>> FetchAsync(
        this KafkaConnection broker, string topic, int partitions = 1, string rack = "", long offset = 0)
    {
        FetchPartition[] wanted = [.. Enumerable.Range(0, partitions).Select(i => new FetchPartition(i, -1, offset, -1, -1, 1_000))];
        var request = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new(topic, Guid.Empty, wanted)], [], rack);
        return (await broker.CallAsync<FetchResponse>(request, Timeout, FetchTopic.FirstVersionById - 1)).Topics[0].Partitions;
    }

    /// <summary>An offset of partition 0, by default its end.</summary>
    public static async Task<ListedOffset> ListOffsetAsync(
        this KafkaConnection broker, string topic, long timestamp = -1, int replicaId = -1, TimeSpan? timeout = null)
    {
        var request = new ListOffsetsRequest(replicaId, 0, [new(topic, [new(0, -1, timestamp)])]);
        return (await broker.CallAsync<ListOffsetsResponse>(request, timeout ?? Timeout)).Topics[0].Partitions[0];
    }

    private static KafkaError[] ErrorsOf(object? part) => part switch
    {
        KafkaError error => error == KafkaError.None ? [] : [error],
        null or string or ValueType => [],
        IEnumerable list => [.. list.Cast<object>().SelectMany(ErrorsOf)],
        _ => [.. part.GetType().GetProperties().SelectMany(property => ErrorsOf(property.GetValue(part)))],
    };
}
