using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Time;
using Baton.Edge.Bodies;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// The bytes of one request, in a buffer that counts against the gateway's budget and is used again after it. Where there is no room the
/// connection is not read on: a client of Kafka's waits then, and needs no refusal.
/// </summary>
internal sealed class RequestBuffer : IDisposable
{
    /// <summary>A longer request gets a buffer of its exact size: the pool would round it up, perhaps beyond the whole budget.</summary>
    private const int MaxPooledBytes = BodyLimits.BodyBytes;

    private readonly BodyBudget _budget;
    private readonly int _room;
    private byte[] _buffer;

    private RequestBuffer(byte[] buffer, int length, int room, BodyBudget budget)
    {
        _buffer = buffer;
        _room = room;
        _budget = budget;
        Bytes = buffer.AsMemory(0, length);
    }

    /// <summary>The request, without its length.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>How long the connection was not read, for lack of room.</summary>
    public TimeSpan Waited { get; private init; }

    /// <summary>The longest request. One above the whole <paramref name="budget"/> would wait for room for ever.</summary>
    public static Limit LimitWithin(BodyBudget budget) => budget.Limit.Max < Caps.KafkaRequestBytes.Max
        ? Caps.KafkaRequestBytes with { Max = budget.Limit.Max, Fix = "Send smaller requests, or raise Gateway:MaxRequestBytesInFlight." }
        : Caps.KafkaRequestBytes;

    /// <summary>The length that the next request announces; null where the client sends no more.</summary>
    public static async ValueTask<int?> ReadLengthAsync(PipeReader input, CancellationToken ct)
    {
        var read = await input.ReadAtLeastAsync(sizeof(int), ct);
        if (read.Buffer.Length < sizeof(int))
        {
            return null;
        }

        var length = LengthOf(read.Buffer);
        input.AdvanceTo(read.Buffer.GetPosition(sizeof(int)));
        return length;
    }

    /// <summary>The request behind its length.</summary>
    /// <param name="input">What the client sends.</param>
    /// <param name="length">What the request has announced.</param>
    /// <param name="limit">Bounds its length. Null before the login, when requests are short.</param>
    /// <param name="budget">Gives room.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="KafkaFormatException">It is longer than any request, or comes too slowly.</exception>
    public static async ValueTask<RequestBuffer> ReadAsync(
        PipeReader input, int length, Limit? limit, BodyBudget budget, CancellationToken ct)
    {
        if (length <= 0 || length > (limit?.Max ?? BodyLimits.SmallBytes))
        {
            throw new KafkaFormatException(KafkaError.InvalidRequest, $"invalid request size of {length} bytes")
            {
                Limit = length > 0 ? limit : null,
            };
        }

        var isPooled = length <= MaxPooledBytes;
        var room = isPooled ? RequestBody.BufferBytes(length) : length;
        var announced = budget.Time.GetTimestamp();
        await budget.TakeAsync(room, ct);

        // The room of a small request also stands for its state. Its buffer is smaller, since thousands in flight empty the pool.
        var buffer = isPooled ? ArrayPool<byte>.Shared.Rent(length) : new byte[length];
        var request = new RequestBuffer(buffer, length, room, budget) { Waited = budget.Time.GetElapsedTime(announced) };
        try
        {
            await request.FillAsync(input, ct);
            return request;
        }
        catch
        {
            request.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        if (_buffer.Length > 0)
        {
            _budget.GiveBack(_room);
            if (_buffer.Length <= MaxPooledBytes)
            {
                ArrayPool<byte>.Shared.Return(_buffer);
            }

            _buffer = [];
        }
    }

    private static int LengthOf(ReadOnlySequence<byte> start)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        start.Slice(0, sizeof(int)).CopyTo(length);
        return BinaryPrimitives.ReadInt32BigEndian(length);
    }

    private async ValueTask FillAsync(PipeReader input, CancellationToken ct)
    {
        CancellationTokenSource? slow = null;
        try
        {
            for (var filled = 0; filled < Bytes.Length;)
            {
                if (!input.TryRead(out var read))
                {
                    read = await input.ReadAsync((slow ??= StartDeadline(ct)).Token);
                }

                var part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, Bytes.Length - filled));
                part.CopyTo(_buffer.AsSpan(filled));
                filled += (int)part.Length;
                input.AdvanceTo(part.End);
                if (read.IsCompleted && filled < Bytes.Length)
                {
                    throw new KafkaFormatException(
                        KafkaError.InvalidRequest, $"the request ended after {filled} of {Bytes.Length} bytes");
                }
            }
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new KafkaFormatException(KafkaError.InvalidRequest, $"timed out reading a request of {Bytes.Length} bytes", e);
        }
        finally
        {
            slow?.Dispose();
        }
    }

    // What is announced takes room from others while it comes.
    private Deadline StartDeadline(CancellationToken ct) =>
        new(BodyLimits.LeastRate.GracePeriod + TimeSpan.FromSeconds(Bytes.Length / BodyLimits.LeastRate.BytesPerSecond), _budget.Time, ct);
}
