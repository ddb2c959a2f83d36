using Baton.Core.Http.Messages;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Deletes a partition's first records, and reports that to the timelines of this cluster and its secondaries.</summary>
internal sealed class AuditedDeletions(MetadataCopy copy, AuditTrail audit, TimeProvider time)
{
    /// <summary>Kafka Streams purges right after its commit, which this node's copy of the metadata may still lack.</summary>
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan LongestRequest = TimeSpan.FromMinutes(10);

    /// <summary>As <see cref="KafkaLog.DeleteMessagesAsync"/>. A gateway gives all partitions of a request the same time.</summary>
    public async Task<DeletedMessages> DeleteAsync(
        Partition led, long beforeLsn, Author author, DateTimeOffset? requestedAt, CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var at = requestedAt is { } given && given <= now && now - given < LongestRequest ? given : now;
        if (copy.State.FindPartition(led.Name) is not var (topic, partition))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"the topic of channel {led.Name} was deleted");
        }

        var toLsn = beforeLsn == DeleteMessagesRequest.All ? (await led.Kafka.EndsAsync(ct)).EndLsn : beforeLsn;
        var deletion = new RecordDeletion(topic, partition, led.Kafka.Start, toLsn);
        var wait = now - at < CommitWait ? CommitWait - (now - at) : TimeSpan.Zero;
        if (toLsn <= deletion.From.Lsn || (deletion.HasOwner(copy.State) && await copy.WaitAsync(deletion.IsRoutinePurge, wait, ct)))
        {
            return await led.Kafka.DeleteMessagesAsync(toLsn, ct);
        }

        // First, because the new start may be shipped as soon as it is stored.
        var earlier = led.LastDeletion;
        led.LastDeletion = new DeletionNote(toLsn, author.Principal, at);
        try
        {
            return await led.Kafka.DeleteMessagesAsync(toLsn, ct);
        }
        finally
        {
            // A switchover fails the request even if the start has moved.
            if (led.Log.StartLsn >= toLsn)
            {
                audit.Record([deletion.Describe(copy.State, led.Kafka.Start, at)], author);
            }
            else
            {
                led.LastDeletion = earlier;
            }
        }
    }
}
