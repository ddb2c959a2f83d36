using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Verification;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>The test's own access to a region's manifests and blobs.</summary>
internal sealed class StoredLogs(TestCluster cluster, Region region)
{
    public BatonStorage Account { get; } = BatonStorage.Open(
        new StorageOptions { ConnectionString = region.Storage.ConnectionString },
        setup: client => StorageService.Connect(client, cluster.Test, cluster.Accounts));

    private AzureWalStorage Calls => field ??= new AzureWalStorage(Account);

    public async Task<WalManifest> ManifestAsync(string channel) => (await Calls.ReadManifestAsync(channel, default))!.Manifest;

    public async Task<List<string>> BlobsAsync(string prefix, string suffix = "") =>
        [.. (await Calls.Segments.ListAsync(prefix, default)).Where(blob => blob.EndsWith(suffix, StringComparison.Ordinal))];

    public Task DeleteAsync(params IEnumerable<string> blobs) =>
        Task.WhenAll(blobs.Select(blob => Calls.Segments.DeleteAsync(blob, default)));

    /// <summary>What <c>baton wal verify</c> does. The command opens storage by itself, so it cannot reach the model.</summary>
    public async Task<WalVerification> VerifyAsync(string channel)
    {
        var verifier = new WalVerifier(Account, new WalOptions(), cluster.Test);
        var manifests = await verifier.ReadJournalsAsync([(await verifier.ReadManifestAsync(channel, default))!], default);
        return await verifier.VerifyAsync(manifests[0], progress: null, default);
    }
}
