using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Users;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Baton.Testing;
using static Baton.Node.Tests.Access.TestUsers;

namespace Baton.Node.Tests.Access;

/// <summary>The first of two records is deleted, and still stored. The reader has every right on the topic.</summary>
public sealed class HiddenRecordsTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Reader = "reader", Messages = "channels/t-0/messages";

    private TestIssuer _issuer = null!;
    private CatalogueScene _scene = null!;

    public async Task InitializeAsync()
    {
        _issuer = await TestIssuer.StartAsync();
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 1, _issuer.Settings);
        Acl[] acls = [OnTopic(Reader, AclOperation.All, "t"), OnTopic("role:reader", AclOperation.All, "t")];
        await CatalogueScene.WriteAsync(_scene.Leader, new CreateTopic("t"), Put(Reader), new CreateAcls(acls));
        await _scene.Leader.AppendAsync("t-0", "deleted", "kept");
        await TestNode.OkAsync<DeletedMessages>(_scene.Leader.PostAsync($"{Messages}/delete", new { beforeLsn = 2 }));
    }

    public async Task DisposeAsync()
    {
        await _scene.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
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

    private Task<HttpResponseMessage> GetAsync(string authorization, string query) =>
        _scene.Leader.Anonymous.SendAsAsync(authorization, "GET", $"{Messages}?{query}");
}
