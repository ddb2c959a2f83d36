using System.Collections.Concurrent;
using Baton.DevHost.Chaos;

namespace Baton.Bench.AgedLogs;

/// <summary>Records the calls that pass the storage proxy during a failover, until it is disposed.</summary>
internal sealed class FailoverCalls : IDisposable
{
    private const string Journals = "/wal/__journals/";

    private readonly TaskCompletionSource<DateTimeOffset> _fenced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<StorageCall> _calls = new();
    private readonly FlakyStorage _proxy;

    public FailoverCalls(FlakyStorage proxy)
    {
        _proxy = proxy;
        proxy.Answered = call =>
        {
            _calls.Enqueue(call);
            if (IsSeal(call))
            {
                _fenced.TrySetResult(call.Ended);
            }
        };
    }

    /// <summary>What the times of <see cref="StepsMs"/> are spent on.</summary>
    public static IReadOnlyList<string> Steps { get; } =
    [
        "detection, the queue and the write of the state",
        "the hand-over and the seal",
        "reading, restoring and the first block",
        "the clients' backlog",
    ];

    /// <summary>Completes when the old leader's journal is sealed.</summary>
    public Task<DateTimeOffset> Fenced => _fenced.Task;

    public int CountUntil(DateTimeOffset until) => _calls.Count(c => c.Ended <= until);

    /// <summary>Divides an outage at the storage calls that end its <see cref="Steps"/>. Empty if one of them was not seen.</summary>
    public double[] StepsMs(DateTimeOffset began, DateTimeOffset ended)
    {
        var writes = _calls.Where(c => c.Method != "GET" && c.Ended <= ended).OrderBy(c => c.Ended).ToList();
        var decided = writes.Find(c => Has(c, "/ClusterState("));
        var seal = writes.Find(IsSeal);

        // A new segment is created and gets its header first.
        var oldJournal = seal is not null && Has(seal, Journals) ? seal.Target[..(seal.Target.LastIndexOf('/') + 1)] : null;
        var ofSuccessor = writes.FindAll(c => Has(c, Journals) && (oldJournal is null || !Has(c, oldJournal)));
        var inBlob = ofSuccessor.ElementAtOrDefault(ofSuccessor.Exists(c => !Has(c, "comp=")) ? 2 : 0);

        // A transaction's address names no table, so another table's may be taken for the journal's.
        var inTable = writes.SkipWhile(c => !Has(c, "/WalJournals?")).Where(c => Has(c, "/$batch")).ElementAtOrDefault(1);
        var written = new[] { inBlob, inTable }.OfType<StorageCall>().MinBy(c => c.Ended);
        if (decided is null || seal is null || written is null)
        {
            return [];
        }

        DateTimeOffset[] times = [began, decided.Ended, seal.Ended, written.Ended, ended];
        return [.. times.Zip(times.Skip(1), (from, to) => (to - from).TotalMilliseconds)];
    }

    /// <summary>The most blocks in reads of which each began after the previous one had ended. No node read more in sequence.</summary>
    /// <param name="until">Only reads that had ended by then count.</param>
    public int InSequence(DateTimeOffset until)
    {
        List<(DateTimeOffset Ended, int Blocks)> best = [(DateTimeOffset.MinValue, 0)];
        var reads = _calls.Where(c => c.Blocks > 0 && c.Ended <= until);
        foreach (var read in reads.OrderBy(r => r.Ended))
        {
            best.Add((read.Ended, Math.Max(best[^1].Blocks, best.FindLast(b => b.Ended <= read.Began).Blocks + read.Blocks)));
        }

        return best[^1].Blocks;
    }

    public void Dispose() => _proxy.Answered = null;

    // In the table, a seal changes the segment's header row outside a transaction.
    private static bool IsSeal(StorageCall call) =>
        (Has(call, Journals) && Has(call, "comp=seal")) || (call.Method != "GET" && Has(call, "/WalJournals("));

    private static bool Has(StorageCall call, string text) => Uri.UnescapeDataString(call.Target).Contains(text, StringComparison.Ordinal);
}
