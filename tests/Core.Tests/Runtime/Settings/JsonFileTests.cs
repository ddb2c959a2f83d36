using Baton.Core.Runtime.Settings;

namespace Baton.Core.Tests.Runtime.Settings;

public sealed class JsonFileTests
{
    [Fact]
    public void Comments_and_trailing_commas_are_allowed()
    {
        Assert.True(JsonFile.TryParse<Secrets>("// mine\n{ \"key\": \"k\", /* old */ }", out var read, out _));
        Assert.Equal("k", read.Key);
    }

    [Theory]
    [InlineData(" \n", "it is empty.")]
    [InlineData("null", "it is not a JSON object.")]
    [InlineData("[\"hunter2\"]", "it is not a JSON object.")]
    [InlineData("{\n  \"key\": thunter2\n}", "line 2, column 11 is not valid JSON.")]
    [InlineData("{\"key\": \"hunter2\"} {}", "line 1, column 20 is not valid JSON.")]
    [InlineData("{\n\"key\": [\"hunter2\"]}", "'key' on line 2 has the wrong kind of value.")]
    public void A_problem_has_its_position_and_no_value(string text, string expected)
    {
        Assert.False(JsonFile.TryParse<Secrets>(text, out _, out var problem));
        Assert.StartsWith(expected, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    private sealed record Secrets(string? Key);
}
