using System.Globalization;
using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;

namespace Baton.Node.Tests.Http;

/// <summary>All bodies that a node takes, with every mistake in each member. None is a fault; what is refused changes nothing.</summary>
public sealed class MistakenBodiesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    /// <summary>Stands for a number that is higher in each request.</summary>
    private const string Higher = "424242";

    /// <summary>Stands for the id that the path or the body is about.</summary>
    private const string Id = "313131";

    private long _number = 1_000;

    [Fact, Tier(Tier.Gate)]
    public async Task No_mistake_in_a_channels_body_is_a_fault_and_none_that_is_refused_writes()
    {
        string[] channels = ["plain", "begun", "txn", "switched", "followed-1", "followed-2", "followed-3"];
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, channels);
        await using var node = await TestNode.StartAsync(fixture, plane);
        foreach (var channel in channels)
        {
            await node.LeadsAsync(channel, 1);
        }

        foreach (var channel in channels.Where(c => c.StartsWith("followed", StringComparison.Ordinal)))
        {
            await Pair.Of(channel).FollowAsync(node);
        }

        var begun = await TestNode.OkAsync<BeginTransactionResponse>(
            node.PostAsync("channels/txn/transactions", new BeginTransactionRequest(3_600_000)));
        var dropped = Convert.ToBase64String("""{"kind":"drop","vchannels":["src-followed-3_v1"],"resourceKeys":[]}"""u8);
        await TryAsync(
            node,
            async channel => (await node.StatusAsync(channel)).LastLsn,
            new("channels/plain/messages", """
                {"messages":[{"payload":"YQ==","vchannel":"plain_v1","key":"k"},{"payload":""}],"producer":{"id":"p","sequence":424242}}
                """, "plain"),
            new("channels/begun/transactions", """{"keepaliveMs":3600000}"""),
            new($"channels/txn/transactions/{begun.TxnId}/messages", """
                {"messages":[{"payload":"YQ=="}],"producer":{"id":"p","sequence":424242}}
                """, "txn"),
            new("channels/plain/control", """
                {"broadcastId":424242,"vchannel":"plain_v1","message":{"kind":"drop","vchannels":["plain_v1","plain_v2"],"payload":"YQ==",
                "resourceKeys":[{"domain":"collection","key":"k","shared":true}]}}
                """, "plain"),
            new("channels/switched/control", """
                {"broadcastId":424242,"vchannel":"switched","message":{"kind":"alterReplicateConfig","vchannels":["switched"],
                "resourceKeys":[],"alterReplicateConfig":{"forced":false,"ignored":false,"configuration":{
                "topology":{"edges":[{"source":"a","target":"b"}]},
                "clusters":[{"clusterId":"b","uri":"http://b.example","pchannels":["switched"],"token":"t"},
                {"clusterId":"a","uri":"http://a.example","pchannels":["there"],"token":"t"}]}}}}
                """, "switched"),
            new("channels/followed-1/replicate", """
                {"clusterId":"a","channel":"src-followed-1","followed":{"clusterId":"c","channel":"c-1","lsn":1,"timeTick":1},
                "records":[{"lsn":424242,"timeTick":424242,"type":"message","vchannel":"src-followed-1_v1","key":"k","payload":"YQ==",
                "txnId":7,"keepaliveMs":0,"broadcastId":7,"commitLsn":1,"source":{"clusterId":"c","channel":"c-1","lsn":1,"timeTick":1}}]}
                """, "followed-1"),
            new("channels/followed-2/replicate", """
                {"clusterId":"a","channel":"src-followed-2","records":[
                {"lsn":4242421,"timeTick":4242421,"type":"txnBegin","txnId":424242,"payload":""},
                {"lsn":4242422,"timeTick":4242422,"type":"txnBody","txnId":424242,"payload":"YQ=="},
                {"lsn":4242423,"timeTick":4242423,"type":"txnCommit","txnId":424242,"payload":""}]}
                """, "followed-2"),
            new("channels/followed-3/replicate", $$"""
                {"clusterId":"a","channel":"src-followed-3","records":[{"lsn":424242,"timeTick":424242,"type":"broadcast",
                "vchannel":"src-followed-3_v1","broadcastId":424242,"payload":"{{dropped}}"}]}
                """, "followed-3"),
            new("channels/plain/messages/delete", """{"beforeLsn":1}""", Takes: false),
            new("transactions/partitions", """{"channels":["plain"],"txnId":424242,"producerId":7,"commit":true,"sinceTxnId":1}"""),

            // Nobody has assigned this one, so that the next heartbeat closes it whatever these say.
            new("channels/open", """{"channels":[{"channel":"opened","term":424242}]}"""),
            new("channels/opened/open", """{"term":424242,"replicas":["n2"]}""", Takes: false),
            new("channels/opened/close", """{"term":424242}""", Takes: false),

            // This node follows nobody.
            new("replicas/plain/connect", $$"""{"sessionId":1,"epoch":1,"leaderEndpoint":"{{node.Client.BaseAddress}}"}""", Takes: false),
            new("replicas/plain/handshake", """{"sessionId":1}""", Takes: false),
            new("replicas/plain/position", """{"sessionId":1,"lsn":1}""", Takes: false),
            new("replicas/plain/catch-up", """{"sessionId":1,"targetLsn":1,"waitMs":0}""", Takes: false),
            new("replicas/plain/truncate", """{"sessionId":1,"lsn":0}""", Takes: false),
            new("replicas/plain/rebuild", """{"sessionId":1,"source":"full_base","targetLsn":1,"waitMs":0}""", Takes: false),
            new("replicas/plain/release", """{"sessionId":1}""", Takes: false));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task No_mistake_in_a_command_is_a_fault_and_none_that_is_refused_writes()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var node = scene.Leader;
        var created = await CatalogueScene.WriteAsync(node, new CreateTopic("t"), new CreateConsumerGroup("g"));
        var topicId = created.Topics!.Single().TopicId.ToString(CultureInfo.InvariantCulture);
        Sample[] ofClients =
        [
            Command("""{"type":"CreateTopic","name":"t424242","partitions":1,"replicationFactor":1,"config":{"k":"v"}}"""),
            Command("""{"type":"UpdateTopicConfig","name":"t","config":{"k":"v","l":null}}"""),
            Command("""{"type":"CreateConsumerGroup","groupId":"g424242","protocol":"range"}"""),
            Command("""
                {"type":"UpdateConsumerGroup","groupId":"g","state":"stable","generation":424242,"leader":"m",
                "members":[{"memberId":"m","clientId":"c","topics":["t"],"assignment":"a"}]}
                """),
            Command("""{"type":"CommitOffset","groupId":"g","topic":"t","partition":0,"offset":1,"note":"n","topicId":313131}"""),
            Command("""{"type":"CreateConsumerGroup","groupId":"d424242"},{"type":"DeleteConsumerGroup","groupId":"d424242"}"""),
            Command("""{"type":"CreateTopic","name":"d424242"},{"type":"DeleteTopic","name":"d424242"}"""),
            Command("""{"type":"DeleteTopic","name":"none","topicId":1}""") with { Takes = false },
        ];

        // The cluster's own: it puts right what they say wrongly, and writes for that.
        Sample[] ofTheCluster =
        [
            Command($$"""
                {"type":"RegisterNode","nodeId":"n9","endpoint":"{{node.Client.BaseAddress}}","incarnation":424242,"zone":"z","capacity":1}
                """),
            Command("""{"type":"UpdateNodeStatus","nodeId":"n9","status":"draining","incarnation":424242}"""),
            Command("""{"type":"RemoveNode","nodeId":"n9"}"""),
            Command("""
                {"type":"AssignPartition","topic":"t","partition":0,"channel":"t-0","replicas":["n1"],"leader":"n1","term":1,
                "topicId":313131}
                """),
            Command("""{"type":"UpdateIsr","topic":"t","partition":0,"isr":["n1"],"term":1,"topicId":313131}"""),
            Command("""{"type":"SetHighWatermark","topic":"t","partition":0,"highWatermark":0,"topicId":313131}"""),
            Command("""{"type":"SetPartitionLeader","topic":"t","partition":0,"leader":"n1","term":1,"topicId":313131}"""),
        ];
        await TryAsync(
            node,
            async _ => (await CatalogueScene.StatusAsync(node)).Lsn,
            [.. ofClients, .. ofTheCluster.Select(s => s with { Watched = null, Takes = false })]);

        Sample Command(string json) =>
            new("metadata/commands", $$"""{"commands":[{{json.Replace(Id, topicId, StringComparison.Ordinal)}}]}""", "__metadata");
    }

    /// <summary>Sends each sample, and then all mistakes in it.</summary>
    private async Task TryAsync(TestNode node, Func<string, Task<long>> lastLsnAsync, params Sample[] samples)
    {
        var wrong = new List<string>();
        foreach (var (path, sample, watched, takes) in samples)
        {
            if (takes && !await IsTakenAsync(node, path, sample, wrong))
            {
                wrong.Add($"{path} does not take {sample}");
            }

            var last = watched is null ? 0 : await lastLsnAsync(watched);
            foreach (var body in BodyMistakes.Of(sample))
            {
                var isTaken = await IsTakenAsync(node, path, body, wrong);
                var now = watched is null ? 0 : await lastLsnAsync(watched);
                if (!isTaken && now != last)
                {
                    wrong.Add($"{path} refused {body}, and wrote");
                }

                last = now;
            }
        }

        Assert.Empty(wrong);
    }

    /// <summary>
    /// Whether the answer is a success. One that is neither that nor an error in words goes to <paramref name="wrong"/>.
    /// </summary>
    private async Task<bool> IsTakenAsync(TestNode node, string path, string body, List<string> wrong)
    {
        var numbered = body.Replace(Higher, (++_number).ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        using var answer = await node.PostRawAsync(path, numbered, node.Control);
        if (answer.IsSuccessStatusCode)
        {
            return true;
        }

        var text = await answer.Content.ReadAsStringAsync();
        var problem = answer.Content.Headers.ContentType?.MediaType == Problem.MediaType
            ? JsonSerializer.Deserialize<Problem>(text, BatonJson.Options)
            : null;
        if (answer.StatusCode == HttpStatusCode.InternalServerError
            || problem is not { Detail.Length: > 0 }
            || problem.Status != (int)answer.StatusCode)
        {
            wrong.Add($"{path} answers {(int)answer.StatusCode} {text} to {numbered}");
        }

        return false;
    }

    /// <summary>A body that a path takes.</summary>
    /// <param name="Path">The path.</param>
    /// <param name="Body">The body.</param>
    /// <param name="Watched">The channel that a refused one must leave as it is; null where others write to it as well.</param>
    /// <param name="Takes">False where its form is right, and the node has no use for it.</param>
    private sealed record Sample(string Path, string Body, string? Watched = null, bool Takes = true);
}
