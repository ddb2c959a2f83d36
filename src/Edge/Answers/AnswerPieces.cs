using System.Buffers;
using System.IO.Pipelines;

namespace Baton.Edge.Answers;

/// <summary>Sends an answer that lies in pieces: small ones together, large ones in parts.</summary>
public static class AnswerPieces
{
    /// <summary>What the server is given, and copies, before the receiver is waited for.</summary>
    private const int PartBytes = 512 * 1024;

    /// <summary>How long a receiver may take for one part: others need the memory.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(1);

    /// <summary>Writes and flushes <paramref name="pieces"/>.</summary>
    /// <exception cref="TimeoutException">The receiver does not take them.</exception>
    public static Task WritePiecesAsync(
        this PipeWriter output, IReadOnlyList<ReadOnlyMemory<byte>> pieces, TimeProvider time, CancellationToken ct) =>
        output.WritePiecesAsync(pieces, flush => flush.WaitAsync(MaxStall, time, ct), ct);

    /// <summary>The same, but <paramref name="waitAsync"/> awaits each flush that has to wait for the receiver.</summary>
    public static async Task WritePiecesAsync(
        this PipeWriter output, IReadOnlyList<ReadOnlyMemory<byte>> pieces, Func<Task, Task> waitAsync, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(pieces);
        ArgumentNullException.ThrowIfNull(waitAsync);
        var room = PartBytes;
        foreach (var piece in pieces)
        {
            var rest = piece;
            while (rest.Length > room)
            {
                output.Write(rest.Span[..room]);
                await FlushAsync(output, waitAsync, ct);
                (rest, room) = (rest[room..], PartBytes);
            }

            output.Write(rest.Span);
            room -= rest.Length;
        }

        await FlushAsync(output, waitAsync, ct);
    }

    private static async ValueTask FlushAsync(PipeWriter output, Func<Task, Task> waitAsync, CancellationToken ct)
    {
        var flushed = output.FlushAsync(ct);
        if (flushed.IsCompleted)
        {
            await flushed;
            return;
        }

        await waitAsync(flushed.AsTask());
    }
}
