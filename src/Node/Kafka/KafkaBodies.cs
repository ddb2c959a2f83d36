using Baton.Core.Api;
using Baton.Kafka;
using Baton.Kafka.Records;

namespace Baton.Node.Kafka;

/// <summary>A record batch of a Kafka client as the body of an append, as the gateway passes it on.</summary>
internal static class KafkaBodies
{
    /// <summary>The append of a body that is one batch.</summary>
    /// <param name="body">The body.</param>
    /// <param name="given">The sender's stamp, for a batch that has none of its own.</param>
    /// <param name="isPipelined">See <see cref="KafkaBatch.IsPipelined"/>.</param>
    /// <exception cref="ApiException">400 where it is none that may be taken.</exception>
    public static AppendRequest Parse(ReadOnlyMemory<byte> body, KafkaStamp? given, bool isPipelined)
    {
        try
        {
            var batch = RecordBatch.FromProducer(body, out var summary);
            var stamp = batch.ProducerId >= 0 ? new KafkaStamp(batch.ProducerId, batch.ProducerEpoch, batch.FirstSequence) : given;
            var kafka = new KafkaBatch(body, batch.Count, stamp) { Summary = summary, IsPipelined = isPipelined };
            return new AppendRequest([]) { Kafka = kafka };
        }
        catch (KafkaFormatException e)
        {
            throw new ApiException(
                e.Error == KafkaError.CorruptMessage ? ApiErrorCode.CorruptMessage : ApiErrorCode.InvalidArgument, e.Message);
        }
    }
}
