using System.Security.Cryptography;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.Functions.Tests.Deployment.Kubernetes;

/// <summary>Kubernetes' own control plane on loopback. It has no kubelet: pods are admitted and placed, and never run.</summary>
internal sealed class LocalKubernetes : IAsyncDisposable
{
    /// <summary>These programs do not watch their standard input, so a shell ends them when the test's process is gone.</summary>
    private const string UntilStdinCloses = """ "$@" & read -r _; kill -KILL $!; wait """;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-kubernetes-").FullName;
    private readonly List<ChildProcess> _servers = [];

    private string KubeConfig => $"--kubeconfig={_folder}/kubeconfig";

    public async Task StartAsync()
    {
        var (etcd, etcdPeer) = ($"http://127.0.0.1:{HeldPort.Bind()}", $"http://127.0.0.1:{HeldPort.Bind()}");
        var port = HeldPort.Bind();
        await WriteCredentialsAsync(port);
        Start(
            "etcd", "--data-dir=etcd", $"--listen-client-urls={etcd}", $"--advertise-client-urls={etcd}",
            $"--listen-peer-urls={etcdPeer}", $"--initial-advertise-peer-urls={etcdPeer}", $"--initial-cluster=default={etcdPeer}");

        // Only a kubelet would remove the taint that a new machine gets from the plugin TaintNodesByCondition.
        Start(
            "kube-apiserver", $"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            $"--secure-port={port}", "--endpoint-reconciler-type=none", "--cert-dir=.", "--token-auth-file=tokens.csv",
            "--authorization-mode=RBAC", "--service-account-issuer=baton", "--service-account-key-file=accounts.pem",
            "--service-account-signing-key-file=accounts.pem", "--service-cluster-ip-range=172.16.0.0/16",
            "--disable-admission-plugins=TaintNodesByCondition");
        await UntilAsync("the API server is ready", async () =>
        {
            var (succeeded, output) = await TryAsync(["get", "--raw=/readyz"]);
            return succeeded ? null : output;
        });

        Start("kube-scheduler", KubeConfig, "--secure-port=0", "--leader-elect=false");
        Start("kube-controller-manager", KubeConfig, "--secure-port=0", "--leader-elect=false", "--controllers=statefulset");
    }

    /// <summary>Runs kubectl, which must succeed, and returns its output.</summary>
    public async Task<string> KubectlAsync(params string[] arguments)
    {
        var (succeeded, output) = await TryAsync(arguments);
        Assert.True(succeeded, $"kubectl {string.Join(' ', arguments)}: {output}");
        return output;
    }

    /// <summary>Applies YAML documents. An unknown or repeated field fails, and so does a warning, as of a deprecated API.</summary>
    public async Task ApplyAsync(string space, string yaml)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "applied.yaml"), yaml);
        await KubectlAsync("apply", $"--namespace={space}", "--validate=strict", "--warnings-as-errors", "--filename=applied.yaml");
    }

    /// <summary>Polls until nothing is missing. A timeout reports what was, and the servers' last lines.</summary>
    public async Task UntilAsync(string what, Func<Task<string?>> missing)
    {
        try
        {
            await ClusterClient.UntilAsync(what, missing, Timeout, CancellationToken.None);
        }
        catch (TimeoutException e)
        {
            var logs = _servers.SelectMany(server => server.LastLines().Split('\n').TakeLast(5).Prepend($"{server.Name}:"));
            throw new TimeoutException(string.Join('\n', logs.Prepend(e.Message)), e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private async Task WriteCredentialsAsync(int port)
    {
        var token = RandomNumberGenerator.GetHexString(32);
        using var key = RSA.Create(2_048);
        await File.WriteAllTextAsync(Path.Combine(_folder, "accounts.pem"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(_folder, "tokens.csv"), $"{token},admin,admin,system:masters");
        await File.WriteAllTextAsync(Path.Combine(_folder, "kubeconfig"), $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: local, cluster: { server: "https://127.0.0.1:{{port}}", certificate-authority: apiserver.crt } }]
            users: [{ name: admin, user: { token: "{{token}}" } }]
            contexts: [{ name: local, context: { cluster: local, user: admin } }]
            current-context: local
            """);
    }

    private void Start(string program, params string[] arguments)
    {
        string[] command = ["-c", UntilStdinCloses, "sh", Tools.Kubernetes(program)!, .. arguments];
        _servers.Add(ChildProcess.Start(new ChildProcessStart(program, "sh", command, _folder)));
    }

    private async Task<(bool Succeeded, string Output)> TryAsync(string[] arguments)
    {
        string[] local = [KubeConfig, "--cache-dir=cache", "--request-timeout=30s"];
        await using var kubectl = ChildProcess.Start(
            new ChildProcessStart("kubectl", Tools.Kubernetes("kubectl")!, [.. local, .. arguments], _folder));
        await kubectl.WaitForExitAsync(CancellationToken.None);
        return (kubectl.ExitCode == 0, kubectl.LastLines());
    }
}
