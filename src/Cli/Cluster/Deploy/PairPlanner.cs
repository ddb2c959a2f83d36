using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Cluster;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Settings;
using Baton.Deployment.Azd;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>
/// Plans a deployment, without I/O. No journal is kept: each step is there because of a fact, and its success changes that fact.
/// <code>
/// step          is needed while                                     a kill leaves
/// reserve name  Azure has no profile                                no profile, or one without endpoints
/// up            the cluster is missing or has no servers, or a      a part of a new cluster, which takes no writes, or a cluster in
///               version, setting or certificate is not current      a rollout. ClusterSettings.Unfinished has the step repeated
/// peer          the networks have no working peering                the same
/// witness       its account lacks a control plane's identity        the same: only a deployment that succeeded counts
/// reach         a private cluster has no endpoint for the witness   the same
/// attach        the secondary does not fetch, or has a new address  a secondary that its primary does not know yet
/// name          the profile lacks a cluster's gateways              the same
/// rpo, protect  the pair's configuration differs, or the witness    the old configuration or the new one
///               does not protect it
/// </code>
/// </summary>
internal sealed class PairPlanner
{
    /// <summary>For both gateways of <c>infra/pair-name</c>: a profile without endpoints.</summary>
    private const string NoGateway = "none";

    private readonly PairFile _file;
    private readonly PairFacts _facts;
    private readonly Checkout _checkout;
    private readonly PairRoles _roles;
    private readonly Dictionary<AzdEnvironment, Dictionary<string, string>> _wanted;

    private PairPlanner(PairFile file, PairFacts facts, Checkout checkout)
    {
        _file = file;
        _facts = facts;
        _checkout = checkout;
        _roles = PairRoles.Of(facts);
        _wanted = facts.Clusters.ToDictionary(cluster => cluster.Environment, cluster => ClusterSettings.Wanted(cluster, facts, checkout));
    }

    private bool UsesTrafficManager => _file.PairName is not null && !_facts.Clusters.Any(IsPrivate);

    // Clients have the name that the pair has now.
    private string? PairHost => _file.PairName is null ? null : _file.PairHost
        ?? _facts.Clusters.Select(cluster => cluster.Provisioned?[ClusterSettings.PairHost]).FirstOrDefault(host => host is { Length: > 0 })
        ?? (UsesTrafficManager ? _facts.PairName?.DnsName : null);

    private bool IsWitnessPrivate => _facts.Witness?.IsPrivate ?? _facts.Clusters.All(IsPrivate);

    // A pause suspends the protection, and setting the witness again would not end it.
    private bool IsWitnessSet => _roles.IsAttached && _roles.Primary.Running!.Mirror?.Witness is { } witness
        && (witness.IsProtected || _facts.Clusters.Any(cluster => cluster.Running?.IsPaused == true));

    /// <summary>The cluster whose template peers the networks.</summary>
    private ClusterFacts PeeringOwner =>
        _roles.Primary.Provisioned?.Has(ClusterSettings.PeerNetwork) == true ? _roles.Primary : _roles.Secondary;

    /// <exception cref="RefusedException">The operator must decide on something first.</exception>
    public static DeployPlan Plan(PairFile file, PairFacts facts, Checkout checkout)
    {
        CheckVersions(facts);
        var planner = new PairPlanner(file, facts, checkout);
        var steps = planner.Steps().OfType<Step>().ToList();
        var settings = facts.Clusters.ToDictionary(cluster => cluster.Environment, planner.SettingsOf);
        var plan = new DeployPlan(planner._roles, steps, settings, [])
        {
            UsesTrafficManager = planner.UsesTrafficManager,
            PairHost = planner.PairHost,
        };
        PlanChecks.Refuse(plan, file, facts);
        return plan with { Notes = [.. PlanChecks.Notes(plan, file, facts)] };
    }

    private static void CheckVersions(PairFacts facts)
    {
        foreach (var cluster in facts.Clusters)
        {
            foreach (var version in cluster.Running?.Versions ?? [])
            {
                if (!Releases.Accepts(version))
                {
                    throw new RefusedException(
                        $"{cluster.Environment} runs {version}, which cannot run beside {ProgramVersion.Number}. "
                        + "Upgrade the pair with a stop, or release by release, as docs/operate/upgrade.md describes.");
                }

                if (Version.Parse(version.Split('-')[0]) > Version.Parse(ProgramVersion.Number.Split('-')[0]))
                {
                    throw new RefusedException(
                        $"{cluster.Environment} runs {version}, and this checkout has {ProgramVersion.Number}. "
                        + "Check out that release, or roll back as docs/operate/upgrade.md describes.");
                }
            }
        }
    }

    private IEnumerable<Step?> Steps()
    {
        // The name goes into the certificates. Knowing it first saves a second `azd up` of each cluster.
        if (UsesTrafficManager && _facts.PairName is null)
        {
            yield return ProvisionName("reserve name", "Reserve the pair's name in Traffic Manager", NoGateway, NoGateway);
        }

        // The secondary is upgraded first. A new primary comes first, because it creates the CA and the network to peer with.
        ClusterFacts[] order = _roles.Primary.IsNew ? [_roles.Primary, _roles.Secondary] : [_roles.Secondary, _roles.Primary];
        foreach (var cluster in order)
        {
            yield return Up(cluster);
        }

        yield return Peer();
        yield return ProvisionWitness();
        foreach (var cluster in order)
        {
            yield return ReachWitness(cluster);
        }

        yield return Attach();
        yield return RouteName();
        yield return RemoveWitness();
        yield return SetRpo();
        yield return SetWitness();
    }

    private AzdSettings SettingsOf(ClusterFacts cluster) => cluster.Settings.With(_wanted[cluster.Environment]);

    private bool IsPrivate(ClusterFacts cluster) => SettingsOf(cluster)["BATON_PRIVATE_NETWORK"] == "true";

    private static string OutputOf(ClusterFacts cluster, string name) => cluster.Provisioned?[name] ?? "";

    private AzdStep? Up(ClusterFacts cluster)
    {
        var values = new Dictionary<string, string>(_wanted[cluster.Environment], StringComparer.Ordinal)
        {
            [ClusterSettings.PairHost] = PairHost ?? (UsesTrafficManager ? "the reserved name" : ""),
        };
        var id = $"up {cluster.Environment}";
        if (cluster.Provisioned is not { } provisioned)
        {
            // A kept environment may name a network that is gone.
            var isOwner = ReferenceEquals(cluster, PeeringOwner);
            values[ClusterSettings.PeerNetwork] = isOwner ? OutputOf(_facts.PeerOf(cluster), "BATON_NETWORK_ID") : "";
            var verb = _facts.PeerOf(cluster).Running is { View.Version: > 0 } ? "Rebuild" : "Create";
            return new(id, $"{verb} {cluster.Environment} in {cluster.Environment.Region}", cluster.Environment, values, "up");
        }

        List<string> reasons =
        [
            .. (cluster.Running?.Versions ?? []).Where(version => version != ProgramVersion.Number).Take(1)
                .Select(version => $"upgrade {version} to {ProgramVersion.Number}"),
            .. ClusterSettings.Changed(provisioned, values, _checkout).Select(name => $"set {name} to \"{values[name]}\""),
            .. cluster.Certificates.Renewals,
        ];
        if (cluster.Running is not { HasServers: true } || cluster.Local?.Has(ClusterSettings.Unfinished) == true)
        {
            reasons.Add("finish its deployment");
        }

        return reasons.Count == 0
            ? null
            : new(id, $"Update {cluster.Environment}: {string.Join(", ", reasons)}", cluster.Environment, values, "up");
    }

    // The owner's own provisioning peers a new owner. After a rebuild of the other cluster, a hook has the owner peer again.
    private AzdStep? Peer()
    {
        var owner = PeeringOwner;
        var network = OutputOf(_facts.PeerOf(owner), "BATON_NETWORK_ID");
        if (owner.Provisioned is not { } provisioned)
        {
            return null;
        }

        var isConnected = provisioned.Has("BATON_NODE_SUBNET_ID")
            || owner.PeeredNetworks.Contains(network, StringComparer.OrdinalIgnoreCase);
        return isConnected && network.Equals(provisioned[ClusterSettings.PeerNetwork], StringComparison.OrdinalIgnoreCase)
            ? null
            : Provision("peer", $"Peer the networks, from {owner.Environment}", owner.Environment, (ClusterSettings.PeerNetwork, network));
    }

    private AzdStep? ProvisionWitness()
    {
        string[] principals = [.. _facts.Clusters.Select(cluster => OutputOf(cluster, "BATON_CONTROL_PLANE_PRINCIPAL_ID"))];
        var found = _facts.Witness;
        if (_file.Witness is not { } environment || (found is not null && Has(found.Principals, principals) && HasTags(found.Tags)))
        {
            return null;
        }

        return Provision(
            "witness",
            found is null ? $"Create the witness in {environment.Region}" : "Update the witness's roles and tags",
            environment,
            ("BATON_FIRST_LOCATION", _facts.First.Environment.Region),
            ("BATON_FIRST_PRINCIPAL_ID", principals[0]),
            ("BATON_SECOND_LOCATION", _facts.Second.Environment.Region),
            ("BATON_SECOND_PRINCIPAL_ID", principals[1]),
            ("BATON_PRIVATE_NETWORK", IsWitnessPrivate ? "true" : "false"),
            ("BATON_TAGS", _file.Tags ?? found?.Tags ?? ""));
    }

    private AzdStep? ReachWitness(ClusterFacts cluster)
    {
        var id = _facts.Witness?.Id;
        var isConnected = OutputOf(cluster, "BATON_CONNECTED_WITNESS_ID").Equals(id, StringComparison.OrdinalIgnoreCase);
        return _file.Witness is null || !IsWitnessPrivate || isConnected ? null : Provision(
            $"reach {cluster.Environment}",
            $"Give {cluster.Environment} a private endpoint for the witness",
            cluster.Environment,
            (ClusterSettings.WitnessId, id ?? ""));
    }

    private CommandStep? Attach()
    {
        if (_roles.IsAttached && !_facts.Clusters.Any(HasNewKafkaAddress))
        {
            return null;
        }

        // A rebuilt cluster may have a new replication secret.
        string[] rotation = _roles is { Listed: not null, IsAttached: false } ? ["--rotate-tokens"] : [];
        var text = _roles.IsAttached
            ? "Store the clusters' Kafka addresses in the pair's configuration"
            : $"Attach {_roles.Secondary.Environment} as the secondary of {_roles.Primary.Environment}";
        return new("attach", text, ["attach", _roles.Secondary.Name, .. rotation]);
    }

    // The configuration has the addresses to which clients are redirected.
    private bool HasNewKafkaAddress(ClusterFacts cluster)
    {
        var stored = _roles.Primary.Running!.View.Configuration!.Find(cluster.Running!.View.ClusterId)?.Kafka;
        return (cluster.Running.Kafka is { } advertised && advertised != stored)
            || ClusterSettings.Changed(cluster.Settings, _wanted[cluster.Environment], _checkout)
                .Any(name => name is "BATON_KAFKA" or "BATON_KAFKA_HOST");
    }

    private AzdStep? RouteName()
    {
        string[] urls = [.. _facts.Clusters.Select(cluster => OutputOf(cluster, "BATON_GATEWAY_URL"))];
        var hosts = urls.Select(url => url.Length > 0 ? new Uri(url).Host : url);
        return !UsesTrafficManager || (_facts.PairName is { } found && Has(found.Targets, hosts) && HasTags(found.Tags))
            ? null
            : ProvisionName("name", "Lead the pair's name to both clusters' gateways", urls[0], urls[1]);
    }

    private CommandStep? RemoveWitness() =>
        _file.Witness is null && _roles.Primary.Running?.View is { Configuration.Witness: not null } or { Suspended.Witness: not null }
            ? new("unprotect", "Remove the witness from the pair, which makes promotion manual", "witness", "remove")
            : null;

    private CommandStep? SetRpo()
    {
        var view = _roles.Primary.Running?.View;
        if (_file.MaxLagMs is not { } maxLagMs)
        {
            return view is { Configuration.MaxLagMs: not null } or { Suspended: not null }
                ? new("rpo", $"Set the RPO to off ({RpoCommand.InWords(null)})", "rpo", "off")
                : null;
        }

        var text = $"Set {(maxLagMs == 0 ? "" : "a lag limit: ")}{RpoCommand.InWords(maxLagMs)}";
        return view?.Configuration?.MaxLagMs == maxLagMs
            ? null
            : new("rpo", text, "rpo", DurationText.Format(maxLagMs)) { AwaitsCopy = true };
    }

    private CommandStep? SetWitness() =>
        _file.Witness is null || IsWitnessSet
            ? null
            : new("protect", "Set the witness, and wait until the pair is protected", "witness", "set", _facts.Witness?.Url ?? "")
            {
                AwaitsCopy = true,
                AwaitsRole = true,
            };

    private AzdStep ProvisionName(string id, string text, string firstUrl, string secondUrl) => Provision(
        id,
        text,
        _file.PairName!,
        ("BATON_FIRST_GATEWAY_URL", firstUrl),
        ("BATON_SECOND_GATEWAY_URL", secondUrl),
        ("BATON_TAGS", _file.Tags ?? _facts.PairName?.Tags ?? ""));

    // Without --no-state, azd skips a provisioning whose parameters equal the last one's, even if a resource is gone.
    private static AzdStep Provision(string id, string text, AzdEnvironment environment, params (string Name, string Value)[] values) =>
        new(id, text, environment, values.ToDictionary(StringComparer.Ordinal), "provision", "--no-state");

    private static bool Has(IEnumerable<string> found, IEnumerable<string> wanted) =>
        !wanted.Except(found, StringComparer.OrdinalIgnoreCase).Any();

    // Azure Policy may add tags of its own.
    private bool HasTags(string found) => _file.Tags is null || Entries(_file.Tags).IsSubsetOf(Entries(found));

    private static HashSet<string> Entries(string tags) => tags
        .Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(tag => string.Join('=', tag.Split('=', 2, StringSplitOptions.TrimEntries)))
        .ToHashSet(StringComparer.Ordinal);
}
