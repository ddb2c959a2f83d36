using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Chaos.Partitions;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A compacted topic of a Kafka client through a failover, the fill of a new secondary, a promotion and a failback.</summary>
[Collection(nameof(RunsAlone))]
public sealed class CompactedTopicTests : IDisposable
{
    private static readonly Dictionary<string, string> Eager = new(StringComparer.Ordinal)
    {
        ["cleanup.policy"] = "compact",
        ["segment.ms"] = "1",
        ["min.cleanable.dirty.ratio"] = "0",
        ["delete.retention.ms"] = "0",
    };

    private const string Topic = "table";
    private const string Channel = "table-0";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-compacted-").FullName;
    private readonly Dictionary<string, string> _live = new(StringComparer.Ordinal);
    private readonly Random _random = new(40);
    private long _lastOffset;

    [Fact, Tier(Tier.Nightly)]
    public async Task Every_cluster_and_leader_gives_the_last_value_of_each_key_at_its_offset()
    {
        await using var clusters = await TwoClusters.StartAsync(_folder, Options, default);
        var (a, b) = (clusters.A, clusters.B);
        await a.RunAsync(new CreateTopic(Topic, 1, 2, Eager));
        await ProduceAsync(a, "secret");
        await ProduceAsync(a, "first");
        await AssertCompactedAsync(a);
        await MirrorClient.UntilAsync("the replica has erased the old values", () => Task.FromResult(!ReplicasHave("secret")));
        await Topics.InSyncAsync(a, [Channel], 1, TwoClusters.Patience, default);

        var leader = a.NodeIndex((await a.TopicsAsync()).Single().Partitions[0].Leader!);
        await a.KillNodeAsync(leader);
        await ProduceAsync(a, "second");
        await AssertCompactedAsync(a);
        await a.StartNodeAsync(leader, default);
        await Topics.InSyncAsync(a, [Channel], 1, TwoClusters.Patience, default);

        await Mirroring.AttachAsync(a, b, default);
        await Mirroring.EqualAsync(a, default);
        await AssertCompactedAsync(b);

        await Task.WhenAll(b.KillNodeAsync(0), b.KillNodeAsync(1));
        await a.AppendAsync(Channel, "lost");
        await a.KillEverythingAsync();
        await Task.WhenAll(b.StartNodeAsync(0, default), b.StartNodeAsync(1, default));
        await TwoClusters.AppliedAsync(b, TwoClusters.ForceUpdate(b), default);
        await ProduceAsync(b, "third");
        await AssertCompactedAsync(b);
        await Mirroring.RestartAsync(a, default);

        // The old primary has values whose tombstones came and went while it was away.
        await Mirroring.AttachAsync(b, a, default);
        await Mirroring.EqualAsync(b, default);
        await AssertCompactedAsync(a);
        Assert.Equal("lost", await a.SalvageAsync(Topic));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Waits until the storage account has no uncompacted record below an LSN.</summary>
    private static Task ErasedAsync(LocalCluster cluster, string channel, long belowLsn)
    {
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
        var logs = new WalVerifier(storage, new WalOptions(), TimeProvider.System);
        return MirrorClient.UntilAsync(
            $"{cluster.ClusterId} has erased {channel} below LSN {belowLsn}",
            async () => (await logs.ReadManifestAsync(channel, default))?.FirstLsn >= belowLsn);
    }

    private static LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 2,
        Channels = 1,
        KafkaPort = 0,
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Node__CleanupIntervalMs"] = "500" },
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Failover__HeartbeatTimeoutMs"] = "15000" },
        StartTimeout = TwoClusters.Patience,
    };

    private static List<string> Consume(LocalCluster cluster)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = cluster.Kafka.ToString(),
            ClientId = CopyReaders.ClientId,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
        };
        using var consumer = new ConsumerBuilder<string, string?>(config).Build();
        consumer.Assign(new TopicPartitionOffset(Topic, 0, Offset.Beginning));
        var read = new List<string>();
        while (consumer.Consume(TwoClusters.Patience) is { IsPartitionEOF: false } got)
        {
            read.Add($"{got.Offset.Value}:{got.Message.Key}={got.Message.Value}");
        }

        return read;
    }

    private bool ReplicasHave(string text)
    {
        try
        {
            return Directory.EnumerateFiles(_folder, "*.blocks", SearchOption.AllDirectories)
                .Any(file => Read(file).Contains(text, StringComparison.Ordinal));
        }
        catch (FileNotFoundException)
        {
            // It is being erased: look again.
            return true;
        }

        // A node has it open for writing.
        static string Read(string file)
        {
            using var reader = new StreamReader(File.Open(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return reader.ReadToEnd();
        }
    }

    /// <summary>Updates and tombstones in every codec, and at last one record, since the last is never removed.</summary>
    private async Task ProduceAsync(LocalCluster cluster, string mark)
    {
        foreach (var codec in Enum.GetValues<CompressionType>())
        {
            var config = new ProducerConfig
            {
                BootstrapServers = cluster.Kafka.ToString(),
                CompressionType = codec,
                EnableIdempotence = true,
            };
            using var producer = new ProducerBuilder<string, string?>(config).Build();
            var messages = Enumerable.Range(0, 60)
                .Select(i => (Key: $"{codec}{i % 20}", Value: _random.Next(5) == 0 ? null : $"{mark} {mark} {mark} {i}"))
                .Append((Key: "end", Value: mark));
            var sent = messages.Select(m => producer.ProduceAsync(Topic, new Message<string, string?> { Key = m.Key, Value = m.Value }));
            foreach (var result in await Task.WhenAll(sent))
            {
                _live.Remove(result.Key);
                _lastOffset = result.Offset;
                if (result.Value is not null)
                {
                    _live[result.Key] = $"{result.Offset.Value}:{result.Key}={result.Value}";
                }
            }
        }
    }

    private async Task AssertCompactedAsync(LocalCluster cluster)
    {
        await ErasedAsync(cluster, await cluster.ChannelAsync(Topic), _lastOffset + 2);
        var expected = string.Join('\n', _live.Values.Order(StringComparer.Ordinal));
        await ClusterClient.UntilAsync(
            $"{cluster.ClusterId} has the live keys alone",
            async () => string.Join('\n', (await Task.Run(() => Consume(cluster))).Order(StringComparer.Ordinal)) is var read
                && read == expected ? null : $"{read}\nis not\n{expected}",
            TwoClusters.Patience,
            default);
    }
}
