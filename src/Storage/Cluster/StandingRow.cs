using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Storage.Tables;

namespace Baton.Storage.Cluster;

/// <summary>
/// What nodes read of table <c>ReplicateConfig</c>: a few columns of its one row with every heartbeat, the rest on demand.
/// </summary>
public static class StandingRow
{
    /// <summary>The partition.</summary>
    public const string Partition = "meta";

    /// <summary>The column with the <see cref="StoredRole"/>. It holds the other clusters' tokens.</summary>
    public const string MirrorColumn = "Mirror";

    private const string SupersededColumn = "Superseded";
    private const string AwaitsAttachColumn = "AwaitsAttach";

    private static readonly string[] Columns = ["Version", "Replicates", SupersededColumn, MirrorColumn, AwaitsAttachColumn];

    /// <summary>How the cluster replicates.</summary>
    public static async Task<ReplicateStanding> ReadAsync(TableClient table, string clusterId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var row = await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, Columns, cancellationToken).ConfigureAwait(false);
        return row.HasValue ? Of(row.Value!) : new ReplicateStanding(0, Replicates: false);
    }

    /// <summary>The configuration itself, with its tokens; null before the first. Too large to read with every heartbeat.</summary>
    public static async Task<ReplicateConfiguration?> ReadConfigurationAsync(
        TableClient table, string clusterId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        var row = await table.GetEntityIfExistsAsync<TableEntity>(Partition, clusterId, null, cancellationToken).ConfigureAwait(false);
        return row.HasValue ? LargeValue.Read<ReplicateConfigurationMeta>(row.Value!)?.Configuration : null;
    }

    /// <summary>What <paramref name="row"/> says.</summary>
    public static ReplicateStanding Of(TableEntity row)
    {
        ArgumentNullException.ThrowIfNull(row);
        var superseded = Parse<Supersession>(row, SupersededColumn);
        return new ReplicateStanding(row.GetInt64("Version")!.Value, row.GetBoolean("Replicates") ?? false, superseded)
        {
            Mirror = Parse<StoredRole>(row, MirrorColumn),
            AwaitsAttach = row.GetBoolean(AwaitsAttachColumn) ?? false,
        };
    }

    /// <summary>A row with these columns.</summary>
    public static TableEntity ToEntity(string clusterId, ReplicateStanding standing)
    {
        ArgumentNullException.ThrowIfNull(standing);
        var row = new TableEntity(Partition, clusterId) { ["Version"] = standing.Version, ["Replicates"] = standing.Replicates };
        if (standing.Superseded is { } superseded)
        {
            row[SupersededColumn] = JsonSerializer.Serialize(superseded, BatonJson.Options);
        }

        if (standing.Mirror is { } role)
        {
            row[MirrorColumn] = JsonSerializer.Serialize(role, BatonJson.Options);
        }

        if (standing.AwaitsAttach)
        {
            row[AwaitsAttachColumn] = true;
        }

        return row;
    }

    private static T? Parse<T>(TableEntity row, string column)
        where T : class => row.GetString(column) is { } text ? JsonSerializer.Deserialize<T>(text, BatonJson.Options) : null;
}
