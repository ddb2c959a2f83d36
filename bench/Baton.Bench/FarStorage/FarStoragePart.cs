using Baton.Bench.Failover;
using Baton.DevHost.Clusters;

namespace Baton.Bench.FarStorage;

/// <summary>Leaders killed in a cluster whose storage is some milliseconds away, as Azure's is, and what they cost there.</summary>
internal sealed class FarStoragePart(LocalMachine machine, FailoverRun run, Budgets budgets, CancellationToken cancellationToken)
{
    public const string ClusterId = "far";
    private readonly List<Failure> _failures = [];

    public async Task RunAsync()
    {
        var account = machine.StorageConnectionString(ClusterId);
        var delay = TimeSpan.FromMilliseconds(run.StorageDelayMs);
        await using var far = await FarAccount.StartAsync(account, KillRounds.Nodes, delay, cancellationToken);
        var cluster = await machine.StartClusterAsync(
            ClusterId,
            o => far.Before(run.Conditions.Apply(machine, o) with { Nodes = KillRounds.Nodes, ReplicationFactor = KillRounds.Nodes }),
            cancellationToken);
        try
        {
            await using var clients = ClientTurns.Start(cluster, run.Seed, run.PauseMs, cancellationToken);
            await using var route = RouteWatch.Start(cluster.Client, cancellationToken);
            var rounds = new KillRounds(cluster, clients, new NewWrites(account), route, run.Seed, run.Say, cancellationToken);
            await clients.BeginAsync();
            var where = $", with {run.StorageDelayMs} ms of storage latency";
            await run.RepeatAsync($"SIGKILL of a leader{where}", run.Kills, async () =>
            {
                far.TakeCalls();
                var (times, first) = await rounds.KillAsync();
                var chain = CallChain.Of(far.TakeCalls(), first.Channel, times.ObservedAt, first.At);
                _failures.Add(new Failure(rounds.Total.Last, times.ObservedAt, chain));
            });
            await clients.RestAsync();
            Report(cluster, rounds.Total, where);
            await clients.ReportAsync(budgets, where, run.Say);
        }
        finally
        {
            await cluster.KillEverythingAsync();
        }
    }

    private void Report(LocalCluster cluster, Samples total, string where)
    {
        budgets.Add($"SIGKILL → both channels have accepted a write{where}", total);
        var middle = (_failures.Count - 1) / 2;
        var calls = _failures.Select(f => f.Calls.Count).Order().ToList();
        var median = _failures.OrderBy(f => f.Ms).ElementAt(middle);
        budgets.AddText("  sequential storage calls, report received → that write", $"{calls[middle]}", $"{calls[^1]}");

        Console.WriteLine($"Sequential storage calls of the median failover ({median.Ms:0} ms), since its report was received:");
        foreach (var call in median.Calls)
        {
            var (at, took) = ((call.Began - median.ReportedAt).TotalMilliseconds, (call.Ended - call.Began).TotalMilliseconds);
            var who = call.By == FarAccount.ControlPlane ? "control plane" : cluster.NodeId(call.By);
            Console.WriteLine($"{$"+{at:0}",8} ms  {took,4:0} ms  {who}: {call.What}");
        }
    }

    private sealed record Failure(double Ms, DateTimeOffset ReportedAt, IReadOnlyList<ChainedCall> Calls);
}
