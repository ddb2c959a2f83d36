using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Ids;
using Baton.Core.Metadata;
using Baton.Core.Time;

namespace Baton.Core.Producers;

/// <summary>Makes each <see cref="IssuedId"/> at the metadata leader, under the lock of its log.</summary>
public sealed class ProducerIdIssuer
{
    private object? _topicsAtLastId;

    /// <summary>A new Kafka producer id, and the record that reserves it. The id is random where no issuer or no tick fits.</summary>
    /// <param name="log">The metadata's channel.</param>
    /// <param name="head">The metadata, with everything that was appended.</param>
    /// <param name="hasPeers">Other clusters are configured. Without a slot, this one's ids could be the same as theirs.</param>
    /// <param name="now">The present.</param>
    /// <param name="ids">The source of a random id.</param>
    public (long ProducerId, Prepared<WriteAnswer> Record) Prepare(
        ChannelMachine log, MetadataState head, bool hasPeers, Moment now, IdSource ids)
    {
        // A topic has its time in milliseconds, so an id that follows its creation takes a later millisecond.
        var step = ReferenceEquals(head.Topics, _topicsAtLastId) ? IssuedId.TicksPerId : TimeTicks.PerMillisecond;
        _topicsAtLastId = head.Topics;
        var record = log.PrepareAlignedTick(step, now);
        var issuer = hasPeers && head.Mirror is null ? null : IssuedId.IssuerOf(log.ClusterId, head.Mirror);
        var issued = issuer is null ? null : IssuedId.ProducerIdOf(issuer.Value, record.Answer!.TimeTick);
        return (issued ?? KafkaStamp.NewProducerId(ids), record);
    }
}
