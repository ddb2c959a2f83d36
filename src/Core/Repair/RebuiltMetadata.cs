using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Repair;

/// <summary>When lost commands were written.</summary>
/// <param name="After">The time of the last record before them; null if that is not known.</param>
/// <param name="Before">The time of the first record after them; null if there is none.</param>
public sealed record LostPeriod(DateTimeOffset? After, DateTimeOffset? Before)
{
    /// <summary>Whether a change that was reported at this time, a moment after its record, may be one of them.</summary>
    public bool MayInclude(DateTimeOffset reportedAt) =>
        (After is null || reportedAt > After) && (Before is null || reportedAt <= Before + MetadataRebuild.ClockSkew);

    /// <summary>Whether such a change cannot be that of a readable record.</summary>
    public bool Includes(DateTimeOffset reportedAt) =>
        (After is null || reportedAt > After + MetadataRebuild.ClockSkew) && (Before is null || reportedAt < Before);
}

/// <summary>The result of a <see cref="MetadataRebuild"/>.</summary>
/// <param name="State">The metadata. Its log continues after this state's LSN.</param>
/// <param name="Tick">The time tick that the next record must exceed.</param>
public sealed record RebuiltMetadata(MetadataState State, long Tick)
{
    private const int TopicsListed = 200;

    /// <summary>The records that are known to be lost.</summary>
    public IReadOnlyList<LsnRange> Lost { get; init; } = [];

    /// <summary>See <see cref="ChannelRepair.Skipped"/>.</summary>
    public LsnRange? Skipped { get; init; }

    /// <summary>When the lost records were written, in order.</summary>
    public IReadOnlyList<LostPeriod> Periods { get; init; } = [];

    /// <summary>See <see cref="MetadataRebuild.MayLackDefinitions"/>. The cleanup of all topics is then held.</summary>
    public bool MayLackDefinitions { get; init; }

    /// <summary>The secondary that stands in for lost commands; null if none does.</summary>
    public string? TakenFrom { get; init; }

    /// <summary>The topics whose creation, restore or deletion is lost.</summary>
    public IReadOnlyList<LostTopic> Topics { get; init; } = [];

    /// <summary>The groups that it gives the log's start in some partitions, because their commits there may be lost.</summary>
    public IReadOnlyList<string> Rewound { get; init; } = [];

    /// <summary>The transactional ids whose transactions it aborts.</summary>
    public IReadOnlyList<string> Aborted { get; init; } = [];

    /// <summary>The first LSN that may be lost; null if none is.</summary>
    public long? FirstLostLsn => Lost.Count > 0 ? Lost[0].FirstLsn : Skipped?.FirstLsn;

    /// <summary>What the loss means for users, and what they should do after the repair.</summary>
    public IEnumerable<string> Consequences()
    {
        if (FirstLostLsn is null)
        {
            yield break;
        }

        var since = Periods is [{ After: { } at }, ..] ? $"from {InWords.Time(at)} on" : "of any age";
        if (State.Mirror is { IsCopy: true } mirror)
        {
            yield return $"Changes {since} may be lost. Mirrored topics, groups and users are copied again from cluster {mirror.Source}.";
        }
        else
        {
            if (TakenFrom is not null)
            {
                yield return $"The repair takes what cluster {TakenFrom} has of the changes {since}. Only the others can be lost.";
            }

            yield return $"Offset commits {since} may be lost, so groups may read messages again. Their members rejoin.";
            yield return $"A group that began to read a topic {since} may have left no trace of that. It then starts by its "
                + "auto.offset.reset, and with 'latest' SKIPS messages. Stop such consumers first, and run `baton groups reset` for them.";
            yield return $"Transactions {since} may be incomplete, or lack their offsets. Restart transactional producers that fail.";
            if (MayLackDefinitions)
            {
                yield return $"Changes of users, passwords, ACLs, quotas and topic configs {since} may be lost: a removed user or a "
                    + "replaced password may work again. Repeat those changes.";
                yield return "Retention and compaction stop in all topics. Check each topic's configs, and then run "
                    + $"`baton topics alter TOPIC --config {CleanupHold.Key}={CleanupHold.Enabled}`.";
            }
        }

        yield return $"`baton groups reset --as-of` will refuse times {since} until this repair, and `baton topics restore --at` may. "
            + "Earlier times stay in the restore window.";
        if (Rewound.Count > 0)
        {
            yield return $"These groups read from the start where they have no offset: {InWords.Few([.. Rewound.Select(Shown)])}.";
        }

        if (Aborted.Count > 0)
        {
            yield return $"The open transactions of {InWords.Few([.. Aborted.Select(Shown)])} are aborted.";
        }

        foreach (var topic in Topics.Take(TopicsListed))
        {
            yield return Describe(topic);
        }

        if (Topics.Count > TopicsListed)
        {
            yield return $"The commands of {Topics.Count - TopicsListed} more topics are lost. Their logs are kept in the same way.";
        }
    }

    private static string Shown(string name) => Names.Shown(name);

    private static string Describe(LostTopic topic)
    {
        var first = topic.Logs.ChannelOf(0);
        var logs = topic.Partitions == 1 ? $"log {first}" : $"logs {first} to {topic.Logs.ChannelOf(topic.Partitions - 1)}";
        return topic.Kind switch
        {
            LostTopicKind.Created => $"The creation of topic {topic.Name} is lost. It keeps its {logs}: check its configs.",
            LostTopicKind.Restored => $"The restore of topic {topic.Name} is lost. It keeps its {logs}: check its configs and offsets.",
            _ => $"The deletion of topic {topic.Name} is lost, and is repeated. "
                + $"`baton topics restore` can bring back its {logs} until Wal:RetainDeletedMs has passed since the first deletion.",
        };
    }
}
