namespace Baton.Edge.Jobs;

/// <summary>A period in which a job runs or does not, such as one term as the metadata leader.</summary>
/// <param name="IsActive">Whether the job runs in it.</param>
/// <param name="Ended">
/// Completes when the period ends; null if it never does. The run is then cancelled, and its failures are forgotten: work that was
/// interrupted by a change of leader or role has not failed.
/// </param>
public readonly record struct JobScope(bool IsActive, Task? Ended)
{
    /// <summary>Active from the completion of <paramref name="begun"/> on.</summary>
    public static JobScope After(Task begun) => begun.IsCompleted ? new(IsActive: true, Ended: null) : new(IsActive: false, begun);
}
