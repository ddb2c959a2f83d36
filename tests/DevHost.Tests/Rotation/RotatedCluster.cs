using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Rotation;

/// <summary>A cluster with an old and a new value of every secret, and the settings of each step of docs/operate/security.md.</summary>
internal sealed class RotatedCluster
{
    private readonly Dictionary<string, string> _gateway = new(StringComparer.Ordinal)
    {
        ["Kafka__TakesAnyone"] = "false",
        ["Gateway__HoldMs"] = "60000",
        ["Kafka__HoldMs"] = "60000",
    };

    private readonly Dictionary<string, string> _node = new(StringComparer.Ordinal);

    private readonly Dictionary<string, string> _app = new(StringComparer.Ordinal)
    {
        // A starved node must not count as a dead one.
        ["Failover__HeartbeatTimeoutMs"] = "30000",
    };

    public LocalCluster Cluster { get; private set; } = null!;

    public ClusterSecrets Old { get; private set; } = null!;

    public ClusterSecrets New { get; private set; } = null!;

    public static async Task<RotatedCluster> StartAsync(LocalMachine machine, string id, int nodes)
    {
        var rotated = new RotatedCluster();
        rotated.Cluster = await machine.StartClusterAsync(
            id,
            o => o with
            {
                Nodes = nodes,
                Channels = 1,
                Gateway = false,
                KafkaPort = 0,
                AppSettings = rotated._app,
                NodeSettings = rotated._node,
                GatewaySettings = rotated._gateway,
                StartTimeout = TwoClusters.Patience,
            },
            CancellationToken.None);
        rotated.Old = rotated.Cluster.Secrets;
        rotated.New = ClusterSecrets.Create(id) with { Account = rotated.Old.Account };
        return rotated;
    }

    /// <summary>Sets what the programs get at their next start.</summary>
    public void Configure(ClusterSecrets main, ClusterSecrets? alternate)
    {
        // The local host has one function key. Its master key stands in for Azure's second named key.
        Cluster.ReplaceSecrets(alternate is null ? main : main with { AdminKey = alternate.FunctionKey });
        _app["Cluster__AlternateSecret"] = _node["Cluster__AlternateSecret"] = alternate?.ControlSecret ?? "";
        _app["Cluster__AlternateReplicationSecret"] = _node["Cluster__AlternateReplicationSecret"] = alternate?.ReplicationSecret ?? "";
        _node["Cluster__AlternateClientSecret"] = _gateway["Cluster__AlternateClientSecret"] = alternate?.ClientSecret ?? "";
        _app["Cluster__AlternateGatewaySecret"] = alternate?.GatewaySecret ?? "";
    }

    public async Task RestartControlPlaneAsync()
    {
        await Cluster.KillControlPlaneAsync();
        await Cluster.StartControlPlaneAsync(null, CancellationToken.None);
    }

    public async Task RestartNodeAsync(int index)
    {
        await Cluster.StopNodeAsync(index, CancellationToken.None);
        await Cluster.StartNodeAsync(index, CancellationToken.None);
        await Cluster.Client.WaitForNodesAsync(Cluster.NodeCount, TwoClusters.Patience, CancellationToken.None);
        await Cluster.Client.WaitUntilServingAsync(Cluster.Channels, TwoClusters.Patience, CancellationToken.None);
    }

    /// <summary>Writes the operator's secrets file, and returns its path.</summary>
    public async Task<string> WriteSecretsAsync(string folder)
    {
        var path = Path.Combine(folder, $"operator-{Cluster.ClusterId}.json");
        await File.WriteAllTextAsync(path, JsonSerializer.Serialize(Cluster.Secrets, BatonJson.Options));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        return path;
    }
}
