using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>What the configs of a returning topic erase. Its deadline also ends its name's <see cref="TopicRemnants"/>.</summary>
public static class RestoreErasure
{
    /// <summary>The warnings about deadlines.</summary>
    /// <param name="name">The Kafka name of the returning topic.</param>
    /// <param name="deadlineMs">Its deadline; null for none.</param>
    /// <param name="replaced">The configs of the topic that it replaces; null if it replaces none.</param>
    /// <param name="otherDeleted">How many other deleted topics have that name.</param>
    public static IEnumerable<string> OfDeadlines(
        string name, long? deadlineMs, IReadOnlyDictionary<string, string>? replaced, int otherDeleted)
    {
        if (replaced is not null && RestoreWindow.DeadlineOf(replaced) is { } ownMs)
        {
            yield return $"The replaced topic {name} has max.compaction.lag.ms={DurationText.Format(ownMs)}, so it is restorable for at "
                + "most that long, and perhaps only for seconds. Then it is erased, and no undo is possible.";
        }

        List<string> erased = replaced is null ? [] : ["the replaced topic"];
        erased.AddRange(otherDeleted == 0 ? [] : [$"{InWords.Count(otherDeleted, "deleted topic")} of that name"]);
        if (deadlineMs is { } ms && erased.Count > 0)
        {
            var noUndo = replaced is null ? "" : " No undo is possible after that. To keep both, restore it under another name.";
            yield return $"Topic {name} returns with max.compaction.lag.ms={DurationText.Format(ms)}, which erases "
                + $"{string.Join(" and ", erased)} that long after the restore.{noUndo}";
        }
    }

    /// <summary>The warnings about a returning policy that removes more than today's.</summary>
    public static IEnumerable<string> OfCleanup(string name, TopicPolicy returning, TopicPolicy today)
    {
        if (returning.RetentionMs is { } ms && ms < (today.RetentionMs ?? long.MaxValue))
        {
            yield return $"Topic {name} returns with a shorter retention, which deletes its restored messages "
                + $"{DurationText.Format(ms)} after the restore.";
        }

        if (returning.RetentionBytes is { } bytes && bytes < (today.RetentionBytes ?? long.MaxValue))
        {
            yield return FormattableString.Invariant(
                $"Topic {name} returns with a lower retention.bytes, which deletes a partition's oldest messages beyond {bytes} bytes.");
        }

        if (returning.RunsCompaction && !today.RunsCompaction)
        {
            yield return $"Topic {name} returns compacted, which removes all but the last message of each key.";
        }
    }
}
