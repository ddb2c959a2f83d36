using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Recovery;

/// <summary>A leader's queue for one follower, on logs that end at LSN 2.</summary>
public sealed class FeedSessionTests : IDisposable
{
    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private readonly FollowSettings _settings = new();
    private readonly Logs _logs = new();
    private readonly FeedSession _session;

    public FeedSessionTests() => _session = new FeedSession(_logs, "node-f", _settings, _time);

    [Fact]
    public async Task A_thousand_channels_share_one_timer_and_only_those_of_a_block_are_in_its_response()
    {
        for (var id = 0; id < 1_000; id++)
        {
            _ = SubscribeAsync(id, lastLsn: 2);
        }

        Assert.Equal(1_000, (await PollAsync()).Length);
        var poll = PollAsync();
        _logs.Subscriptions[7].Push(Batch(3));
        _logs.Subscriptions[9].Push(Batch(3));
        _session.Wake();

        Assert.Equal(["7 Batch 3", "9 Batch 3"], await poll);
        Assert.Equal(1, _time.TimersCreated);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(_settings.FeedIdleMs));
        Assert.Empty(await PollAsync());
    }

    [Fact]
    public async Task A_channel_that_joins_gets_what_it_missed_first_and_delays_no_other()
    {
        _ = SubscribeAsync(0, lastLsn: 1);
        _ = SubscribeAsync(1, lastLsn: 2);
        _logs.Subscriptions.ForEach(subscription => subscription.Push(Batch(3)));
        Assert.Equal(["1 Started 2", "1 Batch 3"], await PollAsync());

        _logs.Read.SetResult(new LogResult { Batches = [Batch(2)] });

        Assert.Equal(["0 Batch 2"], await PollAsync(maxBytes: 1));
        Assert.Equal(["0 Started 2", "0 Batch 3"], await PollAsync());
    }

    [Fact]
    public async Task A_full_queue_ends_the_subscription_behind_what_it_holds()
    {
        _settings.FeedQueueBytes = 1024;
        var subscribed = SubscribeAsync(0, lastLsn: 2);
        for (var lsn = 3; lsn < 10; lsn++)
        {
            _logs.Subscriptions[0].Push(Batch(lsn));
        }

        Assert.Equal(["0 Started 2", "0 Batch 3", "0 Batch 4", "0 Ended 0"], await PollAsync());
        await subscribed;
    }

    [Fact]
    public async Task An_idle_follower_hears_of_an_erasure_and_a_silent_one_loses_its_session()
    {
        var subscribed = SubscribeAsync(0, lastLsn: 2);
        _logs.ErasedBelowLsn = 3;
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(_settings.SilenceMs));
        Assert.Equal(["0 Started 2", "0 Erased 3"], await PollAsync());

        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(2 * _settings.SilenceMs));

        await Assert.ThrowsAsync<ApiException>(() => PollAsync());
        await subscribed;
    }

    public void Dispose()
    {
        _session.Dispose();
        _logs.Dispose();
    }

    private static WalRawBatch Batch(long lsn) => new(1, lsn, lsn, new byte[5_000]);

    private Task SubscribeAsync(long id, long lastLsn) => _session.SubscribeAsync(new(id, $"c{id}", 1, ReplicaMode.Sync, lastLsn), default);

    private async Task<string[]> PollAsync(int maxBytes = int.MaxValue) =>
        [.. (await _session.PollAsync(maxBytes, default).AtOnceAsync()).Select(e => $"{e.Id} {e.Event} {e.Lsn}")];

    private sealed class Logs : ILeaderLogs, IFeed
    {
        public List<FeedSession.Subscription> Subscriptions { get; } = [];

        public TaskCompletionSource<LogResult> Read { get; } = new();

        public long StartLsn => 2;

        public long ErasedBelowLsn { get; set; }

        public Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct) => Read.Task;

        public IFeed Subscribe(FeedSession.Subscription subscription)
        {
            Subscriptions.Add(subscription);
            return this;
        }

        public void Report(long lsn)
        {
        }

        public void Dispose()
        {
        }
    }
}
