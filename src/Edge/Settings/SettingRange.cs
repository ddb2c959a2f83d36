namespace Baton.Edge.Settings;

/// <summary>The range check of a numeric setting. Both bounds are inclusive.</summary>
public static class SettingRange
{
    /// <summary>Throws <see cref="InvalidOperationException"/> if the value is out of range.</summary>
    public static void Check(string section, string name, long value, long least, long most)
    {
        if (ProblemOf($"{section}:{name}", value, least, most) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    internal static string? ProblemOf(string setting, long value, long least, long most) =>
        value < least || value > most ? $"{setting} is {value}: give a number from {least} to {most}." : null;
}
