using System.Collections.Concurrent;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Pairs.Verify;

/// <summary>What the steps of one comparison share: the two clusters, the time to catch up, parallelism and progress.</summary>
/// <param name="a">One cluster.</param>
/// <param name="b">The other.</param>
/// <param name="wait">How long each step reads again what differs.</param>
/// <param name="say">Prints a line of progress.</param>
internal sealed class VerifyRun(VerifiedCluster a, VerifiedCluster b, TimeSpan wait, Action<string> say)
{
    /// <summary>Requests in flight to each cluster. A checksum has a node read up to 8 MiB from its storage.</summary>
    private const int Parallelism = 8;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(5);

    private readonly Lock _saying = new();
    private long _saidAt = Machine.Time.GetTimestamp();

    public VerifiedCluster A => a;

    public VerifiedCluster B => b;

    /// <summary>Records that were appended earlier need not be compared; null compares all.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The topics that the operator has named; null compares all.</summary>
    public TopicFilter? Topics { get; init; }

    /// <summary>Awaits the same read of both clusters.</summary>
    public static async Task<(T A, T B)> BothAsync<T>(Task<T> ofA, Task<T> ofB)
    {
        var both = await Task.WhenAll(ofA, ofB);
        return (both[0], both[1]);
    }

    /// <summary>Runs <paramref name="step"/> for all items, some at a time. The first failure ends it.</summary>
    public static Task EachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> step, CancellationToken ct) =>
        Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = ct }, step);

    /// <summary>Reads all items, and then again those that do not agree, until the time to catch up is over.</summary>
    /// <param name="what">What is read, for the progress.</param>
    /// <param name="items">The items.</param>
    /// <param name="agrees">Reads one on both clusters.</param>
    /// <param name="ct">Gives up.</param>
    public async Task SettleAsync<T>(
        string what, IReadOnlyCollection<T> items, Func<T, CancellationToken, Task<bool>> agrees, CancellationToken ct)
    {
        var left = await ReadAsync(items);
        var began = Machine.Time.GetTimestamp();
        for (var isLast = wait == TimeSpan.Zero; left.Count > 0 && !isLast;)
        {
            await Task.Delay(Backoff, Machine.Time, ct);
            isLast = Machine.Time.GetElapsedTime(began) >= wait;
            left = await ReadAsync(left);
        }

        async Task<IReadOnlyCollection<T>> ReadAsync(IReadOnlyCollection<T> open)
        {
            var (differing, done) = (new ConcurrentBag<T>(), items.Count - open.Count);
            await EachAsync(
                open,
                async (item, token) =>
                {
                    if (await agrees(item, token))
                    {
                        Interlocked.Increment(ref done);
                    }
                    else
                    {
                        differing.Add(item);
                    }

                    Progress($"Comparing {what}: {done} of {items.Count} agree so far.");
                },
                ct);
            return differing;
        }
    }

    /// <summary>Prints the line unless another was printed in the last seconds. A short run prints none.</summary>
    public void Progress(string line)
    {
        lock (_saying)
        {
            if (Machine.Time.GetElapsedTime(_saidAt) >= ProgressEvery)
            {
                _saidAt = Machine.Time.GetTimestamp();
                say(line);
            }
        }
    }

    /// <summary>A value of each cluster, for people.</summary>
    public string Values(object ofA, object ofB) => FormattableString.Invariant($"{ofA} on {a.Name}, {ofB} on {b.Name}");
}
