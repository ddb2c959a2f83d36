using System.Runtime.InteropServices;

namespace Baton.Edge.Listeners;

/// <summary>How many files and sockets the process may have open now. An operator can change that while it runs.</summary>
public delegate long FileDescriptorLimit();

/// <summary>The operating system's <see cref="FileDescriptorLimit"/>.</summary>
public static class FileDescriptors
{
    /// <summary>The soft <c>RLIMIT_NOFILE</c>; <see cref="long.MaxValue"/> where there is none. Reading it needs no descriptor.</summary>
    public static long ReadLimit()
    {
        const int OnLinux = 7, OnMacOS = 8;
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
        {
            return long.MaxValue;
        }

        var softAndHard = new nuint[2];
        var hasFailed = GetResourceLimit(OperatingSystem.IsLinux() ? OnLinux : OnMacOS, softAndHard) != 0;
        return hasFailed ? long.MaxValue : long.CreateSaturating(softAndHard[0]);
    }

    // LibraryImport would need unsafe code in the whole project.
    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetResourceLimit(int resource, [Out] nuint[] limits);
}
