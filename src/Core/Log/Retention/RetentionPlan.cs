using Baton.Core.Metadata.Topics;

namespace Baton.Core.Log.Retention;

/// <summary>Where retention has a partition start.</summary>
/// <param name="StartLsn">The new start; the present one where nothing is due.</param>
/// <param name="ToRefine">A coarse range of which a part is due.</param>
public sealed record RetentionPlan(long StartLsn, TimeRange? ToRefine)
{
    // Each move is a write to the manifest. So the start waits until a tenth of the limit is due, or this much.
    private const long MaxSlackMs = 60 * 60 * 1_000;
    private const long MaxSlackBytes = 64L * 1024 * 1024;

    /// <summary>
    /// Whole ranges go, from the oldest on: while all their records are older than <c>retention.ms</c>, or the rest still has
    /// <c>retention.bytes</c>.
    /// </summary>
    /// <param name="index">The partition.</param>
    /// <param name="policy">Its topic's.</param>
    /// <param name="startLsn">Where it starts now.</param>
    /// <param name="neededFromLsn">The lowest LSN that an open transaction or a secondary needs.</param>
    /// <param name="upgradedAtMs">No record counts as older than this: earlier versions did not apply the policy.</param>
    /// <param name="nowMs">The time.</param>
    public static RetentionPlan Of(TimeIndex index, TopicPolicy policy, long startLsn, long neededFromLsn, long upgradedAtMs, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(index);
        ArgumentNullException.ThrowIfNull(policy);
        var (bytes, nextLsn, isDue) = (index.Bytes, startLsn, false);
        foreach (var range in index.Ranges)
        {
            if (range.LastLsn >= startLsn)
            {
                var isOverdue = ExcessMs(range.FirstAppendMs) >= Slack(policy.RetentionMs, MaxSlackMs)
                    || bytes - policy.RetentionBytes >= Slack(policy.RetentionBytes, MaxSlackBytes);
                isDue |= isOverdue;
                if (!isDue || Math.Max(range.FirstLsn, startLsn) >= neededFromLsn || (range.IsGap && range == index.Ranges[^1]))
                {
                    break;
                }

                if (range.LastLsn >= neededFromLsn || !(ExcessMs(range.LastAppendMs) >= 0 || bytes - range.Bytes >= policy.RetentionBytes))
                {
                    return new RetentionPlan(nextLsn, isOverdue && range.IsCoarse ? range : null);
                }

                nextLsn = range.LastLsn + 1;
            }

            bytes -= range.Bytes;
        }

        return new RetentionPlan(nextLsn, null);

        long? ExcessMs(long appendMs) => Math.Max(0, nowMs - Math.Max(appendMs, upgradedAtMs)) - policy.RetentionMs;
    }

    private static long? Slack(long? limit, long most) => limit is { } given ? Math.Min(given / 10, most) : null;
}
