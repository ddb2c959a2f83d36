namespace Baton;

/// <summary>The switch of the planted faults. Only the runner's copy of the source compiles it.</summary>
public static class Planted
{
    private static readonly string? Fault = Environment.GetEnvironmentVariable("PLANTED_FAULT");

    private static int _isReached;

    /// <summary>Whether this fault is on. If so, a file tells the runner that it was reached.</summary>
    public static bool Is(string name)
    {
        if (name != Fault)
        {
            return false;
        }

        if (Interlocked.Exchange(ref _isReached, 1) == 0 && Environment.GetEnvironmentVariable("PLANTED_REACHED") is { } path)
        {
            File.Open(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }

        return true;
    }
}
