using System.CommandLine;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Commands;

/// <summary><c>--as-deployed</c>, and how it combines with <c>--storage-profile</c>.</summary>
internal static class ConditionsOption
{
    public static Option<bool> AsDeployed { get; } = new("--as-deployed")
    {
        Description = "Run as in Azure: with the templates' write budget, leader policy and TLS, "
            + "and the storage profile azure unless another is given.",
    };

    public static Conditions Of(ParseResult parsed)
    {
        var defaults = parsed.GetValue(AsDeployed) ? Conditions.Deployed : Conditions.Plain;
        return parsed.GetResult(UpCommand.Profile) is null ? defaults : defaults with { Storage = parsed.GetValue(UpCommand.Profile) };
    }
}
