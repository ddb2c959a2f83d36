using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>An operator tries each wrong way from 0.10.0 to today's version, then the right one, and then the way back.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class WrongMixTests() : OneCluster("wrong-mix")
{
    private Dictionary<string, string> _released = [];
    private bool _startsReleased = true;

    [Fact]
    public async Task Each_wrong_mix_is_refused_and_clients_lose_nothing()
    {
        var topic = await NumberedTopic.CreateAsync(Cluster);
        await AssertRefusedAsync(released: false, "The control plane has version 0.10.0, which is too old for a node of 0.12.0.");
        await ReplaceNodeAsync(1, released: true);

        // The control plane goes too far.
        await ReplaceControlPlaneAsync(released: false);
        await AssertStatusSaysAsync("has version 0.10.0, which is too old for a control plane of 0.12.0.");
        await AssertRefusedAsync(released: false, "No node can join while node a-node1 runs 0.10.0");
        await topic.WriteAsync(Cluster);

        await ReplaceControlPlaneAsync(released: true);
        await ReplaceNodeAsync(1, released: true);
        await FailOverAsync(topic);

        await Cluster.KillEverythingAsync();
        _startsReleased = false;
        await DevHost.Mirror.Mirroring.RestartAsync(Cluster, default);
        await topic.WriteAsync(Cluster);

        await AssertRefusedAsync(released: true, "Node a-node2 has version 0.10.0, which is too old for a control plane of 0.12.0.");
        await topic.WriteAsync(Cluster);
        await ReplaceNodeAsync(1, released: false);
        await FailOverAsync(topic);
        topic.AssertWhole(Cluster);
    }

    public override async ValueTask InitializeAsync()
    {
        _released = await ReleasedProgram.PutAllTogetherAsync(Folder, "06424340");
        await base.InitializeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 2,
        Channels = 0,
        KafkaPort = 0,
        ProgramOf = built => _startsReleased ? _released[built] : built,
        AppSettings = Settings(NoFalseFailovers),
    };

    // Replaces the second node by one that must not get in.
    private async Task AssertRefusedAsync(bool released, string reason)
    {
        Assert.Equal(0, await Cluster.StopNodeAsync(1, default).WaitAsync(Patience));
        var before = await SecondNodeAsync();
        _startsReleased = released;
        await Cluster.StartNodeAsync(1, default);

        await ClusterClient.UntilAsync($"the node logs: {reason}", HasLoggedAsync, Patience, default);

        Assert.True(Cluster.IsNodeRunning(1));
        Assert.Equal(before, await SecondNodeAsync());

        async Task<bool> HasLoggedAsync()
        {
            var path = Cluster.LogOf(Cluster.NodeId(1));
            using var log = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return (await log.ReadToEndAsync()).Contains(reason, StringComparison.Ordinal);
        }
    }

    private async Task<NodeView> SecondNodeAsync() => (await Cluster.Client.TopologyAsync(default)).Nodes[1];

    private async Task AssertStatusSaysAsync(string problem)
    {
        var someone = new Operator(Folder, Cluster.Secrets.FunctionKey);
        someone.Environment["BATON_FUNCTION_KEY"] = Cluster.Secrets.FunctionKey;
        Assert.Equal(0, (await someone.RunAsync("connect", "--url", $"{Cluster.ControlPlane}")).ExitCode);

        var status = await someone.RunAsync("status");

        Assert.Equal(1, status.ExitCode);
        Assert.Contains(problem, string.Join(' ', status.Lines), StringComparison.Ordinal);
    }

    private async Task ReplaceControlPlaneAsync(bool released)
    {
        await Cluster.KillControlPlaneAsync();
        _startsReleased = released;
        await Cluster.StartControlPlaneAsync(null, default);
    }

    private async Task ReplaceNodeAsync(int index, bool released)
    {
        await Cluster.KillNodeAsync(index);
        _startsReleased = released;
        await Cluster.StartNodeAsync(index, default);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, Patience, default);
    }

    // The killed leader returns in the version that was started last.
    private async Task FailOverAsync(NumberedTopic topic)
    {
        var channels = (await Cluster.Client.TopologyAsync(default)).Channels;
        var leader = Cluster.NodeIndex(channels.Single(c => c.Topic == NumberedTopic.Name).Leader!);
        await Cluster.KillNodeAsync(leader);
        await topic.WriteAsync(Cluster);
        await ReplaceNodeAsync(leader, _startsReleased);
    }
}
