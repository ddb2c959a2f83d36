namespace Baton.Functions.Tests.Deployment;

/// <summary><c>deploy/hooks/kube-config.sh</c>. A configuration here is a list of contexts, and the first is the current one.</summary>
[RealTime("child processes")]
public sealed class KubeConfigHookTests : IAsyncLifetime
{
    private HookHost _host = null!;

    private string Folder => Path.Combine(_host.Variables["HOME"], ".kube");

    private string Config => Path.Combine(Folder, "config");

    public async Task InitializeAsync()
    {
        _host = await HookHost.StartAsync();
        _host.Variables["AZURE_AKS_CLUSTER_NAME"] = "aks-baton-b";
        Directory.CreateDirectory(Folder);
        await _host.ToolAsync("kubectl", """if [ $2 = current-context ]; then head -1 "$KUBECONFIG"; else cat ~/.kube/config; fi""");
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact, Needs(Tool.Shell)]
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

    [Fact, Needs(Tool.Shell)]
    public async Task With_KUBECONFIG_a_first_provisioning_does_not_start()
    {
        _host.Variables["KUBECONFIG"] = Config;
        _host.Variables.Remove("AZURE_AKS_CLUSTER_NAME");

        Assert.Contains("Unset KUBECONFIG.", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact, Needs(Tool.Shell)]
    public async Task Without_kubelogin_provisioning_does_not_start()
    {
        // bash reads this file first. It hides the tool even on a machine that has it.
        await _host.ToolAsync("profile", """command() { [ "$2" != kubelogin ] && builtin command "$@"; }""");
        _host.Variables["BASH_ENV"] = Path.Combine(_host.Variables["HOME"], "profile");

        Assert.Contains("needs kubelogin.", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);
    }

    [Fact, Needs(Tool.Shell)]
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
