using System.Collections.Concurrent;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>The primary under one version of the configuration, and what its records are appended with.</summary>
internal sealed record MirrorSource(
    MirrorPeer Primary, long Version, MirrorRole Role, NodeJournal Journal, DivergedTopics Diverged, AuditTrail Audit);

/// <summary>
/// Mirrors all partitions that one node of the primary leads and this node leads too, with one stream at a time.
/// <code>
/// a crash or a new leader …                leaves
/// before a frame is appended               the old end, from which the next request continues
/// between two batches of a frame           a log that ends with a whole append
/// after the append, before its ack         a primary that holds acknowledgements and retention until the next request says so
/// </code>
/// A batch that comes twice or late no longer follows the log's end, and is dropped.
/// </summary>
internal sealed class Fetcher(Uri node, MirrorSource source, PeerClusters peers, TimeProvider time, Random random, ILogger log)
    : IAsyncDisposable
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 500);

    /// <summary>How long a partition that failed is left out, so that it does not end every stream at once.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, long> _failedAt = new(StringComparer.Ordinal);
    private volatile Assignment _assigned = new([], 0, 0);
    private volatile StreamAcks? _acks;
    private Task? _work;
    private int _hasFailed;

    /// <summary>Completes when every frame so far is durable.</summary>
    private Task _written = Task.CompletedTask;
    private (int Count, string Reason) _failures = (0, "");

    private MirrorRole Role => source.Role;

    /// <summary>The partitions to fetch, and the epoch of the metadata that names them. A change ends the stream.</summary>
    public void Assign(IReadOnlyList<CopiedPartition> partitions, long epoch)
    {
        var before = _assigned;
        var isSame = epoch == before.Epoch
            && partitions.Select(p => p.Describe(Role.ClusterId)).SequenceEqual(before.Partitions.Select(p => p.Describe(Role.ClusterId)));
        _assigned = new Assignment(partitions, epoch, before.Generation + (isSame ? 0 : 1));
        _acks?.Wake();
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

    // A secondary whose storage hangs reports nothing, so that the primary takes it for away.
    private static async Task ReportAllAsync(Task written, StreamAcks acks)
    {
        await written;
        acks.ReportAll();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        var earlier = Task.CompletedTask;
        while (!ct.IsCancellationRequested)
        {
            try
            {
                // Each fetch has a window of its own, so only two may be in memory.
                await earlier.WaitAsync(ct);
                earlier = _written;
                await FetchAsync(ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                (earlier, _written) = (Settled(earlier), Settled(_written));
                await Task.Delay(Backoff.Delay(Failed(e), random), time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                log.LogDebug("Stopped fetching from {Node}: {Reason}", node, e.Message);
            }
        }

        static Task Settled(Task writes) => writes.IsCompleted ? Task.CompletedTask : writes;
    }

    /// <summary>One request, until its response ends.</summary>
    private async Task FetchAsync(CancellationToken ct)
    {
        var (assigned, askedAt) = (_assigned, time.GetUtcNow());
        var (asked, request) = await RequestAsync(assigned, ct);
        if (asked.Count == 0)
        {
            await Task.Delay(RetryAfter, time, ct);
            return;
        }

        var acks = _acks = new StreamAcks(request, asked, Role);
        var appender = new FrameAppender(source, asked, (askedAt, request.Epoch), acks, Fail);
        var first = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var response = peers.FetchAsync(source.Primary, node, request, TakeAsync, abort.Token);
        try
        {
            await Task.WhenAny(first.Task, response);
            if (first.Task.IsCompleted)
            {
                await acks.RunAsync(await first.Task, AcknowledgeAsync, () => IsOutdated(assigned, request), response);
            }

            await response;
            _failures = (0, "");
        }
        finally
        {
            await abort.CancelAsync();
            await response.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task TakeAsync(MirrorFetchHead head, byte[] batches)
        {
            var streamId = head.StreamId ?? throw new PeerException($"{node.Authority} has not opened a stream");
            await (_written.IsFaulted ? _written : Task.CompletedTask);
            var written = Task.WhenAll(_written, await appender.AppendAsync(head, batches, ct));
            _written = head.IsIncremental ? written : ReportAllAsync(written, acks);
            if (!first.TrySetResult(streamId) && !head.IsIncremental)
            {
                _failures = (0, "");
            }
        }

        // It outlasts its stream, because cancelling it would close a pooled connection.
        Task AcknowledgeAsync(MirrorFetchRequest ack) => peers.FetchAsync(source.Primary, node, ack, (_, _) => Task.CompletedTask, ct);
    }

    private async Task<(List<CopiedPartition> Asked, MirrorFetchRequest Request)> RequestAsync(Assignment assigned, CancellationToken ct)
    {
        foreach (var (channel, _) in _failedAt.Where(failed => IsDue(failed.Value)))
        {
            _failedAt.TryRemove(channel, out _);
        }

        await Task.WhenAll(assigned.Partitions.Select(partition => StartBehindGapAsync(partition, ct)));
        var due = assigned.Partitions.Where(p => !_failedAt.ContainsKey(p.Led.Name));
        var (asked, topics) = await Positions.OfAsync(due, p => p.Describe(Role.ClusterId));
        var request = new MirrorFetchRequest(Role.ClusterId, assigned.Epoch, topics)
        {
            ProgramVersion = ProgramVersion.Number,
            HasCut = Role.Sync is not null,
        };
        return (asked, request);
    }

    private bool IsOutdated(Assignment assigned, MirrorFetchRequest request) => _assigned.Generation != assigned.Generation
        || request.HasCut != (Role.Sync is not null) || _failedAt.Any(failed => IsDue(failed.Value));

    private bool IsDue(long failedAt) => time.GetElapsedTime(failedAt) >= RetryAfter;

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

    /// <summary>A whole fetch has failed. Returns how many in a row have failed before it.</summary>
    private int Failed(Exception e)
    {
        Volatile.Write(ref _hasFailed, 1);
        foreach (var partition in _assigned.Partitions)
        {
            partition.Led.Mirror.Copy.Failed(e is PeerException ? e.Message : "an unexpected error; the node's log has the details");
        }

        var (count, logged) = _failures;
        if (e.Message != logged)
        {
            var unexpected = e is PeerException ? null : e;
            log.LogWarning(unexpected, "Failed to fetch from cluster {Primary}, retrying: {Reason}", source.Primary.ClusterId, e.Message);
        }

        _failures = (count + 1, e.Message);
        return count;
    }

    private void Fail(CopiedPartition partition, string problem)
    {
        partition.Led.Mirror.Copy.Failed(problem);
        _failedAt[partition.Led.Name] = time.GetTimestamp();
        Volatile.Write(ref _hasFailed, 1);
    }

    private sealed record Assignment(IReadOnlyList<CopiedPartition> Partitions, long Epoch, long Generation);
}
