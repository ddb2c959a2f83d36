using Baton.Core.Log.Journals;
using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The storage calls that a journal makes beside its appends, by the number of channels.</summary>
public sealed class BackgroundWorkTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ModelWalStorage _model = new();
    private readonly Calls _calls = new();

    [Theory, Tier(Tier.Gate)]
    [InlineData(40, false)]
    [InlineData(400, false)]
    [InlineData(400, true)]
    public async Task A_successor_flushes_what_it_inherited_within_the_meter_and_then_makes_no_call(int channels, bool wasFlushed)
    {
        await using (var dead = NewLeader())
        {
            var before = await dead.OpenAllAsync(1, channels);
            await CachingLeader.FillAsync(1, 100, before);
            await dead.Node.Current.CheckpointAsync(rolls: true);
            await Task.WhenAll(before.Where(_ => wasFlushed).Select(log => log.FlushAsync(default)));
        }

        await using var leader = NewLeader();
        var logs = await leader.OpenAllAsync(2, channels);
        await CachingLeader.FillAsync(1, 100, logs);

        await AssertMeteredAsync(leader, () => leader.Store.Directory.Known.Journals.Count == 1, maxSeconds: 20 + (channels / 3));

        Every.Item(logs, log => Assert.InRange(log.Unflushed.FlushedLsn, 1, 2));
        await TestMachine.AdvanceAsync(60 * Second);
        Assert.Equal(0, _calls.Take());
    }

    [Fact]
    public async Task Channels_that_come_of_age_together_are_flushed_within_the_meter()
    {
        await using var leader = NewLeader(new WalOptions { FlushAfterMs = 5_000 });
        var logs = await leader.OpenAllAsync(1, 300);
        await CachingLeader.FillAsync(1, 100, logs);

        await AssertMeteredAsync(leader, () => logs.All(log => log.Unflushed.Bytes == 0), maxSeconds: 70);
    }

    [Fact]
    public async Task A_new_channel_that_stays_empty_costs_one_call_from_its_opening_to_its_release()
    {
        const int Channels = 300;
        await using var node = new JournalNode(new InterceptedLogs(_model.Direct(), _calls));
        var logs = await Task.WhenAll(Enumerable.Range(0, Channels).Select(n => node.OpenAsync($"p{n}", 1, writesState: false)));

        await Task.WhenAll(logs.Select(log => log.Writer.DisposeAsync().AsTask()));
        await node.WaitAsync(() => node.Store.Directory.Known.Channels.Count == 0, Second);

        Assert.InRange(_calls.Take(), Channels, Channels + 30);
    }

    [Fact]
    public async Task Leaders_that_keep_dying_at_once_do_not_grow_the_directory()
    {
        for (var term = 1; term <= 20; term++)
        {
            await using var leader = NewLeader();
            await CachingLeader.FillAsync(1, 100, await leader.OpenAllAsync(term, 20));
            await TestMachine.AdvanceAsync(Second / 10);

            Every.Item(leader.Store.Directory.Known.Channels.Values, tenures => Assert.InRange(tenures.Count, 1, 10));
        }
    }

    private CachingLeader NewLeader(WalOptions? options = null) =>
        new(new InterceptedLogs(_model.Direct(), _calls), 0, options ?? new WalOptions());

    private async Task AssertMeteredAsync(CachingLeader leader, Func<bool> isDone, int maxSeconds)
    {
        await TestMachine.UntilIdleAsync();
        _calls.Take();
        var plans = leader.Node.Journal.Upkeep!.Plans;
        List<int> calls = [];
        while (!isDone())
        {
            await TestMachine.AdvanceAsync(Second);
            calls.Add(_calls.Take());
            Assert.InRange(calls.Count, 1, maxSeconds);
        }

        Assert.InRange(calls.Max(), 1, 2 * JournalBudget.CallsPerSecond);
        Assert.InRange(calls.Average(), 1, JournalBudget.CallsPerSecond);
        Assert.InRange(leader.Node.Journal.Upkeep.Plans - plans, 1, 2 * calls.Count);
    }

    private sealed class Calls : ILogInterceptor
    {
        private int _count;

        public int Take() => Interlocked.Exchange(ref _count, 0);

        public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            Interlocked.Increment(ref _count);
            return send();
        }
    }
}
