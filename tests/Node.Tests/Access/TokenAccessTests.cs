using System.Net;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Core.Access.AclOperation;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Node.Tests.Access;

/// <summary>Access tokens at nodes, and a node without the client secret.</summary>
public sealed class TokenAccessTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Message = """{"messages":[{"payload":"YQ=="}],"producer":{"id":"p","sequence":1}}""";

    private TestIssuer _issuer = null!;
    private CatalogueScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await TestIssuer.StartAsync();
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 1, _issuer.Settings);
        await CatalogueScene.WriteAsync(_scene.Leader, new CreateTopic("t"), new CreateAcls([OnTopic("role:writer", Write, "t")]));
        await _scene.Leader.LeadsAsync("t-0", 1);
    }

    public async ValueTask DisposeAsync()
    {
        await _scene.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task A_token_has_the_rights_of_its_acls_and_producer_ids_of_its_own()
    {
        await CatalogueScene.WriteAsync(_scene.Leader, new CreateAcls([OnTopic("*", All, "t")]));
        string[] writers = [_issuer.Token("one", 600, "writer"), _issuer.Token("two", 600, "writer"), _issuer.Token("one", 900, "writer")];

        foreach (var token in writers)
        {
            await TestNode.OkAsync<AppendResponse>(SendAsync(token, "POST", "channels/t-0/messages", Message));
        }

        Assert.Equal(["a", "a"], await _scene.Leader.TextsAsync("t-0"));
        await TestNode.ProblemAsync(SendAsync(writers[0], "GET", "channels/t-0/messages"), ApiErrorCode.Forbidden);
        await TestNode.ProblemAsync(SendAsync(_issuer.Token("one"), "POST", "channels/t-0/messages", Message), ApiErrorCode.Forbidden);
        Assert.Empty((await TestNode.OkAsync<MetadataAnswer>(SendAsync(_issuer.Token("one"), "GET", "metadata/topics"))).Topics!);
        await TestNode.ProblemAsync(SendAsync(_issuer.Token("one", -1, "writer"), "GET", "metadata/topics"), ApiErrorCode.Unauthorized);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_superusers_token_opens_the_client_routes_but_no_stream_and_no_route_of_the_cluster()
    {
        foreach (var path in new[] { "metrics", "metadata/users", "channels/t-0/messages" })
        {
            using var response = await SendAsync(_issuer.AdminToken(), "GET", path);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            await TestNode.ProblemAsync(SendAsync(_issuer.Token("one", 600, "writer"), "GET", path), ApiErrorCode.Forbidden);
        }

        foreach (var path in new[] { "link", "mirror/route", "channels/t-0/history" })
        {
            await TestNode.ProblemAsync(SendAsync(_issuer.AdminToken(), "GET", path), ApiErrorCode.Forbidden);
        }
    }

    [Theory]
    [InlineData("oid:one")]
    [InlineData("role:writer")]
    public async Task No_new_user_takes_the_name_of_a_token(string name) =>
        await TestNode.ProblemAsync(CatalogueScene.SendAsync(_scene.Leader, Put(name)), ApiErrorCode.InvalidArgument);

    [Fact]
    public async Task With_the_client_secret_off_a_node_takes_the_gateway_secret_and_forwards_tokens()
    {
        const string gateway = "gateway-secret-of-the-test";
        var node = await _scene.AddAsync(
            "n2", [.. _issuer.Settings, ("Cluster:AcceptClientSecret", "false"), ("Cluster:GatewaySecret", gateway)]);

        await TestNode.ProblemAsync(node.Client.GetAsync("metadata/status"), ApiErrorCode.Unauthorized);
        await TestNode.OkAsync<MetadataStatus>(node.Anonymous.SendAsAsync($"Bearer {gateway}", "GET", "metadata/status"));
        var betweenNodes = node.Anonymous.SendAsAsync($"Bearer {gateway}", "GET", "channels/t-0/history");
        await TestNode.ProblemAsync(betweenNodes, ApiErrorCode.Unauthorized);
        await TestNode.OkAsync<MetadataCommandsResponse>(node.Anonymous.SendAsAsync(
            $"Bearer {_issuer.AdminToken()}", "POST", "metadata/commands", """{"commands":[{"type":"CreateTopic","name":"u"}]}"""));
    }

    private Task<HttpResponseMessage> SendAsync(string token, string method, string path, string? json = null) =>
        _scene.Leader.Anonymous.SendAsAsync($"Bearer {token}", method, path, json);
}
