using System.Security.Cryptography;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Hosting;
using Baton.Edge.Oidc;
using Baton.Edge.Tls;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Tests.Access;

/// <summary>Which tokens are valid, and how the issuer's keys are followed.</summary>
public sealed class TokenAuthenticatorTests : IAsyncLifetime
{
    private const string Tenant = "9a1c2b3d-4e5f-4a6b-8c7d-0e1f2a3b4c5d";
    private const string V1 = $"https://sts.windows.net/{Tenant}/", V2 = $"https://login.microsoftonline.com/{Tenant}/v2.0";

    private TestIssuer _issuer = null!;
    private ServiceProvider? _services;

    private KeyRefresh Keys => _services!.GetRequiredService<KeyRefresh>();

    public async ValueTask InitializeAsync()
    {
        _issuer = await TestIssuer.StartAsync();
        Configure();
    }

    public async ValueTask DisposeAsync()
    {
        await _services!.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task A_token_is_its_object_id_until_its_expiry_and_a_superuser_only_by_the_setting()
    {
        var token = _issuer.Token("app", 60, "reader", "baton.admin");

        var identity = await AuthenticateAsync(token);

        Assert.Equal((new Principal(PrincipalKind.Token, "oid:app"), false), (identity.Principal, identity.IsSuperuser));
        Assert.Equal(TestMachine.Time.GetUtcNow().ToUnixTimeSeconds() + 60, identity.ExpiresAt?.ToUnixTimeSeconds());
        Assert.True((await AuthenticateAsync(_issuer.AdminToken())).IsSuperuser);
        Assert.False((await AuthenticateAsync(_issuer.Token($"role:{TestIssuer.AdminRole}"))).IsSuperuser);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(60));
        await FailsAsync(token, "expired");
    }

    [Theory]
    [InlineData("iss", "https://other.example/", "issuer")]
    [InlineData("iss", null, "issuer")]
    [InlineData("iss", 7, "")]
    [InlineData("aud", "another-application", "audience")]
    [InlineData("aud", null, "audience")]
    [InlineData("exp", 1, "expired")]
    [InlineData("exp", null, "expiry")]
    [InlineData("exp", "soon", "")]
    [InlineData("nbf", 200_000_000_000, "not valid yet")]
    [InlineData("oid", null, "'oid'")]
    [InlineData("oid", "", "'oid'")]
    [InlineData("oid", "two\nlines", "'oid'")]
    [InlineData("oid", 7, "'oid'")]
    [InlineData("oid", new[] { "one", "two" }, "'oid'")]
    public async Task A_wrong_or_missing_claim_is_rejected(string claim, object? value, string reason)
    {
        var claims = _issuer.Claims("app");
        claims.Remove(claim);
        if (value is not null)
        {
            claims[claim] = value;
        }

        await FailsAsync(TestIssuer.Sign(claims, "first"), reason);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("", """{"azp":"app"}""", null)]
    [InlineData("", """{"scp":"any","preferred_username":"ann"}""", null)]
    [InlineData("", """{"scope":"openid","nonce":"1"}""", null)]
    [InlineData("", """{"preferred_username":"ann"}""", "ID token")]
    [InlineData("", """{"unique_name":"ann"}""", "ID token")]
    [InlineData("", """{"nonce":"1"}""", "ID token")]
    [InlineData("Kafka, Admin", """{"azp":"app"}""", null)]
    [InlineData("Kafka, Admin", """{"scp":"Profile Admin","unique_name":"ann"}""", null)]
    [InlineData("Kafka, Admin", """{"scp":["Profile","Kafka"]}""", null)]
    [InlineData("Kafka, Admin", """{"scp":"Profile Kafka.Read kafka"}""", "Oidc:Scopes")]
    [InlineData("Kafka, Admin", """{"scope":"Profile"}""", "Oidc:Scopes")]
    [InlineData("Kafka, Admin", """{"scp":""}""", "Oidc:Scopes")]
    [InlineData("Kafka, Admin", """{"preferred_username":"ann"}""", "ID token")]
    public async Task A_person_needs_an_accepted_scope_and_an_application_none(string scopes, string moreClaims, string? reason)
    {
        Configure(("Oidc:Scopes", scopes));
        var claims = _issuer.Claims("caller");
        foreach (var (name, value) in JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(moreClaims)!)
        {
            claims[name] = value;
        }

        var token = TestIssuer.Sign(claims, "first");

        await (reason is null ? AuthenticateAsync(token) : FailsAsync(token, reason));
    }

    [Fact]
    public async Task Another_issuers_access_token_may_look_like_an_ID_token()
    {
        Configure(("Oidc:IdClaim", "sub"));
        var claims = _issuer.Claims("ignored");
        claims.Remove("oid");
        (claims["sub"], claims["nonce"], claims["preferred_username"]) = ("ann", "1", "ann");

        Assert.Equal("oid:ann", (await AuthenticateAsync(TestIssuer.Sign(claims, "first"))).Name);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_wrong_algorithm_signature_or_form_is_rejected()
    {
        var (claims, good) = (_issuer.Claims("app"), _issuer.Token("app").Split('.'));
        using var key = TestIssuer.Key("first");
        var hmac = TestIssuer.Encode(
            new { alg = "HS256", kid = "first" }, claims, data => HMACSHA256.HashData(key.ExportRSAPublicKey(), data));

        await FailsAsync(TestIssuer.Encode(new { alg = "none" }, claims, _ => []), "not signed with one of");
        await FailsAsync(hmac, "not signed with one of");
        await FailsAsync(TestIssuer.Encode(new { alg = "ES256", kid = "first" }, claims, _ => new byte[64]), "key of the issuer");
        await FailsAsync(TestIssuer.Sign(claims, "foreign", kid: "first"), "key of the issuer");
        await FailsAsync(TestIssuer.Sign(claims, "foreign"), "key of the issuer");
        await FailsAsync($"{good[0]}.{good[1]}.", "key of the issuer");
        await FailsAsync($"{good[0]}.{_issuer.AdminToken().Split('.')[1]}.{good[2]}", "key of the issuer");
        await FailsAsync(_issuer.Token("app", roles: new string('r', TokenAuthenticator.MaxLength)), "longer than");
        foreach (var malformed in new[] { "", "..", "a.b.c", "a.b.c.d.e", $"{good[0]}.W10.{good[2]}", $"{good[0]}.{good[1]}.é", good[1] })
        {
            await FailsAsync(malformed, "");
        }
    }

    [Fact]
    public async Task A_value_of_any_type_in_any_field_is_accepted_or_rejected_and_never_a_fault()
    {
        using var key = TestIssuer.Key("first");
        string[] values = ["null", "true", "-1", "1e308", "99999999999999999999", "\"\"", "[]", "[null,1,[],{}]", """{"a":{}}"""];
        string[] fields = ["alg", "kid", "typ", "x5t", "iss", "aud", "exp", "nbf", "iat", "oid", "roles", "scp", "nonce"];
        foreach (var (field, json) in fields.SelectMany(f => values.Select(v => (f, v))))
        {
            var header = new Dictionary<string, object>(StringComparer.Ordinal) { ["alg"] = "RS256", ["kid"] = "first" };
            var claims = _issuer.Claims("app");
            (field is "alg" or "kid" or "typ" or "x5t" ? header : claims)[field] = JsonSerializer.Deserialize<JsonElement>(json);
            var token = TestIssuer.Encode(header, claims, data => key.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));

            var fault = await Record.ExceptionAsync(() => AuthenticateAsync(token));

            Assert.True(fault is null or ApiException { Error.Code: ApiErrorCode.Unauthorized }, $"{field}: {json}: {fault}");
        }
    }

    [Theory]
    [InlineData(V2, TestIssuer.Audience)]
    [InlineData(V1, $"api://{TestIssuer.Audience}")]
    public async Task Either_name_of_an_Entra_tenant_and_application_accepts_v1_and_v2_tokens_of_that_tenant_only(string iss, string aud)
    {
        _issuer.Name = V2;
        Configure(("Oidc:Issuer", iss), ("Oidc:Audience", aud), ("Oidc:MetadataUrl", $"{_issuer.Url}/.well-known/openid-configuration"));
        var claims = _issuer.Claims("app");

        await AuthenticateAsync(TestIssuer.Sign(claims, "first"));
        (claims["iss"], claims["aud"]) = (V1, $"api://{TestIssuer.Audience}");
        await AuthenticateAsync(TestIssuer.Sign(claims, "first"));
        claims["iss"] = V1.Replace(Tenant, TestIssuer.Audience, StringComparison.Ordinal);
        await FailsAsync(TestIssuer.Sign(claims, "first"), "issuer");
    }

    [Fact]
    public async Task Another_issuer_names_callers_and_roles_by_its_own_claims_and_needs_no_key_id()
    {
        Configure(("Oidc:IdClaim", "sub"), ("Oidc:RolesClaim", "groups"));
        var claims = _issuer.Claims("ignored");
        (claims["sub"], claims["groups"], claims["aud"]) = ("app", TestIssuer.AdminRole, new List<string> { "other", TestIssuer.Audience });

        var identity = await AuthenticateAsync(TestIssuer.Sign(claims, "first", kid: ""));

        Assert.Equal(("oid:app", true), (identity.Name, identity.IsSuperuser));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_key_works_at_once_and_a_withdrawn_one_ends_with_the_next_refresh()
    {
        await StartAsync();
        var old = _issuer.Token("app");

        _issuer.Published = ["first", "second"];
        await AuthenticateAsync(_issuer.Token("app"));
        _issuer.Published = ["second"];
        await AuthenticateAsync(old);
        await TestMachine.AdvanceAsync(KeyRefresh.RefreshInterval);
        Assert.Single(Keys.Current);

        await FailsAsync(old, "key of the issuer");
    }

    [Fact]
    public async Task Unknown_key_ids_cost_one_fetch_per_interval_also_while_the_issuer_fails()
    {
        await StartAsync();
        _issuer.Fault = () => Results.StatusCode(503);

        for (var i = 0; i < 5; i++)
        {
            await FailsAsync(TestIssuer.Sign(_issuer.Claims("app"), "foreign", kid: $"{i}"), "is unknown", ApiErrorCode.Unavailable);
            await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(2, _issuer.Fetches);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Unknown_key_ids_cost_one_fetch_per_interval()
    {
        await StartAsync();
        Task UnknownAsync(int i) => FailsAsync(TestIssuer.Sign(_issuer.Claims("app"), "foreign", kid: $"{i}"), "key of the issuer");

        await Task.WhenAll(Enumerable.Range(0, 20).Select(UnknownAsync));
        await UnknownAsync(20);
        Assert.Equal(2, _issuer.Fetches);
        await TestMachine.AdvanceAsync(KeyRefresh.DemandInterval);
        await UnknownAsync(21);
        Assert.Equal(3, _issuer.Fetches);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(503, "")]
    [InlineData(200, "<html>")]
    [InlineData(200, """{"issuer":"URL"}""")]
    [InlineData(200, """{"issuer":"URL","jwks_uri":"keys"}""")]
    [InlineData(200, """{"issuer":"https://other.example/","jwks_uri":"URL/keys"}""")]
    [InlineData(200, """{"issuer":"URL","jwks_uri":"URL/.well-known/openid-configuration"}""")]
    public async Task While_the_issuer_fails_known_keys_work_and_an_unknown_one_is_not_called_wrong(int status, string body)
    {
        await StartAsync();
        var old = _issuer.Token("app");
        _issuer.Fault = () => Results.Text(body.Replace("URL", _issuer.Url, StringComparison.Ordinal), statusCode: status);
        _issuer.Published = ["second"];

        await FailsAsync(_issuer.Token("app"), "signing key is unknown", ApiErrorCode.Unavailable);
        await AuthenticateAsync(old);
    }

    [Fact]
    public async Task An_issuer_that_is_down_at_startup_is_retried_without_a_caller()
    {
        _issuer.Fault = () => Results.StatusCode(503);
        await _services!.GetRequiredService<IHostedService>().StartAsync(default);
        await FailsAsync(_issuer.Token("app"), "signing key is unknown", ApiErrorCode.Unavailable);

        _issuer.Fault = null;
        await Eventually.HoldsAsync(() => Keys.Current.Count == 1, "a retry has fetched the keys");

        await AuthenticateAsync(_issuer.Token("app"));
    }

    [Theory]
    [InlineData("Oidc:Issuer", "")]
    [InlineData("Oidc:Issuer", ",")]
    [InlineData("Oidc:Issuer", "http://issuer.example")]
    [InlineData("Oidc:Issuer", Tenant)]
    [InlineData("Oidc:Audience", "")]
    [InlineData("Oidc:MetadataUrl", "http://issuer.example/metadata")]
    [InlineData("Oidc:Scopes", "Kafka Admin")]
    [InlineData("Oidc:Scopes", $"api://{TestIssuer.Audience}/Kafka")]
    [InlineData("Oidc:Scopes", ".default")]
    [InlineData("Oidc:Superusers", "alice")]
    [InlineData("Oidc:Superusers", "role:")]
    [InlineData("Oidc:Readers", "alice")]
    [InlineData("Oidc:Operators", "alice")]
    public void A_wrong_setting_is_named(string setting, string value)
    {
        Configure((setting, value));

        var wrong = Assert.Throws<OptionsValidationException>(() => _services!.GetRequiredService<IOptions<OidcSettings>>().Value);

        Assert.StartsWith(setting, Assert.Single(wrong.Failures), StringComparison.Ordinal);
    }

    private void Configure(params (string Key, string Value)[] settings)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
        _issuer.Settings.Concat(settings).ToList().ForEach(s => configuration[s.Key] = s.Value);
        var services = new ServiceCollection().AddLogging().AddSingleton<IConfiguration>(configuration);
        services.AddTestMachine().AddSingleton(TestMachine.Time).AddSingleton(TlsTrust.Public).AddOidc();
        services.AddMachine();
        _services?.Dispose();
        _services = services.BuildServiceProvider();
    }

    private async Task StartAsync()
    {
        await _services!.GetRequiredService<IHostedService>().StartAsync(default);
        await TestMachine.UntilIdleAsync();
    }

    private Task<Identity> AuthenticateAsync(string token) =>
        _services!.GetRequiredService<TokenAuthenticator>().AuthenticateAsync(token, default);

    private async Task FailsAsync(string token, string reason, ApiErrorCode code = ApiErrorCode.Unauthorized)
    {
        var error = (await Assert.ThrowsAsync<ApiException>(() => AuthenticateAsync(token))).Error;
        Assert.Equal(code, error.Code);
        Assert.Contains(reason, error.Detail, StringComparison.Ordinal);
    }
}
