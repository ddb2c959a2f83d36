using Baton.Cli.Clusters;
using Baton.Cli.Witness;

namespace Baton.Cli.Promotion;

/// <summary>What no rule can prevent after an override. Commands say it before they ask or act.</summary>
internal static class OverrideRisk
{
    /// <summary>For a promotion of mirrored topics.</summary>
    public static IEnumerable<string> OfPromotion(string id, string other, bool ignoresWitness)
    {
        if (ignoresWitness)
        {
            yield return $"Risk: until {id} reaches the witness or {other}, {other} may accept writes too, or promote itself.";
        }

        yield return $"Risk: if {other} was promoted again since {id} last heard from it, {other} may prevail when they meet. "
            + $"What {id} has acknowledged is then left for `baton salvage`. --above-epoch prevents that.";
    }

    /// <summary>For every other command that has <c>--ignore-witness</c>.</summary>
    public static async Task WarnAsync(Asked asked)
    {
        if (asked.Parsed.GetValue(WitnessCommand.Ignore))
        {
            await Machine.Error.WriteLineAsync(
                "Warning: if the witness cannot be written, it may still list the other cluster. That one can then promote itself as "
                + "lossless without the writes that follow, and both accept writes until they meet.");
        }
    }
}
