using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Whether the secondary would accept a promotion, and what that would keep.</summary>
internal static class PromotionFindings
{
    private const string Mode = "promotion mode", Lag = "lag";

    /// <summary>Sends the request of <c>baton promote</c> as a dry run.</summary>
    public static async Task<IEnumerable<Finding>> OfDryRunAsync(DrilledPair pair, CancellationToken ct)
    {
        var secondary = pair.Secondary;
        var (accepted, witness, expected) =
            await PromotionChecks.DryRunAsync(secondary.Api, secondary.View, PromotionChecks.Request(secondary.View), ct);
        if (!accepted.Passed || witness is { Passed: false })
        {
            // The witness has a check of its own, and its refusal advises an override that is meant for an emergency.
            var (refusal, fix) = accepted.Passed
                ? ("the witness forbids it", $"`baton witness{secondary.Api.Cluster.Argument}` says why.")
                : (accepted.Detail, $"Check the settings of {secondary.Id}'s control plane.");
            return [new("promotion", Verdict.Wrong, $"{secondary.Id} refused a dry run: {refusal.TrimEnd('.')}.", fix)];
        }

        return
        [
            new("promotion", Verdict.Ok, $"{secondary.Id} accepts the admin key and a dry run"),
            expected?.Topics switch
            {
                { Problem: { } problem } => new(Mode, Verdict.Wrong, problem, secondary.SeeStatus),
                { Cut.Mode: PromotionMode.Lossless } => new(Mode, Verdict.Ok, Lossless(pair)),
                { Cut.Mode: PromotionMode.KeepAll } => new(
                    Mode, Verdict.Wrong, "there is no consistent cut, so a promotion may tear transactions.", secondary.SeeStatus),
                { Cut: { IncompleteTopics: { } topics } cut } => new(
                    Mode, Verdict.Wrong, IncompleteTopicsWarning.Of(topics, cut.AddedTopics), secondary.SeeStatus),
                { Cut: not null } when secondary.View.Configuration!.MaxLagMs == 0 => new(
                    Mode, Verdict.Wrong, "a promotion would not be lossless, although the pair has RPO 0.", secondary.SeeStatus),
                { Cut: { } cut } => new(Mode, Verdict.Ok, $"consistent cut{(cut.AgeMs is { } age ? $", {Lines.Span(age)} old" : "")}"),
                _ => new(Mode, Verdict.Note, "unknown: the pair mirrors no topics."),
            },
        ];
    }

    /// <summary>The lag, the RPO 0 topics and the witness. Each cluster knows things that the other does not.</summary>
    public static async Task<IEnumerable<Finding>> OfMirroringAsync(DrilledPair pair, bool isTokenRejected, CancellationToken ct)
    {
        if (pair.Secondary.View.Configuration!.Topics is null)
        {
            return [new(Lag, Verdict.Note, "not checked: the pair mirrors no topics.", "`baton status` on the primary shows the lag.")];
        }

        var mirror = await pair.Secondary.Api.CallAsync(PairRoutes.ReadMirror, ct);
        var ofPrimary = await ReadPrimaryAsync(pair.Primary, ct);
        var problem = mirror.Problems.Concat(ofPrimary?.Problems ?? []).FirstOrDefault();
        var source = pair.Source.ClusterId;
        Finding lag = mirror.Links.FirstOrDefault(l => l.ClusterId == source) switch
        {
            { IsConnected: true, LagMs: { } ms } when problem is null => new(Lag, Verdict.Ok, $"{Lines.Span(ms)} behind {source}"),
            not { IsConnected: true } when pair.IsPrimaryDown || (pair.Primary is not null && ofPrimary is null) => new(
                Lag, Verdict.Note, $"nothing arrives from {source}, which is down.", "`baton promote --dry-run` shows what may be lost."),
            _ when isTokenRejected => new(Lag, Verdict.Note, "not checked while a token is rejected."),
            _ => new(Lag, Verdict.Wrong, problem ?? "unknown.", pair.Secondary.SeeStatus),
        };
        var unmirrored = UnmirroredTopics.Describe(pair.Secondary.View.Configuration.Topics, ofPrimary?.Excluded);
        Finding[] found = [lag, .. Finding.OfUnmirrored(unmirrored), .. SyncTopicsText.Findings(mirror, pair.Secondary.Id)];
        if (mirror.Witness is not { } witness)
        {
            return found;
        }

        // Both clusters report a secondary that is not listed. The primary knows why.
        if (witness.Record is not null && ofPrimary?.Witness is { IsProtected: false, Phase: not (null or WitnessPhase.Protected) } why)
        {
            return [.. found, WitnessText.Finding(why)];
        }

        return [.. found, WitnessText.Finding(witness), OfPrimarysWitness(pair, ofPrimary, isPrimaryServing: lag.Verdict == Verdict.Ok)];
    }

    private static string Lossless(DrilledPair pair) => "lossless"
        + (UnmirroredTopics.Describe(pair.Secondary.View.Configuration!.Topics) is null ? "" : " for the mirrored topics")
        + (pair.HasWitness || pair.Primary is not null ? "" : $", unless {pair.Secondary.Id} has missed a `baton rpo off`");

    private static Finding OfPrimarysWitness(DrilledPair pair, MirrorStatus? ofPrimary, bool isPrimaryServing)
    {
        var (primary, secondary) = (pair.Source.ClusterId, pair.Secondary.Id);
        var what = $"witness on {primary}";
        if (ofPrimary is not null)
        {
            return ofPrimary.Witness is { } witness
                ? WitnessText.Finding(witness) with { What = what }
                : new(what, Verdict.Wrong, $"{secondary} has a witness, and {primary} has none.", pair.Primary!.SeeStatus);
        }

        return isPrimaryServing && (pair.IsPrimaryDown || pair.Primary is not null)
            ? new(what, Verdict.Wrong, $"the nodes of {primary} run, but its control plane does not respond.",
                $"Without it, writes stop when {secondary} is lost. Run `baton doctor` on {primary}.")
            : new(what, Verdict.Note, $"not checked: {primary} is down, or not connected on this machine.");
    }

    // A control plane responds without its nodes, but not to this request.
    private static async Task<MirrorStatus?> ReadPrimaryAsync(DrilledCluster? primary, CancellationToken ct)
    {
        try
        {
            return primary is null ? null : await primary.Api.CallAsync(PairRoutes.ReadMirror, ct);
        }
        catch (NoAnswerException)
        {
            return null;
        }
    }
}
