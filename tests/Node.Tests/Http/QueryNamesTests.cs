using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Queries;
using Baton.Node.Tests.Harness;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Http;

public sealed class QueryNamesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData("?dryrun=true", null)]
    [InlineData("?code=key&clientId=default", null)]
    [InlineData("?dryRun=true&dry-run=1", "dry-run")]
    [InlineData("?x%0D%0Ay=1", "x??y")]
    public void An_order_is_refused_for_a_name_that_its_path_does_not_know(string query, string? unknown)
    {
        var context = Request("POST", query);
        if (unknown is null)
        {
            QueryNames.Check(context, "dryRun");
            return;
        }

        var refused = Assert.Throws<ApiException>(() => QueryNames.Check(context, "dryRun"));
        Assert.Equal(ApiErrorCode.InvalidArgument, refused.Error.Code);
        Assert.Contains($"parameter '{unknown}'", refused.Message, StringComparison.Ordinal);
        Assert.Contains("accepts dryRun.", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?from=3", "")]
    [InlineData("?fromLsn=3&From=1&limit=5", "fromLsn, limit")]
    public void A_read_is_told_which_names_it_was_answered_without(string query, string ignored)
    {
        var context = Request("GET", query);
        QueryNames.Check(context, "from");
        Assert.Equal(ignored, context.Response.Headers[BatonHeaders.IgnoredQuery].ToString());
    }

    [Fact]
    public async Task Every_order_to_a_node_is_checked_before_anything_else_and_reads_go_on()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        var orders = 0;
        foreach (var endpoint in node.Services.GetServices<EndpointDataSource>().SelectMany(s => s.Endpoints).OfType<RouteEndpoint>())
        {
            if (endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods.Contains("POST", StringComparer.Ordinal))
            {
                // Every parameter takes a number, which can be a channel's name too.
                var parts = endpoint.RoutePattern.PathSegments.Select(s => (s.Parts[0] as RoutePatternLiteralPart)?.Content ?? "1");
                var order = node.PostRawAsync($"{string.Join('/', parts)}?dryRun=true", "{}", node.Control);
                var problem = await TestNode.ProblemAsync(order, ApiErrorCode.InvalidArgument);
                Assert.Contains("'dryRun'", problem.Detail, StringComparison.Ordinal);
                orders++;
            }
        }

        Assert.InRange(orders, 15, 100);
        await node.AppendAsync(channel, "one", "two");
        using var read = await node.Client.GetAsync($"channels/{channel}/messages?fromLsn=2&max=10");
        Assert.Equal("fromLsn", read.Headers.GetValues(BatonHeaders.IgnoredQuery).Single());
        Assert.Contains("\"lsn\":1,", await read.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static DefaultHttpContext Request(string method, string query)
    {
        var context = new DefaultHttpContext();
        (context.Request.Method, context.Request.QueryString) = (method, new QueryString(query));
        return context;
    }
}
