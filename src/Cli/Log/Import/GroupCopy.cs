using Baton.Cli.Coordination.Groups;
using Baton.Cli.Kafka;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Metadata;

namespace Baton.Cli.Log.Import;

/// <summary>What a cutover does to one group in Baton. An offset there never moves back, so a cutover can be repeated.</summary>
/// <param name="Name">The group.</param>
/// <param name="Writes">The offsets to write. Each applies only if Baton's offset is still the one that was read.</param>
/// <param name="Ahead">The partitions in which the group has read further in Baton than at the source.</param>
/// <param name="Members">Of the group in Baton.</param>
internal sealed record GroupCopy(string Name, IReadOnlyList<OffsetReset> Writes, IReadOnlyList<SourcePartition> Ahead, int Members)
{
    /// <summary>Its offsets cannot be written, because it has members in Baton.</summary>
    public bool IsBlocked => Members > 0 && Writes.Count > 0;

    /// <summary>Compares a group's offsets in both clusters.</summary>
    /// <param name="source">The group at the source.</param>
    /// <param name="target">The group in Baton, if it has one.</param>
    /// <param name="topics">Baton's topics by Kafka name.</param>
    /// <param name="ends">Baton's ends of the partitions in which the source has more. An offset beyond one would skip new records.</param>
    public static GroupCopy Of(
        ImportedGroup source, GroupView? target, Dictionary<string, TopicView> topics, Dictionary<SourcePartition, long> ends)
    {
        var committed = target.CommittedOffsets();
        var (writes, ahead) = (new List<OffsetReset>(), new List<SourcePartition>());
        foreach (var (partition, fetched) in source.Offsets.OrderBy(o => o.Key.Topic, StringComparer.Ordinal).ThenBy(o => o.Key.Index))
        {
            var topic = topics[partition.Topic];
            var own = committed.GetValueOrDefault((topic.Name, partition.Index));
            var ownOffset = own?.Committed() ?? CommittedOffset.None.Offset;
            var offset = Math.Min(fetched.Offset, ends.GetValueOrDefault(partition, long.MaxValue));
            if (ownOffset > offset)
            {
                ahead.Add(partition);
            }
            else if (ownOffset < offset || (target!.Members.Count == 0 && (own!.Note ?? "") != (fetched.Metadata ?? "")))
            {
                // The source's leader epoch stays behind: Java's consumer would ignore Baton's metadata, whose epoch is lower.
                writes.Add(new OffsetReset(partition.Topic, partition.Index, offset, ownOffset, topic.TopicId, fetched.Metadata));
            }
        }

        return new(source.State.Id, writes, ahead, target?.Members.Count ?? 0);
    }
}
