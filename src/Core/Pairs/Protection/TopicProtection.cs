namespace Baton.Core.Pairs.Protection;

/// <summary>What a promotion would keep of the records that clients have written or read. Released versions parse these names.</summary>
public enum TopicProtection
{
    /// <summary>All.</summary>
    Safe,

    /// <summary>What has arrived, less what the cut sets aside: the topic has no RPO 0, or the witness has suspended that.</summary>
    Asynchronous,

    /// <summary>All from now on. A secondary is not known to have the earlier ones.</summary>
    Unconfirmed,

    /// <summary>All but the older ones, without which a secondary was attached.</summary>
    PartialHistory,

    /// <summary>None: the mirror's patterns leave the topic out, or it was added and has not caught up.</summary>
    NotMirrored,

    /// <summary>None: there is no cluster to promote.</summary>
    NoSecondary,
}

/// <summary>What the partitions' leaders and the secondaries' cuts say of a topic's copies.</summary>
public enum TopicCopies
{
    /// <summary>They were not asked, or one has not responded.</summary>
    Unknown,

    /// <summary>A secondary has no cut that covers the topic.</summary>
    Incomplete,

    /// <summary>A secondary was attached without the older records.</summary>
    Shortened,

    /// <summary>Every secondary has the topic from its start to its cut.</summary>
    Complete,
}

/// <summary>What follows from a <see cref="TopicProtection"/>.</summary>
public static class TopicProtections
{
    /// <summary>Whether writers and readers wait until every promotion would keep a record.</summary>
    public static bool HasRpoZero(this TopicProtection protection) =>
        protection is TopicProtection.Safe or TopicProtection.Unconfirmed or TopicProtection.PartialHistory;
}
