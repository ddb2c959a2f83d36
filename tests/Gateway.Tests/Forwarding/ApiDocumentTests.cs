using Baton.Gateway.Access;
using Baton.Gateway.Status;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;

namespace Baton.Gateway.Tests.Forwarding;

/// <summary><c>docs/openapi.yaml</c> says what a gateway answers or passes on.</summary>
public sealed class ApiDocumentTests
{
    [Fact]
    public async Task It_has_every_path_of_a_gateway_with_its_secret_and_no_other()
    {
        await using var app = GatewayApplication.Build(
            [], builder => builder.Configuration.AddInMemoryCollection(TestGateway.Good()));
        var endpoints = ((IEndpointRouteBuilder)app).DataSources.SelectMany(s => s.Endpoints).OfType<RouteEndpoint>();

        (await ApiDocument.ReadAsync()).AssertHasRoutesOf(ApiDocument.Gateway, [.. endpoints.SelectMany(RoutesOf)]);
    }

    [Fact]
    public async Task Its_schemas_are_as_the_types() => (await ApiDocument.ReadAsync()).AssertHasTypesOf(typeof(GatewayHealth).Assembly);

    private static IEnumerable<ApiRoute> RoutesOf(RouteEndpoint endpoint) =>
        endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods.Select(method => new ApiRoute(
            method,
            endpoint.RoutePattern.RawText!.TrimEnd('/'),
            [endpoint.Metadata.GetMetadata<ClientAccess.Anyone>() is null ? "clientSecret" : ApiDocument.Nothing],
            Query: null));
}
