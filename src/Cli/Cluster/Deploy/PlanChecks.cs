using Baton.Cli.Runtime.Connections;
using Baton.Core.Runtime.Settings;
using Baton.Deployment.Settings;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Where a plan would undo what an operator has set up, and what it leaves to the operator.</summary>
internal static class PlanChecks
{
    /// <exception cref="RefusedException">The file must say more, or the operator must act first.</exception>
    public static void Refuse(DeployPlan plan, PairFile file, PairFacts facts)
    {
        var problems = OfPair(plan, file, facts).Concat(facts.Clusters.SelectMany(cluster => OfCluster(cluster, plan, facts))).ToList();
        if (problems.Count > 0)
        {
            throw new RefusedException(string.Join(' ', problems));
        }
    }

    public static IEnumerable<string> Notes(DeployPlan plan, PairFile file, PairFacts facts)
    {
        if (file.PairName is not null && !plan.UsesTrafficManager)
        {
            yield return "Traffic Manager cannot probe a private cluster, so no name follows a promotion by itself. "
                + "Give clients both clusters' addresses."
                + (plan.PairHost is { } own ? $" You must point {own} at the primary after every switchover or promotion." : "");
        }

        if (plan.Settings.Values.Any(settings => settings["BATON_PRIVATE_NETWORK"] == "true") && facts.Clusters.All(c => c.Running is null))
        {
            yield return "Outside a private cluster's network, its first `azd up` fails after the provisioning. "
                + "Then copy this folder, with .azure, to a machine in that network, and run the command there.";
        }

        if (plan is { UsesTrafficManager: true, PairHost: { } host } && !IsTrafficManagers(host))
        {
            yield return $"{host} must be a CNAME of {facts.PairName?.DnsName ?? "the reserved name"}.";
        }

        if (facts.PairName is { Disabled: [var endpoint, ..] } && plan.Steps.All(step => step.Id != "name"))
        {
            yield return $"The endpoint {endpoint} of the pair's name is disabled, so the name cannot lead there. "
                + "Enable it as docs/operate/runbook.md describes.";
        }

        if (plan.Roles is { IsAttached: false, Primary.Running.View.Configuration: { MaxLagMs: not null, Witness: null } })
        {
            yield return $"Writes wait until the secondary has caught up. `baton rpo off --cluster {plan.Roles.Primary.Name}` lets them "
                + "go on, and this command sets the RPO again.";
        }

        foreach (var cluster in facts.Clusters)
        {
            if (cluster.Running?.IsPaused == true && file.Witness is not null)
            {
                yield return $"{cluster.Environment} is paused, so the witness may not protect the pair. "
                    + $"`baton resume --cluster {cluster.Name}` ends that.";
            }

            foreach (var warning in cluster.Certificates.Warnings)
            {
                yield return $"{cluster.Environment}: {warning}";
            }
        }
    }

    private static bool IsTrafficManagers(string host) => host.EndsWith(".trafficmanager.net", StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<string> OfPair(DeployPlan plan, PairFile file, PairFacts facts)
    {
        // BATON_PAIRED makes a cluster without topics wait for an attach, like a new one. Then only the file's order is left to decide.
        if (facts is { First.IsNew: true, Second.Running: { View.Version: 0, HasTopics: false } }
            && (facts.First.Provisioned is null || !facts.Second.IsNew || facts.Second.Running.HasUsers))
        {
            yield return $"{facts.Second.Environment} runs and has no topic, so it would become the secondary, and lose its users and "
                + "channels. Swap first and second in the file.";
        }

        var view = plan.Roles.Primary.Running?.View;
        if (!file.HasRpo && (view?.Configuration?.MaxLagMs ?? view?.Suspended?.MaxLagMs) is { } limit and > 0)
        {
            yield return $"The pair has a lag limit. Add \"rpo\": \"{DurationText.Format(limit)}\" to the file to keep it, or \"rpo\": 0.";
        }

        // The URL is empty while the last provisioning of the account has failed.
        if (file.Witness is not null && (view?.Configuration?.Witness ?? view?.Suspended?.Witness)?.Uri is { } witness
            && facts.Witness?.Url != "" && witness != facts.Witness?.Url.Split('?')[0])
        {
            yield return $"The pair's witness is {witness}, which is not in {file.Witness}. Name its environment in witness.environment. "
                + $"To replace it, run `baton witness remove --cluster {plan.Roles.Primary.Name}`, with --ignore-witness if it is deleted.";
        }

        if (facts.PairName is { } profile && plan.PairHost is { } host && IsTrafficManagers(host)
            && !host.Equals(profile.DnsName, StringComparison.OrdinalIgnoreCase))
        {
            yield return $"The pair's name is {host}, which is not that of {file.PairName}. Name its environment in pairName.environment.";
        }

        var first = plan.Settings[facts.First.Environment];
        var second = plan.Settings[facts.Second.Environment];
        string[] distinct = first.Has("BATON_NODE_SUBNET_ID") ? ["BATON_CLUSTER_ID"] : ["BATON_CLUSTER_ID", "BATON_NETWORK"];
        foreach (var name in distinct.Where(name => first[name] == second[name]))
        {
            yield return $"Both clusters have {name} {first[name]}. Each needs its own, and an existing cluster cannot change it.";
        }
    }

    private static IEnumerable<string> OfCluster(ClusterFacts cluster, DeployPlan plan, PairFacts facts)
    {
        var peer = facts.PeerOf(cluster);
        if (cluster.Provisioned is { } own && peer.Provisioned is { } theirs
            && theirs["BATON_TLS_CA"] != own["BATON_TLS_CA"] && theirs["BATON_TLS_CA"] != own["BATON_TLS_OTHER_CA"])
        {
            yield return $"{cluster.Environment} does not trust the CA of {peer.Environment}. docs/reference/deployment.md replaces a CA.";
        }

        // The hooks open the port of a new cluster, and keep that of an existing one closed.
        var settings = plan.Settings[cluster.Environment];
        var isOpen = KafkaSetting.IsOpen(settings) || (cluster.Provisioned is null && !settings.Has("BATON_KAFKA"));
        if (!isOpen && (plan.UsesTrafficManager || plan.PairHost is not null))
        {
            yield return $"The Kafka port of {cluster.Environment} is closed, and the pair's name needs it. "
                + "Add \"BATON_KAFKA\": true to the file's settings, or \"pairName\": { \"enabled\": false } to the file.";
        }

        if (HasOwnCertificate(peer) && !HasOwnCertificate(cluster))
        {
            yield return $"{cluster.Environment} does not have your Kafka certificate, so clients would reject it after a promotion. "
                + $"Set BATON_KAFKA_CERTIFICATE with `azd env set --environment {cluster.Environment}`"
                + (cluster.Local is null ? $", after `azd env new {cluster.Environment}`." : ".");
        }

        const string OtherName = "Give your own name as pairName.host, or add \"pairName\": { \"enabled\": false } to the file.";
        if (plan is { UsesTrafficManager: true, PairHost: null } && HasOwnCertificate(cluster))
        {
            yield return $"Your Kafka certificate of {cluster.Environment} cannot cover a name that is not reserved yet. {OtherName}";
        }

        if (plan.PairHost is { } host && cluster.Certificates.OwnCovers?.Invoke(host) == false)
        {
            yield return $"Your Kafka certificate of {cluster.Environment} does not cover the pair's name, {host}. "
                + $"Set BATON_KAFKA_CERTIFICATE to one that does, with `azd env set --environment {cluster.Environment}`."
                + (IsTrafficManagers(host) ? $" No public CA certifies that name. {OtherName}" : "");
        }
    }

    private static bool HasOwnCertificate(ClusterFacts cluster) =>
        cluster.Provisioned is null ? cluster.Settings.Has("BATON_KAFKA_CERTIFICATE") : cluster.Certificates.OwnCovers is not null;
}
