using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;
using Baton.Core.Runtime.Text;
using static Baton.Core.Runtime.Text.CommandLines;

namespace Baton.Core.Restore;

/// <summary>The commands of <c>baton</c> that undo changes.</summary>
public static class UndoCommands
{
    internal const string Window = "file.delete.delay.ms", Deadline = "max.compaction.lag.ms";

    /// <summary>The option that sets a config, or removes it if <paramref name="value"/> is null.</summary>
    public static string Config(string key, string? value) =>
        value is null ? Option("--delete-config", key) : Option("--config", $"{key}={value}");

    /// <summary>Adds an option to a line of <see cref="CommandLines.Of"/>.</summary>
    public static string With(string line, string option)
    {
        ArgumentNullException.ThrowIfNull(line);
        return line.Contains(" -- ", StringComparison.Ordinal) && line.Split(' ', 4) is [var program, var noun, var verb, var rest]
            ? $"{program} {noun} {verb} {option} {rest}"
            : $"{line} {option}";
    }

    /// <summary>The last millisecond before a change that was made at <paramref name="at"/>.</summary>
    public static string TimeBefore(DateTimeOffset at) => InWords.ExactTime(at.AddMilliseconds(-1));

    /// <summary>Restores a topic under a new name. Replacing it would remove the records that were written since.</summary>
    /// <remarks>The new name has no part of the old one, so no subscription or ACL by pattern takes the copy for the original.</remarks>
    public static string RestoreBefore(string topic, DateTimeOffset at)
    {
        var mark = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(topic)), 0, 4);
        var copy = string.Create(CultureInfo.InvariantCulture, $"before-{at.UtcDateTime:HHmmss.fff}-{mark}");
        return Of("topics restore", topic, Option("--at", TimeBefore(at)), Option("--as", copy));
    }

    /// <summary>Takes back all that the restore with this id has done.</summary>
    public static string UndoRestore(string id) => $"baton topics restore --undo {id}";

    /// <summary>Whether one of an entry's lines must wait for an earlier one, a restore whose records its configs may erase.</summary>
    public static bool FollowsRestore(string line, IEnumerable<string> lines) =>
        line.StartsWith("baton topics alter ", StringComparison.Ordinal)
        && Array.Exists([Window, Deadline], key => line.Contains($"-config {key}", StringComparison.Ordinal))
        && lines.TakeWhile(other => other != line).Any(other => other.StartsWith("baton topics restore ", StringComparison.Ordinal));

    /// <summary>An entry's lines, with those last that must <see cref="FollowsRestore"/>.</summary>
    public static IEnumerable<string> InSafeOrder(IReadOnlyList<string> lines) => lines.OrderBy(line => FollowsRestore(line, lines));

    /// <summary>Sets or removes a quota.</summary>
    internal static string Set(Quota quota)
    {
        string[] client = quota.ClientId is not { } id ? [] : [id is Quota.Default ? "--default-client-id" : Option("--client-id", id)];
        var rate = quota.BytesPerSecond?.ToString(CultureInfo.InvariantCulture) ?? "off";
        var options = string.Join(' ', [.. client, Option(quota.Key == Quota.Produce ? "--produce" : "--consume", rate)]);
        return quota.User switch
        {
            null => $"baton users quota {options}",
            Quota.Default => $"baton users quota --default-user {options}",
            var user => Of("users quota", user, options),
        };
    }
}
