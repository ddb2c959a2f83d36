using Baton.Core.Log.Fairness;

namespace Baton.Core.Tests.Log.Fairness;

public sealed class StreamWindowTests
{
    private const int WindowBytes = 16 * 1024 * 1024;

    [Fact]
    public void Light_topics_pass_one_that_fills_the_window_until_twice_that_is_in_flight()
    {
        var window = new StreamWindow(WindowBytes);
        for (var n = 0; n < 100; n++)
        {
            window.Add("bulk", window.RoomFor("bulk", partitions: 1));
        }

        Assert.Equal(WindowBytes, window.Bytes);

        for (var n = 0; n < 1_000; n++)
        {
            window.Add($"light{n}", window.RoomFor($"light{n}", partitions: 1));
        }

        Assert.Equal(2 * WindowBytes, window.Bytes);
    }
}
