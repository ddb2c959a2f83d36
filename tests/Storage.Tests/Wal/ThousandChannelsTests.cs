using System.Diagnostics;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Storage.Tests.Wal;

/// <summary>A node with a thousand channels, most of them idle: they cost no socket, timer, thread or call.</summary>
[Collection(ThousandChannelsGroup.Name)]
[RealTime("It counts the process's real sockets, timers and threads")]
public sealed class ThousandChannelsTests(StorageFixture fixture, ITestOutputHelper output) : IClassFixture<StorageFixture>
{
    private const int Channels = 1_000;
    private const int BusyAppends = 200;

    // Generous; what would grow with the channels is far beyond.
    private const int MostSockets = 300;
    private const int MostTimers = 100;
    private const int MostThreads = 50;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly IReadOnlyList<string> _channels = [.. Enumerable.Range(0, Channels).Select(_ => WalTestExtensions.NewChannel())];

    [Fact, Tier(Tier.Nightly), Needs(Tool.Linux)]
    public async Task A_thousand_channels_are_opened_kept_idle_taken_over_and_closed_within_bounds()
    {
        var calls = new CallCounter();
        var storage = fixture.Open(
            o => o.AddPolicy(calls, HttpPipelinePosition.BeforeTransport), o => o.AddPolicy(calls, HttpPipelinePosition.BeforeTransport));
        var store = NewStore(storage);
        await store.PrepareAsync(CancellationToken.None);
        var before = Footprint.Take();

        await using var journal = store.NewJournal("first", opensAtOnce: 32);
        var writers = await OpenAllAsync(journal, term: 1);
        await AppendToEachAsync(writers);
        Check("opened, 32 at a time", before);
        await AssertOnlyTheBusyOneCallsAsync(writers[0], calls);
        Check("idle", before);

        // And all at once: what a node does that takes over from a dead one.
        await using var next = NewStore(storage).NewJournal("second", opensAtOnce: 32);
        var successors = await OpenAllAsync(next, term: 2);
        await AppendToEachAsync(successors);
        Check("taken over, all at once", before);

        await Task.WhenAll(writers.Concat(successors).Select(w => w.DisposeAsync().AsTask())).WaitAsync(Patience, TestMachine.Time);
    }

    private Task<JournalledWriter[]> OpenAllAsync(NodeJournal journal, long term) =>
        Task.WhenAll(_channels.Select(channel => journal.OpenAsync(channel, term, TestWalStore.Ignore)))
            .WaitAsync(Patience, TestMachine.Time);

    private static async Task AppendToEachAsync(JournalledWriter[] writers)
    {
        await Task.WhenAll(writers.Select(w => w.AppendAsync("one"))).WaitAsync(Patience, TestMachine.Time);
        Every.Item(writers, w => Assert.False(w.Ended.IsCompleted));
    }

    // Two hundred round trips are the idle time that passes.
    private static async Task AssertOnlyTheBusyOneCallsAsync(JournalledWriter busy, CallCounter calls)
    {
        calls.Watch(AzureWalStorage.DirectoryPartition);
        for (var n = 0; n < BusyAppends; n++)
        {
            await busy.AppendAsync("more");
        }

        Assert.InRange(calls.Watched, BusyAppends, 2 * BusyAppends);
        Assert.Equal(0, calls.Others);
    }

    private void Check(string when, Footprint before)
    {
        var now = Footprint.Take();
        output.WriteLine(
            $"{when}: {now.Sockets - before.Sockets} sockets, {now.Timers - before.Timers} timers, "
            + $"{now.Threads - before.Threads} threads.");
        Assert.InRange(now.Sockets - before.Sockets, int.MinValue, MostSockets);
        Assert.InRange(now.Timers - before.Timers, int.MinValue, MostTimers);
        Assert.InRange(now.Threads - before.Threads, int.MinValue, MostThreads);
    }

    private static WalStore NewStore(BatonStorage storage) => TestWalStore.On(storage, new WalOptions());

    /// <summary>What the process holds.</summary>
    private sealed record Footprint(int Sockets, long Timers, int Threads)
    {
        public static Footprint Take()
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            using var process = Process.GetCurrentProcess();
#pragma warning disable RS0030 // It counts timers, and sets none.
            return new Footprint(SocketCount(), Timer.ActiveCount, process.Threads.Count);
#pragma warning restore RS0030
        }

        private static int SocketCount() => Directory.EnumerateFileSystemEntries("/proc/self/fd").Count(fd =>
        {
            try
            {
                return new FileInfo(fd).LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true;
            }
            catch (IOException)
            {
                // Closed since it was listed: the list's own, for one.
                return false;
            }
        });
    }

    /// <summary>Counts the calls whose address has a name, and all others.</summary>
    private sealed class CallCounter : HttpPipelinePolicy
    {
        private string? _channel;
        private int _watched;
        private int _others;

        public int Watched => Volatile.Read(ref _watched);

        public int Others => Volatile.Read(ref _others);

        public void Watch(string channel) => (_channel, _watched, _others) = (channel, 0, 0);

        public override ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            if (_channel is { } channel && message.Request.Uri.ToString().Contains(channel, StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _watched);
            }
            else
            {
                Interlocked.Increment(ref _others);
            }

            return ProcessNextAsync(message, pipeline);
        }

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => throw new NotSupportedException("Storage is called asynchronously.");
    }
}

/// <summary>It measures the process, so it has it for itself.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ThousandChannelsGroup
{
    public const string Name = "a thousand channels";
}
