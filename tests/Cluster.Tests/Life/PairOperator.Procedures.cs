using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Promotion;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <content>Overrides and rotations. A lost cluster stays down until the operator is done, so its offsets are never excused.</content>
internal sealed partial class PairOperator
{
    /// <summary>Outlasts <c>baton rpo off</c>, and the writes after it.</summary>
    private static readonly TimeSpan Separation = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan UnlistedWithin = TimeSpan.FromSeconds(15);

    private PromotionMode? _lastMode;

    private string IgnoreWitness => shape == Shape.Witness ? " --ignore-witness" : "";

    /// <summary>Begins with a healthy pair, and leaves the rest to <see cref="RepairAsync"/>.</summary>
    /// <returns>False if its last promotion had another mode than the procedure is meant to test.</returns>
    public async Task<bool> RunProcedureAsync(LifeEvent procedure, Region primary, Pace pace)
    {
        var chosen = procedure.AtSecondary ? cluster.PeerOf(primary) : primary;
        await (procedure.Kind switch
        {
            EventKind.KeepAll => ReplaceAsync(primary, "promote --keep-all", procedure.Duration),
            EventKind.LoseRegionAfterRestore => ReplaceAsync(primary, "promote", procedure.Duration),
            EventKind.LoseRegionAfterAddingTopic => AddTopicAndReplaceAsync(primary, procedure),
            EventKind.LoseRegionAfterRpoOff => EndRpoAndReplaceAsync(primary, procedure.Duration, pace),
            EventKind.OverrideWitness => OverrideWitnessAsync(chosen, procedure),
            EventKind.LoseSecondary => LoseSecondaryAsync(primary),
            EventKind.TakeBack => TakeBackAsync(primary, procedure.Duration),
            EventKind.TakeBackUnheard => TakeBackUnheardAsync(primary, procedure.Duration),
            EventKind.RotateSecret => chosen.RotateReplicationSecretAsync(() => Baton.InsistAsync(RotateTokens(primary))),
            EventKind.RotateSecretWithoutPeer => RotateWithoutPeerAsync(primary, chosen),
            _ => throw new ArgumentOutOfRangeException(nameof(procedure), procedure.Kind, "It is no procedure."),
        });
        return procedure.Kind switch
        {
            EventKind.RotateSecret or EventKind.RotateSecretWithoutPeer or EventKind.LoseSecondary => true,
            EventKind.KeepAll => _lastMode == PromotionMode.KeepAll,
            EventKind.LoseRegionAfterAddingTopic when shape == Shape.Rpo0 => _lastMode == PromotionMode.Lossless,
            _ => _lastMode == PromotionMode.Cut,
        };
    }

    private string RotateTokens(Region primary) => $"attach {cluster.PeerOf(primary)} --rotate-tokens -c {primary} --yes";

    private async Task ReplaceAsync(Region primary, string command, TimeSpan downtime)
    {
        var bringBack = primary.LoseUntilReleased();
        ExcuseLoss(primary, rpoHeldUntil: TimeSpan.MaxValue);
        await PromoteByHandAsync(cluster.PeerOf(primary), command);
        await cluster.AdvanceAsync(downtime);
        bringBack();
    }

    private async Task AddTopicAndReplaceAsync(Region primary, LifeEvent procedure)
    {
        var added = new AddedTopic(cluster, procedure.Number);
        await added.AddAsync(primary);
        await ReplaceAsync(primary, "promote", procedure.Duration);
        await added.AuditAsync(cluster.PeerOf(primary));
    }

    private async Task LoseSecondaryAsync(Region primary)
    {
        var bringBack = cluster.PeerOf(primary).LoseUntilReleased();
        await cluster.AdvanceAsync(UnlistedWithin);
        using var monitor = await cluster.ConnectAsync(primary);
        var metadata = await monitor.CallAsync<MetadataResponse>(new MetadataRequest([]));
        if (metadata.Brokers.FirstOrDefault(broker => cluster.RegionAt(broker.Host) != primary) is { } lost)
        {
            throw new ViolationException(Promise.NoClientError, $"a monitor is sent to {lost.Host}, which is down");
        }

        Assert.NotEmpty((await monitor.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], []))).Groups);
        bringBack();
    }

    private async Task EndRpoAndReplaceAsync(Region primary, TimeSpan downtime, Pace pace)
    {
        Faults.StallMirroring(cluster, primary, Stall.Everything, Separation);
        ExcuseLoss(primary, rpoHeldUntil: cluster.Now);
        _hasSetRpo = false;
        await Baton.InsistAsync($"rpo off -c {primary} --yes");
        pace.Rush();
        await cluster.AdvanceAsync(Hesitation / 2);
        var bringBack = primary.LoseUntilReleased();
        await PromoteByHandAsync(cluster.PeerOf(primary), $"promote --rpo-was-off{IgnoreWitness}");
        await cluster.AdvanceAsync(downtime);
        bringBack();
    }

    /// <summary>A promotion will abort transactions and rewind groups. In no mode may it lose what clients saw under RPO 0.</summary>
    private void ExcuseLoss(Region lost, TimeSpan rpoHeldUntil)
    {
        var hasRpo0 = shape != Shape.Asynchronous;
        ledger.ExcuseLoss(lost, since: hasRpo0 ? cluster.Now : TimeSpan.Zero);
        ledger.SafeTopics.KeepAllUntil(hasRpo0 ? rpoHeldUntil : TimeSpan.Zero);
    }

    private async Task OverrideWitnessAsync(Region lost, LifeEvent procedure)
    {
        cluster.WitnessAccount.Throttle();
        var bringBack = lost.LoseUntilReleased();
        ExcuseLoss(lost, rpoHeldUntil: TimeSpan.MaxValue);
        await PromoteByHandAsync(cluster.PeerOf(lost), $"promote{IgnoreWitness}");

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
        await PromoteByHandAsync(primary, $"promote{IgnoreWitness}");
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
        await PromoteByHandAsync(primary, $"promote --take-back{IgnoreWitness}");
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
        else
        {
            ledger.SafeTopics.OnPromotion(cluster.Now);
        }

        return shape == Shape.Witness ? UntilAcknowledgingAsync(cluster.PeerOf(lost)) : PromoteByHandAsync(cluster.PeerOf(lost));
    }

    private async Task PromoteByHandAsync(Region survivor, string command = "promote")
    {
        _isManual = true;
        await cluster.AdvanceAsync(Hesitation);
        await Baton.InsistAsync($"{command} --primary-timeout 1 -c {survivor} --yes");
        await UntilAcknowledgingAsync(survivor);
        _lastMode = (await survivor.Client.MirrorAsync()).Cut?.Mode;
        if (_lastMode == PromotionMode.KeepAll && shape == Shape.Asynchronous)
        {
            ledger.ExcuseTears();
        }
    }

    private Task UntilAcknowledgingAsync(Region region) =>
        cluster.UntilAsync($"{region} acknowledges writes", () => ledger.Acknowledging == region);
}
