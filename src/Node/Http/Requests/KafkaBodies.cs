using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Node.Http.Requests;

/// <summary>Requests and record batches of Kafka clients, as the gateway passes them on.</summary>
internal static class KafkaBodies
{
    /// <summary>A request in <see cref="KafkaApi.BodyVersion"/>.</summary>
    /// <exception cref="ApiException">400 where it is none.</exception>
    public static TRequest Read<TRequest>(ReadOnlyMemory<byte> body, KafkaApi? api = null)
    {
        api ??= KafkaApi.Of<TRequest>();
        try
        {
            return MessageCodec.ReadBody<TRequest>(api, body);
        }
        catch (KafkaFormatException e)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"the body is not a valid {typeof(TRequest).Name} of version {api.BodyVersion}: {e.Message}");
        }
    }

    /// <summary>The append of a body that is one batch.</summary>
    /// <param name="body">The body.</param>
    /// <param name="given">The sender's stamp, for a batch that has none of its own.</param>
    /// <param name="isPipelined">See <see cref="KafkaBatch.IsPipelined"/>.</param>
    /// <param name="txnId">See <see cref="KafkaBatch.TxnId"/>.</param>
    /// <exception cref="ApiException">400 where it is none that may be taken.</exception>
    public static AppendRequest Parse(ReadOnlyMemory<byte> body, KafkaStamp? given, bool isPipelined, long txnId = 0)
    {
        try
        {
            var batch = RecordBatch.FromProducer(body, out var summary, out var digest);
            var stamp = batch.ProducerId >= 0 ? new KafkaStamp(batch.ProducerId, batch.ProducerEpoch, batch.FirstSequence) : given;
            var kafka = new KafkaBatch(body, batch.Count, stamp)
            {
                Summary = summary,
                Digest = digest,
                IsPipelined = isPipelined,
                TxnId = txnId,
            };
            return batch.IsTransactional == (txnId != 0)
                ? new AppendRequest([]) { Kafka = kafka }
                : throw new ApiException(ApiErrorCode.InvalidArgument, "a transactional batch must come through the Kafka listener");
        }
        catch (KafkaFormatException e)
        {
            throw new ApiException(
                e.Error == KafkaError.CorruptMessage ? ApiErrorCode.CorruptMessage : ApiErrorCode.InvalidArgument, e.Message);
        }
    }
}
