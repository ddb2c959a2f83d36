namespace Baton.Functions.Cluster.Operations;

/// <summary>Waits for an operation to finish by polling its head row, since the work may run in any instance.</summary>
internal sealed class OperationWait(OperationStore operations, TimeProvider time)
{
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPoll = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the head when the operation has finished or the wait has timed out.</summary>
    public async Task<OperationHead> WaitAsync(string id, TimeSpan wait, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var head = await operations.ReadHeadAsync(id, cancellationToken)
                ?? throw new InvalidOperationException($"There is no operation {id} to wait for.");
            var waited = time.GetElapsedTime(began);
            var left = wait - waited;
            if (!head.Running || left <= TimeSpan.Zero)
            {
                return head;
            }

            // Polling adds at most a quarter to the wait.
            var poll = TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 4, FirstPoll.Ticks, LongestPoll.Ticks));
            await Task.Delay(poll < left ? poll : left, time, cancellationToken);
        }
    }
}
