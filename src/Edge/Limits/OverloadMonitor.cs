using System.Collections.Concurrent;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Metrics;
using Baton.Edge.Status;

namespace Baton.Edge.Limits;

/// <summary>Shows the budgets at which requests wait, in metrics and in the status. It only reports: nothing is decided by it.</summary>
public sealed class OverloadMonitor : IProblemSource
{
    /// <summary>Two seconds of waiting reach this ratio. It is left at most six seconds after the last wait.</summary>
    private const double OverloadedFrom = 1.0 / 3;

    private readonly ConcurrentQueue<Budget> _budgets = new();
    private readonly string _process;

    /// <summary>Defines the metrics.</summary>
    /// <param name="process">How the status names this process, as in "Gateway g1".</param>
    /// <param name="metrics">Its metrics.</param>
    public OverloadMonitor(string process, MetricRegistry metrics)
    {
        _process = process;
        metrics.Gauge(
            "baton_budget_usage_ratio",
            "Usage of a budget at which requests wait, where 1 is full.",
            ["budget"],
            () => _budgets.Select(b => new Sample((double)b.Used() / b.Limit.Max, b.Limit.Name)));
        metrics.Gauge(
            "baton_budget_wait_ratio",
            "The share of the last seconds in which requests waited for a budget.",
            ["budget"],
            () => _budgets.Select(b => new Sample(Math.Round(b.Waits.Ratio, 3), b.Limit.Name)));
    }

    /// <summary>Watches a budget. Call it once for each, at startup.</summary>
    /// <param name="limit">Its name, its size and the remedy.</param>
    /// <param name="symptom">Who waits for what, as in "requests wait for memory".</param>
    /// <param name="used">Is read at each scrape.</param>
    /// <param name="waits">The budget's owner tells it of every wait.</param>
    /// <param name="isFilledByOutage">Whether writes to unavailable partitions fill it. More capacity is then no remedy.</param>
    public void Track(Limit limit, string symptom, Func<long> used, WaitMeter waits, Func<bool>? isFilledByOutage = null) =>
        _budgets.Enqueue(new(limit, symptom, used, waits, isFilledByOutage));

    /// <inheritdoc/>
    public IEnumerable<ServiceProblem> Problems() => _budgets
        .Where(b => b.Waits.Ratio >= OverloadedFrom)
        .Select(b => b.IsFilledByOutage?.Invoke() == true ? Outage(b.Limit) : Overload(b.Limit, b.Symptom));

    private ServiceProblem Overload(Limit limit, string symptom) => new(
        ServiceProblem.Overloaded,
        limit.Name,
        FormattableString.Invariant($"{_process} is overloaded: {symptom} ({limit.Name} is limited to {limit.Max:N0})."),
        limit.Fix);

    private ServiceProblem Outage(Limit limit) => new(
        ServiceProblem.Limit,
        limit.Name,
        $"{_process} makes clients wait: writes to unavailable partitions fill {limit.Name}.",
        "Restore those partitions' leaders, or the gateway's network path to them. More capacity does not help.");

    private sealed record Budget(Limit Limit, string Symptom, Func<long> Used, WaitMeter Waits, Func<bool>? IsFilledByOutage);
}
