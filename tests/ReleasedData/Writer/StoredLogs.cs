using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;

namespace Baton.ReleasedData;

/// <summary>Reads a cluster's storage account, to check that the data has the formats that it is meant to have.</summary>
internal sealed class StoredLogs(LocalCluster cluster)
{
    private readonly BatonStorage _storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });

    /// <summary>A channel's manifest.</summary>
    public async Task<WalManifest> ManifestAsync(string channel) =>
        (await new WalVerifier(_storage, new WalOptions(), TimeProvider.System).ReadManifestAsync(channel, default))!;
}
