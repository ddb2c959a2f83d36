using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Baton.Storage.Status;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Monitoring;

public sealed class AuditTrailTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task Each_change_is_recorded_once_with_the_caller_who_authenticated_at_any_node()
    {
        using var log = new LogLines();
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        var leader = await scene.AddConfiguredAsync("n1", builder => builder.Logging.AddProvider(log));
        var follower = await scene.AddAsync("n2");
        await scene.KnownByAllAsync();
        var timeline = scene.Plane.Service<ControlPlaneTables>().Timeline;
        await timeline.DeleteAsync();
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await CatalogueScene.SendAsync(
                    leader, TestUsers.Put("ann"), new CreateAcls([TestUsers.OnTopic("ann", AclOperation.All, "*")]));
                return response.IsSuccessStatusCode;
            },
            "the user is created");
        await leader.CalledAsync("timeline", 1, "failed");
        await timeline.CreateAsync();
        follower.Client.DefaultRequestHeaders.Add(BatonHeaders.Principal, "user 'bob' over Kafka");

        await TestNode.OkAsync<AppendResponse>(follower.Client.SendAsAsync(
            TestUsers.Basic("ann"), "POST", "channels/Orders-0/messages", """{"messages":[{"payload":"YQ=="}]}"""));
        follower.Client.DefaultRequestHeaders.Add(BatonHeaders.By, HeaderText.Of("two\nlines"));
        await TestNode.ProblemAsync(CatalogueScene.SendAsync(follower, new CreateTopic("Orders")), ApiErrorCode.Conflict);

        // The second has the sequence of the first, so it writes nothing.
        foreach (var command in new MetadataCommand[] { new DeleteTopic("Orders"), new DeleteUser("ann") })
        {
            (await CatalogueScene.SendAsync(follower, "admin;1", follower.Client, command)).Dispose();
        }

        var changes = log.Of<AuditTrail>().Where(line => !line.StartsWith("Was: ", StringComparison.Ordinal)).ToList();
        Assert.Equal(
            [
                "Created user ann. By the client secret over HTTP. Reason: none given",
                "Created ACL for ann (allow All on Topic *). By the client secret over HTTP. Reason: none given",
                "Created topic Orders (partitions=1). By user 'ann' over HTTP. Reason: auto-creation",
                "Deleted topic Orders. By the client secret over HTTP (unverified: user__bob__over_Kafka) (client: two_lines). "
                + "Reason: none given",
            ],
            changes);
        IReadOnlyList<ChangeEntry> entries = [];
        await Eventually.HoldsAsync(
            async () => (entries = await TimelineRow.ReadAsync<ChangeEntry>(timeline, 10, default)).Count == 4, "the timeline has them");
        Assert.Equivalent(changes, entries.Select(e => $"{e.Summary} By {e.By}. Reason: {e.Reason ?? "none given"}"));
    }
}
