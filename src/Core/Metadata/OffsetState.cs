using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>What a group's stored offset on a partition stands for.</summary>
public enum OffsetKind
{
    /// <summary>It was deleted, or there never was one.</summary>
    Deleted,

    /// <summary>A client, a reset or a promotion has committed it.</summary>
    Committed,

    /// <summary>
    /// The group began to read here, and has not committed. Clients see no offset, and lag counts from it. It is a guess, so no promotion
    /// commits it.
    /// </summary>
    Started,

    /// <summary>
    /// On a secondary: the group has committed at the primary, and the cut lacks that commit. Clients see no offset. A promotion
    /// commits <see cref="CommittedOffset.LogStart"/> in its place.
    /// </summary>
    Lost,
}

/// <summary>
/// A group's offset on a partition. It holds the stored form and decodes on demand, so a scan by <see cref="Kind"/> allocates nothing,
/// and a state that is read and written again keeps its bytes.
/// </summary>
public readonly record struct OffsetState
{
    private OffsetState(long lsn, string? note)
    {
        Lsn = lsn;
        Note = note;
    }

    /// <summary>See <see cref="OffsetKind.Deleted"/>.</summary>
    public static OffsetState Deleted => default;

    /// <summary>See <see cref="OffsetKind.Lost"/>.</summary>
    public static OffsetState Lost { get; } = new(0, OffsetCodec.StartNote(OffsetCodec.UnknownStart));

    /// <summary>See <see cref="CommittedOffset.LogStart"/>.</summary>
    public static OffsetState LogStart { get; } = Committed(CommittedOffset.LogStart);

    /// <summary>
    /// <see cref="LogStart"/> in an added or restored partition, for a group that has never committed. It is withdrawn if the last member
    /// leaves before any commit. Only the leader epoch tells the two apart.
    /// </summary>
    public static OffsetState ProvisionalStart { get; } = Committed(CommittedOffset.LogStart with { LeaderEpoch = 0 });

    /// <summary>The LSN to store.</summary>
    public long Lsn { get; }

    /// <summary>The note to store. Only <see cref="OffsetCodec"/> looks inside.</summary>
    public string? Note { get; }

    /// <summary>What it stands for.</summary>
    public OffsetKind Kind => OffsetCodec.KindOf(Lsn, Note);

    /// <summary>What was committed; null unless it is <see cref="OffsetKind.Committed"/>.</summary>
    public CommittedOffset? Commit => Kind == OffsetKind.Committed ? OffsetCodec.CommitOf(Lsn, Note) : null;

    /// <summary>The first LSN that the group asked for; null unless it is <see cref="OffsetKind.Started"/>.</summary>
    public long? StartLsn => Kind == OffsetKind.Started ? OffsetCodec.StartOf(Note) : null;

    /// <summary>Whether it is started or lost: the group reads the partition, but views list no offset.</summary>
    public bool AwaitsCommit => Kind is OffsetKind.Started or OffsetKind.Lost;

    /// <summary>Whether the group would get an offset here, at the latest after a promotion.</summary>
    public bool IsPosition => Kind is OffsetKind.Committed or OffsetKind.Lost;

    /// <summary>Whether it shows that the group is one that commits.</summary>
    public bool ProvesCommits => IsPosition && this != ProvisionalStart;

    /// <summary>The characters that count against the limit on a commit's metadata.</summary>
    public int TextLength => OffsetCodec.TextLength(Note);

    /// <summary>The state of a stored offset, or of none.</summary>
    public static OffsetState Of(GroupOffset? stored) => stored is null ? Deleted : new(stored.Offset, stored.Note);

    /// <summary>The state with this stored form.</summary>
    public static OffsetState Of(long lsn, string? note) => new(lsn, note);

    /// <summary>The state that a command stores.</summary>
    public static OffsetState After(CommitOffset command) => new(command.Offset, command.Note);

    /// <summary>See <see cref="OffsetKind.Committed"/>.</summary>
    public static OffsetState Committed(CommittedOffset commit) => new(OffsetCodec.LsnOf(commit.Offset), OffsetCodec.NoteOf(commit));

    /// <summary>See <see cref="OffsetKind.Started"/>.</summary>
    /// <param name="lsn">The first LSN that the group asked for, from 1.</param>
    public static OffsetState Started(long lsn)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(lsn);
        return new(0, OffsetCodec.StartNote(lsn));
    }

    /// <summary>It as the offset of a partition.</summary>
    public SavedOffset SaveFor(int partition) => new(partition, Lsn, Note);

    /// <summary>The command that stores it.</summary>
    public CommitOffset StoreIn(string groupId, string topic, int partition, long? topicId = null) =>
        new(groupId, topic, partition, Lsn, Note, topicId);
}
