using Baton.Core.Http.Routes;
using Baton.Gateway.Access;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;

namespace Baton.Gateway.Tests.Failover.Forwarding;

/// <summary><c>docs/openapi.yaml</c> says what a gateway answers or passes on.</summary>
public sealed class ApiDocumentTests
{
    [Fact]
    public async Task It_has_every_path_of_a_gateway_with_its_secret_and_no_other()
    {
        await using var app = GatewayApplication.Build(
            [], builder => builder.Configuration.AddInMemoryCollection(TestGateway.Good()));
        var endpoints = ((IEndpointRouteBuilder)app).DataSources.SelectMany(s => s.Endpoints).OfType<RouteEndpoint>().ToList();

        Assert.Equal(
            [MessageRoutes.AnyTransactionPath, MetadataRoutes.AnyPath, MetadataRoutes.AnyPath],
            endpoints.Where(e => e.Metadata.GetMetadata<HttpRoute>() is null).Select(e => e.RoutePattern.RawText).Order());
        (await ApiDocument.ReadAsync()).AssertHasRoutesOf(ApiDocument.Gateway, [.. endpoints.SelectMany(RoutesOf)]);
    }

    private static IEnumerable<ApiRoute> RoutesOf(RouteEndpoint endpoint) =>
        endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods.Select(method => new ApiRoute(
            method,
            endpoint.RoutePattern.RawText!,
            [endpoint.Metadata.GetMetadata<ClientAccess.Anyone>() is null ? "clientSecret" : ApiDocument.Nothing],
            Query: null));
}
