using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>A life that broke a promise.</summary>
/// <param name="Plan">The life, without the events that it did not get to.</param>
/// <param name="Violation">What it broke.</param>
/// <param name="Log">Its log.</param>
internal sealed record FailedLife(LifePlan Plan, ViolationException Violation, IReadOnlyList<string> Log)
{
    /// <summary>Null if the life keeps every promise.</summary>
    public static async Task<FailedLife?> OfAsync(LifePlan plan, Action<LifeSummary>? onPass = null)
    {
        var log = new List<string>();
        try
        {
            var summary = await LifeRun.RunAsync(plan, log.Add);
            onPass?.Invoke(summary);
            return null;
        }
        catch (ViolationException violation)
        {
            var begun = log.Count(line => line.Contains($" {LifeRun.EventMark} ", StringComparison.Ordinal));
            return new FailedLife(plan with { Events = [.. plan.Events.Take(begun)] }, violation, log);
        }
    }

    /// <summary>Leaves out ever fewer events while the same promise breaks, in at most <paramref name="maxLives"/>.</summary>
    public async Task<FailedLife> ShrinkAsync(int maxLives)
    {
        var shortest = this;
        for (var size = (Plan.Events.Count + 1) / 2; size > 0; size /= 2)
        {
            for (var first = 0; first < shortest.Plan.Events.Count && maxLives-- > 0;)
            {
                var events = shortest.Plan.Events;
                var shorter = await OfAsync(Plan with { Events = [.. events.Take(first), .. events.Skip(first + size)] });
                if (shorter?.Violation.Promise == Violation.Promise)
                {
                    shortest = shorter;
                }
                else
                {
                    first += size;
                }
            }
        }

        return shortest;
    }

    /// <summary>Saves the log, and describes the failure.</summary>
    public async Task<string> ReportAsync()
    {
        var file = Path.Combine(Directory.CreateTempSubdirectory("baton-life-").FullName, $"{Plan.Seed}.log");
        await File.WriteAllLinesAsync(file, [.. Log, Violation.Message]);
        return $"""
            {Violation.Message}
            {Plan}
            Its log is {file}. To repeat it:
              dotnet run --project tests/Cluster.Tests -- trace {Plan.Seed} {string.Join(',', Plan.Events.Select(e => e.Number))}
            """;
    }
}
