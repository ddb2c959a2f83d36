using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Topics;

/// <summary>Writes the commands of clients and other nodes. A new topic has leaders before its creator gets the response.</summary>
internal sealed class CommandWriter(
    MetadataStore store,
    TopicInitializer initializer,
    GroupAdmin groups,
    RestoreFence fence,
    ImportCutover cutover,
    NewChannelCheck newChannels,
    ReplicationFactorSync factors,
    DeletedTopics deletedTopics,
    DeletedChannels deletedChannels,
    TopicRestorer restorer,
    AuditTrail audit,
    TopicPolicies policies,
    MirrorRole role,
    ICluster cluster,
    IOptions<MetadataSettings> settings,
    IOptions<NodeSettings> node)
{
    /// <summary>Writes commands, all or none.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="producer">Makes a retry get the first response.</param>
    /// <param name="author">For the audit trail; null if no command changes a topic, group config, user or ACL.</param>
    /// <param name="ct">Ends the waits, not the write.</param>
    /// <param name="check">May reject the write under the log's lock.</param>
    /// <exception cref="ApiException">As <see cref="MetadataStore.WriteAsync"/>; or the control plane does not respond.</exception>
    public async Task<MetadataCommandsResponse> WriteAsync(
        IReadOnlyList<MetadataCommand> commands,
        ProducerStamp? producer,
        Author? author,
        CancellationToken ct,
        Func<MetadataState, ApiError?>? check = null)
    {
        if (author?.Reason == Author.AutoCreation)
        {
            ThrowUnlessAutoCreates(commands);
        }

        var defaults = settings.Value;
        commands = [.. commands.Select(c => MetadataRules.WithDefaults(c, defaults.DefaultPartitions, defaults.DefaultReplicationFactor))];
        commands = [.. commands.Select(c => DefaultConfigs.Apply(c, store.Cached, defaults.DefaultTopicConfigs))];
        List<string> toPlace = [.. commands.Select(TopicToPlace).OfType<string>()];
        await PrepareAsync(commands, placesTopics: toPlace.Count > 0, ct);
        var toWrite = deletedTopics.MakeRestorable(commands);
        toWrite = [.. toWrite, .. restorer.AdditionsTo(store.Queued, toWrite)];
        var write = commands is [RetireTopic]
            ? MetadataWrite.Decided(head => KeepingCut(toWrite[0], head))
            : MetadataWrite.Of(toWrite) with
            {
                Decide = head => restorer.WithRecords(head, PasswordTwins.Complete(head, toWrite)),
                Producer = producer,
                Check = CheckGroups,
            };
        var removes = store.IsMirrored([.. commands.Where(MirrorAccess.IsRemoval)]);
        await fence.RemoveMembersAsync(toWrite, ct);
        write = write with { Audit = author is null ? null : new(author, Describe), WhenDurable = CompleteAsync };
        var written = await store.WriteAsync(write, ct);
        var created = MetadataViews.Created(store.Cached, commands, written.FirstLsn, written.LastLsn);

        // The LSN of a restore is the topic's new id, so the response leaves out what the restorer has added.
        var lastLsn = commands.Any(c => c is RestoreTopic) ? written.FirstLsn + commands.Count - 1 : written.LastLsn;
        return new MetadataCommandsResponse(written.FirstLsn, lastLsn, store.Term, node.Value.Id, created)
        {
            Restores = restorer.FindIds(store.Cached, commands, written.FirstLsn),
            Unaware = removes ? await store.ConfirmRemovalAsync(written.LastLsn, ct) : null,
        };

        ApiError? CheckGroups(MetadataState head) => check?.Invoke(head) ?? fence.Check(head, toWrite)
            ?? commands.OfType<DeleteConsumerGroup>().Select(c => groups.CheckDeletion(head, c.GroupId)).FirstOrDefault(e => e is not null);

        IReadOnlyList<MetadataChange> Describe(MetadataState before, DateTimeOffset at) =>
        [
            .. MetadataChange.Of(before, PasswordTwins.Complete(before, toWrite), at, policies.Defaults),
            .. GroupChanges.OfClient(before, toWrite, at),
        ];

        async Task CompleteAsync(MetadataAppend append)
        {
            if (author is not null)
            {
                audit.Record(append.Changes, author);
            }

            await initializer.InitializeAsync(toPlace, TimeSpan.FromMilliseconds(defaults.ForwardTimeoutMs), ct);

            // Again, for a topic that this request or a concurrent one has deleted since.
            await deletedChannels.RemovePredecessorsAsync(store.Term, commands.SelectMany(NamesTakenBy), ct);
        }
    }

    /// <summary>As <see cref="WriteAsync"/>, for valid changes of quotas.</summary>
    public async Task<MetadataCommandsResponse> WriteQuotasAsync(
        IReadOnlyList<Quota> quotas, ProducerStamp? producer, Author author, CancellationToken ct)
    {
        MetadataCommand[] commands = [.. quotas.Select(StoredQuotas.CommandFor)];
        var write = MetadataWrite.Of(commands) with { Producer = producer };
        var written = await store.WriteAsync(write.AuditedBy(audit, author, (before, at) => MetadataChange.Of(before, commands, at)), ct);
        return new MetadataCommandsResponse(written.FirstLsn, written.LastLsn, store.Term, node.Value.Id);
    }

    // A retirement names its topic's id, so a retry is rejected without a producer id.
    private static IReadOnlyList<MetadataCommand> KeepingCut(MetadataCommand retirement, MetadataState head) =>
        MetadataRules.Check(head, retirement) is null
        && KeptCut.Across(head.Cut, head, head.Apply(head.LastLsn + 1, DateTimeOffset.UnixEpoch, retirement)) is { } kept
            ? [retirement, kept]
            : [retirement];

    // One that was deleted after its swap has all its records, and opens when it returns.
    private static bool IsUnfinishedCopy(RestorableTopic? topic) =>
        topic?.Lifecycle.Was is TopicLifecycle.Restoring { Run: var run } && !(run.IsStaged() && topic.KafkaName() == run.Target);

    private static string? TopicToPlace(MetadataCommand command) => command switch
    {
        CreateTopic create => create.Name,
        GrowTopic grow => grow.Name,
        RestoreTopic restore => restore.Target(),
        _ => null,
    };

    private static IEnumerable<string> NamesTakenBy(MetadataCommand command) => command switch
    {
        CreateTopic { Name: { } name } => [name],
        RestoreTopic { Name: { } name } restore => [name, restore.Target()],
        _ => [],
    };

    private void ThrowUnlessAutoCreates(IReadOnlyList<MetadataCommand> commands)
    {
        foreach (var create in commands.OfType<CreateTopic>().Where(c => !store.Cached.Topics.ContainsKey(c.Name)))
        {
            if (role.Snapshot().CheckAutoCreation(MirrorAccess.TopicChangedBy(create, store.Cached)!) is { } refusal)
            {
                throw refusal.ToException();
            }
        }
    }

    /// <summary>The checks and steps that need more than the metadata, and so cannot run under the log's lock.</summary>
    private async Task PrepareAsync(IReadOnlyList<MetadataCommand> commands, bool placesTopics, CancellationToken ct)
    {
        if (TopicConfigRules.CheckCommands(store.Cached, commands) is { } invalid)
        {
            throw invalid.ToException();
        }

        factors.ThrowIfNoRoom(commands);
        CheckGroupConfigs([.. commands.OfType<UpdateGroupConfig>()]);
        await groups.PrepareDeletionsAsync(commands.OfType<DeleteConsumerGroup>(), ct);
        if (placesTopics)
        {
            await newChannels.ThrowIfImpossibleAsync(commands, ct);
            await restorer.PrepareAsync(store.Cached, commands, ct);
        }

        await CheckDeletionsAsync(commands, ct);

        // Before the write, because a client takes "already exists" for the success of an attempt that timed out.
        await deletedChannels.RemovePredecessorsAsync(store.Term, commands.SelectMany(NamesTakenBy), ct);
        if (commands.Select(store.Cached.FindFinishedBy).FirstOrDefault(t => t?.Lifecycle.LastRun is not null) is { } restoring)
        {
            throw new ApiException(ApiErrorCode.Conflict, TopicImport.ReadOnly(restoring).Detail);
        }

        var returning = commands.OfType<RestoreTopic>().Select(c => store.Cached.Restorable.Find(c.TopicId));
        if (returning.FirstOrDefault(IsUnfinishedCopy) is { } copy)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"Topic {copy.KafkaName()} is the copy of a restore that has not finished. Repeat that restore instead.");
        }

        await cutover.PrepareAsync(commands, skipped: [], ct);
    }

    // A stored pair may list partitions in pchannels. Its secondary has no role that guards the metadata.
    private async Task CheckDeletionsAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        if (role is not { Standing.Replicates: true, Mirror: null } || !commands.Any(command => command is DeleteTopic))
        {
            return;
        }

        ReplicateConfiguration? configuration;
        try
        {
            configuration = await cluster.ReplicateConfigurationAsync(ct);
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"nothing was deleted: cannot read the replicate configuration: {e.Message}");
        }

        if (ReplicateRoles.SourceOf(configuration, role.ClusterId) is { } source)
        {
            var attach = $"baton attach {role.ClusterId} --cluster {source}";
            throw ApiError.ReplicateViolation($"a secondary's topics cannot be deleted: run `{attach}`, and use the primary").ToException();
        }
    }

    private void CheckGroupConfigs(List<UpdateGroupConfig> commands)
    {
        if (commands.Count == 0)
        {
            return;
        }

        var (state, broker) = (store.Cached, settings.Value.ForBroker(node.Value.ProducerIdExpirationMs));
        foreach (var command in commands)
        {
            if (GroupConfigRules.Check(state.ConfigOfGroup(command.Name), command.Config, broker) is { } problem)
            {
                throw new ApiException(ApiErrorCode.InvalidArgument, problem);
            }
        }
    }
}
