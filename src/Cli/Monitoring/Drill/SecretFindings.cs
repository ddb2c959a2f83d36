using Baton.Cli.Metadata;
using Baton.Cli.Monitoring.Doctor;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Tries the secrets that clients need after a promotion, and that a failback needs.</summary>
internal static class SecretFindings
{
    /// <summary>The names of the checks.</summary>
    public const string Replication = "replication secret", Client = "client secret";

    private static readonly HttpRoute<MetadataAnswer> SmallRead = MetadataRoutes.ListNodes.With(InQuery.Max, 1);

    /// <summary>Whether each cluster that responds accepts the replication secret in its secrets file.</summary>
    public static async Task<IEnumerable<Finding>> OfReplicationAsync(DrilledPair pair, CancellationToken ct)
    {
        var findings = new List<Finding>();
        foreach (var cluster in pair.Responding)
        {
            if (cluster.Api.Cluster.Secrets.ReplicationSecret is { } secret)
            {
                await cluster.Api.CheckReplicationSecretAsync(secret, ct);
                findings.Add(new(Replication, Verdict.Ok, $"{cluster.Id} accepts it"));
            }
            else
            {
                findings.Add(new(Replication, Verdict.Note, $"that of {cluster.Id} is not on this machine.",
                    "`baton attach` needs it for a failback: connect the cluster with a secrets file that has it."));
            }
        }

        return findings;
    }

    /// <summary>Whether the secondary accepts the secret that the primary's clients have.</summary>
    public static async Task<Finding> OfClientAsync(DrilledPair pair, CancellationToken ct)
    {
        var (secondary, source) = (pair.Secondary, pair.Source.ClusterId);
        await MetadataClient.AskAsync(secondary.Api, SmallRead, ct);
        if (secondary.Api.IsPersonal)
        {
            return new(Client, Verdict.Ok, $"not used: {secondary.Id} accepts the access token");
        }

        if (pair.PrimarySecrets?.ClientSecret is not { } secret)
        {
            return new(Client, Verdict.Note, $"{secondary.Id} accepts its own. That of {source} is not on this machine.");
        }

        if (secret != secondary.Api.Cluster.Secrets.ClientSecret)
        {
            return new(Client, Verdict.Wrong, $"those of {source} and {secondary.Id} differ, so clients cannot switch clusters.",
                "Give both clusters the same Cluster:ClientSecret, and update their secrets files.");
        }

        var unconfirmed = new Finding(Client, Verdict.Note, $"{secondary.Id} accepts the one saved for {source}, which was not asked.");
        if (pair.Primary is null)
        {
            return unconfirmed;
        }

        try
        {
            await MetadataClient.AskAsync(pair.Primary.Api, SmallRead, ct);
            return new(Client, Verdict.Ok, $"{source} and {secondary.Id} accept the same");
        }
        catch (CannotLookException e) when (!e.IsSecretRejected)
        {
            return unconfirmed with { Fix = e.Message };
        }
    }
}
