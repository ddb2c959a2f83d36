using Baton.Core.Api;
using Baton.Core.Topics;
using Baton.Gateway.Kafka.Topics;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Messages;

/// <summary>Moves the beginnings of partitions on, for admin clients and for stream processors that clear what they have read.</summary>
internal sealed class RecordDeletions(TopicDirectory topics, OffsetLists offsets, LeaderCalls leaders)
{
    /// <summary>The offset that stands for a partition's end.</summary>
    private const long End = -1;

    public async Task<DeleteRecordsResponse> AnswerAsync(DeleteRecordsRequest request, CancellationToken ct)
    {
        var answers = new List<DeletedRecordsTopic>();
        foreach (var topic in request.Topics)
        {
            var partitions = new List<DeletedRecordsPartition>();
            foreach (var partition in topic.Partitions)
            {
                partitions.Add(await DeleteAsync(topic.Name, partition, ct));
            }

            answers.Add(new DeletedRecordsTopic(topic.Name, partitions));
        }

        return new DeleteRecordsResponse(0, answers);
    }

    private async Task<DeletedRecordsPartition> DeleteAsync(string topic, DeleteRecordsPartition asked, CancellationToken ct)
    {
        DeletedRecordsPartition Refused(KafkaError error) => new(asked.Index, -1, error);
        if (asked.Offset != End && !ExactNumbers.IsPosition(asked.Offset + 1))
        {
            return Refused(KafkaError.OffsetOutOfRange);
        }

        try
        {
            if (await topics.FindAsync(topic, asked.Index, ct) is not { Channel: var channel })
            {
                return Refused(KafkaError.UnknownTopicOrPartition);
            }

            if (await topics.LookUpAsync(topic, ct) is { } known && !TopicPolicy.Of(known.View.Config, TopicDefaults.Standard).Deletes)
            {
                return Refused(KafkaError.PolicyViolation);
            }

            // The end is fixed first. An attempt that reached the leader late would otherwise delete what the client has produced since.
            var before = asked.Offset != End ? new ListedOffset(asked.Index, KafkaError.None, Offset: asked.Offset)
                : (await offsets.AnswerAsync(new(-1, 0, [new(topic, [new(asked.Index, -1, End)])]), ct)).Topics[0].Partitions[0];
            if (before.Error != KafkaError.None)
            {
                return Refused(before.Error);
            }

            var body = new DeleteMessagesRequest(before.Offset + 1);
            var deleted = await leaders.PostAsync<DeletedMessages>(
                channel, $"/channels/{channel}/messages/delete", body, isAppend: false, ct);
            return new DeletedRecordsPartition(asked.Index, deleted.FirstLsn - 1, KafkaError.None);
        }
        catch (ApiException e)
        {
            return Refused(e.ToPartitionError());
        }
    }
}
