using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Restore;

/// <summary>Prints the plan of a restore or an undo. Neither <c>--yes</c> nor <c>--json</c> hides a warning.</summary>
internal static class RestorePlanText
{
    /// <summary>What changes in one topic beside its records.</summary>
    public static void Describe(Asked asked, RestorePreview topic, bool withoutGroups, bool namesTopic)
    {
        var prefix = namesTopic ? $"{topic.Topic}: " : "";
        foreach (var config in topic.Configs)
        {
            asked.Say($"{prefix}Config {config.Name} returns to {config.Then ?? "the default"}. It is {config.Now ?? "the default"} now.");
        }

        var groups = topic.Groups.Count == 0
            ? "No group had offsets in this topic then."
            : $"Group offsets return for {InWords.Few(topic.Groups)}.";
        asked.Say(prefix + (withoutGroups ? "The copy gets no group offsets. --with-groups gives it those of that time." : groups));
    }

    /// <summary>The end of a dry run.</summary>
    public static void EndDryRun(Asked asked, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
        {
            asked.Say(warning);
        }

        asked.Say("Nothing was changed.");
    }

    /// <summary>Writes the warnings and the losses to standard error, and asks if there are losses. Returns whether to go on.</summary>
    /// <param name="asked">The command.</param>
    /// <param name="warnings">The plan's.</param>
    /// <param name="losses">A sentence for each topic that is deleted.</param>
    /// <param name="name">What has to be typed.</param>
    /// <param name="ct">Ends the wait.</param>
    public static async Task<bool> ConfirmAsync(
        Asked asked, IEnumerable<string> warnings, IReadOnlyList<string> losses, string name, CancellationToken ct)
    {
        asked.Output.Flush();
        foreach (var line in warnings.Concat(losses))
        {
            await ExitCode.SayAsync(Printable.Plain(line));
        }

        return losses.Count == 0 || await Confirmation.AskAsync(asked, name, "This can be undone only for a time.", ct);
    }

    /// <summary>All warnings of a plan.</summary>
    public static List<string> WarningsOf(RestorePreview plan) => [.. plan.All().SelectMany(topic => topic.Warnings)];
}
