using Baton.Core.Http.Routes;
using Baton.Node.Tests.Runtime.Settings;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;

namespace Baton.Node.Tests.Http;

/// <summary><c>docs/openapi.yaml</c> says what a node answers.</summary>
public sealed class ApiDocumentTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task It_has_every_path_of_a_node_with_its_secret_and_its_query_and_no_other()
    {
        await using var app = NodeApplication.Build([], builder => builder.Configuration.AddInMemoryCollection(NodeSettingsTests.Good()));
        var endpoints = ((IEndpointRouteBuilder)app).DataSources.SelectMany(s => s.Endpoints).OfType<RouteEndpoint>();

        (await ApiDocument.ReadAsync()).AssertHasRoutesOf(ApiDocument.Node, [.. endpoints.Select(RouteOf)]);
    }

    private static ApiRoute RouteOf(RouteEndpoint endpoint)
    {
        var route = endpoint.Metadata.GetMetadata<HttpRoute>();
        Assert.True(route is not null, $"{endpoint.DisplayName} is mapped without a definition.");
        return new ApiRoute(route.Method.Method, endpoint.RoutePattern.RawText!, [ApiDocument.SecretOf(route.Caller)], route.QueryNames);
    }
}
