using Baton.Core.Runtime.Settings;

namespace Baton.Core.Tests.Runtime.Settings;

public sealed class DurationTextTests
{
    [Theory]
    [InlineData("7d", 604_800_000)]
    [InlineData("1H", 3_600_000)]
    [InlineData(" 90 s ", 90_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("1H30M", 5_400_000)]
    [InlineData("1 hour 30 minutes", 5_400_000)]
    [InlineData("1.5h", 5_400_000)]
    [InlineData(".5s", 500)]
    [InlineData("250ms", 250)]
    [InlineData("2w", 1_209_600_000)]
    [InlineData("0s", 0)]
    [InlineData("PT30M", 1_800_000)]
    [InlineData("P1DT0.5S", 86_400_500)]
    [InlineData("9223372036854775807ms", long.MaxValue)]
    public void A_duration_is_read_as_people_type_it(string text, long expected)
    {
        Assert.True(DurationText.TryParse(text, bareUnit: null, out var milliseconds, out _));
        Assert.Equal(expected, milliseconds);
        Assert.True(DurationText.TryParse(DurationText.Format(expected), bareUnit: null, out var again, out _));
        Assert.Equal(expected, again);
    }

    [Theory]
    [InlineData("", "give a duration")]
    [InlineData("soon", "give a duration")]
    [InlineData("-5s", "give a duration")]
    [InlineData("1,5h", "give a duration")]
    [InlineData("1.000", "give a duration")]
    [InlineData("1 000", "give a duration")]
    [InlineData("1h30", "give a duration")]
    [InlineData("1m1h", "give a duration")]
    [InlineData("1y", "give a duration")]
    [InlineData("P1M", "give a duration")]
    [InlineData("PT", "give a duration")]
    [InlineData("1GB", "give a duration")]
    [InlineData("6M", "minutes or months")]
    [InlineData("0.5ms", "whole number of milliseconds")]
    [InlineData("9223372036854775808", "too long")]
    [InlineData("9223372036854775807w", "too long")]
    [InlineData("99999999999999999999999999999999999d", "too long")]
    public void Anything_else_is_rejected_with_the_fix(string text, string expected)
    {
        Assert.False(DurationText.TryParse(text, DurationText.Millisecond, out _, out var fix));
        Assert.Contains(expected, fix, StringComparison.Ordinal);
    }

    [Fact]
    public void A_bare_number_has_the_unit_that_the_caller_gives_it()
    {
        Assert.True(DurationText.TryParse("90", DurationText.Second, out var milliseconds, out _));
        Assert.Equal(90_000, milliseconds);
        Assert.False(DurationText.TryParse("90", bareUnit: null, out _, out _));
    }

    [Fact]
    public void A_capital_M_is_minutes_where_months_would_be_too_long()
    {
        Assert.True(DurationText.TryParse("30M", bareUnit: null, out var milliseconds, out _, mostMs: DurationText.Week));
        Assert.Equal(1_800_000, milliseconds);
    }
}
