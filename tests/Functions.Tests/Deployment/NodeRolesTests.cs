using Azure;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Functions.Tests.Deployment;

/// <summary>A node prepares its storage before it joins, although its roles do not let it create containers and tables.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class NodeRolesTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_accepts_the_containers_and_tables_that_the_template_created()
    {
        var account = storage.NewAccount();
        await NodeRoles.ProvisionAsync(account);
        var roles = await NodeRoles.DeployedAsync();

        await PrepareAsync(roles, account);

        Assert.Empty(roles.Rejected);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_does_not_join_before_its_roles_apply()
    {
        var account = storage.NewAccount();
        await NodeRoles.ProvisionAsync(account);
        var blobsOnly = new NodeRoles([("Storage Blob Data Contributor", "wal"), ("Storage Blob Data Contributor", "snapshots")]);

        Assert.Equal(403, (await Assert.ThrowsAsync<RequestFailedException>(() => PrepareAsync(new NodeRoles([]), account))).Status);
        Assert.Equal(403, (await Assert.ThrowsAsync<RequestFailedException>(() => PrepareAsync(blobsOnly, account))).Status);
    }

    private static Task PrepareAsync(NodeRoles roles, string account) =>
        new WalStore(roles.Open(account), new WalOptions { LowLatency = true }, TestMachine.Time, NullLoggerFactory.Instance)
            .PrepareAsync(CancellationToken.None);
}
