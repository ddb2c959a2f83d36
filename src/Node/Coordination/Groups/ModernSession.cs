using System.Diagnostics.CodeAnalysis;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Groups;

/// <summary>What a coordinator has in memory of a group of the consumer protocol. Times are of its monotonic clock.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class ModernSession(string groupId, MemberDeadlines deadlines, TimeSpan loadedAt, TimeSpan withholdsUntil)
{
    private readonly SemaphoreSlim _writer = new(1, 1);

    /// <summary>When each member expires.</summary>
    public MemberDeadlines Deadlines => deadlines;

    /// <summary>When the coordinator first met the group.</summary>
    public TimeSpan LoadedAt => loadedAt;

    /// <summary>No member gets a partition before this time.</summary>
    public TimeSpan WithholdsUntil => withholdsUntil;

    /// <summary>No deferred assignment is computed before this time.</summary>
    public TimeSpan NextAssignmentAt { get; set; }

    /// <summary>
    /// Writes a change of the group. One at a time is decided, outside the log's lock, and the next begins when it is queued. So other
    /// groups wait behind one append of this group at most, and its changes still share storage writes.
    /// </summary>
    public async Task WriteAsync(MetadataStore store, MetadataWrite write, CancellationToken ct)
    {
        await _writer.WaitAsync(ct);
        var isWriter = true;
        try
        {
            await store.WriteAsync(DecideAhead(write, store.Queued) with { WhenQueued = Release }, ct);
        }
        finally
        {
            Release();
        }

        void Release()
        {
            if (isWriter)
            {
                isWriter = false;
                _writer.Release();
            }
        }
    }

    // A decision stands if what it read is unchanged under the lock. One that creates, converts or empties the group reads more.
    private MetadataWrite DecideAhead(MetadataWrite write, MetadataState ahead)
    {
        if (GroupIn(ahead) is not { Members.IsEmpty: false } group)
        {
            return write;
        }

        var commands = write.Decide(ahead);
        return commands.All(c => c is UpdateModernGroup) ? write with { Decide = Confirm } : write;

        IReadOnlyList<MetadataCommand> Confirm(MetadataState head) =>
            ReferenceEquals(GroupIn(head), group) && head.Mirror?.Sync == ahead.Mirror?.Sync ? commands : write.Decide(head);
    }

    private ModernGroup? GroupIn(MetadataState state) => state.Groups.GetValueOrDefault(groupId)?.Modern;
}
