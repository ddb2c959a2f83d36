using System.CommandLine;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Metadata;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>groups alter</c>. The coordinator validates the configs.</summary>
internal static class AlterCommand
{
    private static readonly Argument<string> Group = new("group") { Description = "The group. It need not exist yet." };

    private static readonly Option<string[]> Set = new("--config")
    {
        Description = $"Sets {GroupConfig.SessionTimeout} or {GroupConfig.HeartbeatInterval}, in milliseconds. May be repeated.",
        HelpName = "key=value",
    };

    public static Command Create() =>
        ClusterCommand.Create("alter", "Change a group's configs.", AlterAsync, Group, Set, ConfigChanges.Delete, ClusterCommand.Reason);

    private static async Task<int> AlterAsync(Asked asked, CancellationToken ct)
    {
        var name = asked.Parsed.GetRequiredValue(Group);
        var changes = ConfigChanges.Of(asked.Parsed.GetValue(Set), asked.Parsed.GetValue(ConfigChanges.Delete));
        if (changes.Count == 0)
        {
            throw new CannotLookException("There is nothing to change.", "Give --config KEY=VALUE or --delete-config KEY.");
        }

        await MetadataClient.WriteAsync(asked.Cluster, [new UpdateGroupConfig(name, changes)], ct);
        asked.Print(new { Group = name, Config = changes }, () => asked.Say($"Changed group {name}."));
        return ExitCode.Clean;
    }
}
