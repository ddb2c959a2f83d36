using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary>Health probes, by GET or HEAD. They are anonymous, so they reveal only health and role.</summary>
internal sealed class HealthRead(
    ReplicateConfigurationStore configurations, MirrorNodes nodes, ClusterOptions cluster, TimeProvider time, ILogger<HealthRead> logger)
{
    /// <summary>Slower storage counts as unavailable.</summary>
    private static readonly TimeSpan StorageTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(1);

    /// <summary><c>GET /api/health</c>: 200 while storage responds, else 503.</summary>
    [Function("HealthRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", "head", Route = MonitoringRoutes.ReadHealthPath)] HttpRequest request,
        CancellationToken cancellationToken) =>
        Results.Json(new HealthView("healthy", cluster.Id, RoleOf(await ReadAsync(cancellationToken))), BatonJson.Options);

    /// <summary><c>GET /api/health/primary</c>: 200 while this cluster takes writes, else 503: for load balancers.</summary>
    [Function("HealthPrimary")]
    public async Task<IResult> RunPrimaryAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", "head", Route = MonitoringRoutes.ReadPrimaryHealthPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var stored = await ReadAsync(cancellationToken);
        var refusal = stored switch
        {
            _ when RoleOf(stored) == ClusterRole.Secondary => "This cluster is a secondary.",
            { Superseded: not null } or { Role.Witness.HasLost: true } => "Another cluster was promoted in place of this one.",
            { Role: PairRole.ReadOnlyCopy } => "This cluster is read-only.",
            { Standing.AwaitsAttach: true } => "This cluster belongs to a pair and is not attached.",
            { Role: PairRole.Primary } when await IsInDoubtAsync(cancellationToken) => "This cluster may have been replaced.",
            _ => null,
        };
        return refusal is not null
            ? throw new ApiException(ApiErrorCode.Unavailable, refusal) { RetryAfterSeconds = 1 }
            : Results.Json(new HealthView("healthy", cluster.Id, RoleOf(stored)), BatonJson.Options);
    }

    // A node's failover must not send clients to the secondary, so only a response counts.
    private async Task<bool> IsInDoubtAsync(CancellationToken ct)
    {
        using var limit = new Deadline(NodeTimeout, time, ct);
        try
        {
            return await nodes.RoleAsync(limit.Token) is { IsAttaching: true };
        }
        catch (Exception e) when (e is Azure.RequestFailedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            logger.LogWarning("Failed to ask the metadata leader for its role; the probe uses the stored one: {Reason}", e.Message);
            return false;
        }
    }

    private ClusterRole RoleOf(StoredConfiguration stored) => ReplicateRoles.RoleOf(stored.Meta.Configuration, cluster.Id);

    private async Task<StoredConfiguration> ReadAsync(CancellationToken cancellationToken)
    {
        using var limit = new Deadline(StorageTimeout, time, cancellationToken);
        try
        {
            return await configurations.ReadAsync(limit.Token);
        }
        catch (Exception e) when (e is Azure.RequestFailedException or OperationCanceledException or AggregateException
            && !cancellationToken.IsCancellationRequested)
        {
            logger.LogError("The storage health probe failed: {Reason}", e.Message);
            throw new ApiException(ApiErrorCode.Unavailable, "Storage is unavailable.") { RetryAfterSeconds = 1 };
        }
    }
}
