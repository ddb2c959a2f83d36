using Baton.DevHost.Clusters;

namespace Baton.DevHost.Commands;

/// <summary>How commands begin that the user is told to type: with the installed tool, or from a checkout.</summary>
internal static class Typed
{
    /// <summary>The operator's command.</summary>
    public static string Baton => BuiltApps.ToolFolder is null ? "dotnet run --project src/Cli --" : "baton";

    /// <summary>This program.</summary>
    public static string Local => BuiltApps.ToolFolder is null ? "dotnet run --project src/DevHost --" : "baton local";

    /// <summary>A path as this system's shell takes it: PowerShell on Windows, else a POSIX shell.</summary>
    public static string Path(string path) => Path(path, OperatingSystem.IsWindows());

    /// <summary>A path for PowerShell or for a POSIX shell.</summary>
    public static string Path(string path, bool forPowerShell)
    {
        if (path.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-' or '+' or ':' || (forPowerShell && c == '\\')))
        {
            return path;
        }

        // PowerShell takes typographic quotes as quotes too.
        var escaped = forPowerShell
            ? string.Concat(path.Select(c => new string(c, c is '\'' or (>= '\u2018' and <= '\u201B') ? 2 : 1)))
            : path.Replace("'", "'\\''", StringComparison.Ordinal);
        return $"'{escaped}'";
    }
}
