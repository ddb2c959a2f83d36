using System.Globalization;

namespace Baton.DevHost.Processes;

/// <summary>
/// Processes that are stopped together by SIGSTOP, until this is disposed. A stopped process cannot notice that its parent is gone. So a
/// shell sends both signals, and sends SIGCONT when its standard input ends, however this process ends.
/// </summary>
internal sealed class FrozenProcesses : IAsyncDisposable
{
    // Ctrl-C and a closed terminal signal the whole process group, and the shell must outlive that.
    private const string Script = """
        trap '' HUP INT PIPE QUIT TERM
        kill -s STOP "$@" && echo frozen && read -r _
        kill -s CONT "$@"
        """;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private FrozenProcesses(ChildProcess shell) => Shell = shell;

    /// <summary>Windows has no such signals.</summary>
    public static bool IsSupported => !OperatingSystem.IsWindows();

    /// <summary>The shell that holds them.</summary>
    public ChildProcess Shell { get; }

    /// <summary>Freezes all of them, or none.</summary>
    /// <exception cref="InvalidOperationException">One of them has ended.</exception>
    public static async Task<FrozenProcesses> FreezeAsync(IEnumerable<int> processIds, CancellationToken cancellationToken)
    {
        string[] arguments = ["-c", Script, "sh", .. processIds.Select(id => id.ToString(CultureInfo.InvariantCulture))];
        var shell = ChildProcess.Start(new ChildProcessStart("The shell that sends SIGSTOP", "sh", arguments));
        try
        {
            await shell.WaitForLineAsync(line => line == "frozen", StartTimeout, cancellationToken);
            return new FrozenProcesses(shell);
        }
        catch
        {
            await shell.DisposeAsync();
            throw;
        }
    }

    /// <summary>SIGCONT to all of them.</summary>
    public ValueTask DisposeAsync() => Shell.DisposeAsync();
}
