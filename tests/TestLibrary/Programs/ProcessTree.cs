using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Baton.TestLibrary.Programs;

/// <summary>What the operating system knows about processes that this one did not start itself.</summary>
internal static class ProcessTree
{
    /// <summary>Ids of a process's children, their children, and so on.</summary>
    public static IReadOnlyList<int> Descendants(int processId) => WithProcesses<IReadOnlyList<int>>(all =>
    {
        var found = all.Where(process => process.Id == processId).ToList();
        for (var next = 0; next < found.Count; next++)
        {
            found.AddRange(all.Where(process => IsParentOf(found[next], process)).Except(found).ToList());
        }

        return [.. found.Skip(1).Select(process => process.Id)];
    });

    /// <summary>A process that has ended, and that its parent has not waited for, is not alive.</summary>
    public static bool IsAlive(int processId) => OperatingSystem.IsWindows()
        ? WithProcesses(all => all.Any(process => process.Id == processId))
        : State(processId) is [not ('Z' or 'X'), ..];

    /// <summary>Whether SIGSTOP has stopped it.</summary>
    public static bool IsStopped(int processId) => State(processId) is ['T', ..];

    // .NET has no public way to a process's parent. Process.Kill(entireProcessTree) uses this one, on every system.
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool IsParentOf(Process parent, Process possibleChild);

    private static T WithProcesses<T>(Func<Process[], T> read)
    {
        var all = Process.GetProcesses();
        try
        {
            return read(all);
        }
        finally
        {
            Array.ForEach(all, process => process.Dispose());
        }
    }

    private static string State(int processId) =>
        Process.RunAndCaptureText("ps", ["-o", "stat=", "-p", $"{processId}"]).StandardOutput.Trim();
}
