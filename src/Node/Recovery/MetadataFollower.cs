using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Edge.Links;
using Baton.Node.Cluster;
using Baton.Node.Failover;
using Baton.Node.Log;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Recovery.Feed;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>
/// Keeps this node's copy of the catalogue as the log is, while another node leads it.
/// <code>
/// state       meaning                                                 goes on to
/// joining     not in the cluster yet                                  recovering when it is
/// recovering  nothing, or something that differs, is in memory:       waiting when the log's end is reached
///             the newest snapshot that verifies and what is behind it
/// waiting     this node leads itself, or nobody is known to           following when another node is known to lead
/// following   takes what the leader pushes once it is durable;        waiting when the stream breaks; recovering when what is missing
///             the leader first sends what is missing                  was deleted behind a snapshot, or the copy was found to differ
/// stopped     the log has a command that this version does not know   -
/// </code>
/// What is pushed is durable, and what is durable is never taken back: a former leader can push nothing that a later one does not have.
/// A copy therefore only goes forward, whoever pushes.
/// </summary>
internal sealed partial class MetadataFollower(
    MetadataCopy copy,
    MetadataLeader leader,
    PeerMonitor monitor,
    ChannelTable channels,
    WalStore store,
    FeedConnector feeds,
    MetadataMetrics metrics,
    IOptions<NodeSettings> node,
    IOptions<ClusterSettings> cluster,
    IOptions<FollowSettings> follow,
    TimeProvider time,
    ILogger<MetadataFollower> log) : IJobSource
{
    /// <summary>How often the log is looked at while no leader pushes.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromSeconds(1);

    private TaskCompletionSource _differs = NewSignal();
    private bool _recovered;
    private string? _problem;

    /// <summary>Why this copy does not follow, for people to read; null while it does.</summary>
    public string? Problem => Volatile.Read(ref _problem);

    /// <summary>The copy was made from the log, and goes on from there.</summary>
    public bool IsRecovered => Volatile.Read(ref _recovered);

    /// <summary>What it took to make the copy from the log; null before the first time.</summary>
    public TimeSpan? RecoveredIn { get; private set; }

    /// <summary>LSN that it had then.</summary>
    public long? RecoveredLsn { get; private set; }

    /// <summary>The copy was found to differ from the leader's: it is made anew from the log, by the loop that owns it.</summary>
    public void Rebuild()
    {
        copy.Distrust();
        Volatile.Read(ref _differs).TrySetResult();
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("metadata-follower", "Check that the node is up to date, and reaches the metadata leader and the storage.", RunAsync)
        {
            Interval = TimeSpan.Zero,
            Signals = () => [leader.Changed, channels.Opened],
            Scope = () => JobScope.After(leader.Heard),
            Backoff = new ExponentialBackoff(follow.Value.RetryDelayMs, follow.Value.RetryMaxDelayMs),
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        // Taken before the look, so that no change falls between the two.
        var (heard, opened) = (leader.Changed, channels.Opened);
        LeaderHint? followed = null;
        try
        {
            if (!_recovered || _differs.Task.IsCompleted)
            {
                await RecoverAsync(run.Token);
            }

            if (channels.Find(MetadataChannel.Name) is { } led)
            {
                run.Progress();
                await run.IdleAsync(led.Log.WaitEndAsync());
                return;
            }

            if (leader.Known is { } known && !string.Equals(known.NodeId, node.Value.Id, StringComparison.Ordinal))
            {
                followed = known;
                await FollowAsync(known, run.Progress, run.Token);
            }

            // Nobody pushes: what a leader that this node does not know of has written is seen in the log.
            await Task.WhenAny(heard, opened, Task.Delay(LookPause, time, run.Token));
            if (!heard.IsCompleted && !channels.IsOpening(MetadataChannel.Name, term: 1) && channels.Find(MetadataChannel.Name) is null)
            {
                await ReadAsync(run.Token);
            }
        }
        catch (UnknownMetadataCommandException e)
        {
            // Left out, it would make this node's answers wrong for good. Only another version of this program helps.
            Volatile.Write(ref _problem, e.Message);
            run.Fail($"after LSN {copy.State.LastLsn}: {e.Message}");
            run.Finish();
        }
        catch (WalTrimmedException e)
        {
            LogTrimmed(log, copy.State.LastLsn, e.Message);
            _recovered = false;
        }
        catch (FeedException e)
        {
            Volatile.Write(ref _problem, null);
            if (followed is { } silent)
            {
                monitor.CallFailed(MetadataChannel.Name, silent, e);
                leader.Missed(silent);
            }

            throw;
        }
        catch (Exception e) when (!run.Token.IsCancellationRequested)
        {
            var isStorage = e is WalFaultedException or WalDamagedException;
            Volatile.Write(
                ref _problem, isStorage ? "its log cannot be read at the moment" : "an unexpected error; the node's log has the details");
            throw;
        }
    }

    private async Task RecoverAsync(CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var asked = _differs;
        var recovery = new ChannelRecovery(cluster.Value.Id, MetadataChannel.Name, log);
        await store.ReplayAsync(MetadataChannel.Name, recovery.Replay, ct);
        var state = recovery.Metadata!;
        copy.Load(state, recovery.Machine);
        if (asked.Task.IsCompleted)
        {
            Volatile.Write(ref _differs, NewSignal());
        }

        _recovered = true;
        Volatile.Write(ref _problem, null);
        var elapsed = time.GetElapsedTime(began);
        metrics.Recovered(elapsed);
        (RecoveredIn, RecoveredLsn) = (elapsed, state.LastLsn);
        LogRecovered(log, state.LastLsn, recovery.Records, (long)elapsed.TotalMilliseconds);
    }

    private async Task FollowAsync(LeaderHint known, Action works, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] loops = [PollAsync(known, works, stop.Token), ReplacedAsync(known, stop.Token)];
        try
        {
            await await Task.WhenAny(loops);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Commands may wait for the progress in these polls, so they have an API of their own and never pause.</summary>
    private async Task PollAsync(LeaderHint known, Action works, CancellationToken ct)
    {
        var client = await feeds.OpenAsync(known.Endpoint, LinkApi.Metadata, ct);
        var request = new FeedRequest(1, MetadataChannel.Name, known.Term, ReplicaMode.Async, copy.State.LastLsn);
        var subscribed = client.SubscribeAsync(request, ct);
        for (var hasStarted = false; ;)
        {
            var poll = client.PollAsync([(request.Id, copy.State.LastLsn)], ct);
            await await Task.WhenAny(subscribed, poll);
            foreach (var entry in await poll)
            {
                if (entry.Batch is { } batch && batch.FirstLsn <= copy.State.LastLsn + 1)
                {
                    Apply(WalBatchCodec.Decode(batch.Bytes));
                }
                else if (entry.Event == FeedEvent.Started)
                {
                    hasStarted = true;
                    leader.Responded(known);
                    Volatile.Write(ref _problem, null);
                    LogFollowing(log, known.NodeId, known.Term, entry.Lsn, request.LastLsn);
                    if (entry.Lsn > request.LastLsn)
                    {
                        metrics.Gap();
                    }
                }
                else if (entry.Event != FeedEvent.Erased)
                {
                    throw new FeedException("the leader ended the feed");
                }
            }

            if (hasStarted)
            {
                works();
                copy.SeenLeaderAt(copy.State.LastLsn);
            }
        }
    }

    /// <summary>A former leader that nobody writes to does not notice, and its feed would go on for ever.</summary>
    private async Task ReplacedAsync(LeaderHint known, CancellationToken ct)
    {
        while (true)
        {
            Task[] changes = [leader.Changed, channels.Opened, _differs.Task];
            if (leader.Known?.Term > known.Term || channels.Find(MetadataChannel.Name) is not null || _differs.Task.IsCompleted)
            {
                return;
            }

            await Task.WhenAny(changes).WaitAsync(ct);
        }
    }

    private void Apply(WalBatch batch)
    {
        foreach (var (lsn, record) in batch.Entries)
        {
            Apply(lsn, record);
        }
    }

    private void Apply(long lsn, WalRecord record)
    {
        if (copy.State is var state && lsn > state.LastLsn)
        {
            copy.Publish(state.Apply(lsn, record), (lsn, record));
        }
    }

    /// <summary>Takes over what the log has behind the copy.</summary>
    private async Task ReadAsync(CancellationToken ct)
    {
        var nextLsn = copy.State.LastLsn + 1;
        await store.ReplayAsync(MetadataChannel.Name, new WalReplay(ApplyAsync) { Profile = LogProfiles.Metadata, Resume = Resume }, ct);

        long? Resume(WalManifest manifest)
        {
            if (nextLsn < manifest.FirstLsn)
            {
                throw new WalTrimmedException(manifest.Channel, nextLsn, manifest.FirstLsn);
            }

            return nextLsn;
        }

        ValueTask ApplyAsync(WalEntry entry)
        {
            Apply(entry.Lsn, entry.Record);
            return ValueTask.CompletedTask;
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Loaded the metadata through LSN {Lsn}, from the newest snapshot and {Records} later records, in {ElapsedMs} ms")]
    private static partial void LogRecovered(ILogger log, long lsn, int records, long elapsedMs);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Following the metadata of node {NodeId} (term {Term}, last LSN {LeaderLsn}) from LSN {Lsn}")]
    private static partial void LogFollowing(ILogger log, string nodeId, long term, long leaderLsn, long lsn);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The metadata log after LSN {Lsn} was trimmed; loading a snapshot instead: {Reason}")]
    private static partial void LogTrimmed(ILogger log, long lsn, string reason);
}
