using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Baton.DevHost.Processes;

/// <summary>Tells a pipe on a standard stream from a file and the null device, which .NET calls redirected too.</summary>
public static class StandardPipes
{
    // From winbase.h: STD_INPUT_HANDLE, STD_OUTPUT_HANDLE and FILE_TYPE_PIPE.
    private const int WindowsInput = -10, WindowsOutput = -11, WindowsPipe = 3;

    /// <summary>Whether standard input is a pipe or a socket.</summary>
    public static bool IsInputPiped => Console.IsInputRedirected && IsPipe(OperatingSystem.IsWindows() ? GetStdHandle(WindowsInput) : 0);

    /// <summary>Standard output if it is piped, else null. Unlike the console's stream, it fails when its reader is gone.</summary>
    public static FileStream? OpenPipedOutput()
    {
        var handle = OperatingSystem.IsWindows() ? GetStdHandle(WindowsOutput) : 1;
        return Console.IsOutputRedirected && IsPipe(handle) ? Open(handle, FileAccess.Write) : null;
    }

    private static bool IsPipe(nint handle)
    {
        if (OperatingSystem.IsWindows())
        {
            // NUL cannot seek either.
            return GetFileType(handle) == WindowsPipe;
        }

        using var stream = Open(handle, FileAccess.Read);
        return !stream.CanSeek;
    }

    private static FileStream Open(nint handle, FileAccess access) =>
        new(new SafeFileHandle(handle, ownsHandle: false), access, bufferSize: 0);

    // LibraryImport would need unsafe code in the whole project.
    [DllImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetFileType(nint handle);
}
