using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>
/// What the applications of released data ask of one cluster. Each Kafka request has a new connection, and is retried as clients do.
/// </summary>
internal static class ApplicationCalls
{
    private const int MaxFetchBytes = 16 * 1024 * 1024;
    private const int ChecksumAt = 17;

    /// <summary>franz-go, whose first batch on a connection a gateway does not suspect of having overtaken another.</summary>
    private static readonly ClientOptions Client = new() { Software = "kgo" };

    /// <summary>The first response without a retriable error.</summary>
    public static async Task<T> TryRequestAsync<T>(
        this RegionClient region, object request, Func<T, KafkaError> errorOf, string? user = null, short? version = null)
        where T : class
    {
        var options = user is null ? Client : Client with { User = user, Password = PasswordOf(user) };
        T? response = null;
        await region.Cluster.EventuallyAsync($"{region} serves {request}", async () =>
        {
            using var broker = await region.Cluster.ConnectAsync(region.Region, options);
            response = await broker.TryCallAsync<T>(request, version);
            return response is not null && !new KafkaException(errorOf(response)).IsRetriable;
        });
        return response!;
    }

    /// <summary>The same, for a request that must succeed.</summary>
    public static async Task<T> RequestAsync<T>(
        this RegionClient region, object request, Func<T, KafkaError> errorOf, string? user = null, short? version = null)
        where T : class
    {
        var response = await region.TryRequestAsync(request, errorOf, user, version);
        Assert.True(errorOf(response) == KafkaError.None, $"{region} responded with {errorOf(response)} to {request}.");
        return response;
    }

    /// <summary>All records of a partition.</summary>
    public static async Task<List<KafkaRecord>> ConsumeAsync(
        this RegionClient region, string partition, bool isCommitted = true, string? user = null)
    {
        var (topic, index) = Split(partition);
        var records = new List<KafkaRecord>();
        var position = await region.OffsetAtAsync(partition, timestamp: -2);
        while (true)
        {
            FetchTopic[] topics = [new(topic, Guid.Empty, [new(index, -1, position, -1, -1, MaxFetchBytes)])];
            var request = new FetchRequest(-1, 100, 1, MaxFetchBytes, (sbyte)(isCommitted ? 1 : 0), 0, -1, topics, [], region.Id);
            var response = await region.RequestAsync<FetchResponse>(
                request, r => r.Topics[0].Partitions[0].Error, user, RecordCalls.FetchByName);
            var fetched = response.Topics[0].Partitions[0];
            if (fetched.Records.IsEmpty && position >= (isCommitted ? fetched.LastStableOffset : fetched.HighWatermark))
            {
                return records;
            }

            var visible = Batches.ReadCommitted(fetched, ref position).Select(message => message.Offset);
            var batches = RecordCalls.BatchesOf(fetched);
            Assert.DoesNotContain(batches, batch => !HasValidChecksum(batch.Bytes.Span));
            var all = batches.SelectMany(batch => batch.Records(MaxFetchBytes));
            records.AddRange(all.IntersectBy(visible, record => record.Offset).Select(RecordOf));
        }
    }

    /// <summary>The records whose values do not begin with <see cref="ReleasedClusters.New"/>.</summary>
    public static async Task<List<KafkaRecord>> ConsumeOldAsync(this RegionClient region, string partition, bool isCommitted = true) =>
        (await region.ConsumeAsync(partition, isCommitted))
        .FindAll(record => record.Value?.StartsWith(ReleasedClusters.New, StringComparison.Ordinal) != true);

    /// <summary>The offset that ListOffsets gives for a timestamp.</summary>
    public static async Task<long> OffsetAtAsync(this RegionClient region, string partition, long timestamp)
    {
        var (topic, index) = Split(partition);
        var request = new ListOffsetsRequest(-1, 0, [new(topic, [new(index, -1, timestamp)])]);
        var response = await region.RequestAsync<ListOffsetsResponse>(request, r => r.Topics[0].Partitions[0].Error);
        return response.Topics[0].Partitions[0].Offset;
    }

    /// <summary>A batch with the present time.</summary>
    public static byte[] BatchOf(this RegionClient region, ProducerId? producer, int sequence, params string[] values)
    {
        var now = region.Cluster.Clock.Now.ToUnixTimeMilliseconds();
        var records = values.Select(
            (value, index) => new Baton.Kafka.Records.KafkaRecord(index, now, null, Encoding.UTF8.GetBytes(value), []));
        return Batches.Write([.. records], producer, sequence, isTransactional: false);
    }

    public static async Task<ProducedPartition> TryProduceAsync(
        this RegionClient region, string partition, byte[] batch, string? user = null)
    {
        var (topic, index) = Split(partition);
        var request = RecordCalls.ProduceOf(batch, index, topic);
        return (await region.TryRequestAsync<ProduceResponse>(request, r => r.Topics[0].Partitions[0].Error, user)).Topics[0].Partitions[0];
    }

    /// <summary>Returns the batch's first offset.</summary>
    public static async Task<long> ProduceAsync(this RegionClient region, string partition, byte[] batch, string? user = null)
    {
        var produced = await region.TryProduceAsync(partition, batch, user);
        Assert.Equal(KafkaError.None, produced.Error);
        return produced.BaseOffset;
    }

    /// <summary>Writes one message without a producer id, and returns its offset.</summary>
    public static Task<long> ProduceAsync(
        this RegionClient region, string partition, string value = ReleasedClusters.New, string? user = null) =>
        region.ProduceAsync(partition, region.BatchOf(producer: null, sequence: -1, value), user);

    public static async Task AssertDeniedAsync(this RegionClient region, string partition, string user)
    {
        var produced = await region.TryProduceAsync(partition, region.BatchOf(producer: null, sequence: -1, "denied"), user);
        Assert.Equal(KafkaError.TopicAuthorizationFailed, produced.Error);
    }

    /// <summary>A group's committed offset, once no transaction has a pending one.</summary>
    public static async Task<long> CommittedAsync(this RegionClient region, string group, string partition, string? user = null)
    {
        var (topic, index) = Split(partition);
        var request = new OffsetFetchRequest("", null, [new(group, [new(topic, [index])])], RequireStable: true);
        var response = await region.RequestAsync<OffsetFetchResponse>(
            request, r => r.Groups[0].Error == KafkaError.None ? r.Groups[0].Topics[0].Partitions[0].Error : r.Groups[0].Error, user);
        return response.Groups[0].Topics[0].Partitions[0].Offset;
    }

    /// <summary>The value that a group reads next.</summary>
    public static async Task<string?> NextOfAsync(this RegionClient region, string group, string partition, string? user = null)
    {
        var offset = await region.CommittedAsync(group, partition, user);
        Assert.InRange(offset, 0, long.MaxValue);
        return (await region.ConsumeAsync(partition, user: user)).First(record => record.Offset >= offset).Value;
    }

    /// <summary>Begins a new epoch of a transactional id, and commits one message in each of the partitions.</summary>
    public static async Task TransactAsync(this RegionClient region, string id, string topic, params int[] partitions)
    {
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(region.Cluster, id, new() { PinnedTo = region.Region }), id);
        await producer.AddPartitionsAsync(new TopicPartitions(topic, partitions));
        await Task.WhenAll(partitions.Select(index => producer.SendAsync(topic, index, new Message(-1, "key", ReleasedClusters.New))));
        await producer.EndAsync(commits: true);
        await region.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
    }

    public static string PasswordOf(string user) => $"password-of-{user}";

    private static (string Topic, int Index) Split(string partition)
    {
        var dash = partition.LastIndexOf('-');
        return (partition[..dash], int.Parse(partition.AsSpan(dash + 1), CultureInfo.InvariantCulture));
    }

    private static bool HasValidChecksum(ReadOnlySpan<byte> batch) =>
        BinaryPrimitives.ReadUInt32BigEndian(batch[ChecksumAt..]) == Crc32C.Compute(batch[(ChecksumAt + sizeof(uint))..]);

    private static KafkaRecord RecordOf(Baton.Kafka.Records.KafkaRecord record)
    {
        var headers = string.Join(',', record.Headers.Select(header => $"{header.Key}={TextOf(header.Value)}"));
        return new(record.Offset, record.Timestamp, TextOf(record.Key), TextOf(record.Value), headers);
    }

    private static string? TextOf(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Encoding.UTF8.GetString(present.Span) : null;
}
