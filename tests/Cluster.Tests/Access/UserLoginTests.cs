using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Gateway.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Access;

/// <summary>SASL for named users, and the gateway's view of them. Until a client tries to log in, it is the superuser here.</summary>
public sealed class UserLoginTests
{
    private const string Scram = "SCRAM-SHA-256";
    private const string Users = "GET /metadata/users";
    private const KafkaError Denied = KafkaError.TopicAuthorizationFailed;

    private static readonly MetadataRequest Describe = new([new("t")]);

    [Fact]
    public Task Every_bad_login_gets_the_same_response_and_does_not_leave_the_client_anonymous() => RunAsync(async s =>
    {
        (string Mechanism, string Token)[] logins =
        [
            ("PLAIN", "\0app\0wrong"),
            ("PLAIN", $"\0unknown\0{Password}"),
            ("PLAIN", $"\0app\0{Region.ClientSecret}"),
            ("PLAIN", $"other\0app\0{Password}"),
            ("PLAIN", $"app\0unknown\0{Region.ClientSecret}"),
            ("PLAIN", Password),
            (Scram, "n,a=other,n=app,r=nonce"),
            (Scram, "n,,r=nonce"),
        ];
        using var anonymous = await ConnectAsync(s);
        Assert.Empty(await anonymous.ErrorsAsync(new MetadataRequest(null)));

        var responses = await Task.WhenAll(logins.Select(async login =>
        {
            using var client = await ConnectAsync(s);
            var response = await client.AuthenticateAsync(login.Mechanism, login.Token);
            Assert.Null(await client.TryCallAsync<MetadataResponse>(new MetadataRequest(null)));
            return (response!.Error, response.ErrorMessage);
        }));

        Assert.Equal(KafkaError.SaslAuthenticationFailed, Assert.Single(responses.Distinct()).Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_authorization_id_may_be_the_user() => RunAsync(async s =>
    {
        using KafkaConnection plain = await ConnectAsync(s), scram = await ConnectAsync(s);

        Assert.Equal(KafkaError.None, (await plain.AuthenticateAsync("PLAIN", $"app\0app\0{Password}"))?.Error);
        Assert.Equal(KafkaError.None, (await scram.AuthenticateAsync(Scram, "n,a=app,n=app,r=nonce"))?.Error);
    });

    [Fact]
    public Task A_bare_token_after_handshake_version_0_logs_a_user_in_who_cannot_log_in_again() => RunAsync(async s =>
    {
        using var client = await ConnectAsync(s);
        await client.CallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest("PLAIN"), 0);
        var token = Encoding.UTF8.GetBytes($"\0app\0{Password}");

        client.Write([0, 0, 0, (byte)token.Length, .. token]);

        Assert.Empty((await client.ReadAsync())!);
        Assert.Equal([Denied], await client.ErrorsAsync(Describe));
        Assert.Equal(KafkaError.IllegalSaslState, (await client.AuthenticateAsync("PLAIN", $"\0root\0{Region.ClientSecret}"))?.Error);
        Assert.Equal([Denied], await client.ErrorsAsync(Describe));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_user_is_known_at_once_and_a_request_right_behind_its_login_has_its_rights() => RunAsync(async s =>
    {
        await s.StallUserPollsAsync();
        using var client = await ConnectAsync(s);
        await client.CallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest("PLAIN"));
        await s.Http.RunAsync(new PutUser("plain", Verifiers));

        var login = client.ErrorsAsync(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes($"\0plain\0{Password}")));
        var behind = client.ErrorsAsync(Describe);

        Assert.Empty(await login);
        Assert.Equal([Denied], await behind);
        await s.Http.RunAsync(new PutUser("scram", Verifiers));
        Assert.Equal($"s={Verifiers[0].Salt}", (await ChallengeAsync(s, s.Gateway, "scram")).Salt);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unknown_name_gets_a_challenge_like_a_users_and_the_same_one_at_every_gateway() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Gateways = 2 }, async s =>
        {
            await s.AddUserAsync("app");

            var known = await ChallengeAsync(s, s.Gateway, "app");
            var unknown = await ChallengeAsync(s, s.Gateway, "unknown");

            Assert.Equal((known.Salt.Length, known.Iterations), (unknown.Salt.Length, unknown.Iterations));
            Assert.NotEqual(unknown, await ChallengeAsync(s, s.Gateway, "other"));
            Assert.Equal(unknown, await ChallengeAsync(s, s.Cluster.A.Gateways[1], "unknown"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Finishing_a_rotation_closes_only_the_connections_of_the_previous_password() => RunAsync(async s =>
    {
        var rotated = Verifiers.Select(v => v.RotatedTo("next"u8)).ToList();
        await s.ChangeUsersAsync(new PutUser("app", rotated));
        using var old = await s.LogInAsync("app");
        using var next = await s.LogInAsync("app", "next");

        await s.ChangeUsersAsync(new PutUser("app", [.. rotated.Select(v => v with { Previous = null })]));

        await s.Cluster.UntilAsync("the old connection is closed", () => old.IsClosed);
        Assert.Empty(await next.ErrorsAsync(new MetadataRequest(null)));
    });

    [Fact]
    public Task While_users_cannot_be_read_known_ones_log_in_and_others_are_disconnected_instead_of_rejected() => RunAsync(async s =>
    {
        s.Node.KillForNow();
        using var known = await s.LogInAsync("app");
        using var unknown = await ConnectAsync(s);

        Assert.Null(await unknown.AuthenticateAsync("PLAIN", $"\0new\0{Password}"));
        Assert.Contains("app", (await CacheOf(s).RefreshAsync(default)).Users.Keys);
    });

    [Fact]
    public Task An_older_view_does_not_replace_the_view() => RunAsync(async s =>
    {
        var view = CacheOf(s).Current;

        var older = Tap.Rewrite<UsersView>(s.Node, Users, (_, current) => new UsersView(current.Lsn - 1, [], []));
        Assert.Same(view, await CacheOf(s).ReadAsync(default));

        Assert.Equal(1, CurrentReads(older));
    });

    [Fact]
    public Task Callers_that_come_during_a_read_share_the_next_one() => RunAsync(async s =>
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reads = Tap.Intercept(s.Node, Users, ResponseFaults.DelayUntil(release.Task));
        var first = CacheOf(s).ReadAsync(default);
        await s.Cluster.UntilAsync("the first read is at the node", () => CurrentReads(reads) == 1);

        var later = Enumerable.Range(0, 100).Select(_ => CacheOf(s).ReadAsync(default)).ToList();
        release.SetResult();
        await Task.WhenAll([first, .. later]);

        Assert.Equal(2, CurrentReads(reads));
    });

    private static UserCache CacheOf(KafkaScenario s) => s.Gateway.Services.GetRequiredService<UserCache>();

    // A long poll has a query.
    private static int CurrentReads(Tap tap) => tap.Requests.Count(request => request.Query.Length == 0);

    private static Task<KafkaConnection> ConnectAsync(KafkaScenario s) => s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);

    private static async Task<(string Salt, string Iterations)> ChallengeAsync(KafkaScenario s, Server gateway, string name)
    {
        using var client = await KafkaConnection.ConnectAsync(s.Cluster.Network, s.Cluster.Test, gateway.Host);
        var challenge = await client.AuthenticateAsync(Scram, $"n,,n={name},r=nonce");
        var fields = Encoding.UTF8.GetString(challenge!.AuthBytes.Span).Split(',');
        return (fields[1], fields[2]);
    }

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(["Kafka:TakesAnyone=true"], async s =>
    {
        await s.AddUserAsync("app");
        await test(s);
    });
}
