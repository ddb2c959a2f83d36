namespace Baton.Functions.Monitoring;

/// <summary>One unit of a <see cref="RetentionSweep"/>'s work. It is safe to interrupt, to repeat, and to run twice at once.</summary>
/// <param name="What">What it deletes, for the log.</param>
/// <param name="RunAsync">Deletes it.</param>
internal sealed record Deletion(string What, Func<Task> RunAsync);
