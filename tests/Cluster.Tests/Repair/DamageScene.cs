using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Text;
using Baton.Kafka.Messages;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Repair;

/// <summary>Whether region <c>b</c> mirrors a scene's cluster.</summary>
public enum Mirroring
{
    None,
    Asynchronous,
    RpoZero,
}

/// <summary>A small cluster that has stored one of everything, and what its clients were told.</summary>
internal sealed class DamageScene
{
    public const string Orders = "orders", Compacted = "compacted", Paged = "paged", Late = "late", Deleted = "deleted";
    public const string Group = "readers", TransactionalGroup = "copiers", TransactionalId = "copier";
    public const string KeptUser = "kept", RemovedUser = "removed";

    private const int TransactionTimeoutMs = 600_000;

    // A page takes twelve sealed segments, and leaves the newest.
    private const int PagedSegments = 15;

    // More than lie between two incremental checkpoints.
    private const int LastCommits = 26;

    private readonly TestCluster _cluster;
    private readonly KafkaClient _client;
    private readonly AdminClient _admin;
    private Producer _producer = null!;
    private int _messages;

    private DamageScene(TestCluster cluster)
    {
        _cluster = cluster;
        _client = new KafkaClient(cluster, "before", new ClientOptions());
        _admin = new AdminClient(_client);
    }

    /// <summary>What the crash has left.</summary>
    public RegionImage Image { get; private set; } = null!;

    /// <summary>What it has left of the secondary; null without one.</summary>
    public RegionImage? SecondaryImage { get; private set; }

    public bool IsPair => _cluster.Regions.Count > 1;

    /// <summary>The <see cref="Definitions"/> at the end.</summary>
    public List<string> Defined { get; private set; } = [];

    /// <summary>A time that later commands follow in the metadata's own log, and the offset of <see cref="Group"/> then.</summary>
    public (string At, long Offset) Mark { get; private set; }

    /// <summary>By topic, the messages that a consumer must get. Each topic has one partition.</summary>
    public Dictionary<string, List<Message>> Readable { get; } = new(StringComparer.Ordinal);

    /// <summary>The values that were deleted, aborted or never committed.</summary>
    public HashSet<string> Hidden { get; } = new(StringComparer.Ordinal);

    /// <summary>By topic, the last offset that was acknowledged.</summary>
    public Dictionary<string, long> LastOffsets { get; } = new(StringComparer.Ordinal);

    /// <summary>By group, the last offset of <see cref="Orders"/> that it has committed.</summary>
    public Dictionary<string, long> Commits { get; } = new(StringComparer.Ordinal);

    public List<ProducerId> ProducerIds { get; } = [];

    public static string ChannelOf(string topic) => $"{topic}-0";

    /// <summary>Builds the scene, and runs a test in its cluster.</summary>
    public static Task RunAsync(bool hasTableJournal, Func<TestCluster, DamageScene, Task> test, Mirroring mirroring = Mirroring.None)
    {
        var plan = new ClusterPlan { Seed = Seeds.First, Nodes = 2, Gateways = 1, Settings = [$"Wal:LowLatency={hasTableJournal}"] };
        return TestCluster.RunAsync(plan with { Regions = mirroring == Mirroring.None ? 1 : 2 }, async cluster =>
        {
            var scene = new DamageScene(cluster);
            await scene.AttachAsync(mirroring);
            await scene.FillOwnLogsAsync();
            await scene.FillJournalsAsync();
            await (scene.IsPair ? cluster.Pair.UntilEqualAsync() : Task.CompletedTask);
            scene.Defined = Definitions.Of(cluster.A);
            await test(cluster, scene);
        });
    }

    /// <summary>Builds the scene, and kills every process.</summary>
    public static async Task<DamageScene> CrashAsync(bool hasTableJournal, Mirroring mirroring = Mirroring.None)
    {
        DamageScene crashed = null!;
        await RunAsync(hasTableJournal, Crash, mirroring);
        return crashed;

        Task Crash(TestCluster cluster, DamageScene scene)
        {
            scene.Image = cluster.A.Crash();
            scene.SecondaryImage = scene.IsPair ? cluster.B.Crash() : null;
            crashed = scene;
            return Task.CompletedTask;
        }
    }

    /// <summary>Runs a test in a new cluster that starts from a copy of the images, of which one is damaged.</summary>
    public Task RestartAsync(IEnumerable<StorageDamage> damages, bool wipesDisks, Func<TestCluster, Task> test, bool atSecondary = false)
    {
        var plan = _cluster.Plan with
        {
            Seed = _cluster.Plan.Seed + 1,
            Image = atSecondary ? Image : Damaged(Image, damages, wipesDisks),
            ImageOfB = atSecondary ? Damaged(SecondaryImage!, damages, wipesDisks) : SecondaryImage,
            Timeout = Image.TakenAt + TimeSpan.FromMinutes(IsPair ? 5 : 3),
        };
        return TestCluster.RunAsync(plan, async cluster =>
        {
            // Every channel gets its new leader, which opens it or fails to.
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
            await test(cluster);
        });
    }

    private static RegionImage Damaged(RegionImage image, IEnumerable<StorageDamage> damages, bool wipesDisks)
    {
        var account = new ModelAccount(image.Account.Name, TimeProvider.System);
        account.CopyFrom(image.Account);
        foreach (var damage in damages)
        {
            damage.ApplyTo(account);
        }

        var disks = wipesDisks ? new Dictionary<string, ModelReplicaDisk>(StringComparer.Ordinal) : image.Disks;
        return image with { Account = account, Disks = disks };
    }

    private async Task AttachAsync(Mirroring mirroring)
    {
        if (mirroring != Mirroring.None)
        {
            await _cluster.Pair.AttachAsync();
        }

        if (mirroring == Mirroring.RpoZero)
        {
            await _cluster.ExpectAsync("rpo 0 --yes -c a");
        }
    }

    private async Task FillOwnLogsAsync()
    {
        await CreateAsync(Orders);
        await CreateAsync(Compacted, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0.01");
        await CreateAsync(Paged);
        await _admin.CreateTopicAsync(Deleted, 1);
        await _admin.SetPasswordAsync(KeptUser, "a password");
        await _admin.SetPasswordAsync(RemovedUser, "a password");
        await NewProducerAsync();
        await _producer.SendAsync(Deleted, 0, NewMessage("key"));
        await FillPagedAsync();
        await SendAsync(Compacted, "a", "b", "a", "c");
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await SendAsync(Compacted, "b");
        await UntilAsync(Compacted, "is compacted", manifest => manifest is { Compacted: not null, FirstLsn: > 1 });

        foreach (var commits in new[] { true, false })
        {
            await SendAsync(Orders, "key", "key");
            await TransactAsync(commits);
            await CommitAsync();
            await Led(ChannelOf(Orders)).Snapshots.WriteAsync(default);
            await Led(MetadataChannel.Name).Snapshots.WriteAsync(default);
            await RollAsync(ChannelOf(Orders));
        }

        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Mark = (InWords.ExactTime(_cluster.Test.GetUtcNow()), Commits[Group]);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await SendAsync(Orders, "key");
        await CommitAsync();
        foreach (var writer in _cluster.A.Nodes.SelectMany(node => node.Service<NodeJournal>().Current?.Writers ?? []))
        {
            await writer.FlushAsync(default);
        }
    }

    private async Task FillPagedAsync()
    {
        for (var segment = 0; segment < PagedSegments; segment++)
        {
            await SendAsync(Paged, "key", "key");
            await RollAsync(ChannelOf(Paged));
        }

        // The first segment goes, so that one snapshot and its copy stand for it, and the second keeps a deleted message.
        await _admin.DeleteRecordsAsync(Partition.Of(await _client.TopicAsync(Paged)).Single(), before: 3);
        Hidden.UnionWith(Readable[Paged].Take(3).Select(message => message.Value));
        Readable[Paged].RemoveRange(0, 3);
        await UntilAsync(Paged, "is trimmed and paged", manifest => manifest is { HasPages: true, FirstLsn: > 1 });
    }

    // What follows is only in the journals of two leaders, except for the metadata up to its last change of definitions.
    private async Task FillJournalsAsync()
    {
        await SendAsync(Orders, "key");
        await CommitAsync();
        var first = _cluster.A.BusiestNode;
        first.Kill(TimeSpan.FromSeconds(5));
        await SendAsync(Orders, "key");
        await _cluster.Operator.InsistAsync("status -c a");

        await CreateAsync(Late);
        await _admin.DeleteTopicAsync((await _client.TopicAsync(Deleted)).TopicId);
        await _admin.SetPasswordAsync(RemovedUser, password: null);
        await _admin.SetPasswordAsync(KeptUser, "another password");
        await _admin.CreateAclsAsync([new Acl(KeptUser, AclResource.Topic, Orders, AclPattern.Literal, AclOperation.Read, Deny: true)]);
        await _cluster.Operator.InsistAsync($"topics alter {Orders} --config retention.ms=-1 -c a");
        await _cluster.Operator.InsistAsync($"users quota {KeptUser} --produce 5MiB -c a");
        for (var commit = 0; commit < LastCommits; commit++)
        {
            await CommitAsync();
        }

        await NewProducerAsync();
        await SendAsync(Late, "key");
        await SendAsync(Compacted, "d");
        await TransactAsync(commits: true);
        await SendAsync(Orders, "key");
        await TransactAsync(commits: null);
        await CommitAsync();
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    private async Task CreateAsync(string topic, params string[] configs)
    {
        await _admin.CreateTopicAsync(topic, 1, configs);
        _client.ForgetMetadata();
        Readable[topic] = [];
    }

    private async Task NewProducerAsync()
    {
        (_producer, var id) = await Producer.InitAsync(_client);
        ProducerIds.Add(id);
    }

    private async Task SendAsync(string topic, params string[] keys)
    {
        foreach (var key in keys)
        {
            var message = NewMessage(key);
            LastOffsets[topic] = (await _producer.SendAsync(topic, 0, message)).Offset;
            Readable[topic].RemoveAll(earlier => topic == Compacted && earlier.Key == key);
            Readable[topic].Add(message with { Offset = LastOffsets[topic] });
        }
    }

    /// <param name="commits">Null leaves it open.</param>
    private async Task TransactAsync(bool? commits)
    {
        var (producer, id) = await Producer.InitAsync(_client, TransactionalId, TransactionTimeoutMs);
        ProducerIds.Add(id);
        var transaction = new TransactionalProducer(_client, TransactionalId, producer, id);
        var message = NewMessage("key");
        await transaction.AddPartitionsAsync(new TopicPartitions(Orders, [0]));
        var offset = (await transaction.SendAsync(Orders, 0, message)).Offset;
        LastOffsets[Orders] = offset;
        await transaction.SendOffsetsAsync(new GroupMetadata(TransactionalGroup), Orders, new TxnOffsetCommitPartition(0, offset));
        if (commits is { } outcome)
        {
            await transaction.EndAsync(outcome);
        }

        if (commits == true)
        {
            Readable[Orders].Add(message with { Offset = offset });
            Commits[TransactionalGroup] = offset;
        }
        else
        {
            Hidden.Add(message.Value);
        }
    }

    private async Task CommitAsync()
    {
        var offset = Commits.GetValueOrDefault(Group) + 1;
        await _client.InsistAsync(() => new GroupMember(_client, Group, Orders).CommitAsync(0, offset));
        Commits[Group] = offset;
    }

    private Message NewMessage(string key) => new(-1, key, $"message {++_messages} ".PadRight(200, '.'));

    private Server LeaderOf(string channel) => _cluster.A.Nodes.Single(node => node.Leads(channel));

    private LedChannel Led(string channel) => LeaderOf(channel).Service<ChannelTable>().Find(channel)!;

    private Task RollAsync(string channel) =>
        LeaderOf(channel).Service<NodeJournal>().Current!.Writers.Single(writer => writer.Channel == channel).RollAsync();

    private Task UntilAsync(string topic, string what, Func<WalManifest?, bool> holds) => _cluster.EventuallyAsync(
        $"{topic} {what}", async () => holds(await _cluster.A.Nodes[0].Service<WalStore>().ReadManifestAsync(ChannelOf(topic), default)));
}
