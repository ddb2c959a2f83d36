using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>The imports of mirrored topics. A new epoch skips offsets in every partition, and so ends them for good.</summary>
public static class MirroredImports
{
    /// <summary>The Kafka names of the topics whose import can continue.</summary>
    public static IReadOnlyList<string> Running(MetadataState state) => Names(state, hasEnded: false);

    /// <summary>The Kafka names of the topics that are still importing, and whose import a new epoch has ended.</summary>
    public static IReadOnlyList<string> Ended(MetadataState state) => Names(state, hasEnded: true);

    private static List<string> Names(MetadataState state, bool hasEnded) =>
    [
        .. from topic in state.Imports()
           where state.Mirror?.Topics.Matches(topic) == true && (MirrorAccess.EpochOf(topic, state.Mirror) > 0) == hasEnded
           select topic.KafkaName,
    ];
}
