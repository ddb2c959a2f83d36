using System.Text.Json;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Cli.Topics;

/// <summary><c>topics restore --at</c>.</summary>
internal sealed class PointInTimeRestore(Asked asked, TopicRestoreRequest request, bool withGroups)
{
    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(2));

    public async Task<int> RunAsync(CancellationToken ct)
    {
        var (chosen, response) = (request, await SendAsync<RestorePreview>(request with { DryRun = true }, ct));
        var runs = request.ToRuns();
        if (!withGroups && runs[0].Target != runs[0].Topic)
        {
            chosen = request with { WithoutGroups = true };
            response = await SendAsync<RestorePreview>(chosen with { DryRun = true }, ct);
        }

        var plans = runs.Zip(response.All(), (run, preview) => new RestorePlan(asked, run, preview, chosen.WithoutGroups)).ToList();
        if (plans.TrueForAll(plan => plan.Preview.IsDone))
        {
            return ReportDone(runs, response);
        }

        if (request.DryRun)
        {
            await ReadAsync(plans, ct);
            asked.Print(plans is [var only] ? only.ToJson() : plans.ConvertAll(plan => plan.ToJson()), () => PrintDryRun(plans));
            return ExitCode.Clean;
        }

        plans.ForEach(plan => plan.Describe(namesTopic: plans.Count > 1));
        SayAdvice(plans);
        if (!await ConfirmAsync(plans.FindAll(plan => plan.Preview.Replaces), ct))
        {
            return ExitCode.Wrong;
        }

        // An earlier run may have finished since the preview.
        var begun = await SendAsync<JsonElement>(chosen, ct);
        return begun.TryGetProperty("operationId", out _)
            ? await OperationCommands.BegunAsync(asked, begun.Deserialize<OperationAccepted>(BatonJson.Options)!, ct)
            : ReportDone(runs, begun.Deserialize<RestorePreview>(BatonJson.Options)!);
    }

    private int ReportDone(IReadOnlyList<RestoreRun> runs, RestorePreview preview)
    {
        asked.Print(preview, () =>
        {
            var earlier = runs[0] with { At = runs[0].At.AddMilliseconds(-1) };
            var again = request.Replace
                ? $"Nothing was changed. To discard what was written since, give another time, such as {earlier.ExactTime()}."
                : "Give --replace to do it again.";
            foreach (var run in runs)
            {
                var done = $"Topic {run.Target} exists, and was restored to {InWords.Time(run.At)} already.";
                asked.Say(run == runs[^1] ? $"{done} {again}" : done);
            }
        });
        return ExitCode.Clean;
    }

    private async Task ReadAsync(List<RestorePlan> plans, CancellationToken ct)
    {
        foreach (var plan in plans)
        {
            await plan.ReadAsync(_retries, ct);
        }
    }

    private void PrintDryRun(List<RestorePlan> plans)
    {
        plans.ForEach(plan => plan.Print());
        SayAdvice(plans);
        asked.Say("Nothing was changed.");
    }

    private void SayAdvice(List<RestorePlan> plans)
    {
        if (plans.Exists(plan => plan.Run.IsWhole && plan.Preview.Replaces))
        {
            asked.Say("First stop the application, and delete its local state. Transactions that are open on these topics are aborted.");
        }
    }

    private async Task<bool> ConfirmAsync(List<RestorePlan> replacing, CancellationToken ct)
    {
        if (replacing.Count == 0 || asked.Parsed.GetValue(Confirmation.Yes))
        {
            return true;
        }

        await ReadAsync(replacing, ct);
        replacing.ForEach(plan => plan.PrintOpenTransactions());
        var questions = replacing.Select(plan => $"Topic {plan.Run.Target} will be replaced, without the messages that were written after "
            + $"{InWords.Time(request.At)}. {plan.DescribeLoss()}");
        return await Confirmation.AskAsync(asked, replacing[0].Run.Target, string.Join(Environment.NewLine, questions), ct);
    }

    private Task<T> SendAsync<T>(TopicRestoreRequest body, CancellationToken ct) =>
        _retries.RunAsync(end => asked.Cluster.AdminAsync<T>(HttpMethod.Post, "api/topics/restore", body, end), ct);
}
