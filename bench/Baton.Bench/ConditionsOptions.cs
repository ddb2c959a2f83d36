using System.CommandLine;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Commands;

namespace Baton.Bench;

/// <summary>The options that choose the <see cref="Conditions"/>.</summary>
/// <param name="defaultPace">Tells the user which pace applies without the option.</param>
internal sealed class ConditionsOptions(string defaultPace)
{
    public Option<StorageProfile?> Profile { get; } = StorageProfileOption.Create();

    public Option<int?> Pace { get; } = DevHost.Commands.WholeNumber.Optional(
        "--pace", $"Wal:PaceMs of the nodes, 0 to 1000. Default: {defaultPace}.", least: 0, most: 1_000);

    public Option<bool> AsDeployed { get; } = new("--as-deployed")
    {
        Description = $"Uses TLS, and makes --storage-profile azure and --pace {LocalClusterOptions.DeployedPaceMs} the defaults.",
    };

    /// <summary>Gives a command all three options.</summary>
    public static ConditionsOptions AddTo(Command command, int defaultPace = 0)
    {
        var options = new ConditionsOptions($"{defaultPace}");
        command.Options.Add(options.Pace);
        command.Options.Add(options.Profile);
        command.Options.Add(options.AsDeployed);
        return options;
    }

    /// <summary>Gives a command only the choice of the storage profile.</summary>
    public static Option<StorageProfile?> AddProfile(Command command)
    {
        var profile = StorageProfileOption.Create();
        command.Options.Add(profile);
        return profile;
    }

    public Conditions Read(ParseResult parsed)
    {
        var defaults = parsed.GetValue(AsDeployed) ? Conditions.Deployed : Conditions.Plain;
        return defaults with
        {
            Storage = parsed.GetResult(Profile) is { Implicit: false } ? parsed.GetValue(Profile) : defaults.Storage,
            PaceMs = parsed.GetValue(Pace) ?? defaults.PaceMs,
        };
    }
}
