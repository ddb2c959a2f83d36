using System.Text.Json;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Restore;

/// <summary><c>topics restore --at</c>.</summary>
internal sealed class PointInTimeRestore(Asked asked, TopicRestoreRequest body)
{
    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(2));

    public async Task<int> RunAsync(CancellationToken ct)
    {
        var plan = await SendAsync<RestorePreview>(body with { DryRun = true }, ct);
        var request = body.ToRequest();
        if (plan.All().All(topic => topic.IsDone))
        {
            return ReportDone(request, plan);
        }

        if (body.DryRun)
        {
            return plan.IsRunning ? RestoreById.ReportRunning(asked, plan) : await PrintDryRunAsync(request, plan, ct);
        }

        if (!plan.IsRunning && !await ConfirmAsync(request, plan, ct))
        {
            return ExitCode.Wrong;
        }

        // An earlier run may have finished since the plan.
        var begun = await SendAsync<JsonElement>(body, ct);
        return begun.TryGetProperty("operationId", out _)
            ? await OperationCommands.BegunAsync(asked, begun.Deserialize<OperationAccepted>(BatonJson.Options)!, ct)
            : ReportDone(request, begun.Deserialize<RestorePreview>(BatonJson.Options)!);
    }

    private int ReportDone(RestoreRequest request, RestorePreview plan)
    {
        asked.Print(plan, () =>
        {
            var earlier = InWords.ExactTime(body.At.AddMilliseconds(-1));
            var again = request.Replaces
                ? $"Nothing was changed. To discard what was written since, give another time, such as {earlier}."
                : "Give --replace to do it again.";
            foreach (var topic in request.Topics)
            {
                var done = $"Topic {request.TargetOf(topic)} exists, and was restored to {InWords.Time(plan.Moment ?? body.At)} already.";
                asked.Say(topic == request.Topics[^1] ? $"{done} {again}" : done);
            }
        });
        return ExitCode.Clean;
    }

    private async Task<int> PrintDryRunAsync(RestoreRequest request, RestorePreview plan, CancellationToken ct)
    {
        var topics = await ReadAsync(request, plan.All(), ct);
        asked.Print(topics is [var only] ? only.ToJson() : topics.ConvertAll(topic => topic.ToJson()), () =>
        {
            topics.ForEach(topic => topic.Print());
            RestorePlanText.EndDryRun(asked, RestorePlanText.WarningsOf(plan));
        });
        return ExitCode.Clean;
    }

    private async Task<bool> ConfirmAsync(RestoreRequest request, RestorePreview plan, CancellationToken ct)
    {
        foreach (var topic in plan.All())
        {
            RestorePlanText.Describe(asked, topic, request.WithoutGroups, namesTopic: request.Topics.Count > 1);
        }

        var replacing = await ReadAsync(request, plan.All().Where(topic => topic.Replaces), ct);
        var losses = replacing.ConvertAll(topic => $"Topic {topic.Target} will be replaced, without the messages that were written after "
            + $"{InWords.Time(plan.Moment ?? body.At)}. {topic.DescribeLoss()}");
        var name = replacing.FirstOrDefault()?.Target ?? "";
        return await RestorePlanText.ConfirmAsync(asked, RestorePlanText.WarningsOf(plan), losses, name, ct);
    }

    private async Task<List<RestoredPartitions>> ReadAsync(
        RestoreRequest request, IEnumerable<RestorePreview> previews, CancellationToken ct)
    {
        var topics = previews.Select(preview => new RestoredPartitions(asked, request, preview)).ToList();
        foreach (var topic in topics)
        {
            await topic.ReadAsync(_retries, ct);
        }

        return topics;
    }

    private Task<T> SendAsync<T>(TopicRestoreRequest sent, CancellationToken ct) =>
        _retries.RunAsync(end => asked.Cluster.CallAsync(RestoreRoutes.RestoreTopic.Sending(sent).As<T>(), end), ct);
}
