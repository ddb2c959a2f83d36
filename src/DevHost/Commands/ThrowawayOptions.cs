using System.CommandLine;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Commands;

/// <summary>The options that only <c>--throwaway</c> takes.</summary>
internal sealed record ThrowawayOptions(bool HasControl, bool IsPair, bool IsRpoZero)
{
    private static readonly Option<bool> Control = new("--control")
    {
        Description = "With --throwaway: serve HTTP routes by which a test kills leaders. The JSON has their address.",
    };

    private static readonly Option<bool> Pair = new("--pair")
    {
        Description = "With --throwaway: add a secondary, and routes to cut the link, kill the primary and promote. Implies --control.",
    };

    private static readonly Option<bool> RpoZero = new("--rpo-zero")
    {
        Description = "With --pair: acknowledge a write only when both clusters have it.",
    };

    public static IReadOnlyList<Option<bool>> All { get; } = [Control, Pair, RpoZero];

    /// <exception cref="WrongOptionException">They do not go together.</exception>
    public static ThrowawayOptions Of(ParseResult parsed, bool isThrowaway, Conditions conditions)
    {
        if (!isThrowaway && All.FirstOrDefault(option => parsed.GetValue(option)) is { } given)
        {
            throw new WrongOptionException(given.Name, "true", "only a throwaway cluster has this option. Add --throwaway.");
        }

        var isPair = parsed.GetValue(Pair);
        if (parsed.GetValue(RpoZero) && !isPair)
        {
            throw new WrongOptionException(RpoZero.Name, "true", $"RPO 0 needs a secondary. Add {Pair.Name}.");
        }

        if (isPair && conditions.UsesTls)
        {
            throw new WrongOptionException(Pair.Name, "true", "a throwaway pair cannot use TLS. Give --tls false.");
        }

        return new ThrowawayOptions(isPair || parsed.GetValue(Control), isPair, parsed.GetValue(RpoZero));
    }
}
