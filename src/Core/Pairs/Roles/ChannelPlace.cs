using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Roles;

/// <summary>What a channel is to mirroring.</summary>
public enum ChannelKind
{
    /// <summary>It has no topic, or no topics are mirrored: the configuration in its own log gives its role.</summary>
    Plain,

    /// <summary>A partition of a topic that the filter leaves out. Clients write to it only while its cluster is the primary.</summary>
    Excluded,

    /// <summary>A partition of a mirrored topic.</summary>
    Mirrored,

    /// <summary>A partition of a retired topic.</summary>
    Retired,

    /// <summary>It may be a partition, but this node's metadata or configuration is not up to date.</summary>
    Unknown,
}

/// <summary>A channel by one state of the metadata.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="State">The mirror state.</param>
/// <param name="Topic">Its topic, where it is mirrored.</param>
/// <param name="Partition">Its number there.</param>
public readonly record struct ChannelPlace(ChannelKind Kind, MirrorState? State = null, TopicState? Topic = null, int Partition = 0)
{
    /// <summary>The epoch of its next record.</summary>
    public long Epoch => Topic is null ? 0 : MirrorAccess.EpochOf(Topic, State);

    /// <summary>How far a leader has reported it as readable; 0 if none has.</summary>
    public long HighWatermark => Topic?.Partitions.GetValueOrDefault(Partition)?.HighWatermark ?? 0;
}
