using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Metadata;

/// <summary>Appends to partitions of topics that are not there, or whose names have "_v" in them.</summary>
public sealed class FirstAppendTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Right = """{"messages":[{"payload":"YQ=="}]}""";

    [Fact]
    public async Task One_that_is_refused_creates_no_topic()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var node = scene.Leader;
        var before = (await CatalogueScene.StatusAsync(node)).Lsn;
        string[] wrong =
        [
            "",
            "{",
            "{}",
            """{"messages":[]}""",
            """{"messages":[{"payload":"hello world"}]}""",
            """{"messages":[{"payload":"YQ=="},{}]}""",
            """{"messages":[{"payload":"YQ==","vchannel":"other_v1"}]}""",
            """{"messages":[{"payload":"YQ==","vchannel":"fresh-0_vcontrol"}]}""",
            """{"messages":[{"payload":"YQ=="}],"producer":{"id":"P 1","sequence":1}}""",
        ];
        foreach (var body in wrong)
        {
            await TestNode.ProblemAsync(node.PostRawAsync("channels/fresh-0/messages", body), ApiErrorCode.InvalidArgument);
        }

        await TestNode.ProblemAsync(node.PostRawAsync("channels/fresh-0/messages?dryRun=true", Right), ApiErrorCode.InvalidArgument);
        await TestNode.ProblemAsync(SendAsync(node, "application/json", Right, "no stamp"), ApiErrorCode.InvalidArgument);
        await TestNode.ProblemAsync(SendAsync(node, "text/plain", Right), ApiErrorCode.InvalidArgument);
        await TestNode.ProblemAsync(SendAsync(node, AppendFrames.MediaType, Right), ApiErrorCode.InvalidArgument);
        var large = new AppendRequest([new MessageBody([1]), new MessageBody(new byte[(1 << 20) + 1])]);
        await TestNode.ProblemAsync(node.PostAsync("channels/fresh-0/messages", large), ApiErrorCode.PayloadTooLarge);

        Assert.Equal(before, (await CatalogueScene.StatusAsync(node)).Lsn);
        await TestNode.ProblemAsync(node.Client.GetAsync("metadata/topics/fresh"), ApiErrorCode.NotFound);
        await TestNode.OkAsync<AppendResponse>(node.PostRawAsync("channels/fresh-0/messages", Right));
        Assert.Equal("fresh", (await CatalogueScene.ReadAsync(node, "topics")).Topics!.Single().Name);
    }

    [Fact]
    public async Task A_topic_with_a_vchannels_mark_in_its_name_is_written_and_read_by_that_name()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var created = await CatalogueScene.WriteAsync(scene.Follower, new CreateTopic("page_views", 2));
        Assert.Equal(["page_.views.0", "page_.views.1"], created.Topics!.Single().Partitions.Select(p => p.Channel));
        foreach (var node in scene.Nodes)
        {
            await node.AppendAsync("page_views-1", "shown");
            await node.AppendAsync("item_views-0", "created by the first append");
        }

        var leader = scene.Node(scene.Plane.State.Channels["page_.views.1"].Leader!);
        Assert.Equal(["shown", "shown"], await leader.TextsAsync("page_views-1"));
        Assert.Equal("page_.views.1", (await leader.StatusAsync("page_views-1")).Channel);
        Assert.Equal(["item_views", "page_views"], (await CatalogueScene.ReadAsync(scene.Leader, "topics")).Topics!.Select(t => t.Name));

        await CatalogueScene.WriteAsync(scene.Leader, new DeleteTopic("page_views"));
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("page_views"));
        await scene.Follower.AppendAsync("page_views-0-g2", "of the second life");
    }

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, string type, string body, string? stamp = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "channels/fresh-0/messages");
        request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(type);
        if (stamp is not null)
        {
            request.Headers.Add(BatonHeaders.Producer, stamp);
        }

        return await node.Client.SendAsync(request);
    }
}
