using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary>How a node's channels enter its journal, and what one of them that fails costs the others.</summary>
public sealed class JournalledChannelTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    private readonly string _channel = NodeFixture.NewChannel();

    [Fact]
    public async Task A_node_takes_a_log_of_an_earlier_release_into_its_journal()
    {
        var released = new UnjournalledLog(fixture.Logs(), _channel, 1);
        var record = new WalRecord { Type = WalRecordType.Message, TimeTick = 1, Payload = "before"u8.ToArray() };
        Assert.True(await released.TryCreateAsync());
        await released.AppendAsync(record);
        await using var plane = await TestControlPlane.StartAsync(fixture);

        await using var node = await TestNode.LeadingAsync(fixture, plane, _channel, term: 2);
        await node.AppendAsync(_channel, "after");

        await Assert.ThrowsAsync<WalFencedException>(() => released.AppendAsync(record));
        Assert.Equal(["before", "after"], await node.TextsAsync(_channel));
    }

    [Fact]
    public async Task A_command_to_open_that_overtakes_the_join_response_waits_for_it()
    {
        var (joinArrived, respond) = (NewSignal(), NewSignal());
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, _channel);
        plane.Joins.BeforeResponse = () =>
        {
            joinArrived.TrySetResult();
            return respond.Task;
        };
        await using var node = await TestNode.StartAsync(fixture, plane);
        await joinArrived.Task;
        var channels = node.Services.GetRequiredService<ChannelTable>();

        channels.Order([new ChannelAtTerm(_channel, 1)]);
        await TestMachine.UntilIdleAsync();
        Assert.False(channels.HasLed);
        respond.SetResult();
        await node.LeadsAsync(_channel, 1);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_channel_whose_own_log_fails_is_reported_alone_and_its_next_leader_has_its_records()
    {
        var (other, fault) = (NodeFixture.NewChannel(), new StorageFault { Only = _channel, Broken = true });
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, _channel, other);
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", fault, ("Wal:MaxAttempts", "2"), ("Wal:FlushAfterMs", "1000"), ("Node:OpenGiveUpMs", "60000"));
        await Task.WhenAll(node.LeadsAsync(_channel, 1), node.LeadsAsync(other, 1));
        await KnowsASecondNodeAsync(plane, node);

        await node.AppendAsync(_channel, "acknowledged");
        await Eventually.HoldsAsync(() => !plane.Queue.Reports.IsEmpty, "it reports the channel");

        Assert.Equal([new ChannelAtTerm(_channel, 1)], plane.Queue.Reports.First().Leaderships!);
        Assert.Equal(1, (await node.AppendAsync(other, "kept")).Term);
        await node.HeartbeatsAsync(2);
        Assert.Single(plane.Joins);
        node.Tables.IsDown = true;
        await using var next = await TestNode.LeadingAsync(fixture, plane, _channel, term: 2, id: "node-3");
        Assert.Equal(["acknowledged"], await next.TextsAsync(_channel));
    }

    [Fact]
    public async Task A_node_whose_new_journal_takes_no_block_reports_its_channels_instead_of_joining_again_for_ever()
    {
        var other = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", new StorageFault { Broken = true }, ("Wal:MaxAttempts", "2"), ("Node:OpenGiveUpMs", "60000"));
        await KnowsASecondNodeAsync(plane, node);

        plane.Assign(node.Id, term: 1, _channel, other);

        await Eventually.HoldsAsync(
            () => plane.Queue.Reports.SelectMany(f => f.Leaderships!).Distinct().Count() == 2 || plane.Joins.Count > 1, "it gives up");
        Assert.Single(plane.Joins);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static async Task KnowsASecondNodeAsync(TestControlPlane plane, TestNode node)
    {
        await node.JoinedAsync();
        plane.AddNode("node-2");
        await node.ReadsStateAsync();
    }
}
