extern alias cli;

using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime;
using Baton.Deployment.Azd;
using cli::Baton.Cli.Cluster.Deploy;
using cli::Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Tests.Cluster.Deploy;

/// <summary>The plan for each state of the two clusters. A state is a role, and then what differs from a right cluster.</summary>
public sealed class PairPlannerTests
{
    private const string WitnessUrl = "https://witness.test/witness/pair.json", Name = "baton-abc.trafficmanager.net";

    [Theory]
    [InlineData("primary", "secondary", "")]
    [InlineData("secondary", "primary", "")]
    [InlineData("absent", "absent", "up baton-a, up baton-b, witness, attach, name, rpo, protect")]
    [InlineData("new", "absent", "up baton-b, witness, attach, name, rpo, protect")]
    [InlineData("new", "secondary empty", "attach, rpo, protect")]
    [InlineData("primary old", "secondary old", "up baton-b, up baton-a")]
    [InlineData("secondary old", "primary old", "up baton-a, up baton-b")]
    [InlineData("primary unfinished", "secondary", "up baton-a")]
    [InlineData("primary", "secondary stopped", "up baton-b")]
    [InlineData("primary", "secondary due", "up baton-b")]
    [InlineData("primary", "secondary BATON_ALERT_EMAIL=", "up baton-b")]
    [InlineData("primary BATON_PROMOTION_READY=auto", "secondary", "up baton-a")]
    [InlineData("primary BATON_PROMOTION_READY=false", "secondary BATON_NODES=7", "")]
    [InlineData("primary", "secondary unpeered", "peer")]
    [InlineData("primary", "secondary BATON_PEER_NETWORK_ID=net-lost", "peer")]
    [InlineData("primary BATON_NODE_SUBNET_ID=own-a", "secondary unpeered BATON_NODE_SUBNET_ID=own-b", "")]
    [InlineData("primary", "absent", "up baton-b, witness, attach, name, protect")]
    [InlineData("absent", "promoted", "up baton-a, peer, witness, attach, name, rpo, protect")]
    [InlineData("superseded salvaged", "promoted", "attach, rpo, protect")]
    [InlineData("secondary", "promoted", "attach, rpo, protect")]
    [InlineData("single", "copy", "attach, rpo, protect")]
    public void The_steps_are_those_that_the_facts_need(string a, string b, string expected) =>
        Assert.Equal(expected, string.Join(", ", Plan(a, b).Steps.Select(step => step.Id)));

    [Theory]
    [InlineData("silent", "secondary", "`baton promote --cluster baton-b --dry-run`")]
    [InlineData("primary", "silent", "`azd down --purge --environment baton-b`")]
    [InlineData("absent", "secondary", "`baton promote --cluster baton-b`")]
    [InlineData("absent", "secondary empty", "`baton promote --cluster baton-b`")]
    [InlineData("new", "secondary", "`baton promote --cluster baton-b`")]
    [InlineData("absent", "copy", "`baton detach --cluster baton-b`")]
    [InlineData("superseded", "absent", "`baton promote --take-back --cluster baton-a --ignore-witness`")]
    [InlineData("primary returned", "absent", "`baton confirm-primary --cluster baton-a`")]
    [InlineData("superseded", "promoted", "`baton salvage --cluster baton-a`")]
    [InlineData("primary", "promoted", "`baton salvage --cluster baton-a`")]
    [InlineData("single", "single", "Both baton-a and baton-b take writes")]
    [InlineData("new", "new users", "Swap first and second")]
    [InlineData("single", "secondary", "do not agree on their roles")]
    [InlineData("secondary", "secondary", "do not agree on their roles")]
    [InlineData("primary", "new BATON_CONTROL_PLANE_URL=https://c.test", "`baton detach b --gone --cluster baton-a`")]
    [InlineData("primary ancient", "secondary", "with a stop")]
    [InlineData("primary", "secondary newer", "Check out that release")]
    [InlineData("primary BATON_KAFKA=", "secondary", "The Kafka port of baton-a is closed")]
    [InlineData("primary uncovered", "secondary", "does not cover the pair's name")]
    [InlineData("primary uncovered", "absent", "baton-b does not have your Kafka certificate")]
    [InlineData("primary BATON_TLS_CA=other", "secondary", "does not trust the CA")]
    [InlineData("single", "new BATON_NETWORK=0", "Both clusters have BATON_NETWORK 0")]
    [InlineData("primary BATON_KAFKA_PAIR_HOST=other.trafficmanager.net", "secondary", "pairName.environment")]
    public void It_stops_where_the_operator_must_decide(string a, string b, string expected) =>
        Assert.Contains(expected, Assert.Throws<RefusedException>(() => Plan(a, b)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(""" "witness": { "enabled": false } """, "unprotect")]
    [InlineData(""" "rpo": "off" """, "unprotect, rpo")]
    [InlineData(""" "pairName": { "enabled": false } """, "up baton-b, up baton-a")]
    [InlineData(""" "pairName": { "host": "kafka.example.com" } """, "up baton-b, up baton-a")]
    [InlineData(""" "settings": { "BATON_TAGS": "owner=data" } """, "up baton-b, up baton-a, witness, name")]
    [InlineData(""" "second": { "region": "westus2", "settings": { "BATON_KAFKA_HOST": "b.example.com" } } """, "up baton-b, attach")]
    [InlineData(""" "settings": { "BATON_HOOK_TIMEOUT": 900, "BATON_LEADER_POLICY": "PreferCoordinator" } """, "")]
    public void A_change_of_the_file_is_applied_to_a_right_pair(string keys, string expected) =>
        Assert.Equal(expected, string.Join(", ", Plan("primary", "secondary", keys).Steps.Select(step => step.Id)));

    [Theory]
    [InlineData("primary unprotected", "secondary", "protect")]
    [InlineData("primary unprotected", "secondary paused", "")]
    [InlineData("primary", "secondary readdressed", "attach")]
    public void The_pairs_configuration_is_fixed_unless_a_pause_explains_it(string a, string b, string expected) =>
        Assert.Equal(expected, string.Join(", ", Plan(a, b).Steps.Select(step => step.Id)));

    [Theory]
    [InlineData("primary", "new", true)]
    [InlineData("new", "absent", false)]
    public void Only_the_attach_of_a_rebuilt_secondary_rotates_the_tokens(string a, string b, bool rotates)
    {
        var attach = Plan(a, b).Steps.OfType<CommandStep>().Single(step => step.Id == "attach");

        Assert.Equal(rotates, attach.Command.Contains("--rotate-tokens", StringComparer.Ordinal));
    }

    [Fact]
    public void A_private_pair_does_not_use_Traffic_Manager() =>
        Assert.False(Plan("absent", "absent", """ "settings": { "BATON_PRIVATE_NETWORK": true } """).UsesTrafficManager);

    [Fact]
    public void A_rebuilt_cluster_takes_the_survivors_settings_but_not_its_identity()
    {
        var up = (AzdStep)Plan("absent", "promoted BATON_NODES=7 BATON_KAFKA_HOST=b.example.com").Steps[0];

        var values = new AzdSettings(up.Values);
        Assert.Equal(
            "a 0 7 true", $"{values["BATON_CLUSTER_ID"]} {values["BATON_NETWORK"]} {values["BATON_NODES"]} {values["BATON_PAIRED"]}");
        Assert.False(values.Has("BATON_KAFKA_HOST") || values.Has("BATON_PEER_NETWORK_ID"));
    }

    [Theory]
    [InlineData("rg-baton-a", "0")]
    [InlineData("rg-baton-lost", "2")]
    public void A_rebuilt_cluster_avoids_the_addresses_of_another_groups_lost_network(string lostGroup, string expected)
    {
        var file = PairFileTests.Parse("");
        var survivor = Cluster(file.Second, "b", "a", ["promoted"]) with { PeeredRanges = [($"/s/{lostGroup}/vnet", "10.0.0.0/16")] };
        var facts = new PairFacts(new(file.First), survivor);

        Assert.Equal(expected, ClusterSettings.Wanted(facts.First, facts, PairFileTests.Checkout)["BATON_NETWORK"]);
    }

    [Fact]
    public void Tags_that_a_policy_adds_need_no_step()
    {
        var file = PairFileTests.Parse(""" "settings": { "BATON_TAGS": "owner=data" } """);
        var facts = new PairFacts(
            Cluster(file.First, "a", "b", ["primary", "BATON_TAGS=owner=data"]),
            Cluster(file.Second, "b", "a", ["secondary", "BATON_TAGS=owner=data"]),
            new("id", WitnessUrl, ["principal-a", "principal-b"]) { Tags = "costCenter=42;owner=data" },
            new(Name, ["gateway.a.test", "gateway.b.test"]) { Tags = "costCenter=42;owner=data" });

        Assert.Empty(PairPlanner.Plan(file, facts, PairFileTests.Checkout).Steps);
    }

    [Theory]
    [InlineData("unprotect")]
    [InlineData("rpo")]
    public void A_file_without_an_RPO_removes_the_protection_that_a_promotion_has_suspended(string id) =>
        Assert.Contains(Plan("secondary", "promoted", """ "rpo": "off" """).Steps, step => step.Id == id);

    [Theory]
    [InlineData("rpo", false)]
    [InlineData("protect", true)]
    public void A_step_that_makes_writes_wait_for_the_secondary_awaits_its_copy(string id, bool awaitsRole)
    {
        var step = Plan("single", "copy").Steps.OfType<CommandStep>().Single(step => step.Id == id);

        Assert.True(step.AwaitsCopy);
        Assert.Equal(awaitsRole, step.AwaitsRole);
    }

    [Fact]
    public void A_rebuilt_cluster_forgets_the_peer_network_of_its_kept_environment()
    {
        var file = PairFileTests.Parse("");
        var facts = Facts(file, "absent", "promoted");
        var kept = facts.First with { Local = new([new(ClusterSettings.PeerNetwork, "net-lost")]) };

        var up = (AzdStep)PairPlanner.Plan(file, facts with { First = kept }, PairFileTests.Checkout).Steps[0];

        Assert.Equal("", up.Values[ClusterSettings.PeerNetwork]);
    }

    [Fact]
    public void A_private_witness_and_the_tags_of_an_operator_stay_when_a_cluster_is_rebuilt()
    {
        var file = PairFileTests.Parse("");
        var facts = Facts(file, "primary", "absent");
        facts = facts with
        {
            Witness = facts.Witness! with { IsPrivate = true, Tags = "owner=data" },
            PairName = facts.PairName! with { Tags = "owner=network" },
        };

        var steps = PairPlanner.Plan(file, facts, PairFileTests.Checkout).Steps.OfType<AzdStep>().ToList();

        var witness = steps.Single(step => step.Id == "witness");
        Assert.Equal("true", witness.Values["BATON_PRIVATE_NETWORK"]);
        Assert.Equal("owner=data", witness.Values["BATON_TAGS"]);
        Assert.Equal("owner=network", steps.Single(step => step.Id == "name").Values["BATON_TAGS"]);
    }

    [Fact]
    public void A_new_witness_is_public_unless_both_clusters_are_private()
    {
        var file = PairFileTests.Parse("");
        var facts = Facts(file, "single BATON_PRIVATE_NETWORK=true", "new") with { Witness = null };

        var steps = PairPlanner.Plan(file, facts, PairFileTests.Checkout).Steps.OfType<AzdStep>();

        Assert.Equal("false", steps.Single(step => step.Id == "witness").Values["BATON_PRIVATE_NETWORK"]);
    }

    private static DeployPlan Plan(string a, string b, string keys = "")
    {
        var file = PairFileTests.Parse(keys);
        return PairPlanner.Plan(file, Facts(file, a, b), PairFileTests.Checkout);
    }

    private static PairFacts Facts(PairFile file, string a, string b) => new(
        Cluster(file.First, "a", "b", a.Split(' ')),
        Cluster(file.Second, "b", "a", b.Split(' ')),
        file.Witness is null ? null : new("id", WitnessUrl, ["principal-a", "principal-b"]),
        file.PairName is null ? null : new(Name, ["gateway.a.test", "gateway.b.test"]));

    private static ClusterFacts Cluster(ClusterEntry entry, string id, string other, string[] state)
    {
        if (state[0] == "absent")
        {
            return new(entry);
        }

        var settings = $"""
            BATON_CLUSTER_ID={id} BATON_NETWORK={(id == "a" ? 0 : 1)} BATON_NETWORK_ID=net-{id}
            BATON_CONTROL_PLANE_URL=https://{id}.test BATON_GATEWAY_URL=https://gateway.{id}.test BATON_TLS_CA=ca BATON_KAFKA=true
            BATON_CONTROL_PLANE_PRINCIPAL_ID=principal-{id} BATON_KAFKA_PAIR_HOST={Name} BATON_ALERT_EMAIL=you@example.com
            BATON_PAIRED=true BATON_PROMOTION_READY=true BATON_PEER_NETWORK_ID={(id == "b" ? "net-a" : "")}
            """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var values = state.Concat(settings).Select(word => word.Split('=', 2)).Where(parts => parts.Length == 2)
            .DistinctBy(parts => parts[0], StringComparer.Ordinal).Select(parts => KeyValuePair.Create(parts[0], parts[1]));
        return new(entry)
        {
            Provisioned = new(values),
            Local = state.Contains("unfinished") ? new([new(ClusterSettings.Unfinished, "true")]) : null,
            PeeredNetworks = state.Contains("unpeered") ? [] : [$"net-{other}"],
            Certificates = new()
            {
                Renewals = state.Contains("due") ? ["renew"] : [],
                OwnCovers = state.Contains("uncovered") ? _ => false : null,
            },
            Failure = state[0] == "silent" ? "It is unreachable." : null,
            Running = state[0] == "silent" ? null : Running(id, other, state),
        };
    }

    private static RunningFacts Running(string id, string other, string[] state)
    {
        var version = state[^1] switch { "ancient" => "0.10.0", "old" => "0.11.0", "newer" => "7.0.0", _ => ProgramVersion.Number };
        var mirror = new MirrorStatus(TopicFilter.All, 1, true, 1, 1, 0, [new(other, IsConnected: true, IsEqual: true, 0, 0)], [])
        {
            Witness = state[0] == "primary" ? new(WitnessUrl, 30_000, IsProtected: !state.Contains("unprotected")) : null,
            AwaitsPeer = state.Contains("returned"),
        };
        return new(View(id, other, state[0]), [version])
        {
            HasData = !state.Contains("empty"),
            HasTopics = !state.Contains("users"),
            HasUsers = state.Contains("users"),
            HasServers = !state.Contains("stopped"),
            HasNothingToSalvage = state.Contains("salvaged"),
            IsPaused = state.Contains("paused"),
            Kafka = state.Contains("readdressed") ? "new.test:9093" : null,
            Mirror = mirror,
        };
    }

    private static ReplicateConfigurationView View(string id, string other, string role)
    {
        var alone = new ReplicateConfigurationView(id, ClusterRole.Standalone, null, 0, false, null);
        var primary = alone with { Role = ClusterRole.Primary, Version = 1, Configuration = Pair(id, other) };
        return role switch
        {
            "new" => alone with { AwaitsAttach = true },
            "single" => alone,
            "primary" => primary,
            "superseded" => primary with { Superseded = new(other, 1, DateTimeOffset.UnixEpoch) },
            "secondary" => primary with { Role = ClusterRole.Secondary, Configuration = Pair(other, id) },
            "promoted" => alone with { Version = 2, FormerPrimary = Entry(other), Suspended = new(0, new(WitnessUrl)) },
            "copy" => alone with { Version = 2, ReadOnlyCopyOf = other },
            _ => throw new ArgumentOutOfRangeException(nameof(role)),
        };

        static ReplicateCluster Entry(string id) => new(id, $"https://{id}.test", [], null);

        static ReplicateConfiguration Pair(string from, string to) =>
            new([Entry(from), Entry(to)], new([new(from, to)])) { Topics = TopicFilter.All, MaxLagMs = 0, Witness = new(WitnessUrl) };
    }
}
