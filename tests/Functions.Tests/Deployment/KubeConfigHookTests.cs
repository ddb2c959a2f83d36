using Baton.Deployment.Rollout;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="KubeConfig"/>. A configuration here is a list of contexts, and the first is the current one.</summary>
public sealed class KubeConfigHookTests : IDisposable
{
    private readonly HookHost _host = new();

    private string Folder => Path.Combine(_host.Home, ".kube");

    private string Config => Path.Combine(Folder, "config");

    public KubeConfigHookTests()
    {
        _host.Variables["AZURE_AKS_CLUSTER_NAME"] = "aks-baton-b";
        Directory.CreateDirectory(Folder);
        _host.Tools["kubectl"] = arguments => !File.Exists(Config) ? new(1)
            : new(0, arguments == "config current-context" ? File.ReadLines(Config).First() : File.ReadAllText(Config));
    }

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task With_KUBECONFIG_only_this_clusters_context_is_deployed_to()
    {
        _host.Variables["KUBECONFIG"] = Config;
        Assert.Contains("its current context is not set.", await _host.FailsAsync("node", "predeploy"), StringComparison.Ordinal);

        await File.WriteAllLinesAsync(Config, ["aks-baton-a", "aks-baton-b"]);
        Assert.Contains("its current context is aks-baton-a.", await _host.FailsAsync("node", "predeploy"), StringComparison.Ordinal);
        Assert.Contains("use-context aks-baton-b", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);

        await File.WriteAllLinesAsync(Config, ["aks-baton-b", "aks-baton-a"]);
        Assert.Equal("", await _host.PassesAsync("node", "predeploy"));
    }

    [Fact]
    public async Task With_KUBECONFIG_a_first_provisioning_does_not_start()
    {
        _host.Variables["KUBECONFIG"] = Config;
        _host.Variables.Remove("AZURE_AKS_CLUSTER_NAME");

        Assert.Contains("Unset KUBECONFIG.", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_kubelogin_provisioning_does_not_start()
    {
        _host.Tools.Remove("kubelogin");

        Assert.Contains("needs kubelogin.", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_KUBECONFIG_each_configuration_with_other_contexts_is_saved_once()
    {
        foreach (var contexts in new[] { "work", "work", "aks-baton-a", "aks-baton-b\nhome" })
        {
            await File.WriteAllTextAsync(Config, contexts);
            await _host.PassesAsync("node", "predeploy");
        }

        var backups = Directory.GetFiles(Folder, "config.before-azd-*");
        Assert.Equal(["aks-baton-b\nhome", "work"], backups.Select(File.ReadAllText).Order(StringComparer.Ordinal));
    }
}
