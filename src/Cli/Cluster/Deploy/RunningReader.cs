using Baton.Cli.Monitoring.Status;
using Baton.Cli.Pairs;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Status;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Asks a deployed cluster for its role, its versions and its data.</summary>
internal static class RunningReader
{
    /// <summary>The node that <c>BATON_HELD_NODES</c> keeps on its version.</summary>
    private const string HeldNode = "node-0";

    /// <summary>For a cold start of the control plane, and for a former primary to count its records.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>Adds <see cref="ClusterFacts.Running"/> or <see cref="ClusterFacts.Failure"/>.</summary>
    public static async Task<ClusterFacts> ReadAsync(ClusterFacts cluster, CancellationToken ct)
    {
        using var api = cluster.Access!.Open();
        var holdsNode = cluster.Settings["BATON_HELD_NODES"] == "1";
        var hasLogin = cluster.Settings["BATON_ACCEPT_CLIENT_SECRET"] != "false" || ClusterSecrets.Token is not null;
        try
        {
            var running = await new CallRetries(Timeout).RunAsync(token => ReadAsync(api, holdsNode, hasLogin, token), ct);
            return cluster with { Running = running };
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return cluster with { Failure = e.Message };
        }
    }

    private static async Task<RunningFacts> ReadAsync(ClusterApi api, bool holdsNode, bool hasLogin, CancellationToken ct)
    {
        var view = await api.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        var topology = await api.CallAsync(TopologyRoutes.ReadTopology, ct);
        var mirror = view.Configuration?.Topics is null ? null : await ReadMirrorAsync(api, ct);

        // The last node to stop is not marked as failed.
        var nodes = topology.Nodes.Where(node => !node.Failed && api.Now - node.LastHeartbeat < Timeout).ToList();

        // Gateways are deployed before nodes. Beside a node, one slow response must not cause an `azd up`.
        var gateway = await ReadGatewayAsync(api, nodes.Count > 0 ? Timeout : TimeSpan.Zero, ct);
        var hasTopics = topology.Channels.Any(channel => channel.TopicId is not null);

        // A node that has just joined has not reported its version yet.
        string?[] versions =
        [
            topology.ProgramVersion ?? "0.3.0",
            gateway?.ProgramVersion,
            .. nodes.Where(node => !holdsNode || node.NodeId != HeldNode).Select(node => node.ProgramVersion),
        ];
        var facts = new RunningFacts(view, [.. versions.OfType<string>().Distinct(StringComparer.Ordinal)])
        {
            HasHadNodes = topology.Nodes.Count > 0 || topology.Channels.Count > 0,
            HasServers = gateway is not null && nodes.Count > 0,
            HasTopics = hasTopics,
            HasUsers = hasLogin && view.AwaitsAttach && gateway is not null && nodes.Count > 0 && await HasUsersAsync(api, ct),
            IsPaused = topology.Pause is not null,
            HasData = hasTopics || mirror is not { Epoch: 0, Cut: null or { At: null } },
            Kafka = await AttachedCluster.KafkaOfAsync(api, ct),
            Mirror = mirror,
            HasNothingToSalvage = view.Superseded is not null && await HasNothingToSalvageAsync(api, ct),
        };
        var secondaries = await Task.WhenAll(facts.Secondaries.Select(entry => OtherCluster.LookAsync(api, entry, ct)));
        return facts with { HasLiveSecondary = secondaries.Any(secondary => secondary.Role is not null) };
    }

    private static async Task<bool> HasUsersAsync(ClusterApi api, CancellationToken ct)
    {
        var view = await api.GatewayAsync(MetadataRoutes.ReadUsers, ct);
        return view.Users.Count > 0 || view.Acls.Count > 0;
    }

    private static Task<GatewayHealth?> ReadGatewayAsync(ClusterApi api, TimeSpan timeout, CancellationToken ct) =>
        PollAsync(() => GatewayHealth.ReadAsync(api, api.Cluster.Profile.Gateway!, ct), health => health is not null, timeout, ct);

    private static async Task<MirrorStatus?> ReadMirrorAsync(ClusterApi api, CancellationToken ct)
    {
        try
        {
            return await api.CallAsync(PairRoutes.ReadMirror, ct);
        }
        catch (NoAnswerException)
        {
            // It needs a node. The plan takes the cluster for one that has data and is not attached.
            return null;
        }
    }

    private static async Task<bool> HasNothingToSalvageAsync(ClusterApi api, CancellationToken ct)
    {
        var report = await PollAsync(
            () => api.CallAsync(PairRoutes.ReadSalvage, ct),
            read => read.Channels.All(channel => channel.Salvage is not null),
            Timeout,
            ct);
        return report.Channels.All(channel => channel.Salvage is { Count: 0 });
    }

    /// <summary>Returns the first complete result, or the last one at the timeout.</summary>
    private static async Task<T> PollAsync<T>(Func<Task<T>> read, Func<T, bool> isComplete, TimeSpan timeout, CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        while (true)
        {
            var result = await read();
            if (isComplete(result) || Machine.Time.GetElapsedTime(began) >= timeout)
            {
                return result;
            }

            await Task.Delay(PollInterval, Machine.Time, ct);
        }
    }
}
