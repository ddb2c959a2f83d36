using System.Diagnostics;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Failover;

/// <summary>Leaders of two channels with HTTP clients: killed, with the time of each step, then frozen, moved and removed.</summary>
internal sealed class LeadersPart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken cancellationToken)
{
    private const int Appends = 300;

    public async Task RunAsync()
    {
        var cluster = await machine.StartClusterAsync(
            "a",
            o => run.Conditions.Apply(machine, o) with { Nodes = KillRounds.Nodes, ReplicationFactor = KillRounds.Nodes },
            cancellationToken);
        try
        {
            var raw = await RawAppends.MeasureAsync(cluster, Appends, cancellationToken);
            await using var clients = ClientTurns.Start(cluster, run.Seed, run.PauseMs, cancellationToken);
            await using var route = RouteWatch.Start(cluster.Client, cancellationToken);
            var newWrites = new NewWrites(cluster.StorageConnectionString);
            var rounds = new KillRounds(cluster, clients, newWrites, route, run.Seed, run.Say, cancellationToken);
            await clients.BeginAsync();
            await run.RepeatAsync("SIGKILL of a leader", run.Kills, rounds.KillAsync);
            ReportKills(rounds);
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
        }
        finally
        {
            await cluster.KillEverythingAsync();
        }
    }

    private void ReportKills(KillRounds rounds)
    {
        budgets.Add("SIGKILL → both channels have accepted a write from an HTTP client", rounds.Total, FailoverRun.GoalMs);
        budgets.Add("  detection: SIGKILL → report received", rounds.Detection);
        budgets.Add("  decision: report received → state written", rounds.Decision);
        budgets.Add("  redirect: state written → that write", rounds.Redirect);
        budgets.Add("longest client wait for a response", rounds.Stall);
        budgets.Add("handler start → new state readable", rounds.Readable);
    }

    private void ReportOthers(KillRounds rounds)
    {
        budgets.Add("SIGSTOP → both channels have accepted a write", rounds.Silent, FailoverRun.GoalMs);
        budgets.Add("move: longest client wait", rounds.Move);
        budgets.Add("DELETE of a node: longest client wait", rounds.Removal);
    }

    private void ReportCosts(LocalCluster cluster, RawAppends raw)
    {
        budgets.AddText(
            "steady-state append, p50: at the leader, through the gateway",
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
