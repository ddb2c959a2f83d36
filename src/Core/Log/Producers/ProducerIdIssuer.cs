using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Producers;

/// <summary>Makes each <see cref="IssuedId"/> at the metadata leader, under the lock of its log.</summary>
public sealed class ProducerIdIssuer
{
    private object? _topicsAtLastId;

    /// <summary>A new Kafka producer id, and the record that reserves it. The id is random where no issuer or no tick fits.</summary>
    /// <param name="log">The metadata's channel.</param>
    /// <param name="head">The metadata, with everything that was appended.</param>
    /// <param name="standing">Its cluster's replication. Without a slot, a cluster's ids could be the same as a peer's.</param>
    /// <param name="now">The present.</param>
    /// <param name="ids">The source of a random id.</param>
    /// <exception cref="ApiException">Unavailable: the cluster mirrors topics, and is about to get its slot.</exception>
    public (long ProducerId, Prepared<WriteAnswer> Record) Prepare(
        ChannelMachine log, MetadataState head, ReplicateStanding? standing, Moment now, IdSource ids)
    {
        var issuer = standing is { Replicates: true } && head.Mirror is null ? null : IssuedId.IssuerOf(log.ClusterId, head.Mirror);
        if (issuer is null && standing is { Replicates: true, Role: not null })
        {
            throw new ApiException(ApiErrorCode.Unavailable, "this cluster issues no producer ids until its metadata has joined the pair");
        }

        // A topic has its time in milliseconds, so an id that follows its creation takes a later millisecond.
        var step = ReferenceEquals(head.Topics, _topicsAtLastId) ? IssuedId.TicksPerId : TimeTicks.PerMillisecond;
        _topicsAtLastId = head.Topics;
        var record = log.PrepareAlignedTick(step, now);
        var issued = issuer is null ? null : IssuedId.ProducerIdOf(issuer.Value, record.Answer!.TimeTick);
        return (issued ?? KafkaStamp.NewProducerId(ids), record);
    }
}
