namespace Baton.Deployment.Requests;

/// <summary>Repeats attempts until one deadline, which they share. A new role assignment takes up to ten minutes to apply.</summary>
/// <param name="time">The clock.</param>
/// <param name="timeout">The time from now to the deadline. The first attempt is made even after it.</param>
public sealed class Retries(TimeProvider time, TimeSpan timeout)
{
    private const int MaxBackoffSeconds = 16;

    private readonly long _start = time.GetTimestamp();

    /// <summary>Repeats an attempt, which returns null for success, or else what went wrong.</summary>
    /// <exception cref="DeploymentException">The deadline has passed: "Failed to ACTION: FAILURE".</exception>
    public async Task UntilAsync(string action, Func<Task<string?>> attemptAsync, CancellationToken cancellationToken)
    {
        for (var backoff = 1; await attemptAsync() is { } failure; backoff = Math.Min(backoff * 2, MaxBackoffSeconds))
        {
            if (time.GetElapsedTime(_start) >= timeout)
            {
                throw new DeploymentException($"Failed to {action}: {failure}");
            }

            await Task.Delay(TimeSpan.FromSeconds(backoff), time, cancellationToken);
        }
    }
}
