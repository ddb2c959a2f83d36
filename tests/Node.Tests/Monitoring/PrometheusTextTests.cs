namespace Baton.Node.Tests.Monitoring;

/// <summary>The reader that checks scrapes rejects what is not in the format.</summary>
public sealed class PrometheusTextTests
{
    [Theory]
    [InlineData("")]
    [InlineData("# HELP a x\n# TYPE a gauge\na 1")]
    [InlineData("a 1\n")]
    [InlineData("# TYPE a gauge\na 1\n")]
    [InlineData("# HELP a x\na 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\n# HELP a x\n# TYPE a gauge\na 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\nb 1\n")]
    [InlineData("# HELP a x\n# TYPE a counter\na 1\n")]
    [InlineData("# HELP a_total x\n# TYPE a_total gauge\na_total 1\n")]
    [InlineData("# HELP a_total x\n# TYPE a_total counter\na_total -1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{x=\"1\"} 1\na{x=\"1\"} 2\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{x=\"1\",x=\"2\"} 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{x=\"a\"b\"} 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{x=\"a\\b\"} 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{x=1} 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na{} 1\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\na one\n")]
    [InlineData("# HELP a x\n# TYPE a gauge\n\na 1\n")]
    [InlineData("# HELP h x\n# TYPE h histogram\nh_bucket{le=\"1\"} 1\nh_sum 1\nh_count 1\n")]
    [InlineData("# HELP h x\n# TYPE h histogram\nh_bucket{le=\"1\"} 2\nh_bucket{le=\"+Inf\"} 1\nh_sum 1\nh_count 1\n")]
    [InlineData(
        "# HELP h x\n# TYPE h histogram\nh_bucket{le=\"2\"} 1\nh_bucket{le=\"1\"} 1\nh_bucket{le=\"+Inf\"} 1\nh_sum 1\nh_count 1\n")]
    [InlineData("# HELP h x\n# TYPE h histogram\nh_bucket{le=\"+Inf\"} 1\nh_sum 1\nh_count 2\n")]
    [InlineData("# HELP h x\n# TYPE h histogram\nh_bucket{le=\"+Inf\"} 1\nh_count 1\n")]
    public void The_reader_takes_nothing_else(string text) =>
        Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => PrometheusText.Parse(text));
}
