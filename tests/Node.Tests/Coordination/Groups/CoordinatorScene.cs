using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Edge.Status;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Coordination.Groups;

/// <summary>A cluster whose topics get no channels, so that they can have thousands of partitions. It records its blocks' sizes.</summary>
internal sealed class CoordinatorScene(CatalogueScene cluster) : ILogInterceptor, IAsyncDisposable
{
    public const string Group = TestProducer.Group;

    private const string Token = TestNode.ReplicationSecret;

    public CatalogueScene Cluster => cluster;

    public VirtualProcess Time { get; } = TestMachine.NewProcess();

    public LogLines Log { get; } = new();

    public ConcurrentQueue<int> Blocks { get; } = new();

    public MetadataCalls Calls { get; } = new();

    public TestProducer Client => new(() => cluster.Leader);

    public MetadataState State => Service<MetadataCopy>().State;

    public ConsumerGroup? Stored => State.Groups.GetValueOrDefault(KafkaNames.GroupOf(Group));

    public TestNode Leader => cluster.Leader;

    public Coordinator Coordinator => cluster.Leader.Coordinator();

    public IEnumerable<ServiceProblem> Problems => Service<IEnumerable<IProblemSource>>().SelectMany(s => s.Problems());

    public static async Task<CoordinatorScene> StartAsync(NodeFixture fixture, int nodes, params (string Key, string Value)[] settings)
    {
        var scene = new CoordinatorScene(await CatalogueScene.StartAsync(fixture, nodes: 0, settings));
        scene.Cluster.Plane.TopicCreations.IsDown = true;
        for (var i = 1; i <= nodes; i++)
        {
            await scene.Cluster.AddConfiguredAsync(
                $"n{i}",
                b => b.Services.AddSingleton<TimeProvider>(scene.Time).AddSingleton<ILogInterceptor>(scene)
                    .AddSingleton<ILoggerProvider>(scene.Log),
                [("Metadata:GroupDelayMs", "0"), ("Cluster:ReplicationSecret", Token), .. settings]);
        }

        await scene.Cluster.KnownByAllAsync();
        return scene;
    }

    public static string Topic(int number) => $"com.example.payments.settlement.events.v1.{number:000}";

    public static JoinGroupRequest Join(string memberId = "", byte[]? metadata = null) =>
        new(Group, 1_200_000, 1_200_000, memberId, null, "consumer", [new("range", metadata), new("cooperative-sticky", metadata)]);

    /// <summary>A commit for the first <paramref name="count"/> partitions of the topics, from outside the group.</summary>
    public static OffsetCommitRequest Commit(int count, long offset, string? metadata = null) => new(
        Group,
        -1,
        "",
        null,
        -1,
        [
            .. Enumerable.Range(0, count).Select(i => new OffsetCommitPartition(i % 1_000, offset, 0, metadata)).Chunk(1_000)
                .Select((partitions, topic) => new OffsetCommitTopic(Topic(topic), partitions)),
        ]);

    public T Service<T>()
        where T : notnull => cluster.Leader.Services.GetRequiredService<T>();

    /// <summary>Makes this cluster, "a", the primary of "b".</summary>
    public async Task MirrorToAsync(CoordinatorScene b)
    {
        b.Cluster.Plane.Replication = Standing("a", "a", cluster);
        cluster.Plane.Replication = Standing(null, "b", b.Cluster);
        await Eventually.HoldsAsync(() => b.State.Mirror is not null, "b follows a");

        static ReplicateStanding Standing(string? source, string peer, CatalogueScene at) =>
            new(1, Replicates: false) { Mirror = new(TopicFilter.All, source, [new(peer, $"{at.Plane.Address}", Token, null)]) };
    }

    public void ChangeMirroring(Func<StoredRole, StoredRole> change)
    {
        var standing = cluster.Plane.Replication!;
        cluster.Plane.Replication = standing with { Version = standing.Version + 1, Mirror = change(standing.Mirror!) };
    }

    public async Task FailOverAsync()
    {
        await cluster.LoseAsync(cluster.Leader.Id);
        await Eventually.HoldsAsync(() => Service<ChannelTable>().Find(MetadataChannel.Name) is not null, "another node coordinates");
    }

    public Task CreateTopicsAsync(int count) =>
        Coordinator.StoreAsync([.. Enumerable.Range(0, count).Select(t => new CreateTopic(Topic(t), 1_000, 1))]);

    public Task<JoinGroupResponse> JoinAsync(JoinGroupRequest join) =>
        Client.CallAsync<JoinGroupResponse>("groups/join?clientId=c&clientHost=h&version=3", join);

    public Task<SyncGroupResponse> SyncAsync(JoinGroupResponse member, params IEnumerable<SyncGroupAssignment> assignments) =>
        Client.CallAsync<SyncGroupResponse>(
            "groups/sync", new SyncGroupRequest(Group, member.Generation, member.MemberId, null, null, null, [.. assignments]));

    /// <summary>The one result that all partitions get.</summary>
    public async Task<KafkaError> CommitAsync(OffsetCommitRequest commit) =>
        (await Client.CallAsync<OffsetCommitResponse>("groups/commit", commit))
        .Topics.SelectMany(t => t.Partitions).Select(p => p.Error).Distinct().Single();

    public int CountAt(long offset) => Stored?.Offsets.Values.Sum(t => t.Values.Count(o => o.Offset == offset + 1)) ?? 0;

    public Task<string> MetricsAsync() => cluster.Leader.Client.GetStringAsync(new Uri("metrics", UriKind.Relative));

    public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        Blocks.Enqueue(call.Bytes);
        return Calls.CallAsync(call, send, ct);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
