using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;

namespace Baton.Node.Tests.Http;

/// <summary>Room for bodies that grow: who has it, who waits, who is refused, and that nobody waits for ever.</summary>
public sealed class BodyBudgetTests
{
    private const int Small = BodyLimits.SmallBytes;

    [Fact]
    public async Task Small_bodies_find_room_whatever_the_large_ones_take()
    {
        var budget = Of(8 * Small);
        await TakeAsync(budget, 8 * Small);
        for (var i = 0; i < 8; i++)
        {
            budget.TakeSmall(Small);
        }

        Assert.Equal(16 * Small, budget.TakenBytes);
        var refused = Assert.Throws<ApiException>(() => budget.TakeSmall(1));
        Assert.Equal((ApiErrorCode.Overloaded, 1), (refused.Error.Code, refused.RetryAfterSeconds));
        Assert.Contains("Node:MaxRequestBytesInFlight", refused.Message, StringComparison.Ordinal);
        budget.TakeSmall(1, anyway: true);
        budget.GiveBack(1);
        budget.GiveBack(Small);
        budget.TakeSmall(Small);
    }

    [Fact]
    public async Task A_body_without_room_to_grow_waits_until_another_gives_back()
    {
        var budget = Of(8 * Small);
        await TakeAsync(budget, 4 * Small);
        await TakeAsync(budget, 4 * Small);
        budget.TakeSmall(Small);
        var growing = budget.GrowAsync(Small, 2 * Small, CancellationToken.None).AsTask();
        await TestMachine.UntilIdleAsync();
        Assert.False(growing.IsCompleted);
        budget.GiveBack(4 * Small);
        await growing.AtOnceAsync();
        Assert.Equal(6 * Small, budget.TakenBytes);
    }

    [Fact]
    public async Task A_body_that_waits_too_long_is_refused_and_keeps_what_it_has_until_it_gives_it_back()
    {
        var budget = Of(8 * Small);
        await TakeAsync(budget, 4 * Small);
        await TakeAsync(budget, 4 * Small);
        var growing = budget.GrowAsync(4 * Small, 8 * Small, CancellationToken.None).AsTask();
        await TestMachine.UntilIdleAsync();
        Assert.False(growing.IsCompleted);
        Assert.Equal(ApiErrorCode.Overloaded, (await Assert.ThrowsAsync<ApiException>(() => growing)).Error.Code);
        Assert.Equal(8 * Small, budget.TakenBytes);

        // It does not count as one that waits any more.
        var other = budget.GrowAsync(4 * Small, 8 * Small, CancellationToken.None).AsTask();
        await TestMachine.UntilIdleAsync();
        Assert.False(other.IsCompleted);
        budget.GiveBack(4 * Small);
        await other.AtOnceAsync();
    }

    [Fact]
    public async Task Where_all_large_bodies_would_wait_for_each_other_the_last_is_refused_at_once()
    {
        var budget = Of(8 * Small);
        await TakeAsync(budget, 4 * Small);
        await TakeAsync(budget, 4 * Small);
        var first = budget.GrowAsync(4 * Small, 8 * Small, CancellationToken.None).AsTask();
        var last = budget.GrowAsync(4 * Small, 8 * Small, CancellationToken.None).AsTask();
        await TestMachine.UntilIdleAsync();
        Assert.IsType<ApiException>(last.Exception?.InnerException);
        budget.GiveBack(4 * Small);
        await first.AtOnceAsync();
        Assert.Equal(8 * Small, budget.TakenBytes);
    }

    [Fact]
    public async Task Who_goes_away_waits_no_more()
    {
        var budget = Of(8 * Small);
        await TakeAsync(budget, 8 * Small);
        budget.TakeSmall(Small);
        using var gone = new CancellationTokenSource();
        var growing = budget.GrowAsync(Small, 2 * Small, gone.Token).AsTask();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => growing);
        Assert.Equal(9 * Small, budget.TakenBytes);
    }

    [Fact]
    public async Task Of_many_that_grow_at_once_some_come_through_and_none_waits_for_ever()
    {
        // No wait ends by its time here: only by room, or by a refusal.
        var budget = Of(8 * Small);
        var whole = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Task.Run(async () =>
        {
            var whole = 0;
            for (var i = 0; i < 100; i++)
            {
                var bytes = Small;
                budget.TakeSmall(bytes, anyway: true);
                try
                {
                    for (; bytes < 8 * Small; bytes *= 2)
                    {
                        await budget.GrowAsync(bytes, bytes * 2, CancellationToken.None);
                        await Task.Yield();
                    }

                    whole++;
                }
                catch (ApiException e) when (e.Error.Code == ApiErrorCode.Overloaded)
                {
                    // Whoever is refused makes room for the others.
                }

                budget.GiveBack(bytes);
            }

            return whole;
        }))).AtOnceAsync();
        Assert.NotEqual(0, whole.Sum());
        Assert.Equal(0, budget.TakenBytes);
    }

    [Fact]
    public async Task Whole_bodies_wait_as_long_as_it_takes_the_smaller_first_and_a_cancelled_one_takes_nothing()
    {
        const int Whole = BodyLimits.BodyBytes;
        var budget = Of(Whole);
        using var gone = new CancellationTokenSource();
        await budget.TakeAsync(Whole, default);
        var large = budget.TakeAsync(Whole, default).AsTask();
        var cancelled = budget.TakeAsync(Whole / 8, gone.Token).AsTask();
        var smaller = budget.TakeAsync(Whole / 4, default).AsTask();
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(30));
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        budget.GiveBack(Whole);
        await smaller;
        Assert.Equal(Whole / 4, budget.TakenBytes);

        budget.GiveBack(Whole / 4);
        await large;
        Assert.InRange(budget.Waits.Ratio, 0.99, 1);
    }

    private static async Task TakeAsync(BodyBudget budget, int bytes)
    {
        budget.TakeSmall(Small);
        await budget.GrowAsync(Small, bytes, CancellationToken.None);
    }

    private static BodyBudget Of(long bytes) => new(bytes, "Node:MaxRequestBytesInFlight", TestMachine.Time);
}
