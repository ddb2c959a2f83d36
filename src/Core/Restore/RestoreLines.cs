using System.Security.Cryptography;
using System.Text;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>The commands that Baton prints about a restore. Each names the whole request, or the restore's id.</summary>
public static class RestoreLines
{
    /// <summary>Lists the restores.</summary>
    public const string List = "baton topics restore --list";

    /// <summary>The warning before topics are replaced.</summary>
    public const string StopApplication =
        "If an application has local state, first stop it and delete that state. Open transactions on a replaced topic are aborted.";

    private const string IdPrefix = "restore-";

    /// <summary>The command that makes this request. Without a time, it restores a deleted topic.</summary>
    public static string Of(RestoreRequest request)
    {
        if (request.Undoes is { } id)
        {
            return UndoCommands.UndoRestore(id);
        }

        List<string> options = request.At is { } at ? [$"--at {InWords.ExactTime(at)}"] : [];
        if (request.NewName is { } name)
        {
            options.Add(CommandLines.Option("--as", name));
            options.AddRange(request.WithoutGroups || request.At is null ? [] : ["--with-groups"]);
        }

        options.AddRange(request.Groups.Select(group => CommandLines.Option("--group", group)));
        options.AddRange(request.Replaces ? ["--replace"] : []);

        // Valid topic names need no quotes, but one may look like an option.
        string[] words = request.Topics.Any(topic => topic.StartsWith('-'))
            ? [.. options, "--", .. request.Topics]
            : [.. request.Topics, .. options];
        return $"baton topics restore {string.Join(' ', words)}";
    }

    /// <summary>The command that cancels a restore.</summary>
    public static string Cancel(string id) => $"baton topics restore --cancel {id}";

    /// <summary>The command that follows a restore.</summary>
    public static string Follow(string id) => $"baton topics restore --follow {id}";

    /// <summary>The id of the restore that <paramref name="text"/> identifies.</summary>
    public static string IdOf(string text) => IdPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);

    /// <summary>Whether an operation's id is that of a restore.</summary>
    public static bool IsId(string id) => id.StartsWith(IdPrefix, StringComparison.Ordinal);
}
