using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Life;

/// <content>What applications do in the last seconds of a primary, while mirroring stalls.</content>
internal sealed partial class LifeRun
{
    /// <summary>Time for every application to commit, and too little for a witness to let the primary go on alone.</summary>
    private static readonly TimeSpan MirrorStall = TimeSpan.FromSeconds(3);

    /// <summary>From the start of the clients until the last fetch from before the stall has ended.</summary>
    private static TimeSpan Stalled => WarmUp + (MirrorStall / 4);

    // Under RPO 0 nothing that the secondary lacks may be acknowledged or read now. Otherwise the cut has to stay consistent.
    private async Task CommitUnmirroredAsync(Region region, LifeEvent loss)
    {
        Run(_applications.CommitOnceAsync(delay: Stalled));
        Run(_applications.Payments.RunOnceAsync(Stalled, commits: true));

        // Its last record lies behind the marker of that commit, where a cut sets it aside.
        Run(_applications.Payments.CommitInPartsAsync(Topics.Payments, Stalled + (MirrorStall / 4), commitAfter: TimeSpan.Zero));
        for (var impatient = 0; impatient < 3; impatient++)
        {
            Run(_applications.SendOnceAsync(_cluster.AdvanceAsync(Stalled), isIdempotent: true, requestTimeout: MirrorStall / 5));
        }

        await _cluster.AdvanceAsync(WarmUp);
        Faults.StallMirroring(_cluster, region, (Stall)(loss.Choice % 4), MirrorStall + loss.Duration);
        Run(_applications.Payments.RunOnceAsync(TimeSpan.Zero, commits: true));
        Run(Enqueue(ref _administrator, () => DoAsync(_rights.ChangeAsync())));
        for (var half = 0; half < 2; half++)
        {
            _pace.Rush();
            await _cluster.AdvanceAsync(MirrorStall / 2);
        }
    }

    // One stalled topic holds the cut back. Neither a restore nor a new connection may pass for the secondary's consent to a commit.
    private async Task RestoreUnmirroredAsync(Region primary, LifeEvent loss)
    {
        await Enqueue(ref _administrator, () => _topics.ChangeAsync(EventKind.DeleteTopic, Topics.Kept));
        Run(_applications.Payments.CommitInPartsAsync(Topics.Balances, Stalled, commitAfter: Stalled + (MirrorStall / 2)));
        await _cluster.AdvanceAsync(WarmUp);
        Faults.StallMirroring(_cluster, primary, Stall.Balances, (2 * MirrorStall) + loss.Duration);
        _newGroups.Start(primary, timeout: 1.5 * MirrorStall);
        await _cluster.AdvanceAsync(MirrorStall / 2);
        Run(Enqueue(ref _administrator, () => _topics.ChangeAsync(EventKind.RestoreTopic, Topics.Kept)));
        await _cluster.AdvanceAsync(MirrorStall / 2);
        Faults.RestartMetadataMirroring(_cluster, primary);
        _pace.Rush();
        await _cluster.AdvanceAsync(MirrorStall);
    }
}
