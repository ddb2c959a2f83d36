using System.Text.Json.Nodes;

namespace Baton.Cluster.Tests.ReleasedData;

public sealed class ContainmentTests
{
    [Theory]
    [InlineData("""{"a":1}""", """{"b":2,"a":1}""")]
    [InlineData("""[1,{"a":1}]""", """[0,1,3,{"a":1,"b":2}]""")]
    [InlineData("null", "null")]
    public void An_answer_may_say_more(string then, string now) => Assert.Null(Difference(then, now));

    [Theory]
    [InlineData("""{"a":[{"b":1}]}""", """{"a":[{"b":2}]}""", "the answer.a[0].b was 1, and now is 2")]
    [InlineData("""{"a":1}""", "{}", "the answer.a was 1, and now is nothing")]
    [InlineData("[1,2]", "[2,1,3]", "the answer has 3 entries, and lacks 2")]
    [InlineData("[1,1]", "[1]", "the answer has 1 entries, and lacks 1")]
    public void One_that_says_less_or_else_is_told_where(string then, string now, string difference) =>
        Assert.Equal(difference, Difference(then, now));

    private static string? Difference(string then, string now) => Containment.Difference(JsonNode.Parse(then), JsonNode.Parse(now));
}
