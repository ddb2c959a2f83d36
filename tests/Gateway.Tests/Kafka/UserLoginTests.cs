using System.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Access;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Gateway.Tests.Kafka.TestUsers;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>SASL for named users, and the gateway's view of them.</summary>
public sealed class UserLoginTests : IAsyncLifetime
{
    private const string Scram = "SCRAM-SHA-256";

    private KafkaScene _scene = null!;

    private UserCache Cache => _scene.Gateway.Services.GetRequiredService<UserCache>();

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        await _scene.AddUserAsync("app");
    }

    public async Task DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task Every_bad_login_gets_the_same_response_and_does_not_leave_the_client_anonymous()
    {
        (string Mechanism, string Token)[] logins =
        [
            ("PLAIN", "\0app\0wrong"),
            ("PLAIN", $"\0unknown\0{Password}"),
            ("PLAIN", $"\0app\0{TestGateway.ClientSecret}"),
            ("PLAIN", $"other\0app\0{Password}"),
            ("PLAIN", $"app\0unknown\0{TestGateway.ClientSecret}"),
            ("PLAIN", Password),
            (Scram, "n,a=other,n=app,r=nonce"),
            (Scram, "n,,r=nonce"),
        ];

        var responses = await Task.WhenAll(logins.Select(async login =>
        {
            using var client = await RawClient.ConnectAsync(_scene.Port);
            var response = await client.AuthenticateAsync(login.Mechanism, login.Token);
            Assert.Null(await client.CallAsync(new MetadataRequest(null)));
            return (response!.Error, response.ErrorMessage);
        }));

        Assert.Equal(KafkaError.SaslAuthenticationFailed, Assert.Single(responses.Distinct()).Error);
    }

    [Theory]
    [InlineData("PLAIN", $"app\0app\0{Password}")]
    [InlineData(Scram, "n,a=app,n=app,r=nonce")]
    public async Task The_authorization_id_may_be_the_user(string mechanism, string token)
    {
        using var client = await RawClient.ConnectAsync(_scene.Port);

        Assert.Equal(KafkaError.None, (await client.AuthenticateAsync(mechanism, token))?.Error);
    }

    [Fact]
    public async Task A_user_cannot_log_in_again_on_its_connection()
    {
        using var client = await _scene.LogInAsync("app");

        var again = await client.AuthenticateAsync("PLAIN", $"\0root\0{TestGateway.ClientSecret}");

        Assert.Equal(KafkaError.IllegalSaslState, again?.Error);
        Assert.Equal([KafkaError.TopicAuthorizationFailed], ErrorsOf(await client.CallAsync(new MetadataRequest([new("t")]))));
    }

    [Fact]
    public async Task A_request_that_is_sent_right_behind_the_login_has_the_rights_of_the_user()
    {
        _scene.StallUserPolls();
        _scene.Change([new PutUser("new", Verifiers)]);
        using var client = await RawClient.ConnectAsync(_scene.Port);
        await client.CallAsync(new SaslHandshakeRequest("PLAIN"));

        await client.SendAsync(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes($"\0new\0{Password}")));
        await client.SendAsync(new MetadataRequest([new("t")]));

        Assert.Empty(ErrorsOf(await client.ReadAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>()));
        Assert.Equal([KafkaError.TopicAuthorizationFailed], ErrorsOf(await client.ReadAsync<MetadataRequest, MetadataResponse>()));
    }

    [Fact]
    public async Task A_bare_token_after_handshake_version_0_logs_a_user_in()
    {
        using var client = await RawClient.ConnectAsync(_scene.Port);
        await client.CallAsync(new SaslHandshakeRequest("PLAIN"), 0);

        await client.SendBareAsync(Encoding.UTF8.GetBytes($"\0app\0{Password}"));

        Assert.Empty((await client.ReadAsync())!);
        Assert.Equal([KafkaError.TopicAuthorizationFailed], ErrorsOf(await client.CallAsync(new MetadataRequest([new("t")]))));
    }

    [Fact]
    public async Task An_unknown_name_gets_a_challenge_like_a_users_and_the_same_one_at_every_gateway()
    {
        var (known, unknown, other) = (await ChallengeAsync("app"), await ChallengeAsync("unknown"), await ChallengeAsync("other"));
        await _scene.ReplaceGatewayAsync();

        Assert.Equal((known.Salt.Length, known.Iterations), (unknown.Salt.Length, unknown.Iterations));
        Assert.NotEqual(unknown, other);
        Assert.Equal(unknown, await ChallengeAsync("unknown"));

        async Task<(string Salt, string Iterations)> ChallengeAsync(string name)
        {
            using var client = await RawClient.ConnectAsync(_scene.Port);
            var challenge = await client.AuthenticateAsync(Scram, $"n,,n={name},r=nonce");
            var fields = Encoding.UTF8.GetString(challenge!.AuthBytes.Span).Split(',');
            return (fields[1], fields[2]);
        }
    }

    [Fact]
    public async Task Finishing_a_rotation_closes_only_the_connections_of_the_previous_password()
    {
        var rotated = Verifiers.Select(v => v.RotatedTo("next"u8)).ToList();
        await _scene.ChangeUsersAsync(new PutUser("app", rotated));
        using var old = await _scene.LogInAsync("app");
        using var next = await _scene.LogInAsync("app", "next");

        await _scene.ChangeUsersAsync(new PutUser("app", [.. rotated.Select(v => v with { Previous = null })]));

        Assert.Null(await old.ReadAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.NotNull(await next.CallAsync(new MetadataRequest(null)));
    }

    [Fact]
    public async Task While_users_cannot_be_read_known_ones_log_in_and_others_are_disconnected_instead_of_rejected()
    {
        _scene.Node.Users = context => FakeNode.Refused(context, ApiErrorCode.Internal);
        using var known = await _scene.LogInAsync("app");
        using var unknown = await RawClient.ConnectAsync(_scene.Port);

        Assert.Null(await unknown.AuthenticateAsync("PLAIN", $"\0new\0{Password}"));
        Assert.Contains("app", (await Cache.RefreshAsync(default)).Users.Keys);
    }

    [Fact]
    public async Task An_older_view_and_a_node_without_users_do_not_replace_the_view()
    {
        var view = Cache.Current;

        _scene.Node.Users = context => context.Response.WriteAsJsonAsync(new UsersView(0, [], []), BatonJson.Options);
        Assert.Same(view, await Cache.ReadAsync(default));
        _scene.Node.Users = context => FakeNode.Refused(context, ApiErrorCode.NotFound);
        Assert.Same(view, await Cache.ReadAsync(default));
    }

    [Fact]
    public async Task Callers_that_come_during_a_read_share_the_next_one()
    {
        var (reads, release) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _scene.Node.Users = async context =>
        {
            if (!context.Request.Query.ContainsKey("since"))
            {
                Interlocked.Increment(ref reads);
                await release.Task;
            }

            await _scene.ServeUsersAsync(context);
        };
        var first = Cache.ReadAsync(default);
        await Eventually.HoldsAsync(() => Volatile.Read(ref reads) == 1, "the first read is at the node");

        var later = Enumerable.Range(0, 100).Select(_ => Cache.ReadAsync(default)).ToList();
        release.SetResult();
        await Task.WhenAll([first, .. later]);

        Assert.Equal(2, reads);
    }
}
