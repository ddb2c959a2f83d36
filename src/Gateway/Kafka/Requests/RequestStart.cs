using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Baton.Core.Runtime.Time;
using Baton.Edge.Bodies;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>What quotas need to know of a request before it is read, and takes memory.</summary>
/// <param name="IsProduce">False too if it is malformed.</param>
/// <param name="ClientId">A Produce's client id, cut if it is longer than that of any quota.</param>
/// <param name="HasNoAcks">It is a Produce with <c>acks=0</c>.</param>
internal readonly record struct RequestStart(bool IsProduce, string ClientId, bool HasNoAcks)
{
    private const int MaxBytes = 1_100;

    private static readonly KafkaApi Produce = KafkaApi.Of<ProduceRequest>();

    /// <summary>Consumes nothing.</summary>
    /// <exception cref="OperationCanceledException">Also if the bytes come too slowly.</exception>
    public static async ValueTask<RequestStart> PeekAsync(PipeReader input, int length, TimeProvider time, CancellationToken ct)
    {
        var wanted = Math.Min(length, MaxBytes);
        var hasRead = input.TryRead(out var read);
        if (!hasRead || read.Buffer.Length < wanted)
        {
            if (hasRead)
            {
                input.AdvanceTo(read.Buffer.Start);
            }

            using var slow = new Deadline(BodyLimits.LeastRate.GracePeriod, time, ct);
            read = await input.ReadAtLeastAsync(wanted, slow.Token);
        }

        var start = Parse(read.Buffer.Slice(0, Math.Min(wanted, read.Buffer.Length)));
        input.AdvanceTo(read.Buffer.Start);
        return start;
    }

    private static RequestStart Parse(ReadOnlySequence<byte> bytes)
    {
        var reader = new SequenceReader<byte>(bytes);
        if (!(reader.TryReadBigEndian(out short api) && api == Produce.Key
            && reader.TryReadBigEndian(out short version) && reader.TryReadBigEndian(out int _) && reader.TryReadBigEndian(out short length)
            && reader.TryReadExact((int)Math.Clamp(length, 0, reader.Remaining), out var clientId)))
        {
            return new(IsProduce: false, "", HasNoAcks: false);
        }

        // No tagged fields in a flexible version, a null transactional id, and the acks.
        var hasNoAcks = reader.IsNext(version >= Produce.Flexible ? [0, 0, 0, 0] : [0xFF, 0xFF, 0, 0]);
        return new(IsProduce: true, Encoding.UTF8.GetString(clientId), hasNoAcks);
    }
}
