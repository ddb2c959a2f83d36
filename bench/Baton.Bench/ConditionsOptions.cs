using System.CommandLine;
using Baton.Core.Cluster.Balancing;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Commands;

namespace Baton.Bench;

/// <summary>The options that choose the <see cref="Conditions"/>.</summary>
/// <param name="whenPaced">Tells the user when the deployed pace and leader policy apply without their options.</param>
internal sealed class ConditionsOptions(string whenPaced)
{
    public Option<StorageProfile?> Profile { get; } = StorageProfileOption.Create();

    public Option<int?> Pace { get; } = YieldsTo("Wal__PaceMs", DevHost.Commands.WholeNumber.Optional(
        "--pace",
        $"Wal:PaceMs of the nodes, 0 to 1000. Default: unset, and {Conditions.Deployed.DescribePace()} {whenPaced}.",
        least: 0,
        most: 1_000));

    public Option<LeaderPolicy?> Policy { get; } = YieldsTo("Placement__LeaderPolicy", new Option<LeaderPolicy?>("--leader-policy")
    {
        Description = $"Placement:LeaderPolicy. Default: {Conditions.Deployed.LeaderPolicy} {whenPaced}.",
    });

    public Option<bool> BlobJournal { get; } = YieldsTo("Wal__LowLatency", new Option<bool>("--blob-journal")
    {
        Description = "Keeps the journals in blobs at any load, also with --as-deployed.",
    });

    public Option<bool> AsDeployed { get; } = new("--as-deployed")
    {
        Description = "Uses TLS, and makes --storage-profile azure and the templates' journal and leader policy the defaults.",
    };

    /// <summary>Gives a command all the options. One that <paramref name="isPaced"/> uses <see cref="Conditions.Paced"/>.</summary>
    public static ConditionsOptions AddTo(Command command, bool isPaced = false)
    {
        var options = new ConditionsOptions(isPaced ? "as in the templates" : "with --as-deployed");
        command.Options.Add(options.Pace);
        command.Options.Add(options.Policy);
        command.Options.Add(options.Profile);
        command.Options.Add(options.BlobJournal);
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
            UsesTableJournal = defaults.UsesTableJournal && !parsed.GetValue(BlobJournal),
            LeaderPolicy = parsed.GetValue(Policy) ?? defaults.LeaderPolicy,
        };
    }

    // A local cluster prefers the environment, so the result would be printed under the wrong conditions.
    private static Option<T> YieldsTo<T>(string variable, Option<T> option)
    {
        option.Validators.Add(given =>
        {
            if (!given.Implicit && !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable)))
            {
                given.AddError($"{option.Name} has no effect while {variable} is set: leave one of them out.");
            }
        });
        return option;
    }
}
