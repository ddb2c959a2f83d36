using System.Text.Json.Serialization;

namespace Baton.Core.Access;

/// <summary>What an ACL is about. The numbers are Kafka's.</summary>
public enum AclResource
{
    /// <summary>A topic, by its Kafka name.</summary>
    Topic = 2,

    /// <summary>A consumer group, by its Kafka name.</summary>
    Group = 3,

    /// <summary>The cluster, whose name is <see cref="Acl.ClusterName"/>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,
}

/// <summary>How an ACL's name is matched. The numbers are Kafka's.</summary>
public enum AclPattern
{
    /// <summary>That name, or every name if it is <see cref="Acl.Wildcard"/>.</summary>
    Literal = 3,

    /// <summary>Every name that starts with it.</summary>
    Prefixed = 4,
}

/// <summary>What a request does with a resource. The numbers and the meanings are Kafka's.</summary>
public enum AclOperation
{
    /// <summary>Every operation.</summary>
    All = 2,

    /// <summary>Fetch from a topic; join a group and commit its offsets.</summary>
    Read = 3,

    /// <summary>Produce.</summary>
    Write = 4,

    /// <summary>Create a topic.</summary>
    Create = 5,

    /// <summary>Delete a topic, its records, a group or its offsets.</summary>
    Delete = 6,

    /// <summary>Add partitions; on the cluster, change users and ACLs.</summary>
    Alter = 7,

    /// <summary>See metadata and offsets. Read, Write, Delete and Alter imply it.</summary>
    Describe = 8,

    /// <summary>Requests between brokers.</summary>
    ClusterAction = 9,

    /// <summary>Read configs. AlterConfigs implies it.</summary>
    DescribeConfigs = 10,

    /// <summary>Change configs.</summary>
    AlterConfigs = 11,

    /// <summary>Get a producer id. Write on any topic is enough too.</summary>
    IdempotentWrite = 12,
}

/// <summary>Allows or denies one operation on some resources, by Kafka's rules.</summary>
/// <param name="User">A user, or <c>*</c> for all. The user need not exist.</param>
/// <param name="Resource">The kind of resource.</param>
/// <param name="Name">The Kafka name, a prefix, or <c>*</c>. The cluster is <c>kafka-cluster</c>.</param>
/// <param name="Pattern">How <paramref name="Name"/> is matched.</param>
/// <param name="Operation">What is allowed or denied.</param>
/// <param name="Deny">A matching ACL that denies wins over all that allow.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Acl(string User, AclResource Resource, string Name, AclPattern Pattern, AclOperation Operation, bool Deny = false)
{
    /// <summary>Every user, or every resource of a kind.</summary>
    public const string Wildcard = "*";

    /// <summary>The name of the one resource of kind <see cref="AclResource.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>Whether it applies to the user, object id or role of this name: see <see cref="UserDirectory.RightsOfToken"/>.</summary>
    public bool AppliesTo(string name) => User == name || (User == Wildcard && (Deny || !TokenNames.IsReserved(name)));

    /// <summary>Whether it is about the resource of this kind and name.</summary>
    public bool Matches(AclResource resource, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return resource == Resource
            && (Pattern == AclPattern.Prefixed ? name.StartsWith(Name, StringComparison.Ordinal) : Name == Wildcard || Name == name);
    }

    /// <summary>Whether it is about <paramref name="operation"/>. As in Kafka, only an ACL that allows implies other operations.</summary>
    public bool Covers(AclOperation operation) => Operation == AclOperation.All || Operation == operation || (!Deny && operation switch
    {
        AclOperation.Describe => Operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
        AclOperation.DescribeConfigs => Operation == AclOperation.AlterConfigs,
        _ => false,
    });
}
