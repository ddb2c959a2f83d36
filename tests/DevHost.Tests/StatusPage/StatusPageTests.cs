using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.StatusPage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.DevHost.Tests.StatusPage;

/// <summary>
/// The page in a real browser, with made-up responses. With real clusters: <see cref="Kafka.KafkaClusterTests"/> and
/// <see cref="EndToEnd.FailoverTests"/>.
/// </summary>
public sealed class StatusPageTests
{
    private const string Secret = "the-client-secret";

    // As text it is harmless, and as markup it would be seen.
    private const string Markup = "<img src=x>";

    [Fact, Tier(Tier.Gate), Needs(Tool.Chromium)]
    public async Task Every_view_is_readable_on_every_screen_and_a_hidden_tab_polls_nothing()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        ServiceProblem damaged = new(ServiceProblem.Channel, "k.orders.w7-1", $"Orders-1 is damaged: {Markup}.", "Run `baton repair`.");

        // A gateway's routes, and the control plane's. The script itself responds for topics, groups and messages.
        foreach (var routes in new[] { server.MapGroup(""), server.MapGroup("/api") })
        {
            routes.MapGet("/status", (HttpContext context) => StatusPageFiles.Answer(context));
            routes.MapGet("/status/files/{name}", (HttpContext context, string name) => StatusPageFiles.Answer(context, name));
            routes.MapGet("/status/cluster", (HttpRequest request) => Respond(request, Everything()));
            routes.MapGet("/status/service", (HttpRequest request) => Respond(request, new ServiceReport([damaged])));
        }

        await server.StartAsync();

        await using var browser = BrowserScript.Start("states", new Uri(server.Urls.Single()), Secret);
        await browser.PassesAsync();
    }

    private static IResult Respond(HttpRequest request, object body) =>
        request.Headers.Authorization == $"Bearer {Secret}" || request.Headers["x-functions-key"] == Secret
            ? Results.Json(body, BatonJson.Options)
            : Results.Unauthorized();

    private static StatusView Everything()
    {
        var now = DateTimeOffset.UtcNow;
        ReplicaView Copy(string node, ReplicaProgress state, FollowState following, long flushed = 0) =>
            new(node, ReplicaMode.Sync, state, flushed, following);
        var whole = Copy("a-node2", ReplicaProgress.InSync, FollowState.Following);
        var gone = whole with { NodeId = "a-node3" };
        var late = Copy("a-node4-with-a-long-name", ReplicaProgress.CatchingUp, FollowState.CatchingUp, 1_000_000);
        var lost = Copy("a-node1", ReplicaProgress.NeedsRebuild, FollowState.NeedsRebuild);
        var attemptLost = Problem.From(new ApiError(ApiErrorCode.Unavailable, "Attempt 1 was lost: its worker ended."));
        return new StatusView(
            now,
            "a",
            ClusterRole.Primary,
            41,
            [
                new("a-node1", NodeCondition.Live, 300, 2, 1, "zone-1"),
                new("a-node2", NodeCondition.Draining, 800, 1, 3, "zone-2"),
                new("a-node3", NodeCondition.Failed, 754_000, 0, 2, "zone-3"),
                new("a-node4-with-a-long-name", NodeCondition.Live, 4_200, 0, 2, null),
            ],
            ChannelCount: 1_204,
            OfflineCount: 1,
            [
                new("__metadata", "a-node1", 3, 812, []),
                new("k.orders.w7-0", "a-node1", 12, 1_204_118, [whole, late]) { Topic = "Orders", Partition = 0 },
                new("k.orders.w7-1", "a-node2", 4, 99, [lost, gone]) { Topic = "Orders", Partition = 1 },
                new("k.payments.x3-0", null, 7, null, [gone]) { Topic = "Payments.of-a-customer", Partition = 0 },
            ],
            [
                new("b", CdcPhase.Shipping, 240, "a-ch0", null, 0),
                new("c", CdcPhase.Refused, 93_000, "a-ch1", "it is not configured as a secondary of this cluster", 2),
                new("d", null, null, null, null, 0),
            ],
            [
                new("move-1", "ChannelMove", OperationStatus.Running, 1, now.AddSeconds(-3), null, [new("OpenMoved", now, Markup)])
                {
                    By = "anna@ops1",
                    Reason = Markup,
                },
                new("promotion-b", "ForcedPromotion", OperationStatus.Running, 2, now.AddMinutes(-3), null, [], attemptLost),
            ],
            JsonSerializer.SerializeToElement(
                new object[]
                {
                    new
                    {
                        kind = "failover",
                        at = now.AddSeconds(-12),
                        summary = "Node a-node3 is gone (connection refused): 2 partitions have new leaders.",
                        steps = new[] { ("Queue", 12), ("Read", 4), ("Plan", 0), ("Write", 9), ("Open", 31) }
                            .Select(s => new { name = s.Item1, elapsedMs = s.Item2 }),
                    },
                    new { kind = "moved", at = now.AddHours(-3), summary = Markup, by = Markup },
                    new { kind = "somethingNew", at = now.AddDays(-3), summary = "Of a later version." },
                },
                BatonJson.Options).EnumerateArray().ToList())
        {
            Source = "z",
            Mirror = new MirrorStatus(TopicFilter.All, 0, true, 3, 1_200, 1, [new("b", false, false, null, 7)], [$"Not mirrored: {Markup}"])
            {
                MaxLagMs = 0,
            },
            Unreplicated = [new("Not replicated: extra.", "Run `baton attach b --cluster a`.")],
            Superseded = new Supersession("b", 1, now),
            Pause = new PauseView(
                now.AddHours(-1),
                now.AddHours(1),
                "anna@ops1",
                Markup,
                [new HeldBackView("a-node4-with-a-long-name", now, "no heartbeat")]),
        };
    }
}
