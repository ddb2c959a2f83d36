using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Storage.Tables;

namespace Baton.Storage.Cluster;

/// <summary>
/// What nodes read of table <c>ReplicateConfig</c>: a few columns of its one row with every heartbeat, the rest on demand.
/// </summary>
public static class StandingRow
{
    /// <summary>The partition.</summary>
    public const string Partition = "meta";

    /// <summary>The column with the <see cref="MirrorStanding"/>. It holds the other clusters' tokens.</summary>
    public const string MirrorColumn = "Mirror";

    private static readonly string[] Columns = ["Version", "Replicates", "Superseded", MirrorColumn];

    /// <summary>How the cluster replicates.</summary>
    public static async Task<ReplicateStanding> ReadAsync(TableClient table, string clusterId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var row = await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, Columns, cancellationToken).ConfigureAwait(false);
        return row.HasValue
            ? new ReplicateStanding(
                row.Value!.GetInt64("Version")!.Value, row.Value!.GetBoolean("Replicates") ?? false, SupersededOf(row.Value!))
            {
                Mirror = MirrorOf(row.Value!),
            }
            : new ReplicateStanding(0, Replicates: false);
    }

    /// <summary>The configuration itself, with its tokens; null before the first. Too large to read with every heartbeat.</summary>
    public static async Task<ReplicateConfiguration?> ReadConfigurationAsync(
        TableClient table, string clusterId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var row = await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, null, cancellationToken).ConfigureAwait(false);
        return row.HasValue ? LargeValue.Read<ReplicateConfigurationMeta>(row.Value!)?.Configuration : null;
    }

    /// <summary>The role of the cluster's topics; null where they were never mirrored.</summary>
    public static MirrorStanding? MirrorOf(TableEntity row)
    {
        ArgumentNullException.ThrowIfNull(row);
        return row.GetString(MirrorColumn) is { } text ? JsonSerializer.Deserialize<MirrorStanding>(text, BatonJson.Options) : null;
    }

    /// <summary>Which cluster was promoted in this one's place; null where none was.</summary>
    public static Supersession? SupersededOf(TableEntity row)
    {
        ArgumentNullException.ThrowIfNull(row);
        return row.GetString("Superseded") is { } text ? JsonSerializer.Deserialize<Supersession>(text, BatonJson.Options) : null;
    }
}
