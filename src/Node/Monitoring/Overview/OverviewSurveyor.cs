using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Monitoring.Overview;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Runtime;

namespace Baton.Node.Monitoring.Overview;

/// <summary>
/// Collects at the metadata leader what only the partitions' leaders know, with calls for each node and not for each partition. Readers
/// share a survey whatever their rights, so it covers everything, and the reports filter it.
/// </summary>
internal sealed partial class OverviewSurveyor(
    MetadataCopy copy,
    LagSurveyor lag,
    StatusCalls calls,
    SharedSurveys shared,
    Drain drain,
    TimeProvider time,
    ILogger<OverviewSurveyor> log)
{
    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(2);

    /// <summary>The sizes and recent writes of all topics.</summary>
    public Task<UsageSurvey> UsageAsync(CancellationToken ct) => shared.ReadAsync("", FreshFor, SurveyUsageAsync, ct);

    /// <summary>The lag of all groups, and when it was measured.</summary>
    public Task<(DateTimeOffset At, LagReport Report)> LagAsync(CancellationToken ct) =>
        shared.ReadAsync("", FreshFor, async () => (time.GetUtcNow(), await lag.ReadAsync(null, drain.Over)), ct);

    /// <summary>The starts, ends and sizes of a topic's partitions.</summary>
    public Task<OffsetSurvey> OffsetsAsync(TopicState topic, CancellationToken ct)
    {
        return shared.ReadAsync(topic.Name, FreshFor, SurveyAsync, ct);

        async Task<OffsetSurvey> SurveyAsync()
        {
            var starts = LookUpAsync([topic], ChannelTime.Earliest);
            var ends = LookUpAsync([topic], ChannelTime.Latest);
            return new OffsetSurvey(await starts, await ends);
        }
    }

    /// <summary>A group's offsets, its lag in each partition, and the ends of its <paramref name="topics"/>.</summary>
    public Task<GroupSurvey> GroupAsync(string groupId, Func<IReadOnlyList<TopicState>> topics, CancellationToken ct)
    {
        return shared.ReadAsync(groupId, FreshFor, SurveyAsync, ct);

        async Task<GroupSurvey> SurveyAsync()
        {
            var (at, state) = (time.GetUtcNow(), copy.State);
            var group = state.Groups.GetValueOrDefault(groupId);
            var ends = LookUpAsync(topics(), ChannelTime.Latest);
            var report = group is null ? new LagReport([], 0) : await lag.RunAsync(new LagSurvey(state, group), drain.Over);
            return new GroupSurvey(at, group, report, new OffsetSurvey([], await ends));
        }
    }

    private async Task<UsageSurvey> SurveyUsageAsync()
    {
        var at = time.GetUtcNow();
        var requests = UsageSurvey.Requests(copy.State, at);
        var responses = await Task.WhenAll(requests.Select(async request =>
        {
            var usage = await CallAsync(request.Key, StatusRoutes.MeasureUsage.Sending(request.Value));
            return KeyValuePair.Create(request.Key.NodeId, usage);
        }));
        return new UsageSurvey(at, responses.ToDictionary(StringComparer.Ordinal));
    }

    private async Task<IEnumerable<FoundOffset>> LookUpAsync(IReadOnlyList<TopicState> topics, long timestamp)
    {
        var requests = OffsetSurvey.Requests(copy.State, topics, timestamp);
        var lookups = requests.Select(r => CallAsync(r.Leader, MessageRoutes.FindOffsets.Sending(r.Request)));
        var responses = await Task.WhenAll(lookups);
        return responses.SelectMany(r => r?.Channels ?? []);
    }

    private async Task<T?> CallAsync<T>(MetadataNode node, HttpRoute<T> route)
        where T : class
    {
        var (response, failure) = await calls.CallAsync(node.NodeId, node.Endpoint, route, drain.Over);
        if (failure is not null)
        {
            LogFailed(log, route.RelativeTarget, node.NodeId, failure);
        }

        return response;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to call {Path} of node {NodeId}, so its figures are unknown: {Reason}")]
    private static partial void LogFailed(ILogger log, string path, string nodeId, string reason);
}
