using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Topics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Messages;

/// <summary>
/// Passes the batches of producers on to the leaders of their channels, as they came. A batch waits for a leader longer than other
/// requests do: many clients report the first error that they get.
/// </summary>
internal sealed class Appends(TopicDirectory topics, Forwarder forwarder, IOptions<KafkaSettings> settings, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>What a batch gets that has waited for those before it until its own time was over.</summary>
    private static readonly TimeSpan LastTry = TimeSpan.FromSeconds(1);

    /// <summary>What became of each batch; null where the producer does not want to know.</summary>
    /// <exception cref="KafkaFormatException">A batch has failed that the producer wants no answer for.</exception>
    public async Task<ProduceResponse?> AnswerAsync(ProduceRequest request, KafkaCall call)
    {
        // All are begun before any is waited for, so that the next request finds them in their places.
        var begun = request.Topics
            .Select(t => (t.Name, Partitions: t.Partitions.Select(p => AppendAsync(t.Name, p, request, call)).ToArray()))
            .ToArray();
        var produced = new List<ProducedTopic>(begun.Length);
        foreach (var (name, partitions) in begun)
        {
            produced.Add(new ProducedTopic(name, await Task.WhenAll(partitions)));
        }

        if (request.Acks != 0)
        {
            return new ProduceResponse(produced);
        }

        var failed = produced.SelectMany(t => t.Partitions).FirstOrDefault(p => p.Error != KafkaError.None);
        return failed is null ? null : throw new KafkaFormatException(
            failed.Error, $"a batch with acks=0 was not written: {failed.Error} {failed.ErrorMessage}");
    }

    // The rest is for the leader to check, which knows the topic's policy.
    private static RecordBatch BatchOf(ProducePartition partition, ProduceRequest request)
    {
        if (request.TransactionalId is not null)
        {
            throw new KafkaFormatException(KafkaError.TransactionalIdAuthorizationFailed, "Baton does not support Kafka transactions");
        }

        if (request.Acks is not (0 or 1 or -1))
        {
            throw new KafkaFormatException(KafkaError.InvalidRequiredAcks, $"acks is {request.Acks}: set it to 0, 1 or -1 (all)");
        }

        var records = partition.Records.GetValueOrDefault();
        if (records.Length > ChannelLimits.LargestKafkaBatchBytes)
        {
            throw new KafkaFormatException(
                KafkaError.MessageTooLarge,
                $"the batch has {records.Length} bytes, and no topic's max.message.bytes is above {ChannelLimits.LargestKafkaBatchBytes}");
        }

        var batch = RecordBatch.First(records);
        return batch.Bytes.Length == records.Length
            ? batch
            : throw new KafkaFormatException(KafkaError.InvalidRecord, "more than one batch for a partition");
    }

    private async Task<ProducedPartition> AppendAsync(string topic, ProducePartition partition, ProduceRequest request, KafkaCall call)
    {
        RecordBatch batch;
        try
        {
            batch = BatchOf(partition, request);
        }
        catch (KafkaFormatException e)
        {
            return new ProducedPartition(partition.Index, e.Error, ErrorMessage: e.Message);
        }

        using var place = call.Client.Lines.Enter(topic, partition.Index, batch.Count);
        try
        {
            // Who wants no answer may go at once, and takes the batch for sent.
            var written = await AppendAsync(topic, partition.Index, batch, place, request.Acks == 0 ? default : call.Aborted);
            return new ProducedPartition(
                partition.Index, KafkaError.None, written.FirstLsn - 1, written.AppendTimeMs ?? -1, written.StartLsn - 1 ?? -1);
        }
        catch (KafkaFormatException e)
        {
            place.Fail(e.Error);
            return new ProducedPartition(partition.Index, e.Error, ErrorMessage: e.Message);
        }
        catch (ApiException e)
        {
            var error = e.ToPartitionError();
            if (error is KafkaError.RequestTimedOut or KafkaError.NotLeaderOrFollower or KafkaError.UnknownTopicOrPartition)
            {
                place.Fail(error);
            }
            else if (error == KafkaError.CorruptMessage && batch.ProducerId >= 0)
            {
                // A leader that does not know the producer yet would take the next batch, and then never this one.
                place.Fail(KafkaError.RequestTimedOut);
            }
            else
            {
                place.Break();
            }

            return new ProducedPartition(partition.Index, error, RecordErrors: e.ToRecordErrors(), ErrorMessage: e.Message);
        }
    }

    /// <exception cref="ApiException">The batch has failed.</exception>
    /// <exception cref="KafkaFormatException">An earlier batch has failed, which the client sends again.</exception>
    private async Task<AppendResponse> AppendAsync(
        string topic, int partition, RecordBatch batch, BatchLines.Place place, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        await place.Ready.WaitAsync(ct);

        // An idempotent producer has numbered it.
        var stamp = batch.ProducerId >= 0 ? null : place.Stamp;
        var mayBeWritten = false;
        while (true)
        {
            var known = await topics.FindAsync(topic, partition, ct)
                ?? throw new ApiException(ApiErrorCode.NotFound, $"there is no partition {partition} of topic {topic}");
            if (!mayBeWritten && (place.IsBroken || place.Before.IsCompleted))
            {
                ThrowIfOvertaking(await place.Before.WaitAsync(ct));
                stamp = place.IsBroken && stamp == place.Stamp ? BatchLines.SingleStamp() : stamp;
            }

            var hasFollowed = place.Before.IsCompleted;
            var mediaType = hasFollowed && await place.Before == KafkaError.None ? KafkaBatch.MediaType : KafkaBatch.PipelinedMediaType;
            try
            {
                return await AppendAsync(known.Channel, new RepeatableBody(batch.Bytes, mediaType), stamp, LeftSince(began), ct);
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotFound)
            {
                await AwaitCreationAsync(topic, partition, known, began, ct);
            }
            catch (ApiException e) when (e.ToKafka() == KafkaError.RequestTimedOut && LeftSince(began) > LastTry)
            {
                // A client would send it again itself, but behind those that have followed it meanwhile.
                mayBeWritten = true;
                await Task.Delay(Pause, time, ct);
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence && !hasFollowed)
            {
                // The error would end the producer, and what was missing may only have been on its way.
                mayBeWritten = false;
                await place.Before.WaitAsync(ct);
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence && stamp == place.Stamp)
            {
                // What is missing was not written, and its client knows. No later batch can follow it either.
                place.Break();
                mayBeWritten = false;
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence)
            {
                ThrowIfOvertaking(await place.Before);
                throw;
            }
        }
    }

    // With the same error the client sends both again, in their order.
    private static void ThrowIfOvertaking(KafkaError earlier)
    {
        if (earlier != KafkaError.None)
        {
            throw new KafkaFormatException(earlier, "the previous batch was not written");
        }
    }

    // A channel that no node has was deleted, or is still being created: a partition is in the metadata before it has a channel.
    private async Task AwaitCreationAsync(string topic, int partition, KnownPartition missing, long began, CancellationToken ct)
    {
        if ((await topics.LookUpAsync(topic, ct))?.Find(partition)?.Channel != missing.Channel)
        {
            return;
        }

        if (LeftSince(began) <= LastTry)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"partition {partition} of topic {topic} has no leader yet after {settings.Value.HoldMs} ms (Kafka:HoldMs): send it again");
        }

        await Task.Delay(Pause, time, ct);
    }

    private TimeSpan LeftSince(long began) =>
        TimeSpan.FromMilliseconds(settings.Value.HoldMs) - time.GetElapsedTime(began) is var left && left > LastTry ? left : LastTry;

    private async Task<AppendResponse> AppendAsync(string channel, RepeatableBody body, string? stamp, TimeSpan most, CancellationToken ct)
    {
        try
        {
            var request = new ForwardedRequest(HttpMethod.Post, channel, $"/channels/{channel}/messages", QueryString.Empty, body)
            {
                ClientStamp = stamp,
                Slack = KafkaBatch.SequenceWait,
            };
            using var answer = await forwarder.AnswerAsync(request, most, ct);
            answer.ThrowIfRefused();
            return JsonSerializer.Deserialize<AppendResponse>((await answer.BodyAsync(ct)).Span, BatonJson.Options)!;
        }
        finally
        {
            await body.ReleasedAsync();
        }
    }
}
