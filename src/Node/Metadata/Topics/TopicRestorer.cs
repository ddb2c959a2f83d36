using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Takes a topic's logs back from the sweep before the metadata leader restores it.
/// <code>
/// step                                     a crash behind it leaves
/// 1 each log's deletion mark is removed    a deleted topic whose logs are retained for longer
/// 2 the command and its record are written a topic with its configs and offsets, without leaders; the next metadata leader goes on
/// 3 TopicInitializer asks for channels     channels at terms above their logs'; asking again returns the same
/// 4 OffsetSkipper skips used offsets       see there
/// </code>
/// Step 1 and the sweep change a manifest conditionally, so one of them wins. If the sweep has won any log, nothing is restored. Each
/// attempt at step 3 repeats step 1, so the logs outlast a wait for room in the cluster.
/// </summary>
internal sealed class TopicRestorer(WalStore store, ICluster cluster, MirrorRole role, TimeProvider time)
{
    /// <summary>Step 1 for a client's commands. What the metadata rejects, or has done already, is left to it.</summary>
    /// <exception cref="ApiException">Conflict: a log is gone. Unavailable: storage does not respond.</exception>
    public async Task PrepareAsync(MetadataState state, IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        if (!commands.Any(c => c is RestoreTopic) || MetadataRules.CheckAll(state, commands) is not null)
        {
            return;
        }

        foreach (var restore in commands.OfType<RestoreTopic>())
        {
            if (state.Restorable.Find(restore.TopicId) is { } topic && await ReclaimAsync(topic, ct) is { } problem)
            {
                throw new ApiException(ApiErrorCode.Conflict, $"Topic '{topic.KafkaName()}' cannot be restored: {problem}.");
            }
        }
    }

    /// <summary>What the write of these commands must add: the deny ACLs of new names, and each <see cref="DeletedSource"/>.</summary>
    /// <exception cref="ApiException">Conflict: a new name lacks deny ACLs, which only the primary can create.</exception>
    public IReadOnlyList<MetadataCommand> AdditionsTo(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        if (!commands.Any(c => c is RestoreTopic)
            || MetadataRules.CheckAll(state, DateTimeOffset.UnixEpoch, commands, out var after) is not null)
        {
            return [];
        }

        var additions = new List<MetadataCommand>();
        foreach (var (kept, topic) in ReturningTopic.In(state, commands).Where(t => t.Source.Lifecycle.Was is not TopicLifecycle.Restoring))
        {
            var source = new DeletedSource(kept.KafkaName(), kept.TopicId);
            var rights = new RestoreRights(after.Users, source.Topic, topic.KafkaName);
            if (rights.Denies.Count > 0 && IsForPrimary([.. rights.Commands()]) && !IsForPrimary(commands))
            {
                throw new ApiException(
                    ApiErrorCode.Conflict,
                    $"The new name lacks the deny ACLs of topic '{source.Topic}'. First run {rights.DenyLines()} at the primary.");
            }

            additions.AddRange(rights.Commands());
            foreach (var deny in rights.Commands())
            {
                after = after.Apply(after.LastLsn + 1, DateTimeOffset.UnixEpoch, deny);
            }

            // A topic without room for another config is restored all the same.
            var note = source.StoreIn(topic.Name);
            var isThere = after.Topics.GetValueOrDefault(topic.Name)?.TopicId == topic.TopicId;
            if (isThere && MetadataRules.Check(after, note) is null && !IsForPrimary([note]))
            {
                additions.Add(note);
            }
        }

        return additions;

        bool IsForPrimary(IReadOnlyList<MetadataCommand> some) => role.CheckCommands(some, state)?.Code == ApiErrorCode.ReplicateViolation;
    }

    /// <summary>A client's commands with the records of their restores. It needs the log's lock, since a record names an LSN.</summary>
    public IReadOnlyList<MetadataCommand> WithRecords(MetadataState head, IReadOnlyList<MetadataCommand> commands) =>
        ReturningTopic.StoreRecords(head, commands, role.ClusterId, time.GetUtcNow()) is [_, ..] stores
            ? [.. commands, .. stores]
            : commands;

    /// <summary>The ids of the restores among commands that were written from <paramref name="firstLsn"/> on; null for none.</summary>
    public IReadOnlyList<string>? FindIds(MetadataState state, IReadOnlyList<MetadataCommand> commands, long firstLsn)
    {
        var ids = from command in commands.Index()
                  where command.Item is RestoreTopic
                  let id = ReturningTopic.IdOf(role.ClusterId, firstLsn + command.Index)
                  where state.FindRestore(id) is not null
                  select id;
        return ids.ToList() is [_, ..] found ? found : null;
    }

    /// <summary>A secondary's commands, changed so that a restored topic is not copied again if its logs are still here.</summary>
    /// <exception cref="ApiException">Unavailable: storage does not respond.</exception>
    public async Task<IReadOnlyList<MetadataCommand>> ReuseLogsAsync(
        MetadataState state, IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        if (!commands.Any(c => c is MirrorTopic { Topic.RestoredFrom: not null }))
        {
            return commands;
        }

        var result = new List<MetadataCommand>();
        foreach (var command in commands)
        {
            result.Add(
                command is MirrorTopic { Topic: var topic } && !state.Topics.ContainsKey(topic.Name)
                && state.Restorable.FindCopyOf(topic) is { } kept && await ReclaimAsync(kept, ct) is null
                    ? new RestoreMirroredTopic(kept.TopicId, topic)
                    : command);
            state = state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, result[^1]);
        }

        return result;
    }

    /// <summary>Why the logs cannot be had; null once they are safe.</summary>
    private async Task<string?> ReclaimAsync(RestorableTopic topic, CancellationToken ct)
    {
        try
        {
            var channels = topic.Channels().ToHashSet(StringComparer.Ordinal);
            var taken = (await cluster.TopologyAsync(ct)).Channels.FirstOrDefault(c => c.TopicId is null && channels.Contains(c.Name));
            return taken is not null ? $"channel {taken.Name} now exists without a topic"
                : await store.ReclaimAsync(channels, ct) is null ? "its logs were erased after Wal:RetainDeletedMs"
                : null;
        }
        catch (Exception e) when (e is WalFaultedException or ControlPlaneException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Topic '{topic.KafkaName()}' was not restored: {e.Message}")
            {
                RetryAfterSeconds = 1,
            };
        }
    }
}
