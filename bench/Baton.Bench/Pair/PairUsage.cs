using System.Diagnostics;
using Baton.Bench.Cost;
using Baton.Bench.Metadata;
using Baton.Bench.Promotion;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Spectre.Console;

namespace Baton.Bench.Pair;

/// <summary>The table of what both clusters use in each mode: storage calls, CPU and memory.</summary>
internal sealed class PairUsage(PairPlan plan, string storageLog)
{
    private readonly List<(string Mode, string What, string Value)> _cells = [];

    /// <summary>Adds a column with what is used while <paramref name="run"/> runs.</summary>
    public async Task<T> MeasureAsync<T>(TwoClusters pair, string mode, Func<Task<T>> run, CancellationToken ct)
    {
        int[] primary = [.. pair.A.ProcessIds, await pair.A.FunctionAppProcessIdAsync(ct)];
        int[] secondary = [.. pair.B.ProcessIds, await pair.B.FunctionAppProcessIdAsync(ct)];
        int[] all = [.. primary, .. secondary, Environment.ProcessId, pair.StorageProcessId];
        var (times, began) = (all.ToDictionary(id => id, id => new ProcessorTime(id)), DateTimeOffset.UtcNow);
        var result = await run();
        var ended = DateTimeOffset.UtcNow;
        var cores = times.ToDictionary(t => t.Key, t => t.Value.Cores(ended - began));

        await AddClusterAsync("primary", pair.A, primary);
        await AddClusterAsync("secondary", pair.B, secondary);
        AddCores("cores of the producer and the proxies", [Environment.ProcessId]);
        AddCores("cores of Azurite", [pair.StorageProcessId]);
        AddCores("cores in all", all);
        return result;

        async Task AddClusterAsync(string role, LocalCluster cluster, int[] processes)
        {
            var calls = await new CallCounter(cluster, storageLog).StorageCallsAsync(began, ended, ct);
            var bill = new StorageBill(calls, plan.Partitions, plan.Rate);
            Add($"{role}: billed blob writes a second", $"{bill.CountedWrites:0.0}");
            Add($"{role}: billed table calls a second", $"{bill.Rate(CallKind.Table):0.0}");
            Add($"{role}: journal blocks among both", $"{bill.Blocks:0.0}");

            var nodes = cluster.RunningNodes.Select(cluster.NodeProcessId).ToList();
            var leaders = (await cluster.Client.TopologyAsync(ct)).Channels.Where(c => c is { TopicId: not null, Leader: not null })
                .Select(c => cluster.NodeProcessId(cluster.NodeIndex(c.Leader!))).ToHashSet();
            Add($"{role}: nodes that lead", $"{leaders.Count}");
            AddCores($"{role}: cores of the gateway", [cluster.GatewayProcessId]);
            AddCores($"{role}: cores of the leaders", leaders);
            AddCores($"{role}: cores of the followers", nodes.Except(leaders));
            AddCores($"{role}: cores of the control plane", processes.Except([.. nodes, cluster.GatewayProcessId]));
            Add($"{role}: the gateway's peak memory so far", $"{PeakMegabytes(cluster.GatewayProcessId):0} MB");
            Add($"{role}: a node's peak memory so far", $"{nodes.Max(PeakMegabytes):0} MB");
        }

        void AddCores(string what, IEnumerable<int> processes) => Add(what, $"{processes.Sum(id => cores[id]):0.00}");

        void Add(string what, string value) => _cells.Add((mode, what, value));
    }

    public void Print()
    {
        var table = new Table().Border(TableBorder.Markdown)
            .AddColumns(["what", .. _cells.Select(c => c.Mode).Distinct(StringComparer.Ordinal)]);
        foreach (var row in _cells.GroupBy(c => c.What, c => c.Value, StringComparer.Ordinal))
        {
            table.AddRow(row.Prepend(row.Key).ToArray());
        }

        AnsiConsole.Write(table);
    }

    private static double PeakMegabytes(int processId)
    {
        using var process = Process.GetProcessById(processId);
        return process.PeakWorkingSet64 / 1e6;
    }
}
