using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Whether the gateways of both clusters listen for the same pair name. It does not check DNS.</summary>
internal static class PairNameFinding
{
    private const string What = "pair name";

    /// <summary>Nothing if no gateway has one.</summary>
    /// <param name="gateways">The gateways that have responded, by their cluster's id.</param>
    public static IEnumerable<Finding> Of(IReadOnlyDictionary<string, List<GatewayHealth>> gateways)
    {
        var byName = gateways.SelectMany(cluster => cluster.Value.Select(g => (g.PairName, Gateway: $"{cluster.Key}/{g.GatewayId}")))
            .GroupBy(g => g.PairName, g => g.Gateway, StringComparer.OrdinalIgnoreCase)
            .ToList();
        if (byName.Count > 1)
        {
            var names = byName.Select(name => $"{name.Key ?? "none"} on {InWords.Few([.. name])}");
            yield return new(What, Verdict.Wrong, $"its clients would not follow a promotion: {string.Join("; ", names)}.",
                "Give all gateways of both clusters Kafka:PairPort, and the same Kafka:PairAdvertisedHost and port.");
        }
        else if (byName is [{ Key: { } name }])
        {
            yield return gateways.Count(cluster => cluster.Value.Count > 0) > 1
                ? new(What, Verdict.Ok, $"both clusters listen for {name}. Where that name leads was not checked")
                : new(What, Verdict.Note, $"not checked: only one cluster's gateways have responded, with {name}.");
        }
    }
}
