namespace Baton.Core.Cluster.Hooks;

/// <summary>How often a webhook is tried, and when: within a day.</summary>
public static class HookTries
{
    // From the beginning of one try to the next. The first is longer than a try may take. Behind the last try there is none: only one that
    // was cut off is looked for then.
    private static readonly TimeSpan[] Pauses =
    [
        TimeSpan.FromSeconds(15),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(3),
        TimeSpan.FromMinutes(5),
        TimeSpan.FromMinutes(10),
        TimeSpan.FromMinutes(30),
        TimeSpan.FromHours(1),
        TimeSpan.FromHours(2),
        TimeSpan.FromHours(4),
        TimeSpan.FromHours(6),
        TimeSpan.FromHours(10),
        TimeSpan.FromMinutes(1),
    ];

    /// <summary>How many there are.</summary>
    public static int Most => Pauses.Length;

    /// <summary>After how many that failed operators are told: less than five minutes.</summary>
    public static int BeforeWarning => 4;

    /// <summary>The time from the beginning of a try to the next.</summary>
    /// <param name="tries">How many there were, 1 or more.</param>
    public static TimeSpan PauseAfter(int tries) => Pauses[tries - 1];
}
