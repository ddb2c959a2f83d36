using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Node.Tests.Access;

/// <summary>The first of two records is deleted, and still stored. The reader has every right on the topic.</summary>
public sealed class HiddenRecordsTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Reader = "reader", Messages = "channels/t-0/messages";

    private TestIssuer _issuer = null!;
    private CatalogueScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await TestIssuer.StartAsync();
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 1, _issuer.Settings);
        Acl[] acls = [OnTopic(Reader, AclOperation.All, "t"), OnTopic("role:reader", AclOperation.All, "t")];
        await CatalogueScene.WriteAsync(_scene.Leader, new CreateTopic("t"), Put(Reader), new CreateAcls(acls));
        await _scene.Leader.AppendAsync("t-0", "deleted", "kept");
        await TestNode.OkAsync<DeletedMessages>(_scene.Leader.PostAsync($"{Messages}/delete", new { beforeLsn = 2 }));
    }

    public async ValueTask DisposeAsync()
    {
        await _scene.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Only_the_superuser_reads_with_salvage()
    {
        foreach (var reader in new[] { Basic(Reader), $"Bearer {_issuer.Token("app", 600, "reader")}" })
        {
            await TestNode.ProblemAsync(GetAsync(reader, "from=1&salvage=true"), ApiErrorCode.Forbidden);
            await TestNode.ProblemAsync(GetAsync(reader, "from=1&SALVAGE=true"), ApiErrorCode.Forbidden);
            Assert.Single((await TestNode.OkAsync<ReadResponse>(GetAsync(reader, "from=2&salvage=false"))).Messages);
        }

        foreach (var superuser in new[] { TestNode.ClientSecret, _issuer.AdminToken() })
        {
            Assert.Equal(2, (await TestNode.OkAsync<ReadResponse>(GetAsync($"Bearer {superuser}", "from=1&salvage=true"))).Messages.Count);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_user_who_asks_for_a_replica_is_sent_to_the_leader()
    {
        await _scene.AddAsync("n2");
        await _scene.KnownByAllAsync();
        await CatalogueScene.WriteAsync(
            _scene.Leader, new CreateTopic("u", ReplicationFactor: 2), new CreateAcls([OnTopic(Reader, AclOperation.Read, "u")]));
        await Eventually.HoldsAsync(() => _scene.Plane.State.Channels.GetValueOrDefault("u-0")?.Leader is not null, "u has a leader");
        var leader = _scene.Node(_scene.Plane.State.Channels["u-0"].Leader!);
        var follower = _scene.Nodes.Single(n => n != leader);
        await leader.LeadsAsync("u-0", 1);
        await leader.AppendAsync("u-0", "first");
        const string path = "channels/u-0/messages?local=true";
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await follower.Client.GetAsync(path);
                return response.IsSuccessStatusCode;
            },
            "the superuser reads the replica");

        await TestNode.ProblemAsync(follower.Anonymous.SendAsAsync(Basic(Reader), "GET", path), ApiErrorCode.NotLeader);
        Assert.Single((await TestNode.OkAsync<ReadResponse>(leader.Anonymous.SendAsAsync(Basic(Reader), "GET", path))).Messages);
    }

    private Task<HttpResponseMessage> GetAsync(string authorization, string query) =>
        _scene.Leader.Anonymous.SendAsAsync(authorization, "GET", $"{Messages}?{query}");
}
