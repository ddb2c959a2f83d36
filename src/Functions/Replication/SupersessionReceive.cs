using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

/// <summary>
/// <c>POST /api/supersession</c>: a node has seen a cluster that replaced this one in a higher epoch. No replication task reports that if
/// this cluster has none, or if the other one was not following it. The node repeats the report until it reads the result.
/// </summary>
internal sealed class SupersessionReceive(
    ClusterAccess access, ReplicateConfigurationStore configurations, Supersessions supersessions, ConditionalWrite conditional)
{
    private const int MaxBodyBytes = 1024;

    /// <summary>Records it, unless the configuration has changed since.</summary>
    [Function("SupersessionReport")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "supersession")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var report = await RequestBody.ReadAsync<SupersessionReport>(request, MaxBodyBytes, cancellationToken);
        if (!ExactNumbers.IsPosition(report.BroadcastId))
        {
            throw ApiError.InvalidArgument("'broadcastId' must be 1 or above, and below 2^53.").ToException();
        }

        if (report.Epoch is < 0 or > MirrorState.MaxEpoch)
        {
            throw ApiError.InvalidArgument($"'epoch' must be from 0 to {MirrorState.MaxEpoch}.").ToException();
        }

        await conditional.RunAsync("the replicate configuration", ct => RecordAsync(report, ct), cancellationToken);
        return Results.Json(report, BatonJson.Options);
    }

    private async Task<bool> RecordAsync(SupersessionReport report, CancellationToken ct)
    {
        var stored = await configurations.ReadAsync(ct);
        var isCurrent = stored.Meta.Version == report.Version && stored.Role?.Candidate(report.By) is not null;
        if (isCurrent)
        {
            await supersessions.RecordAsync(stored, report.By, report.BroadcastId, report.Epoch, ct);
        }

        return isCurrent;
    }
}
