using System.Text.Json;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Hooks;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.Hooks;
using Baton.Functions.Settings;
using Baton.Functions.Tables;
using Baton.Storage.Cluster;

namespace Baton.Functions.ReplicateConfiguration;

/// <summary>The replicate configuration as it is stored.</summary>
/// <param name="Meta">Configuration, version and forced flag.</param>
/// <param name="ChangeId">The operation that wrote it: one that finds its own id has written already.</param>
/// <param name="ArrivedFrom">Source cluster of the newest configuration that came by replication.</param>
/// <param name="ArrivedBroadcastId">Its broadcast.</param>
/// <param name="OwnBroadcastId">Broadcast of the newest change that this cluster itself made. Its ids ascend under the cluster lock, so one at or below it is a repeat, however late.</param>
/// <param name="Superseded">Which cluster was promoted in this one's place.</param>
/// <param name="ETag">The row's version.</param>
internal sealed record StoredConfiguration(
    ReplicateConfigurationMeta Meta, string? ChangeId, string? ArrivedFrom, long? ArrivedBroadcastId, long? OwnBroadcastId,
    Supersession? Superseded, ETag ETag)
{
    /// <summary>The role of the cluster's topics. It follows from each change of the configuration.</summary>
    public MirrorStanding? Mirror { get; init; }

    /// <summary>See <see cref="MirrorStanding.ReplacedBy"/>.</summary>
    public MirrorPeer? ReplacedBy => Mirror?.ReplacedBy(Superseded);
}

/// <summary>Table <c>ReplicateConfig</c>: one row, one conditional write a change.</summary>
internal sealed class ReplicateConfigurationStore(
    ControlPlaneTables tables, HookOutbox hooks, ClusterOptions cluster, ConditionalWrite conditional)
{
    private const string Partition = StandingRow.Partition;

    /// <summary>What is in force.</summary>
    public async Task<StoredConfiguration> ReadAsync(CancellationToken cancellationToken)
    {
        var row = await tables.ReplicateConfig.GetEntityIfExistsAsync<TableEntity>(Partition, cluster.Id, cancellationToken: cancellationToken);
        return row.HasValue
            ? new StoredConfiguration(
                row.Value!.GetRequired<ReplicateConfigurationMeta>(),
                row.Value!.GetString("ChangeId"),
                row.Value!.GetString("ArrivedFrom"),
                row.Value!.GetInt64("ArrivedBroadcastId"),
                row.Value!.GetInt64("OwnBroadcastId"),
                StandingRow.SupersededOf(row.Value!),
                row.Value!.ETag)
            {
                Mirror = StandingRow.MirrorOf(row.Value!),
            }
            : new StoredConfiguration(ReplicateConfigurationMeta.Empty, null, null, null, null, null, default);
    }

    /// <summary>What nodes are told with every heartbeat: a few columns of the row, without the configuration or any token.</summary>
    public async Task<ReplicateStanding> ReadStandingAsync(CancellationToken cancellationToken)
    {
        var standing = await StandingRow.ReadAsync(tables.ReplicateConfig, cluster.Id, cancellationToken);
        return standing with { Mirror = standing.Mirror?.Redacted() };
    }

    /// <summary>
    /// Applies a change once: a repeat finds its own <paramref name="changeId"/> and writes nothing. A repeat that comes after somebody else's
    /// change finds another id: no lock keeps out a process that slept, so the rule must refuse it, by the broadcast ids in the row.
    /// </summary>
    /// <param name="changeId">The operation.</param>
    /// <param name="rule">The row after the change, its version raised by one; null to leave it as it is.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>What is in force afterwards.</returns>
    public Task<StoredConfiguration> ApplyAsync(string changeId, Func<StoredConfiguration, StoredConfiguration?> rule, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the replicate configuration",
            async ct =>
            {
                var read = await ReadAsync(ct);
                if (read.ChangeId == changeId || rule(read) is not { } next)
                {
                    return read;
                }

                return await RaiseAsync(changeId, read, next, ct);
            },
            cancellationToken);

    /// <summary>Writes <paramref name="next"/> at the next version, if the row still is what was <paramref name="read"/>.</summary>
    /// <exception cref="RequestFailedException">Somebody else wrote in between: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public async Task<StoredConfiguration> RaiseAsync(string? changeId, StoredConfiguration read, StoredConfiguration next, CancellationToken cancellationToken)
    {
        next = next with { ChangeId = changeId, Meta = next.Meta with { Version = read.Meta.Version + 1 } };
        var wasSuperseded = read.Superseded is not null;
        next = next with { Mirror = MirrorStanding.After(next.Mirror, read.Meta.Configuration, next.Meta, cluster.Id, wasSuperseded) };
        await WriteAsync(read, next, cancellationToken);
        return next;
    }

    /// <summary>
    /// Keeps who superseded this cluster, if the row still is what was <paramref name="read"/>. The version stays: it counts configurations, and requests for the same one are told by it. Nodes compare all that
    /// they are told, so they notice all the same.
    /// </summary>
    /// <exception cref="RequestFailedException">Somebody else wrote in between: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public Task SupersedeAsync(StoredConfiguration read, Supersession superseded, CancellationToken cancellationToken) =>
        WriteAsync(read, read with { Superseded = superseded }, cancellationToken);

    private async Task WriteAsync(StoredConfiguration read, StoredConfiguration next, CancellationToken cancellationToken)
    {
        var row = new TableEntity(Partition, cluster.Id) { ["Version"] = next.Meta.Version, ["Replicates"] = ReplicateAdmission.Replicates(next.Meta.Configuration, cluster.Id) };
        if (next.ChangeId is { } changeId)
        {
            row["ChangeId"] = changeId;
        }

        if (next.Superseded is { } superseded)
        {
            row["Superseded"] = JsonSerializer.Serialize(superseded, BatonJson.Options);
        }

        if (next.Mirror is { } mirror)
        {
            row[StandingRow.MirrorColumn] = JsonSerializer.Serialize(mirror, BatonJson.Options);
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
        var told = RoleChange.Between(cluster.Id, Known(read), Known(next), next.ChangeId)
            ?? ProtectionChange.Between(cluster.Id, read.Mirror, next.Mirror, next.Meta.Version);
        await hooks.WriteAsync(row, read.ETag, told, cancellationToken);
    }

    private static KnownConfiguration Known(StoredConfiguration stored) => new(stored.Meta, stored.Superseded);
}
