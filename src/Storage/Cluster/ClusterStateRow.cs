using System.Security.Cryptography;
using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Json;
using Baton.Storage.Tables;

namespace Baton.Storage.Cluster;

/// <summary>The cluster state as it is stored.</summary>
/// <param name="State">The state.</param>
/// <param name="ETag">The row's version; default before the first write.</param>
public sealed record StoredClusterState(ClusterState State, ETag ETag)
{
    /// <summary>The hash and the stored size of the topic names; null unless they have columns of their own.</summary>
    internal (string Hash, int Bytes)? Names { get; init; }
}

/// <summary>The one row of table <c>ClusterState</c>.</summary>
/// <remarks>
/// Topic names can be most of the row, and a failover does not change them. So they have columns of their own. A caller that knows them by
/// their hash reads the other columns, and writes those by a merge. The ETag still covers the whole row.
/// </remarks>
public static class ClusterStateRow
{
    /// <summary>The partition.</summary>
    public const string Partition = "state";

    /// <summary>The state's version, in a column of its own: who waits for a later state reads that alone.</summary>
    public const string VersionColumn = "Version";

    private const string NamesPrefix = "Names";
    private const string NamesHashColumn = "NamesHash";

    private static readonly string[] WithoutNames = [VersionColumn, NamesHashColumn, .. LargeValue.Properties()];

    /// <summary>The state; an empty one before the first node joins.</summary>
    public static Task<StoredClusterState> ReadAsync(TableClient table, string clusterId, CancellationToken cancellationToken) =>
        ReadAsync(table, clusterId, known: null, cancellationToken);

    /// <summary>The same, but what has not changed since <paramref name="known"/> is not decoded again.</summary>
    public static async Task<StoredClusterState> ReadAsync(
        TableClient table, string clusterId, StoredClusterState? known, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var columns = known?.Names is null ? null : WithoutNames;
        if (await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, columns, cancellationToken).ConfigureAwait(false)
            is not { HasValue: true, Value: { } row })
        {
            return new StoredClusterState(ClusterState.Empty(clusterId), default);
        }

        if (known is not null && (known.ETag, known.State.Version) == (row.ETag, row.GetInt64(VersionColumn)))
        {
            return known;
        }

        var hash = row.GetString(NamesHashColumn);
        if (known?.Names is { } knownNames && hash != knownNames.Hash)
        {
            return await ReadAsync(table, clusterId, cancellationToken).ConfigureAwait(false);
        }

        var state = LargeValue.Read<ClusterState>(row) ?? throw new InvalidDataException($"Row {Partition}/{clusterId} holds no value.");
        if (hash is null)
        {
            return new StoredClusterState(state, row.ETag);
        }

        var names = known?.Names is null ? LargeValue.Read<Dictionary<string, string>>(row, NamesPrefix) : known.State.TopicNames;
        return new StoredClusterState(state with { TopicNames = names }, row.ETag)
        {
            Names = known?.Names ?? (hash, LargeValue.StoredBytes(row, NamesPrefix)),
        };
    }

    /// <summary>Writes <paramref name="next"/> if nobody has written since <paramref name="read"/>.</summary>
    /// <exception cref="RequestFailedException">409 or 412: somebody has.</exception>
    /// <exception cref="LargeValueTooLongException">It does not fit the row. Nothing was written.</exception>
    public static async Task<StoredClusterState> WriteAsync(
        TableClient table, string clusterId, StoredClusterState read, ClusterState next, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(read);
        ArgumentNullException.ThrowIfNull(next);
        var row = new TableEntity(Partition, clusterId) { [VersionColumn] = next.Version };
        var kept = ReferenceEquals(next.TopicNames, read.State.TopicNames) ? read.Names : null;
        (string Hash, int Bytes)? names = next.TopicNames is null ? null : kept ?? AddNames(row, next.TopicNames);
        var json = JsonSerializer.SerializeToUtf8Bytes(next with { TopicNames = null }, BatonJson.Options);
        LargeValue.WriteUtf8(row, json);

        // Pieces that a merge leaves behind have fitted beside the same names before.
        if (LargeValue.StoredBytes(row) + names?.Bytes is int bytes and > LargeValue.MaxStoredBytes)
        {
            throw new LargeValueTooLongException(json.Length, bytes);
        }

        var writing = read.ETag == default
            ? table.AddEntityAsync(row, cancellationToken)
            : table.UpdateEntityAsync(row, read.ETag, kept is null ? TableUpdateMode.Replace : TableUpdateMode.Merge, cancellationToken);
        return new StoredClusterState(next, (await writing.ConfigureAwait(false)).Headers.ETag!.Value) { Names = names };
    }

    /// <summary>The state's version alone; 0 before the first write.</summary>
    public static async Task<long> ReadVersionAsync(TableClient table, string clusterId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var row = await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, [VersionColumn], cancellationToken)
            .ConfigureAwait(false);
        return row.HasValue ? row.Value!.GetInt64(VersionColumn) ?? 0 : 0;
    }

    private static (string Hash, int Bytes) AddNames(TableEntity row, IReadOnlyDictionary<string, string> names)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(names, BatonJson.Options);
        var hash = Convert.ToBase64String(SHA256.HashData(json));
        row[NamesHashColumn] = hash;
        LargeValue.WriteUtf8(row, json, NamesPrefix);
        return (hash, LargeValue.StoredBytes(row, NamesPrefix));
    }
}
