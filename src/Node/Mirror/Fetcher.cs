using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Retries;
using Baton.Core.Topics;
using Baton.Core.Wal;
using Baton.Node.Cluster;

namespace Baton.Node.Mirror;

/// <summary>
/// Copies all partitions that one node of the primary leads and this node leads too, with one request in flight.
/// <code>
/// a crash or a new leader …             leaves
/// before the response is appended       the old end, from which the next request continues
/// between two batches of a response     a log that ends with a whole append
/// after the append, before the next     a primary that holds acknowledgements and retention until the next request says so
/// </code>
/// A response that comes twice or late no longer follows the log's end, and is dropped.
/// </summary>
internal sealed class Fetcher(
    Uri node,
    MirrorPeer primary,
    long version,
    MirrorRole role,
    PeerClusters peers,
    DivergedTopics diverged,
    TimeProvider time,
    Random random,
    ILogger log)
    : IAsyncDisposable
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 500);

    /// <summary>A partition that is assigned while a request waits joins the next one, so the wait is short.</summary>
    private const int WaitMs = 500;

    /// <summary>A lag limit and RPO 0 count from the cut, so the primary must soon hear that it has moved.</summary>
    private const int CutWaitMs = 50;

    /// <summary>How long a partition that failed is left out, so that it does not end every wait at once.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stop = new();
    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, long> _failedAt = new(StringComparer.Ordinal);
    private volatile Assignment _assigned = new([], 0);
    private Task? _work;
    private int _hasFailed;

    /// <summary>The partitions of its next request, and the epoch of the metadata that names them.</summary>
    public void Assign(IReadOnlyList<CopiedPartition> partitions, long epoch)
    {
        _assigned = new Assignment(partitions, epoch);
        _work ??= Task.Run(() => RunAsync(_stop.Token));
    }

    /// <summary>Whether something has failed since the last call, which a newer route may explain.</summary>
    public bool TakeFailure() => Interlocked.Exchange(ref _hasFailed, 0) == 1;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        if (_work is not null)
        {
            await _work;
        }

        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        var (retries, logged, writing) = (0, "", Task.CompletedTask);
        while (!ct.IsCancellationRequested)
        {
            try
            {
                var (written, hasMore) = await FetchAsync(ct);
                await writing;
                writing = written;

                // While there is a backlog, the next response travels as this one is written. Otherwise the next request would wait at the
                // primary without having acknowledged this one.
                if (!hasMore)
                {
                    await writing;
                }

                (retries, logged) = (0, "");
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                Volatile.Write(ref _hasFailed, 1);
                foreach (var partition in _assigned.Partitions)
                {
                    partition.Led.Mirror.Copy.Failed(
                        e is PeerException ? e.Message : "an unexpected error; the node's log has the details");
                }

                if (e.Message != logged)
                {
                    log.LogWarning(
                        e is PeerException ? null : e,
                        "Failed to fetch from cluster {Primary}, retrying: {Reason}",
                        primary.ClusterId,
                        e.Message);
                }

                logged = e.Message;
                if (writing.IsFaulted)
                {
                    writing = Task.CompletedTask;
                }

                await Task.Delay(Backoff.Delay(retries++, random), time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                log.LogDebug("Stopped fetching from {Node}: {Reason}", node, e.Message);
            }
        }
    }

    /// <summary>One request. Returns when its batches are queued, with the task that completes when they are durable.</summary>
    private async Task<(Task Written, bool HasMore)> FetchAsync(CancellationToken ct)
    {
        var (assigned, askedAt) = (_assigned, time.GetUtcNow());
        foreach (var (channel, _) in _failedAt.Where(f => time.GetElapsedTime(f.Value) >= RetryAfter))
        {
            _failedAt.TryRemove(channel, out _);
        }

        await Task.WhenAll(assigned.Partitions.Select(partition => StartBehindGapAsync(partition, ct)));
        var due = assigned.Partitions.Where(p => !_failedAt.ContainsKey(p.Led.Name));
        var (asked, topics) = await Positions.OfAsync(due, p => (p.Led, p.Topic.Name, p.Topic.OriginIn(role.ClusterId), p.Partition));
        if (asked.Count == 0)
        {
            await Task.Delay(RetryAfter, time, ct);
            return (Task.CompletedTask, false);
        }

        var isWriting = topics.Any(t => t.Partitions.Any(p => p.DurableLsn < p.End.Lsn));
        var isUrgent = topics.SelectMany(t => t.Partitions).Zip(asked)
            .Any(p => p.First.Cut is not null && (role.Mirror?.MaxLagMs > 0 || role.HasRpoZero(p.Second.Led.Name)));
        var request = new MirrorFetchRequest(role.ClusterId, assigned.Epoch, topics, isWriting ? 0 : isUrgent ? CutWaitMs : WaitMs)
        {
            HasCut = role.Sync is not null,
        };
        var (head, batches) = await peers.FetchAsync(primary, node, request, ct);
        var (writes, unchanged) = (new List<Task>(), asked.ToHashSet(ReferenceEqualityComparer.Instance));
        foreach (var part in head.Parts)
        {
            unchanged.Remove(asked[part.Index]);
            writes.Add(await TakeAsync(asked[part.Index], part, batches[..part.Bytes], (askedAt, request.Epoch), ct));
            batches = batches[part.Bytes..];
        }

        foreach (var partition in unchanged.Cast<CopiedPartition>())
        {
            partition.Led.Mirror.Copy.Matched(request.Epoch);
            partition.Led.Mirror.Copy.Heard(primary.ClusterId, askedAt, behind: 0);
        }

        return (Task.WhenAll(writes), head.Parts.Any(p => p.Behind > 0));
    }

    private async Task StartBehindGapAsync(CopiedPartition partition, CancellationToken ct)
    {
        try
        {
            await partition.Led.PartialHistory.StartBehindGapAsync(ct);
        }
        catch (Exception e) when (e is ApiException or ObjectDisposedException)
        {
            Fail(partition, e.Message);
        }
    }

    private async Task<Task> TakeAsync(
        CopiedPartition partition, MirrorPart part, ReadOnlyMemory<byte> batches, (DateTimeOffset At, long Epoch) asked,
        CancellationToken ct)
    {
        if (part.Outcome != MirrorOutcome.Shipped)
        {
            var hasDiverged = part.Outcome == MirrorOutcome.Diverged;
            Fail(
                partition,
                hasDiverged ? "its log has diverged, and the topic is being copied again" : "its leader on the primary is not ready");
            return hasDiverged ? diverged.RetireAsync(partition.Topic, partition.Led.Log, version, ct) : Task.CompletedTask;
        }

        var writes = new List<Task>();
        try
        {
            await partition.Led.Mirror.NoteRemovedTombstoneAsync(part.RemovedTombstoneLsn);
            await partition.Led.Mirror.NotePrimaryBaseAsync(part.BaseLsn);
            for (; !batches.IsEmpty; batches = batches[WalBatchCodec.SizeOf(batches.Span)..])
            {
                var batch = WalBatchCodec.Decode(batches[..WalBatchCodec.SizeOf(batches.Span)]);
                writes.Add(await partition.Led.Writes.AppendMirroredAsync(batch, version));
            }
        }
        catch (ApiException e)
        {
            writes.Add(Task.FromException(e));
        }

        return FinishAsync(partition, part, Task.WhenAll(writes), asked);
    }

    private async Task FinishAsync(CopiedPartition partition, MirrorPart part, Task written, (DateTimeOffset At, long Epoch) asked)
    {
        try
        {
            await written;

            // A part for which the response had no room may still lack its gap.
            if (part.Bytes > 0)
            {
                partition.Led.Mirror.Copy.Matched(asked.Epoch);
            }

            var own = partition.Led.Kafka.Start;
            await partition.Led.Mirror.BeginAtAsync(part.Start ?? (own.IsPartial ? own : LogStart.At(part.StartLsn)), version);
            partition.Led.Mirror.Copy.Heard(primary.ClusterId, asked.At, part.Behind);
        }
        catch (Exception e) when (e is ApiException or ObjectDisposedException)
        {
            Fail(partition, e.Message);
        }
    }

    private void Fail(CopiedPartition partition, string problem)
    {
        partition.Led.Mirror.Copy.Failed(problem);
        _failedAt[partition.Led.Name] = time.GetTimestamp();
        Volatile.Write(ref _hasFailed, 1);
    }

    private sealed record Assignment(IReadOnlyList<CopiedPartition> Partitions, long Epoch);
}
