using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Leadership;

/// <summary>How a node's channels enter its journal, and what one of them that fails costs the others.</summary>
public sealed class JournalledChannelTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    private readonly string _channel = NodeFixture.NewChannel();

    [Fact]
    public async Task When_the_last_node_knows_the_journal_a_leader_joins_again_and_its_channel_enters_it_whole()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.UsesJournal = false;
        await using var node = await TestNode.LeadingAsync(fixture, plane, _channel);
        await node.AppendAsync(_channel, "before");

        plane.UsesJournal = true;
        KnowsTwoNodes(node);
        await plane.AssignAfterRejoinAsync(node.Id, new Assignment(_channel, "leader", 2, null));
        await node.LeadsAsync(_channel, 2);
        await node.AppendAsync(_channel, "after");

        Assert.True(node.Services.GetRequiredService<ChannelTable>().Led(_channel).IsJournalled);
        Assert.Equal(["before", "after"], await node.TextsAsync(_channel));
        Assert.Equal(2, plane.Joins.Count);
    }

    [Fact]
    public async Task A_command_to_open_that_overtakes_the_join_response_opens_the_channel_in_the_journal()
    {
        var (joinArrived, respond) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new SemaphoreSlim(0));
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.Assign("node-1", new Assignment(_channel, "leader", 1, null));
        plane.BeforeResponse = () =>
        {
            joinArrived.TrySetResult();
            respond.Wait(TimeSpan.FromSeconds(30));
        };
        await using var node = await TestNode.StartAsync(fixture, plane);
        await joinArrived.Task;
        var channels = node.Services.GetRequiredService<ChannelTable>();

        channels.Order([new ChannelAtTerm(_channel, 1)]);
        await Eventually.HoldsAsync(() => channels.OpeningsUnderWay > 0 || channels.HasLed, "the opening has begun");
        respond.Release();
        await node.LeadsAsync(_channel, 1);

        Assert.True(channels.Led(_channel).IsJournalled);
    }

    [Fact]
    public async Task A_node_that_is_not_told_of_the_journal_opens_a_journalled_log_in_it_all_the_same()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var first = await TestNode.LeadingAsync(fixture, plane, _channel);
        await first.AppendAsync(_channel, "journalled");

        plane.UsesJournal = false;
        await using var second = await TestNode.LeadingAsync(fixture, plane, _channel, term: 2, id: "node-2");

        Assert.Equal(["journalled"], await second.TextsAsync(_channel));
    }

    [Fact]
    public async Task A_channel_whose_own_log_fails_is_reported_alone_and_its_next_leader_has_its_records()
    {
        var (other, fault) = (NodeFixture.NewChannel(), new StorageFault { Only = _channel, Broken = true });
        await using var plane = await ScriptedControlPlane.StartAsync();
        plane.Assign("node-1", new Assignment(_channel, "leader", 1, null), new Assignment(other, "leader", 1, null));
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", fault, ("Wal:MaxAttempts", "2"), ("Wal:FlushAfterMs", "1000"), ("Node:OpenGiveUpMs", "60000"));
        await Task.WhenAll(node.LeadsAsync(_channel, 1), node.LeadsAsync(other, 1));
        KnowsTwoNodes(node, other);

        await node.AppendAsync(_channel, "acknowledged");
        await Eventually.HoldsAsync(() => !plane.Failures.IsEmpty, "it reports the channel");

        Assert.Equal([new ChannelAtTerm(_channel, 1)], plane.Failures.First().Report.Leaderships!);
        Assert.Equal(1, (await node.AppendAsync(other, "kept")).Term);
        Assert.Single(plane.Joins);
        await using var next = await TestNode.LeadingAsync(fixture, plane, _channel, term: 2, id: "node-2");
        Assert.Equal(["acknowledged"], await next.TextsAsync(_channel));
    }

    [Fact]
    public async Task A_node_whose_new_journal_takes_no_block_reports_its_channels_instead_of_joining_again_for_ever()
    {
        var other = NodeFixture.NewChannel();
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", new StorageFault { Broken = true }, ("Wal:MaxAttempts", "2"), ("Node:OpenGiveUpMs", "60000"));
        KnowsTwoNodes(node, other);

        plane.Assign(node.Id, new Assignment(_channel, "leader", 1, null), new Assignment(other, "leader", 1, null));

        await Eventually.HoldsAsync(
            () => plane.Failures.SelectMany(f => f.Report.Leaderships!).Distinct().Count() == 2 || plane.Joins.Count > 1, "it gives up");
        Assert.Single(plane.Joins);
    }

    private void KnowsTwoNodes(TestNode node, params string[] moreChannels)
    {
        var member = new NodeState(new Uri("http://127.0.0.1:1"), Incarnation: 1) { KnowsJournal = true };
        ((ScriptedCluster)node.Services.GetRequiredService<ICluster>()).Known = ClusterState.Empty(TestNode.ClusterId) with
        {
            Nodes = new Dictionary<string, NodeState> { [node.Id] = member, ["node-2"] = member },
            Channels = moreChannels.Append(_channel).ToDictionary(c => c, _ => new ChannelState(node.Id, 1, 1, [], 0)),
        };
    }
}
