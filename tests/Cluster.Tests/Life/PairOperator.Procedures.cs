using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Scenarios;

namespace Baton.Cluster.Tests.Life;

/// <content>Overrides and rotations. A lost cluster stays down until the operator is done, so its offsets are never excused.</content>
internal sealed partial class PairOperator
{
    /// <summary>Begins with a healthy pair, and leaves the rest to <see cref="RepairAsync"/>.</summary>
    public Task RunProcedureAsync(LifeEvent procedure, Region primary)
    {
        var chosen = procedure.AtSecondary ? cluster.PeerOf(primary) : primary;
        return procedure.Kind switch
        {
            EventKind.OverrideWitness when shape != Shape.Witness => Task.CompletedTask,
            EventKind.OverrideWitness => OverrideWitnessAsync(primary, chosen, procedure),
            EventKind.TakeBack => TakeBackAsync(primary, procedure.Duration),
            EventKind.TakeBackUnheard => TakeBackUnheardAsync(primary, procedure.Duration),
            EventKind.RotateSecret => chosen.RotateReplicationSecretAsync(() => Baton.InsistAsync(RotateTokens(primary))),
            EventKind.RotateSecretWithoutPeer => RotateWithoutPeerAsync(primary, chosen),
            _ => throw new ArgumentOutOfRangeException(nameof(procedure), procedure.Kind, "It is no procedure."),
        };
    }

    private string RotateTokens(Region primary) => $"attach {cluster.PeerOf(primary)} --rotate-tokens -c {primary} --yes";

    private async Task OverrideWitnessAsync(Region primary, Region lost, LifeEvent procedure)
    {
        cluster.WitnessAccount.Throttle();
        var bringBack = lost.LoseUntilReleased();

        // A secondary is promoted at its cut. A primary has every write, but aborts transactions and rewinds groups.
        ledger.ExcuseLoss(lost, since: lost == primary ? TimeSpan.Zero : cluster.Now);
        await PromoteByHandAsync(cluster.PeerOf(lost));

        Action[] returns = procedure.Choice % 2 == 0 ? [bringBack, cluster.WitnessAccount.Heal] : [cluster.WitnessAccount.Heal, bringBack];
        foreach (var comeBack in returns)
        {
            await cluster.AdvanceAsync(procedure.Duration);
            comeBack();
        }
    }

    private async Task TakeBackAsync(Region primary, TimeSpan tenure)
    {
        var (successor, lostAt) = (cluster.PeerOf(primary), cluster.Now);
        var bringBackPrimary = primary.LoseUntilReleased();
        await FailOverAsync(primary);
        await cluster.AdvanceAsync(tenure);

        // Without a witness, only the successor can tell the former primary that it was replaced.
        var bringBackSuccessor = shape == Shape.Witness ? successor.LoseUntilReleased() : null;
        bringBackPrimary();
        while (await ViewAsync(primary) is not { ReplacedBy: not null })
        {
            await cluster.AdvanceAsync(Hesitation);
        }

        bringBackSuccessor ??= successor.LoseUntilReleased();
        ledger.ExcuseLoss(successor, since: lostAt);
        await PromoteByHandAsync(primary);
        await cluster.AdvanceAsync(tenure);
        bringBackSuccessor();
    }

    private async Task TakeBackUnheardAsync(Region primary, TimeSpan tenure)
    {
        var successor = cluster.PeerOf(primary);
        var lostAt = cluster.Now;
        var bringBackPrimary = primary.LoseUntilReleased();
        await FailOverAsync(primary);
        await cluster.AdvanceAsync(tenure);
        var bringBackSuccessor = successor.LoseUntilReleased();
        ledger.ExcuseLoss(successor, since: lostAt);

        // As the runbook says, clients are kept away until the promotion. They would get offsets below the successor's.
        cluster.Network.Cut(
            (from, to) => from != cluster.Test && from.Region != primary.Id && primary.Gateways.Any(gateway => gateway.Host == to.Host),
            2 * PromotionTime);
        bringBackPrimary();
        await PromoteByHandAsync(primary, "promote --take-back");
        await cluster.AdvanceAsync(tenure);
        bringBackSuccessor();
    }

    private async Task RotateWithoutPeerAsync(Region primary, Region lost)
    {
        var bringBack = lost.LoseUntilReleased();
        if (lost == primary)
        {
            await FailOverAsync(primary);
        }

        await cluster.PeerOf(lost).RotateReplicationSecretAsync();
        _hasStaleToken = true;
        bringBack();
    }

    /// <summary>The secondary replaces a primary that is down. Only an asynchronous pair may lose writes.</summary>
    private Task FailOverAsync(Region lost)
    {
        if (shape == Shape.Asynchronous)
        {
            ledger.ExcuseLoss(lost);
        }

        return shape == Shape.Witness ? UntilAcknowledgingAsync(cluster.PeerOf(lost)) : PromoteByHandAsync(cluster.PeerOf(lost));
    }

    private async Task PromoteByHandAsync(Region survivor, string command = "promote")
    {
        _isManual = true;
        await cluster.AdvanceAsync(Hesitation);
        await Baton.InsistAsync($"{command} --primary-timeout 1 -c {survivor} --yes{(shape == Shape.Witness ? " --ignore-witness" : "")}");
        await UntilAcknowledgingAsync(survivor);
    }

    private Task UntilAcknowledgingAsync(Region region) =>
        cluster.UntilAsync($"{region} acknowledges writes", () => ledger.Acknowledging == region);
}
