using Azure;
using Baton.Storage.Retries;

namespace Baton.Storage.Tests.Wal;

public sealed class HedgeTests
{
    private readonly Hedge _hedge;
    private long _throttles;

    public HedgeTests() => _hedge = new Hedge(TestMachine.Time, () => _throttles);

    [Fact]
    public async Task Every_lost_call_gets_a_copy_after_250_ms_and_is_cancelled_when_the_copy_wins()
    {
        for (var n = 0; n < 30; n++)
        {
            var call = new Call(_hedge);
            await call.AssertCopyAfterAsync(250);
            Assert.False(call.Attempts[0].Task.IsCompleted);

            await call.RespondAsync(attempt: 1);

            Assert.True(call.Attempts[0].Task.IsCanceled);
        }
    }

    [Fact]
    public async Task Storage_that_takes_2_s_for_every_call_gets_two_copies_in_all()
    {
        var first = new Call(_hedge);
        await PassAsync(2_000);
        await first.RespondAsync(attempt: 0);

        for (var n = 0; n < 20; n++)
        {
            var call = new Call(_hedge);
            await PassAsync(2_000);
            await call.RespondAsync(attempt: 0);
        }

        Assert.Equal(2, _hedge.Copies);
        var lost = new Call(_hedge);
        await lost.AssertCopyAfterAsync(3_000);
        await lost.RespondAsync(attempt: 1);
        var next = new Call(_hedge);
        await next.AssertCopyAfterAsync(250);
        await next.RespondAsync(attempt: 1);
    }

    [Fact]
    public async Task Copies_that_do_not_help_are_limited_to_a_tenth_of_the_calls()
    {
        for (var n = 0; n < 200; n++)
        {
            var call = new Call(_hedge);
            await PassAsync(750);
            await call.RespondAsync(attempt: 0);
            await PassAsync(60_000);
        }

        Assert.InRange(_hedge.Copies, 20, 30);
    }

    [Fact]
    public async Task A_throttled_copy_is_the_last_and_leaves_the_original_running()
    {
        var call = new Call(_hedge);
        await PassAsync(250);

        call.Attempts[1].SetException(new RequestFailedException(503, "busy"));
        await PassAsync(10_000);

        await call.RespondAsync(attempt: 0);
        Assert.Equal(2, call.Attempts.Count);
    }

    [Fact]
    public async Task A_call_that_waits_for_a_throttled_account_gets_no_copy()
    {
        var call = new Call(_hedge);

        _throttles++;
        await PassAsync(10_000);

        await call.RespondAsync(attempt: 0);
        Assert.Single(call.Attempts);
    }

    [Fact]
    public async Task The_timeout_of_the_original_ends_its_copies()
    {
        var call = new Call(_hedge);
        await PassAsync(750);

        call.Attempts[0].SetCanceled();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.Result);
        Assert.Equal(3, call.Attempts.Count(a => a.Task.IsCanceled));
    }

    private static Task PassAsync(int milliseconds) => TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(milliseconds));

    private sealed class Call
    {
        public Call(Hedge hedge) => Result = hedge.RunAsync(SendAsync, TimeSpan.Zero, default);

        public List<TaskCompletionSource<int>> Attempts { get; } = [];

        public Task<int> Result { get; }

        public async Task AssertCopyAfterAsync(int milliseconds)
        {
            await PassAsync(milliseconds - 1);
            Assert.Single(Attempts);
            await PassAsync(1);
            Assert.Equal(2, Attempts.Count);
        }

        public async Task RespondAsync(int attempt)
        {
            Attempts[attempt].SetResult(attempt);
            Assert.Equal(attempt, await Result);
        }

        private Task<int> SendAsync(CancellationToken ct)
        {
            var attempt = new TaskCompletionSource<int>();
            ct.Register(() => attempt.TrySetCanceled(ct));
            Attempts.Add(attempt);
            return attempt.Task;
        }
    }
}
