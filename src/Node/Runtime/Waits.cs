namespace Baton.Node.Runtime;

/// <summary>A bounded wait for one of several signals.</summary>
internal static class Waits
{
    /// <summary>Returns when one of <paramref name="signals"/> has completed, or after <paramref name="longest"/>.</summary>
    /// <remarks>The timer is one of the tasks, so that a signal which never comes does not keep a continuation for each wait.</remarks>
    public static async Task ForAnyAsync(Task[] signals, TimeSpan longest, TimeProvider time, CancellationToken ct)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAny([.. signals, Task.Delay(longest, time, over.Token)]);
        await over.CancelAsync();
        ct.ThrowIfCancellationRequested();
    }
}
