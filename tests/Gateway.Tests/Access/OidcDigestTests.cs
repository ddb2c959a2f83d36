using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Json;
using Baton.Edge.Oidc;
using Baton.Gateway.Monitoring.Status;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Access;

/// <summary>The digest by which the region drill compares the <c>Oidc</c> settings of two clusters.</summary>
public sealed class OidcDigestTests
{
    private const string Tenant = "9a1c2b3d-4e5f-4a6b-8c7d-0e1f2a3b4c5d", App = TestIssuer.Audience;
    private const string Issuer = $"https://login.microsoftonline.com/{Tenant}/v2.0";

    [Fact]
    public void Order_repetition_and_aliases_do_not_change_it()
    {
        var other = new OidcSettings
        {
            Issuer = $"https://sts.windows.net/{Tenant.ToUpperInvariant()}/, {Issuer}",
            Audience = $"https://baton.example/ ,api://{App}",
            Superusers = "oid:one, role:Admin,oid:one,",
            MetadataUrl = new Uri("https://mirror.example/openid-configuration"),
        };

        Assert.Equal(DigestOf(_ => { }), other.Digest());
    }

    [Fact]
    public void Each_setting_that_decides_about_a_token_changes_it()
    {
        Action<OidcSettings>[] changes =
        [
            _ => { },
            s => s.Issuer = "",
            s => s.Issuer = "https://other.example",
            s => s.Issuer = "https://other.example/",
            s => s.Audience = App,
            s => s.IdClaim = "sub",
            s => s.RolesClaim = "groups",
            s => s.Scopes = "Kafka",
            s => (s.IdClaim, s.RolesClaim) = (s.RolesClaim, s.IdClaim),
            s => s.Superusers = "role:admin,oid:one",
        ];

        Assert.Distinct(changes.Select(DigestOf), StringComparer.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_gateway_reports_it_in_its_health_and_whether_it_has_the_keys()
    {
        await using var issuer = await TestIssuer.StartAsync();
        await using var with = await TestGateway.StartAsync(issuer.Settings);
        await using var without = await TestGateway.StartAsync();

        Assert.Equal(new OidcSummary(OidcSummary.Off, HasKeys: false), await ReadAsync(without));
        await Eventually.HoldsAsync(async () => await ReadAsync(with) is { Digest: not OidcSummary.Off, HasKeys: true }, "it has the keys");

        static async Task<OidcSummary?> ReadAsync(TestGateway gateway)
        {
            using var response = await gateway.GetAsync("health");
            return (await response.Content.ReadFromJsonAsync<GatewayHealth>(BatonJson.Options))!.Oidc;
        }
    }

    private static string DigestOf(Action<OidcSettings> change)
    {
        var settings = new OidcSettings { Issuer = Issuer, Audience = $"{App},https://baton.example", Superusers = "role:Admin,oid:one" };
        change(settings);
        return settings.Digest();
    }
}
