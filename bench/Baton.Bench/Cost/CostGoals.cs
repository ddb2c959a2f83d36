using Baton.Storage.Wal;

namespace Baton.Bench.Cost;

/// <summary>What a cluster with the deployed settings must achieve at 1 MB/s.</summary>
internal static class CostGoals
{
    /// <summary>Messages a second, and consumers, up to which the goals hold.</summary>
    public const int Rate = 1_000, Consumers = 4;

    private const int FewPartitions = 100;

    /// <summary>A line for each goal that an application has missed.</summary>
    public static IEnumerable<string> Missed(CostPlan plan, int partitions, ApplicationResult result)
    {
        if (plan is not { Rate: <= Rate, Consumers: <= Consumers, Conditions.IsPacedAsDeployed: true } || result.Application.IsBulk)
        {
            return [];
        }

        return Of(plan, partitions, result)
            .Where(goal => goal.Value > goal.Most)
            .Select(goal => $"{result.Application.Name} misses the goal for {goal.What}: {goal.Value:0.##}, above {goal.Most:0.##}");
    }

    private static IEnumerable<(string What, double Value, double Most)> Of(CostPlan plan, int partitions, ApplicationResult result)
    {
        // Each partition is flushed once in Wal:FlushAfterMs, however little it has.
        var (application, hasFew) = (result.Application, partitions <= FewPartitions);
        var moreFlushes = Math.Max(0, partitions - FewPartitions) * 1_000.0 / new WalOptions().FlushAfterMs;
        yield return ("blob writes a second", Math.Round(result.Bill.Writes - moreFlushes), application.IsCompacted ? 41 : 31);

        // The other goals are for the default broker ids and linger.
        if (plan.BrokerIds is not null || application.LingerMs is not null)
        {
            yield break;
        }

        if (application.IsIdempotent && result.Acknowledgement.Count > 0)
        {
            yield return ("the median acknowledgement in ms", result.Acknowledgement.Percentile(0.5), hasFew ? 50 : 200);
            if (hasFew)
            {
                yield return ("the p99 acknowledgement in ms", result.Acknowledgement.Percentile(0.99), 200);
            }
        }

        if (hasFew && application.Copies && result.EndToEnd is { Count: > 0 } endToEnd)
        {
            yield return ("the median end to end in ms", endToEnd.Percentile(0.5), 400);
        }

        if (hasFew && application.Consumption == Consumption.AutoCommit)
        {
            yield return ("cores", result.Cores, 0.25);
        }
    }
}
