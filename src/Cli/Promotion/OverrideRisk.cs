using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Promotion;

/// <summary>What no rule can prevent after an override. Commands say it before they ask or act.</summary>
internal static class OverrideRisk
{
    /// <summary>For a promotion of mirrored topics with <c>--ignore-witness</c>.</summary>
    public static string OfIgnoredWitness(string id, string other) =>
        $"Risk: until {id} reaches the witness or {other}, {other} may accept writes too, or promote itself.";

    /// <summary>For a former primary's promotion. A secondary can have missed only a take-back, which printed the flag to use.</summary>
    public static string OfTakeBack(string id, string other) =>
        $"Risk: if {other} was promoted again since {id} last heard from it, {other} may prevail when they meet. "
        + $"If a promotion of {other} has printed an --above-epoch, add that.";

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
