using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;
using Baton.Functions.Recovery;

namespace Baton.Functions.Tests.Recovery;

public sealed class RecoveryProgressTests
{
    private static readonly TimeSpan Pin = TimeSpan.FromMinutes(2);

    private static ReplicaSender Sender { get; } =
        new ReplicaSender(new ReplicaKey("ch1", "n2"), new ReplicaEndpoint(new Uri("http://127.0.0.1:1"), new Uri("http://127.0.0.1:1"), 1), 3).Attach(7, 3, SessionKind.Catchup).Sender;

    // An execution of the orchestration has fewer rounds than that: what it hands on to the next is JSON.
    [Fact]
    public void Sixty_actions_in_a_row_that_nobody_answers_end_a_session_however_many_executions_they_took()
    {
        var progress = new RecoveryProgress(Pin, RecoveryRun.Start(Sender, 0));
        progress = Enumerable.Range(0, 59).Aggregate(progress, (p, _) => HandedOn(p).After(new StepOutcome(RecoveryResult.NoAnswer), DateTime.UnixEpoch));
        Assert.True(progress.Run!.Sender.HasActiveSession);

        var answered = progress.After(StepOutcome.Done, DateTime.UnixEpoch);
        Assert.True(answered.After(new StepOutcome(RecoveryResult.NoAnswer), DateTime.UnixEpoch).Run!.Sender.HasActiveSession);

        progress = progress.After(new StepOutcome(RecoveryResult.NoAnswer), DateTime.UnixEpoch);
        Assert.True(progress.Run!.IsOver);
        Assert.Equal((RecoveryEvents.ConnectFailed, "no response"), (progress.Unwritten![^1].Event, progress.Unwritten[^1].Detail));

        static RecoveryProgress HandedOn(RecoveryProgress p) => JsonSerializer.Deserialize<RecoveryProgress>(JsonSerializer.Serialize(p, BatonJson.Options), BatonJson.Options)!;
    }

    // The replica lacks LSNs 71 to 100. It reports seven more records of ten bytes each time, and the bytes of all so far.
    [Theory]
    [InlineData(SessionKind.Catchup, 20, 0, "entries_exceeded")]
    [InlineData(SessionKind.Catchup, 0, 200, "bytes_exceeded")]
    [InlineData(SessionKind.Rebuild, 20, 0, "entries_exceeded")]
    [InlineData(SessionKind.Rebuild, 0, 200, "bytes_exceeded")]
    public void A_bound_on_what_is_transferred_ends_a_session_with_the_response_that_breaks_it(
        SessionKind kind, long maxEntries, long maxBytes, string violation)
    {
        var budget = new RecoveryBudget(MaxEntries: maxEntries, MaxBytes: maxBytes);
        Assert.True(AfterReports(kind, budget, 2).Run!.Sender.HasActiveSession);

        var progress = AfterReports(kind, budget, 3);

        Assert.Equal((RecoveryEvents.BudgetEscalated, violation), (progress.Unwritten![^1].Event, progress.Unwritten[^1].Detail));
        Assert.Equal((ReplicaProgress.NeedsRebuild, RecoveryActionKind.Unpin), (progress.Run!.Sender.State, progress.Run.Next.Kind));
    }

    [Fact]
    public void A_transfer_that_reaches_its_bounds_breaks_none()
    {
        var progress = AfterReports(SessionKind.Catchup, new RecoveryBudget(MaxDuration: 4_000, 28, 280, MaxStall: 1_000), 4);

        Assert.Equal(RecoveryActionKind.CatchUp, progress.Run!.Next.Kind);
    }

    // What is to be done then names no record to keep the log from: renewed all the same, it would be kept from its very first, which a log that was shortened refuses.
    [Fact]
    public void The_log_is_asked_to_be_kept_again_only_where_records_are_still_to_be_fetched()
    {
        var run = RecoveryRun.Start(Sender, 0).Connected(0).Run
            .Handshaken(new ReplicaPosition(100, new RecordMark(2, 1)), new RetainedHistory(100, 40, 100), new RecordMark(3, 1), 0).Run
            .CommonFound(90, 0).Run.Pinned(0).Run;
        var (pinned, later) = (DateTime.UnixEpoch, DateTime.UnixEpoch + Pin);
        RecoveryProgress At(RecoveryRun r) => new(Pin, r, PinnedAt: pinned);

        Assert.Equal(RecoveryActionKind.Truncate, run.Next.Kind);
        Assert.False(At(run).MustRenewPin(later));

        run = run.Truncated(90, 0).Run;
        Assert.Equal(RecoveryActionKind.CatchUp, run.Next.Kind);
        Assert.True(At(run).MustRenewPin(later));
        Assert.False(At(run).MustRenewPin(pinned));

        run = run.Progressed(100, 0, 0).Run;
        Assert.Equal(RecoveryActionKind.Verify, run.Next.Kind);
        Assert.False(At(run).MustRenewPin(later));
    }

    /// <summary>A transfer from LSN 71 on, after so many reports, one a second.</summary>
    private static RecoveryProgress AfterReports(SessionKind kind, RecoveryBudget budget, int reports)
    {
        var mark = new RecordMark(2, 1);
        var run = RecoveryRun.Start(Sender.Supersede(8, kind, budget).Sender, 0).Connected(0).Run
            .Handshaken(new ReplicaPosition(70, mark), new RetainedHistory(100, 70, 100), mark, 0).Run.Pinned(0).Run;
        return Enumerable.Range(1, reports).Aggregate(
            new RecoveryProgress(Pin, run),
            (p, n) => p.After(new StepOutcome(RecoveryResult.Done, Lsn: 70 + (7 * n), Bytes: 70 * n), DateTime.UnixEpoch.AddSeconds(n)));
    }
}
