using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// An azd environment after <c>azd up</c>. A variable has a value only if the operator or a hook set it, azd sets it by a rule of its own,
/// or it is an output of <c>main.bicep</c>. A file that needs any other fails the test.
/// </summary>
internal sealed partial class AzdEnvironment
{
    /// <summary>Its test classes wait for the same Bicep runs. In parallel they would hold every test thread meanwhile.</summary>
    public const string Collection = "Bicep";

    /// <summary>The network of the other cluster of a pair.</summary>
    public const string PeerNetwork =
        "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/rg-other/providers/Microsoft.Network/virtualNetworks/other";

    /// <summary>The identity of the control plane in East US, as the witness's environment has it.</summary>
    public const string FirstPrincipal = "aaaaaaaa-0000-0000-0000-000000000000";

    /// <summary>That of the one in West US 2.</summary>
    public const string SecondPrincipal = "bbbbbbbb-0000-0000-0000-000000000000";

    /// <summary>A team's tags.</summary>
    public const string Tags = "cost-center=42; owner = Data team, a=b;";

    /// <summary>The name that follows a pair's primary.</summary>
    public const string PairHost = "pair.example.com";

    private const string KafkaHost = "kafka.example.com";

    // https://learn.microsoft.com/azure/developer/azure-developer-cli/manage-environment-variables
    private static readonly Dictionary<string, string> OfAzd = new(StringComparer.Ordinal)
    {
        ["AZURE_ENV_NAME"] = "baton-a",
        ["AZURE_LOCATION"] = "eastus",
        ["AZURE_PRINCIPAL_ID"] = "deployer",
        ["AZURE_SUBSCRIPTION_ID"] = Guid.Empty.ToString(),
    };

    private readonly Lazy<Task<CompiledInfra>> _gateway;

    private AzdEnvironment(Dictionary<string, string> values, CompiledInfra main)
    {
        (Values, Main) = (values, main);
        _gateway = new(() => DeployAsync("gateway", ["--resource-group", "any"], values));
    }

    /// <summary>The operator has set nothing.</summary>
    public static Lazy<Task<AzdEnvironment>> Plain { get; } = new(() => UpAsync(OfAzd));

    /// <summary>The second cluster of a pair, with a port for Kafka clients and a schema registry.</summary>
    public static Lazy<Task<AzdEnvironment>> Full { get; } = new(async () =>
    {
        using var certificate = new NewCertificate(KafkaHost);
        var first = (await Plain.Value).Values;
        return await UpAsync(
            OfAzd,
            ("BATON_TLS_CA", first["BATON_TLS_CA"]),
            ("BATON_TLS_CA_KEY", first["BATON_TLS_CA_KEY"]),
            ("BATON_NETWORK", "3"),
            ("BATON_PEER_NETWORK_ID", PeerNetwork),
            ("BATON_SCHEMA_REGISTRY_URL", "https://registry.example"),
            ("BATON_SCHEMA_REGISTRY_USER", "baton"),
            ("BATON_SCHEMA_REGISTRY_PASSWORD", "registry-password"),
            ("BATON_KAFKA_HOST", KafkaHost),
            ("BATON_KAFKA_CERTIFICATE", certificate.Pfx));
    });

    /// <summary><see cref="Full"/> after a second <c>azd up</c>, with other choices than the defaults.</summary>
    public static Lazy<Task<AzdEnvironment>> Changed { get; } = new(async () => await UpAsync(
        (await Full.Value).Values,
        ("BATON_ALERT_EMAIL", "a@example.com, b@example.com"),
        ("BATON_HELD_NODES", "1"),
        ("BATON_PURGE_PROTECTION", "true"),
        ("BATON_SECRET_EXPIRY_DAYS", "90"),
        ("BATON_CHANNEL_METRICS", "true"),
        ("BATON_DEFAULT_TOPIC_CONFIGS", "max.message.bytes=5000000;cleanup.policy=compact,delete"),
        ("BATON_GATEWAYS", "6"),
        ("BATON_GATEWAY_CORES", "2"),
        ("BATON_KAFKA_BROKER_IDS", "25"),
        ("BATON_KAFKA_PAIR_HOST", PairHost),
        ("BATON_LEADER_POLICY", "Spread"),
        ("BATON_LOCK_STORAGE", "true"),
        ("BATON_SOFT_DELETE_DAYS", "0"),
        ("BATON_MAINTENANCE_DAY", "Sunday"),
        ("BATON_NODE_POOL", "larger"),
        ("BATON_PACE_MS", "0"),
        ("BATON_WRITES_PER_SECOND", "60"),
        ("BATON_OIDC_AUDIENCE", "client-id"),
        ("BATON_OIDC_SCOPES", "Kafka"),
        ("BATON_OIDC_SUPERUSERS", "role:Admin"),
        ("BATON_OIDC_READERS", "role:Viewer"),
        ("BATON_OIDC_OPERATORS", "role:OnCall"),
        ("BATON_ACCEPT_CLIENT_SECRET", "false"),
        ("BATON_TLS", "false"),
        ("BATON_ZONE_REDUNDANT", "true")));

    /// <summary>What azd provisions for a witness in Central US.</summary>
    public static Lazy<Task<CompiledInfra>> Witness { get; } = new(() => WitnessAsync("AZURE_LOCATION", "centralus"));

    /// <summary>The operator has set only <c>BATON_PRIVATE_NETWORK</c>.</summary>
    public static Lazy<Task<AzdEnvironment>> Private { get; } = new(() => UpAsync(OfAzd, ("BATON_PRIVATE_NETWORK", "true")));

    /// <summary><see cref="Witness"/> with that setting.</summary>
    public static Lazy<Task<CompiledInfra>> PrivateWitness { get; } = new(() => WitnessAsync("BATON_PRIVATE_NETWORK", "true"));

    /// <summary>The second cluster for <see cref="Private"/>, with that witness and both ports for Kafka clients.</summary>
    public static Lazy<Task<AzdEnvironment>> PrivateSecond { get; } = new(async () =>
    {
        using var certificate = new NewCertificate("*.example.com");
        return await (await Private.Value).SecondAsync(
            ("BATON_PRIVATE_NETWORK", "true"),
            ("BATON_TAGS", Tags),
            ("BATON_WITNESS_ID", (string)(await PrivateWitness.Value).Outputs["BATON_WITNESS_ID"]!),
            ("BATON_KAFKA_PAIR_HOST", PairHost),
            ("BATON_KAFKA_HOST", KafkaHost),
            ("BATON_KAFKA_CERTIFICATE", certificate.Pfx));
    });

    /// <summary>A private cluster in <see cref="TeamNetwork"/>, with the manual's settings for a landing zone.</summary>
    public static Lazy<Task<AzdEnvironment>> Corp { get; } = new(() => UpAsync(
        OfAzd, [.. TeamNetwork.Settings, ("BATON_TAGS", Tags), ("BATON_PURGE_PROTECTION", "true"), ("BATON_SECRET_EXPIRY_DAYS", "90")]));

    /// <summary>The variables.</summary>
    public IReadOnlyDictionary<string, string> Values { get; }

    /// <summary>What azd provisions: everything but the programs.</summary>
    public CompiledInfra Main { get; }

    /// <summary>Replaces <c>{{.Env.NAME}}</c>, <c>${NAME}</c> and its forms with a default or a message.</summary>
    /// <exception cref="KeyNotFoundException">A variable has neither a value nor a default.</exception>
    public static string Fill(string text, IReadOnlyDictionary<string, string> values) => Placeholder().Replace(text, p =>
        values.TryGetValue(p.Groups["name"].Value, out var value) ? value
        : p.Groups["default"].Success ? p.Groups["default"].Value
        : throw new KeyNotFoundException($"Nothing gives {p.Groups["name"].Value} a value."));

    /// <summary>The value itself, or for an expression that only Azure can evaluate, a value of its form.</summary>
    public static string Evaluate(string name, string value) =>
        !value.StartsWith('[') ? value
        : value.Contains(".ConnectionString", StringComparison.Ordinal) ? $"InstrumentationKey={Guid.Empty}"
        : name.EndsWith("URL", StringComparison.OrdinalIgnoreCase) || name.EndsWith("Uri", StringComparison.Ordinal)
            ? "https://azure.invalid/"
        : Guid.Empty.ToString();

    /// <summary>Runs <c>azd up</c> in a new environment.</summary>
    public static Task<AzdEnvironment> NewAsync(params (string Name, string Value)[] set) => UpAsync(OfAzd, set);

    /// <summary>Provisions the witness's own azd project, with one variable changed.</summary>
    public static Task<CompiledInfra> WitnessAsync(string name, string value) => DeployAsync("witness/main", [], new(StringComparer.Ordinal)
    {
        ["AZURE_ENV_NAME"] = "baton-witness",
        ["AZURE_LOCATION"] = "centralus",
        ["BATON_FIRST_LOCATION"] = "eastus",
        ["BATON_FIRST_PRINCIPAL_ID"] = FirstPrincipal,
        ["BATON_SECOND_LOCATION"] = "westus2",
        ["BATON_SECOND_PRINCIPAL_ID"] = SecondPrincipal,
        [name] = value,
    });

    /// <summary>Deploys a module of <c>infra/</c>, with its parameter file filled from these variables.</summary>
    public static async Task<CompiledInfra> DeployAsync(string module, string[] scope, Dictionary<string, string> values)
    {
        var given = JsonNode.Parse(Fill(await CompiledInfra.ReadAsync($"infra/{module}.parameters.json"), values))!["parameters"]!;
        return await CompiledInfra.CompileAsync(module, scope, (name, declared) =>
            (string?)given[name]?["value"] is { Length: > 0 } value ? value
            : (string?)declared["defaultValue"] ?? throw new KeyNotFoundException($"azd would prompt for {name}."));
    }

    /// <summary>Runs <c>azd up</c> once more in a copy of this environment.</summary>
    public Task<AzdEnvironment> UpAgainAsync(params (string Name, string Value)[] set) => UpAsync(Values, set);

    /// <summary>Deploys the second cluster of a pair for this one, in West US 2.</summary>
    public Task<AzdEnvironment> SecondAsync(params (string Name, string Value)[] set) => UpAsync(
        OfAzd,
        [
            ("AZURE_ENV_NAME", "baton-b"),
            ("AZURE_LOCATION", "westus2"),
            ("BATON_CLUSTER_ID", "b"),
            ("BATON_NETWORK", "1"),
            ("BATON_PEER_NETWORK_ID", Values["BATON_NETWORK_ID"]),
            ("BATON_TLS_CA", Values["BATON_TLS_CA"]),
            ("BATON_TLS_CA_KEY", Values["BATON_TLS_CA_KEY"]),
            .. set,
        ]);

    /// <summary>What azd deploys with the gateway's image.</summary>
    public Task<CompiledInfra> GatewayAsync() => _gateway.Value;

    /// <summary>The specs that azd applies to Kubernetes, by kind.</summary>
    public async Task<Dictionary<string, JsonNode>> ManifestsAsync() =>
        AzdProject.Documents(Fill(await CompiledInfra.ReadAsync("deploy/aks/node.tmpl.yaml"), Values))
            .Where(o => o["spec"] is not null).ToDictionary(o => (string)o["kind"]!, o => o["spec"]!, StringComparer.Ordinal);

    /// <summary>The value of a secret that the template puts into the vault.</summary>
    public string Secret(string name)
    {
        Assert.Contains(name, Main.Names("Microsoft.KeyVault/vaults/secrets"), StringComparer.Ordinal);
        return name switch
        {
            "kafka-certificate" => Values.GetValueOrDefault("BATON_KAFKA_CERTIFICATE", "issued-by-a-hook"),
            "node-certificate" => Encoding.ASCII.GetString(Convert.FromBase64String(Values["BATON_TLS_NODE_CERTIFICATE"])),
            _ => $"{name}-of-the-vault",
        };
    }

    private static async Task<AzdEnvironment> UpAsync(IReadOnlyDictionary<string, string> before, params (string Name, string Value)[] set)
    {
        var values = new Dictionary<string, string>(before, StringComparer.Ordinal);
        foreach (var (name, value) in set)
        {
            values[name] = value;
        }

        await RunHookAsync(values, "preprovision");
        var main = await DeployAsync("main", [], values);
        foreach (var (name, value) in main.Outputs)
        {
            values[name] = Evaluate(name, (string)value!);
        }

        await RunHookAsync(values, "postprovision");
        foreach (var name in AzdProject.Current.ImageVariables)
        {
            values[name] = "registry.invalid/image:1";
        }

        return new AzdEnvironment(values, main);
    }

    private static async Task RunHookAsync(Dictionary<string, string> values, string hook)
    {
        using var host = new HookHost();
        await TeamNetwork.AddToAsync(host);
        foreach (var (name, value) in values)
        {
            host.Variables.TryAdd(name, value);
        }

        // These outputs would make a new cluster look like one that exists.
        string[] outputs = ["BATON_GATEWAY_URL", "BATON_CONTROL_PLANE_URL", "BATON_KEY_VAULT_URL"];
        foreach (var name in outputs.Where(name => !values.ContainsKey(name)))
        {
            host.Variables.Remove(name);
        }

        // A network that exists stays peered. PeeringHookTests has the other cases.
        if (values.GetValueOrDefault("BATON_PEER_NETWORK_ID") is { } peer)
        {
            host.Script($"GET /arm{peer}", (200, "{}"));
            if (values.ContainsKey("BATON_NETWORK_ID"))
            {
                host.HasResources("vnet-baton-own");
                host.Script("GET /arm/vnet-baton-own", PeeringHookTests.Network("/own/peering", "Connected", peer));
            }
        }

        var before = new Dictionary<string, string>(host.Variables, StringComparer.Ordinal);
        await host.PassesAsync(service: null, hook);
        foreach (var (name, value) in host.Variables.Except(before))
        {
            values[name] = value;
        }
    }

    [GeneratedRegex(
        @"\{\{\.Env\.(?<name>[A-Z_]+)\}\}|\$\{(?<name>[A-Z_]+)(:\?[^}]*|(:-|=)(?<default>[^}]*))?\}", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Placeholder();
}
