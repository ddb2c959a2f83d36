using Azure.Core;
using Azure.Identity;

namespace Baton.Cluster.Tests.Commands.Login;

/// <summary>Stands for <c>az login</c>, with the tokens of the test's issuer.</summary>
internal sealed class SignedInUser(TestIssuer issuer, string oid, params string[] roles) : TokenCredential
{
    public int LifetimeSeconds { get; init; } = 3_600;

    public bool IsDown { get; set; }

    public int Requests { get; private set; }

    public List<string> Tokens { get; } = [];

    public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken)
    {
        Requests++;
        Assert.Equal([$"api://{TestIssuer.Audience}/.default"], requestContext.Scopes);
        if (IsDown)
        {
            throw new CredentialUnavailableException("No source has a token.\n- Please run 'az login' to set up account");
        }

        Tokens.Add(issuer.Token(oid, LifetimeSeconds, roles));
        return new(Tokens[^1], issuer.Time.GetUtcNow().AddSeconds(LifetimeSeconds));
    }

    public override ValueTask<AccessToken> GetTokenAsync(TokenRequestContext requestContext, CancellationToken cancellationToken) =>
        new(GetToken(requestContext, cancellationToken));
}
