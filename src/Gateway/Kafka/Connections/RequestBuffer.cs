using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Baton.Core.Api;
using Baton.Edge.Bodies;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// The bytes of one request, in a buffer that counts against the gateway's budget and is used again after it. Where there is no room the
/// connection is not read on: a client of Kafka's waits then, and needs no refusal.
/// </summary>
internal sealed class RequestBuffer : IDisposable
{
    /// <summary>
    /// Bytes of the longest request: a producer's batch above the limit for batches is still read, to be refused in words.
    /// </summary>
    private const int MaxBytes = 32 * 1024 * 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly BodyBudget _budget;
    private byte[] _buffer;

    private RequestBuffer(byte[] buffer, int length, BodyBudget budget) =>
        (_buffer, Bytes, _budget) = (buffer, buffer.AsMemory(0, length), budget);

    /// <summary>The request, without its length.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The next request; null where the client sends no more.</summary>
    /// <param name="input">What the client sends.</param>
    /// <param name="isKnown">The client has logged in; before, requests are short.</param>
    /// <param name="budget">Gives room.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="KafkaFormatException">It is longer than any request, or comes too slowly.</exception>
    public static async ValueTask<RequestBuffer?> ReadAsync(PipeReader input, bool isKnown, BodyBudget budget, CancellationToken ct)
    {
        var read = await input.ReadAtLeastAsync(sizeof(int), ct);
        if (read.Buffer.Length < sizeof(int))
        {
            return null;
        }

        var length = LengthOf(read.Buffer);
        input.AdvanceTo(read.Buffer.GetPosition(sizeof(int)));
        if (length <= 0 || length > (isKnown ? MaxBytes : BodyLimits.SmallBytes))
        {
            throw new KafkaFormatException(KafkaError.InvalidRequest, $"invalid request size of {length} bytes");
        }

        var room = RequestBody.BufferBytes(length);
        await TakeAsync(budget, room, ct);
        var request = new RequestBuffer(ArrayPool<byte>.Shared.Rent(room), length, budget);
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
            _budget.GiveBack(_buffer.Length);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = [];
        }
    }

    private static int LengthOf(ReadOnlySequence<byte> start)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        start.Slice(0, sizeof(int)).CopyTo(length);
        return BinaryPrimitives.ReadInt32BigEndian(length);
    }

    private static async ValueTask TakeAsync(BodyBudget budget, int bytes, CancellationToken ct)
    {
        while (true)
        {
            try
            {
                if (bytes > BodyLimits.SmallBytes)
                {
                    await budget.GrowAsync(0, bytes, ct);
                }
                else
                {
                    budget.TakeSmall(bytes);
                }

                return;
            }
            catch (ApiException)
            {
                await Task.Delay(Pause, ct);
            }
        }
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
                    read = await input.ReadAsync((slow ??= Deadline(ct)).Token);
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
    private CancellationTokenSource Deadline(CancellationToken ct)
    {
        var slow = CancellationTokenSource.CreateLinkedTokenSource(ct);
        slow.CancelAfter(BodyLimits.LeastRate.GracePeriod + TimeSpan.FromSeconds(Bytes.Length / BodyLimits.LeastRate.BytesPerSecond));
        return slow;
    }
}
