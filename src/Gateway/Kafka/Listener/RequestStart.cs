using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Baton.Core.Time;
using Baton.Core.Users;
using Baton.Edge.Bodies;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>What quotas need to know of a request before it is read, and takes memory.</summary>
/// <param name="QuotaKey">The quota that it counts towards; null if it is neither Produce nor Fetch, or is malformed.</param>
/// <param name="ClientId">Its client id, cut if it is longer than that of any quota.</param>
/// <param name="HasNoAcks">It is a Produce with <c>acks=0</c>.</param>
internal readonly record struct RequestStart(string? QuotaKey, string ClientId, bool HasNoAcks)
{
    private const int MaxBytes = 1_100;

    private static readonly KafkaApi Produce = KafkaApi.Of<ProduceRequest>(), Fetch = KafkaApi.Of<FetchRequest>();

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
        if (!(reader.TryReadBigEndian(out short api) && (api == Produce.Key || api == Fetch.Key)
            && reader.TryReadBigEndian(out short version) && reader.TryReadBigEndian(out int _) && reader.TryReadBigEndian(out short length)
            && reader.TryReadExact((int)Math.Clamp(length, 0, reader.Remaining), out var clientId)))
        {
            return new(null, "", HasNoAcks: false);
        }

        // No tagged fields in a flexible version, a null transactional id, and the acks.
        var hasNoAcks = api == Produce.Key && reader.IsNext(version >= Produce.Flexible ? [0, 0, 0, 0] : [0xFF, 0xFF, 0, 0]);
        return new(api == Produce.Key ? Quota.Produce : Quota.Consume, Encoding.UTF8.GetString(clientId), hasNoAcks);
    }
}
