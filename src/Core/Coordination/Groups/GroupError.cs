namespace Baton.Core.Coordination.Groups;

/// <summary>What a member is told. The numbers are those of Kafka's protocol.</summary>
public enum GroupError : short
{
    /// <summary>All is well.</summary>
    None = 0,

    /// <summary>The generation is not the present one: join again.</summary>
    IllegalGeneration = 22,

    /// <summary>The members share in no way that this one knows too.</summary>
    InconsistentProtocol = 23,

    /// <summary>No group has that id.</summary>
    InvalidGroupId = 24,

    /// <summary>The group has no such member, or not any more: join again as a new one.</summary>
    UnknownMember = 25,

    /// <summary>The session timeout is not one that is taken.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>The partitions are being shared anew: join again.</summary>
    RebalanceInProgress = 27,

    /// <summary>Not every node knows the consumer protocol.</summary>
    UnsupportedVersion = 35,

    /// <summary>The request is malformed.</summary>
    InvalidRequest = 42,

    /// <summary>The cluster cannot store the group.</summary>
    PolicyViolation = 44,

    /// <summary>The group has members, and can so not be deleted.</summary>
    NonEmptyGroup = 68,

    /// <summary>No group has that id, of those that could be deleted.</summary>
    GroupIdNotFound = 69,

    /// <summary>Join again with the id that comes with this.</summary>
    MemberIdRequired = 79,

    /// <summary>The group has too many members, or their metadata is too large.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>Another process has joined with this instance id since.</summary>
    FencedInstanceId = 82,

    /// <summary>The member must give up its partitions and join again.</summary>
    FencedMemberEpoch = 110,

    /// <summary>Another member has the instance id, and has not left.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>There is no assignor of that name.</summary>
    UnsupportedAssignor = 112,

    /// <summary>The epoch of a commit or fetch is not the member's.</summary>
    StaleMemberEpoch = 113,

    /// <summary>The subscription's pattern cannot be used.</summary>
    InvalidRegularExpression = 128,
}
