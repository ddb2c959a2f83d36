using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Text;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Whether the gateways and nodes of both clusters accept the same access tokens. It needs no token.</summary>
internal static class OidcFindings
{
    private const string What = "access tokens";

    public static Finding Of(
        DrilledPair pair, IReadOnlyList<ProbedCluster> clusters, IReadOnlyDictionary<string, List<GatewayHealth>> gatewaysByCluster)
    {
        List<Server> servers = [];
        List<string?> notChecked = [pair.Primary is null ? $"{pair.Source.ClusterId} was not asked" : null];
        foreach (var cluster in clusters)
        {
            var gateways = gatewaysByCluster[cluster.Id];
            servers.AddRange(gateways.Where(g => g.Oidc is not null).Select(g => new Server($"{cluster.Id}/{g.GatewayId}", g.Oidc!)));
            servers.AddRange(cluster.Nodes.Where(n => n.Oidc is not null).Select(n => new Server($"{cluster.Id}/{n.NodeId}", n.Oidc!)));
            notChecked.Add(gateways.Count == 0 ? $"no gateway of {cluster.Id} has responded" : null);
            notChecked.Add(cluster.NotChecked);
        }

        return Compare(servers, [.. notChecked.OfType<string>()]);
    }

    /// <summary>The finding for the servers that have reported their settings.</summary>
    public static Finding Compare(List<Server> servers, List<string> notChecked)
    {
        var groups = servers.GroupBy(s => s.Oidc.Digest, StringComparer.Ordinal).ToList();
        if (groups.Count > 1)
        {
            var settings = groups.Select(g => $"{g.Key} on {NamesOf(g)}");
            return new(What, Verdict.Wrong, $"the Oidc settings differ: {string.Join("; ", settings)}.",
                "Give all gateways and nodes of both clusters the same Oidc:Issuer, Audience, IdClaim, RolesClaim, Scopes and Superusers.");
        }

        if (servers.Where(s => s.Oidc is { Digest: not OidcSummary.Off, HasKeys: false }).ToList() is { Count: > 0 } keyless)
        {
            return new(What, Verdict.Wrong, $"the issuer's signing keys could not be fetched by {NamesOf(keyless)}.",
                "Their logs say why. They must reach Oidc:Issuer, or Oidc:MetadataUrl.");
        }

        if (notChecked.Count > 0)
        {
            return new(What, Verdict.Note, $"not checked: {string.Join("; ", notChecked)}.");
        }

        var state = groups[0].Key == OidcSummary.Off ? "off" : "the same settings";
        return new(What, Verdict.Ok, $"{state} on {Lines.Count(servers.Count, "server")} of both clusters");
    }

    private static string NamesOf(IEnumerable<Server> servers) => InWords.Few([.. servers.Select(s => s.Name)]);

    /// <summary>A gateway or a node.</summary>
    public sealed record Server(string Name, OidcSummary Oidc);
}
