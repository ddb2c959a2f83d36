using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Baton.DevHost.Processes;

/// <summary>The program that started this one. It may not hold a <see cref="Lifeline"/>.</summary>
internal static class ParentProcess
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A token that is cancelled when the parent closes the pipe on standard input. Other input is not read: a shell gives a background
    /// job <c>/dev/null</c>, which ends at once, or the terminal, which suspends a job that reads it.
    /// </summary>
    public static CancellationToken WatchPipe() =>
        Console.IsInputRedirected && (OperatingSystem.IsWindows() || !IsInputSeekable()) ? Lifeline.ParentGone() : CancellationToken.None;

    /// <summary>Cancels <paramref name="stop"/> when the parent has ended. Watches until it is cancelled.</summary>
    /// <remarks>Unix gives an orphan another parent. Windows does not, so there only the pipe tells.</remarks>
    public static async Task CancelAtExitAsync(CancellationTokenSource stop)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var parent = GetParentId();
        while (!stop.IsCancellationRequested && GetParentId() == parent)
        {
            await Task.Delay(PollInterval, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await stop.CancelAsync();
    }

    private static bool IsInputSeekable()
    {
        using var input = new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read);
        return input.CanSeek;
    }

    // LibraryImport would need unsafe code in the whole project.
    [DllImport("libc", EntryPoint = "getppid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetParentId();
}
