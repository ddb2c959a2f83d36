using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Roles;

// What the role means for one channel.
public readonly partial record struct RoleSnapshot
{
    /// <summary>What <paramref name="channel"/> is.</summary>
    public ChannelPlace PlaceOf(string channel)
    {
        var mirror = Mirror;
        var isStandalone = HasJoined && mirror is null && !IsAhead(Metadata);
        if (isStandalone || !MayBePartition(channel))
        {
            return new ChannelPlace(ChannelKind.Plain);
        }

        if (mirror is null || Metadata.FindPartition(channel) is not var (topic, partition))
        {
            return new ChannelPlace(Metadata.FindRetired(channel) is null ? ChannelKind.Unknown : ChannelKind.Retired);
        }

        if (mirror.Topics!.Matches(topic))
        {
            return new ChannelPlace(ChannelKind.Mirrored, Metadata.Mirror, topic, partition);
        }

        // A topic is excluded only once the metadata has the narrower filter too.
        return new ChannelPlace(Metadata.Mirror?.Topics.Matches(topic) == true ? ChannelKind.Unknown : ChannelKind.Excluded);
    }

    /// <summary>See <see cref="TransactionCompletion.OutcomeOfOrphan"/>.</summary>
    public bool? OutcomeOfOrphan(string channel, long txnId) =>
        Metadata.OutcomeOfOrphan(channel, txnId, PlaceOf(channel).Kind != ChannelKind.Excluded);

    private bool MayBePartition(string channel) =>
        PartitionChannels.MayBePartition(channel) && Cluster?.Channels.GetValueOrDefault(channel) is not { TopicId: null };
}
