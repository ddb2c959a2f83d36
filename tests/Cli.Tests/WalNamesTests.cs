using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Deployment.Secrets;
using Baton.DevHost.Clusters;

namespace Baton.Cli.Tests;

/// <summary>How <c>baton wal</c> finds its account and its partitions.</summary>
public sealed class WalNamesTests(ModelAccounts storage) : IClassFixture<ModelAccounts>, IDisposable
{
    private static readonly string First = PartitionChannels.NameOf(KafkaNames.TopicOf("Orders"), 0, 1);
    private static readonly string Second = PartitionChannels.NameOf(KafkaNames.TopicOf("Orders"), 0, 2);

    private readonly string _account = storage.NewAccount();
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-wal-").FullName;

    private BatonProgram Program => new(_account);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Gate)]
    public async Task A_Kafka_name_means_the_topic_that_has_it_now()
    {
        await RecreateOrdersAsync();

        var verified = await Program.RunAsync("wal", "verify");
        var dumped = await Program.RunAsync("wal", "dump", "Orders-0");
        var mistyped = await Program.RunAsync("wal", "history", "Orders");

        Assert.Equal((0, ""), (verified.ExitCode, verified.Error));
        Assert.Contains("│ Orders-0  │", verified.Output, StringComparison.Ordinal);
        Assert.Contains("│ Orders-0 (deleted) │", verified.Output, StringComparison.Ordinal);
        Assert.Contains($"│ {Second} │", verified.Output, StringComparison.Ordinal);
        Assert.Equal(3, dumped.Lines.Length);
        Assert.Equal(2, (await Program.RunAsync("wal", "dump", First)).Lines.Length);
        Assert.Equal(2, mistyped.ExitCode);
        Assert.Contains("Did you mean 'Orders-0'?", mistyped.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_damaged_metadata_every_log_is_verified_and_no_name_is_guessed()
    {
        await (await RecreateOrdersAsync()).DamageAsync(2);

        var verified = await Program.RunAsync("wal", "verify");
        var dumped = await Program.RunAsync("wal", "dump", "Orders-0");

        Assert.Equal((1, 2), (verified.ExitCode, dumped.ExitCode));
        Assert.Contains("shown by their stored names", verified.Error, StringComparison.Ordinal);
        Assert.Contains(Second, verified.Output, StringComparison.Ordinal);
        Assert.Contains("Give a stored name", dumped.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_names_come_from_the_metadata_snapshot_without_the_log_before_it()
    {
        var metadata = await RecreateOrdersAsync();
        var state = metadata.Records.Aggregate(MetadataState.Empty, (before, record) => before.Apply(before.LastLsn + 1, record));
        var content = JsonSerializer.SerializeToUtf8Bytes(new { version = 1, metadata = MetadataSnapshot.Encode(state) });
        await metadata.SnapshotAsync(term: 2, state.LastLsn, content);
        await metadata.DamageAsync(2);

        var dumped = await Program.RunAsync("wal", "dump", "Orders-0");

        Assert.Equal((0, "", 3), (dumped.ExitCode, dumped.Error, dumped.Lines.Length));
    }

    [Fact]
    public async Task A_connected_local_cluster_is_read_at_its_present_address_and_a_stopped_one_is_reported()
    {
        await WrittenLog.CreateAsync(_account, "a-ch0", inSealed: 1, inOpen: 1);
        var user = new Operator(_folder);
        var secretsFile = new DataFolder(_folder).SecretsFile("a");
        var addresses = Path.Combine(_folder, "last-run", "addresses-a.json");
        var nowhere = ClosedPort.Address;
        var endpoint = new Uri(_account.Split(';').Single(p => p.StartsWith("BlobEndpoint=", StringComparison.Ordinal)).Split('=')[1]);
        Directory.CreateDirectory(Path.Combine(_folder, "azurite"));
        Write(secretsFile, new { functionKey = "key" });
        Write(user.Configuration, new { current = "a", clusters = new { a = new { controlPlane = nowhere, secretsFile } } });

        var stopped = await user.RunAsync("wal", "verify");
        Write(addresses, new RunningCluster(_account, nowhere));
        var killed = await user.RunAsync("wal", "verify");
        Write(addresses, new RunningCluster(_account, endpoint));
        var running = await user.RunAsync("wal", "verify");

        Assert.Equal((2, 2, 0), (stopped.ExitCode, killed.ExitCode, running.ExitCode));
        Every.Item([stopped, killed], run => Assert.Contains($"baton local --data {_folder}", run.Error, StringComparison.Ordinal));
        Assert.Contains("a-ch0", running.Output, StringComparison.Ordinal);
    }

    private static void Write<T>(string file, T content) =>
        OwnerOnlyFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(content, BatonJson.Options));

    private async Task<WrittenLog> RecreateOrdersAsync()
    {
        var create = KafkaNames.Meant(new CreateTopic("Orders", Partitions: 1, ReplicationFactor: 1));
        var topic = KafkaNames.TopicOf("Orders");
        MetadataCommand[] commands =
            [create, new AssignPartition(topic, 0, First, ["n1"], "n1", 1), new SoftDeleteTopic(topic, "a"), create];
        var metadata = new WrittenLog(_account, MetadataChannel.Name);
        await metadata.WriteAsync(1, [.. commands.Select(c => WrittenLog.Message("key", "") with { Payload = MetadataCodec.Encode(c) })]);
        await WrittenLog.CreateAsync(_account, First, inSealed: 1, inOpen: 1);
        await WrittenLog.CreateAsync(_account, Second, inSealed: 2, inOpen: 1);
        return metadata;
    }
}
