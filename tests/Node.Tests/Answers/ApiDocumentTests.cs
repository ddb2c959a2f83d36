using Baton.Edge.Queries;
using Baton.Node.Hosting.Access;
using Baton.Node.Hosting.Status;
using Baton.Node.Tests.Settings;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;

namespace Baton.Node.Tests.Answers;

/// <summary><c>docs/openapi.yaml</c> says what a node answers.</summary>
public sealed class ApiDocumentTests
{
    [Fact]
    public async Task It_has_every_path_of_a_node_with_its_secret_and_its_query_and_no_other()
    {
        await using var app = NodeApplication.Build([], builder => builder.Configuration.AddInMemoryCollection(NodeSettingsTests.Good()));
        var endpoints = ((IEndpointRouteBuilder)app).DataSources.SelectMany(s => s.Endpoints).OfType<RouteEndpoint>();

        (await ApiDocument.ReadAsync()).AssertHasRoutesOf(ApiDocument.Node, [.. endpoints.SelectMany(RoutesOf)]);
    }

    [Fact]
    public async Task Its_schemas_are_as_the_types() => (await ApiDocument.ReadAsync()).AssertHasTypesOf(typeof(NodeHealth).Assembly);

    private static IEnumerable<ApiRoute> RoutesOf(RouteEndpoint endpoint) =>
        endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods.Select(method => new ApiRoute(
            method,
            endpoint.RoutePattern.RawText!.TrimEnd('/'),
            [endpoint.Metadata.GetMetadata<RequiredCaller>()?.Caller switch
            {
                Caller.Anyone => ApiDocument.Nothing,
                Caller.Client => "clientSecret",
                Caller.Replication => "replicationSecret",
                _ => "controlSecret",
            }],
            endpoint.Metadata.GetMetadata<KnownQuery>()?.Names ?? []));
}
