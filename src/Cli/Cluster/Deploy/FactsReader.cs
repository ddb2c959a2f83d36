using Baton.Deployment;
using Baton.Deployment.Clients;
using Baton.Deployment.Requests;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Reads the <see cref="PairFacts"/>. It changes nothing, in Azure or on this machine.</summary>
internal sealed class FactsReader(PairFile file, Environments environments, Subscription subscription, DeploymentDependencies dependencies)
{
    private readonly AzureReader _azure = new(subscription);

    /// <summary>A secret of a provisioned cluster; empty if its vault lacks it.</summary>
    /// <exception cref="DeploymentException">The vault cannot be read.</exception>
    public async Task<string> ReadSecretAsync(ClusterFacts cluster, string name, CancellationToken ct)
    {
        var (reply, value) = await new Vault(dependencies, cluster.Provisioned!.Output("BATON_KEY_VAULT_URL")).GetAsync(name, ct);
        return reply.Succeeded || reply.Status == 404 ? value : throw new DeploymentException(
            $"{cluster.Environment} exists, but its Key Vault cannot be read: {reply}\nYou need the role Key Vault Secrets User there, "
            + "and for a private cluster a machine in its network. If its region is down, follow docs/operate/runbook.md.");
    }

    public async Task<PairFacts> ReadAsync(CancellationToken ct) => new(
        await ReadClusterAsync(file.First, ct),
        await ReadClusterAsync(file.Second, ct),
        file.Witness is { } witness ? await _azure.ReadWitnessAsync(witness, ct) : null,
        file.PairName is { } name ? await _azure.ReadNameAsync(name, ct) : null);

    private async Task<ClusterFacts> ReadClusterAsync(ClusterEntry entry, CancellationToken ct)
    {
        var local = await environments.ReadAsync(entry.Environment, ct);
        var cluster = await _azure.ReadClusterAsync(new(entry) { Local = local }, ct);
        if (cluster.Provisioned is not { } outputs)
        {
            return cluster;
        }

        cluster = cluster with
        {
            Certificates = CertificateFacts.Of(
                cluster,
                await ReadSecretAsync(cluster, "node-certificate", ct),
                await ReadSecretAsync(cluster, "kafka-certificate", ct),
                dependencies.Time.GetUtcNow()),
        };

        // A hook stores this secret before the first node starts, so a cluster without it has no data.
        var secrets = await ReadSecretAsync(cluster, "operator", ct);
        var files = new ClientFiles(environments.Azd(entry.Environment).EnvironmentFolder);
        return secrets.Length == 0
            ? cluster
            : await RunningReader.ReadAsync(cluster with { Access = new(entry.Environment, outputs, secrets, files) }, ct);
    }
}
