using System.Collections.Immutable;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

// The records of restores.
public sealed partial record MetadataState
{
    /// <summary>The running and the latest restores, oldest first.</summary>
    public ImmutableList<RestoreRecord> Restores { get; internal init; } = [];

    /// <summary>The restore with this id, or null.</summary>
    public RestoreRecord? FindRestore(string id) => Restores.Find(restore => restore.Id == id);

    /// <summary>The last restore that has replaced the topic with this origin, or null.</summary>
    public RestoreRecord? FindReplacing(TopicOrigin origin) =>
        Restores.FindLast(restore => restore.Topics.Any(member => member.Replaced == origin));

    private MetadataState WithRecord(RestoreRecord record)
    {
        var index = Restores.FindIndex(restore => restore.Id == record.Id);
        return this with { Restores = index < 0 ? Restores.Add(record) : Restores.SetItem(index, record) };
    }

    private MetadataState WithHeldTopic(HoldTopic c)
    {
        var topic = Topics[c.Name];
        var config = NoConfig.AddRange(TopicCodec.ForReturn(topic.Config, c.Run));
        return this with { Topics = Topics.SetItem(c.Name, topic with { Config = config }) };
    }
}
