using Baton.Gateway.Cluster;

namespace Baton.Gateway.Tests.Cluster;

public sealed class TurnsTests
{
    private readonly Turns _turns = new(TestMachine.Time, new SeededRandom());

    [Fact]
    public async Task While_nothing_fails_nobody_waits()
    {
        await _turns.WaitAsync(CancellationToken.None).AsTask().AtOnceAsync();
        Assert.True(_turns.AreOpen);
        _turns.Close();
        _turns.Open();
        await _turns.WaitAsync(CancellationToken.None).AsTask().AtOnceAsync();
    }

    [Fact]
    public async Task While_it_fails_one_after_the_other_has_its_turn_in_the_order_they_came()
    {
        _turns.Close();
        var all = Enumerable.Range(0, 4).Select(_ => _turns.WaitAsync(CancellationToken.None).AsTask()).ToArray();
        for (var i = 0; i < all.Length; i++)
        {
            await TestMachine.UntilIdleAsync();
            Every.Item(all[i..], t => Assert.False(t.IsCompleted));
            await all[i];
        }
    }

    [Fact]
    public async Task One_that_is_answered_lets_all_go_and_one_that_has_gone_takes_no_turn()
    {
        _turns.Close();
        using var gone = new CancellationTokenSource();
        var leaves = _turns.WaitAsync(gone.Token).AsTask();
        var all = Enumerable.Range(0, 1_000).Select(_ => _turns.WaitAsync(CancellationToken.None).AsTask()).ToArray();
        await gone.CancelAsync();
        await leaves.AtOnceAsync();
        await TestMachine.UntilIdleAsync();
        Assert.Contains(all, t => !t.IsCompleted);
        _turns.Open();
        await Task.WhenAll(all).AtOnceAsync();
    }
}
