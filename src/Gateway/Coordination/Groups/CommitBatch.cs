using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Coordination.Groups;

/// <summary>
/// Commits of one member that wait behind an earlier request. They go to the coordinator as one request with all their topics in order,
/// so a burst of commits takes two writes to the storage instead of one for each. A commit of the same partitions as the one before it
/// takes its place, so a consumer with many partitions may commit much more often than a paced log writes.
/// </summary>
/// <param name="first">The first of them.</param>
internal sealed class CommitBatch(OffsetCommitRequest first)
{
    private readonly Lock _lock = new();
    private readonly List<OffsetCommitTopic> _topics = [.. first.Topics];
    private (int Offsets, long Text) _size = SizeOf(first);
    private bool _isClosed;

    /// <summary>The response to one of the commits, out of that to all.</summary>
    public static OffsetCommitResponse PartOf(OffsetCommitResponse response, Range part) =>
        response with { Topics = [.. response.Topics.Take(part)] };

    /// <summary>Adds a commit, and returns where its topics are; null where it is another member's, too large, or too late.</summary>
    public Range? TryAdd(OffsetCommitRequest next)
    {
        var (offsets, text) = SizeOf(next);
        lock (_lock)
        {
            if (_isClosed || next with { Topics = first.Topics } != first)
            {
                return null;
            }

            var last = _topics.Count - next.Topics.Count;
            if (last >= 0 && _topics.Skip(last).Zip(next.Topics, HaveSameResults).All(same => same))
            {
                _topics.RemoveRange(last, next.Topics.Count);
            }
            else if (_size.Offsets + offsets < MetadataLimits.MaxCommandsPerRequest
                && _size.Text + text <= MetadataLimits.MaxTextPerCommand)
            {
                _size = (_size.Offsets + offsets, _size.Text + text);
            }
            else
            {
                return null;
            }

            _topics.AddRange(next.Topics);
            return (_topics.Count - next.Topics.Count).._topics.Count;
        }
    }

    /// <summary>The request for all of them. No more can be added.</summary>
    public OffsetCommitRequest Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            return first with { Topics = _topics };
        }
    }

    /// <summary>Whether they name the same partitions, and the coordinator accepts each in both or in neither.</summary>
    private static bool HaveSameResults(OffsetCommitTopic earlier, OffsetCommitTopic later)
    {
        return earlier.Name == later.Name && earlier.Partitions.Select(Checked).SequenceEqual(later.Partitions.Select(Checked));

        static (int, int, bool) Checked(OffsetCommitPartition p) => (p.Index, p.Metadata?.Length ?? 0, CommittedOffset.FitsLsn(p.Offset));
    }

    private static (int Offsets, long Text) SizeOf(OffsetCommitRequest commit) => (
        commit.Topics.Sum(t => Math.Max(1, t.Partitions.Count)),
        commit.Topics.Sum(t => t.Name.Length + t.Partitions.Sum(p => (long)(p.Metadata?.Length ?? 0))));
}
