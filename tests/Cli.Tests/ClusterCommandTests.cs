using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Replication;
using Baton.DevHost.Clusters;
using Baton.Testing;

namespace Baton.Cli.Tests;

/// <summary>What an operator does with real clusters, by nothing but <c>baton</c>.</summary>
[Collection(TwoClustersGroup.Name)]
public sealed class ClusterCommandTests(TwoClusters clusters)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private Operator Operator => clusters.Operator;

    [LongFact]
    public async Task Status_shows_nodes_and_channels_and_ends_with_zero_once_all_copies_are_in_sync()
    {
        await ClusterClient.UntilAsync("all copies are in sync", IsWellAsync, Patience, CancellationToken.None);

        var run = await Operator.RunAsync("status");
        var json = await Operator.RunAsync("status", "--json");

        Assert.Equal((0, string.Empty), (run.ExitCode, run.Error));
        Assert.Contains(run.Lines, l => l.StartsWith("a-node1  live", StringComparison.Ordinal));
        Assert.Contains(run.Lines, l => l.StartsWith("a-ch1", StringComparison.Ordinal) && l.Contains("1 of 1", StringComparison.Ordinal));
        Assert.Equal(
            "a", JsonSerializer.Deserialize<JsonElement>(json.Output).GetProperty("topology").GetProperty("clusterId").GetString());
    }

    [LongFact]
    [Trait("Gate", "true")]
    public async Task The_doctor_finds_every_node_and_every_key_in_order()
    {
        var run = await Operator.RunAsync("doctor", "--cluster", "b");

        Assert.Equal((0, "Nothing is wrong."), (run.ExitCode, run.Lines[^1]));
        Assert.Contains(run.Lines, l => l.StartsWith("ok     node b-node1", StringComparison.Ordinal));
        Assert.Contains(run.Lines, l => l.StartsWith("ok     load: the cluster writes", StringComparison.Ordinal));
        Assert.Contains("ok     admin key: accepted", run.Lines);
        Assert.Equal(3, run.Lines.Count(l => l.EndsWith(": handled a probe", StringComparison.Ordinal)));
    }

    [LongFact]
    public async Task In_a_pause_a_failover_moves_what_a_node_leads_and_a_move_brings_it_back()
    {
        var client = clusters.A.Client;
        var channel = (await client.TopologyAsync(CancellationToken.None)).PChannels[0];

        var pause = await Operator.RunAsync("pause", "--for", "1h", "--reason", "a test");
        var failover = await Operator.RunAsync("failover", channel.Leader!);
        var moved = (await client.TopologyAsync(CancellationToken.None)).Channels.Single(c => c.Name == channel.Name);
        await ClusterClient.UntilAsync("the node is back", () => IsLiveAsync(channel.Leader!), Patience, CancellationToken.None);
        var move = await Operator.RunAsync("move", channel.Name, channel.Leader!, "--reason", "Köln is back");
        var timeline = await Operator.RunAsync("timeline");
        var resume = await Operator.RunAsync("resume");

        Assert.Equal((0, 0, 0, 0), (pause.ExitCode, failover.ExitCode, move.ExitCode, resume.ExitCode));
        Assert.NotEqual(channel.Leader, moved.Leader);
        Assert.Equal(
            channel.Leader, (await client.TopologyAsync(CancellationToken.None)).Channels.Single(c => c.Name == channel.Name).Leader);
        Assert.StartsWith("Done in", move.Lines[^1], StringComparison.Ordinal);
        Assert.EndsWith(
            $"By {Environment.UserName}@{Environment.MachineName}. Reason: Köln is back", timeline.Lines[^1], StringComparison.Ordinal);
    }

    [LongFact]
    public async Task A_drained_node_leads_nothing_and_stays_until_that_is_undone()
    {
        var client = clusters.A.Client;
        await ClusterClient.UntilAsync("all copies are in sync", IsWellAsync, Patience, CancellationToken.None);
        var node = (await client.TopologyAsync(CancellationToken.None)).PChannels[0].Leader!;

        var drain = await Operator.RunAsync("drain", node, "--keep");
        var drained = await client.TopologyAsync(CancellationToken.None);
        var listed = await Operator.RunAsync("operation");
        var undo = await Operator.RunAsync("drain", node, "--undo");

        Assert.Equal((0, 0, 0), (drain.ExitCode, listed.ExitCode, undo.ExitCode));
        Assert.DoesNotContain(drained.Channels, c => c.Leader == node);
        Assert.Contains(
            listed.Lines,
            l => l.StartsWith($"drain-node-{node}", StringComparison.Ordinal) && l.Contains("succeeded", StringComparison.Ordinal));
        Assert.False((await client.TopologyAsync(CancellationToken.None)).Nodes.Single(n => n.NodeId == node).Draining);
    }

    [LongFact]
    [Trait("Gate", "true")]
    public async Task The_doctor_names_a_message_that_nobody_could_act_on_until_it_is_forgotten()
    {
        await clusters.A.Client.ReportFailedAsync("nobody", new NodeFailedRequest("seen by a test"), CancellationToken.None);
        await ClusterClient.UntilAsync(
            "the message was given up", async () => (await Operator.RunAsync("queues")).ExitCode == 1, Patience, CancellationToken.None);

        var doctor = await Operator.RunAsync("doctor");
        var queues = await Operator.RunAsync("queues");
        var forget = await Operator.RunAsync("queues", "--forget");

        Assert.Contains(
            doctor.Lines,
            l => l.StartsWith("WRONG  queues", StringComparison.Ordinal) && l.Contains("--forget", StringComparison.Ordinal));
        Assert.Contains(queues.Lines, l => l.Contains("urgent-failover  it names node 'nobody'", StringComparison.Ordinal));
        Assert.Equal(0, forget.ExitCode);
        Assert.DoesNotContain("nobody", forget.Output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Topics_are_listed_with_their_partitions()
    {
        var node = (await clusters.B.Client.TopologyAsync(CancellationToken.None)).Nodes[0].Endpoint;
        await CommandAsync(node, new CreateTopic("clicks"));

        var all = await Operator.RunAsync("topics", "-c", "b");
        var one = await Operator.RunAsync("topics", "clicks", "-c", "b");
        await CommandAsync(node, new DeleteTopic("clicks"));

        Assert.Contains(all.Lines, l => l.StartsWith("clicks", StringComparison.Ordinal));
        Assert.Contains(one.Lines, l => l.Contains("b-node1", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task A_secondary_whose_primary_lives_is_promoted_by_force_alone_and_the_one_that_is_left_is_kept()
    {
        var attach = await Operator.RunAsync("attach", "b", "--yes");
        var attachedAgain = await Operator.RunAsync("attach", "b", "--yes");
        var dryRun = await Operator.RunAsync("switchover", "b", "--dry-run");
        var unasked = await Operator.RunAsync("promote", "--cluster", "b", "--yes");
        var mistyped = await Operator.AnswerAsync("a\n", "promote", "--cluster", "b", "--force");
        var before = await clusters.RolesAsync();
        var promote = await Operator.AnswerAsync("b\n", "promote", "--cluster", "b", "--force");
        var again = await Operator.RunAsync("promote", "--cluster", "b");
        var detach = await Operator.RunAsync("detach", "--cluster", "a", "--yes");

        Assert.Equal((0, 0, 0), (attach.ExitCode, attachedAgain.ExitCode, dryRun.ExitCode));
        Assert.Equal((1, 1), (unasked.ExitCode, mistyped.ExitCode));
        Assert.Contains(unasked.Lines, l => l.StartsWith("FAIL  the primary is gone", StringComparison.Ordinal)
            && l.Contains("baton switchover", StringComparison.Ordinal));
        Assert.Equal((ClusterRole.Primary, ClusterRole.Secondary), before);
        Assert.Equal((0, 0, 0), (promote.ExitCode, again.ExitCode, detach.ExitCode));
        Assert.StartsWith("b was already promoted", again.Output, StringComparison.Ordinal);
        Assert.Equal((ClusterRole.Standalone, ClusterRole.Standalone), await clusters.RolesAsync());
    }

    private async Task CommandAsync(Uri node, MetadataCommand command) =>
        Assert.Equal(200, (await clusters.B.Client.NodeAsync<MetadataCommandsResponse>(
            node,
            HttpMethod.Post,
            "metadata/commands",
            ClusterClient.Json(new MetadataCommandsRequest([command])),
            false,
            CancellationToken.None)).Status);

    private async Task<bool> IsWellAsync() =>
        (await clusters.A.Client.TopologyAsync(CancellationToken.None)).Channels.SelectMany(c => c.Replicas).All(
            r => r.State == ReplicaProgress.InSync);

    private async Task<bool> IsLiveAsync(string node) =>
        (await clusters.A.Client.TopologyAsync(CancellationToken.None)).Nodes.Single(n => n.NodeId == node) is { Failed: false };
}
