using System.Buffers;
using System.Text;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Channels;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Edge.Produce;

/// <summary>What precedes a Kafka record batch on a produce stream.</summary>
/// <param name="Id">Names the batch in its response.</param>
/// <param name="Channel">The partition's channel.</param>
/// <param name="Term">The leader's term according to the gateway's route; 0 for none.</param>
/// <param name="Stamp">The gateway's producer id and sequence, for a batch that has none. Its epoch is 0.</param>
/// <param name="IsPipelined">See <see cref="KafkaBatch.IsPipelined"/>.</param>
/// <param name="Length">Bytes of the batch.</param>
/// <param name="TxnId">See <see cref="KafkaBatch.TxnId"/>.</param>
public sealed record BatchHeader(int Id, string Channel, long Term, KafkaStamp? Stamp, bool IsPipelined, int Length, long TxnId = 0);

/// <summary>A node's response to a batch: either <paramref name="Written"/> or <paramref name="Problem"/>.</summary>
public sealed record BatchResponse(int Id, AppendResponse? Written, Problem? Problem = null);

/// <summary>The frames of the stream on which a gateway sends Kafka batches to a node, after an HTTP upgrade.</summary>
/// <remarks>
/// <code>
/// batch      id:4 length:4 term:8 producerId:8 sequence:4 pipelined:1 channelLength:1 txnId:8, the channel, the record batch
/// response   id:4 problemLength:4 firstLsn:8 lastLsn:8 timeTick:8 term:8 startLsn:8 appendTimeMs:8, the problem as JSON
/// </code>
/// Numbers are little endian, and -1 stands for none. A change of the layout needs a new <see cref="Protocol"/>.
/// </remarks>
public static class ProduceFrames
{
    /// <summary>The node's route.</summary>
    public const string Path = "/produce";

    /// <summary>The value of the <c>Upgrade</c> header.</summary>
    public const string Protocol = "baton-produce/2";

    /// <summary>Size of the buffer that the read methods need.</summary>
    public const int ScratchBytes = byte.MaxValue;

    private const int HeaderBytes = 38;
    private const int ResponseBytes = 56;
    private const int MaxProblemBytes = 1024 * 1024;

    /// <summary>Writes a batch with its header.</summary>
    public static void Write(IBufferWriter<byte> output, BatchHeader header, ReadOnlySpan<byte> batch)
    {
        var frame = output.GetSpan(HeaderBytes + byte.MaxValue + batch.Length);
        WriteInt32LittleEndian(frame, header.Id);
        WriteInt32LittleEndian(frame[4..], header.Length);
        WriteInt64LittleEndian(frame[8..], header.Term);
        WriteInt64LittleEndian(frame[16..], header.Stamp?.ProducerId ?? -1);
        WriteInt32LittleEndian(frame[24..], header.Stamp?.FirstSequence ?? 0);
        frame[28] = header.IsPipelined ? (byte)1 : (byte)0;
        frame[29] = (byte)Encoding.ASCII.GetBytes(header.Channel, frame.Slice(HeaderBytes, byte.MaxValue));
        WriteInt64LittleEndian(frame[30..], header.TxnId);
        batch.CopyTo(frame[(HeaderBytes + frame[29])..]);
        output.Advance(HeaderBytes + frame[29] + batch.Length);
    }

    /// <summary>Reads the next header. The caller then reads the batch.</summary>
    /// <exception cref="EndOfStreamException">The stream has ended.</exception>
    /// <exception cref="InvalidDataException">It is not a header.</exception>
    public static async ValueTask<BatchHeader> ReadHeaderAsync(Stream input, byte[] scratch, CancellationToken ct)
    {
        await input.ReadExactlyAsync(scratch.AsMemory(0, HeaderBytes), ct);
        var (id, length, term) = (Int32(scratch, 0), Int32(scratch, 4), Int64(scratch, 8));
        var (producerId, sequence, pipelined, channelLength) = (Int64(scratch, 16), Int32(scratch, 24), scratch[28], scratch[29]);
        var txnId = Int64(scratch, 30);
        if (length is <= 0 or > ChannelLimits.LargestKafkaBatchBytes || (term != 0 && !ExactNumbers.IsPosition(term))
            || sequence < 0 || pipelined > 1 || (txnId != 0 && !ExactNumbers.IsPosition(txnId)))
        {
            throw new InvalidDataException(
                $"invalid batch header: length {length}, term {term}, sequence {sequence}, flags {pipelined}, transaction {txnId}");
        }

        await input.ReadExactlyAsync(scratch.AsMemory(0, channelLength), ct);
        var stamp = producerId < 0 ? null : new KafkaStamp(producerId, 0, sequence);
        return new BatchHeader(id, Encoding.ASCII.GetString(scratch, 0, channelLength), term, stamp, pipelined == 1, length, txnId);
    }

    /// <summary>Writes a response.</summary>
    public static void Write(IBufferWriter<byte> output, BatchResponse response)
    {
        var problem = response.Problem is null ? [] : JsonSerializer.SerializeToUtf8Bytes(response.Problem, BatonJson.Options);
        var frame = output.GetSpan(ResponseBytes);
        WriteInt32LittleEndian(frame, response.Id);
        WriteInt32LittleEndian(frame[4..], problem.Length);
        WriteInt64LittleEndian(frame[8..], response.Written?.FirstLsn ?? -1);
        WriteInt64LittleEndian(frame[16..], response.Written?.LastLsn ?? -1);
        WriteInt64LittleEndian(frame[24..], response.Written?.TimeTick ?? -1);
        WriteInt64LittleEndian(frame[32..], response.Written?.Term ?? -1);
        WriteInt64LittleEndian(frame[40..], response.Written?.StartLsn ?? -1);
        WriteInt64LittleEndian(frame[48..], response.Written?.AppendTimeMs ?? -1);
        output.Advance(ResponseBytes);
        output.Write(problem);
    }

    /// <summary>Reads the next response.</summary>
    /// <exception cref="EndOfStreamException">The stream has ended.</exception>
    /// <exception cref="InvalidDataException">It is not a response.</exception>
    /// <exception cref="JsonException">Its problem is not JSON.</exception>
    public static async ValueTask<BatchResponse> ReadResponseAsync(Stream input, byte[] scratch, CancellationToken ct)
    {
        await input.ReadExactlyAsync(scratch.AsMemory(0, ResponseBytes), ct);
        var (id, length) = (Int32(scratch, 0), Int32(scratch, 4));
        if (length == 0)
        {
            return new BatchResponse(id, new AppendResponse(Int64(scratch, 8), Int64(scratch, 16), Int64(scratch, 24), Int64(scratch, 32))
            {
                StartLsn = Int64(scratch, 40) is >= 0 and var start ? start : null,
                AppendTimeMs = Int64(scratch, 48) is >= 0 and var time ? time : null,
            });
        }

        var json = length is > 0 and <= MaxProblemBytes ? new byte[length] : throw new InvalidDataException($"a problem of {length} bytes");
        await input.ReadExactlyAsync(json, ct);
        var problem = JsonSerializer.Deserialize<Problem>(json, BatonJson.Options);
        return new BatchResponse(id, null, problem ?? throw new InvalidDataException("the problem is null"));
    }

    private static int Int32(byte[] bytes, int at) => ReadInt32LittleEndian(bytes.AsSpan(at));

    private static long Int64(byte[] bytes, int at) => ReadInt64LittleEndian(bytes.AsSpan(at));
}
