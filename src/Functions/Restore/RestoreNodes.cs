using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;

namespace Baton.Functions.Restore;

/// <summary>Sends the steps of a restore to the nodes that one cluster state names. Every failure is an ApiException.</summary>
internal sealed class RestoreNodes(ClusterState state, NodeClient nodes, CancellationToken ct)
{
    /// <summary>Whether a repeat of the step would fail too.</summary>
    public static bool IsFinal(ApiError error) => error.Code is not (ApiErrorCode.Unavailable or ApiErrorCode.SecondaryBehind);

    public Task<RestorePreview> PreviewAsync(RestorePreviewStep step) =>
        AtCoordinatorAsync(RestoreStepRoutes.RestoresPreview.Sending(step));

    public Task<RestoreStatus> BeginAsync(RestoreBeginStep step) => AtCoordinatorAsync(RestoreStepRoutes.RestoresBegin.Sending(step));

    public Task<RestoreStatus> CopiedAsync(string id) =>
        AtCoordinatorAsync(RestoreStepRoutes.RestoresCopied.Sending(new RestoreIdStep(id)));

    public Task<RestoreStatus> WatchAsync(string id) => AtCoordinatorAsync(RestoreStepRoutes.RestoresWatch.Sending(new RestoreIdStep(id)));

    public Task<RestoreStatus> EndAsync(RestoreIdStep step) => AtCoordinatorAsync(RestoreStepRoutes.RestoresEnd.Sending(step));

    public Task<RestoreList> ListAsync() => AtCoordinatorAsync(RestoreStepRoutes.RestoresList.WithEmptyBody());

    public Task<PastPartition> PlanAsync(string channel, DateTimeOffset at)
    {
        var reader = state.Channels.ContainsKey(channel) ? channel : MetadataChannel.Name;
        return CallAsync(reader, RestoreStepRoutes.RestorePlan.Sending(new RestorePlanStep(channel, at)));
    }

    public Task<CopyProgress> CopyAsync(RestoreCopyStep step) => CallAsync(step.Channel, RestoreStepRoutes.RestoreCopy.Sending(step));

    private Task<T> AtCoordinatorAsync<T>(HttpRoute<T> route)
    {
        return CallAsync(MetadataChannel.Name, route);
    }

    private async Task<T> CallAsync<T>(string channel, HttpRoute<T> route)
    {
        var leader = state.Channels.GetValueOrDefault(channel)?.Leader
            ?? throw new ApiException(ApiErrorCode.Unavailable, $"Channel {channel} has no leader. `baton status` says why.");
        try
        {
            return await nodes.CallAsync(state.Nodes[leader].Endpoint, route, ct);
        }
        catch (NodeCallException e)
        {
            if (e is { Status: 400 or 404 or 409 or 413, Problem: { } problem } && Enum.TryParse<ApiErrorCode>(problem.Code, out var code))
            {
                throw new ApiException(code, problem.Detail);
            }

            var error = new ApiError(ApiErrorCode.Unavailable, $"Node {leader}: {e.Problem?.Detail ?? e.Message}") { Reason = e.Reason };
            throw new ApiException(error);
        }
    }
}
