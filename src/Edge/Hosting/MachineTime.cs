namespace Baton.Edge.Hosting;

/// <summary>The machine's own clock, from which a program derives all its others. A test replaces this one registration.</summary>
public static class MachineTime
{
    /// <summary>The service key of its <see cref="TimeProvider"/>.</summary>
    public const string Key = "machine";
}
