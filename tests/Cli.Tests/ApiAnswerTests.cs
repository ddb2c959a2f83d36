using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Restore;
using Clusters = Baton.DevHost.Chaos.TwoClusters;

namespace Baton.Cli.Tests;

/// <summary>What a real cluster answers is what <c>docs/openapi.yaml</c> says.</summary>
[Collection(TwoClustersGroup.Name)]
public sealed class ApiAnswerTests(TwoClusters clusters)
{
    private const string Topic = "documented", Group = "readers";

    [Fact, Tier(Tier.Gate)]
    public async Task Every_read_some_orders_and_refusals_are_answered_as_the_document_says()
    {
        var channel = clusters.A.Channels[0];
        var document = await ApiDocument.ReadAsync();
        using var plane = new ApiAnswers(document, ApiDocument.ControlPlane, clusters.A.ControlPlane, clusters.A.Secrets);
        await plane.AskAsync(200, HttpMethod.Put, $"/api/channels/{channel}", new CreateChannelRequest(2));
        await plane.AskAsync(200, HttpMethod.Post, "/api/rebalance?dryRun=true", new RebalanceRequest());
        var operation = await plane.AskAsync(202, HttpMethod.Post, "/api/rebalance", new RebalanceRequest());

        // It may give the channel another leader.
        await EndedAsync(operation);
        await clusters.A.Client.WaitUntilServingAsync(clusters.A.Channels, Clusters.Patience, CancellationToken.None);
        var topology = await clusters.A.Client.TopologyAsync(CancellationToken.None);
        var leader = topology.Channels.Single(c => c.Name == channel).Leader;
        using var node = new ApiAnswers(
            document, ApiDocument.Node, topology.Nodes.Single(n => n.NodeId == leader).Endpoint, clusters.A.Secrets);

        var metadataLeader = topology.Channels.Single(c => c.Name == MetadataChannel.Name).Leader;
        using var metadata = new ApiAnswers(
            document, ApiDocument.Node, topology.Nodes.Single(n => n.NodeId == metadataLeader).Endpoint, clusters.A.Secrets);

        var probe = await plane.AskAsync(202, HttpMethod.Post, "/api/probes");
        var note = new CreateBroadcastRequest("note", [.. clusters.A.Channels.Select(c => $"{c}_v1")], [1]);
        var broadcast = await plane.AskAsync(202, HttpMethod.Post, "/api/broadcasts", note);
        var messages = new AppendRequest([new MessageBody([1], Key: "k")], new ProducerStamp("p", 1));
        await node.AskAsync(200, HttpMethod.Post, $"/channels/{channel}/messages", messages);
        var begun = await node.AskAsync(201, HttpMethod.Post, $"/channels/{channel}/transactions", new BeginTransactionRequest(60_000));
        var transaction = $"/channels/{channel}/transactions/{begun.GetProperty("txnId")}";
        await node.AskAsync(200, HttpMethod.Post, $"{transaction}/messages", messages with { Producer = null });
        await node.AskAsync(200, HttpMethod.Post, $"{transaction}/commit");
        await CommandAsync(node, new CreateTopic(Topic), new CreateConsumerGroup(Group), new CommitOffset(Group, Topic, 0, 1, "here"));
        var timeout = new Dictionary<string, string?> { ["consumer.session.timeout.ms"] = "50000" };
        await CommandAsync(node, new UpdateGroupConfig(Group, timeout));
        var reset = new OffsetResetRequest(Group, [new(Topic, 0, 0)]);
        await node.AskAsync(200, HttpMethod.Post, "/metadata/reset-offsets", reset with { DryRun = true });
        await node.AskAsync(200, HttpMethod.Post, "/metadata/reset-offsets", reset);
        await node.AskAsync(200, HttpMethod.Post, "/metadata/quotas", new AlterQuotasRequest([new("producer_byte_rate", "ann", "", 1)]));

        // The undo deletes the copy again.
        var copy = new TopicRestoreRequest(Topic, DateTimeOffset.UtcNow, NewName: "earlier");
        await plane.AskAsync(200, HttpMethod.Post, "/api/topics/restore", copy with { DryRun = true });
        var restore = await EndedAsync(await plane.AskAsync(202, HttpMethod.Post, "/api/topics/restore", copy));
        await plane.AskAsync(409, HttpMethod.Post, $"/api/restores/{restore}/cancel");
        await plane.AskAsync(200, HttpMethod.Post, $"/api/restores/{restore}/undo?dryRun=true");
        await EndedAsync(await plane.AskAsync(202, HttpMethod.Post, $"/api/restores/{restore}/undo"));
        var scan = await EndedAsync(await plane.AskAsync(202, HttpMethod.Post, "/api/repairs/scan", new ScanLogsRequest(channel)));

        await ReadAllAsync(plane);
        await ReadAllAsync(node);
        await plane.AskAsync(401, HttpMethod.Get, "/api/topology", withSecret: false);
        await plane.AskAsync(400, HttpMethod.Put, "/api/replicate-configuration", new { configuration = 7 });
        await plane.AskAsync(404, HttpMethod.Post, $"/api/channels/{channel}/move", new MoveChannelRequest("nobody"));
        await node.AskAsync(409, HttpMethod.Post, $"{transaction}/rollback");
        await node.AskAsync(409, HttpMethod.Post, $"/channels/{channel}/open", new OpenChannelRequest(1));
        await node.AskAsync(404, HttpMethod.Post, $"/{ImportWrite.Probe(topicId: 1).RouteTo(channel).RelativeTarget}");
        await CommandAsync(node, new DeleteTopic(Topic), new DeleteConsumerGroup(Group));

        async Task ReadAllAsync(ApiAnswers program)
        {
            // Each of these two needs its own role in a pair. CurrentTopicsTests calls them.
            foreach (var path in program.Reads.Where(read => read is not ("/mirror/topics" or "/metadata/primary-topics")))
            {
                var asked = path is "/mirror/status" or "/mirror/in-sync" ? metadata : program;
                await asked.AskAsync(200, HttpMethod.Get, string.Join('/', path.Split('/').Select(part => ValueOf(path, part))));
            }
        }

        string ValueOf(string path, string part) => part switch
        {
            "{channel}" => channel,
            "{name}" => path.EndsWith("/past", StringComparison.Ordinal) ? channel : "page.css",
            "past" => $"past?at={DateTime.UtcNow:O}",
            "probe" => $"probe?node={leader}",
            "topic" => $"topic?name={Topic}",
            "group" => $"group?name={Group}",
            "{id}" => path switch
            {
                "/api/operations/{id}" => operation.GetProperty("operationId").GetString()!,
                "/api/restores/{id}" => restore,
                "/api/repairs/{id}" => scan,
                "/api/broadcasts/{id}" => $"{broadcast.GetProperty("broadcastId")}",
                "/api/probes/{id}" => $"{probe.GetProperty("id")}",
                "/metadata/topics/{id}" => Topic,
                "/metadata/groups/{id}" or "/metadata/group-configs/{id}" => Group,
                "/metadata/nodes/{id}" => leader!,
                _ => throw new NotSupportedException($"Say here which {part} there is for {path}."),
            },
            _ when part.StartsWith('{') => throw new NotSupportedException($"Say here which {part} there is for {path}."),
            _ => part,
        };
    }

    private static Task<JsonElement> CommandAsync(ApiAnswers node, params MetadataCommand[] commands) =>
        node.AskAsync(200, HttpMethod.Post, "/metadata/commands", new MetadataCommandsRequest(commands));

    private async Task<string> EndedAsync(JsonElement accepted)
    {
        var id = accepted.GetProperty("operationId").GetString()!;
        await clusters.A.Client.OperationEndedAsync(id, Clusters.Patience, CancellationToken.None);
        return id;
    }
}
