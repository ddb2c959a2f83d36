using Baton.Core.Cluster;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Settings;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Baton.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Channels;

/// <summary>Logs that are read before anybody is told to open them.</summary>
public sealed class LogsAheadTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private readonly string _mine = NodeFixture.NewChannel();
    private readonly string _others = NodeFixture.NewChannel();
    private readonly ObservedTime _timers = new();

    [Fact]
    public async Task When_a_leader_is_lost_a_node_reads_the_logs_that_it_will_lead_itself()
    {
        var store = await WriteAsync(_mine, _others);
        var ahead = LogsAhead(store);

        ahead.LeaderLost(_others);

        Assert.Null(await ahead.TakeAsync(_others));
        var read = await ahead.TakeAsync(_mine);
        Assert.Equal((1, 1), (read!.Read.LastLsn, read.Recovery.Machine.LastLsn));
        Assert.Null(await ahead.TakeAsync(_mine));
    }

    [Fact]
    public async Task What_came_into_the_log_since_is_read_by_the_opening()
    {
        var store = await WriteAsync(_mine);
        var ahead = LogsAhead(store);
        ahead.Read(_mine);
        var read = await ahead.TakeAsync(_mine);
        await using (var late = await store.OpenAsync(_mine, 2, "late", null, CancellationToken.None))
        {
            await AppendAsync(late);
        }

        await using var opened = await store.OpenAsync(_mine, 3, "next", read!.Recovery.Replay, read.Read, CancellationToken.None);

        Assert.Equal((2, 2, 2), (opened.LastDurableLsn, read.Recovery.Machine.LastLsn, read.Recovery.Records));
    }

    [Fact]
    public async Task No_more_than_a_few_are_held_and_those_that_nobody_takes_are_forgotten()
    {
        var ahead = LogsAhead(await WriteAsync());
        for (var i = 0; i <= Baton.Node.Channels.LogsAhead.Most; i++)
        {
            ahead.Read(NodeFixture.NewChannel());
        }

        Assert.Equal(Baton.Node.Channels.LogsAhead.Most, ahead.Held);
        while (_timers.AdvanceToNextTimer())
        {
        }

        await Eventually.HoldsAsync(() => ahead.Held == 0, "they are forgotten");
    }

    [Theory]
    [InlineData(LeaderPolicy.PreferCoordinator, false)]
    [InlineData(LeaderPolicy.Spread, true)]
    public async Task Who_leads_next_is_worked_out_by_the_cluster_s_own_policy(LeaderPolicy policy, bool isRead)
    {
        // Both others have a copy, and node-3 leads all the rest.
        var ahead = LogsAhead(await WriteAsync(_mine), change: state => state with
        {
            Channels = new Dictionary<string, ChannelState>
            {
                [_mine] = state.Channels[_mine] with { Replicas = [.. state.Channels.Values.SelectMany(c => c.Replicas)] },
                [_others] = new("node-3", 1, 1, [], 1),
                [MetadataChannel.Name] = new("node-3", 1, 1, [], 2),
            },
        });
        ahead.Policy = policy;

        ahead.LeaderLost(_mine);

        Assert.Equal(isRead, await ahead.TakeAsync(_mine) is not null);
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task A_state_that_kept_up_reads_only_what_came_since_unless_the_log_has_changed_hands(bool changesHands, long readFrom)
    {
        var store = await WriteAsync();
        await using var first = await store.OpenAsync(_mine, 1, "first", null, CancellationToken.None);
        await AppendAsync(first);
        var copies = new WholeCopies(store);
        var ahead = LogsAhead(fixture.OpenStore(), copies);
        ahead.CopyGrown(_mine);
        await copies.WasRead.Task;
        await using var second = changesHands ? await store.OpenAsync(_mine, 2, "second", null, CancellationToken.None) : null;
        await AppendAsync(second ?? first);

        var read = await ahead.TakeAsync(_mine);

        Assert.Equal((2, 2), (read!.Recovery.Machine.LastLsn, read.Recovery.Records));
        Assert.Equal([1, readFrom], copies.ReadFrom);
    }

    [Fact]
    public async Task Keeping_up_leaves_room_for_the_logs_of_a_lost_leader()
    {
        var ahead = LogsAhead(await WriteAsync(_mine));
        for (var i = 0; i < Baton.Node.Channels.LogsAhead.Most / 2; i++)
        {
            ahead.Read(NodeFixture.NewChannel());
        }

        ahead.CopyGrown(_others);
        ahead.LeaderLost(_mine);

        Assert.NotNull(await ahead.TakeAsync(_mine));
        Assert.Equal(Baton.Node.Channels.LogsAhead.Most / 2, ahead.Held);
    }

    private async Task<WalStore> WriteAsync(params string[] channels)
    {
        var store = fixture.OpenStore();
        await store.PrepareAsync(CancellationToken.None);
        foreach (var channel in channels)
        {
            await using var writer = await store.OpenAsync(channel, 1, "before", null, CancellationToken.None);
            await AppendAsync(writer);
        }

        return store;
    }

    private static Task AppendAsync(WalWriter writer) =>
        writer.Append([new() { Type = WalRecordType.Message, TimeTick = writer.LastDurableLsn + 1, Payload = new byte[1] }]).Durable;

    // Node-1 leads both. Of the others, each has a copy of one.
    private LogsAhead LogsAhead(WalStore store, ICopies? copies = null, Func<ClusterState, ClusterState>? change = null)
    {
        var state = new ClusterState(
            "c",
            7,
            new Dictionary<string, NodeState> { ["node-1"] = Node(), ["node-2"] = Node(), ["node-3"] = Node() },
            new Dictionary<string, ChannelState> { [_mine] = Led(0, "node-2"), [_others] = Led(1, "node-3") });
        return new LogsAhead(
            store,
            new Lazy<ICopies>(copies ?? new NoCopies()),
            new KnownCluster(change?.Invoke(state) ?? state),
            Options.Create(new NodeSettings { Id = "node-2" }),
            Options.Create(new ClusterSettings { Id = "c" }),
            _timers,
            NullLogger<LogsAhead>.Instance);

        static NodeState Node() => new(new Uri("http://127.0.0.1:9/"), 1);
        static ChannelState Led(int index, string copyAt) =>
            new("node-1", 1, 2, [new ReplicaState(copyAt, ReplicaMode.Sync, ReplicaProgress.InSync, 1)], index);
    }

    private sealed class NoCopies : ICopies
    {
        public Task<T?> ReadAsync<T>(string channel, Func<WalCopy, Task<T?>> read, CancellationToken ct)
            where T : class => Task.FromResult<T?>(null);
    }

    private sealed class WholeCopies(WalStore store) : ICopies
    {
        public List<long> ReadFrom { get; } = [];

        public TaskCompletionSource WasRead { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<T?> ReadAsync<T>(string channel, Func<WalCopy, Task<T?>> read, CancellationToken ct)
            where T : class
        {
            try
            {
                return await read((from, token) =>
                {
                    ReadFrom.Add(from);
                    return store.ReadBatchesAsync(channel, from, long.MaxValue, token);
                });
            }
            finally
            {
                WasRead.TrySetResult();
            }
        }
    }

    private sealed class KnownCluster(ClusterState state) : ICluster
    {
        public ClusterState? Known => state;

        public Task<Core.Api.HeartbeatResponse> BeatAsync(Core.Api.HeartbeatRequest beat, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<Core.Api.RouteView> RouteAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<Core.Api.TopologyView> TopologyAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<Core.Replication.ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) =>
            throw new NotSupportedException();
    }
}
