using System.Net;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using static Baton.TestLibrary.TestUsers;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>A named user through a real gateway to a real node.</summary>
public sealed class HttpUsersTests(HttpUsersTests.OneNode fixture) : IClassFixture<HttpUsersTests.OneNode>
{
    private const string Message = """{"messages":[{"payload":"YQ=="}]}""";

    [Fact, Tier(Tier.Nightly)]
    public async Task A_user_has_exactly_its_rights_from_its_creation_to_its_removal()
    {
        using var http = new HttpClient { BaseAddress = fixture.Cluster.Gateway, Timeout = OneCluster.Patience };
        var standalone = (await fixture.Cluster.Client.TopologyAsync(CancellationToken.None)).Channels
            .Single(c => c.Name != Core.Cluster.MetadataChannel.Name).Name;
        await CommandAsync(
            new CreateTopic("other"),
            Put("alice"),
            new CreateAcls([OnTopic("alice", AclOperation.All, "Orders"), OnTopic("alice", AclOperation.Write, standalone)]));

        Assert.Equal(HttpStatusCode.OK, await StatusAsync("POST", "channels/Orders-0/messages", Message));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("GET", "channels/Orders-0/messages"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("POST", $"channels/{standalone}/messages", Message));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync("GET", "channels/Orders-7/messages"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("POST", "channels/other-0/messages", Message));
        foreach (var path in new[] { $"channels/{standalone}/messages", "channels/absent/messages", "metadata/users", "status/cluster" })
        {
            Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("GET", path));
        }

        using var list = await http.SendAsAsync(Basic("alice"), "GET", "metadata/topics");
        var topics = (await list.Content.ReadFromJsonAsync<MetadataAnswer>(BatonJson.Options))!.Topics!;
        Assert.Equal("Orders", KafkaNames.Of(Assert.Single(topics)));

        var poll = StatusAsync("GET", "channels/Orders-0/messages?from=2&waitMs=60000");
        await CommandAsync(new DeleteUser("alice"));
        Assert.Equal(HttpStatusCode.Unauthorized, await poll);
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync("POST", "channels/Orders-0/messages", Message));

        async Task<HttpStatusCode> StatusAsync(string method, string path, string? body = null)
        {
            using var response = await http.SendAsAsync(Basic("alice"), method, path, body);
            return response.StatusCode;
        }
    }

    private async Task CommandAsync(params MetadataCommand[] commands)
    {
        using var body = ClusterClient.Json(new MetadataCommandsRequest(commands));
        var response = await fixture.Cluster.Client.NodeAsync<MetadataCommandsResponse>(
            fixture.Cluster.Gateway, HttpMethod.Post, "metadata/commands", body, asControlPlane: false, CancellationToken.None);
        Assert.Equal(200, response.Status);
    }

    public sealed class OneNode() : OneCluster("http-users")
    {
        protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
        {
            Nodes = 1,
            Channels = 1,
            GatewaySettings = Settings(("Gateway__HoldMs", "60000")),
            NodeSettings = Settings(("Metadata__ForwardTimeoutMs", "60000"), ("Node__ControlPlaneTimeoutMs", "60000")),
        };
    }
}
