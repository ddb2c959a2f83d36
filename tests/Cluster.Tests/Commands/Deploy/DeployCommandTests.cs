using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Deployment.Certificates;
using static Baton.Cluster.Tests.Commands.Deploy.DeployScene;

namespace Baton.Cluster.Tests.Commands.Deploy;

/// <summary><c>baton deploy</c> creates, updates and takes over a pair.</summary>
public sealed class DeployCommandTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task The_example_file_gives_a_protected_pair_with_one_azd_up_for_each_cluster() => RunAsync(async s =>
    {
        s.Operator.Typed = "deploy\n";
        s.Azd.Environment("staging");
        s.Azd.Defaults["."] = "staging";

        var output = await s.DeployAsync(options: "");

        Assert.Equal(
            [$"provision {NameEnvironment}", $"up {A}", $"up {B}", $"provision {WitnessEnvironment}", $"provision {NameEnvironment}"],
            s.Azd.Changes);
        Assert.Equal("staging", s.Azd.Defaults["."]);
        Assert.Single(output.Split(" to go on:")[1..]);
        Assert.Contains("US dollars a month", output, StringComparison.Ordinal);
        Assert.Contains($"bootstrap.servers={TemplatesStandIn.PairName}:9093", output, StringComparison.Ordinal);
        Every.Item(s.Templates.Deployed.Values, settings => Assert.Equal(TemplatesStandIn.PairName, settings["BATON_KAFKA_PAIR_HOST"]));
        await s.WriteAsync("a");
        await s.AssertProtectedAsync("a");
    });

    [Fact]
    public Task Nothing_is_changed_by_a_dry_run_or_without_a_confirmation() => RunAsync(async s =>
    {
        await s.DeployAsync(0, $"Create {B} in westus2", "--dry-run");
        await s.DeployAsync(1, "Nothing was done", options: "");

        Assert.Empty(s.Azd.Changes);
        Assert.Equal(0, s.Azd.EnvironmentCount);
        Assert.False(File.Exists(s.Operator.ProfilesFile));
    });

    [Fact]
    public Task Missing_tools_rights_zones_and_quotas_stop_it_before_the_first_change() => RunAsync(async s =>
    {
        s.Azure.SetQuota("westus2", 9);
        await s.AssertStopsAsync("westus2 needs 8 vCPUs, but the quota standardDADSv5Family has 7 left");

        var vault = $"{AzureStandIn.GroupOf(B)}/providers/Microsoft.KeyVault/vaults/kv-baton-x";
        var deleted = s.Azure.Put(
            $"{AzureStandIn.Subscription}/providers/Microsoft.KeyVault/deletedVaults",
            $$"""{ "value": [{ "name": "kv-baton-x", "properties": { "vaultId": "{{vault}}" } }] }""");
        await s.AssertStopsAsync("az keyvault purge --name kv-baton-x");
        deleted["value"]!.AsArray().Clear();

        s.Azure.OfferMachines("""[{ "type": "Zone", "restrictionInfo": { "zones": ["2"] } }]""");
        await s.AssertStopsAsync("cannot get Standard_D2ads_v5 in three zones of eastus");

        s.Keys = """ "thirdRegion": "West Central US" """;
        await s.AssertStopsAsync("three availability zones, which westcentralus lacks");

        s.Azure.Put(AzureStandIn.Permissions, """{ "value": [{ "actions": ["*"], "notActions": ["Microsoft.Authorization/*/Write"] }] }""");
        await s.AssertStopsAsync("You lack Microsoft.Authorization/roleAssignments/write, Microsoft.Authorization/roleDefinitions/write");

        s.Azd.MissingTools.Add("kubelogin");
        await s.AssertStopsAsync("kubelogin is not on the PATH");

        s.Keys = """ "settings": { "BATON_NODES": 1 } """;
        await s.AssertStopsAsync("BATON_NODES is 1", exitCode: 2);

        s.Azd.Version = "1.30.0";
        await s.AssertStopsAsync("needs azd 1.34.2 or later, and found 1.30.0", exitCode: 2);
        Assert.Equal(0, s.Azd.EnvironmentCount);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_Azure_does_not_show_is_not_taken_for_a_lost_one() => DeployedAsync(async s =>
    {
        s.Azure.Faults = uri => uri.AbsolutePath.EndsWith(B, StringComparison.Ordinal) ? HttpStatusCode.ServiceUnavailable : null;
        await s.AssertStopsAsync("returned 503", exitCode: 2);

        s.Azure.Faults = uri => uri.Host == AzureStandIn.VaultOf(B) ? HttpStatusCode.Forbidden : null;
        await s.AssertStopsAsync("Key Vault Secrets User", exitCode: 2);

        s.Azure.Faults = _ => null;
        s.Keys = """ "second": { "region": "westcentralus" } """;
        await s.AssertStopsAsync($"rg-{B} is in westus2");

        s.Keys = """ "second": { "region": "westus2", "environment": "mistyped" } """;
        await s.AssertStopsAsync("which is not mistyped");

        s.Keys = $""" "subscription": "{Guid.AllBitsSet}" """;
        await s.AssertStopsAsync($"{A} is in the subscription {AzureStandIn.SubscriptionId}");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_secondary_is_upgraded_first_also_after_a_switchover() => DeployedAsync(async s =>
    {
        RunOldControlPlanes(s);
        await s.DeployAsync(0, $"upgrade 0.11.0 to {ProgramVersion.Number}");
        Assert.Equal([$"up {B}", $"up {A}"], s.Azd.Changes);

        await s.Operator.InsistAsync("switchover b -c a --yes");
        await s.Operator.InsistAsync("status -c b");
        await s.AssertProtectedAsync("b");

        RunOldControlPlanes(s);
        await s.DeployAsync();
        Assert.Equal([$"up {A}", $"up {B}"], s.Azd.Changes);
        await s.AssertProtectedAsync("b");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Certificates_are_renewed_when_they_are_due() => DeployedAsync(async s =>
    {
        s.Templates.AgeCertificate(A, "node-certificate");
        s.Templates.AgeCertificate(B, "kafka-certificate");

        var output = await s.DeployAsync();

        Assert.Contains($"Update {A}: renew the nodes' certificate\n", output, StringComparison.Ordinal);
        Assert.Contains($"Update {B}: renew the Kafka certificate\n", output, StringComparison.Ordinal);
        await s.AssertProtectedAsync("a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_users_own_certificate_is_installed_if_it_covers_the_name_and_is_never_renewed() => DeployedAsync(async s =>
    {
        s.Azd.Environment(B)["BATON_KAFKA_CERTIFICATE"] = CertificateFor("kafka.b.test");
        await s.AssertStopsAsync($"certificate of {B} does not cover the pair's name");

        s.Azd.Environment(B)["BATON_KAFKA_CERTIFICATE"] = CertificateFor(TemplatesStandIn.PairName);
        await s.AssertStopsAsync($"{A} does not have your Kafka certificate");

        s.Azd.Environment(A)["BATON_KAFKA_CERTIFICATE"] = CertificateFor(TemplatesStandIn.PairName);
        await s.DeployAsync();
        Assert.Equal([$"up {B}", $"up {A}"], s.Azd.Changes);

        await s.DeployAsync(0, $"{B}: your Kafka certificate expires on");
        Assert.Empty(s.Azd.Changes);

        string CertificateFor(string host)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var now = s.Cluster.Test.GetUtcNow();
            using var certificate = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256)
                .CreateSelfSigned(now, now.AddDays(9));
            return EncodedFile.Encode(certificate.ExportCertificatePem());
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_change_of_the_file_updates_only_what_it_concerns() => DeployedAsync(async s =>
    {
        s.Cluster.Network.Balance("kafka-b.example.com", [s.Cluster.B.Gateways[0].Host]);
        s.Keys = """ "second": { "region": "westus2", "settings": { "BATON_KAFKA_HOST": "kafka-b.example.com" } } """;

        await s.DeployAsync();

        Assert.Equal([$"up {B}"], s.Azd.Changes);
        Assert.Equal("kafka-b.example.com:9092", (await s.Cluster.A.ConfigurationAsync()).Find("b")!.Kafka);

        s.Keys = """ "rpo": "5s" """;
        await s.DeployAsync();
        Assert.Empty(s.Azd.Changes);
        Assert.True(await s.Cluster.A.Client.MirrorAsync() is { MaxLagMs: 5_000, Witness: null });

        s.Keys = "";
        await s.AssertStopsAsync("Add \"rpo\": \"5s\" to the file");
    });

    [Fact]
    public Task The_file_can_choose_less() => RunAsync(async s =>
    {
        s.Keys = """ "rpo": "off", "alertEmail": "", "pairName": { "enabled": false }, "thirdRegion": null """;

        await s.DeployAsync(0, "bootstrap.servers=kafka.a.test:9092,kafka.b.test:9092");

        Assert.Equal([$"up {A}", $"up {B}"], s.Azd.Changes);
        Assert.True(await s.Cluster.A.Client.MirrorAsync() is { MaxLagMs: null, Witness: null, Links: [{ IsConnected: true }] });
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_private_pair_gets_a_private_witness_and_both_addresses_instead_of_a_name() => RunAsync(async s =>
    {
        s.Keys = """ "settings": { "BATON_PRIVATE_NETWORK": true } """;

        var output = await s.DeployAsync(0, "bootstrap.servers=kafka.a.test:9092,kafka.b.test:9092");

        Assert.Equal([$"up {A}", $"up {B}", $"provision {WitnessEnvironment}", $"provision {A}", $"provision {B}"], s.Azd.Changes);
        Assert.Contains("Traffic Manager cannot probe a private cluster", output, StringComparison.Ordinal);
        Assert.Contains("\"Disabled\"", s.ResourcesOf(WitnessEnvironment), StringComparison.Ordinal);
        await s.DeployAsync(0, "There is nothing to change.");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [ExtraData(false)]
    public Task A_pair_of_the_manual_is_taken_over_and_keeps_its_settings(bool fromAnotherMachine) => RunAsync(async s =>
    {
        await DeployByHandAsync(s);
        if (fromAnotherMachine)
        {
            s.ChangeMachine();
        }

        await s.DeployAsync(0, "bootstrap.servers=kafka.example.com:9093");

        Assert.Equal([$"up {B}", $"up {A}"], s.Azd.Changes);
        Assert.Equal("Spread owner=data", $"{s.Templates.Deployed[A]["BATON_LEADER_POLICY"]} {s.Templates.Deployed[A]["BATON_TAGS"]}");
        var configuration = await s.Cluster.A.ConfigurationAsync();
        Assert.Equal(["scratch*"], configuration.Topics!.Exclude!);
        Assert.Equal(60_000, configuration.Witness!.DelayMs);
        await s.AssertProtectedAsync("a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_single_cluster_with_data_becomes_the_primary_even_as_the_files_second() => RunAsync(async s =>
    {
        await s.ByHandAsync(B, "westus2", "BATON_LEADER_POLICY=Spread");
        await s.Operator.ConnectAsync(s.Cluster.A);
        await s.WriteAsync("a");

        await s.DeployAsync(0, $"Attach {A} as the secondary of {B}");

        var added = s.Templates.Deployed[A];
        Assert.Equal("b 1 Spread", $"{added["BATON_CLUSTER_ID"]} {added["BATON_NETWORK"]} {added["BATON_LEADER_POLICY"]}");
        await s.AssertProtectedAsync("a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_single_cluster_with_users_and_no_topic_never_becomes_the_secondary() => RunAsync(async s =>
    {
        await s.ByHandAsync(B, "westus2");
        await s.Operator.ConnectAsync(s.Cluster.A);
        await s.Operator.InsistAsync("users add app -c a");
        await s.AssertStopsAsync("Swap first and second");

        s.Keys = $$"""
            "first": { "region": "westus2", "environment": "{{B}}" }, "second": { "region": "eastus", "environment": "{{A}}" }
            """;
        await s.DeployAsync(0, $"Attach {A} as the secondary of {B}");

        await s.Operator.InsistAsync("users show app -c a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_slow_gateway_and_a_pause_cause_no_step() => DeployedAsync(async s =>
    {
        await s.Operator.InsistAsync("pause --for 2h --reason test -c a");
        await s.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        var failures = 2;
        Tap.Intercept(s.Cluster.A.Gateways[0], "GET ^/health", (http, next) =>
            failures-- > 0 ? Task.Delay(TimeSpan.FromSeconds(10), s.Cluster.Test, http.RequestAborted) : next(http));

        var output = await s.DeployAsync(0, "There is nothing to change.", "--dry-run");

        Assert.Contains("`baton resume --cluster a`", output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_profile_of_another_deployment_with_the_same_id_stays() => RunAsync(async s =>
    {
        File.WriteAllText(s.Operator.ProfilesFile, """{ "clusters": { "a": { "controlPlane": "http://production.test" } } }""");

        await s.DeployAsync(0, $"Connected {A} at");

        Assert.Contains("http://production.test", await s.Operator.InsistAsync("clusters"), StringComparison.Ordinal);
    });

    private static void RunOldControlPlanes(DeployScene s)
    {
        var taps = s.Cluster.Regions.ToDictionary(
            region => region,
            region => Tap.Rewrite<TopologyView>(
                region.ControlPlane, "GET /api/topology", (_, view) => view with { ProgramVersion = "0.11.0" }));
        s.OnDeploy = region => taps[region].Remove();
    }

    // The steps of the manual of 0.10.0, which leave the secondary without alerts.
    private static async Task DeployByHandAsync(DeployScene s)
    {
        const string host = "BATON_KAFKA_PAIR_HOST=kafka.example.com";
        string[] own = ["BATON_ALERT_EMAIL=you@example.com", "BATON_LEADER_POLICY=Spread", "BATON_TAGS=owner=data"];
        var a = await s.ByHandAsync(A, "eastus", [host, "BATON_PAIRED=true", .. own]);
        var b = await s.ByHandAsync(B, "westus2", [host, "BATON_PAIRED=true", .. SecondOf(a)]);
        await s.ByHandAsync(
            NameEnvironment,
            "centralus",
            $"BATON_FIRST_GATEWAY_URL={a["BATON_GATEWAY_URL"]}",
            $"BATON_SECOND_GATEWAY_URL={b["BATON_GATEWAY_URL"]}");
        await s.ByHandAsync(
            WitnessEnvironment,
            "centralus",
            "BATON_FIRST_LOCATION=eastus",
            "BATON_SECOND_LOCATION=westus2",
            $"BATON_FIRST_PRINCIPAL_ID={a["BATON_CONTROL_PLANE_PRINCIPAL_ID"]}",
            $"BATON_SECOND_PRINCIPAL_ID={b["BATON_CONTROL_PLANE_PRINCIPAL_ID"]}");
        await s.Operator.ConnectAsync(s.Cluster.A, mustBeHealthy: false);
        await s.Operator.ConnectAsync(s.Cluster.B, mustBeHealthy: false);
        await s.Cluster.Pair.AttachAsync("--exclude scratch*");
        await s.Cluster.Pair.SetWitnessAsync(TimeSpan.FromMinutes(1));
        await s.WriteAsync("a");
    }
}
