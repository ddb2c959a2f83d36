using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using BitFaster.Caching.Lru;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// Finds the commits of group members that need no write. Java's consumer commits on a timer whether or not it has read anything, so a
/// few idle groups would otherwise keep the metadata log writing.
/// </summary>
/// <remarks>
/// A commit that is not written cannot fence an earlier attempt that is still in flight, and cannot tell a replaced leader that its state
/// is old. So it must directly follow a commit of its connection that this node has acknowledged.
/// </remarks>
internal sealed class UnchangedCommits(TimeProvider time)
{
    private const int MaxConnections = 10_000;

    /// <summary>Keeps the time of the last commit, which operators see, about right.</summary>
    private static readonly TimeSpan RewriteAfter = TimeSpan.FromMinutes(5);

    private readonly ClassicLru<string, long> _sequences = new(MaxConnections);
    private readonly Lock _gate = new();

    /// <summary>Whether the commit changes nothing in the durable <paramref name="state"/>, or is a late attempt.</summary>
    public bool CanSkip(MetadataState state, List<CommitOffset> commits, ProducerStamp? producer)
    {
        var oldest = time.GetUtcNow() - RewriteAfter;
        return producer?.Sequence is { } sequence && _sequences.TryGet(producer.Id, out var last)
            && (sequence <= last || (sequence == last + 1 && commits.TrueForAll(IsStored) && !SupersedesPending()));

        bool SupersedesPending() => PendingOffsets.SupersededBy(state, commits).Count > 0;

        bool IsStored(CommitOffset c) => state.Groups.GetValueOrDefault(c.GroupId)?.OffsetOf(c.Topic, c.Partition) is { } stored
            && (stored.Offset, stored.Note) == (c.Offset, c.Note) && stored.At > oldest;
    }

    public void Acknowledged(ProducerStamp? producer)
    {
        lock (_gate)
        {
            if (producer?.Sequence is { } sequence && !(_sequences.TryGet(producer.Id, out var last) && last > sequence))
            {
                _sequences.AddOrUpdate(producer.Id, sequence);
            }
        }
    }
}
