using Baton.Core.Runtime.Time;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Core.Tests.Runtime.Time;

public sealed class DeadlineTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void It_expires_by_its_clock_counted_from_the_last_restart()
    {
        using var deadline = new Deadline(Hour, _time, CancellationToken.None);
        _time.Advance(Hour / 2);
        deadline.Restart(Hour);
        _time.Advance(Hour / 2);
        Assert.False(deadline.IsCancellationRequested);

        _time.Advance(Hour / 2);
        Assert.True(deadline.IsCancellationRequested);
    }

    [Fact]
    public void One_without_a_timeout_still_restarts_on_its_clock()
    {
        using var deadline = new Deadline(Timeout.InfiniteTimeSpan, _time, CancellationToken.None);
        deadline.Restart(Hour);
        _time.Advance(Hour);
        Assert.True(deadline.IsCancellationRequested);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_linked_token_cancels_it_until_it_is_disposed_of(int position)
    {
        using var linked = new CancellationTokenSource();
        var tokens = new CancellationToken[3];
        tokens[position] = linked.Token;
        using var live = new Deadline(Hour, _time, tokens[0], tokens[1], tokens[2]);
        var disposed = new Deadline(Hour, _time, tokens[0], tokens[1], tokens[2]);
        disposed.Dispose();

        await linked.CancelAsync();
        using var late = new Deadline(Hour, _time, tokens[0], tokens[1], tokens[2]);
        Assert.Equal((true, false, true), (live.IsCancellationRequested, disposed.IsCancellationRequested, late.IsCancellationRequested));
    }
}
