using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;

namespace Baton.Cli.Promotion.Witness;

/// <summary>How commands describe a witness.</summary>
internal static class WitnessText
{
    /// <summary>For a pair whose primary goes on alone.</summary>
    public const string Suspended =
        "RPO 0 is suspended: the primary acknowledges writes alone. It resumes automatically when the secondary has caught up.";

    /// <summary>For a pair with a witness and without RPO 0.</summary>
    public const string Dormant = "The pair is unprotected: without RPO 0 there is no automatic promotion. `baton rpo 0` restores it.";

    /// <summary>Whether the configuration has RPO 0, and the primary does not wait for its secondary.</summary>
    public static bool IsSuspended(MirrorStatus mirror) =>
        mirror is { Witness.Phase: WitnessPhase.Alone } or { MaxLagMs: 0, Sync: SyncPhase.Unlisted };

    /// <summary>The witness in one line, without its problem.</summary>
    public static string Summary(WitnessStatus witness) =>
        $"{witness.Uri}, delay {Lines.Span(witness.DelayMs)}, {(witness.IsProtected ? "protected" : "unprotected")}";

    /// <summary>Why the pair is unprotected, and what to do.</summary>
    public static string Problem(WitnessStatus witness) => witness.Problem ?? "The pair is unprotected.";

    /// <summary>The witness as a check.</summary>
    public static Finding Finding(WitnessStatus witness) => witness.IsProtected
        ? new("witness", Verdict.Ok, Summary(witness))
        : new("witness", Verdict.Wrong, $"{witness.Uri}.", Problem(witness));
}
