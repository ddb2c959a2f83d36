namespace Baton.Core.Monitoring.Drill;

/// <summary>What became of the writes of a drill, which are numbered from 1 and sent one after the other.</summary>
/// <param name="Lost">Acknowledged, and not in the log.</param>
/// <param name="Doubled">In the log more than once.</param>
/// <param name="Misplaced">In the log behind a later one.</param>
public sealed record DrillLog(int Lost, int Doubled, int Misplaced)
{
    /// <summary>
    /// Compares what was acknowledged with what the log has, in its order. What was sent and not acknowledged may be there or not.
    /// </summary>
    public static DrillLog Of(IEnumerable<long> acknowledged, IEnumerable<long> read)
    {
        ArgumentNullException.ThrowIfNull(acknowledged);
        ArgumentNullException.ThrowIfNull(read);
        var (seen, doubled, misplaced, last) = (new HashSet<long>(), 0, 0, 0L);
        foreach (var number in read)
        {
            if (!seen.Add(number))
            {
                doubled++;
            }
            else if (number < last)
            {
                misplaced++;
            }

            last = Math.Max(last, number);
        }

        return new DrillLog(acknowledged.Count(n => !seen.Contains(n)), doubled, misplaced);
    }
}
