using System.Net;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>Cluster a has the user ann, and becomes the secondary of b.</summary>
public sealed class RemovedUserTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private PairScene _pair = null!;

    public async ValueTask InitializeAsync()
    {
        _pair = await StartAsync(fixture);
        var acl = TestUsers.OnTopic("ann", AclOperation.Read, "t");
        await CatalogueScene.WriteAsync(_pair.A.Leader, new CreateTopic("t", 1), TestUsers.Put("ann"), new CreateAcls([acl]));
        await Eventually.HoldsAsync(() => RoleOf(_pair.B.Leader).Metadata.Topics.ContainsKey("t"), "b has the user and the topic");
    }

    public async ValueTask DisposeAsync() => await _pair.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task A_former_primary_sends_named_users_to_the_new_one_until_it_has_its_users()
    {
        await PromoteAsync(_pair.B);
        await CatalogueScene.WriteAsync(_pair.B.Leader, new DeleteUser("ann"));
        await _pair.FollowAsync(_pair.A);
        await RedirectsAsync();

        await _pair.A.AddAsync("n2", SettingsOf("a"));
        await _pair.A.LoseAsync("n1");
        await Eventually.HoldsAsync(() => RoleOf(_pair.A.Leader).Metadata.Topics.ContainsKey("t"), "the new leader has the metadata");
        await RedirectsAsync();

        await _pair.ServeAsync(_pair.B);
        await Eventually.HoldsAsync(() => !RoleOf(_pair.A.Leader).View().IsSuperseded, "a has the metadata of b");
        await TestNode.ProblemAsync(DescribeAsync(), ApiErrorCode.Unauthorized);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_former_primary_that_is_never_served_says_so_and_serves_its_users_again_once_it_is_promoted()
    {
        await PromoteAsync(_pair.B);
        await _pair.FollowAsync(_pair.A);
        var status = await TestNode.OkAsync<MirrorStatus>(_pair.A.Leader.Control.GetAsync("mirror/status"));
        Assert.Contains(status.Problems, p => p.Contains("rejects reads and named users", StringComparison.Ordinal));

        await PromoteAsync(_pair.A);

        using var response = await DescribeAsync();
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_switchover_rejects_no_user()
    {
        await TellAsync(_pair.A, s => s with { Source = "b", HandedOver = true });

        using var response = await DescribeAsync();
        Assert.Equal((HttpStatusCode.OK, false), (response.StatusCode, RoleOf(_pair.A.Leader).View().IsSuperseded));
    }

    private Task<HttpResponseMessage> DescribeAsync() =>
        _pair.A.Leader.Anonymous.SendAsAsync(TestUsers.Basic("ann"), "GET", "metadata/topics/t", null);

    private async Task RedirectsAsync()
    {
        Assert.Equal("b", (await TestNode.ProblemAsync(DescribeAsync(), ApiErrorCode.ReplicateViolation)).Primary);
        var forGateways = RoleOf(_pair.A.Leader).View();
        Assert.Equal((true, "b", "b"), (forGateways.IsSuperseded, forGateways.Primary, Assert.Single(forGateways.Brokers).ClusterId));
    }
}
