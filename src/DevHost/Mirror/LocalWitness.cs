using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Baton.Core.Promotion.Witness;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Mirror;

/// <summary>
/// The third region of a local pair: a storage service of its own, with a container for the witness blob.
/// <para>
/// <c>baton local witness</c> serves it on port 7400 from <c>.baton/witness</c>, with a URL that is valid for a year.
/// </para>
/// </summary>
public sealed class LocalWitness : IAsyncDisposable
{
    private const string Name = "witness";
    private const BlobSasPermissions Permissions = BlobSasPermissions.Read | BlobSasPermissions.Create | BlobSasPermissions.Write;
    private static readonly TimeSpan TokenLifetime = TimeSpan.FromDays(365);
    private readonly LocalMachine _storage;

    private LocalWitness(LocalMachine storage, BlobClient blob, int port)
    {
        _storage = storage;
        Blob = blob;
        Network = new TcpRelay(blob.Uri, port);
        Uri = new Uri(Network.Address, blob.Uri.AbsolutePath);
        Token = blob.GenerateSasUri(Permissions, DateTimeOffset.UtcNow + TokenLifetime).Query.TrimStart('?');
    }

    /// <summary>The blob's address for the clusters, without a query. The blob does not exist until a pair sets its witness.</summary>
    public Uri Uri { get; }

    /// <summary>A shared access signature that may read, create and write the blob.</summary>
    public string Token { get; }

    /// <summary>Carries the requests to <see cref="Uri"/>. Drop or cut it to make the witness unreachable.</summary>
    public TcpRelay Network { get; }

    /// <summary>The blob with the account's key. It does not go through <see cref="Network"/>.</summary>
    public BlobClient Blob { get; }

    /// <summary>The storage service.</summary>
    public ChildProcess Process => _storage.Azurite.Process;

    /// <summary>Starts a witness in memory, on a free port.</summary>
    /// <param name="folder">A folder that no cluster uses.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static Task<LocalWitness> StartAsync(string folder, CancellationToken cancellationToken) =>
        StartAsync(folder, keepData: false, port: 0, profile: null, cancellationToken);

    /// <summary>Starts a witness. With the same folder and port, the address and the tokens of earlier starts stay valid.</summary>
    /// <exception cref="DataFolderInUseException">Another process has the folder.</exception>
    public static async Task<LocalWitness> StartAsync(
        string folder, bool keepData, int port, StorageProfile? profile, CancellationToken cancellationToken)
    {
        var storage = await LocalMachine.StartAsync(folder, [Name], keepData, profile, cancellationToken);
        try
        {
            var container = new BlobContainerClient(storage.StorageConnectionString(Name), Name);
            await container.CreateIfNotExistsAsync(cancellationToken: cancellationToken);
            return new LocalWitness(storage, container.GetBlobClient("pair"), port);
        }
        catch
        {
            await storage.DisposeAsync();
            throw;
        }
    }

    /// <summary>This witness in a replicate configuration.</summary>
    /// <param name="delayMs">Null for the default.</param>
    public WitnessConfiguration Configuration(long? delayMs = null) => new(Uri.AbsoluteUri) { Token = Token, DelayMs = delayMs };

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        await _storage.DisposeAsync();
    }
}
