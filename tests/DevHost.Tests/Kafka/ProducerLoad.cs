using System.Collections.Concurrent;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>
/// Producers that write without end to two topics of one partition. Each has concurrent loops that wait for the outcome of a send before
/// the next: one sends to both topics at once, and one to each. No application sends a failed message again.
/// </summary>
internal sealed class ProducerLoad : IAsyncDisposable
{
    public const string Healthy = "healthy";
    public const string Sick = "sick";

    /// <summary>A load, and not a measurement.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    private readonly List<IReportingProducer> _producers = [];
    private readonly Dictionary<string, Task> _loops = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _successes = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<Func<Task>> _faults = new();
    private volatile bool _isOver;
    private int _lastNumber;

    public SentMessages Sent { get; } = new();

    /// <summary>Owns the producer from now on.</summary>
    public void Add(string name, IReportingProducer producer, bool hasEqualValues = false)
    {
        _producers.Add(producer);
        foreach (var topics in (string[][])[[Healthy, Sick], [Healthy], [Sick]])
        {
            Repeat($"{name} to {string.Join(" and ", topics)}", () =>
                Sent.SendAsync(name, producer, [.. topics.Select(topic => (topic, hasEqualValues ? name : NewValue(name)))]));
        }
    }

    /// <summary>Owns the producer from now on. It has one transaction at a time, and does not commit after a failed send.</summary>
    public void AddTransactional(string name, ScriptProducer producer)
    {
        _producers.Add(producer);
        Repeat(name, () => TransactAsync(name, producer));
    }

    /// <summary>Runs <paramref name="fault"/> while a transaction has written to both topics, and has more to write.</summary>
    public async Task InTransactionAsync(Func<Task> fault)
    {
        var isDone = false;
        _faults.Enqueue(async () =>
        {
            await fault();
            Volatile.Write(ref isDone, true);
        });
        await UntilAsync("the fault is injected", () => Volatile.Read(ref isDone) ? [] : ["no transaction has got that far"]);
    }

    /// <summary>Waits until each loop has a success that began after this call; with a topic, each loop that writes only to it.</summary>
    public Task ProgressAsync(string? topic = null)
    {
        var before = _loops.Keys.Where(loop => topic is null || loop.EndsWith($" to {topic}", StringComparison.Ordinal))
            .Select(loop => (Name: loop, Successes: _successes.GetValueOrDefault(loop))).ToList();
        return UntilAsync(
            "the producers write", () => before.Where(l => _successes.GetValueOrDefault(l.Name) < l.Successes + 2).Select(l => l.Name));
    }

    /// <summary>Waits until nothing is <paramref name="missing"/>. A loop's exception ends the wait.</summary>
    public Task UntilAsync(string what, Func<IEnumerable<string>> missing) => ClusterClient.UntilAsync(
        what,
        async () =>
        {
            await Task.WhenAll(_loops.Values.Where(loop => loop.IsFaulted));
            return string.Join(", ", missing()) is { Length: > 0 } left ? left : null;
        },
        OneCluster.Patience,
        CancellationToken.None);

    /// <summary>Ends each loop after its next success, so every message has an outcome and no transaction stays open.</summary>
    public Task FinishAsync()
    {
        _isOver = true;
        return UntilAsync("the producers finish", () => _loops.Where(l => !l.Value.IsCompletedSuccessfully).Select(l => l.Key));
    }

    /// <summary>A loop that still runs ends with the exception of its disposed producer.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_producers.Select(producer => producer.DisposeAsync().AsTask()));

    private string NewValue(string producer) => $"{producer}:{Interlocked.Increment(ref _lastNumber)}";

    private void Repeat(string loop, Func<Task<bool>> attempt) => _loops.Add(loop, Task.Run(async () =>
    {
        using var pace = new PeriodicTimer(Pace);
        for (var hasSucceeded = false; !(_isOver && hasSucceeded); await pace.WaitForNextTickAsync())
        {
            hasSucceeded = await attempt();
            _successes[loop] = _successes.GetValueOrDefault(loop) + (hasSucceeded ? 1 : 0);
        }
    }));

    private async Task<bool> TransactAsync(string name, ScriptProducer producer)
    {
        var transaction = new SentTransaction();
        if (await producer.CallAsync("begin") != ScriptProducer.Ok || !await SendAsync(Healthy, Sick))
        {
            return false;
        }

        if (_faults.TryDequeue(out var fault))
        {
            await fault();
        }

        var (both, isWhole) = (SendAsync(Healthy, Sick), true);
        while (isWhole && !both.IsCompleted)
        {
            isWhole = await SendAsync(Healthy);
        }

        if (await both && isWhole)
        {
            transaction.Commit = await producer.CallAsync("commit");
        }

        return transaction.Commit == ScriptProducer.Ok;

        Task<bool> SendAsync(params string[] topics) =>
            Sent.SendAsync(name, producer, [.. topics.Select(topic => (topic, NewValue(name)))], transaction);
    }
}
