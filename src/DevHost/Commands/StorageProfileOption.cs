using System.CommandLine;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Chaos;

namespace Baton.DevHost.Commands;

/// <summary><c>--storage-profile</c>, of DevHost's commands and of the benchmarks.</summary>
public static class StorageProfileOption
{
    private const string Name = "--storage-profile";

    /// <summary>The option. Its value is null for plain Azurite.</summary>
    public static Option<StorageProfile?> Create() => new(Name)
    {
        Description = "'azure' adds Azure's latencies, a rare lost response and the 4 MiB block limit to the local storage.",
        Recursive = true,
        HelpName = "azure|none",
        CustomParser = given =>
        {
            var name = given.Tokens.Single().Value;
            if (name.Equals(StorageProfile.Azure.Name, StringComparison.OrdinalIgnoreCase))
            {
                return StorageProfile.Azure;
            }

            if (!name.Equals("none", StringComparison.OrdinalIgnoreCase))
            {
                given.AddError(SettingText.Line(Name, name, "give azure or none."));
            }

            return null;
        },
    };
}
