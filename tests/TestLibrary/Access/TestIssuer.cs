using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>An OpenID Connect issuer on loopback. It writes and signs tokens itself, without the library that validates them.</summary>
internal sealed class TestIssuer : IAsyncDisposable
{
    public const string Audience = "3f2b8c1e-5d47-4a09-9c6e-7b1a2d3e4f50";
    public const string AdminRole = "Baton.Admin";

    /// <summary>Shared, since generating one takes long.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<RSAParameters>> Keys = new(StringComparer.Ordinal);

    private readonly WebApplication _app;
    private int _fetches;

    /// <summary>Responds to every request of a web application that has not started yet.</summary>
    public TestIssuer(WebApplication app)
    {
        _app = app;
        app.Run(context => Respond(context.Request).ExecuteAsync(context));
    }

    /// <summary>Where clients reach it, by default the address that it listens on.</summary>
    public string Url { get => field ?? _app.Urls.First(); init; }

    /// <summary>Its <c>iss</c>, by default <see cref="Url"/>.</summary>
    public string Name { get => field ?? Url; set; }

    /// <summary>The ids of the keys that it publishes. It signs with the last.</summary>
    public string[] Published { get; set; } = ["first"];

    /// <summary>Responds in its place while it is set.</summary>
    public Func<IResult>? Fault { get; set; }

    public TimeProvider Time { get; set; } = TestMachine.Time;

    /// <summary>How often its discovery document was asked for.</summary>
    public int Fetches => Volatile.Read(ref _fetches);

    /// <summary>What a node or a gateway needs to accept its tokens.</summary>
    public (string Key, string Value)[] Settings =>
        [("Oidc:Issuer", Url), ("Oidc:Audience", Audience), ("Oidc:Superusers", $"role:{AdminRole}")];

    public static async Task<TestIssuer> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddTestMachine();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var issuer = new TestIssuer(builder.Build());
        await issuer._app.StartAsync();
        return issuer;
    }

    public static RSA Key(string id) => RSA.Create(Keys.GetOrAdd(id, _ => new Lazy<RSAParameters>(() =>
    {
        using var key = RSA.Create(2_048);
        return key.ExportParameters(includePrivateParameters: true);
    })).Value);

    public static string Encode(object header, object claims, Func<byte[], byte[]> sign)
    {
        var signed = $"{Part(header)}.{Part(claims)}";
        return $"{signed}.{Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes(signed)))}";

        static string Part(object json) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(json));
    }

    /// <summary>Signs with RS256 and the key <paramref name="key"/>, under the id <paramref name="kid"/> if that is another.</summary>
    public static string Sign(object claims, string key, string? kid = null)
    {
        using var rsa = Key(key);
        var header = new { alg = "RS256", typ = "JWT", kid = kid ?? key };
        return Encode(header, claims, data => rsa.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
    }

    public Dictionary<string, object> Claims(string oid, int seconds = 3_600, params string[] roles)
    {
        var now = Time.GetUtcNow().ToUnixTimeSeconds();
        return new(StringComparer.Ordinal)
        {
            ["iss"] = Name,
            ["aud"] = Audience,
            ["nbf"] = now - 300,
            ["exp"] = now + seconds,
            ["oid"] = oid,
            ["roles"] = roles,
        };
    }

    public string Token(string oid, int seconds = 3_600, params string[] roles) => Sign(Claims(oid, seconds, roles), Published[^1]);

    public string AdminToken() => Token("admin", roles: AdminRole);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static object Jwk(string kid)
    {
        using var rsa = Key(kid);
        var key = rsa.ExportParameters(includePrivateParameters: false);
        return new { kty = "RSA", use = "sig", kid, n = Base64Url.EncodeToString(key.Modulus), e = Base64Url.EncodeToString(key.Exponent) };
    }

    private IResult Respond(HttpRequest request)
    {
        switch (request.Path.Value?.Split('/'))
        {
            case ["", ".well-known", "openid-configuration"]:
                Interlocked.Increment(ref _fetches);
                return Fault?.Invoke() ?? Results.Json(new { issuer = Name, jwks_uri = $"{Url}/keys" });
            case ["", "keys"]:
                return Results.Json(new { keys = Published.Select(Jwk) });

            // For clients in other processes: the expiry in Unix milliseconds, and the token.
            case ["", "token", var oid, var role, var lifetime] when int.TryParse(lifetime, provider: null, out var seconds):
                var claims = Claims(oid, seconds, role);
                return Results.Text($"{claims["exp"]}000 {Sign(claims, Published[^1])}");
            default:
                return Results.NotFound();
        }
    }
}
