using Baton.Core.Access;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Mirror;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Baton.DevHost.Tests.Samples;

/// <summary>The sample as in Azure: TLS, pacing, and a managed identity, whose endpoint is a server of this test.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ManagedIdentitySampleTests(ManagedIdentitySampleTests.TokenCluster fixture)
    : IClassFixture<ManagedIdentitySampleTests.TokenCluster>
{
    private const string ObjectId = "shop";

    [Fact, Tier(Tier.Nightly)]
    public async Task The_sample_needs_only_acls_for_its_identity_on_names_that_begin_with_sample()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var identity = builder.Build();
        identity.MapGet("/token", () => new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["access_token"] = fixture.Issuer.Token(ObjectId),
            ["expires_on"] = $"{DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds()}",
            ["token_type"] = "Bearer",
        });
        await identity.StartAsync();
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KAFKA_BOOTSTRAP_SERVERS"] = $"{fixture.Cluster.Kafka}",
            ["KAFKA_TOKEN_SCOPE"] = $"api://{TestIssuer.Audience}/.default",
            ["KAFKA_CA_FILE"] = fixture.Cluster.Tls!.CaFile,

            // As App Service and Container Apps set them.
            ["IDENTITY_ENDPOINT"] = $"{identity.Urls.First()}/token",
            ["IDENTITY_HEADER"] = "test",
        };

        await using (var denied = Sample.Start(100, environment))
        {
            await denied.WaitForExitAsync(default).WaitAsync(Sample.Patience);
            Assert.Equal(1, denied.ExitCode);
            Assert.Contains($"'oid:{ObjectId}' is not allowed", denied.LastLines(), StringComparison.Ordinal);
        }

        AclResource[] resources = [AclResource.Topic, AclResource.Group, AclResource.TransactionalId];
        var acls = resources.Select(r => new Acl(TokenNames.OfId(ObjectId), r, "sample-", AclPattern.Prefixed, AclOperation.All));
        await fixture.Cluster.RunAsync(new CreateAcls([.. acls]));

        await Sample.AssertExactAsync(orders: 100, total: 100, environment);
    }

    public sealed class TokenCluster() : OneCluster("tokens")
    {
        private TestIssuer? _issuer;

        internal TestIssuer Issuer => _issuer!;

        protected override Conditions Conditions => Conditions.Deployed;

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            await (_issuer?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        public override async ValueTask InitializeAsync()
        {
            _issuer = await TestIssuer.StartAsync();
            await base.InitializeAsync();
        }

        protected override LocalClusterOptions Options(LocalClusterOptions options)
        {
            var settings = Settings([.. Issuer.Settings.Select(s => (s.Key.Replace(":", "__", StringComparison.Ordinal), s.Value))]);
            return options with { Nodes = 1, Channels = 1, KafkaPort = 0, GatewaySettings = settings, NodeSettings = settings };
        }
    }
}
