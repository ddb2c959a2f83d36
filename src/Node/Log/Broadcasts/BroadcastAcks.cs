using System.Threading.Channels;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime;
using Baton.Node.Cluster;
using Baton.Node.Runtime;
using Baton.Storage.Retries;

namespace Baton.Node.Log.Broadcasts;

/// <summary>A record of a broadcast that came by replication, to be acked once it is durable.</summary>
/// <param name="Lsn">Its LSN in this channel.</param>
/// <param name="BroadcastId">The broadcast.</param>
/// <param name="Request">The ack.</param>
/// <param name="Durable">Completes when the record is in the log for good.</param>
internal sealed record PendingAck(long Lsn, long BroadcastId, BroadcastAckRequest Request, Task Durable);

/// <summary>
/// Tells the control plane of replicated broadcast records of one channel. Whoever appended a broadcast here acks it himself; of what came by
/// replication only this node knows. An ack is repeated until it is taken: a promotion completes broadcasts from their acks, so none may be lost.
/// <para>
/// An ack is queued, in log order, then held by one of a few senders, then taken. Senders come for acks in the order of the queue, and each holds its own until that is taken. The ack of a
/// record on a control vchannel, by whose order the control plane runs callbacks, is sent only when none of a lower LSN is left. Its sender waits for that, and can: whatever is lower was
/// queued before it, so it is taken or with another sender, and the lowest of all waits for nobody. A node that dies, or a channel that moves, leaves the acks not taken to the next
/// leader, which finds them in the snapshot or the log, queues them in the same order, and may send some of them twice.
/// </para>
/// </summary>
internal sealed partial class BroadcastAcks : IChannelObserver, IAsyncDisposable
{
    /// <summary>Acks on their way beyond which replicated broadcasts are refused for a while.</summary>
    public const int MaxPending = 1_000;

    private const int Senders = 4;
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 5_000);

    private readonly string _channel;
    private readonly ControlPlaneClient _controlPlane;
    private readonly AckTurns _turns;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _log;
    private readonly Channel<PendingAck> _queue = Channel.CreateUnbounded<PendingAck>();
    private readonly SortedDictionary<long, PendingAck> _pending = [];
    private readonly Signal _progress = new();
    private readonly CancellationTokenSource _stop = new();

    // Started by the first ack: a takeover opens thousands of partitions that never have one.
    private Task? _senders;

    public BroadcastAcks(string channel, ControlPlaneClient controlPlane, AckTurns turns, TimeProvider time, Random random, ILogger log)
    {
        (_channel, _controlPlane, _turns, _time, _random, _log) = (channel, controlPlane, turns, time, random, log);
    }

    /// <summary>Acks on their way.</summary>
    public int Pending
    {
        get
        {
            lock (_pending)
            {
                return _pending.Count;
            }
        }
    }

    /// <summary>Acks on their way, in the log's order: what a snapshot must not lose.</summary>
    public IReadOnlyList<PendingAck> Owed()
    {
        lock (_pending)
        {
            return [.. _pending.Values];
        }
    }

    /// <summary>Takes an ack. Call in log order, before the record can be durable for anybody else.</summary>
    public void Add(PendingAck ack)
    {
        lock (_pending)
        {
            _pending[ack.Lsn] = ack;
            using (ExecutionContext.SuppressFlow())
            {
                _senders ??= Task.WhenAll(Enumerable.Range(0, Senders).Select(_ => Task.Run(SendAsync)));
            }
        }

        _queue.Writer.TryWrite(ack);
    }

    public void OnApplied(in AppliedRecord applied)
    {
        if (applied.Outcome.Ack is { Source: not null } ack)
        {
            Add(new PendingAck(applied.Lsn, applied.Record.BroadcastId, ack, applied.Durable));
        }
    }

    /// <summary>True once every ack below <paramref name="lsn"/> has been taken; false when <paramref name="timeout"/> comes first.</summary>
    public async Task<bool> FlushedBelowAsync(long lsn, TimeSpan timeout, CancellationToken ct)
    {
        using var limit = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            await NoneBelowAsync(lsn, either.Token);
            return true;
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        lock (_pending)
        {
            _senders ??= Task.CompletedTask;
        }

        await _stop.CancelAsync();
        await _senders;
        _stop.Dispose();
    }

    private async Task NoneBelowAsync(long lsn, CancellationToken ct)
    {
        while (true)
        {
            var moved = _progress.Moved;
            lock (_pending)
            {
                if (_pending.Count == 0 || _pending.Keys.First() >= lsn)
                {
                    return;
                }
            }

            await moved.WaitAsync(ct);
        }
    }

    private async Task SendAsync()
    {
        try
        {
            await foreach (var ack in _queue.Reader.ReadAllAsync(_stop.Token))
            {
                await DeliverAsync(ack);
                lock (_pending)
                {
                    _pending.Remove(ack.Lsn);
                }

                _progress.Pulse();
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The channel is closing; its next leader finds them in the snapshot or the log and sends them again.
        }
    }

    private async Task DeliverAsync(PendingAck ack)
    {
        try
        {
            await ack.Durable.WaitAsync(_stop.Token);
        }
        catch (Exception) when (ack.Durable.IsFaulted)
        {
            // Not in the log, or nobody can tell: the channel ends with the same error, and its next leader reads the truth.
            await Task.Delay(Timeout.InfiniteTimeSpan, _time, _stop.Token);
        }

        if (VChannels.IsControl(ack.Request.VChannel))
        {
            await NoneBelowAsync(ack.Lsn, _stop.Token);
        }

        var pipeline = RetryPipeline.Create(
            Backoff,
            _time,
            _random,
            attempt => attempt.Outcome.Exception is ControlPlaneException,
            retry =>
            {
                var (reason, delayMs) = (retry.Outcome.Exception!.Message, (int)retry.RetryDelay.TotalMilliseconds);
                LogAckFailed(_log, ack.BroadcastId, ack.Request.VChannel, _channel, ack.Lsn, reason, delayMs);
            });
        await pipeline.ExecuteAsync(
            async ct => await _turns.TakeAsync(() => _controlPlane.AckBroadcastAsync(ack.BroadcastId, ack.Request, ct), ct), _stop.Token);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Ack of broadcast {BroadcastId} on {VChannel} (channel {Channel}, LSN {Lsn}) failed: {Reason}; retrying in {DelayMs} ms")]
    private static partial void LogAckFailed(ILogger log, long broadcastId, string vchannel, string channel, long lsn, string reason, int delayMs);
}
