using Baton.Deployment.Certificates;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>What a cluster's certificates need. The hooks' own rules say which are due.</summary>
internal sealed record CertificateFacts
{
    private static readonly TimeSpan CaNotice = TimeSpan.FromDays(365), OwnNotice = TimeSpan.FromDays(30);

    /// <summary>What an <c>azd up</c> would do for them.</summary>
    public IReadOnlyList<string> Renewals { get; init; } = [];

    /// <summary>What only the operator can renew.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Whether the user's own Kafka certificate covers a name; null if the deployment issues the certificate.</summary>
    public Func<string, bool>? OwnCovers { get; init; }

    /// <param name="cluster">A provisioned cluster.</param>
    /// <param name="node">The vault's <c>node-certificate</c>.</param>
    /// <param name="kafka">The vault's <c>kafka-certificate</c>.</param>
    /// <param name="now">The time.</param>
    public static CertificateFacts Of(ClusterFacts cluster, string node, string kafka, DateTimeOffset now)
    {
        var ca = cluster.Settings["BATON_TLS_CA"];
        var given = cluster.Local?["BATON_KAFKA_CERTIFICATE"] ?? "";
        var isOwn = KafkaCertificate.IsUsersOwn(kafka);

        // This machine may still have a certificate that another has renewed since.
        var isWaiting = given.Length > 0 && given != kafka && (!isOwn || EncodedFile.Renews(given, kafka));
        var own = isWaiting ? given : isOwn ? kafka : null;
        string?[] renewals =
        [
            NodeCertificate.IsCurrent(ca, EncodedFile.Encode(node), now) ? null : "renew the nodes' certificate",
            isWaiting ? "install your Kafka certificate" : null,
            own is null && KafkaCertificate.IsDue(cluster.Settings, kafka, now) ? "renew the Kafka certificate" : null,
        ];
        string?[] warnings =
        [
            EndWithin(ca, CaNotice) is { } ofCa ? $"its CA expires on {ofCa:yyyy-MM-dd}. docs/reference/deployment.md replaces it." : null,
            EndWithin(own, OwnNotice) is { } ofOwn
                ? $"your Kafka certificate expires on {ofOwn:yyyy-MM-dd}. Set BATON_KAFKA_CERTIFICATE to a new one, with `azd env set`."
                : null,
        ];
        return new()
        {
            Renewals = [.. renewals.OfType<string>()],
            Warnings = [.. warnings.OfType<string>()],
            OwnCovers = own is null ? null : host => Covers(own, host),
        };

        DateTime? EndWithin(string? file, TimeSpan notice) =>
            EncodedFile.ValidityOf(file ?? "") is var (_, end) && end < now.UtcDateTime + notice ? end : null;
    }

    private static bool Covers(string file, string host)
    {
        using var leaf = EncodedFile.Leaf(file);
        return leaf?.MatchesHostname(host) == true;
    }
}
