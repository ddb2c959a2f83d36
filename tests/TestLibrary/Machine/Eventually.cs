namespace Baton.TestLibrary;

/// <summary>Lets time pass until a condition holds. In virtual time it is checked only when no code can run.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    public static Task HoldsAsync(Func<bool> condition, string what) => HoldsAsync(() => Task.FromResult(condition()), what);

    public static Task HoldsAsync(Func<Task<bool>> condition, string what) => HoldsAsync(condition, () => what);

    public static async Task HoldsAsync(Func<Task<bool>> condition, Func<string> what)
    {
        var time = TestMachine.Time;
        var began = time.GetTimestamp();
        await TestMachine.UntilNextPollAsync(TimeSpan.Zero);
        while (!await condition())
        {
            if (time.GetElapsedTime(began) > Limit)
            {
                Assert.Fail($"not within {Limit.TotalSeconds} s: {what()}");
            }

            await TestMachine.UntilNextPollAsync(Interval);
        }
    }
}
