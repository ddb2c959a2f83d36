using System.Diagnostics;
using Baton.Bench.Etcd;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>Leaders of one cluster that die in turn with etcd's, and then leaders that hang, hand over and are removed.</summary>
internal sealed class LeadersPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken cancellationToken)
{
    private const double KillMs = 210;
    private const double WorstKillMs = 1_000;
    private const double SilentMs = 4_000;
    private const int Appends = 300;

    /// <returns>From SIGKILL to the next acknowledged write.</returns>
    public async Task<Samples> RunAsync()
    {
        var cluster = await machine.StartClusterAsync(
            "a", o => o with { Nodes = KillRounds.Nodes, ReplicationFactor = KillRounds.Nodes }, cancellationToken);
        try
        {
            var raw = await RawAppends.MeasureAsync(cluster, Appends, cancellationToken);
            await using var clients = ClientTurns.Start(cluster, run.Seed, run.PauseMs, cancellationToken);
            await using var route = RouteWatch.Start(cluster.Client, cancellationToken);
            var newWrites = new NewWrites(cluster.StorageConnectionString);
            var rounds = new KillRounds(cluster, clients, newWrites, route, run.Seed, run.Say, cancellationToken);
            var etcd = await KillAsync(rounds, clients, cluster.Channels.Count * ClientTurns.WritersEach);
            ReportKills(rounds, etcd);
            if (run.Only is not FailoverRun.OnlyKills)
            {
                await run.RepeatAsync("SIGSTOP of a leader", Math.Max(1, run.Kills / 6), rounds.FreezeAsync);
                await run.RepeatAsync("move of a channel", Math.Max(1, run.Kills / 2), rounds.MoveAsync);
                await run.RepeatAsync("removal of a node", Math.Max(1, run.Kills / 6), rounds.RemoveAsync);
                ReportOthers(rounds);
            }

            await clients.RestAsync();
            ReportCosts(cluster, raw);
            await clients.ReportAsync(budgets, "", run.Say);
            return rounds.Total;
        }
        finally
        {
            await cluster.KillEverythingAsync();
        }
    }

    /// <summary>Kills leaders of both in turn, so that both see the same machine. Whoever is not measured has nothing to do.</summary>
    /// <returns>The times of etcd, or null where there is none.</returns>
    private async Task<Samples?> KillAsync(KillRounds rounds, ClientTurns clients, int writers)
    {
        if (run.Etcd is not { } program)
        {
            await clients.BeginAsync();
            await run.RepeatAsync("SIGKILL of a leader", run.Kills, rounds.KillAsync);
            return null;
        }

        await using var etcd = await EtcdKills.StartAsync(
            program, Path.Combine(run.Folder, "etcd"), writers, run.Seed, run.PauseMs, run.Say, cancellationToken);
        await run.RepeatAsync("SIGKILL of a leader, and of etcd's", run.Kills, async () =>
        {
            await etcd.KillAsync(cancellationToken);
            await clients.BeginAsync();
            await rounds.KillAsync();
            await clients.RestAsync();
        });
        await clients.BeginAsync();
        return etcd.Total;
    }

    private void ReportKills(KillRounds rounds, Samples? etcd)
    {
        budgets.Add("SIGKILL → next acknowledged write through the gateway", rounds.Total, KillMs, WorstKillMs);
        budgets.Add("  detection: SIGKILL → report taken", rounds.Detection);
        budgets.Add("  decision: report taken → state written", rounds.Decision);
        budgets.Add("  redirect: state written → next acknowledged write", rounds.Redirect);
        var beside = $"  etcd beside it ({EtcdCluster.Members} members, {EtcdCluster.HeartbeatMs} ms heartbeat, "
            + $"{EtcdCluster.ElectionMs} ms election timeout)";
        if (etcd is null)
        {
            budgets.AddText(beside, EtcdProgram.Missing, "");
        }
        else
        {
            budgets.Add(beside, etcd);
            var (median, worst) = (rounds.Total.Median / etcd.Median, rounds.Total.Worst / etcd.Worst);
            budgets.Add($"  Baton / etcd: median {median:0.00}, worst {worst:0.00} (≤ 1.0)", rounds.Total, worst: etcd.Worst);
        }

        budgets.Add("the longest that any client waited for an answer", rounds.Stall);
        budgets.Add("handler start → new state readable", rounds.Readable, median: 100);
    }

    private void ReportOthers(KillRounds rounds)
    {
        budgets.Add("SIGSTOP → next acknowledged write (heartbeat timeout 3 s, and 1 s)", rounds.Silent, worst: SilentMs);
        budgets.Add("move: the longest that any client waited", rounds.Move);
        budgets.Add("DELETE of a node: the longest that any client waited", rounds.Removal);
    }

    private void ReportCosts(LocalCluster cluster, RawAppends raw)
    {
        budgets.AddText(
            "append while nothing fails, p50: at the leader, through the gateway",
            Samples.Ms(raw.Direct.Median),
            $"{Samples.Ms(raw.ThroughGateway.Median)} (× {raw.ThroughGateway.Median / raw.Direct.Median:0.00})");
        var nodes = cluster.RunningNodes.Select(cluster.NodeProcessId).ToList();
        budgets.AddText(
            "resident memory at the end: the nodes together, the gateway",
            Resident(nodes),
            Resident([cluster.GatewayProcessId]));

        static string Resident(IEnumerable<int> processIds) => $"{processIds.Sum(ResidentBytes) >> 20} MiB";
    }

    private static long ResidentBytes(int processId)
    {
        using var process = Process.GetProcessById(processId);
        return process.WorkingSet64;
    }
}
