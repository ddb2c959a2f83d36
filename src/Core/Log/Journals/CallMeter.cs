namespace Baton.Core.Log.Journals;

/// <summary>A token bucket that holds one second of <see cref="JournalBudget.CallsPerSecond"/>.</summary>
/// <param name="Balance">Work starts while it is positive, and may leave a debt.</param>
public readonly record struct CallMeter(double Balance)
{
    /// <summary>The meter when time has passed.</summary>
    public CallMeter After(TimeSpan elapsed) =>
        new(Math.Min(JournalBudget.CallsPerSecond, Balance + (elapsed.TotalSeconds * JournalBudget.CallsPerSecond)));

    /// <summary>The meter when work has started.</summary>
    public CallMeter Charged(double calls) => new(Balance - calls);
}
