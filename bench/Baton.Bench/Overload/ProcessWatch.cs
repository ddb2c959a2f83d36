using System.Collections.Concurrent;
using System.Diagnostics;
using Baton.Core.Monitoring.Status;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.Bench.Overload;

/// <summary>Polls every gateway and node for its problems and its memory.</summary>
internal sealed class ProcessWatch(LocalCluster[] clusters, ChildProcess secondGateway) : IAsyncDisposable
{
    private const string Listening = "Baton gateway listening on ";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly int _started = clusters.Sum(c => c.ProcessIds.Count);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _polls = [];
    private readonly ConcurrentDictionary<string, long> _peakBytes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (long At, string Cause)> _overloaded = new(StringComparer.Ordinal);
    private int _failedPolls;

    public static async Task<ProcessWatch> StartAsync(LocalCluster[] clusters, ChildProcess secondGateway, CancellationToken ct)
    {
        var line = await secondGateway.WaitForLineAsync(l => l.Contains(Listening, StringComparison.Ordinal), StartTimeout, ct);
        var watch = new ProcessWatch(clusters, secondGateway);
        watch.Add(clusters[0], $"{clusters[0].ClusterId}-gateway2", secondGateway.Id, new Uri(line.Split(Listening)[1].Trim()));
        foreach (var cluster in clusters)
        {
            watch.Add(cluster, $"{cluster.ClusterId}-gateway", cluster.GatewayProcessId, cluster.Gateway);
            foreach (var node in cluster.RunningNodes)
            {
                watch.Add(cluster, cluster.NodeId(node), cluster.NodeProcessId(node), cluster.NodeAddress(node));
            }
        }

        return watch;
    }

    /// <summary>The last report of overload from each process that has made one since a <see cref="Stopwatch"/> timestamp.</summary>
    public List<string> OverloadedSince(long since) =>
        [.. _overloaded.Where(p => p.Value.At >= since).Select(p => $"{p.Key}: {p.Value.Cause}").Order(StringComparer.Ordinal)];

    public void AddTo(Budgets budgets, int kills)
    {
        budgets.AddCount("status requests that failed", Volatile.Read(ref _failedPolls));
        foreach (var (name, bytes) in _peakBytes.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            budgets.AddText($"peak resident memory of {name}", "", $"{bytes / 1e6:0} MB");
        }

        budgets.AddCount("dead processes", _started - clusters.Sum(c => c.ProcessIds.Count) + (secondGateway.HasExited ? 1 : 0), kills);
    }

    public async ValueTask DisposeAsync()
    {
        using (_stop)
        {
            await _stop.CancelAsync();
            await Task.WhenAll(_polls);
        }
    }

    private void Add(LocalCluster cluster, string name, int processId, Uri address) =>
        _polls.Add(PollAsync(cluster.Client, name, processId, address, _stop.Token));

    private async Task PollAsync(ClusterClient client, string name, int processId, Uri address, CancellationToken stop)
    {
        using var process = Process.GetProcessById(processId);
        while (!stop.IsCancellationRequested && !process.HasExited)
        {
            try
            {
                await Task.Delay(Interval, stop);
                process.Refresh();
                _peakBytes[name] = Math.Max(_peakBytes.GetValueOrDefault(name), process.PeakWorkingSet64);
                var problems = await client.NodeAsync<List<ServiceProblem>>(
                    address, HttpMethod.Get, "status/problems", content: null, asControlPlane: false, stop);
                if (problems.Value.Find(p => p.Kind == "overloaded") is { } problem)
                {
                    _overloaded[name] = (Stopwatch.GetTimestamp(), problem.Cause);
                }
            }
            catch (Exception e) when (process.HasExited || e is HttpRequestException or ApiAnswerException or OperationCanceledException)
            {
                Interlocked.Add(ref _failedPolls, process.HasExited ? 0 : 1);
            }
        }
    }
}
