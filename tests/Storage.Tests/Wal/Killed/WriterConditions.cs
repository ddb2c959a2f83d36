namespace Baton.KilledWriters;

/// <summary>Waits for what another process does.</summary>
internal static class WriterConditions
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

#pragma warning disable RS0030 // The writers are real processes, and the benchmarks have no TestMachine.
    public static TimeProvider Time => TimeProvider.System;
#pragma warning restore RS0030

    /// <summary>Asks until <paramref name="condition"/> holds.</summary>
    /// <exception cref="TimeoutException">It never did.</exception>
    public static async Task UntilAsync(Func<bool> condition, string what)
    {
        var began = Time.GetTimestamp();
        while (!condition())
        {
            if (Time.GetElapsedTime(began) > Patience)
            {
                throw new TimeoutException($"Waited {Patience.TotalSeconds:0} s for {what}.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(1), Time);
        }
    }
}
