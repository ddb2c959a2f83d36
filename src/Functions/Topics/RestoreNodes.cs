using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Restore;
using Baton.Functions.Topology;

namespace Baton.Functions.Topics;

/// <summary>Sends the steps of a restore to the nodes that one cluster state names. Every failure is an ApiException.</summary>
internal sealed class RestoreNodes(ClusterState state, NodeClient nodes, CancellationToken ct)
{
    /// <summary>Whether a repeat of the step would fail too.</summary>
    public static bool IsFinal(ApiError error) => error.Code is not (ApiErrorCode.Unavailable or ApiErrorCode.SecondaryBehind);

    /// <summary>A step at the metadata leader.</summary>
    public Task<T> TopicAsync<T>(string name, RestoreTopicStep step) => CallAsync<T>(MetadataChannel.Name, name, step);

    public Task<PastPartition> PlanAsync(string channel, DateTimeOffset at, bool isWhole)
    {
        var rule = isWhole ? TransactionRule.Whole : TransactionRule.EndBeforeOpen;
        return CallAsync<PastPartition>(ReaderOf(channel), "plan", new RestorePlanStep(channel, at, rule));
    }

    public Task<CopyProgress> CopyAsync(RestoreCopyStep step) => CallAsync<CopyProgress>(step.Channel, "copy", step);

    /// <summary>The next offset of a log. That of a deleted topic is read by the leader of <paramref name="copy"/>.</summary>
    public Task<long> EndAsync(string channel, string copy) => CallAsync<long>(ReaderOf(channel, copy), "end", new RestoreEndStep(channel));

    public Task SkipAsync(RestoreSkipStep step) => CallAsync<long>(step.Channel, "skip", step);

    private string ReaderOf(string channel, string otherwise = MetadataChannel.Name) =>
        state.Channels.ContainsKey(channel) ? channel : otherwise;

    private async Task<T> CallAsync<T>(string channel, string step, object body)
    {
        // A running restore waits until the upgrade is complete.
        if (Releases.CheckNodes(state) is { } tooOld)
        {
            throw new ApiException(ApiErrorCode.Unavailable, tooOld.Detail);
        }

        var leader = state.Channels.GetValueOrDefault(channel)?.Leader
            ?? throw new ApiException(ApiErrorCode.Unavailable, $"Channel {channel} has no leader. `baton status` says why.");
        try
        {
            return await nodes.RestoreAsync<T>(state.Nodes[leader].Endpoint, step, body, ct);
        }
        catch (NodeCallException e)
        {
            throw e is { Status: 400 or 404 or 409 or 413, Problem: { } problem } && Enum.TryParse<ApiErrorCode>(problem.Code, out var code)
                ? new ApiException(code, problem.Detail)
                : new ApiException(ApiErrorCode.Unavailable, $"Node {leader}: {e.Problem?.Detail ?? e.Message}");
        }
    }
}
