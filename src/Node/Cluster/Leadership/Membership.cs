using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;
using Baton.Edge.Naming;
using Baton.Node.Failover;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Repair;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Retries;
using Baton.Storage.Wal.Store;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster.Leadership;

/// <summary>
/// Keeps this node in its cluster: joins, beats, opens what it should lead and closes what it should not. When the control plane forgets it, or a
/// log fails under it, it lets go of everything and joins again. While the control plane is out of reach it goes on serving what it leads:
/// the log itself stops a leader that has been replaced.
/// <code>
/// state     meaning                                              goes on to
/// joining   owns nothing, asks to be taken in                     beating when it is; leaving when it is told to stop
/// beating   a member: does what the answers say                  joining when it is forgotten or a log failed; leaving when it is told to stop
/// removed   joining or beating, an operator has taken it out     leaving, and the process ends with <see cref="RemovedExitCode"/>
/// refused   joining, another process lives that has its id       leaving, and the process ends with <see cref="IdInUseExitCode"/>
/// lost      joining or beating, see <see cref="Standing"/>                  leaving, and the process ends with <see cref="LostExitCode"/>
/// leaving   a member that takes nothing on: see <see cref="Drain"/>         closed when the host takes no more requests
/// closed    everything is let go                                 -
/// </code>
/// One loop goes through them all but leaving, which begins when the loop has stopped: there is never more than one beat under way.
/// <para>
/// <c>GET /ready</c> returns 200 from the first heartbeat until the node rejoins or shuts down, also in an outage of the storage or the
/// control plane. <c>GET /health</c> returns 200 in every state.
/// </para>
/// </summary>
internal sealed partial class Membership(
    ControlPlaneClient controlPlane,
    ICluster cluster,
    MetadataCopy copy,
    KnownNames names,
    ChannelTable channels,
    ReplicaTable replicas,
    WalStore store,
    Drain drain,
    MemoryRescue rescue,
    EarlyBeat early,
    StateFollower follower,
    PeerMonitor monitor,
    CannotLead cannotLead,
    HeardStanding heard,
    MetadataLeader metadata,
    IServer server,
    IHostApplicationLifetime lifetime,
    IOptions<NodeSettings> settings,
    TimeProvider time,
    Random random,
    IdSource ids,
    ILogger<Membership> log) : IJobSource, IDisposable
{
    /// <summary>Exit code of a node that has lost everything and cannot join again: whoever started it starts it anew.</summary>
    public const int LostExitCode = 3;

    /// <summary>Exit code of a node that an operator has removed: whoever started it need not start it again.</summary>
    public const int RemovedExitCode = 4;

    /// <summary>Exit code of a process that found its node's id in use by another: started again, it meets the same.</summary>
    public const int IdInUseExitCode = 5;

    private static readonly ExponentialBackoff JoinBackoff = new(FirstMs: 100, MaxMs: 5_000);
    private static readonly TimeSpan PrepareTimeout = TimeSpan.FromSeconds(15);

    private readonly Standing _standing = new(TimeSpan.FromMilliseconds(settings.Value.RejoinTimeoutMs), time);
    private readonly CancellationTokenSource _leave = new();
    private readonly TaskCompletionSource _stayed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // When the last heartbeat began. A join counts as one: the control plane writes the node's row for it.
    private long _heartbeatBeganAt;
    private volatile bool _isMember;
    private bool _hasJoined;

    /// <summary>
    /// Drawn once: the control plane tells by it this process from another with the same node id, before it or beside it.
    /// </summary>
    public string Instance { get; } = ids.NewGuid().ToString("N");

    /// <summary>The incarnation that the control plane knows this node by, or 0 while it has not joined.</summary>
    public long Incarnation { get; private set; }

    /// <summary>
    /// The node has joined, a heartbeat has confirmed it, and it is not stopping. It stays ready when later heartbeats fail.
    /// </summary>
    public bool IsReady => _isMember && !lifetime.ApplicationStopping.IsCancellationRequested && !_leave.IsCancellationRequested;

    /// <summary>What this node goes by where it looks at others, as its join told it.</summary>
    public WatchRules Watch { get; private set; } = WatchRules.Default;

    /// <summary>What the process ends with.</summary>
    public int ExitCode { get; private set; }

    public IEnumerable<Job> Jobs() =>
    [
        new("membership", "Restart the node if it does not rejoin.", StayAsync)
        {
            Backoff = JoinBackoff,

            // One run lasts as long as the membership. Others notice missing heartbeats, and PendingProblems a join that fails.
            HungAfter = null,
            BeforeShutdown = LeaveAsync,
            OnStop = StopAsync,
        },
    ];

    public void Dispose() => _leave.Dispose();

    /// <summary>Runs before the host stops anything, so that this node serves meanwhile.</summary>
    private async Task LeaveAsync(CancellationToken ct)
    {
        // While heartbeats go on, so that no successor begins before it.
        await rescue.BeforeHandOverAsync(ct);
        await _leave.CancelAsync();
        await _stayed.Task.WaitAsync(ct);
        channels.TakeNothingOn();
        var incarnation = ExitCode == LostExitCode ? 0 : Incarnation;
        await Task.WhenAll(drain.RunAsync(incarnation, ct), BeatUntilLeftAsync(incarnation, drain.Over));
    }

    // The hand-over may wait for a cold start of the control plane, and silence would turn it into a failover. These heartbeats open and
    // close nothing.
    private async Task BeatUntilLeftAsync(long incarnation, CancellationToken over)
    {
        var isMember = incarnation > 0;
        while (isMember)
        {
            try
            {
                await Task.Delay(UntilNextHeartbeat(), time, over);
                _heartbeatBeganAt = time.GetTimestamp();
                isMember = await cluster.BeatAsync(Heartbeat(incarnation, channels.Held()), over) is { MustRejoin: false, Removed: false };
            }
            catch (Exception) when (over.IsCancellationRequested)
            {
                return;
            }
            catch (ControlPlaneException e)
            {
                LogBeatFailed(log, settings.Value.Id, e.Message);
            }
        }
    }

    private HeartbeatRequest Heartbeat(long incarnation, IReadOnlyList<LedChannel> held) =>
        new(incarnation, [.. held.Select(c => c.Heartbeat()), .. replicas.Heartbeats()]);

    private Task StopAsync()
    {
        _stayed.TrySetResult();

        // A program that is disposed of without a shutdown has not begun to drain.
        if (_leave.IsCancellationRequested)
        {
            drain.End();
        }

        return CloseAllAsync();
    }

    private async Task StayAsync(JobRun run)
    {
        using var staying = CancellationTokenSource.CreateLinkedTokenSource(run.Token, _leave.Token);
        try
        {
            await ListeningAsync(staying.Token);
            while (true)
            {
                await JoinAsync(staying.Token);
                await ServeAsync(run, staying.Token);
                await CloseAllAsync();
            }
        }
        catch (OperationCanceledException) when (staying.IsCancellationRequested)
        {
            // Told to stop: what is open is served while this node leaves, and closed when the job stops.
            _stayed.TrySetResult();
        }
        catch
        {
            // The next run joins again, and a joining node owns nothing.
            await CloseAllAsync();
            throw;
        }
    }

    /// <summary>Sends heartbeats, follows the state and monitors peers until this node must join again. The loops end together.</summary>
    private async Task ServeAsync(JobRun run, CancellationToken ct)
    {
        using var member = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] loops = [follower.RunAsync(Incarnation, member.Token), monitor.RunAsync(Watch, member.Token), BeatAsync(run, member.Token)];
        var first = await Task.WhenAny(loops);
        await member.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private Task CloseAllAsync()
    {
        (Incarnation, _isMember) = (0, false);
        return Task.WhenAll(channels.CloseAllAsync(), replicas.CloseAllAsync());
    }

    private async Task JoinAsync(CancellationToken ct)
    {
        // Without its cluster a node has nothing to do but to ask again; the delay is bounded, the number of attempts is not.
        var pipeline = RetryPipeline.Create(
            JoinBackoff,
            time,
            random,
            _ => true,
            retry => LogJoinFailed(log, settings.Value.Id, retry.Outcome.Exception!.Message, (int)retry.RetryDelay.TotalMilliseconds));
        await pipeline.ExecuteAsync(_ => JoinOnceAsync(), ct);

        async ValueTask JoinOnceAsync()
        {
            try
            {
                await PrepareStorageAsync(ct);
                await CheckControlPlaneAsync(ct);
                var endpoint = settings.Value.Endpoint ?? BoundAddress();
                var join = new JoinNodeRequest(endpoint, settings.Value.Zone, settings.Value.Capacity, Instance)
                {
                    Level = Releases.Current,
                };
                _heartbeatBeganAt = time.GetTimestamp();
                var joined = await channels.JoinAsync(async () =>
                {
                    var response = await controlPlane.JoinAsync(join, ct);
                    copy.OnJoined();
                    return response;
                });
                Incarnation = joined.Incarnation;
                _hasJoined = true;
                Watch = joined.Watch ?? WatchRules.Default;
                _standing.Heard();
                LogJoined(log, settings.Value.Id, joined.Incarnation, joined.Assignments.Count);
                cannotLead.Heard(Incarnation);
                names.Learn(joined);
                heard.Hear(joined.Replication);
                metadata.Hear(joined.Metadata);
                channels.Follow(joined.Assignments);
                replicas.Follow(joined.Assignments);
            }
            catch (ControlPlaneException e) when (e is { IsConflict: true, IdHeldBy: not null })
            {
                LogIdInUse(log, settings.Value.Id, e.Message, BoundAddress(), IdInUseExitCode);
                await EndAsync(IdInUseExitCode, ct);
            }
            catch (ControlPlaneException e) when (e.IsConflict)
            {
                // The one other thing that a join conflicts with: this very process was removed.
                await EndRemovedAsync(e.Message, ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                await EndIfLostAsync(e.Message, ct);
                throw;
            }
        }
    }

    // An older control plane admits any node. Only the first join asks: clients may be waiting for a later one.
    private async Task CheckControlPlaneAsync(CancellationToken ct)
    {
        if (_hasJoined)
        {
            return;
        }

        var version = await controlPlane.VersionAsync(ct);
        if (version != ProgramVersion.Number && Releases.CheckControlPlane(version, await cluster.StateAsync(ct)) is { } refusal)
        {
            throw refusal.ToException();
        }
    }

    // Bounded: how long this node has been alone is looked at between two attempts.
    private async Task PrepareStorageAsync(CancellationToken ct)
    {
        using var limit = new Deadline(PrepareTimeout, time, ct);
        await store.PrepareAsync(limit.Token);
    }

    /// <summary>Beats until this node must join again.</summary>
    private async Task BeatAsync(JobRun run, CancellationToken ct)
    {
        var rejoin = channels.TroubleAsync();
        var answered = true;
        var (storageTime, gcPauses) = (TimeSpan.Zero, GC.GetTotalPauseDuration());
        while (true)
        {
            await PauseAsync(mayBeEarly: answered, rejoin, ct);
            if (rejoin.IsCompleted)
            {
                LogRejoining(log, settings.Value.Id, await rejoin);
                return;
            }

            WarnIfLate(storageTime, GC.GetTotalPauseDuration() - gcPauses);
            (_heartbeatBeganAt, gcPauses) = (time.GetTimestamp(), GC.GetTotalPauseDuration());
            early.Begins();
            _standing.Note(HasOwned);
            var held = channels.Held();
            try
            {
                var answer = await cluster.BeatAsync(Heartbeat(Incarnation, held), ct);
                (answered, storageTime) = (true, time.GetElapsedTime(_heartbeatBeganAt));
                _standing.Heard();
                if (answer.Removed)
                {
                    await EndRemovedAsync("reported in the heartbeat response", ct);
                }

                if (answer.MustRejoin)
                {
                    LogRejoining(log, settings.Value.Id, "the cluster does not know this incarnation");
                    return;
                }

                _isMember = true;
                cannotLead.Heard(Incarnation);
                heard.Hear(answer.Replication);
                metadata.Hear(answer.Metadata);
                follower.Follow(answer.Assignments);
                channels.Release(held, answer.Assignments);
                channels.ReportUnmoved(answer.Assignments);
                replicas.Follow(answer.Assignments, monitor.ClientsWait);
                if (cluster.Known is { } state)
                {
                    channels.ForgetDeleted(state);
                    replicas.ForgetDeleted(state);
                }

                run.Progress();
            }
            catch (ControlPlaneException e)
            {
                (answered, storageTime) = (false, time.GetElapsedTime(_heartbeatBeganAt));
                LogBeatFailed(log, settings.Value.Id, e.Message);
                await EndIfLostAsync(e.Message, ct);
            }
        }
    }

    /// <summary>Until the next beat is due, or asked for, or there is a reason to join again. After one that failed nobody can make it come early: a control plane that is away is not asked more often.</summary>
    private async Task PauseAsync(bool mayBeEarly, Task rejoin, CancellationToken ct)
    {
        using var pause = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var due = Task.Delay(UntilNextHeartbeat(), time, pause.Token);
        var asked = mayBeEarly ? Task.WhenAll(early.Asked.WaitAsync(pause.Token), Task.Delay(EarlyBeat.LeastPause, time, pause.Token)) : due;
        await Task.WhenAny(due, rejoin, asked);
        await pause.CancelAsync();
        ct.ThrowIfCancellationRequested();
    }

    // If this node is failed over although it runs, this line tells slow storage from a stalled process.
    private void WarnIfLate(TimeSpan storageTime, TimeSpan gcPauses)
    {
        var lateMs = (long)time.GetElapsedTime(_heartbeatBeganAt).TotalMilliseconds - settings.Value.HeartbeatIntervalMs;
        if (_isMember && lateMs >= Watch.HeartbeatTimeoutMs / 3)
        {
            LogLate(log, lateMs, (long)storageTime.TotalMilliseconds, (long)gcPauses.TotalMilliseconds, ThreadPool.PendingWorkItemCount);
        }
    }

    // The interval runs from start to start. Counted from the response, a slow join or heartbeat would add a whole interval to a silence
    // that is already long, and the first heartbeat of a process is its slowest.
    private TimeSpan UntilNextHeartbeat()
    {
        var interval = TimeSpan.FromMilliseconds(settings.Value.HeartbeatIntervalMs);
        var left = interval - time.GetElapsedTime(_heartbeatBeganAt);
        var least = interval < EarlyBeat.LeastPause ? interval : EarlyBeat.LeastPause;
        return left > least ? left : least;
    }

    private bool HasOwned => channels.HasLed || OwnsNow;

    private bool OwnsNow => channels.OwnsAny || replicas.Heartbeats().Count > 0;

    private Task EndRemovedAsync(string answer, CancellationToken ct)
    {
        LogRemoved(log, settings.Value.Id, answer, RemovedExitCode);
        return EndAsync(RemovedExitCode, ct);
    }

    /// <summary>Stops the process. Ends by <paramref name="ct"/> only, which that brings about.</summary>
    private Task EndAsync(int exitCode, CancellationToken ct)
    {
        ExitCode = exitCode;
        lifetime.StopApplication();
        return Task.Delay(Timeout.InfiniteTimeSpan, time, ct);
    }

    private async Task EndIfLostAsync(string reason, CancellationToken ct)
    {
        _standing.Note(HasOwned);
        if (_standing.IsLost(OwnsNow))
        {
            LogLost(log, settings.Value.Id, (long)_standing.Silence.TotalMilliseconds, settings.Value.RejoinTimeoutMs, reason, LostExitCode);
            await EndAsync(LostExitCode, ct);
        }
    }

    private async Task ListeningAsync(CancellationToken ct)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lifetime.ApplicationStarted.Register(() => started.TrySetResult());
        await started.Task.WaitAsync(ct);
        LogListening(log, BoundAddress());
    }

    private Uri BoundAddress() => new(server.Features.Get<IServerAddressesFeature>()!.Addresses.First());
}
