using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log.Channels;

/// <summary>A node keeps nothing in memory for a channel that the cluster state no longer has.</summary>
public sealed class DeletedChannelTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Me = "node-1";
    private const string Other = "node-2";

    private readonly string _channel = NodeFixture.NewChannel();
    private TestControlPlane _plane = null!;
    private TestNode _node = null!;

    private ChannelTable Channels => _node.Services.GetRequiredService<ChannelTable>();

    private ReplicaTable Replicas => _node.Services.GetRequiredService<ReplicaTable>();

    public async ValueTask InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync(fixture);
        _plane.AddNode(Other);
        _node = await TestNode.StartAsync(fixture, _plane, Me);
        await _node.JoinedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task A_leader_drops_the_series_and_the_slot_of_a_deleted_channel_and_keeps_those_of_a_moved_one()
    {
        var moved = NodeFixture.NewChannel();
        await LeadAndAppendAsync(_channel, 1);
        await LeadAndAppendAsync(moved, 1);
        Put(moved, Other, 2);
        await Eventually.HoldsAsync(() => Channels.Find(moved) is null, "the moved channel is closed");

        Delete();

        await Eventually.HoldsAsync(async () => !await HasSeriesAsync(), "its series are gone");
        await SlotIsReleasedAsync();
        Assert.Equal(1, Channels.TermSeen(moved));
        Assert.Equal(1, await AppendsAsync(moved));
    }

    [Fact]
    public async Task A_replica_drops_the_series_and_the_follower_of_a_deleted_channel()
    {
        Put(_channel, Other, 3, new ReplicaState(Me, ReplicaMode.Sync, default, 0));
        await Eventually.HoldsAsync(HasSeriesAsync, "it follows");
        var follower = WeakFollower();

        Delete();

        await Eventually.HoldsAsync(async () => !await HasSeriesAsync(), "its series are gone");
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        GC.Collect();
        Assert.False(follower.IsAlive);
    }

    [Fact]
    public async Task The_log_refuses_a_late_open_request_after_the_slot_is_released()
    {
        await LeadAndAppendAsync(_channel, 2);
        Delete();
        await SlotIsReleasedAsync();

        var late = _node.PostAsync($"channels/{_channel}/open", new OpenChannelRequest(2), _node.Control);

        await TestNode.ProblemAsync(late, ApiErrorCode.Conflict);
        await SlotIsReleasedAsync();
        Assert.False(await HasSeriesAsync());
    }

    [Fact]
    public async Task A_channel_that_is_created_again_is_led_and_counted_from_zero()
    {
        await LeadAndAppendAsync(_channel, 1);
        Delete();
        await SlotIsReleasedAsync();

        await LeadAndAppendAsync(_channel, 2);

        Assert.Equal(1, await AppendsAsync(_channel));
    }

    private async Task LeadAndAppendAsync(string channel, long term)
    {
        Put(channel, Me, term);
        await _node.LeadsAsync(channel, term);
        await _node.AppendAsync(channel, "one");
    }

    private void Put(string channel, string leader, long term, params ReplicaState[] replicas) => _plane.Change(s => s with
    {
        Channels = new Dictionary<string, ChannelState>(s.Channels, StringComparer.Ordinal)
        {
            [channel] = new(leader, term, 1 + replicas.Length, replicas, s.Channels.Count),
        },
    });

    private void Delete() =>
        _plane.Change(s => s with { Channels = s.Channels.Where(c => c.Key != _channel).ToDictionary(StringComparer.Ordinal) });

    private Task SlotIsReleasedAsync() => Eventually.HoldsAsync(() => Channels.TermSeen(_channel) == 0, "its slot is released");

    private async Task<bool> HasSeriesAsync() =>
        (await _node.Client.GetStringAsync("metrics")).Contains($"channel=\"{_channel}\"", StringComparison.Ordinal);

    private async Task<double> AppendsAsync(string channel) =>
        PrometheusText.Parse(await _node.Client.GetStringAsync("metrics")).Value("baton_node_appends_total", ("channel", channel));

    // Not inlined, so that no local of the test keeps the follower alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference WeakFollower() => new(Assert.IsType<Follower>(Replicas.Find(_channel)));
}
