using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Access;

/// <summary>A right that an HTTP request needs.</summary>
/// <param name="Operation">What the request does.</param>
/// <param name="Resource">The kind of resource.</param>
/// <param name="Name">The resource's Kafka name.</param>
public sealed record RequiredRight(AclOperation Operation, AclResource Resource, string Name)
{
    /// <summary>The rights for the cluster's status. Its problems and its timeline may name any resource, and show configs.</summary>
    public static IReadOnlyList<RequiredRight> ToSeeCluster { get; } =
    [
        OnCluster(AclOperation.Describe),
        OnAll(AclOperation.Describe, AclResource.Topic),
        OnAll(AclOperation.DescribeConfigs, AclResource.Topic),
        OnAll(AclOperation.Describe, AclResource.Group),
        OnAll(AclOperation.DescribeConfigs, AclResource.Group),
        OnAll(AclOperation.Describe, AclResource.TransactionalId),
    ];

    /// <summary>It is needed on every resource of its kind.</summary>
    private bool IsOnAll { get; init; }

    /// <summary>What the request does, where no ACL can allow it.</summary>
    internal string? ReservedAction { get; init; }

    /// <summary>What the request calls the resource, if that is not its Kafka name. A denial repeats only this.</summary>
    private string? GivenName { get; init; }

    /// <summary>The request has given an internal name whose Kafka name is unknown.</summary>
    private bool IsUnresolved { get; init; }

    /// <summary>A right that only the superuser has.</summary>
    /// <param name="action">Completes "the user may not".</param>
    public static RequiredRight Reserved(string action) => OnCluster(AclOperation.All) with { ReservedAction = action };

    /// <summary>A right on the cluster.</summary>
    public static RequiredRight OnCluster(AclOperation operation) => new(operation, AclResource.Cluster, Acl.ClusterName);

    /// <summary>
    /// A right on a topic, given by its Kafka name or by its own. An internal name (<see cref="KafkaNames.IsHidden"/>) whose Kafka name is
    /// unknown is reserved: an ACL that denies the Kafka name would not match it.
    /// </summary>
    public static RequiredRight OnTopic(AclOperation operation, string name, MetadataState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return OnTopic(operation, name, state.Topics.GetValueOrDefault(name)?.Config);
    }

    /// <summary>A right on a consumer group. Internal names are treated as those of topics.</summary>
    public static RequiredRight OnGroup(AclOperation operation, string id, MetadataState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var right = new RequiredRight(operation, AclResource.Group, id);
        return !KafkaNames.IsHidden(id) ? right
            : right.Resolved(state.Groups.GetValueOrDefault(id)?.Name is { } name && KafkaNames.GroupOf(name) == id ? name : null);
    }

    /// <summary>
    /// A right on a channel's topic, whether that topic exists, existed or is yet to be created. A channel without a topic counts as a
    /// topic of its own name.
    /// </summary>
    /// <param name="operation">What the request does.</param>
    /// <param name="given">The channel as the client names it: see <see cref="PartitionChannels.Meant"/>.</param>
    /// <param name="isStandalone">The channel exists and belongs to no topic. Its name may still look like a partition's.</param>
    /// <param name="state">The metadata.</param>
    /// <param name="inPath">The name in the request's path, if <paramref name="given"/> was resolved from it.</param>
    public static RequiredRight OnChannel(
        AclOperation operation, string given, bool isStandalone, MetadataState state, string? inPath = null)
    {
        var channel = PartitionChannels.Meant(given);
        if (Cluster.MetadataChannel.Is(channel))
        {
            return Reserved("use the metadata channel");
        }

        if (isStandalone || PartitionChannels.OwnerOf(channel) is not { } owner)
        {
            return new RequiredRight(operation, AclResource.Topic, channel);
        }

        // A restored topic's channels may have another topic's name.
        var right = state.FindPartition(channel) is ({ Restored: not null } restored, _)
            ? OnTopic(operation, restored.Name, restored.Config)
            : OnTopic(operation, PartitionChannels.KafkaTopicIn(given) ?? owner.Topic, ConfigOf(owner.Topic));
        var typed = inPath ?? given;
        var named = PartitionChannels.KafkaTopicIn(typed) ?? PartitionChannels.OwnerOf(PartitionChannels.Meant(typed))?.Topic;
        return right with { GivenName = named };

        IReadOnlyDictionary<string, string>? ConfigOf(string topic) => state.FindRetired(channel) is var (retired, _)
            ? TopicCodec.ForName(configs: null, retired.KafkaName)
            : state.Topics.GetValueOrDefault(topic)?.Config;
    }

    /// <summary>The rights for a command as the client sent it. A kind of command that is not listed here is reserved.</summary>
    public static IEnumerable<RequiredRight> For(MetadataCommand command, MetadataState state) => command switch
    {
        CreateTopic c => [OnTopic(AclOperation.Create, c.Name, c.Config)],
        GrowTopic c => [OnTopic(AclOperation.Alter, c.Name, state)],
        SetReplicationFactor => [new(AclOperation.Alter, AclResource.Cluster, Acl.ClusterName)],
        DeleteTopic c => [OnTopic(AclOperation.Delete, c.Name, state)],
        RestoreTopic c => ToRestore(c, state.Restorable.Find(c.TopicId)?.Config),
        UpdateTopicConfig c => OnTopic(AclOperation.AlterConfigs, c.Name, state) is var right
            && TopicCodec.Renames(c.Config, right.Name)
                ? [right, Reserved(TopicCodec.ChangeOfAlias)]
                : [right],
        UpdateGroupConfig c => [new(AclOperation.AlterConfigs, AclResource.Group, c.Name)],
        CreateConsumerGroup c => [OnGroup(AclOperation.Read, c.GroupId, state)],
        UpdateConsumerGroup c => [OnGroup(AclOperation.Read, c.GroupId, state)],
        CommitOffset c => [OnGroup(AclOperation.Read, c.GroupId, state), OnTopic(AclOperation.Read, c.Topic, state)],
        DeleteConsumerGroup c => [OnGroup(AclOperation.Delete, c.GroupId, state)],
        { ChangesUsers: true } => [OnCluster(AclOperation.Alter)],
        _ => [Reserved($"send the command {command?.GetType().Name}")],
    };

    /// <summary>The rights on a group by its Kafka name. A name that looks internal may also be taken for an id.</summary>
    public static RequiredRight[] OnNamedGroup(AclOperation operation, string name, MetadataState state) =>
        [new(operation, AclResource.Group, name), OnGroup(operation, name, state)];

    /// <summary>Whether <paramref name="rights"/> include it. As in Kafka, Create on the cluster allows creating any topic.</summary>
    public bool IsIn(Rights rights)
    {
        ArgumentNullException.ThrowIfNull(rights);
        return ReservedAction is not null || IsUnresolved
            ? rights.IsSuperuser
            : IsOnAll ? rights.AllowOnAll(Operation, Resource)
            : rights.Allow(Operation, Resource, Name) || (Operation == AclOperation.Create && rights.AllowOnCluster(Operation));
    }

    /// <summary>The 403 for a user who lacks it.</summary>
    public ApiError DeniedTo(string user, Rights? rights = null) => Denial.Of(user, [this], rights);

    /// <summary>Such as <c>Read on topic 'orders'</c>.</summary>
    internal string Describe() => $"{Operation} on " + Resource switch
    {
        AclResource.Cluster => "the cluster",
        AclResource.TransactionalId when IsOnAll => "every transactional id",
        AclResource.Group when IsOnAll => "every group",
        AclResource.Topic when IsOnAll => "every topic",
        AclResource.TransactionalId => $"transactional id '{Names.Shown(Name)}'",
        AclResource.Group => $"group '{Names.Shown(GivenName ?? Name)}'",
        _ => $"topic '{Names.Shown(GivenName ?? Name)}'",
    };

    /// <summary>The ACL that allows this and no more; null if there is none.</summary>
    /// <remarks>It follows from the request alone. What a name resolves to would show whether its topic exists.</remarks>
    internal Acl? AclFor(string user)
    {
        var name = GivenName ?? Name;
        var acl = new Acl(user, Resource, name, AclPattern.Literal, Operation);
        var isExact = !KafkaNames.IsHidden(name) && (IsOnAll || name != Acl.Wildcard);
        return isExact && UserForms.Check(acl) is null ? acl : null;
    }

    /// <summary>Whether an ACL denies the name in the request, so that no grant helps.</summary>
    internal bool IsDeniedIn(Rights rights) => rights.Deny(Operation, Resource, IsOnAll ? null : GivenName ?? Name);

    private static RequiredRight OnAll(AclOperation operation, AclResource resource) =>
        new(operation, resource, Acl.Wildcard) { IsOnAll = true };

    // Under another name other ACLs guard the records, so only a user who may read them can choose one.
    private static RequiredRight[] ToRestore(RestoreTopic c, IReadOnlyDictionary<string, string>? config)
    {
        var delete = OnTopic(AclOperation.Delete, c.Name, config);
        return c.NewName is null
            ? [delete, OnTopic(AclOperation.Create, c.Name, config)]
            : [delete, OnTopic(AclOperation.Read, c.Name, config), new(AclOperation.Create, AclResource.Topic, c.NewName)];
    }

    // A name that Baton does not accept is a Kafka name already, even if it begins like an internal one.
    private static RequiredRight OnTopic(AclOperation operation, string name, IReadOnlyDictionary<string, string>? config) =>
        !KafkaNames.IsHidden(name) || !TopicNames.IsValid(name) ? new RequiredRight(operation, AclResource.Topic, name)
        : new RequiredRight(operation, AclResource.Topic, name)
            .Resolved(config is not null && KafkaNames.Of(name, config) is var kafka && kafka != name ? kafka : null);

    private RequiredRight Resolved(string? kafkaName) =>
        kafkaName is null ? this with { IsUnresolved = true } : this with { Name = kafkaName, GivenName = Name };
}
