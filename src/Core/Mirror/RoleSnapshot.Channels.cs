using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Transactions;

namespace Baton.Core.Mirror;

// What the role means for one channel and its readers.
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

    /// <summary>
    /// Whether <paramref name="channel"/> has RPO 0 as one of the <see cref="SyncTopics"/>. A primary's node that cannot tell assumes so.
    /// </summary>
    public bool IsSyncPartition(string channel)
    {
        if (Mirror is not { Peers.Count: > 0 } mirror)
        {
            return false;
        }

        var chosen = Metadata.Mirror?.SyncTopics;
        var cannotTell = mirror is not PairRole.Secondary && (MayHaveMissedMetadata || Metadata.LastLsn == 0);
        return (cannotTell || chosen is not null) && PlaceOf(channel) switch
        {
            { Kind: ChannelKind.Mirrored, Topic: { } topic } => cannotTell || chosen!.Matches(topic),
            var place => place.Kind == ChannelKind.Unknown,
        };
    }

    /// <summary>Whether readers may have to stop before the durable end of <paramref name="channel"/>.</summary>
    public bool LimitsReads(string channel, Isolation isolation)
    {
        var stopsAtCut = isolation == Isolation.Committed && Metadata is { Mirror.IsCopy: true, Cut: not null };
        if (!IsSynchronous && !stopsAtCut && !Metadata.IsCutting())
        {
            return IsSyncPartition(channel);
        }

        return PlaceOf(channel).Kind is ChannelKind.Mirrored or ChannelKind.Unknown;
    }

    /// <summary>See <see cref="TransactionCompletion.OutcomeOfOrphan"/>.</summary>
    public bool? OutcomeOfOrphan(string channel, long txnId) =>
        Metadata.OutcomeOfOrphan(channel, txnId, PlaceOf(channel).Kind != ChannelKind.Excluded);

    private bool MayBePartition(string channel) =>
        PartitionChannels.MayBePartition(channel) && Cluster?.Channels.GetValueOrDefault(channel) is not { TopicId: null };
}
