using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Core.Monitoring.Status;
using Baton.Storage.Retries;
using Baton.Storage.Tables;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.Calls;

/// <summary>The log's storage calls on Azure Storage: append blobs in one container, manifests in one table.</summary>
internal sealed partial class AzureWalStorage : IWalStorage
{
    internal const string SegmentsContainer = "wal";
    private const string SnapshotsContainer = "snapshots";
    private const string TableName = "WalManifests";
    internal const string ManifestRow = "manifest";

    // A row's properties have a prefix. Its plain encoding is a text that a program without that prefix rejects.
    private const string PagedPrefix = "Paged";
    private const string PagedEncoding = "paged log (upgrade this program)";
    private const string TablePrefix = "Table";
    private const string TableEncoding = "journals in a table (upgrade this program)";

    // Only read, as are rows without a prefix.
    private const string CompactedPrefix = "Compacted";
    private const string CompactedEncoding = "compacted log (upgrade this program)";
    private const string JournalledPrefix = "Journalled";
    private const string JournalledEncoding = "journalled log (upgrade this program)";

    internal const string DirectoryPartition = "__journals";
    internal const string DirectoryRow = "directory";

    /// <summary>More manifests than these are read by a range query, which may pass over many others.</summary>
    private const int MaxPointReads = 16;

    private const int RowsPerPage = 1_000;

    private static readonly TimeSpan QueryTimePerRow = TimeSpan.FromMilliseconds(1);

    private readonly Hedge _hedge;
    private readonly TableClient _journals;
    private readonly TableClient _manifests;
    private readonly AzureAppendBlobs _segments;
    private readonly AzureAppendBlobs _snapshots;

    /// <param name="storage">The account.</param>
    /// <param name="time">For a process that creates blobs: by this clock it checks its containers again after being idle.</param>
    public AzureWalStorage(BatonStorage storage, TimeProvider? time = null)
    {
        _hedge = storage.Hedges.Rows;
        _manifests = storage.Tables.GetTableClient(TableName);
        _journals = storage.Tables.GetTableClient(AzureTableSegments.TableName);
        TableSegments = new AzureTableSegments(storage);
        Checkpoints = new AzureCheckpointRows(_manifests, DirectoryPartition, storage.Hedges.Rows);

        // With the journal in a table, a young log has no blob.
        static bool HasSegments(WalManifest manifest) => manifest.Segments.Count > 0 || manifest.Compacted is not null;
        _segments = new AzureAppendBlobs(storage, SegmentsContainer, client => new(client, ReadAllManifests, HasSegments), time);
        _snapshots = new AzureAppendBlobs(
            storage, SnapshotsContainer, client => new(client, ReadAllManifests, manifest => manifest.Snapshots.Count > 0), time);
    }

    public ICheckpointRows Checkpoints { get; }

    public IAppendBlobs Segments => _segments;

    public IAppendBlobs TableSegments { get; }

    public IAppendBlobs Snapshots => _snapshots;

    /// <summary>Creates the table unless it is there, and the containers of a cluster that has no log yet.</summary>
    /// <remarks>Azure cannot undelete a table, so a new one is in nobody's way. A repair rebuilds its rows.</remarks>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        await PrepareAsync(_manifests, cancellationToken).ConfigureAwait(false);
        await _segments.PrepareAsync(cancellationToken).ConfigureAwait(false);
        await _snapshots.PrepareAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Null unless a container is deleted or replaced.</summary>
    /// <exception cref="RequestFailedException">A call failed.</exception>
    public async Task<ServiceProblem?> FindContainerProblemAsync(CancellationToken ct) =>
        (await Task.WhenAll(_segments.FindProblemAsync(ct), _snapshots.FindProblemAsync(ct)).ConfigureAwait(false))
        .FirstOrDefault(problem => problem is not null);

    /// <summary>Creates the table of <see cref="TableSegments"/> unless it is there.</summary>
    public Task PrepareTableSegmentsAsync(CancellationToken cancellationToken) => PrepareAsync(_journals, cancellationToken);

    private static async Task PrepareAsync(TableClient table, CancellationToken cancellationToken)
    {
        try
        {
            await table.CreateIfNotExistsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RequestFailedException failure) when (failure.Status == 403)
        {
            // The identity's role may cover only this table. The read fails if the table is missing, or there is no role at all.
            await table.GetEntityIfExistsAsync<TableEntity>("any", ManifestRow, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
    }

    public Task<VersionedManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken) => CallAsync(
        "read manifest",
        async () => await ReadRowAsync(channel, ManifestRow, cancellationToken).ConfigureAwait(false) is { } row
            ? new VersionedManifest(Decode(row), row.ETag)
            : null,
        cancellationToken);

    public Task<IReadOnlyList<string>> ListChannelsAsync(CancellationToken cancellationToken) => CallAsync<IReadOnlyList<string>>(
        "list channels",
        async () =>
        {
            var channels = new List<string>();
            try
            {
                await foreach (var entity in _manifests.QueryAsync<TableEntity>($"RowKey eq '{ManifestRow}' and Owner ne ''",
                    select: ["PartitionKey"], cancellationToken: cancellationToken).ConfigureAwait(false))
                {
                    channels.Add(entity.PartitionKey);
                }
            }
            catch (RequestFailedException failure) when (failure.Status == 404)
            {
                // Nobody has prepared this account, so no channel has a log in it.
            }

            channels.Sort(StringComparer.Ordinal);
            return channels;
        },
        cancellationToken);

    public Task<ETag?> WriteManifestAsync(WalManifest manifest, ETag? expected, CancellationToken cancellationToken)
    {
        // Term and owner also stand for themselves, for whoever looks at the table.
        var entity = new TableEntity(manifest.Channel, ManifestRow) { ["Term"] = manifest.Term, ["Owner"] = manifest.Owner };
        WriteValue(entity, manifest, PagedPrefix, PagedEncoding);
        return WriteAsync("write manifest", entity, expected, cancellationToken);
    }

    public Task<IReadOnlyList<WalManifest>> ReadManifestsAsync(IReadOnlyList<string> channels, CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyList<WalManifest>>(
            "read manifests",
            async () =>
                [.. (await ReadRowsAsync(channels, cancellationToken).ConfigureAwait(false)).Select(TryDecode).OfType<WalManifest>()],
            cancellationToken);

    public Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken) => CallAsync(
        "read journal directory",
        async () => await ReadRowAsync(DirectoryPartition, DirectoryRow, cancellationToken).ConfigureAwait(false) is { } row
            ? new VersionedDirectory(DecodeDirectory(row), row.ETag)
            : null,
        cancellationToken);

    public Task<ETag?> ReadDirectoryVersionAsync(CancellationToken cancellationToken) => CallAsync(
        "read journal directory",
        async () => (await ReadRowAsync(DirectoryPartition, DirectoryRow, cancellationToken, ["Timestamp"]).ConfigureAwait(false))?.ETag,
        cancellationToken);

    public Task<ETag?> WriteDirectoryAsync(JournalDirectory directory, ETag? expected, CancellationToken cancellationToken)
    {
        var entity = new TableEntity(DirectoryPartition, DirectoryRow);
        WriteValue(entity, directory, TablePrefix, TableEncoding);
        return WriteAsync("write journal directory", entity, expected, cancellationToken);
    }

    private IAsyncEnumerable<WalManifest?> ReadAllManifests(CancellationToken ct) =>
        _manifests.QueryAsync<TableEntity>($"RowKey eq '{ManifestRow}'", cancellationToken: ct).Select(TryDecode);

    private async Task<TableEntity?> ReadRowAsync(
        string partition, string row, CancellationToken cancellationToken, string[]? select = null) =>
        await _hedge.RunAsync(
            ct => _manifests.GetEntityIfExistsAsync<TableEntity>(partition, row, select, ct), TimeSpan.Zero, cancellationToken)
            .ConfigureAwait(false) is { HasValue: true } read
            ? read.Value
            : null;

    private async Task<IEnumerable<TableEntity>> ReadRowsAsync(IReadOnlyList<string> channels, CancellationToken ct)
    {
        if (channels.Count <= MaxPointReads)
        {
            return (await Task.WhenAll(channels.Select(c => ReadRowAsync(c, ManifestRow, ct))).ConfigureAwait(false)).OfType<TableEntity>();
        }

        // The pages of one query would come one after the other.
        var queries = channels.Order(StringComparer.Ordinal).Chunk(RowsPerPage)
            .Select(some => QueryRowsAsync(some, QueryTimePerRow * channels.Count, ct));
        return (await Task.WhenAll(queries).ConfigureAwait(false)).SelectMany(rows => rows);
    }

    private async Task<List<TableEntity>> QueryRowsAsync(string[] channels, TimeSpan expected, CancellationToken ct)
    {
        var wanted = new SortedSet<string>(channels, StringComparer.Ordinal);
        var range = TableClient.CreateQueryFilter(
            $"PartitionKey ge {wanted.Min} and PartitionKey le {wanted.Max} and RowKey eq {ManifestRow}");
        return await _hedge.RunAsync(
            token => _manifests.QueryAsync<TableEntity>(range, cancellationToken: token).Where(row => wanted.Contains(row.PartitionKey))
                .ToListAsync(token).AsTask(),
            expected,
            ct).ConfigureAwait(false);
    }

    private Task<ETag?> WriteAsync(string call, TableEntity entity, ETag? expected, CancellationToken cancellationToken)
    {
        var attempts = 0;
        return CallAsync<ETag?>(
            call,
            async () =>
            {
                try
                {
                    return (await _hedge.RunAsync(SendAsync, TimeSpan.Zero, cancellationToken).ConfigureAwait(false)).Headers.ETag;
                }
                catch (RequestFailedException e) when (e.Status == 412 || e.ErrorCode == TableErrorCode.EntityAlreadyExists)
                {
                    // The conflict may be with another attempt of this write. The directory's writer reads the row and finds out.
                    // A manifest's writer that is fenced meanwhile cannot, and must not report that nothing was written.
                    return attempts == 1 || entity.RowKey != ManifestRow ? null : throw new WalStorageUncertainException(call, e);
                }
                catch (RequestFailedException e) when (entity.RowKey == DirectoryRow && e.ErrorCode == TableErrorCode.ResourceNotFound)
                {
                    throw new WalDamagedException(DirectoryPartition, DirectoryRow, "it is missing", e);
                }
            },
            cancellationToken);

        Task<Response> SendAsync(CancellationToken ct)
        {
            attempts++;
            return expected is { } etag
                ? _manifests.UpdateEntityAsync(entity, etag, TableUpdateMode.Replace, ct)
                : _manifests.AddEntityAsync(entity, ct);
        }
    }

    /// <summary>Runs a call; what it fails with says whether its end is certain.</summary>
    public static async Task<T> CallAsync<T>(string call, Func<Task<T>> send, CancellationToken cancellationToken)
    {
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested && CallFailures.IsUncertain(failure))
        {
            throw new WalStorageUncertainException(call, failure);
        }
        catch (RequestFailedException failure)
        {
            throw new WalFaultedException($"The storage refused to {call}: {failure.Status} {failure.ErrorCode}.", failure);
        }
    }

    private static void WriteValue<T>(TableEntity row, T value, string prefix, string encoding)
    {
        LargeValue.Write(row, value, prefix);
        row["Chunks"] = 0;
        row["Encoding"] = encoding;
    }

    private static WalManifest Decode(TableEntity row) => Decode(
        row,
        () => LargeValue.Read<WalManifest>(row, PagedPrefix) ?? LargeValue.Read<WalManifest>(row, JournalledPrefix)
            ?? LargeValue.Read<WalManifest>(row, CompactedPrefix) ?? LargeValue.Read<WalManifest>(row));

    private static JournalDirectory DecodeDirectory(TableEntity row) => Decode(
        row, () => LargeValue.Read<JournalDirectory>(row, TablePrefix) ?? LargeValue.Read<JournalDirectory>(row));

    private static WalManifest? TryDecode(TableEntity row)
    {
        try
        {
            return Decode(row);
        }
        catch (Exception failure) when (failure is WalFaultedException or WalDamagedException)
        {
            // The caller reads it again by itself, so that the error is this channel's alone.
            return null;
        }
    }

    private static T Decode<T>(TableEntity row, Func<T?> read)
    {
        try
        {
            return read() ?? throw new InvalidDataException("There is no value.");
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException)
        {
            // The row of a later version is not damaged, and no repair may replace it.
            throw row.GetString("Encoding") is null or LargeValue.Plain or LargeValue.Compressed
                or CompactedEncoding or JournalledEncoding or PagedEncoding or TableEncoding
                ? new WalDamagedException(row.PartitionKey, row.RowKey, "it cannot be decoded", failure) { RowVersion = row.ETag }
                : new WalFaultedException($"The {row.RowKey} of '{row.PartitionKey}' cannot be read: {failure.Message}", failure);
        }
    }
}
