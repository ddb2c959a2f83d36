using Baton.Core.Runtime.Settings;

namespace Baton.Core.Tests.Runtime.Settings;

public sealed class SpellingTests
{
    private static readonly string[] Names = ["status", "switchover", "topics", "rpo", "--json", "retention.ms", "retention.bytes"];

    [Theory]
    [InlineData("stauts", "status")]
    [InlineData("STATUS", "status")]
    [InlineData("topic", "topics")]
    [InlineData("switch", "switchover")]
    [InlineData("rop", "rpo")]
    [InlineData("-json", "--json")]
    [InlineData("retension.ms", "retention.ms")]
    [InlineData("banana", null)]
    [InlineData("s", null)]
    [InlineData("", null)]
    public void Only_a_close_name_is_suggested(string typed, string? expected) => Assert.Equal(expected, Spelling.Closest(typed, Names));
}
