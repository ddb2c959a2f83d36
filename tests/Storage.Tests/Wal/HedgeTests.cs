using Azure;
using Baton.Storage.Retries;

namespace Baton.Storage.Tests.Wal;

public sealed class HedgeTests
{
    private readonly ObservedTime _time = new();
    private readonly Hedge _hedge;
    private long _throttles;

    public HedgeTests() => _hedge = new Hedge(_time, () => _throttles);

    [Fact]
    public async Task Every_lost_call_gets_a_copy_after_250_ms_and_is_cancelled_when_the_copy_wins()
    {
        for (var n = 0; n < 30; n++)
        {
            var call = await StartAsync();
            Assert.Equal(250, call.NextCopyIn.TotalMilliseconds);
            await PassAsync(call);
            Assert.False(call.Attempts[0].Task.IsCompleted);

            await call.RespondAsync(attempt: 1);

            Assert.True(call.Attempts[0].Task.IsCanceled);
        }
    }

    [Fact]
    public async Task Storage_that_takes_2_s_for_every_call_gets_two_copies_in_all()
    {
        var first = await StartAsync();
        await PassAsync(first, times: 3);
        _time.Advance(TimeSpan.FromMilliseconds(250));
        await first.RespondAsync(attempt: 0);

        for (var n = 0; n < 20; n++)
        {
            var call = await StartAsync();
            Assert.Equal(3_000, call.NextCopyIn.TotalMilliseconds);
            _time.Advance(TimeSpan.FromSeconds(2));
            await call.RespondAsync(attempt: 0);
        }

        Assert.Equal(2, _hedge.Copies);
        await (await StartAsync()).RespondAsync(attempt: 0);
        Assert.Equal(250, (await StartAsync()).NextCopyIn.TotalMilliseconds);
    }

    [Fact]
    public async Task Copies_that_do_not_help_are_limited_to_a_tenth_of_the_calls()
    {
        for (var n = 0; n < 200; n++)
        {
            var call = await StartAsync();
            Assert.Equal(250, call.NextCopyIn.TotalMilliseconds);
            await PassAsync(call, times: 2);
            await call.RespondAsync(attempt: 0);
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.InRange(_hedge.Copies, 20, 30);
    }

    [Fact]
    public async Task A_throttled_copy_is_the_last_and_leaves_the_original_running()
    {
        var call = await StartAsync();
        await PassAsync(call);

        call.Attempts[1].SetException(new RequestFailedException(503, "busy"));
        call.NextCopyIn = await _time.NextWaitAsync();
        await PassAsync(call);

        await call.RespondAsync(attempt: 0);
        Assert.Equal(2, call.Attempts.Count);
    }

    [Fact]
    public async Task A_call_that_waits_for_a_throttled_account_gets_no_copy()
    {
        var call = await StartAsync();

        _throttles++;
        await PassAsync(call, times: 3);

        await call.RespondAsync(attempt: 0);
        Assert.Single(call.Attempts);
    }

    [Fact]
    public async Task The_timeout_of_the_original_ends_its_copies()
    {
        var call = await StartAsync();
        await PassAsync(call, times: 2);

        call.Attempts[0].SetCanceled();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.Result);
        Assert.Equal(3, call.Attempts.Count(a => a.Task.IsCanceled));
    }

    private async Task<Call> StartAsync() => new(_hedge) { NextCopyIn = await _time.NextWaitAsync() };

    private async Task PassAsync(Call call, int times = 1)
    {
        for (var n = 0; n < times; n++)
        {
            _time.Advance(call.NextCopyIn);
            call.NextCopyIn = await _time.NextWaitAsync();
        }
    }

    private sealed class Call
    {
        public Call(Hedge hedge) => Result = hedge.RunAsync(SendAsync, TimeSpan.Zero, default).WaitAsync(TimeSpan.FromMinutes(1));

        public List<TaskCompletionSource<int>> Attempts { get; } = [];

        public Task<int> Result { get; }

        public TimeSpan NextCopyIn { get; set; }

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
