using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary><c>POST /api/mirror/sync-topics</c>: passes a change of the topics with RPO 0 on to the metadata leader.</summary>
internal sealed class SyncTopicsUpdate(ClusterStateStore states, NodeClient nodes, TimelineStore timeline, IdSource ids, TimeProvider time)
{
    private const int MaxBodyBytes = 64 * 1024;

    /// <summary>Responds when the change is stored. <c>GET /api/mirror</c> tells when a choice is confirmed.</summary>
    [Function("SyncTopicsUpdate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = PairRoutes.ChangeSyncTopicsPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var change = await RequestBody.ReadAsync<SyncTopicsChange>(request, MaxBodyBytes, cancellationToken);
        if (change.Check() is { } invalid)
        {
            throw invalid.ToException();
        }

        var changed = await CallAsync(change, cancellationToken);
        var summary = $"RPO 0 is {(change.IsChosen ? "on" : "off")} for the topics {InWords.Few(change.Patterns)}.";
        var entry = new TimelineEntry($"sync-topics-{ids.NewGuid():N}", TimelineKinds.ConfigurationApplied, time.GetUtcNow(), summary);
        await timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), cancellationToken);
        return Results.Json(changed, BatonJson.Options);
    }

    private async Task<SyncTopicsChanged> CallAsync(SyncTopicsChange change, CancellationToken ct)
    {
        var state = (await states.ReadAsync(ct)).State;
        var leader = MetadataChannel.LeaderIn(state)
            ?? throw new ApiException(ApiErrorCode.Unavailable, "The metadata has no leader. `baton status` says why.");
        try
        {
            return await nodes.SyncTopicsAsync(leader.Endpoint, change, ct);
        }
        catch (NodeCallException e)
        {
            throw e switch
            {
                { Status: 400, Problem: { } problem } => new ApiException(ApiErrorCode.InvalidArgument, problem.Detail),
                { Status: 409, Problem: { } problem } => new ApiException(ApiErrorCode.Conflict, problem.Detail),
                _ => new ApiException(ApiErrorCode.Unavailable, $"Node {leader.NodeId} did not confirm the change, so retry: {e.Message}"),
            };
        }
    }
}
