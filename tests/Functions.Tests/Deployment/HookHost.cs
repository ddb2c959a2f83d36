using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// Runs the hooks of <c>azure.yaml</c> as azd does. Every address that they get is that of one scripted server on this machine, and
/// <c>azd</c>, <c>kubectl</c> and <c>kubelogin</c> are scripts.
/// </summary>
internal sealed partial class HookHost : IAsyncDisposable
{
    /// <summary>The path of the subscription on the scripted server.</summary>
    public const string Subscription = "/arm/subscriptions/00000000-0000-0000-0000-000000000000";

    /// <summary>That of the cluster's resource group, which does not exist at first.</summary>
    public const string Group = $"{Subscription}/resourceGroups/rg-baton-a";

    private readonly string _tools = Directory.CreateTempSubdirectory("baton-hooks-").FullName;
    private readonly ConcurrentDictionary<string, ConcurrentQueue<(int Status, string Body)>> _responses = new(StringComparer.Ordinal);
    private readonly WebApplication _server;

    private HookHost()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Urls.Add("http://127.0.0.1:0");
        _server.Run(RespondAsync);
    }

    /// <summary>The azd environment.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The secrets of the Key Vault.</summary>
    public ConcurrentDictionary<string, string> Vault { get; } = new(StringComparer.Ordinal);

    /// <summary>The body of each request that wrote a secret.</summary>
    public ConcurrentQueue<JsonNode> WrittenSecrets { get; } = new();

    /// <summary>Method and path of each request so far.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>The project whose hooks run.</summary>
    public AzdProject Project { get; set; } = AzdProject.Current;

    /// <summary>If set, only this script of a hook runs.</summary>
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

    public static async Task<HookHost> StartAsync()
    {
        var host = new HookHost();
        await host._server.StartAsync();
        var url = host._server.Urls.Single();
        host.Variables["HOME"] = host._tools;
        host.Variables["BATON_RESOURCE_MANAGER_URL"] = $"{url}/arm/";
        host.Variables["BATON_KEY_VAULT_URL"] = $"{url}/vault/";
        host.Variables["BATON_KEY_VAULT_SCOPE"] = "vault";
        host.Variables["BATON_CONTROL_PLANE_URL"] = url;
        host.Variables["BATON_GATEWAY_URL"] = url;

        host.Variables["AZURE_SUBSCRIPTION_ID"] = Guid.Empty.ToString();
        host.Variables["AZURE_ENV_NAME"] = "baton-a";
        host.Script($"GET {Group}/resources", (404, """{"error": {"code": "ResourceGroupNotFound"}}"""));
        host.Script($"GET {Subscription}/providers/Microsoft.App", (200, """{"registrationState": "Registered"}"""));

        // As in cli/azd/cmd/env.go and auth_token.go of Azure/azure-dev. A token is its scope.
        await host.ToolAsync("azd", """
            case "$*" in
              "env set --file "*) cat "$4" >>"$0.env" ;;
              "env config get infra.parameters --output json") cat "$0.config" ;;
              "auth token --output json"*) printf '{"token": "%s"}' "${6:-arm}" ;;
              *) exit 1 ;;
            esac
            """);
        await host.ToolAsync("kubectl", "exit 0");
        await host.ToolAsync("kubelogin", "exit 0");
        return host;
    }

    /// <summary>Puts a script on the hooks' <c>PATH</c>.</summary>
    public async Task ToolAsync(string name, string script)
    {
        var file = Path.Combine(_tools, name);
        await File.WriteAllTextAsync(file, $"#!/bin/sh\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>The responses to a method and path, in order. The last one is repeated.</summary>
    public void Script(string request, params (int Status, string Body)[] responses) => _responses[request] = new(responses);

    /// <summary>Gives the cluster's resource group these resources.</summary>
    public void HasResources(params string[] names) => Script($"GET {Group}/resources", (200, ResourceList(names).ToJsonString()));

    /// <summary>Sets <c>infra.parameters</c> of the environment's configuration.</summary>
    public Task ConfigureAsync(JsonObject parameters) =>
        File.WriteAllTextAsync(Path.Combine(_tools, "azd.config"), parameters.ToJsonString());

    /// <summary>Runs a hook of a service or, without one, of the project. Each entry sees what the one before has set.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string? service, string hook)
    {
        var (commands, folder) = Project.Hook(service, hook);
        var all = new StringBuilder();
        foreach (var command in commands.Where(c => Only is null || c.Contains(Only, StringComparison.Ordinal)))
        {
            var (exitCode, output) = await RunCommandAsync(command, folder);
            all.Append(output);
            if (exitCode != 0)
            {
                return (exitCode, all.ToString());
            }
        }

        return (0, all.ToString());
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
        Variables["BATON_HOOK_TIMEOUT"] = "0";
        var (exitCode, output) = await RunAsync(service, hook);
        Assert.True(exitCode != 0, output);
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_tools, recursive: true);
    }

    // As azd's parser, godotenv: in double quotes, a backslash escapes and $NAME is expanded, here to nothing.
    private static string Unquote(string value) => EscapeOrVariable().Replace(value[1..^1], "${escaped}");

    [GeneratedRegex(@"\\(?<escaped>.)|\$[A-Z0-9_]+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex EscapeOrVariable();

    private async Task<(int ExitCode, string Output)> RunCommandAsync(string command, string folder)
    {
        var start = new ProcessStartInfo("sh", ["-c", $"exec 2>&1; {command}"])
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };

        // Nothing of the developer's own azd environment or proxy.
        start.Environment.Clear();
        start.Environment["PATH"] = $"{_tools}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}";
        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        // Without this, a hook would call Azure.
        Assert.StartsWith(_server.Urls.Single(), Variables["BATON_RESOURCE_MANAGER_URL"], StringComparison.Ordinal);
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (Path.Combine(_tools, "azd.env") is var set && File.Exists(set))
        {
            foreach (var variable in (await File.ReadAllLinesAsync(set)).Where(line => line.Length > 0).Select(line => line.Split('=', 2)))
            {
                Variables[variable[0]] = Unquote(variable[1]);
            }

            File.Delete(set);
        }

        return (process.ExitCode, output);
    }

    private async Task RespondAsync(HttpContext context)
    {
        var (request, path) = ($"{context.Request.Method} {context.Request.Path}", context.Request.Path.Value!.Split('/'));
        Requests.Enqueue(request);
        var (status, body) = (404, "nothing is scripted");
        if (path[1] is "arm" or "vault" && context.Request.Headers.Authorization != $"Bearer {path[1]}")
        {
            (status, body) = (401, "the token has another scope");
        }
        else if (_responses.TryGetValue(request, out var next))
        {
            (status, body) = next.Count > 1 && next.TryDequeue(out var first) ? first : next.Single();
        }
        else if (path is ["", "vault", "secrets", var name])
        {
            if (HttpMethods.IsPut(context.Request.Method))
            {
                var secret = await JsonNode.ParseAsync(context.Request.Body, cancellationToken: context.RequestAborted);
                Vault[name] = (string)secret!["value"]!;
                WrittenSecrets.Enqueue(secret);
            }

            (status, body) = Vault.TryGetValue(name, out var text) ? (200, new JsonObject { ["value"] = text }.ToJsonString()) : (404, "");
        }

        context.Response.StatusCode = status;
        await context.Response.WriteAsync(body, context.RequestAborted);
    }
}
