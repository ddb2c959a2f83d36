namespace Baton.TestLibrary;

/// <summary>Awaits what must wait for no timer. Virtual time would otherwise pass unnoticed.</summary>
internal static class AtOnce
{
    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromMilliseconds(1);

    public static Task AtOnceAsync(this Task task) => task.WaitAsync(ShortestTimeout, TestMachine.Time);

    public static Task<T> AtOnceAsync<T>(this Task<T> task) => task.WaitAsync(ShortestTimeout, TestMachine.Time);
}
