using System.Text;
using Baton.Deployment.Tools;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// Starts the hooks as <c>pkg/tools/language/dotnet_executor.go</c> of Azure/azure-dev does, in a copy of the sources that has never been
/// built. The environments name no address, so each hook ends before its first request.
/// </summary>
[RealTime("child processes")]
public sealed class EntryPointTests : IDisposable
{
    private readonly string _checkout = Directory.CreateTempSubdirectory("baton checkout ").FullName;

    public EntryPointTests()
    {
        string[] folders = ["deploy", "infra", "src/Deployment"];
        var files = folders.SelectMany(folder => Directory.GetFiles(InRepository(folder), "*", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(InRepository("src")))
            .Concat(Directory.GetFiles(InRepository("")))
            .Select(file => Path.GetRelativePath(CompiledInfra.Repository, file))
            .Where(file => !file.Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj" or ".azure" or ".env" or ".git"));
        foreach (var file in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_checkout, file))!);
            File.Copy(InRepository(file), Path.Combine(_checkout, file));
        }
    }

    public void Dispose() => Directory.Delete(_checkout, recursive: true);

    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public async Task A_hook_starts_in_a_new_checkout_and_stores_values_through_azd()
    {
        var azd = Path.Combine(_checkout, "azd");
        await File.WriteAllTextAsync(azd, "#!/bin/sh\n{ echo \"$1 $2 $3 $5 $6\"; cat \"$4\"; } >stored\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(azd, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var kept = Convert.ToBase64String(Encoding.UTF8.GetBytes("BATON_CLUSTER_ID=\"b\"\n"));
        var result = await RunAsync(AzdProject.Current.EntryPoint(service: null, "postdown"), ("BATON_KEPT_VALUES", kept));

        Assert.Equal(new ToolResult(0), result);
        Assert.Equal(
            ["env set --file --environment baton-a", "BATON_CLUSTER_ID=\"b\"", "BATON_KEPT_VALUES=\"\""],
            await File.ReadAllLinesAsync(Path.Combine(_checkout, "stored")));
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData("")]
    [InlineData("infra/witness")]
    [InlineData("infra/pair-name")]
    public async Task Every_hook_starts_and_reports_a_failure_in_a_sentence(string folder)
    {
        var project = AzdProject.In(folder);
        foreach (var (service, name) in project.Hooks.Where(hook => hook.Name != "postdown"))
        {
            // Without a name, azd is not called. With KUBECONFIG and no cluster, kubectl is not.
            var result = await RunAsync(
                project.EntryPoint(service, name), ("AZURE_ENV_NAME", ""), ("BATON_TAGS", "\""), ("KUBECONFIG", "none"));

            Assert.Equal(1, result.ExitCode);
            Assert.Matches(@"\A((AZURE|BATON)_\w+ is |KUBECONFIG is |The deployment needs ).*\z", result.Text);
        }
    }

    private static string InRepository(string path) => Path.Combine(CompiledInfra.Repository, path);

    private Task<ToolResult> RunAsync(string entryPoint, params (string Name, string Value)[] values)
    {
        // Nothing of the developer's own azd environment.
        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("BATON_", StringComparison.Ordinal) || name.StartsWith("AZURE_", StringComparison.Ordinal))
            .ToDictionary(name => name, string? (_) => null, StringComparer.Ordinal);
        variables["PATH"] = $"{_checkout}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}";
        variables["DOTNET_NOLOGO"] = "1";
        variables["DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE"] = "1";
        variables["AZURE_ENV_NAME"] = "baton-a";
        foreach (var (name, value) in values)
        {
            variables[name] = value;
        }

        var file = Path.Combine(_checkout, Path.GetRelativePath(CompiledInfra.Repository, entryPoint));
        var command = new ToolCommand("dotnet", "run", file)
        {
            Folder = Path.GetDirectoryName(file),
            Variables = variables,
            Timeout = TimeSpan.FromMinutes(5),
        };
        return new InstalledTools().RunAsync(command, CancellationToken.None);
    }
}
