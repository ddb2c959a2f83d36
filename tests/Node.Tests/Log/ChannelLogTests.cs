using System.Diagnostics.CodeAnalysis;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log;

/// <summary>The log alone, without a partition, a pchannel or the metadata on top.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync of IAsyncLifetime.")]
public sealed class ChannelLogTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime, IChannelObserver, IWalBatchObserver
{
    private const long Term = 3;

    private static readonly AppendRequest Message = new([new MessageBody([1])]);

    private readonly string _channel = NodeFixture.NewChannel();
    private readonly List<long> _applied = [];
    private readonly List<long> _replicated = [];
    private TestControlPlane _plane = null!;
    private TestNode _node = null!;
    private ChannelLog _log = null!;
    private long? _needed = long.MaxValue;

    private LogDependencies Dependencies => _node.Services.GetRequiredService<ChannelDependencies>().Log;

    public async ValueTask InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync(fixture);
        _node = await TestNode.LeadingAsync(fixture, _plane, NodeFixture.NewChannel());
        var storage = await Dependencies.Store.OpenAsync(_channel, Term, TestWalStore.Ignore);
        _log = new ChannelLog(new ChannelMachine(TestNode.ClusterId, _channel), lastTerm: 0, new(), storage, Dependencies);
        _log.Start([this], this);
    }

    public async ValueTask DisposeAsync()
    {
        await _log.DisposeAsync();
        await _node.DisposeAsync();
        await _plane.DisposeAsync();
    }

    [Fact]
    public async Task Concurrent_appends_get_consecutive_LSNs_and_observers_see_them_in_order()
    {
        var lsns = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Task.Run(AppendAsync)));

        var expected = Enumerable.Range(1, 100).Select(lsn => (long)lsn);
        Assert.Equal(expected, lsns.Order());
        Assert.Equal(expected, _applied);
        Assert.Equal((100, 100, false), (_log.LastDurableLsn, _log.ConfirmedLsn, _log.Ended));
    }

    [Fact]
    public async Task An_append_without_the_lock_writes_nothing_and_faults_the_log()
    {
        await Assert.ThrowsAsync<InvalidDataException>(() => _log.QueueAsync(_log.Machine.PrepareAppend(Message, _log.Now)));

        await AssertFaultedAsync("does not hold the lock");
        Assert.Equal(0, _log.Machine.LastLsn);
    }

    [Fact]
    public async Task A_record_that_bypasses_the_log_faults_it_at_the_next_append()
    {
        await _log.Storage.Append(_log.Machine.PrepareAppend(Message, _log.Now).Records).Durable;

        await Assert.ThrowsAsync<InvalidDataException>(AppendAsync);

        await AssertFaultedAsync(@"queued LSN 2\b.*state.* LSN 0\b");
        Assert.Empty(_applied);
    }

    [Theory]
    [InlineData(Term - 1, 1)]
    [InlineData(Term + 1, 1)]
    [InlineData(Term, 2)]
    public async Task A_batch_of_another_term_or_out_of_order_reaches_no_replica_and_faults_the_log(long term, long lsn)
    {
        ((IWalBatchObserver)_log).Durable(new WalRawBatch(term, lsn, lsn, default));

        await AssertFaultedAsync($@"durable batch.* term {term} .*LSN {lsn}\b");
        Assert.Empty(_replicated);
    }

    [Fact]
    public void A_log_with_a_record_of_a_later_term_does_not_open() =>
        Assert.Throws<InvalidDataException>(() => new ChannelLog(_log.Machine, Term + 1, new(), _log.Storage, Dependencies));

    [Fact]
    public async Task The_term_is_confirmed_until_another_node_opens_the_log()
    {
        await _log.ConfirmTermAsync(default);
        await fixture.FenceAsync(_channel, Term + 1);

        var error = await Assert.ThrowsAsync<ApiException>(() => _log.ConfirmTermAsync(default));

        Assert.Equal(ApiErrorCode.NotLeader, error.Error.Code);
    }

    [Theory]
    [InlineData(long.MaxValue, 3L)]
    [InlineData(2L, 2L)]
    [InlineData(null, null)]
    public async Task Retention_keeps_what_an_observer_needs(long? ofObserver, long? ofLog)
    {
        await AppendAsync();
        await AppendAsync();
        _needed = ofObserver;

        Assert.Equal(ofLog, await _log.LockedAsync(_log.NeededFromLsn));
    }

    void IChannelObserver.OnApplied(in AppliedRecord applied) => _applied.Add(applied.Lsn);

    IEnumerable<ErasureHold> IChannelObserver.Holds() => [new(KeepReason.Reader, _needed ?? 0)];

    void IWalBatchObserver.Durable(WalRawBatch batch) => _replicated.Add(batch.LastLsn);

    void IWalBatchObserver.BlockDurable()
    {
    }

    private async Task<long> AppendAsync()
    {
        var (durable, lsn) = await _log.WriteLockedAsync(async () =>
            (await _log.QueueAsync(_log.Machine.PrepareAppend(Message, _log.Now)), _log.Machine.LastLsn));
        await _log.SettledAsync(durable);
        return lsn;
    }

    private async Task AssertFaultedAsync(string pattern)
    {
        Assert.True(_log.Ended);
        Assert.Equal(LeadershipEnd.Faulted, await _log.WaitEndAsync());
        Assert.Matches(pattern, (await _log.EndCauseAsync()).Message);
        Assert.Equal(ApiErrorCode.NotLeader, (await Assert.ThrowsAsync<ApiException>(AppendAsync)).Error.Code);
    }
}
