using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Audit;

/// <summary>
/// A change of a topic, a group, a user, an ACL or a quota, for operators. It holds no verifier and no value of a free-form config.
/// </summary>
/// <param name="Verb">Such as "Deleted".</param>
/// <param name="Noun">"topic", "group", "user", "ACL" or "quota".</param>
/// <param name="Subject">Which one, with any details in parentheses.</param>
public sealed record MetadataChange(string Verb, string Noun, string Subject)
{
    private const string Created = "Created";
    private const string Changed = "Changed";
    private const string Deleted = "Deleted";

    /// <summary>The kind of its timeline entry.</summary>
    public string Kind { get; init; } = Noun.ToLowerInvariant() + Verb;

    /// <summary>The name with the old values in parentheses; null if there were none, or if they are secret.</summary>
    public string? Was { get; init; }

    /// <summary>The <see cref="UndoCommands"/>, in order.</summary>
    public IReadOnlyList<string> Undo { get; init; } = [];

    /// <summary>It may remove records that are still wanted, unlike other changes of its kind.</summary>
    public bool RisksRecords { get; init; }

    /// <summary>What it changes, in the same words at both clusters of a pair. Null if it is not mirrored.</summary>
    public string? Resource { get; init; }

    /// <summary>A secondary gets it with a cut, and not at once.</summary>
    public bool IsInCut { get; init; }

    /// <summary>Set if it may be an application's routine.</summary>
    public ChangeSeries? Series { get; init; }

    /// <summary>
    /// What commands that were written at <paramref name="at"/> change in <paramref name="state"/>, apart from
    /// <see cref="GroupChanges"/>. A command without an effect is left out.
    /// </summary>
    public static IReadOnlyList<MetadataChange> Of(
        MetadataState state, IReadOnlyList<MetadataCommand> commands, DateTimeOffset at, TopicDefaults? defaults = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        var changes = new List<MetadataChange>();
        var taken = commands.Where(c => c is CreateTopic or RestoreTopic or MirrorTopic or RestoreMirroredTopic).Select(TopicOf).ToList();
        foreach (var command in commands.Where(c => c.ChangesUsers || c is UpdateGroupConfig || TopicOf(c) is not null))
        {
            var next = state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, command);
            var made = command switch
            {
                UpdateGroupConfig c when StoredQuotas.Read(next.ConfigOfGroup(c.Name)) is { } quota =>
                    OfQuota(quota, StoredQuotas.Read(state.ConfigOfGroup(c.Name))?.BytesPerSecond),
                UpdateGroupConfig c => OfGroup(state.ConfigOfGroup(c.Name), next.ConfigOfGroup(c.Name)),
                _ when TopicOf(command) is { } topic => OfTopic(topic, state, next, at, taken.Contains(topic))
                    .Select(change => TopicUndo.WithLosses(
                        change,
                        state.Topics.GetValueOrDefault(topic),
                        next.Topics.GetValueOrDefault(topic),
                        next,
                        at,
                        defaults ?? TopicDefaults.Standard))
                    .Select(change => MirroredRestores.OfTopic(change, state.Topics.GetValueOrDefault(topic), commands))
                    .Concat(Evictions(command, state, next)),
                _ => OfUsers(command, state.UserTable, next.UserTable),
            };
            changes.AddRange(made.Select(change => change with { Resource = ResourceOf(command) ?? change.Resource }));
            state = next;
        }

        return changes;
    }

    // A secondary retires a topic by its own decision.
    private static string? ResourceOf(MetadataCommand command) => command switch
    {
        RetireTopic => null,
        PutUser c => $"user {c.Name}",
        DeleteUser c => $"user {c.Name}",
        UpdateGroupConfig c => $"config {c.Name}",
        _ => TopicOf(command) is { } topic ? AuthorNote.OfTopic(topic) : null,
    };

    private static string? TopicOf(MetadataCommand command) => command switch
    {
        CreateTopic c => c.Name,
        GrowTopic c => c.Name,
        SetReplicationFactor c => c.Name,
        UpdateTopicConfig c => c.Name,
        DeleteTopic c => c.Name,
        RetireTopic c => c.Name,
        SoftDeleteTopic c => c.Name,
        RestoreTopic c => c.Target(),
        MirrorTopic c => c.Topic.Name,
        RestoreMirroredTopic c => c.Topic.Name,
        _ => null,
    };

    private static MetadataChange[] OfTopic(string name, MetadataState before, MetadataState after, DateTimeOffset at, bool isReplaced) =>
        (before.Topics.GetValueOrDefault(name), after.Topics.GetValueOrDefault(name)) switch
        {
            (null, { Restored: not null } topic) when before.Restorable.All.First(t => t.Logs == topic.Logs) is var kept =>
                [Topic("Restored", topic, kept.Name == name ? [] : [$"formerly {kept.KafkaName()}"])],
            (null, { } topic) => [Topic(Created, topic, Differences(null, topic))],
            ({ } topic, null) when (after.Retired.ContainsKey(topic.TopicId) ? "Retired" : Deleted) is var verb =>
                [TopicUndo.OfDeleted(Topic(verb, topic, []), topic, after, isReplaced)],
            ({ } old, { } topic) when Differences(old, topic) is { Count: > 0 } details =>
                [TopicUndo.OfAltered(Topic(Changed, topic, details), old, topic, at)],
            _ => [],
        };

    private static IEnumerable<MetadataChange> Evictions(MetadataCommand command, MetadataState before, MetadataState after) =>
        before.Restorable.All.TakeWhile(t => command is SoftDeleteTopic && after.Restorable.Find(t.TopicId) is null)
            .Select(t => new MetadataChange("Evicted", "topic", $"{t.KafkaName()} (the list of restorable topics is full)"));

    private static MetadataChange Topic(string verb, TopicState topic, List<string> details) =>
        new(verb, "topic", topic.KafkaName + (details.Count == 0 ? "" : $" ({InWords.Few(details)})"));

    private static List<string> Differences(TopicState? before, TopicState after)
    {
        var old = before?.Config ?? after.Config.Clear();
        List<string> details = before?.PartitionCount == after.PartitionCount ? [] : [$"partitions={after.PartitionCount}"];
        if (before is not null && before.ReplicationFactor != after.ReplicationFactor)
        {
            details.Add($"replication factor {after.ReplicationFactor}");
        }

        // Before the other configs, since a long list is cut. Kafka's responses have no place for a warning.
        var caveats = ConfigCaveat.Of(after.Config).Except(ConfigCaveat.Of(old)).ToList();
        details.AddRange(caveats.Select(c => c.ToString()));
        var others = TopicCodec.ShownInTimeline(after.Properties, isNew: before is null).RemoveRange(caveats.Select(c => c.Name));
        details.AddRange(others.Where(c => !old.Contains(c)).Select(c =>
            TopicConfigTable.Find(c.Key)?.Accepts(c.Value) == true ? $"{c.Key}={Names.Shown(c.Value)}" : $"{Names.Shown(c.Key)} set"));
        details.AddRange(old.Keys.Where(key => !after.Config.ContainsKey(key)).Select(key => $"{Names.Shown(key)} removed"));
        return details;
    }

    private static MetadataChange[] OfGroup(GroupConfig before, GroupConfig after)
    {
        var keys = GroupConfig.Keys.Where(key => before.ValueOf(key) != after.ValueOf(key)).ToList();
        var undo = CommandLines.Of("groups alter", after.Name, keys.Select(key => UndoCommands.Config(key, before.ValueOf(key))));
        return before == after ? [] : [new(Changed, "group", Shown(after, "removed")) { Was = Shown(before, "unset"), Undo = [undo] }];

        string Shown(GroupConfig config, string absent)
        {
            var values = keys.Select(key => config.ValueOf(key) is { } value ? $"{key}={value}" : $"{key} {absent}");
            return $"{Names.Shown(after.Name)} ({string.Join(", ", values)})";
        }
    }

    private static MetadataChange[] OfQuota(Quota quota, long? oldRate)
    {
        var change = new MetadataChange(Changed, "quota", Shown(quota.BytesPerSecond, "removed"))
        {
            Was = Shown(oldRate, "unset"),
            Undo = [UndoCommands.Set(quota with { BytesPerSecond = oldRate })],
        };
        return quota.BytesPerSecond == oldRate ? [] : [change];

        string Shown(long? rate, string absent) => $"for {quota.Entity()} ({quota.Key}{(rate is null ? $" {absent}" : $"={rate}")})";
    }

    private static IEnumerable<MetadataChange> OfUsers(MetadataCommand command, UserTable before, UserTable after) => command switch
    {
        _ when ReferenceEquals(before, after) => [],
        PutUser c => [before.Users.ContainsKey(c.Name) ? new(Changed, "user", $"{c.Name} (password)") : new(Created, "user", c.Name)],
        DeleteUser c when after.Users.ContainsKey(c.Name) => [new(Changed, "user", $"{c.Name} ({c.Mechanism} password removed)")],
        DeleteUser c => [DeletedUser(c.Name), .. OfAcls(Deleted, before.Acls.Where(a => a.User == c.Name), after)],
        CreateAcls c => OfAcls(Created, c.Acls, before),
        DeleteAcls c => OfAcls(Deleted, c.Acls.Where(before.Acls.Contains), after),
        _ => [],
    };

    // The user gets a new password. The command takes no name with a colon.
    private static MetadataChange DeletedUser(string name) =>
        new(Deleted, "user", name) { Undo = name.Contains(':', StringComparison.Ordinal) ? [] : [CommandLines.Of("users add", name)] };

    private static IEnumerable<MetadataChange> OfAcls(string verb, IEnumerable<Acl> acls, UserTable without) =>
        from acl in acls.Distinct()
        where !without.Acls.Contains(acl)
        let resource = $"{acl.Resource}{(acl.Pattern == AclPattern.Prefixed ? " prefix" : "")} {acl.Name}"
        let option = CommandLines.Option("--acl", AclText.Of(acl))
        select new MetadataChange(verb, "ACL", $"for {acl.User} ({(acl.Deny ? "deny" : "allow")} {acl.Operation} on {resource})")
        {
            Resource = $"ACL {acl.User} {AclText.Of(acl)}",
            Undo = verb == Deleted || acl.Deny ? [CommandLines.Of(verb == Deleted ? "users grant" : "users revoke", acl.User, option)] : [],
        };
}
