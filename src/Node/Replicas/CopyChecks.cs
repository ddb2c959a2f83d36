using Baton.Storage.Replicas;

namespace Baton.Node.Replicas;

/// <summary>
/// How often the copies of this node look at their own files, and how many read them at once: however many there are, it costs no more
/// than fifty checks a second and one read.
/// </summary>
internal sealed class CopyChecks(TimeProvider time) : IDisposable
{
    private const double LooksPerSecond = 50;

    private readonly SemaphoreSlim _reading = new(1, 1);
    private int _watched;

    /// <summary>Looks until it is stopped, or something is wrong.</summary>
    /// <exception cref="ReplicaDamagedException">Records are missing or damaged.</exception>
    /// <exception cref="ReplicaFaultedException">The log must be opened again.</exception>
    public async Task WatchAsync(ReplicaLog log, CancellationToken ct)
    {
        var watched = Interlocked.Increment(ref _watched);
        try
        {
            while (true)
            {
                await Task.Delay(TimeSpan.FromSeconds(Math.Max(1, watched / LooksPerSecond)), time, ct);
                await log.CheckAsync(_reading, ct);
                watched = Volatile.Read(ref _watched);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _watched);
        }
    }

    public void Dispose() => _reading.Dispose();
}
