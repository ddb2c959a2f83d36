using System.Globalization;
using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Deployment;

/// <summary>A program as the files of this repository start it.</summary>
/// <param name="Environment">Its environment variables.</param>
/// <param name="Secrets">Those of the vault that it refers to.</param>
/// <param name="Port">Where it is called.</param>
/// <param name="Grace">How long it has to stop.</param>
/// <param name="Probes">The paths at which it is asked whether it is well.</param>
internal sealed record DeployedProgram(
    Dictionary<string, string> Environment, IReadOnlyList<string> Secrets, int Port, TimeSpan Grace, IReadOnlyList<string> Probes)
{
    /// <summary>What an operator puts into <c>deploy/.env</c>.</summary>
    private static readonly Dictionary<string, string> ComposeVariables = new(StringComparer.Ordinal)
    {
        ["NODE_ID"] = "node-0",
        ["NODE_HOST"] = "node.invalid",
        ["GATEWAY_HOST"] = "gateway.invalid",
        ["CLUSTER_ID"] = "a",
        ["CLUSTER_SECRET"] = "the-cluster-secret",
        ["CLIENT_SECRET"] = "the-client-secret",
        ["REPLICATION_SECRET"] = "the-replication-secret",
        ["GATEWAY_SECRET"] = "the-gateway-secret",
        ["CONTROL_PLANE_URL"] = "https://azure.invalid/",
        ["CONTROL_PLANE_KEY"] = "the-function-key",
        ["BLOB_URL"] = "https://azure.invalid/",
        ["TABLE_URL"] = "https://azure.invalid/",
        ["QUEUES_HOST"] = "azure.invalid",
        ["AZURE_TENANT_ID"] = "tenant",
        ["AZURE_CLIENT_ID"] = "client",
        ["AZURE_CLIENT_SECRET"] = "secret",
    };

    /// <summary>Compose's port mappings, as <c>[ADDRESS:]PUBLISHED:TARGET</c>.</summary>
    public IReadOnlyList<string> Published { get; private init; } = [];

    /// <summary>A node in Azure: <c>deploy/aks</c>.</summary>
    public static async Task<DeployedProgram> NodeAsync(AzdEnvironment azd)
    {
        var specs = await azd.ManifestsAsync();
        var secrets = AzdProject.Documents((string)specs["SecretProviderClass"]["parameters"]!["objects"]!).Single()["array"]!.AsArray()
            .Select(secret => AzdProject.Documents((string)secret!).Single()).ToList();
        var pod = specs["StatefulSet"]["template"]!["spec"]!;
        var container = pod["containers"]![0]!;
        var environment = secrets.ToDictionary(
            s => (string)s["objectAlias"]!, s => azd.Secret((string)s["objectName"]!), StringComparer.Ordinal);
        foreach (var variable in container["env"]!.AsArray())
        {
            environment[(string)variable!["name"]!] = variable["value"] is { } value
                ? ((string)value!).Replace("$(POD_IP)", environment.GetValueOrDefault("POD_IP"), StringComparison.Ordinal)
                : (string)variable["valueFrom"]!["fieldRef"]!["fieldPath"]! switch
                {
                    "metadata.name" => "node-0",
                    "status.podIP" => "127.0.0.1",
                    "metadata.labels['topology.kubernetes.io/zone']" => "eastus-1",
                    var field => throw new InvalidOperationException($"Say here what {field} is like."),
                };
        }

        // The files in that folder are in the environment here.
        Assert.True(environment.Remove("Node__SecretsFolder", out var folder));
        Assert.Equal(folder, (string?)container["volumeMounts"]!.AsArray().Single(m => (string?)m!["name"] == "secrets")!["mountPath"]);
        if (environment.Remove("node.pem", out var certificate) && environment["Tls__CertificateFile"] == $"{folder}/node.pem")
        {
            (environment["Tls__CertificateFile"], environment["Tls__Certificate"]) = ("", certificate);
        }

        return new DeployedProgram(
            environment,
            [.. secrets.Select(s => (string)s["objectName"]!)],
            Number(container["ports"]![0]!["containerPort"]),
            TimeSpan.FromSeconds(Number(pod["terminationGracePeriodSeconds"])),
            [(string)container["readinessProbe"]!["httpGet"]!["path"]!, (string)container["livenessProbe"]!["httpGet"]!["path"]!]);
    }

    /// <summary>A gateway in Azure: <c>infra/gateway.bicep</c>.</summary>
    public static async Task<DeployedProgram> GatewayAsync(AzdEnvironment azd)
    {
        var app = Assert.Single((await azd.GatewayAsync()).Resources("Microsoft.App/containerApps"))["properties"]!;
        var container = app["template"]!["containers"]![0]!;
        var environment = container["env"]!.AsArray().ToDictionary(
            v => (string)v!["name"]!,
            v => (string?)v!["secretRef"] is { } secret ? azd.Secret(secret)
                : AzdEnvironment.Evaluate((string)v["name"]!, (string)v["value"]!),
            StringComparer.Ordinal);
        return new DeployedProgram(
            environment,
            [.. app["configuration"]!["secrets"]!.AsArray().Select(s => ((string)s!["keyVaultUrl"]!).Split("secrets/")[1].Split('\'')[0])],
            (int)app["configuration"]!["ingress"]!["targetPort"]!,
            TimeSpan.FromSeconds((int)app["template"]!["terminationGracePeriodSeconds"]!),
            [.. container["probes"]!.AsArray().Select(p => (string?)p!["httpGet"]?["path"]).OfType<string>()]);
    }

    /// <summary>A node or a gateway on a machine of one's own: <c>deploy/compose.yaml</c>.</summary>
    /// <param name="service">Its name there.</param>
    /// <param name="isPublic">Whether <c>compose.public.yaml</c> follows.</param>
    public static async Task<DeployedProgram> ComposedAsync(string service, bool isPublic = false)
    {
        using NewCertificate node = new(ComposeVariables["NODE_HOST"]), gateway = new(ComposeVariables["GATEWAY_HOST"]);
        var variables = new Dictionary<string, string>(ComposeVariables, StringComparer.Ordinal)
        {
            ["NODE_CERTIFICATE"] = node.Pfx,
            ["GATEWAY_CERTIFICATE"] = gateway.Pfx,
        };
        List<JsonNode> layers = [await ReadAsync("compose.yaml")];
        if (isPublic)
        {
            layers.Add(await ReadAsync("compose.public.yaml"));
        }

        var environment = layers.SelectMany(layer => layer["environment"]!.AsObject()).GroupBy(v => v.Key, StringComparer.Ordinal)
            .ToDictionary(values => values.Key, values => (string)values.Last().Value!, StringComparer.Ordinal);
        List<string> ports = [.. layers[^1]["ports"]!.AsArray().Select(port => (string)port!)];
        var grace = TimeSpan.FromSeconds(Number(((string)layers[0]["stop_grace_period"]!).TrimEnd('s')));
        return new DeployedProgram(environment, [], Number(ports[0].Split(':')[^1]), grace, []) { Published = ports };

        async Task<JsonNode> ReadAsync(string file)
        {
            var text = (await CompiledInfra.ReadAsync($"deploy/{file}")).Replace(": !override", ":", StringComparison.Ordinal);
            return AzdProject.Documents(AzdEnvironment.Fill(text, variables)).Single()["services"]![service]!;
        }
    }

    private static int Number(JsonNode? value) => int.Parse((string)value!, CultureInfo.InvariantCulture);
}
