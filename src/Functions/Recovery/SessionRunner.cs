using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Core.Runtime;

namespace Baton.Functions.Recovery;

/// <summary>What the sessions of one slice share. On <paramref name="Stop"/> they abandon their steps and store their progress.</summary>
internal sealed record SliceContext(
    RecoverySlice Slice,
    SessionSteps Steps,
    RecoveryCalls Calls,
    Batcher<RowChange, bool> Rows,
    TimeProvider Time,
    IdSource Ids,
    ILogger Logger,
    CancellationToken Stop);

/// <summary>
/// Runs the <see cref="SessionSteps"/> of one session for the length of a slice, and stores its progress.
/// <para>
/// A step times out after 10 s of silence, and is retried up to sixty times, with a backoff of 200 ms to 5 s. Sessions between two nodes
/// share requests but advance separately, so a slow rebuild delays no other.
/// </para>
/// </summary>
/// <remarks>
/// Connecting and comparing change no data, so a replica that lacks nothing costs one row write, at its end. Before any other step the run
/// is stored in its channel's row (<see cref="StoredRun"/>). That write succeeds only if the row has the revision that this runner knows.
/// <code>
/// the row has                           left by                                  the next runner
/// a new session, no run                 the sweep; a crash before a first write  starts it; connect is idempotent
/// a run of this attempt                 the previous slice; a retried activity   resumes it, and repeats the step in flight
/// a run of another attempt              an attempt that was lost                 ends the session with run_lost, releases the pin
/// a begun session, no run               an earlier version                       the same
/// a run whose session has ended         a cancellation, a new term or endpoint   releases the pin, then removes the run
/// a revision that the runner lacks      a second execution of the activity       stops, and leaves the session to the other
/// no session, no run                    a crash before the release               nothing: the replica resumes after its idle timeout
/// </code>
/// </remarks>
internal sealed class SessionRunner
{
    private static readonly ExponentialBackoff NoResponse = new(FirstMs: 200, MaxMs: 5_000);
    private static readonly TimeSpan BetweenPolls = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ReleaseGrace = TimeSpan.FromSeconds(3);

    // How often a transfer stores its progress, and how often a waiting step checks its deadline and whether its session has ended.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly SliceContext _shared;
    private readonly ClusterState _state;
    private readonly bool _isLost;
    private RecoveryProgress _progress;
    private Guid? _revision;
    private DateTimeOffset? _savedAt;
    private long? _committedAtStart;

    private SessionRunner(SliceContext shared, ClusterState state, RecoveryProgress progress, Guid? revision, bool isLost) =>
        (_shared, _state, _progress, _revision, _isLost) = (shared, state, progress, revision, isLost);

    private RecoveryRun Run => _progress.Run!;

    private ReplicaKey Replica => Run.Sender.Replica;

    private DateTimeOffset Now => _shared.Time.GetUtcNow();

    private bool MustSave =>
        Run.Next.Kind is not (RecoveryActionKind.Connect or RecoveryActionKind.Handshake or RecoveryActionKind.FindCommon)
        && (_progress.Unwritten is { Count: > 0 } || _savedAt is null || Now - _savedAt >= CheckInterval);

    /// <summary>The runner of an active session that has no stored run.</summary>
    public static SessionRunner Start(SliceContext shared, ClusterState state, ReplicaSender sender, TimeSpan pin)
    {
        var tick = shared.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var isLost = sender.Session!.Phase != SessionPhase.Init;
        var run = isLost
            ? new RecoveryRun { Sender = sender, SessionId = sender.Session.Id, StartedTick = tick, Pin = PinState.Wanted }
            : RecoveryRun.Start(sender, tick);
        return new SessionRunner(shared, state, new RecoveryProgress(pin, run), null, isLost);
    }

    /// <summary>The runner of a stored run.</summary>
    public static SessionRunner Resume(SliceContext shared, ClusterState state, StoredRun stored) =>
        new(shared, state, stored.Progress, stored.Revision, stored.InstanceId != shared.Slice.InstanceId);

    /// <summary>Runs steps until the session is over, a step gets no response, or the slice ends.</summary>
    /// <returns>When the session is to be resumed (UTC); null if it needs this runner no more.</returns>
    public async Task<DateTimeOffset?> RunAsync(CancellationToken ct)
    {
        DateTimeOffset? resumeAt = null;
        while (true)
        {
            resumeAt ??= _shared.Stop.IsCancellationRequested ? Now : null;
            if (resumeAt is not null || MustSave || (_isLost && _savedAt is null))
            {
                if (!await SaveAsync(resumeAt ?? default))
                {
                    return null;
                }

                if (Run.IsOver)
                {
                    await ReleaseAsync(ct);
                    return null;
                }

                if (resumeAt is not null)
                {
                    return resumeAt;
                }
            }

            var kind = Run.Next.Kind;
            await StepAsync();
            if (Run.IsOver)
            {
                // Forces the last write also where the end has no event of its own.
                resumeAt = Now;
            }
            else if (Run.Next.Kind == kind && _progress.Silences > 0)
            {
                resumeAt = Now + NoResponse.Step(_progress.Silences);
            }
            else if (Run.Next.Kind == kind)
            {
                await Task.Delay(BetweenPolls, _shared.Time, ct);
            }
        }
    }

    // A replica that misses its release follows nobody until its idle timeout. So the grace also applies when the last write has ended
    // long after the slice.
    private async Task ReleaseAsync(CancellationToken ct)
    {
        var release = _shared.Steps.ReleaseAsync(Run, _shared.Calls, ct);
        await release.WaitAsync(_shared.Stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (release.IsCompleted ? release : await Task.WhenAny(release, Task.Delay(ReleaseGrace, _shared.Time, ct)));
    }

    private async Task StepAsync()
    {
        var (run, renews) = (Run, _progress.MustRenewPin(Now.UtcDateTime));
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(_shared.Stop);
        var action = TryStepAsync(run, renews, abandon.Token);
        try
        {
            while (ReferenceEquals(Run, run)
                && await Task.WhenAny(action, Task.Delay(CheckInterval, _shared.Time, abandon.Token)) != action
                && !abandon.IsCancellationRequested)
            {
                await CheckAsync();
            }
        }
        finally
        {
            await abandon.CancelAsync();
        }

        var outcome = await action;
        if (ReferenceEquals(Run, run))
        {
            var isDone = outcome.Result == RecoveryResult.Done;
            _committedAtStart = run.Next.Kind == RecoveryActionKind.Connect && isDone ? outcome.Lsn : _committedAtStart;

            // A pin that cannot be released expires. It must not keep the replica from its next session for ever.
            var givesUp = run.Next.Kind == RecoveryActionKind.Unpin && _progress.Silences >= RecoveryProgress.MaxSilences;
            _progress = _progress.After(givesUp ? StepOutcome.Done : outcome, Now.UtcDateTime, renews);
        }
    }

    private async Task<StepOutcome> TryStepAsync(RecoveryRun run, bool renews, CancellationToken ct)
    {
        try
        {
            return await _shared.Steps.RunAsync(run, renews, new StepContext(_shared.Calls, _state, _committedAtStart), ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return new StepOutcome(RecoveryResult.NoAnswer, "the step was abandoned");
        }
        catch (Exception e)
        {
            // One channel with an unreadable manifest must not fail the sessions of all others.
            _shared.Logger.LogWarning(e, "Recovery step {Step} of {Replica} failed and will be retried", run.Next.Kind, run.Sender.Replica);
            return new StepOutcome(RecoveryResult.NoAnswer, e.Message);
        }
    }

    private async Task CheckAsync()
    {
        if (Now.ToUnixTimeMilliseconds() >= Run.Deadline)
        {
            _progress = _progress.Waited(Now.UtcDateTime);
        }
        else if (Run.Sender.HasActiveSession)
        {
            ReplicaSender? stored = null;
            await _shared.Rows.AddAsync(new RowChange(Replica.Channel, edit => stored = edit.Registry.Find(Replica)));
            _progress = stored is not null && stored.Refusal(Run.SessionId) is null ? _progress : EndedBy(stored);
        }
    }

    /// <summary>Stores the run and its events, or removes the run if it is over. False if another runner has taken over.</summary>
    private async Task<bool> SaveAsync(DateTimeOffset retryAt)
    {
        StoredRun? saved = null;
        var isSettled = false;
        await _shared.Rows.AddAsync(new RowChange(Replica.Channel, edit => (saved, isSettled) = Save(edit, retryAt)));
        if (saved is null)
        {
            return false;
        }

        if (isSettled && !Run.Sender.HasActiveSession)
        {
            RecoveryMetrics.RecordRun(Now.ToUnixTimeMilliseconds() - Run.StartedTick);
        }

        (_progress, _revision, _savedAt) = (saved.Progress, saved.Revision, Now);
        return true;
    }

    // May run several times, so it changes nothing but the edit.
    private (StoredRun? Saved, bool IsSettled) Save(RecoveryEdit edit, DateTimeOffset retryAt)
    {
        var before = edit.Runs.GetValueOrDefault(Replica.ReplicaId);
        var isBegun = edit.Registry.Find(Replica)?.Session is { IsActive: true, Phase: not SessionPhase.Init } s && s.Id == Run.SessionId;
        if (before?.Revision != _revision || (before is null && isBegun && !_isLost))
        {
            return (null, false);
        }

        if (_isLost)
        {
            edit.Registry.Invalidate(Replica, Run.SessionId, RecoveryEvents.RunLost);
        }

        // Whoever has ended the session has logged that. Only the release of a logged pin may follow.
        var settled = edit.Registry.Settle(Run);
        var isSettled = settled is { Refused: null };
        var entries = (_progress.Unwritten ?? []).Where(e => isSettled || e.Event == RecoveryEvents.PinsReleased).ToList();
        var isPinLogged = before?.IsPinLogged == true || entries.Exists(e => e.Event == RecoveryEvents.HistoryPinned);
        edit.Entries.AddRange(entries.Where(e => isPinLogged || e.Event != RecoveryEvents.PinsReleased));

        var progress = (isSettled || !Run.Sender.HasActiveSession ? _progress : EndedBy(settled?.Sender)) with { Unwritten = null };
        var slice = _shared.Slice;
        var saved = new StoredRun(slice.Input.Pair.Leader, slice.InstanceId, _shared.Ids.NewGuid(), progress, isPinLogged, retryAt);
        edit.Runs[Replica.ReplicaId] = saved;
        if (progress.Run!.IsOver)
        {
            edit.Runs.Remove(Replica.ReplicaId);
        }

        return (saved, isSettled);
    }

    private RecoveryProgress EndedBy(ReplicaSender? stored) =>
        _progress.After(new StepOutcome(RecoveryResult.Ended, Outside: stored), Now.UtcDateTime);
}
