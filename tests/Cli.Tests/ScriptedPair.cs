using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;

namespace Baton.Cli.Tests;

/// <summary>Two scripted control planes, connected as a and b. Cluster a also has a scripted gateway.</summary>
internal sealed class ScriptedPair : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;

    private ScriptedPair(ScriptedControlPlane a, ScriptedControlPlane b, ScriptedControlPlane gateway)
    {
        (A, B, GatewayOfA) = (a, b, gateway);
        Operator = new Operator(_folder, ScriptedControlPlane.Key);
        Operator.Environment["BATON_ADMIN_KEY"] = ScriptedControlPlane.Key;
        Operator.Environment["BATON_CLIENT_SECRET"] = "the-client-secret";
    }

    public ScriptedControlPlane A { get; }

    public ScriptedControlPlane B { get; }

    public ScriptedControlPlane GatewayOfA { get; }

    public Operator Operator { get; }

    /// <param name="selfAsGateway">Each control plane is connected as its own gateway too.</param>
    public static async Task<ScriptedPair> StartAsync(bool selfAsGateway = false)
    {
        var pair = new ScriptedPair(
            await ScriptedControlPlane.StartAsync(), await ScriptedControlPlane.StartAsync(), await ScriptedControlPlane.StartAsync());
        var clusters = new
        {
            a = new { controlPlane = pair.A.Address, gateway = (selfAsGateway ? pair.A : pair.GatewayOfA).Address },
            b = new { controlPlane = pair.B.Address, gateway = selfAsGateway ? pair.B.Address : null },
        };
        Directory.CreateDirectory(Path.GetDirectoryName(pair.Operator.Configuration)!);
        await File.WriteAllTextAsync(pair.Operator.Configuration, JsonSerializer.Serialize(new { clusters }));
        return pair;
    }

    /// <summary>Shows a configuration, and answers every update with <paramref name="report"/>.</summary>
    public static void Configure(
        ScriptedControlPlane plane, string clusterId, ReplicateConfiguration? configuration, PromotionReport? report = null)
    {
        var role = ReplicateRoles.RoleOf(configuration, clusterId);
        var view = new ReplicateConfigurationView(clusterId, role, configuration, 1, false, null);
        var both = JsonSerializer.SerializeToNode(view, BatonJson.Options)!.AsObject();
        both["outcome"] = "applied";
        both["meta"] = JsonSerializer.SerializeToNode(view, BatonJson.Options);
        both["promotion"] = JsonSerializer.SerializeToNode(report, BatonJson.Options);
        plane.Answer("/api/replicate-configuration", both);
    }

    /// <summary>Makes b the secondary of a cluster a at <paramref name="primary"/>.</summary>
    public void FollowA(Uri primary, PromotionReport? report = null)
    {
        B.Show(new TopologyView("b", 1, ClusterRole.Secondary, [], []));
        var configuration = new ReplicateConfiguration(
            [new("a", $"{primary}", ["a-ch0"]), new("b", $"{B.Address}", ["b-ch0"])], new ReplicateTopology([new("a", "b")]));
        Configure(B, "b", configuration, report);
    }

    /// <summary>Shows a cluster with these channels. A name that ends in * is a topic's partition.</summary>
    public static void Show(ScriptedControlPlane plane, string clusterId, ReplicateConfiguration? configuration, params string[] channels)
    {
        var views = channels.Select(
            c => new ChannelView(c.TrimEnd('*'), "n1", 1, [], ChannelAvailability.Online, c.EndsWith('*') ? 7 : null));
        var role = ReplicateRoles.RoleOf(configuration, clusterId);
        plane.Show(new TopologyView(clusterId, 1, role, [new NodeView("n1", plane.Address, 1, false, null, 1, null)], [.. views]));
        plane.Answer("/api/health", new { clusterId, role });
        Configure(plane, clusterId, configuration);
    }

    /// <summary>The configuration in which b follows a, with one channel each and these partitions in pchannels.</summary>
    public ReplicateConfiguration Attached(TopicFilter? topics, params string[] partitions) => new(
        [new("a", $"{A.Address}", ["a-ch0", .. partitions]), new("b", $"{B.Address}", ["b-ch0", .. partitions])],
        new ReplicateTopology([new("a", "b")]))
    {
        Topics = topics,
    };

    public async ValueTask DisposeAsync()
    {
        await A.DisposeAsync();
        await B.DisposeAsync();
        await GatewayOfA.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
