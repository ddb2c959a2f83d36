using Baton.Core.Metadata;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Groups;

/// <summary>
/// Commits of one member that wait behind an earlier request. They go to the coordinator as one request with all their topics in order,
/// so a burst of commits takes two writes to the storage instead of one for each.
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
            if (_isClosed
                || next with { Topics = first.Topics } != first
                || _size.Offsets + offsets >= MetadataLimits.MaxCommandsPerRequest
                || _size.Text + text > MetadataLimits.MaxTextPerCommand)
            {
                return null;
            }

            _size = (_size.Offsets + offsets, _size.Text + text);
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

    private static (int Offsets, long Text) SizeOf(OffsetCommitRequest commit) => (
        commit.Topics.Sum(t => Math.Max(1, t.Partitions.Count)),
        commit.Topics.Sum(t => t.Name.Length + t.Partitions.Sum(p => (long)(p.Metadata?.Length ?? 0))));
}
