using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using static Baton.Node.Tests.Metadata.UsersTests;

namespace Baton.Node.Tests.Metadata;

/// <summary>Two clusters of one node. The test sets the roles that their control planes would.</summary>
public sealed class MirroredUsersTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Token = TestNode.ReplicationSecret;

    [Fact, Tier(Tier.Gate)]
    public async Task Users_follow_the_primary_through_an_attach_a_promotion_a_failback_and_a_switchover()
    {
        await using var a = await StartAsync("a");
        await using var b = await StartAsync("b");
        MirrorPeer[] onlyA = [new("a", $"{a.Plane.Address}", Token, null)];
        MirrorPeer[] onlyB = [new("b", $"{b.Plane.Address}", Token, null)];
        await WriteAsync(a, Put("ann"), Put("gone"), Grant("ann"), Grant("gone"));
        await WriteAsync(b, Put("own"), Grant("own"));

        Tell(b, 1, new(TopicFilter.All, "a", onlyA));
        Tell(a, 1, new(TopicFilter.All, null, onlyB));
        await HasAsync(b, "ann gone");
        await RejectsAsync(b, primary: "a");

        await WriteAsync(a, new DeleteUser("gone"));
        await HasAsync(b, "ann");

        // A forced promotion, while the old primary takes one more change.
        Tell(a, 2, new(TopicFilter.All, null, []));
        Tell(b, 2, new(TopicFilter.All, null, []) { PrimarySince = 2 });
        await WriteAsync(b, Put("bob"), Grant("bob"));
        await WriteAsync(a, Put("lost"), Grant("lost"));
        await HasAsync(b, "ann bob");

        Tell(a, 3, new(TopicFilter.All, "b", onlyB));
        Tell(b, 3, new(TopicFilter.All, null, onlyA) { PrimarySince = 2 });
        await HasAsync(a, "ann bob");
        await RejectsAsync(a, primary: "b");

        Tell(b, 4, new(TopicFilter.All, "a", onlyA) { PrimarySince = 2 });
        Tell(a, 4, new(TopicFilter.All, null, onlyB) { PrimarySince = 4, TookOver = true });
        await WriteAsync(a, new DeleteUser("bob"));
        await HasAsync(b, "ann");
        Assert.Equal(Put("ann").Verifiers, (await ReadAsync(b.Leader)).Users[0].Verifiers);
    }

    private static void Tell(CatalogueScene cluster, long version, StoredRole standing) =>
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false) { Mirror = standing };

    // Commands are rejected until the node has heard its new role.
    private static Task WriteAsync(CatalogueScene cluster, params MetadataCommand[] commands) => Eventually.HoldsAsync(
        async () =>
        {
            using var response = await CatalogueScene.SendAsync(cluster.Leader, commands);
            return response.IsSuccessStatusCode;
        },
        "the commands are accepted");

    private static Task HasAsync(CatalogueScene cluster, string names) => Eventually.HoldsAsync(
        async () => await ReadAsync(cluster.Leader) is var view
            && string.Join(' ', view.Users.Select(u => u.Name)) == names && string.Join(' ', view.Acls.Select(a => a.User)) == names,
        $"the users and ACLs are those of {names}");

    private static async Task RejectsAsync(CatalogueScene secondary, string primary)
    {
        MetadataCommand[] commands = [Put("new"), new DeleteUser("ann"), Grant("new"), new DeleteAcls(Grant("ann").Acls)];
        foreach (var command in commands)
        {
            var problem = await TestNode.ProblemAsync(CatalogueScene.SendAsync(secondary.Leader, command), ApiErrorCode.ReplicateViolation);
            Assert.Equal(primary, problem.Primary);
        }
    }

    private Task<CatalogueScene> StartAsync(string clusterId) =>
        CatalogueScene.StartAsync(fixture, nodes: 1, ("Cluster:Id", clusterId), ("Cluster:ReplicationSecret", Token));
}
