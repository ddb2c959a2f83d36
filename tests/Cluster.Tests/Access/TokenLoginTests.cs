using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Access;
using Baton.Gateway.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using static Baton.Cluster.Tests.Access.KafkaUsers;
using static Baton.Core.Access.AclOperation;

namespace Baton.Cluster.Tests.Access;

/// <summary>SASL OAUTHBEARER, re-authentication (KIP-368), and a gateway without the client secret.</summary>
public sealed class TokenLoginTests
{
    private const string Bearer = "OAUTHBEARER";
    private const KafkaError Failed = KafkaError.SaslAuthenticationFailed, Denied = KafkaError.TopicAuthorizationFailed;

    // Only a loopback name may go without TLS. On this network it is a host like any other.
    internal const string IssuerHost = "localhost", IssuerUrl = $"http://{IssuerHost}";

    internal static readonly string[] OidcSettings =
        [$"Oidc:Issuer={IssuerUrl}", $"Oidc:Audience={TestIssuer.Audience}", $"Oidc:Superusers=role:{TestIssuer.AdminRole}"];

    private static readonly ProduceRequest Produce = new(
        null, -1, 30_000, [new("t", [new(0, Batches.Write([new(-1, "k", "v")], VirtualClock.Start, null, 0, isTransactional: false))])]);

    [Fact, Tier(Tier.Nightly)]
    public Task A_token_has_the_acls_of_its_object_id_and_roles_and_of_no_user() => RunAsync([], async (s, issuer) =>
    {
        await s.AddUserAsync("named", OnTopic("named", Write, "t"), OnTopic("*", All, "t"), OnTopic("role:writer", Write, "t"));
        await s.ChangeUsersAsync(new CreateAcls([OnTopic("oid:banned", Write, "t") with { Deny = true }]));

        Assert.Empty(await ProduceAsync(s, issuer.Token("app")));
        Assert.Empty(await ProduceAsync(s, issuer.Token("other", 60, "unused", "writer")));
        Assert.Empty(await ProduceAsync(s, issuer.AdminToken()));
        foreach (var oid in (string[])["named", "superuser", "*", "writer", "role:writer"])
        {
            Assert.Equal([Denied], await ProduceAsync(s, issuer.Token(oid)));
        }

        Assert.Equal([Denied], await ProduceAsync(s, issuer.Token("other", 60, "named", "app", "*")));
        Assert.Equal([Denied], await ProduceAsync(s, issuer.Token("banned", 60, "writer")));
        await s.ChangeUsersAsync(new CreateAcls([OnTopic("*", Write, "t") with { Deny = true }]));
        Assert.Equal([Denied], await ProduceAsync(s, issuer.Token("app")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_acl_of_Kafkas_api_applies_to_an_open_connection() => RunAsync([], async (s, issuer) =>
    {
        using var admin = await LogInAsync(s, issuer.AdminToken());
        using var client = await LogInAsync(s, issuer.Token("other", 600, "writer"));
        Assert.Equal([Denied], await client.ErrorsAsync(Produce));

        await admin.ErrorsAsync(new CreateAclsRequest([new(2, "t", 3, "User:role:writer", "*", (sbyte)Write, Permission: 3)]));

        Assert.Empty(await client.ErrorsAsync(Produce));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_user_that_had_a_tokens_name_before_keeps_its_acls_to_itself() => RunAsync([], async (s, issuer) =>
    {
        var changed = s.Gateway.Services.GetRequiredService<UserCache>().Changed;
        await EarlierRelease.StoreAsync(s.Node, new PutUser("oid:app", Verifiers));
        await changed;

        Assert.Equal([Denied], await ProduceAsync(s, issuer.Token("app")));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_session_ends_with_its_token_and_is_renewed_by_the_same_token_or_after_its_end_by_a_new_one() =>
        RunAsync([], async (s, issuer) =>
        {
            var token = issuer.Token("app", seconds: 6);
            using KafkaConnection renewing = await LogInAsync(s, token), late = await LogInAsync(s, token);

            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            Assert.InRange((await renewing.AuthenticateAsync(Bearer, Message(token)))!.SessionLifetimeMs, 1_000, 3_000);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            var renewed = await renewing.AuthenticateAsync(Bearer, Message(issuer.Token("app", roles: TestIssuer.AdminRole)));

            Assert.InRange(renewed!.SessionLifetimeMs, 3_598_000, 3_600_000);
            Assert.Empty(await renewing.ErrorsAsync(new MetadataRequest([new("by-its-new-role")])));
            Assert.Null(await late.TryCallAsync<ProduceResponse>(Produce));
            Assert.Empty(await s.Http.ReadAsync("t-0"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Produces_in_flight_at_the_expiry_and_behind_the_re_authentication_are_written_in_order() =>
        RunAsync([], async (s, issuer) =>
        {
            using var client = await LogInAsync(s, issuer.Token("app", seconds: 2));
            s.Node.Pause(TimeSpan.FromSeconds(2.5));
            var first = client.CallAsync<ProduceResponse>(Produce);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
            Assert.False(first.IsCompleted);

            var handshake = client.ErrorsAsync(new SaslHandshakeRequest(Bearer));
            var login = client.CallAsync<SaslAuthenticateResponse>(
                new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(Message(issuer.Token("app")))));
            var (second, third) = (client.CallAsync<ProduceResponse>(Produce), client.CallAsync<ProduceResponse>(Produce));
            var produced = await Task.WhenAll(first, second, third);

            Assert.Empty(await handshake);
            Assert.True((await login).SessionLifetimeMs > 0);
            Assert.Equal([0, 1, 2], produced.Select(response => response.Topics[0].Partitions[0].BaseOffset));
        });

    [Fact]
    public Task With_a_maximum_passwords_re_authenticate_too_and_a_token_ends_at_the_earlier_time() =>
        RunAsync(["Kafka:MaxReauthMs=6000"], async (s, issuer) =>
        {
            await s.AddUserAsync("named", OnTopic("named", Write, "t"));
            using var renewing = await s.LogInAsync("named");
            using KafkaConnection late = await s.LogInAsync("named"), changing = await s.LogInAsync("named");
            Assert.InRange(await LifetimeAsync(issuer.Token("app")), 5_000, 6_000);
            Assert.InRange(await LifetimeAsync(issuer.Token("app", seconds: 3)), 1, 3_000);

            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(6));

            Assert.InRange((await renewing.AuthenticateAsync("PLAIN", $"\0named\0{Password}"))!.SessionLifetimeMs, 5_000, 6_000);
            Assert.Empty(await renewing.ErrorsAsync(Produce));
            Assert.Null(await late.TryCallAsync<ProduceResponse>(Produce));
            Assert.Equal(Failed, (await changing.AuthenticateAsync("PLAIN", $"\0root\0{Region.ClientSecret}"))?.Error);
            await s.ChangeUsersAsync(new DeleteUser("named"));
            await s.Cluster.UntilAsync("the renewed connection is closed", () => renewing.IsClosed);

            async Task<long> LifetimeAsync(string token)
            {
                using var client = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
                return (await client.AuthenticateAsync(Bearer, Message(token)))!.SessionLifetimeMs;
            }
        });

    [Fact]
    public Task Over_HTTP_nodes_get_the_callers_own_token() =>
        RunAsync([], async (s, issuer) =>
        {
            var forwarded = Tap.Watch(s.Node, "GET /metadata/topics");

            foreach (var token in new[] { issuer.Token("app"), issuer.AdminToken() })
            {
                Assert.Equal(200, (await GetAsync(s, token, "metadata/topics")).Status);
                Assert.Contains($"Bearer {token}", forwarded.Requests.Select(r => $"{r.Headers.Authorization}"), StringComparer.Ordinal);
            }

            (await GetAsync(s, issuer.Token("app", -1), "metadata/topics")).AssertProblem(ApiErrorCode.Unauthorized);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_token_reads_metrics_and_lag_with_Describe_on_the_cluster() => RunAsync([], async (s, issuer) =>
    {
        await s.ChangeUsersAsync(new CreateAcls([OnCluster("role:monitor", Describe)]));

        foreach (var server in (Server[])[s.Gateway, s.Node])
        {
            foreach (var path in MonitorTests.Paths)
            {
                Assert.Equal(200, (await GetAsync(s, issuer.Token("other", 60, "monitor"), path, server)).Status);
                Assert.Equal(200, (await GetAsync(s, issuer.AdminToken(), path, server)).Status);
                (await GetAsync(s, issuer.Token("app"), path, server)).AssertProblem(ApiErrorCode.Forbidden);
                (await GetAsync(s, issuer.Token("other", -1, "monitor"), path, server)).AssertProblem(ApiErrorCode.Unauthorized);
            }
        }
    });

    [Fact]
    public Task With_the_client_secret_off_neither_it_nor_anonymity_opens_anything() => RunAsync([], async (s, issuer) =>
    {
        // By default a listener on a loopback address takes anonymous clients.
        s.Gateway.Settings.AddRange("Cluster:AcceptClientSecret=false", "Kafka:TakesAnyone=");
        await s.Gateway.RestartAsync();
        var gatewaySecret = s.Gateway.Services.GetRequiredService<IOptions<ClusterSettings>>().Value.GatewaySecret;

        using var anonymous = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        Assert.Null(await anonymous.TryCallAsync<ProduceResponse>(Produce));
        foreach (var secret in new[] { Region.ClientSecret, gatewaySecret })
        {
            await Assert.ThrowsAsync<LoginException>(() => s.LogInAsync("root", secret));
            (await GetAsync(s, secret, "metadata/topics")).AssertProblem(ApiErrorCode.Unauthorized);
        }

        Assert.Empty(await ProduceAsync(s, issuer.Token("app")));
    });

    private static string Message(string token) => $"n,,\u0001auth=Bearer {token}\u0001\u0001";

    private static Task<Response<object>> GetAsync(KafkaScenario s, string token, string path, Server? server = null) =>
        s.Http.ExchangeAsync<object>(
            HttpMethod.Get, (server ?? s.Gateway).Host, path, null, headers => headers.Authorization = new("Bearer", token));

    private static async Task<KafkaConnection> LogInAsync(KafkaScenario s, string token)
    {
        var client = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        var response = await client.AuthenticateAsync(Bearer, Message(token));
        Assert.Equal((KafkaError.None, 0, true), (response!.Error, response.AuthBytes.Length, response.SessionLifetimeMs > 0));
        return client;
    }

    private static async Task<List<KafkaError>> ProduceAsync(KafkaScenario s, string token)
    {
        using var client = await LogInAsync(s, token);
        return await client.ErrorsAsync(Produce);
    }

    internal static async Task<TestIssuer> StartIssuerAsync(TestCluster cluster)
    {
        TestIssuer issuer = null!;
        var host = new Server(cluster, cluster.A, IssuerHost, server =>
        {
            var builder = WebApplication.CreateSlimBuilder(["hostBuilder:reloadConfigOnChange=false"]);
            builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
            server.Configure(builder);
            var app = builder.Build();
            issuer = new TestIssuer(app) { Url = IssuerUrl, Time = cluster.Test };
            return app;
        });
        host.Start();
        await host.UntilStartedAsync();
        return issuer;
    }

    private static Task RunAsync(string[] settings, Func<KafkaScenario, TestIssuer, Task> test) => KafkaScenario.RunAsync(
        [.. OidcSettings, .. settings],
        async s =>
        {
            var issuer = await StartIssuerAsync(s.Cluster);
            await s.CreateTopicAsync("t");
            await s.ChangeUsersAsync(new CreateAcls([OnTopic("oid:app", Write, "t")]));
            await test(s, issuer);
        });
}
