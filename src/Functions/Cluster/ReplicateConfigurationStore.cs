using Azure;
using Azure.Data.Tables;
using Baton.Core.Monitoring.Hooks;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Storage.Cluster;

namespace Baton.Functions.Cluster;

/// <summary>The replicate configuration as it is stored.</summary>
/// <param name="Meta">Configuration, version and forced flag.</param>
/// <param name="ChangeId">The operation that wrote it: one that finds its own id has written already.</param>
/// <param name="ArrivedFrom">Source cluster of the newest configuration that came by replication.</param>
/// <param name="ArrivedBroadcastId">Its broadcast.</param>
/// <param name="OwnBroadcastId">That of the newest local change. Ids ascend under the cluster lock, so any up to it is a repeat.</param>
/// <param name="Standing">The role, which only <see cref="ReplicateConfigurationStore"/> changes.</param>
/// <param name="ETag">The row's version.</param>
internal sealed record StoredConfiguration(
    ReplicateConfigurationMeta Meta, string? ChangeId, string? ArrivedFrom, long? ArrivedBroadcastId, long? OwnBroadcastId,
    ReplicateStanding Standing, ETag ETag)
{
    public PairRole? Role => Standing.Role;

    public Supersession? Superseded => Standing.Superseded;
}

/// <summary>Table <c>ReplicateConfig</c>: one row, changed by conditional writes.</summary>
internal sealed class ReplicateConfigurationStore(ControlPlaneTables tables, HookOutbox hooks, ClusterOptions cluster)
{
    private const string Partition = StandingRow.Partition;

    public async Task<StoredConfiguration> ReadAsync(CancellationToken cancellationToken)
    {
        var row = await tables.ReplicateConfig.GetEntityIfExistsAsync<TableEntity>(
            Partition, cluster.Id, cancellationToken: cancellationToken);
        return row.HasValue
            ? new StoredConfiguration(
                row.Value!.GetRequired<ReplicateConfigurationMeta>(),
                row.Value!.GetString("ChangeId"),
                row.Value!.GetString("ArrivedFrom"),
                row.Value!.GetInt64("ArrivedBroadcastId"),
                row.Value!.GetInt64("OwnBroadcastId"),
                StandingRow.Of(row.Value!),
                row.Value!.ETag)
            : new StoredConfiguration(ReplicateConfigurationMeta.Empty, null, null, null, null, new(0, Replicates: false), default);
    }

    /// <summary>What heartbeat responses carry: a few columns of the row, without the configuration or any token.</summary>
    public async Task<ReplicateStanding> ReadStandingAsync(CancellationToken cancellationToken)
    {
        var standing = await StandingRow.ReadAsync(tables.ReplicateConfig, cluster.Id, cancellationToken);
        return standing.Redacted();
    }

    /// <summary>Applies an event that keeps the configuration, if the row still is what was <paramref name="read"/>.</summary>
    /// <exception cref="RequestFailedException">Somebody else wrote in between: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public Task<StoredConfiguration> ApplyAsync(StoredConfiguration read, PairEvent happened, CancellationToken ct) =>
        WriteAsync(read, read with { Standing = read.Standing.After(happened) }, ct);

    /// <summary>Stores the configuration of <paramref name="next"/>, and applies its event, under the same condition.</summary>
    public Task<StoredConfiguration> PutInForceAsync(
        StoredConfiguration read, StoredConfiguration next, PairEvent.Configured happened, CancellationToken ct) =>
        WriteAsync(read, next with { Standing = read.Standing.After(happened) }, ct);

    /// <summary>Sets <see cref="ReplicateStanding.AwaitsAttach"/>, unless the cluster has ever had a configuration.</summary>
    /// <returns>As <see cref="ReadStandingAsync"/>.</returns>
    /// <exception cref="RequestFailedException">As <see cref="ApplyAsync"/>.</exception>
    public async Task<ReplicateStanding> AwaitAttachAsync(CancellationToken ct)
    {
        var stored = await ReadAsync(ct);
        if (stored.Standing is { Version: 0, AwaitsAttach: false })
        {
            stored = await WriteAsync(stored, stored with { Standing = stored.Standing with { AwaitsAttach = true } }, ct);
        }

        return stored.Standing.Redacted();
    }

    /// <summary>Raises only the version, under the same condition, so that nodes read their CDC tasks again.</summary>
    public Task RaiseVersionAsync(StoredConfiguration read, CancellationToken ct) =>
        WriteAsync(read, read with { Standing = read.Standing with { Version = read.Standing.Version + 1 } }, ct);

    private async Task<StoredConfiguration> WriteAsync(StoredConfiguration read, StoredConfiguration next, CancellationToken ct)
    {
        next = next with { Meta = next.Meta with { Version = next.Standing.Version } };
        var row = StandingRow.ToEntity(cluster.Id, next.Standing);
        if (next.ChangeId is { } changeId)
        {
            row["ChangeId"] = changeId;
        }

        if (next.ArrivedFrom is { } from && next.ArrivedBroadcastId is { } broadcastId)
        {
            row["ArrivedFrom"] = from;
            row["ArrivedBroadcastId"] = broadcastId;
        }

        if (next.OwnBroadcastId is { } own)
        {
            row["OwnBroadcastId"] = own;
        }

        row.SetValue(next.Meta);
        var notification = RoleChange.Between(cluster.Id, Known(read), Known(next), next.ChangeId)
            ?? ProtectionChange.Between(cluster.Id, read.Role, next.Role, next.Meta.Version);
        await hooks.WriteAsync(row, read.ETag, notification, ct);
        return next;
    }

    private static KnownConfiguration Known(StoredConfiguration stored) => new(stored.Meta, stored.Superseded);
}
