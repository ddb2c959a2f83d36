using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Metadata;
using Baton.Node.Restore.Copying;

namespace Baton.Node.Restore;

/// <summary>Finds the topic that had a name at a time, or else the earliest time at which it can be restored.</summary>
internal sealed class PastTopics(MetadataHistory history, PastLogs logs, TimeProvider time)
{
    /// <summary>Each takes a replay of the metadata.</summary>
    private const int MaxPredecessors = 4;

    /// <exception cref="ApiException">InvalidArgument or Conflict: it cannot be restored. Unavailable: retry.</exception>
    public async Task<PastTopic> FindAsync(MetadataState now, string kafkaName, DateTimeOffset at, CancellationToken ct)
    {
        var name = KafkaNames.TopicOf(kafkaName);
        var (earliest, why) = (at, "");
        var beginning = await history.BeginningAsync(ct);
        Raise(beginning.At, beginning.Cause);

        // A leader with a faster clock may have dated a new cluster's first record.
        var then = earliest > at && earliest > time.GetUtcNow() ? now : await history.TopicsAtAsync(earliest, ct);
        if (!then.Topics.TryGetValue(name, out var topic))
        {
            topic = await FindFirstAsync(await FindNextAsync(now, kafkaName, earliest, ct), earliest, ct);
            Raise(topic.CreatedAt, "it did not exist then");
        }

        var past = new PastTopic(then, topic);
        if (past.ConfigIn(now) is not { } config)
        {
            var next = now.Topics.GetValueOrDefault(name);
            throw Refusal(
                kafkaName, "it was deleted, and its logs are no longer retained (Wal:RetainDeletedMs) or erased", next?.CreatedAt);
        }

        if (TopicCodec.LifecycleOf(config).IsFilling)
        {
            throw Refusal(kafkaName, "the import or restore that created it has not finished", earliest: null);
        }

        if (earliest <= time.GetUtcNow() && IsFilling(earliest == at ? then : await history.TopicsAtAsync(earliest, ct), topic))
        {
            Raise(await FindFinishAsync(topic, earliest, ct), "the import or restore that created it had not finished");
        }

        Raise(
            (await Task.WhenAll(past.Channels.Select(channel => logs.EarliestAsync(channel, ct)))).Max(),
            "records of that time have left the restore window (file.delete.delay.ms, Wal:RetainRemovedMs), or were erased by "
            + "max.compaction.lag.ms or `baton topics erase`");
        return earliest == at && then.Topics.ContainsKey(name) ? past : throw Refusal(kafkaName, why, earliest);

        void Raise(DateTimeOffset limit, string reason) => (earliest, why) = limit > earliest ? (limit, reason) : (earliest, why);
    }

    private static bool IsFilling(MetadataState state, TopicState topic) => state.FindImporting(topic.ChannelOf(0)) is not null;

    private static ApiException Refusal(string kafkaName, string why, DateTimeOffset? earliest) => new(
        ApiErrorCode.Conflict,
        $"Topic {kafkaName} cannot be restored to that time: {why}."
        + (earliest is { } at ? $" The earliest possible time is {InWords.Time(at.AddTicks(TimeSpan.TicksPerSecond - 1))}." : ""));

    /// <summary>The first topic that got the name after <paramref name="after"/>.</summary>
    private async Task<TopicState> FindNextAsync(MetadataState now, string kafkaName, DateTimeOffset after, CancellationToken ct)
    {
        var name = KafkaNames.TopicOf(kafkaName);
        var deleted = now.Restorable.All.Where(topic => topic.Name == name).ToList();
        var state = deleted.Find(topic => topic.DeletedAt > after) is { } next
            ? await history.TopicsAtAsync(next.DeletedAt.AddMilliseconds(-1), ct)
            : now;
        return state.Topics.GetValueOrDefault(name) ?? throw new ApiException(
            ApiErrorCode.Conflict,
            $"There was no topic {kafkaName} at that time. " + (deleted is [.., var last]
                ? $"It was deleted at {InWords.Time(last.DeletedAt)}. Give an earlier time, or leave --at out."
                : "`baton topics` and `baton topics --deleted` list the topics."));
    }

    /// <summary>Goes back through the topics that it has replaced. One that was restored since is no longer among the deleted.</summary>
    private async Task<TopicState> FindFirstAsync(TopicState topic, DateTimeOffset after, CancellationToken ct)
    {
        for (var steps = 0; steps < MaxPredecessors && topic.Restored is not null && topic.CreatedAt > after; steps++)
        {
            if (!(await history.TopicsAtAsync(topic.CreatedAt.AddMilliseconds(-1), ct)).Topics.TryGetValue(topic.Name, out var replaced))
            {
                break;
            }

            topic = replaced;
        }

        return topic;
    }

    /// <summary>The metadata does not store when an import ended, so a bisection finds the second.</summary>
    private async Task<DateTimeOffset> FindFinishAsync(TopicState topic, DateTimeOffset fillingAt, CancellationToken ct)
    {
        var (filling, finished) = (fillingAt.ToUnixTimeSeconds(), time.GetUtcNow().ToUnixTimeSeconds() + 1);
        while (filling + 1 < finished)
        {
            var middle = (filling + finished) / 2;
            var state = await history.TopicsAtAsync(DateTimeOffset.FromUnixTimeSeconds(middle), ct);
            (filling, finished) = IsFilling(state, topic) ? (middle, finished) : (filling, middle);
        }

        return DateTimeOffset.FromUnixTimeSeconds(finished);
    }
}
