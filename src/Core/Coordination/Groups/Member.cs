namespace Baton.Core.Coordination.Groups;

/// <summary>What a member's request waits for at the coordinator. Its connection is busy meanwhile, so it sends no heartbeats.</summary>
internal enum Waiting
{
    None,

    /// <summary>Its JoinGroup waits for the other members.</summary>
    ForMembers,

    /// <summary>The JoinGroup of a static member that has restarted waits until its new id is persisted.</summary>
    ForStoredId,

    /// <summary>Its SyncGroup waits until the leader's assignment is persisted.</summary>
    ForAssignment,
}

/// <summary>A member as its coordinator sees it.</summary>
internal sealed class Member(string id, GroupJoin join, TimeSpan now)
{
    public string Id { get; } = id;

    /// <summary>Its latest JoinGroup.</summary>
    public GroupJoin Join { get; set => (field, MetadataBytes) = (value, BytesOf(value)); } = join;

    /// <summary>Bytes of its subscriptions and user data. Every join adds up those of all members.</summary>
    public long MetadataBytes { get; private set; } = BytesOf(join);

    public string? InstanceId { get; } = join.InstanceId;

    /// <summary>Empty before the first.</summary>
    public ReadOnlyMemory<byte> Assignment { get; set; }

    public Waiting Waits { get; set; }

    /// <summary>It has had no response to its first JoinGroup, so it cannot show that it lives.</summary>
    public bool IsNew { get; set; }

    /// <summary>It is new, and no request waits for its JoinGroup's response. Its client may come back under another id.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>It comes from the stored group, and has sent nothing to this coordinator.</summary>
    public bool IsRestored { get; set; }

    /// <summary>It has not sent the SyncGroup of this generation.</summary>
    public bool OwesSync { get; set; }

    /// <summary>See <see cref="KeptMember.FormerGeneration"/>.</summary>
    public int? FormerGeneration { get; set; }

    /// <summary>The id of the static member that it has replaced.</summary>
    public string? FormerId { get; init; }

    /// <summary>The change of the group that stores its id, if it has replaced a static member.</summary>
    public long Change { get; set; }

    public TimeSpan SessionEnds { get; set; } = now + join.SessionTimeout;

    /// <summary>Null while it counts as alive without heartbeats.</summary>
    public TimeSpan? ExpiresAt => Waits == Waiting.None || IsNew ? SessionEnds : null;

    public static long BytesOf(GroupJoin join) => join.Protocols.Sum(p => (long)p.Metadata.Length);

    /// <summary>It has sent a valid request.</summary>
    public void Heard(TimeSpan now)
    {
        IsRestored = false;
        RestartSession(now);
    }

    public void RestartSession(TimeSpan now)
    {
        if (!IsNew)
        {
            SessionEnds = now + Join.SessionTimeout;
        }
    }

    public ReadOnlyMemory<byte> MetadataOf(string? protocol) =>
        Join.Protocols.FirstOrDefault(p => string.Equals(p.Name, protocol, StringComparison.Ordinal))?.Metadata ?? default;
}
