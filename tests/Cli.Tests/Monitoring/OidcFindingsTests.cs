extern alias cli;

using Baton.Core.Monitoring.Drill;
using cli::Baton.Cli.Monitoring.Doctor;
using cli::Baton.Cli.Monitoring.Drill;

namespace Baton.Cli.Tests.Monitoring;

/// <summary>How the region drill compares the token settings of servers that have an issuer.</summary>
public sealed class OidcFindingsTests
{
    [Theory]
    [InlineData("0123", true, true, "the same settings on 2 servers of both clusters")]
    [InlineData("4567", true, false, "the Oidc settings differ: 0123 on a/g1; 4567 on b/n1.")]
    [InlineData("0123", false, false, "the issuer's signing keys could not be fetched by b/n1.")]
    public void Every_server_needs_the_same_settings_and_the_issuers_keys(string digest, bool hasKeys, bool passes, string detail)
    {
        var finding = OidcFindings.Compare([new("a/g1", new OidcSummary("0123", HasKeys: true)), new("b/n1", new(digest, hasKeys))], []);

        Assert.Equal((passes ? Verdict.Ok : Verdict.Wrong, detail), (finding.Verdict, finding.Detail));
    }
}
