using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>The exchanges of SASL OAUTHBEARER. The tokens are of superusers, whose login needs no ACLs and so no node.</summary>
public sealed class TokenLoginTests : IAsyncLifetime
{
    private const string Bearer = "OAUTHBEARER";
    private const KafkaError Failed = KafkaError.SaslAuthenticationFailed;

    private readonly List<RawClient> _clients = [];
    private TestIssuer _issuer = null!;
    private TestGateway _gateway = null!;

    public async ValueTask InitializeAsync() => _issuer = await TestIssuer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(c => c.Dispose());
        await _gateway.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task A_rejected_token_gets_a_challenge_then_the_reason_and_no_second_chance()
    {
        await StartAsync(_issuer.Settings);
        var (client, careless) = (await ConnectAsync(), await ConnectAsync());
        var expired = Message(Token("app", seconds: -1));

        var challenge = await client.AuthenticateAsync(Bearer, expired);
        var failure = await client.AskAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(
            new(Encoding.UTF8.GetBytes(Message(Token("app")))));
        await careless.AuthenticateAsync(Bearer, expired);

        Assert.Equal(KafkaError.None, challenge!.Error);
        Assert.Equal("""{"status":"invalid_token"}""", Encoding.UTF8.GetString(challenge.AuthBytes.Span));
        Assert.Equal(Failed, failure.Error);
        Assert.Contains("expired", failure.ErrorMessage, StringComparison.Ordinal);
        Assert.Null(await client.ReadAsync().AtOnceAsync());
        Assert.Null(await careless.CallAsync(new ListPartitionReassignmentsRequest(0, null)));
    }

    [Theory]
    [InlineData("n,a=app,|auth=bearer TOKEN|traceId=1||", KafkaError.None)]
    [InlineData("n,a=other,|auth=Bearer TOKEN||", Failed)]
    [InlineData("n,,|auth=Basic TOKEN||", Failed)]
    [InlineData("n,,|auth=Bearer TOKEN|", Failed)]
    [InlineData("n,,|auth=Bearer TOKEN|auth=Bearer TOKEN||", Failed)]
    [InlineData("", Failed)]
    public async Task The_first_message_is_that_of_RFC_7628(string form, KafkaError expected)
    {
        await StartAsync(_issuer.Settings);
        var message = form.Replace('|', '\u0001').Replace("TOKEN", Token("app"), StringComparison.Ordinal);

        Assert.Equal(expected, (await (await ConnectAsync()).AuthenticateAsync(Bearer, message))?.Error);
    }

    [Fact]
    public async Task A_re_authentication_as_another_principal_or_by_another_mechanism_ends_the_connection()
    {
        await StartAsync(_issuer.Settings);
        (string, string)[] attempts = [(Bearer, Message(Token("other"))), ("PLAIN", $"\0app\0{TestGateway.ClientSecret}")];

        foreach (var (mechanism, message) in attempts)
        {
            var client = await ConnectAsync();
            Assert.True((await client.AuthenticateAsync(Bearer, Message(Token("app"))))?.SessionLifetimeMs > 0);
            Assert.Equal(Failed, (await client.AuthenticateAsync(mechanism, message))?.Error);
            Assert.Null(await client.ReadAsync().AtOnceAsync());
        }
    }

    [Fact]
    public async Task Without_the_issuers_keys_a_token_is_disconnected_instead_of_rejected_and_passwords_work()
    {
        _issuer.Fault = () => Results.StatusCode(503);
        await StartAsync(_issuer.Settings);

        Assert.Null(await (await ConnectAsync()).AuthenticateAsync(Bearer, Message(Token("app"))));
        var problem = await ListTopicsAsync(Token("app")).ProblemAsync(ApiErrorCode.Unavailable);
        var login = await (await ConnectAsync()).AuthenticateAsync("PLAIN", $"\0root\0{TestGateway.ClientSecret}");

        Assert.Contains("cannot check the token", problem.Detail, StringComparison.Ordinal);
        Assert.Equal(KafkaError.None, login?.Error);
    }

    [Fact]
    public async Task Without_an_issuer_the_mechanism_is_not_offered()
    {
        await StartAsync([]);

        var response = (SaslHandshakeResponse)(await (await ConnectAsync()).CallAsync(new SaslHandshakeRequest(Bearer)))!;

        Assert.Equal(KafkaError.UnsupportedSaslMechanism, response.Error);
        await ListTopicsAsync(Token("app")).ProblemAsync(ApiErrorCode.Unauthorized);
    }

    private static string Message(string token) => $"n,,\u0001auth=Bearer {token}\u0001\u0001";

    private string Token(string oid, int seconds = 3_600) => _issuer.Token(oid, seconds, TestIssuer.AdminRole);

    private async Task<HttpResponseMessage> ListTopicsAsync(string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "metadata/topics");
        request.Headers.Authorization = new("Bearer", token);
        return await _gateway.Anonymous.SendAsync(request);
    }

    private async Task StartAsync((string Key, string Value)[] settings) =>
        _gateway = await TestGateway.StartAsync([("Kafka:Port", "0"), .. settings]);

    private async Task<RawClient> ConnectAsync()
    {
        _clients.Add(await RawClient.ConnectAsync(_gateway.KafkaPort()));
        return _clients[^1];
    }
}
