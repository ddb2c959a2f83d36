using Baton.Core.Log.Wal;
using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The billed blob writes of a steady load of 33 MB/s on each node, in batches of 16 KB, by the number of partitions.</summary>
public sealed class FlushCostTests(ITestOutputHelper output)
{
    private const int BatchBytes = 16_000;
    private const int BatchesPerInterval = 208;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // One node carries its third of the load and of the partitions.
    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task At_100_MB_a_second_5_000_partitions_cost_at_most_one_and_a_half_times_the_writes_of_10(int nodes)
    {
        var options = new WalOptions { PaceMs = 100 };

        var few = await RunAsync(options, nodes, partitions: 10 * nodes / 3, seconds: 20, BatchesPerInterval, BatchBytes);
        var many = await RunAsync(options, nodes, partitions: 5_000 * nodes / 3, seconds: 135, BatchesPerInterval, BatchBytes);

        Assert.InRange((many.Journals + many.Flushes) / (few.Journals + few.Flushes), 1, 1.5);
    }

    // Blocks are 1/16 of their size, and the partitions 1/16 of one node's.
    [Fact, Tier(Tier.Gate)]
    public async Task Many_partitions_are_flushed_in_blocks_that_are_over_half_full_only_with_a_disk()
    {
        const double FullBlocks = 10.0 * 26 * 8_000 / (256 * 1024);
        var options = new WalOptions { MaxBatchBytes = 256 * 1024, MaxUnflushedBytes = 2 << 20, MaxSpilledBytes = 32 << 20 };

        var spilled = await RunAsync(options, nodes: 1, partitions: 104, seconds: 10, batches: 26, bytes: 8_000);
        options.MaxSpilledBytes = 0;
        var unspilled = await RunAsync(options, nodes: 1, partitions: 104, seconds: 3, batches: 26, bytes: 8_000);

        Assert.InRange(spilled.Flushes / FullBlocks, 1, 2);
        Assert.InRange(unspilled.Flushes / FullBlocks, 4, 40);
    }

    /// <summary>Writes a second. Flushes come in waves, so theirs are the calls for each flushed byte, times the load.</summary>
    private async Task<(double Journals, double Flushes)> RunAsync(
        WalOptions options, int nodes, int partitions, int seconds, int batches, int bytes)
    {
        var (model, counted) = (new ModelWalStorage(), new CountedWrites[nodes]);
        await Task.WhenAll(Enumerable.Range(0, nodes).Select(n => Task.Run(() => LoadAsync(n))));
        var journals = (double)counted.Sum(c => c.OfJournals) / seconds;
        var flushes = 10.0 * nodes * batches * bytes * counted.Sum(c => c.OfOwnLogs) / counted.Sum(c => c.FlushedBytes);
        output.WriteLine($"{partitions} partitions: {journals:F1} writes a second for journals, {flushes:F1} for flushes");
        return (journals, flushes);

        async Task LoadAsync(int n)
        {
            await using var leader = new CachingLeader(new InterceptedLogs(model.Direct(), counted[n] = new CountedWrites()), 0, options);
            var (node, names) = (leader.Node, Enumerable.Range(0, partitions).Where(p => p % nodes == n).Select(p => $"p{p}"));
            node.AddDisk();
            var opening = Task.WhenAll(names.Select(name => leader.OpenAsync(1, name)));
            await PaceAsync(opening);
            var logs = await opening;
            await Task.WhenAll(logs.Select(log => log.FlushAsync(default)));
            counted[n].IsCounting = true;
            WalRecord[] batch = [CachingLeader.Message(1, bytes)];
            for (var sent = 0; sent < 10 * seconds * batches; sent += batches)
            {
                var appends = Enumerable.Range(sent, batches).Select(i => logs[i % logs.Length].Append(batch).Durable);
                await PaceAsync(node.Journal.Together(() => Task.WhenAll(appends)));
                Assert.InRange(node.Journal.UnflushedBytes, 0, options.MaxUnflushedBytes * 3 / 4);
                Assert.InRange(node.Spill.UsedBytes, 0, options.MaxSpilledBytes);

                // The disk and the flushes keep up.
                await node.WaitAsync(() => node.Journal.UnflushedBytes < options.MaxUnflushedBytes / 2
                    && logs.All(log => log.Unflushed.Bytes < options.MaxBatchBytes));
            }

            // Flushes that fall due together are metered, so the last ones need time.
            await node.WaitAsync(() => logs.All(log => log.Unflushed.FlushedLsn > 0), Interval);
        }
    }

    private static Task PaceAsync(Task written) => Task.WhenAll(written, TestMachine.AdvanceAsync(Interval));

    /// <summary>Keeps no block that it counts, so a read of one fails the test.</summary>
    private sealed class CountedWrites : ILogInterceptor
    {
        private int _ofJournals;
        private int _ofOwnLogs;
        private long _flushedBytes;

        public bool IsCounting { get; set; }

        public int OfJournals => _ofJournals;

        public int OfOwnLogs => _ofOwnLogs;

        public long FlushedBytes => _flushedBytes;

        public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            if (!IsCounting || call.Kind is not (LogCallKind.Create or LogCallKind.Append or LogCallKind.Seal or LogCallKind.List))
            {
                return send();
            }

            var isJournal = InterceptedStorage.IsJournal(call.Target);
            Interlocked.Increment(ref isJournal ? ref _ofJournals : ref _ofOwnLogs);
            Interlocked.Add(ref _flushedBytes, isJournal ? 0 : call.Bytes);
            return call.Kind == LogCallKind.Append ? Task.FromResult((T)(object)AppendOutcome.Appended) : send();
        }
    }
}
