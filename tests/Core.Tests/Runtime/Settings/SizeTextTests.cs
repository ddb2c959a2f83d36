using Baton.Core.Runtime.Settings;

namespace Baton.Core.Tests.Runtime.Settings;

public sealed class SizeTextTests
{
    [Theory]
    [InlineData("1048576", 1_048_576)]
    [InlineData("10 bytes", 10)]
    [InlineData("1GB", 1_000_000_000)]
    [InlineData("1g", 1_000_000_000)]
    [InlineData("1GiB", 1_073_741_824)]
    [InlineData("1Gi", 1_073_741_824)]
    [InlineData("512mb", 512_000_000)]
    [InlineData(" 1.5 KiB ", 1_536)]
    [InlineData("1.1KiB", 1_126)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void A_size_is_read_as_people_type_it(string text, long expected)
    {
        Assert.True(SizeText.TryParse(text, out var bytes, out _));
        Assert.Equal(expected, bytes);
    }

    [Theory]
    [InlineData("", "give a size")]
    [InlineData("GB", "give a size")]
    [InlineData("-1GB", "give a size")]
    [InlineData("1,5GB", "give a size")]
    [InlineData("1.000", "give a size")]
    [InlineData("7d", "give a size")]
    [InlineData("8EiB", "too large")]
    [InlineData("9223372036854775808", "too large")]
    [InlineData("99999999999999999999999999999999999GB", "too large")]
    public void Anything_else_is_rejected_with_the_fix(string text, string expected)
    {
        Assert.False(SizeText.TryParse(text, out _, out var fix));
        Assert.Contains(expected, fix, StringComparison.Ordinal);
    }
}
