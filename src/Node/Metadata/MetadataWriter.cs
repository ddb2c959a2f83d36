using Baton.Core.Api;
using Baton.Core.Audit;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Topics;
using Baton.Node.Audit;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Leadership;
using Baton.Node.Mirror;
using Baton.Node.Replication;
using Baton.Node.Restore;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata;

/// <summary>Commands at the leader: checked, written, applied; with <c>Metadata:Commit = Quorum</c> confirmed by a majority; and new topics given their leaders, before they are answered.</summary>
internal sealed class MetadataWriter(
    MetadataCopy copy,
    TopicInitializer initializer,
    LeaderHints hints,
    ICluster cluster,
    SecondaryTopicGuard secondary,
    MirrorRole role,
    ClusterFeatures features,
    IdleEviction eviction,
    DeletedTopics deletedTopics,
    DeletedChannels deletedChannels,
    TopicRestorer restorer,
    AuditTrail audit,
    MetadataMetrics metrics,
    IOptions<MetadataSettings> settings,
    IOptions<NodeSettings> node)
{
    private readonly Lock _gate = new();
    private Task<IReadOnlySet<string>?>? _channels;

    /// <summary>Writes commands that change no topic, user or ACL.</summary>
    public Task<MetadataCommandsResponse> WriteAsync(
        LedChannel led, IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, CancellationToken ct) =>
        WriteAsync(led, commands, producer, author: null, ct);

    /// <summary>Writes commands, all or none.</summary>
    /// <exception cref="ApiException">The state refuses one; or the log, a majority or the control plane is not there.</exception>
    public async Task<MetadataCommandsResponse> WriteAsync(
        LedChannel led, IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, Author? author, CancellationToken ct)
    {
        IReadOnlyList<MetadataCommand> whole = [.. commands.Select(c => MetadataRules.WithDefaults(c, settings.Value.DefaultPartitions, settings.Value.DefaultReplicationFactor))];
        if (TopicConfigRules.CheckCommands(copy.State, whole) is { } invalid)
        {
            throw invalid.ToException();
        }

        if (whole.Any(c => c.ChangesUsers) && copy.State.UsersLsn == 0
            && await features.CheckAsync(Feature.Users, ct) is { } unsupported)
        {
            throw unsupported.ToExceptionWithRetryAfter();
        }

        List<string> toPlace =
            [.. whole.Select(c => (c as CreateTopic)?.Name ?? (c as GrowTopic)?.Name ?? (c as RestoreTopic)?.Target()).OfType<string>()];
        if (toPlace.Count > 0)
        {
            await RefuseImpossibleAsync(whole, ct);
            await restorer.PrepareAsync(copy.State, whole, ct);
        }

        // Before the write, because a client takes "already exists" for the success of an attempt that timed out.
        await deletedChannels.RemovePredecessorsAsync(led, whole.SelectMany(NamesTakenBy), ct);

        var deleted = whole.OfType<DeleteTopic>().Select(c => copy.State.Topics.GetValueOrDefault(c.Name ?? "")).OfType<TopicState>();
        await secondary.CheckDeleteAsync([.. deleted], ct);
        var awaitedBy = AwaitedBy(whole);
        await (awaitedBy is null ? Task.CompletedTask : AdmitAsync(led));
        var toWrite = await deletedTopics.MakeRestorableAsync(whole, ct);
        var written = await eviction.WithRoomAsync(led, whole, () => AppendAsync(led, toWrite, producer, author, awaitedBy), ct);
        metrics.Written(whole.Count);
        if (settings.Value.Commit == MetadataCommit.Quorum)
        {
            await ConfirmAsync(led, written.LastLsn, ct);
        }

        if (toPlace.Count > 0)
        {
            await initializer.InitializeAsync(led, toPlace, TimeSpan.FromMilliseconds(settings.Value.ForwardTimeoutMs), ct);
        }

        // And again, for a topic that this request or a concurrent one has deleted since.
        await deletedChannels.RemovePredecessorsAsync(led, whole.SelectMany(NamesTakenBy), ct);
        if (awaitedBy is not null)
        {
            await led.Secondaries.ConfirmAsync(written.LastLsn, awaitedBy);
        }

        return new MetadataCommandsResponse(written.FirstLsn, written.LastLsn, led.Term, node.Value.Id, MetadataViews.Created(copy.State, whole, written.FirstLsn, written.LastLsn));
    }

    /// <summary>Writes a Kafka client's offsets, however many they are: see <see cref="LedChannel.RepeatableCommandsAsync"/>.</summary>
    public async Task CommitAsync(
        LedChannel led,
        IReadOnlyList<MetadataCommand> commands,
        ProducerStamp? producer,
        Func<MetadataState, ApiError?>? check,
        CancellationToken ct)
    {
        var awaitedBy = AwaitedBy(commands);
        await (awaitedBy is null ? Task.CompletedTask : AdmitAsync(led));
        var written = await eviction.WithRoomAsync(led, commands, () => led.RepeatableCommandsAsync(commands, producer, check), ct);
        metrics.Written(commands.Count);
        await (settings.Value.Commit == MetadataCommit.Quorum ? ConfirmAsync(led, written.LastLsn, ct) : Task.CompletedTask);
        await (awaitedBy is null ? Task.CompletedTask : led.Secondaries.ConfirmAsync(written.LastLsn, awaitedBy));
    }

    /// <summary>As <see cref="LedChannel.DecideAsync"/>, and confirmed as a client's commands are.</summary>
    public async Task DecideAsync(LedChannel led, Func<MetadataState, IReadOnlyList<MetadataCommand>> decide, CancellationToken ct)
    {
        var (count, mirror) = (0, role.Mirror);
        var lsn = await led.DecideAsync(head =>
        {
            var commands = decide(head);
            count = commands.Count;
            return commands;
        });
        metrics.Written(count);
        await (settings.Value.Commit == MetadataCommit.Quorum ? ConfirmAsync(led, lsn, ct) : Task.CompletedTask);
        await (mirror is not null ? led.Secondaries.ConfirmAsync(lsn, mirror) : Task.CompletedTask);
    }

    /// <summary>Under RPO 0, waits until the secondaries have the metadata through <paramref name="lsn"/>.</summary>
    public Task ConfirmSecondariesAsync(LedChannel led, long lsn) =>
        role.Mirror is { } mirror ? led.Secondaries.ConfirmAsync(lsn, mirror) : Task.CompletedTask;

    /// <summary>The same for commands that were in effect by then, if they change anything that is mirrored.</summary>
    public Task ConfirmSecondariesAsync(LedChannel led, long lsn, IReadOnlyList<MetadataCommand> commands) =>
        AwaitedBy(commands) is { } mirror ? led.Secondaries.ConfirmAsync(lsn, mirror) : Task.CompletedTask;

    /// <summary>Holds a client's change while a secondary exceeds the lag limit. Under RPO 0 the change waits after its write.</summary>
    /// <exception cref="ApiException">Unavailable.</exception>
    public Task AdmitAsync(LedChannel led) =>
        role.Mirror is { MaxLagMs: > 0 } && role.CheckGroups() is null ? led.Secondaries.AdmitAsync() : Task.CompletedTask;

    private static IEnumerable<string> NamesTakenBy(MetadataCommand command) => command switch
    {
        CreateTopic { Name: { } name } => [name],
        RestoreTopic { Name: { } name } restore => [name, restore.Target()],
        _ => [],
    };

    private MirrorStanding? AwaitedBy(IReadOnlyList<MetadataCommand> commands) => role.Mirror is { } mirror
        && commands.Any(c => !c.IsInternal && MirrorAccess.ChangesMirrored(c, copy.State, mirror.Topics!)) ? mirror : null;

    private async Task<AppendResponse> AppendAsync(
        LedChannel led, IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, Author? author, MirrorStanding? awaitedBy)
    {
        try
        {
            var (written, before) = await led.CommandWithStateAsync(commands, producer);
            if (before is not null && author is not null)
            {
                audit.Record(before, commands, author);
            }

            return written;
        }
        catch (ApiException e) when (awaitedBy is not null
            && e.Error is { Code: ApiErrorCode.Conflict or ApiErrorCode.NotFound, Limit: null })
        {
            // To a client that retries, "exists" and "not found" say that its first attempt has succeeded.
            await led.Secondaries.ConfirmAsync((await led.MetadataHeadAsync()).LastLsn, awaitedBy);
            throw;
        }
    }

    // A topic whose channels cannot be would be in the log for good, and never have leaders. What the state refuses, or has done already,
    // is left to it; a channel that comes up a moment later is met by the initializer.
    private async Task RefuseImpossibleAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        var state = copy.State;
        var wanted = NewChannels(state, commands).Take(PartitionInitializer.MaxChannels).ToList();
        if (wanted.Count == 0 || await ChannelsAsync().WaitAsync(ct) is not { } there)
        {
            return;
        }

        // Another's creation may have been sooner; the state knows its topic by now.
        var (topic, taken, _) = wanted.Find(w => there.Contains(w.Channel) && !state.IsOfFormerTopic(w.Channel));
        if (taken is not null && copy.State.FindPartition(taken) is null)
        {
            throw new ApiException(ApiErrorCode.Conflict, NameTaken(topic, taken, exists: state.Topics.ContainsKey(topic)));
        }

        // Reading the route has refreshed the known state.
        var channels = wanted.Select(w => new WantedChannel(w.Channel, w.ReplicationFactor));
        var full = PartitionInitializer.CheckRoom(there.Count, wanted.Count(w => !there.Contains(w.Channel)))
            ?? (cluster.Known is { } known ? StateSize.CheckRoom(known, channels) : null);
        if (full is not null)
        {
            throw full.ToException();
        }
    }

    // Topics that are created together share one read of the route.
    private Task<IReadOnlySet<string>?> ChannelsAsync()
    {
        lock (_gate)
        {
            return _channels = _channels is { IsCompleted: false } ? _channels : hints.AllThereAsync(CancellationToken.None);
        }
    }

    // A channel cannot be deleted. Each deletion of a topic raises its generation, which is part of its channels' names.
    private static string NameTaken(string topic, string channel, bool exists) =>
        $"topic {topic} cannot {(exists ? "grow" : "be created")}: channel {channel} exists and belongs to no topic. " + (exists
            ? "Use another topic, or delete this one with its messages and create it again: its channels then get other names"
            : "Choose another name, or send "
                + $$"""{"commands":[{"type":"CreateTopic","name":"{{topic}}"},{"type":"DeleteTopic","name":"{{topic}}"}]}"""
                + " to POST /metadata/commands and create the topic again: its channels then get other names");

    // By the state after all commands: a topic that the same request deletes again needs no channels.
    private static IEnumerable<(string Topic, string Channel, int ReplicationFactor)> NewChannels(
        MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        if (MetadataRules.CheckAll(state, DateTimeOffset.UnixEpoch, commands, out var after) is not null)
        {
            return [];
        }

        return after.UnassignedTopics.Select(name => after.Topics[name]).SelectMany(topic =>
        {
            var before = state.Topics.GetValueOrDefault(topic.Name);
            var had = before?.TopicId == topic.TopicId ? before.PartitionCount : 0;
            return Enumerable.Range(had, topic.PartitionCount - had).Select(p => (topic.Name, topic.ChannelOf(p), topic.ReplicationFactor));
        });
    }

    private async Task ConfirmAsync(LedChannel led, long lsn, CancellationToken ct)
    {
        // This node is one of them, and has it.
        var nodes = copy.State.Nodes;
        var others = nodes.Count / 2;
        var timeout = TimeSpan.FromMilliseconds(settings.Value.QuorumTimeoutMs);
        if (!await led.Replicas.WaitForFollowersAsync(lsn, others, n => n != node.Value.Id && nodes.ContainsKey(n), timeout, ct))
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"the commands are in the log, but {others} other nodes have not confirmed LSN {lsn} within "
                + $"{settings.Value.QuorumTimeoutMs} ms (Metadata:QuorumTimeoutMs): check before you retry, or set Metadata:Commit to Wal")
            {
                RetryAfterSeconds = 1,
            };
        }
    }
}
