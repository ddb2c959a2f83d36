using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Baton.Cli.Deploy;

/// <summary>What a cluster's certificates need.</summary>
internal sealed record CertificateFacts
{
    /// <summary>What an <c>azd up</c> would do for them.</summary>
    public IReadOnlyList<string> Renewals { get; init; } = [];

    /// <summary>What only the operator can renew.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Whether the user's own Kafka certificate covers a name; null if the deployment issues the certificate.</summary>
    public Func<string, bool>? OwnCovers { get; init; }

    public static CertificateFacts Of(ClusterFacts cluster, string node, string kafka, DateTimeOffset now)
    {
        using var certificate = X509Certificate2.CreateFromPem(node);
        return new() { Renewals = certificate.NotAfter < now.AddDays(365) ? ["renew the nodes' certificate"] : [] };
    }
}
