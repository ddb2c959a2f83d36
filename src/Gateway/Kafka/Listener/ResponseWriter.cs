using System.Buffers;
using System.Buffers.Binary;
using Baton.Edge.Answers;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>
/// Sends responses at their clients' pace. A response keeps its memory until it is sent, so a client that reads nothing loses its
/// connection: after <see cref="MaxStall"/> if other consumers lack memory, and otherwise when any idle client would. On Linux every byte
/// that TCP acknowledges counts as reading. Elsewhere only a completed flush does.
/// </summary>
internal sealed class ResponseWriter(AnswerMemory memory, IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>It outlasts several retransmissions of a lost packet.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>One TLS record.</summary>
    private const int SharedFlushBytes = 16 * 1024;

    /// <summary>Sends a response behind its length.</summary>
    /// <param name="connection">The client's.</param>
    /// <param name="response">Its pieces.</param>
    /// <param name="hasNext">The caller writes another at once. One journal block acknowledges many requests, which share a flush.</param>
    /// <param name="gone">Ends the wait for the client.</param>
    /// <exception cref="TimeoutException">The client does not read, and its connection was reset.</exception>
    public Task WriteAsync(ConnectionContext connection, IReadOnlyList<ReadOnlyMemory<byte>> response, bool hasNext, CancellationToken gone)
    {
        var output = connection.Transport.Output;
        var length = response.Sum(piece => piece.Length);
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), length);
        output.Advance(sizeof(int));
        if (!hasNext || !output.CanGetUnflushedBytes || output.UnflushedBytes + length > SharedFlushBytes)
        {
            return output.WritePiecesAsync(response, flush => AwaitClientAsync(connection, flush, gone), gone);
        }

        foreach (var piece in response)
        {
            output.Write(piece.Span);
        }

        return Task.CompletedTask;
    }

    // A flush alone shows progress too late: the kernel accepts more only when a third of its buffer is free, perhaps a megabyte.
    private async Task AwaitClientAsync(ConnectionContext connection, Task flush, CancellationToken gone)
    {
        var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        var progressedAt = time.GetTimestamp();
        var acknowledged = 0L;
        while (true)
        {
            await flush.WaitAsync(CheckInterval, time, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            gone.ThrowIfCancellationRequested();
            if (flush.IsCompleted)
            {
                await flush;
                return;
            }

            if (TcpState.AcknowledgedBytes(socket) is var bytes && bytes > acknowledged)
            {
                acknowledged = bytes;
                progressedAt = time.GetTimestamp();
            }
            else if (ReasonToClose(time.GetElapsedTime(progressedAt)) is { } reason)
            {
                // An orderly close would keep the unsent bytes until the client reads them.
                connection.Abort();
                throw new TimeoutException(reason);
            }
        }
    }

    private string? ReasonToClose(TimeSpan stalled)
    {
        var stalledMs = (long)stalled.TotalMilliseconds;
        if (stalled >= MaxStall && memory.IsExhausted)
        {
            return $"it has read nothing for {stalledMs} ms, and other consumers need its response's memory "
                + "(Gateway:MaxAnswerBytesInFlight)";
        }

        return stalledMs >= settings.Value.MaxIdleMs ? $"it has read nothing for {stalledMs} ms (Kafka:MaxIdleMs)" : null;
    }
}
