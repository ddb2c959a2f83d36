using System.Text.Json;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Restore;

/// <summary><c>topics restore</c> with <c>--list</c>, <c>--follow</c>, <c>--cancel</c> or <c>--undo</c>.</summary>
internal sealed class RestoreById(Asked asked)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(2));

    /// <summary>The dry run of a request that is running.</summary>
    public static int ReportRunning(Asked asked, RestorePreview plan)
    {
        asked.Print(plan, () => asked.Say($"This request is running already. `{RestoreLines.Follow(plan.Id!)}` shows how far it is."));
        return ExitCode.Clean;
    }

    public async Task<int> ListAsync(CancellationToken ct)
    {
        var list = await CallAsync(RestoreRoutes.ListRestores, ct);
        asked.Print(list.Restores, () =>
        {
            var table = Lines.Columns("ID", "STATE", "STARTED", "RETURNS TO", "TOPICS", "GROUPS", "UNDOES");
            foreach (var restore in list.Restores)
            {
                table.AddRow(
                    Printable.Cell(restore.Id),
                    StateOf(restore),
                    InWords.Time(restore.StartedAt),
                    InWords.Time(restore.Moment),
                    Printable.Cell(InWords.Few(restore.Topics)),
                    Printable.Cell(restore.Groups.Count == 0 ? "-" : InWords.Few(restore.Groups)),
                    Printable.Cell(restore.Undoes ?? "-"));
            }

            asked.Output.Rows(table, "restore");
        });
        return ExitCode.Clean;
    }

    /// <summary>The operation shows the copy's progress, but only the cluster that has begun the restore has one.</summary>
    public async Task<int> FollowAsync(string id, CancellationToken ct)
    {
        var restore = await ReadAsync(id, ct);
        asked.Say($"Request: {restore.Command}");
        var waits = asked.Parsed.GetValue(OperationCommands.Wait);
        if (waits && IsRunning(restore) && await HasRunningOperationAsync(id, ct))
        {
            await OperationWatch.FollowAsync(asked, id, ct);
        }

        string? shown = null;
        for (restore = await ReadAsync(id, ct); IsRunning(restore); restore = await ReadAsync(id, ct))
        {
            var line = $"Restore {id} is {StateOf(restore)}. {restore.WaitsFor}";
            if (line != shown)
            {
                asked.Say(line);
                shown = line;
            }

            if (!waits)
            {
                break;
            }

            await PauseAsync(id, ct);
        }

        Print(restore);
        return restore.State > RestoreState.Done || restore.Problem is not null ? ExitCode.Wrong : ExitCode.Clean;
    }

    public async Task<int> CancelAsync(string id, CancellationToken ct)
    {
        Print(await CallAsync(RestoreRoutes.CancelRestore.At(id), ct));
        return ExitCode.Clean;
    }

    public async Task<int> UndoAsync(string id, bool isDryRun, CancellationToken ct)
    {
        var plan = await CallAsync(RestoreRoutes.UndoRestore.At(id).WithFlag(InQuery.DryRun), ct);
        if (plan.IsDone)
        {
            return ReportUndone(id, plan);
        }

        if (isDryRun)
        {
            return plan.IsRunning ? ReportRunning(asked, plan) : PrintDryRun(plan);
        }

        if (!plan.IsRunning && !await ConfirmAsync(plan, ct))
        {
            return ExitCode.Wrong;
        }

        var begun = await CallAsync(RestoreRoutes.UndoRestore.At(id).As<JsonElement>(), ct);
        return begun.TryGetProperty("operationId", out _)
            ? await OperationCommands.BegunAsync(asked, begun.Deserialize<OperationAccepted>(BatonJson.Options)!, ct)
            : ReportUndone(id, begun.Deserialize<RestorePreview>(BatonJson.Options)!);
    }

    private static bool IsRunning(RestoreView restore) => restore.State <= RestoreState.Swapped;

    private static string StateOf(RestoreView restore) => restore switch
    {
        { State: RestoreState.Creating or RestoreState.Copying } => "copying",
        { State: RestoreState.Ready } => "waiting",
        { State: RestoreState.Swapped } => "opening",
        { State: RestoreState.Done, Problem: not null } => "incomplete",
        _ => restore.State.ToString().ToLowerInvariant(),
    };

    private static List<string> LossesOf(RestorePreview plan) =>
    [
        .. plan.All().Where(topic => topic.Replaces).Select(topic =>
            $"The present topic {topic.Topic} will be deleted, with what was written after {InWords.Time(plan.Moment!.Value)}."),
    ];

    private int PrintDryRun(RestorePreview plan)
    {
        asked.Print(plan, () =>
        {
            Describe(plan);
            RestorePlanText.EndDryRun(asked, [.. RestorePlanText.WarningsOf(plan), .. LossesOf(plan)]);
        });
        return ExitCode.Clean;
    }

    private Task<bool> ConfirmAsync(RestorePreview plan, CancellationToken ct)
    {
        Describe(plan);
        return RestorePlanText.ConfirmAsync(asked, RestorePlanText.WarningsOf(plan), LossesOf(plan), plan.Topic!, ct);
    }

    private void Describe(RestorePreview plan)
    {
        foreach (var topic in plan.All())
        {
            RestorePlanText.Describe(asked, topic, withoutGroups: false, namesTopic: true);
        }
    }

    private int ReportUndone(string id, RestorePreview plan)
    {
        asked.Print(plan, () => asked.Say($"Restore {id} was undone already, by {plan.Id}. Nothing was changed."));
        return ExitCode.Clean;
    }

    private void Print(RestoreView restore) => asked.Print(restore, () =>
    {
        // The summary of a failed restore has its problem.
        var problem = restore.State == RestoreState.Done ? restore.Problem : null;
        string?[] lines = [.. restore.Summary, problem, restore.Warning, restore.UndoAdvice];
        foreach (var line in lines.OfType<string>())
        {
            asked.Say(line);
        }
    });

    private async Task<bool> HasRunningOperationAsync(string id, CancellationToken ct) =>
        (await OperationCommand.RunningAsync(asked.Cluster, ct)).Any(operation => operation.Id == id);

    private async Task PauseAsync(string id, CancellationToken ct)
    {
        try
        {
            await Task.Delay(PollInterval, Machine.Time, ct);
        }
        catch (OperationCanceledException)
        {
            throw OperationWatch.Left(asked, id);
        }
    }

    private Task<RestoreView> ReadAsync(string id, CancellationToken ct) => CallAsync(RestoreRoutes.ReadRestore.At(id), ct);

    private Task<T> CallAsync<T>(HttpRoute<T> route, CancellationToken ct) =>
        _retries.RunAsync(end => asked.Cluster.CallAsync(route, end), ct);
}
