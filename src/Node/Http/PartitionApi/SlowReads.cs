using System.Collections.Concurrent;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// Keeps a read running when its request stops waiting, and gives its result to the client's retry. So a read that takes longer than any
/// request still finishes, and the request's other partitions are served meanwhile. It is all in memory: a new leader reads again.
/// <code>
/// a read is   and a request with its key          it ends when
/// unknown     starts it, and waits until giveUp   it finishes in time; or it does not, and finds no room here
/// running     does not wait                       nobody has asked for it for 30 s
/// finished    takes its result or its failure     that happens, or the same 30 s pass
/// </code>
/// </summary>
internal sealed class SlowReads(IOptions<NodeSettings> node, TimeProvider time) : IDisposable
{
    /// <summary>What the results of a node's slow reads may take.</summary>
    public const int BudgetBytes = 256 * 1024 * 1024;

    /// <summary>Each counts at least this much, for its buffers.</summary>
    private const int LeastBytes = 1024 * 1024;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<object, Entry> _reads = new();
    private readonly Lock _gate = new();
    private long _bytes;

    /// <summary>
    /// How long a request waits for the reads that it starts. Gateways name a term, and ask again for what is missing. Other callers
    /// expect a complete response.
    /// </summary>
    public TimeSpan TimeoutFor(long term) => term > 0 ? TimeSpan.FromMilliseconds(node.Value.SlowReadMs) : Timeout.InfiniteTimeSpan;

    /// <summary>The read's result; or null, and a task that completes when asking again is worthwhile.</summary>
    /// <param name="key">Equal for a request and its retries.</param>
    /// <param name="bytes">The result's size.</param>
    /// <param name="readAsync">Reads. If it is given the result of an earlier request's read, it brings that up to date instead.</param>
    /// <param name="giveUp">Ends the wait, not the read.</param>
    public async ValueTask<(T? Result, Task? Pending)> RunAsync<T>(
        object key, int bytes, Func<T?, CancellationToken, Task<T>> readAsync, CancellationToken giveUp)
        where T : class
    {
        T? earlier = null;
        if (_reads.TryGetValue(key, out var entry))
        {
            if (!entry.Read.IsCompleted)
            {
                entry.Expiry.Change(Lifetime, Lifetime);
                return (null, entry.Read);
            }

            earlier = Remove(key, entry.Read) ? await (Task<T>)entry.Read : null;
        }

        // Not disposed: it has no timer, and the read may outlive this call.
        var stop = new CancellationTokenSource();
        var read = readAsync(earlier, stop.Token);
        await ((Task)read).WaitAsync(giveUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (read.IsCompleted)
        {
            return (await read, null);
        }

        if (!TryKeep(key, read, stop, Math.Max(bytes, LeastBytes)))
        {
            await stop.CancelAsync();
        }

        return (null, read);
    }

    /// <summary>Keeps a result that its request could not take, unless running reads may need the room.</summary>
    public void Keep<T>(object key, T result, int bytes)
    {
        if (Volatile.Read(ref _bytes) < BudgetBytes / 2)
        {
            TryKeep(key, Task.FromResult(result), new CancellationTokenSource(), bytes);
        }
    }

    public void Dispose()
    {
        foreach (var (key, entry) in _reads)
        {
            Remove(key, entry.Read);
        }
    }

    private bool TryKeep(object key, Task read, CancellationTokenSource stop, int bytes)
    {
        lock (_gate)
        {
            if (_bytes + bytes > BudgetBytes || _reads.ContainsKey(key))
            {
                return false;
            }

            _reads[key] = new Entry(read, stop, bytes, time.CreateTimer(_ => Remove(key, read), null, Lifetime, Lifetime));
            _bytes += bytes;
            return true;
        }
    }

    private bool Remove(object key, Task read)
    {
        Entry? entry;
        lock (_gate)
        {
            if (!_reads.TryGetValue(key, out entry) || entry.Read != read)
            {
                return false;
            }

            _reads.TryRemove(key, out _);
            _bytes -= entry.Bytes;
        }

        entry.Expiry.Dispose();
        entry.Stop.Cancel();
        return true;
    }

    private sealed record Entry(Task Read, CancellationTokenSource Stop, int Bytes, ITimer Expiry);
}
