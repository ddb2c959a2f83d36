using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Azure.Core;
using Baton.Deployment;
using Baton.Deployment.Certificates;
using Baton.Deployment.Clients;
using Baton.Deployment.Hooks;
using Baton.Deployment.Tools;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// Runs the hooks of <c>azure.yaml</c> in this process. Azure, the cluster and the tools are scripted, and a request leaves the process
/// only for a cluster that the test has started. In virtual time no retry waits.
/// </summary>
internal sealed partial class HookHost : IDisposable, ITools
{
    /// <summary>The subscription. Scripted paths of Resource Manager begin with /arm, and those of the vault with /vault.</summary>
    public const string Subscription = "/arm/subscriptions/00000000-0000-0000-0000-000000000000";

    /// <summary>The cluster's resource group, which does not exist at first.</summary>
    public const string Group = $"{Subscription}/resourceGroups/rg-baton-a";

    /// <summary>The host of the scripted gateway and control plane.</summary>
    public const string ClusterHost = "cluster.invalid";

    /// <summary>The scripted status of a request that fails with its body as the reason.</summary>
    public const int NoResponse = 0;

    private readonly ConcurrentDictionary<string, ConcurrentQueue<(int Status, string Body)>> _responses = new(StringComparer.Ordinal);
    private JsonObject? _configuration;

    public HookHost()
    {
        Variables["BATON_RESOURCE_MANAGER_URL"] = "https://arm.invalid/";
        Variables["BATON_KEY_VAULT_URL"] = "https://own.vault.invalid/";
        Variables["BATON_CONTROL_PLANE_URL"] = $"https://{ClusterHost}";
        Variables["BATON_GATEWAY_URL"] = $"https://{ClusterHost}";
        Variables["AZURE_SUBSCRIPTION_ID"] = Guid.Empty.ToString();
        Variables["AZURE_ENV_NAME"] = "baton-a";
        Script($"GET {Group}/resources", (404, """{"error": {"code": "ResourceGroupNotFound"}}"""));
        Script($"GET {Subscription}/providers/Microsoft.App", (200, """{"registrationState": "Registered"}"""));
        Tools["azd"] = Azd;
        Tools["kubectl"] = _ => new(0);
        Tools["kubelogin"] = _ => new(0);
    }

    /// <summary>The azd environment.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The secrets of the Key Vault.</summary>
    public ConcurrentDictionary<string, string> Vault { get; } = new(StringComparer.Ordinal);

    /// <summary>The body of each request that wrote a secret.</summary>
    public ConcurrentQueue<JsonNode> WrittenSecrets { get; } = new();

    /// <summary>Method and path of each scripted request so far.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>The installed tools. Each gets its arguments, separated by spaces.</summary>
    public Dictionary<string, Func<string, ToolResult>> Tools { get; } = new(StringComparer.Ordinal);

    /// <summary>The configuration file of the real <c>baton</c>. Without one, that is not installed.</summary>
    public string? BatonConfig { get; set; }

    /// <summary>For a <c>HOST:PORT</c> that a hook connects to, the port of the test's listener. Any other is refused.</summary>
    public Dictionary<string, int> Ports { get; } = new(StringComparer.Ordinal);

    /// <summary>The user's folder, which is deleted with this.</summary>
    public string Home { get; } = Directory.CreateTempSubdirectory("baton-hooks-").FullName;

    public ClientFiles Files => new(Path.Combine(Home, "my project", ".azure", "baton-a"));

    public TimeProvider Time { get; set; } = NewCertificate.NewClock();

    /// <summary>The project whose hooks run.</summary>
    public AzdProject Project { get; set; } = AzdProject.Current;

    /// <summary>If set, only the steps of the class with this name run.</summary>
    public string? Only { get; set; }

    /// <summary>A page of Resource Manager's list of cluster a's resources. The id of each is <c>/NAME</c>.</summary>
    public static JsonObject ResourceList(params string[] names) => new()
    {
        ["value"] = JsonSerializer.SerializeToNode(names.Select(name => new
        {
            id = $"/{name}",
            name,
            tags = new JsonObject { ["baton-cluster"] = "a" },
        })),
    };

    /// <summary>The responses to a method and path, in order. The last one is repeated.</summary>
    public void Script(string request, params (int Status, string Body)[] responses) => _responses[request] = new(responses);

    /// <summary>Gives the cluster's resource group these resources.</summary>
    public void HasResources(params string[] names) => Script($"GET {Group}/resources", (200, ResourceList(names).ToJsonString()));

    /// <summary>The environment and the vault after a default provisioning.</summary>
    public void HasProvisionedKafkaPort()
    {
        Variables["BATON_KAFKA"] = "true";
        Variables["BATON_TLS_SERVER_NAME"] = "node.baton.internal";
        Vault["kafka-certificate"] = "not yet deployed";
        UseCa(PrivateCa.Create(Time.GetUtcNow()));
    }

    /// <summary>Puts a CA where a provisioning does.</summary>
    public void UseCa((string Certificate, string Key) ca)
    {
        Variables["BATON_TLS_CA"] = ca.Certificate;
        Variables["BATON_TLS_TRUSTED"] = $"{ca.Certificate},";
        Vault["tls-ca-key"] = ca.Key;
    }

    /// <summary>Sets <c>infra.parameters</c> of the environment's configuration.</summary>
    public void Configure(JsonObject parameters) => _configuration = parameters;

    /// <summary>Runs a hook of a service or, without one, of the project. Only what it stores through azd reaches the variables.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string? service, string hook)
    {
        var entryPoint = EntryPoint().Match(File.ReadAllText(Project.EntryPoint(service, hook)));
        var steps = Hook.StepsOf(Enum.Parse<HookEvent>(entryPoint.Groups["event"].Value))
            .Where(step => Only is null || step.Method.DeclaringType!.Name == Only).ToList();
        Assert.NotEmpty(steps);
        using var output = new StringWriter { NewLine = "\n" };
        using var http = new HttpClient(new ScriptedHandler(this));

        // A token is its scope.
        var credential = DelegatedTokenCredential.Create((request, _) => new(request.Scopes.Single(), DateTimeOffset.MaxValue));
        var context = new HookContext
        {
            Dependencies = new DeploymentDependencies(this, credential, http, Time) { ConnectAsync = ConnectAsync },
            Settings = new(Variables),
            ProjectFolder = Project.Root,
            HomeFolder = Home,
            ClientFiles = Files,
            Output = output,
            Error = output,
        };
        return (await Hook.RunAsync(steps, context), output.ToString());
    }

    /// <summary>Runs a hook that must succeed, and returns its output.</summary>
    public async Task<string> PassesAsync(string? service, string hook)
    {
        var (exitCode, output) = await RunAsync(service, hook);
        Assert.True(exitCode == 0, output);
        return output;
    }

    /// <summary>Runs a hook that must fail, without retries, and returns its output.</summary>
    public async Task<string> FailsAsync(string? service, string hook)
    {
        Variables.TryAdd("BATON_HOOK_TIMEOUT", "0");
        var (exitCode, output) = await RunAsync(service, hook);
        Assert.True(exitCode != 0, output);
        return output;
    }

    public void Dispose() => Directory.Delete(Home, recursive: true);

    bool ITools.IsInstalled(string tool) => tool == "baton" ? BatonConfig is not null : Tools.ContainsKey(tool);

    async Task<ToolResult> ITools.RunAsync(ToolCommand command, CancellationToken cancellationToken)
    {
        if (command.Tool == "baton")
        {
            var run = await BatonProgram.CallAsync([new("BATON_CONFIG", BatonConfig)], [.. command.Arguments]);
            return new(run.ExitCode, run.Output, run.Error);
        }

        var result = Tools[command.Tool](string.Join(' ', command.Arguments));
        command.OnLine?.Invoke(result.Text);
        return result;
    }

    // As azd's parser, godotenv: in double quotes, a backslash escapes and $NAME is expanded, here to nothing.
    private static string Unquote(string value) => EscapeOrVariable().Replace(value[1..^1], "${escaped}");

    [GeneratedRegex(@"\\(?<escaped>.)|\$[A-Z0-9_]+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex EscapeOrVariable();

    [GeneratedRegex(@"Hook\.RunAsync\(HookEvent\.(?<event>\w+)\)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex EntryPoint();

    // As in cli/azd/cmd/env.go of Azure/azure-dev.
    private ToolResult Azd(string arguments)
    {
        const string Set = "env set --file ";
        var command = arguments.Split($" --environment {Variables["AZURE_ENV_NAME"]} --no-prompt")[0];
        if (command == "env config get infra.parameters --output json")
        {
            return _configuration is null ? new(1) : new(0, _configuration.ToJsonString());
        }

        Assert.StartsWith(Set, command, StringComparison.Ordinal);
        foreach (var assignment in File.ReadLines(command[Set.Length..]).Select(line => line.Split('=', 2)))
        {
            Variables[assignment[0]] = Unquote(assignment[1]);
        }

        return new(0);
    }

    private Task<Stream> ConnectAsync(DnsEndPoint address, CancellationToken cancellationToken) =>
        Ports.TryGetValue($"{address.Host}:{address.Port}", out var port)
            ? DeploymentDependencies.ConnectSocketAsync(new("127.0.0.1", port), cancellationToken)
            : throw new SocketException((int)SocketError.ConnectionRefused);

    private (int Status, string Body) Respond(HttpMethod method, string path, string body)
    {
        Requests.Enqueue($"{method} {path}");
        if (_responses.TryGetValue($"{method} {path}", out var next))
        {
            return next.Count > 1 && next.TryDequeue(out var first) ? first : next.Single();
        }

        if (path.Split('/') is not ["", "vault", "secrets", var name])
        {
            return (404, "nothing is scripted");
        }

        if (method == HttpMethod.Put)
        {
            var secret = JsonNode.Parse(body)!;
            Vault[name] = (string)secret["value"]!;
            WrittenSecrets.Enqueue(secret);
        }

        return Vault.TryGetValue(name, out var value) ? (200, new JsonObject { ["value"] = value }.ToJsonString()) : (404, "");
    }

    private sealed class ScriptedHandler(HookHost host) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var address = request.RequestUri!;
            if (address.IsLoopback)
            {
                return await base.SendAsync(request, cancellationToken);
            }

            var service = address.Host switch
            {
                "arm.invalid" => "arm",
                "own.vault.invalid" => "vault",
                ClusterHost => null,
                _ => throw new InvalidOperationException($"A hook called {address}."),
            };

            // Key Vault's client learns the scope from this challenge.
            if (service is not null && request.Headers.Authorization?.Parameter != $"https://{service}.invalid/.default")
            {
                var challenge = $"authorization=\"https://login.invalid/{Guid.Empty}\", resource=\"https://{service}.invalid\"";
                return new(HttpStatusCode.Unauthorized) { Headers = { WwwAuthenticate = { new("Bearer", challenge) } } };
            }

            var sent = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            var path = (service is null ? "" : $"/{service}") + address.AbsolutePath.TrimEnd('/');
            var (status, body) = host.Respond(request.Method, path, sent);
            return status == NoResponse
                ? throw new HttpRequestException(body)
                : new((HttpStatusCode)status) { Content = new StringContent(body) };
        }
    }
}
