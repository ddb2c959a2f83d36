using System.Net;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Metadata;

/// <summary>Users and ACLs in one cluster.</summary>
public sealed class UsersTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_change_wakes_a_waiting_read_at_any_node_and_outlives_the_leader()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var (leader, follower) = (scene.Leader, scene.Follower);
        Assert.Equal(0, (await ReadAsync(follower)).Lsn);
        var waiting = ReadAsync(follower, "?since=0&waitMs=60000");

        var written = await CatalogueScene.WriteAsync(follower, Put("ann"), Grant("ann"));

        var expected = new UsersView(written.LastLsn, [new("ann", Put("ann").Verifiers)], Grant("ann").Acls);

        // The read may wake between the two commands.
        Assert.Equivalent(expected.Users, (await waiting).Users, strict: true);
        await scene.EqualAsync();
        Assert.Equivalent(expected, await ReadAsync(follower), strict: true);
        await CatalogueScene.WriteAsync(follower, new CreateConsumerGroup("other"));
        using var unchanged = await follower.Client.GetAsync($"metadata/users?since={written.LastLsn}&waitMs=1");
        Assert.Equal(HttpStatusCode.NotModified, unchanged.StatusCode);
        await TestNode.ProblemAsync(follower.Anonymous.GetAsync("metadata/users"), ApiErrorCode.Unauthorized);
        await scene.EqualAsync();
        await scene.LoseAsync(leader.Id);
        Assert.Equivalent(expected, await ReadAsync(follower), strict: true);
    }

    internal static PutUser Put(string name) => new(name, [ScramVerifier.Of(ScramMechanism.Sha256, "password"u8, "salt"u8)]);

    internal static CreateAcls Grant(string user) => new([new Acl(user, AclResource.Topic, "t", AclPattern.Literal, AclOperation.Read)]);

    internal static Task<UsersView> ReadAsync(TestNode node, string query = "") =>
        TestNode.OkAsync<UsersView>(node.Client.GetAsync($"metadata/users{query}"));
}
