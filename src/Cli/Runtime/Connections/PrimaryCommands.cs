using System.CommandLine;
using System.CommandLine.Parsing;

namespace Baton.Cli.Runtime.Connections;

/// <summary>The commands that change what a pair's primary owns. All others read, or are about one cluster.</summary>
internal static class PrimaryCommands
{
    private static readonly Dictionary<string, Func<ParseResult, bool>> ByPath = new(StringComparer.Ordinal)
    {
        ["topics create"] = Always,
        ["topics alter"] = Always,
        ["topics delete"] = Always,
        ["topics produce"] = Always,
        ["topics restore"] = Always,
        ["groups reset"] = Always,
        ["groups alter"] = Always,
        ["groups delete"] = Always,
        ["groups delete-offsets"] = Always,
        ["transactions abort"] = Always,
        ["users add"] = Always,
        ["users remove"] = Always,
        ["users rotate"] = Always,
        ["users grant"] = Always,
        ["users revoke"] = Always,
        ["users quota"] = Always,
        ["import"] = Always,
        ["import cutover"] = Always,
        ["import abort"] = Always,
        ["import acls"] = Always,
        ["import quotas"] = Always,
        ["witness set"] = Always,
        ["witness remove"] = Always,
        ["attach"] = Always,
        ["detach"] = parsed => ClustersIn(parsed).Any(),
        ["switchover"] = parsed => ClustersIn(parsed).Any() || Given(parsed, "--cancel").Any(),
        ["rpo"] = parsed => Given(parsed, "bound").Any(),
    };

    /// <summary>Their paths, such as <c>topics create</c>.</summary>
    public static IEnumerable<string> Paths => ByPath.Keys;

    /// <summary>Whether the command line is such a change.</summary>
    public static bool Contains(ParseResult parsed) => ByPath.GetValueOrDefault(PathOf(parsed))?.Invoke(parsed) == true;

    /// <summary>The topics that it changes, or whose offsets it changes. An ACL is the primary's, whichever topic it names.</summary>
    public static IEnumerable<string> TopicsIn(ParseResult parsed) => PathOf(parsed).Split(' ')[0] is "topics" or "groups"
        ? Given(parsed, "topic", "--topic").SelectMany(result => result.Tokens).Select(token => token.Value.Split(':')[0])
        : [];

    /// <summary>The other cluster that it names, if any.</summary>
    public static IEnumerable<string> ClustersIn(ParseResult parsed) =>
        Given(parsed, "cluster", "cluster-id").SelectMany(result => result.Tokens).Select(token => token.Value);

    /// <summary>Whether it names a deleted topic by its id. Each cluster has ids of its own.</summary>
    public static bool HasTopicId(ParseResult parsed) => Given(parsed, "--id").Any();

    /// <summary>Whether it may be the undo or the repeat of a topic's deletion.</summary>
    public static bool DeletesOrRestores(ParseResult parsed) => PathOf(parsed) is "topics delete" or "topics restore";

    /// <summary>Whether it is about topics, groups or users, which both clusters of a pair have. An erasure visits both.</summary>
    public static bool UsesMirroredData(ParseResult parsed) =>
        PathOf(parsed).Split(' ') is ["topics" or "groups" or "transactions" or "users", ..] and not [_, "erase"];

    /// <summary>What was typed for the arguments and options of these names.</summary>
    public static IEnumerable<string> ValuesIn(ParseResult parsed, params string[] names) =>
        Given(parsed, names).SelectMany(result => result.Tokens).Select(token => token.Value);

    /// <summary>The command's path, such as <c>topics create</c>.</summary>
    public static string PathOf(ParseResult parsed) => HelpNotes.PathOf(parsed.CommandResult.Command)["baton ".Length..];

    private static bool Always(ParseResult _) => true;

    private static IEnumerable<SymbolResult> Given(ParseResult parsed, params string[] names) =>
        parsed.CommandResult.Children.Where(child => child switch
        {
            ArgumentResult { Tokens.Count: > 0 } argument => names.Contains(argument.Argument.Name, StringComparer.Ordinal),
            OptionResult { Implicit: false } option => names.Contains(option.Option.Name, StringComparer.Ordinal),
            _ => false,
        });
}
