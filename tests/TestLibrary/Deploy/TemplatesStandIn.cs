using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Deployment;
using Baton.Deployment.Azd;

namespace Baton.TestLibrary;

/// <summary>
/// What the three templates and their hooks leave in Azure, and what they refuse. The names and defaults of a cluster's settings and
/// outputs come from the real files in <c>infra/</c>.
/// </summary>
internal sealed partial class TemplatesStandIn(AzureStandIn azure, IClusterHosts hosts, TimeProvider time)
{
    public const string PairName = "baton-abc.trafficmanager.net";

    private const string Deployments = "providers/Microsoft.Resources/deployments";

    private static readonly string Template = File.ReadAllText(Path.Combine(DocsPage.Root, "infra", "main.bicep"));
    private static readonly string Parameters = File.ReadAllText(Path.Combine(DocsPage.Root, "infra", "main.parameters.json"));

    private readonly Dictionary<string, Dictionary<string, string>> _outputs = new(StringComparer.Ordinal);
    private int _provisionings;

    /// <summary>The names that a provisioning returns, by themselves or in <c>BATON_PACKED_SETTINGS</c>.</summary>
    public static IEnumerable<string> Returned => NamesIn(Output()).Concat(NamesIn(Packed()));

    public AzureStandIn Azure => azure;

    /// <summary>The settings that each cluster's programs were last deployed with.</summary>
    public Dictionary<string, AzdSettings> Deployed { get; } = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, string> OutputsOf(string environment) => _outputs.GetValueOrDefault(environment) ?? [];

    public Dictionary<string, string> VaultOf(string environment) => azure.Vaults[AzureStandIn.VaultOf(environment)];

    public void Provision(string project, Dictionary<string, string> values)
    {
        var settings = new AzdSettings(values);
        var group = AzureStandIn.GroupOf(settings.Output("AZURE_ENV_NAME"));
        Assert.Equal(AzureStandIn.SubscriptionId, settings["AZURE_SUBSCRIPTION_ID"]);
        switch (project)
        {
            case "infra/witness":
                ProvisionWitness(group, settings);
                break;
            case "infra/pair-name":
                ProvisionName(group, settings);
                break;
            default:
                RunHooks(values);
                ProvisionCluster(group, new(values));
                break;
        }

        var tags = settings["BATON_TAGS"].Split(';', StringSplitOptions.RemoveEmptyEntries)
            .Append($"azd-env-name={settings["AZURE_ENV_NAME"]}")
            .ToDictionary(tag => tag.Split('=')[0], tag => tag.Split('=')[1], StringComparer.Ordinal);
        Put(group, new { location = settings.Output("AZURE_LOCATION"), tags, properties = new { provisioningState = "Succeeded" } });
    }

    public async Task DeployAsync(Dictionary<string, string> values)
    {
        var settings = new AzdSettings(values);
        var name = settings["AZURE_ENV_NAME"];
        var vault = VaultOf(name);
        if (settings["BATON_KAFKA"] == "true")
        {
            vault["kafka-certificate"] = settings.Or("BATON_KAFKA_CERTIFICATE", Issue(settings, "kafka-certificate"));
        }

        vault["operator"] = await hosts.DeployAsync(settings);
        Deployed[name] = settings;
    }

    /// <summary>Replaces a certificate in a cluster's vault by one with 20 days left.</summary>
    public void AgeCertificate(string environment, string secret) =>
        VaultOf(environment)[secret] = Issue(Deployed[environment], secret, daysLeft: 20);

    /// <summary>Deletes a cluster's resource group, as in the portal: every machine keeps its environment.</summary>
    public async Task DeleteAsync(string environment)
    {
        await hosts.DeleteAsync(_outputs[environment]["BATON_CLUSTER_ID"]);
        azure.DeleteGroup(environment);
        _outputs.Remove(environment);
    }

    private static IEnumerable<string> NamesIn(Regex pattern) => pattern.Matches(Template).Select(match => match.Groups["name"].Value);

    private static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static string Decode(string text) => Encoding.UTF8.GetString(Convert.FromBase64String(text));

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new DeploymentException(otherwise);
        }
    }

    private void RunHooks(Dictionary<string, string> values)
    {
        var name = values["AZURE_ENV_NAME"];
        var last = new AzdSettings(OutputsOf(name));
        Require(
            !last.Has("BATON_PROVISIONING") || last["BATON_PROVISIONING"] == values.GetValueOrDefault("BATON_PROVISIONING"),
            "This environment has not seen the cluster's last provisioning.");
        if (values.TryGetValue("BATON_PACKED_SETTINGS", out var packed))
        {
            foreach (var (setting, value) in JsonNode.Parse(Decode(packed))!["settings"]!.AsObject())
            {
                values.TryAdd(setting, $"{value}");
            }
        }

        var vault = azure.Vaults.GetValueOrDefault(AzureStandIn.VaultOf(name)) ?? [];
        var isSecond = new AzdSettings(values).Has("BATON_PEER_NETWORK_ID");
        values.TryAdd("BATON_KAFKA", "true");
        values.TryAdd("BATON_CURRENT_CLIENT_SECRET", vault.GetValueOrDefault("client-secret", isSecond ? "its-own" : hosts.ClientSecret));
        if (!values.ContainsKey("BATON_TLS_CA"))
        {
            Require(!isSecond, "The clusters of a pair must trust each other.");
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN=Baton CA {name}", key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
            using var ca = request.CreateSelfSigned(time.GetUtcNow().AddYears(-3), time.GetUtcNow().AddYears(10));
            values["BATON_TLS_CA"] = Encode(ca.ExportCertificatePem());
            values["BATON_TLS_CA_KEY"] = Encode(key.ExportECPrivateKeyPem());
        }

        values.TryAdd("BATON_TLS_CA_KEY", vault.GetValueOrDefault("tls-ca-key", ""));
    }

    private string Issue(AzdSettings settings, string secret, int daysLeft = 730)
    {
        var isKafka = secret == "kafka-certificate";
        string[] names = isKafka
            ? [new Uri(settings["BATON_GATEWAY_URL"]).Host, settings["BATON_KAFKA_HOST"], settings["BATON_KAFKA_PAIR_HOST"]]
            : ["node.baton.internal"];
        using var ca = X509Certificate2.CreateFromPem(Decode(settings["BATON_TLS_CA"]), Decode(settings["BATON_TLS_CA_KEY"]));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(isKafka ? "CN=Baton gateway issued by azd" : "CN=Baton node", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names.Where(name => name.Length > 0))
        {
            if (IPAddress.TryParse(name, out var address))
            {
                alternatives.AddIpAddress(address);
            }
            else
            {
                alternatives.AddDnsName(name);
            }
        }

        request.CertificateExtensions.Add(alternatives.Build());
        var end = time.GetUtcNow().AddDays(daysLeft);
        using var certificate = request.Create(ca, end.AddDays(-731), end, [1]);
        var pem = $"{certificate.ExportCertificatePem()}\n{key.ExportECPrivateKeyPem()}\n";
        return isKafka ? Encode(pem) : pem;
    }

    private void ProvisionCluster(string group, AzdSettings settings)
    {
        var name = settings["AZURE_ENV_NAME"];
        var network = $"{group}/providers/Microsoft.Network/virtualNetworks/vnet-baton";
        var peer = settings["BATON_PEER_NETWORK_ID"];
        Require(peer == "" || azure.Resources.ContainsKey(peer) || azure.Resources.ContainsKey(network), "The peer is missing.");
        if (!azure.Resources.ContainsKey(network))
        {
            PutNetwork(network, null);
        }

        if (azure.Resources.ContainsKey(peer))
        {
            PutNetwork(network, peer);
            PutNetwork(peer, network);
        }

        const string type = "Microsoft.ContainerService/managedClusters";
        Put($"{group}/providers/{type}/aks", new { type });
        azure.Vaults.TryAdd(AzureStandIn.VaultOf(name), new(StringComparer.Ordinal));
        var vault = VaultOf(name);
        vault["client-secret"] = settings["BATON_CURRENT_CLIENT_SECRET"];
        vault["alternate-client-secret"] = settings.Or("BATON_ALTERNATE_CLIENT_SECRET", vault["client-secret"]);
        vault["tls-ca-key"] = settings["BATON_TLS_CA_KEY"];
        vault["node-certificate"] = Issue(settings, "node-certificate");

        var outputs = _outputs[name] = ClusterOutputs(settings, network);
        PutDeployment(group, "provisioning", new { name = new { value = outputs["BATON_PROVISIONING"] } });

        // Azure lowers the first letters of an output's name.
        PutDeployment(
            AzureStandIn.Subscription,
            outputs["BATON_PROVISIONING"],
            outputs.ToDictionary(o => o.Key[..4].ToLowerInvariant() + o.Key[4..], o => new { value = o.Value }, StringComparer.Ordinal));
    }

    private Dictionary<string, string> ClusterOutputs(AzdSettings settings, string network)
    {
        var name = settings["AZURE_ENV_NAME"];
        var outputs = ValuesOf(Output());
        var (controlPlane, gateway) = hosts.AddressesOf(outputs["BATON_CLUSTER_ID"]);
        var principal = OutputsOf(name).GetValueOrDefault("BATON_CONTROL_PLANE_PRINCIPAL_ID", $"principal-{_provisionings}");
        outputs["BATON_PROVISIONING"] = $"{name}-{++_provisionings}";
        outputs["BATON_CONTROL_PLANE_PRINCIPAL_ID"] = principal;
        outputs["BATON_CONTROL_PLANE_URL"] = $"{controlPlane}".TrimEnd('/');
        outputs["BATON_GATEWAY_URL"] = $"{gateway}".TrimEnd('/');
        outputs["BATON_KEY_VAULT_URL"] = $"https://{AzureStandIn.VaultOf(name)}/";
        outputs["BATON_NETWORK_ID"] = network;
        outputs["BATON_CONNECTED_WITNESS_ID"] = settings["BATON_WITNESS_ID"];
        outputs["BATON_TLS_SERVER_NAME"] = "node.baton.internal";
        outputs["BATON_TLS_TRUSTED"] = $"{settings["BATON_TLS_CA"]},{Encode(hosts.Ca ?? "")}";
        outputs["BATON_PACKED_SETTINGS"] = Encode(JsonSerializer.Serialize(new { settings = ValuesOf(Packed()), layout = "" }));
        return outputs;

        Dictionary<string, string> ValuesOf(Regex pattern) =>
            NamesIn(pattern).ToDictionary(setting => setting, setting => settings.Or(setting, DefaultOf(setting)), StringComparer.Ordinal);

        static string DefaultOf(string setting) => Parameters.Split($"${{{setting}=") is [_, var rest, ..] ? rest.Split('}')[0] : "";
    }

    private void ProvisionWitness(string group, AzdSettings settings)
    {
        string[] principals = [settings.Output("BATON_FIRST_PRINCIPAL_ID"), settings.Output("BATON_SECOND_PRINCIPAL_ID")];
        string[] regions = [settings.Output("BATON_FIRST_LOCATION"), settings.Output("BATON_SECOND_LOCATION")];
        Require(!regions.Contains(settings["AZURE_LOCATION"]), "The witness would be lost with a cluster.");
        var publicNetworkAccess = settings["BATON_PRIVATE_NETWORK"] == "true" ? "Disabled" : "Enabled";
        Put(
            $"{group}/providers/Microsoft.Storage/storageAccounts/witness",
            new { type = "Microsoft.Storage/storageAccounts", properties = new { publicNetworkAccess } });
        var parameters = new { principalIds = new { value = principals } };
        PutDeployment(group, "storage", new { blobUrl = new { value = hosts.WitnessUrl } }, parameters);
    }

    private void ProvisionName(string group, AzdSettings settings)
    {
        string[] urls = [settings.Output("BATON_FIRST_GATEWAY_URL"), settings.Output("BATON_SECOND_GATEWAY_URL")];
        var endpoints = (urls is ["none", "none"] ? [] : urls).Select((url, i) =>
            new { name = i == 0 ? "first" : "second", properties = new { target = new Uri(url).Host, endpointStatus = "Enabled" } });
        Put(
            $"{group}/providers/Microsoft.Network/trafficManagerProfiles/baton-abc",
            new { type = "Microsoft.Network/trafficmanagerprofiles", properties = new { dnsConfig = new { fqdn = PairName }, endpoints } });
    }

    private void PutNetwork(string id, string? peer)
    {
        var virtualNetworkPeerings = new[] { peer }.OfType<string>()
            .Select(remote => new { properties = new { peeringState = "Connected", remoteVirtualNetwork = new { id = remote } } });
        Put(id, new { type = "Microsoft.Network/virtualNetworks", properties = new { virtualNetworkPeerings } });
    }

    private void PutDeployment(string scope, string name, object outputs, object? parameters = null) =>
        Put($"{scope}/{Deployments}/{name}", new { properties = new { provisioningState = "Succeeded", outputs, parameters } });

    private void Put(string id, object resource) => azure.Put(id, JsonSerializer.Serialize(resource));

    [GeneratedRegex(@"^output (?<name>\w+) ", RegexOptions.Multiline | RegexOptions.NonBacktracking)]
    private static partial Regex Output();

    [GeneratedRegex(@"^  (?<name>BATON_\w+): ", RegexOptions.Multiline | RegexOptions.NonBacktracking)]
    private static partial Regex Packed();
}
