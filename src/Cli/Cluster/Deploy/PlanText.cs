using System.Globalization;
using Baton.Deployment.Clients;
using Baton.Deployment.Pricing;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>A plan and its result, for people.</summary>
internal static class PlanText
{
    public static IEnumerable<string> Describe(DeployPlan plan, PairFile file)
    {
        List<(string Role, AzdEnvironment Environment, decimal Price)> parts =
            [Cluster("primary", plan.Roles.Primary), Cluster("secondary", plan.Roles.Secondary)];
        if (file.Witness is { } witness)
        {
            parts.Add(("witness", witness, MonthlyPrice.Witness));
        }

        if (plan.UsesTrafficManager)
        {
            parts.Add(("name", file.PairName!, MonthlyPrice.PairName));
        }

        var width = parts.Max(part => part.Environment.Name.Length);
        foreach (var (role, environment, price) in parts)
        {
            yield return $"{role,-9}  {environment.Name.PadRight(width)}  {environment.Region,-18}  {Dollars(price),6}";
        }

        var total = parts.Sum(part => part.Price);
        yield return $"About {Dollars(total)} US dollars a month while idle, at list prices. Writes and data are extra.";
        yield return "";
        foreach (var (index, step) in plan.Steps.Index())
        {
            yield return $"{index + 1,2}. {step.Text}";
        }

        if (plan.Steps.Count == 0)
        {
            yield return "The pair is as the file says. There is nothing to change.";
        }

        foreach (var note in plan.Notes)
        {
            yield return $"Note: {note}";
        }

        (string, AzdEnvironment, decimal) Cluster(string role, ClusterFacts cluster) =>
            (role, cluster.Environment, MonthlyPrice.OfCluster(plan.Settings[cluster.Environment].Values));
    }

    /// <summary>The configuration of a Kafka client of the deployed pair.</summary>
    public static IEnumerable<string> Clients(DeployPlan plan, PairFacts facts)
    {
        var primary = plan.Roles.Primary;
        var servers = plan is { UsesTrafficManager: true, PairHost: { } host }
            ? $"{host}:{ClientConfiguration.PairPort}"
            : string.Join(',', facts.Clusters.Select(cluster => cluster.Running!.Kafka).OfType<string>());
        if (servers.Length == 0)
        {
            return ["The Kafka port is closed. To open it, add \"BATON_KAFKA\": true to the file's settings."];
        }

        var configuration = ClientConfiguration.Format(
            servers,
            primary.Access!.Files,
            hasPrivateCa: facts.Clusters.All(cluster => cluster.Certificates.OwnCovers is null),
            acceptsClientSecret: primary.Settings["BATON_ACCEPT_CLIENT_SECRET"] != "false");
        return ["Give Kafka clients this, and the timeouts of docs/use/pair-clients.md:", "", .. configuration.Split('\n')];
    }

    private static string Dollars(decimal price) => price.ToString("N0", CultureInfo.InvariantCulture);
}
