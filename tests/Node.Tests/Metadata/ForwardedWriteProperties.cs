using System.Globalization;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Metadata;

/// <summary>
/// Any mix of appends to partitions, first ones among them, and of commands, at any node, with a gateway's stamp and without: nodes number
/// what they send on, to many logs at once, and each write is in its log once, where its answer says.
/// </summary>
public sealed class ForwardedWriteProperties(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Topics = 6;
    private const int Rounds = 12;
    private const int Writes = 16;

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Every_acknowledged_write_is_in_the_log_once_where_its_answer_says(int seed)
    {
        var random = new Random(Seeds.First + seed);
        await using var scene = await CatalogueScene.StartAsync(fixture);
        TestNode[] nodes = [.. scene.Nodes];
        var sequence = 0;
        Dictionary<string, (string Channel, long Lsn)> acknowledged = new(StringComparer.Ordinal);
        for (var round = 0; round < Rounds; round++)
        {
            List<Task<(string Payload, (string Channel, long Lsn) At)>> writes = [];
            for (var i = random.Next(1, Writes); i > 0; i--)
            {
                var (node, name) = (nodes[random.Next(nodes.Length)], string.Create(CultureInfo.InvariantCulture, $"w-{round}-{i}"));
                var stamp = random.Next(3) == 0
                    ? string.Create(CultureInfo.InvariantCulture, $"gw-0123456789abcdef-{i};{++sequence}")
                    : null;
                writes.Add(random.Next(4) == 0 ? CommandAsync(
                    node, name, stamp) : AppendAsync(node, $"t{random.Next(Topics)}-0", name, stamp));
            }

            foreach (var (payload, at) in await Task.WhenAll(writes))
            {
                acknowledged[payload] = at;
            }
        }

        var there = new List<(string Payload, (string Channel, long Lsn) At)>();
        foreach (var channel in acknowledged.Values.Select(a => a.Channel).Distinct().Where(c => c.Length > 0))
        {
            var leader = scene.Node(scene.Plane.State.Channels[channel].Leader!);
            there.AddRange((await leader.ReadAsync(channel)).Messages.Select(m => (Encoding.UTF8.GetString(m.Payload), (channel, m.Lsn))));
        }

        var groups = (await CatalogueScene.ReadAsync(nodes[0], "groups?max=1000")).Groups!.Select(g => g.GroupId);
        Assert.Equal(acknowledged.Where(a => a.Value.Channel.Length > 0).Select(a => (a.Key, a.Value)).Order(), there.Order());
        Assert.Equal(acknowledged.Where(a => a.Value.Channel.Length == 0).Select(a => a.Key).Order(StringComparer.Ordinal), groups);
    }

    private static async Task<(string Payload, (string Channel, long Lsn) At)> CommandAsync(TestNode node, string name, string? stamp)
    {
        var written =
            await TestNode.OkAsync<MetadataCommandsResponse>(CatalogueScene.SendAsync(
            node, stamp, node.Client, new CreateConsumerGroup(name)));
        return (name, ("", written.FirstLsn));
    }

    private static async Task<(
        string Payload, (string Channel, long Lsn) At)> AppendAsync(TestNode node, string channel, string name, string? stamp)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"channels/{channel}/messages", UriKind.Relative))
        {
            Content =
                new StringContent($$"""{"messages":[{"payload":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(name))}}"}]}""",
                Encoding.UTF8, "application/json"),
        };
        if (stamp is not null)
        {
            request.Headers.Add(BatonHeaders.Producer, stamp);
        }

        return (name, (channel, (await TestNode.OkAsync<AppendResponse>(node.Client.SendAsync(request))).FirstLsn));
    }
}
