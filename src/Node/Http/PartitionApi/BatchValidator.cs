using System.Runtime.InteropServices;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Baton.Kafka.Records;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Applies a topic's policy to a producer's batch at the partition's leader, and corrects the batch's max timestamp.</summary>
internal sealed class BatchValidator(
    TopicPolicies policies, MetadataCopy copy, IOptions<MetadataSettings> settings, LimitMonitor limits, TimeProvider time)
{
    /// <summary>Rejected records that an error lists: as many as a batch of librdkafka has by default.</summary>
    private const int MaxListed = 10_000;

    /// <summary>Applies only where the policy has to read the records.</summary>
    public static readonly Limit UncompressedBytes =
        new("batch_uncompressed_bytes", RecordBatch.MaxUnpackedBytes, "Lower the producer's batch.size.");

    private readonly TopicPolicy _default = TopicPolicy.Of(new Dictionary<string, string>(StringComparer.Ordinal), policies.Defaults);

    /// <summary>The batch with the policy's verdict. Its header is corrected in the request's own buffer.</summary>
    /// <exception cref="ApiException">Unavailable: this node's metadata lacks the partition yet. NotFound: its topic is gone.</exception>
    public async ValueTask<KafkaBatch> ValidateAsync(string channel, KafkaBatch batch, CancellationToken ct)
    {
        var policy = policies.Find(channel) ?? await AwaitPolicyAsync(channel, ct);
        limits.Observe(Caps.BatchRecords, batch.Count);
        if (batch.Count == 1)
        {
            // Producers fill batches up to the limit by design. Only a single record near it is a warning.
            limits.Observe(SizeLimit(policy), batch.Bytes.Length);
        }

        var rejection = CheckSize(batch, policy) ?? CheckRecords(batch, policy, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (rejection is null && !policy.UsesAppendTime)
        {
            var header = RecordBatch.First(batch.Bytes);
            var max = batch.Summary?.MaxTimestamp ?? Math.Max(header.MaxTimestamp, header.FirstTimestamp);
            RecordBatch.SetMaxTimestamp(MemoryMarshal.AsMemory(batch.Bytes).Span, max, isAppendTime: false);
        }

        return batch with { Rejection = rejection, UsesAppendTime = policy.UsesAppendTime };
    }

    private static Limit SizeLimit(TopicPolicy policy) => policy.MaxMessageBytes switch
    {
        ChannelLimits.KafkaBatchBytes => Caps.BatchBytes,
        ChannelLimits.LargestKafkaBatchBytes => Caps.BatchBytes with { Max = policy.MaxMessageBytes, Fix = "Send smaller batches." },
        _ => Caps.BatchBytes with { Max = policy.MaxMessageBytes },
    };

    private static ApiError? CheckSize(KafkaBatch batch, TopicPolicy policy)
    {
        if (batch.Bytes.Length <= policy.MaxMessageBytes)
        {
            return null;
        }

        const int Largest = ChannelLimits.LargestKafkaBatchBytes;
        var limit = policy.MaxMessageBytes == Largest
            ? $"Baton takes at most {Largest}, whatever the topic's max.message.bytes: send smaller batches"
            : $"the topic's max.message.bytes is {policy.MaxMessageBytes}: send smaller batches, or raise it, to {Largest} at most";
        return SizeLimit(policy).Exceeded(ApiErrorCode.PayloadTooLarge, $"the record batch has {batch.Bytes.Length} bytes, and {limit}");
    }

    private static ApiError? CheckRecords(KafkaBatch batch, TopicPolicy policy, long nowMs)
    {
        if (batch.Summary is not { } summary)
        {
            var limitsTime = !policy.UsesAppendTime && Math.Min(policy.TimestampBeforeMaxMs, policy.TimestampAfterMaxMs) < long.MaxValue;
            return !policy.Compacts && !limitsTime ? null : UncompressedBytes.Exceeded(
                ApiErrorCode.PayloadTooLarge,
                $"the records decompress to more than {RecordBatch.MaxUnpackedBytes} bytes, too much to check their keys and timestamps: "
                + "send smaller batches");
        }

        if (FaultOf(summary, policy, nowMs) is null)
        {
            return null;
        }

        var rejected = new List<RejectedRecord>();
        RecordBatch.First(batch.Bytes).Summarize((index, record) =>
        {
            if (rejected.Count < MaxListed && FaultOf(record, policy, nowMs) is { } fault)
            {
                rejected.Add(new RejectedRecord(index, fault));
            }
        });
        var detail = rejected.Find(r => r.Fault == RecordFault.Timestamp) is { } untimely
            ? $"the timestamp of record {untimely.Index} is too far from the leader's clock, {nowMs}: the topic's "
                + $"message.timestamp.before.max.ms is {policy.TimestampBeforeMaxMs} and message.timestamp.after.max.ms is "
                + $"{policy.TimestampAfterMaxMs}. Correct the timestamp, or raise the limit"
            : $"record {rejected[0].Index} has no key, and the topic's cleanup.policy has compact: give every record a key";
        return ApiError.InvalidArgument(detail) with { Records = rejected };
    }

    private static RecordFault? FaultOf(RecordSummary records, TopicPolicy policy, long nowMs)
    {
        if (policy.Compacts && records.HasNullKey)
        {
            return RecordFault.NullKey;
        }

        if (policy.UsesAppendTime)
        {
            return null;
        }

        var isTooOld = records.MinTimestamp < nowMs - policy.TimestampBeforeMaxMs;
        if (isTooOld || (records.MaxTimestamp > nowMs && records.MaxTimestamp - nowMs > policy.TimestampAfterMaxMs))
        {
            return RecordFault.Timestamp;
        }

        return null;
    }

    // A node may be told to lead a new partition before its copy of the metadata has the topic.
    private async Task<TopicPolicy> AwaitPolicyAsync(string channel, CancellationToken ct)
    {
        var waitMs = settings.Value.ReadWaitMs;
        if (!await copy.WaitAsync(IsKnown, TimeSpan.FromMilliseconds(waitMs), ct))
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"the metadata of this node lacks the topic of channel {channel} after {waitMs} ms (Metadata:ReadWaitMs): send it again")
            {
                RetryAfterSeconds = 1,
            };
        }

        if (policies.Find(channel) is { } found)
        {
            return found;
        }

        if (!policies.IsPlain(channel))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"the topic of channel {channel} was deleted or retired");
        }

        return _default;

        bool IsKnown(MetadataState state) =>
            state.FindPartition(channel) is not null || policies.IsPlain(channel) || state.IsOfFormerTopic(channel);
    }
}
