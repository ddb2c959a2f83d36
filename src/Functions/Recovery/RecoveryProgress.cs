using Baton.Core.Recovery;

namespace Baton.Functions.Recovery;

/// <summary>A session's run between two steps. It is stored as JSON.</summary>
/// <param name="Pin">How long the pin lasts without renewal.</param>
/// <param name="Run">Null if the replica has no session to start.</param>
/// <param name="Written">How many events it has had.</param>
/// <param name="Unwritten">The events that are not logged yet.</param>
/// <param name="Bytes">The fetched bytes that the replica last reported.</param>
/// <param name="PinnedAt">When the pin was last set or renewed (UTC).</param>
/// <param name="Silences">Consecutive steps without a response.</param>
internal sealed record RecoveryProgress(
    TimeSpan Pin,
    RecoveryRun? Run,
    long Written = 0,
    IReadOnlyList<RecoveryEntry>? Unwritten = null,
    long Bytes = 0,
    DateTime PinnedAt = default,
    int Silences = 0)
{
    // Two renewals may fail.
    private const int RenewalsPerPin = 3;

    /// <summary>Ends the session even within its budget. The replica stays as it is.</summary>
    public const int MaxSilences = 60;

    public bool MustRenewPin(DateTime now) => Run is { Pin: PinState.Held, Next.FromLsn: > 0 } && now - PinnedAt > Pin / RenewalsPerPin;

    /// <summary>Applies the next step's outcome. <paramref name="renewed"/> says that the step also renewed the pin.</summary>
    public RecoveryProgress After(StepOutcome outcome, DateTime now, bool renewed = false)
    {
        renewed |= Run!.Next.Kind == RecoveryActionKind.Pin;
        var after = outcome.Result == RecoveryResult.Ended
            ? this with { Run = EndedBy(Run, outcome.Outside) } // its end is already logged
            : With(Apply(Run, outcome, outcome.Bytes - (outcome.Bytes < Bytes ? 0 : Bytes), Tick(now)), now);
        after = after with { Silences = outcome.Result == RecoveryResult.NoAnswer ? Silences + 1 : 0 };
        return after.Silences == MaxSilences ? after.With(after.Run!.Refused("no response", Tick(now)), now)
            : outcome.Result != RecoveryResult.Done ? after
            : after with { Bytes = outcome.Bytes, PinnedAt = renewed ? now : PinnedAt };
    }

    /// <summary>Checks the budget while a response is outstanding.</summary>
    public RecoveryProgress Waited(DateTime now) => With(Run!.Waited(Tick(now)), now);

    private static RunStep Apply(RecoveryRun run, StepOutcome outcome, long bytes, long tick) => outcome.Result switch
    {
        RecoveryResult.NoAnswer => run.Waited(tick),
        RecoveryResult.Refused => run.Refused(outcome.Reason, tick),
        RecoveryResult.HoldsTooMuch => Escalated(run.ReleaseRetention(), run, outcome.Reason),
        _ => run.Next.Kind switch
        {
            RecoveryActionKind.Connect => run.Connected(tick),
            RecoveryActionKind.Handshake => run.Handshaken(outcome.Replica!, outcome.History, outcome.InLog, tick),
            RecoveryActionKind.FindCommon => run.CommonFound(outcome.Lsn, tick),
            RecoveryActionKind.Pin => run.Pinned(tick),
            RecoveryActionKind.Truncate => run.Truncated(outcome.Lsn, tick),
            RecoveryActionKind.CatchUp or RecoveryActionKind.Rebuild => run.Progressed(outcome.Lsn, bytes, tick),
            RecoveryActionKind.Verify => run.Verified(outcome.OfReplica, outcome.InLog, tick, outcome.Lsn),
            _ => run.Unpinned(),
        },
    };

    // A session's end has one event: escalated replaces session_invalidated.
    private static RunStep Escalated(RunStep released, RecoveryRun run, string detail)
    {
        var (channel, replicaId) = run.Sender.Replica;
        return released with { Events = [new RecoveryEvent(channel, replicaId, run.SessionId, RecoveryEvents.Escalated, detail)] };
    }

    private static RecoveryRun EndedBy(RecoveryRun run, ReplicaSender? now) => (now switch
    {
        null or { Stopped: true } => run.Stop(),
        _ when now.Endpoint.Changed(run.Sender.Endpoint) => run.ChangeEndpoint(now.Endpoint),
        _ when now.Epoch > run.Sender.Epoch => run.BumpEpoch(now.Epoch),
        _ => run.Cancel(),
    }).Run;

    private static long Tick(DateTime now) => new DateTimeOffset(now, TimeSpan.Zero).ToUnixTimeMilliseconds();

    private RecoveryProgress With(RunStep step, DateTime now)
    {
        var entries = RecoveryEntry.Of(step.Events, new DateTimeOffset(now, TimeSpan.Zero), Written);
        return this with { Run = step.Run, Written = Written + entries.Count, Unwritten = [.. Unwritten ?? [], .. entries] };
    }
}
