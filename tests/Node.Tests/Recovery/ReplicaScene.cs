using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Node.Recovery;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Recovery;

/// <summary>One channel, its control plane, and a folder in which a follower's files stay when the follower goes.</summary>
internal sealed class ReplicaScene : IAsyncDisposable
{
    public const string Follower = "node-f";

    private readonly NodeFixture _fixture;
    private readonly TempFolder _folder = new();

    private ReplicaScene(NodeFixture fixture, TestControlPlane plane) => (_fixture, Plane) = (fixture, plane);

    public TestControlPlane Plane { get; }

    public string Channel { get; } = NodeFixture.NewChannel();

    public string Folder => _folder.Path;

    public static async Task<ReplicaScene> StartAsync(NodeFixture fixture) => new(fixture, await TestControlPlane.StartAsync(fixture));

    /// <summary>A node that leads the channel.</summary>
    public Task<TestNode> LeadAsync(long term = 1, string id = "node-1", StorageFault? fault = null, params (string, string)[] settings) => LeadAsync(Channel, term, id, fault, settings);

    public async Task<TestNode> LeadAsync(string channel, long term, string id, StorageFault? fault, params (string, string)[] settings)
    {
        Plane.Assign(id, term, channel);
        var node = fault is null
            ? await TestNode.StartAsync(_fixture, Plane, id, [.. Quick, .. settings])
            : await TestNode.StartAsync(_fixture, Plane, id, fault, [.. Quick, .. settings]);
        await node.LeadsAsync(channel, term);
        return node;
    }

    /// <summary>Gives the follower a replica of the channel.</summary>
    public void AssignFollower(ReplicaMode mode = ReplicaMode.Sync) => Plane.AssignReplicas(Follower, mode, Channel);

    /// <summary>The node that follows, on this scene's folder.</summary>
    public Task<TestNode> StartFollowerAsync(params (string, string)[] settings) =>
        TestNode.StartAsync(_fixture, Plane, Follower, [.. Quick, ("Replicas:Folder", Folder), .. settings]);

    /// <summary>The same, with one of its services replaced.</summary>
    public Task<TestNode> StartFollowerWithAsync<T>(T service)
        where T : class =>
        TestNode.StartAsync(_fixture, Plane, Follower, b => b.Services.AddSingleton(service), [.. Quick, ("Replicas:Folder", Folder)]);

    public static Uri AddressOf(TestNode node) => node.Client.BaseAddress!;

    /// <summary>The follower inside a node.</summary>
    public Follower? Inside(TestNode node) => node.Services.GetRequiredService<ReplicaTable>().Find(Channel);

    /// <summary>Waits until the follower has everything through an LSN, and follows.</summary>
    public Task FollowsAsync(TestNode follower, long lsn) => Eventually.HoldsAsync(
        async () => await follower.StatusAsync(Channel) is { Role: "replica", Following: FollowState.Following } status && status.LastLsn >= lsn,
        () => $"the follower has LSN {lsn} and follows; it is {Inside(follower)?.State} at {Inside(follower)?.Status().LastLsn}");

    public Task IsAsync(TestNode follower, FollowState state) =>
        Eventually.HoldsAsync(async () => (await follower.StatusAsync(Channel)).Following == state, () => $"the follower is {state}; it is {Inside(follower)?.State}");

    /// <summary>The log as the storage has it.</summary>
    public async Task<List<(long Lsn, long Term, uint Crc)>> StoredAsync(long fromLsn = 1)
    {
        List<(long, long, uint)> records = [];
        await foreach (var entry in _fixture.OpenStore().ReadAsync(Channel, fromLsn, long.MaxValue, CancellationToken.None))
        {
            records.Add((entry.Lsn, entry.Term, WalRecordChecksum.Of(entry.Record)));
        }

        return records;
    }

    /// <summary>What the follower's files hold.</summary>
    public async Task<List<(long Lsn, long Term, uint Crc)>> OnDiskAsync()
    {
        using var store = await ReplicaFiles.CopyAsync(Folder);
        var log = store.Log(Channel);
        List<(long, long, uint)> records = [];
        await foreach (var entry in log.ReadAsync(Math.Max(1, log.FirstLsn), long.MaxValue, CancellationToken.None))
        {
            records.Add((entry.Lsn, entry.Term, WalRecordChecksum.Of(entry.Record)));
        }

        return records;
    }

    /// <summary>The bytes of one plain record as a batch.</summary>
    public static byte[] Batch(long lsn, string text) =>
        WalBatchCodec.Encode(lsn, [new WalRecord { Type = WalRecordType.Message, TimeTick = lsn, Payload = System.Text.Encoding.UTF8.GetBytes(text) }]);

    /// <summary>Writes a record into the follower's files, behind everybody's back.</summary>
    public async Task ForgeAsync(long lsn, string text, string? channel = null)
    {
        using var store = await ReplicaFiles.OpenAsync(Folder);
        await store.Log(channel ?? Channel).AppendAsync(1, Batch(lsn, text));
    }

    public WalStore OpenStore() => _fixture.OpenStore();

    public async ValueTask DisposeAsync()
    {
        await Plane.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>Short pauses, so that tests need not wait for what they are not about.</summary>
    private static (string, string)[] Quick => [("Follow:RetryDelayMs", "10"), ("Follow:RetryMaxDelayMs", "100"), ("Follow:FeedIdleMs", "100"), ("Follow:ProgressIntervalMs", "10")];
}
