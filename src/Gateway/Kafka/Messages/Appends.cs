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
            failed.Error, $"a batch that it wants no answer for was not written: {failed.Error} {failed.ErrorMessage}");
    }

    private async Task<ProducedPartition> AppendAsync(string topic, ProducePartition partition, ProduceRequest request, KafkaCall call)
    {
        BatchLines.Place? place = null;
        try
        {
            if (request.TransactionalId is not null)
            {
                throw new KafkaFormatException(
                    KafkaError.TransactionalIdAuthorizationFailed, "Baton has no transactions of Kafka's producers");
            }

            var records = partition.Records.GetValueOrDefault();
            if (records.Length > ChannelLimits.KafkaBatchBytes)
            {
                throw new KafkaFormatException(
                    KafkaError.MessageTooLarge,
                    $"the batch has {records.Length} bytes, at most {ChannelLimits.KafkaBatchBytes} are taken");
            }

            // The rest is for the leader to check.
            var batch = RecordBatch.First(records);
            if (batch.Bytes.Length != records.Length)
            {
                throw new KafkaFormatException(KafkaError.InvalidRecord, "more than one batch for a partition");
            }

            place = call.Client.Lines.Enter(topic, partition.Index, batch.Count);

            // Who wants no answer may go at once, and takes the batch for sent.
            var written = await AppendAsync(topic, partition.Index, batch, place, request.Acks == 0 ? default : call.Aborted);
            return new ProducedPartition(partition.Index, KafkaError.None, written.FirstLsn - 1);
        }
        catch (KafkaFormatException e)
        {
            return new ProducedPartition(partition.Index, e.Error, ErrorMessage: e.Message);
        }
        catch (ApiException e)
        {
            place?.Fail();
            return new ProducedPartition(partition.Index, e.ToPartitionError(), ErrorMessage: e.Message);
        }
        finally
        {
            place?.Dispose();
        }
    }

    private async Task<AppendResponse> AppendAsync(
        string topic, int partition, RecordBatch batch, BatchLines.Place place, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        await place.Ready.WaitAsync(ct);

        // An idempotent producer has numbered it.
        var stamp = batch.ProducerId >= 0 ? null : place.Stamp;
        var mayBeWritten = false;
        KnownPartition? missing = null;
        while (true)
        {
            var known = await topics.FindAsync(topic, partition, ct);
            if (known is null || known.Channel == missing?.Channel)
            {
                throw new ApiException(ApiErrorCode.NotFound, $"there is no partition {partition} of topic {topic}");
            }

            if (place.IsBroken && stamp is null && !mayBeWritten)
            {
                // A leader that does not know the producer yet would take it, and never the one before it.
                throw NotBehind();
            }

            if (place.IsBroken && !mayBeWritten && stamp == place.Stamp)
            {
                await place.Before.WaitAsync(ct);
                stamp = BatchLines.SingleStamp();
            }

            var hasFollowed = place.Before.IsCompleted;
            try
            {
                return await AppendAsync(known.Channel, batch.Bytes, stamp, LeftSince(began), ct);
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotFound)
            {
                // The topic may have been created anew, with other channels.
                missing = known;
                await topics.LookUpAsync(topic, ct);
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
                place.Fail();
                mayBeWritten = false;
            }
            catch (ApiException e) when (e.Error.Code == ApiErrorCode.OutOfOrderSequence)
            {
                if (await place.Before)
                {
                    throw;
                }

                throw NotBehind();
            }
        }
    }

    // Its producer sends the one before it again, and then this one: it must not take it for lost.
    private static ApiException NotBehind() => new(ApiErrorCode.Unavailable, "the batch before it was not written");

    private TimeSpan LeftSince(long began) =>
        TimeSpan.FromMilliseconds(settings.Value.HoldMs) - time.GetElapsedTime(began) is var left && left > LastTry ? left : LastTry;

    private async Task<AppendResponse> AppendAsync(
        string channel, ReadOnlyMemory<byte> batch, string? stamp, TimeSpan most, CancellationToken ct)
    {
        var body = new RepeatableBody(batch, KafkaBatch.MediaType);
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
