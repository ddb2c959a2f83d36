using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Baton.DevHost.Processes;

/// <summary>The program that started this one. It may not hold a <see cref="Lifeline"/>.</summary>
internal static class ParentProcess
{
    // PROCESS_BASIC_INFORMATION is six words, of which the last is the parent's id.
    private const int BasicInformation = 0, BasicInformationWords = 6;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A token that is cancelled when the parent closes the pipe on standard input. Other input is not read: a shell gives a background
    /// job the null device, which ends at once, or the terminal, which suspends a job that reads it.
    /// </summary>
    public static CancellationToken WatchPipe() => StandardPipes.IsInputPiped ? Lifeline.ParentGone() : CancellationToken.None;

    /// <summary>Cancels <paramref name="stop"/> when the parent has ended. Watches until it is cancelled.</summary>
    public static async Task CancelAtExitAsync(CancellationTokenSource stop)
    {
        if (OperatingSystem.IsWindows())
        {
            using var parent = OpenOnWindows();
            var exit = parent?.WaitForExitAsync(stop.Token) ?? Task.Delay(Timeout.InfiniteTimeSpan, stop.Token);
            await exit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else
        {
            // Unix gives an orphan another parent.
            var parent = GetParentId();
            while (!stop.IsCancellationRequested && GetParentId() == parent)
            {
                await Task.Delay(PollInterval, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await stop.CancelAsync();
    }

    /// <returns>Null if the parent had ended before this call, which Unix does not tell either, or if it has more rights.</returns>
    private static Process? OpenOnWindows()
    {
        using var self = Process.GetCurrentProcess();
        var information = new nint[BasicInformationWords];
        if (NtQueryInformationProcess(self.Handle, BasicInformation, information, BasicInformationWords * nint.Size, out _) != 0)
        {
            return null;
        }

        Process? parent = null;
        try
        {
            // An open handle keeps the id from being reused. A process that is younger than this one has reused it already.
            parent = Process.GetProcessById((int)information[^1]);
            if (!parent.SafeHandle.IsInvalid && parent.StartTime.ToUniversalTime() <= self.StartTime.ToUniversalTime())
            {
                return parent;
            }
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // Then only the pipe ends this process.
        }

        parent?.Dispose();
        return null;
    }

    // LibraryImport would need unsafe code in the whole project.
    [DllImport("libc", EntryPoint = "getppid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetParentId();

    [DllImport("ntdll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int NtQueryInformationProcess(nint process, int kind, [Out] nint[] information, int bytes, out int written);
}
