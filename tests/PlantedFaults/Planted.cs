using System.Runtime.CompilerServices;

namespace Baton;

/// <summary>The switch of the planted faults. Only the runner's copy of the source compiles it.</summary>
/// <remarks>It uses files, since a process that a test starts need not inherit the runner's environment.</remarks>
public static class Planted
{
    private static readonly string Fault = File.ReadAllText(InCopy("fault.name"));

    private static int _isReached;

    /// <summary>Whether this fault is on. If so, a file tells the runner that it was reached.</summary>
    public static bool Is(string name)
    {
        if (name != Fault)
        {
            return false;
        }

        if (Interlocked.Exchange(ref _isReached, 1) == 0)
        {
            File.Open(InCopy("fault.reached"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }

        return true;
    }

    private static string InCopy(string name, [CallerFilePath] string source = "") =>
        Path.Combine(Path.GetDirectoryName(source)!, "..", "..", name);
}
