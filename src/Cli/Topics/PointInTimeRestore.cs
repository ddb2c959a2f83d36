using System.Text.Json;
using Baton.Cli.Clusters;
using Baton.Cli.Operations;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Restore;
using Spectre.Console;

namespace Baton.Cli.Topics;

/// <summary><c>topics restore --at</c>.</summary>
internal sealed class PointInTimeRestore(Asked asked, TopicRestoreRequest request)
{
    private const int PartitionsAtOnce = 8;

    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(2));

    private string Target => request.NewName ?? request.Topic;

    public async Task<int> RunAsync(CancellationToken ct)
    {
        var preview = await SendAsync<RestorePreview>(request with { DryRun = true }, ct);
        if (preview.IsDone)
        {
            return ReportDone(preview);
        }

        if (request.DryRun)
        {
            var partitions = await ReadPartitionsAsync(preview, ct);
            asked.Print(
                new { Partitions = partitions, preview.Configs, preview.Groups, preview.Warnings, preview.Replaces },
                () => Print(preview, partitions));
            return ExitCode.Clean;
        }

        Describe(preview);
        var question = $"Topic {Target} will be replaced, without the messages that were written after {InWords.Time(request.At)}.";
        if (preview.Replaces && !await Confirmation.AskAsync(asked, Target, question, ct))
        {
            return ExitCode.Wrong;
        }

        // An earlier run may have finished since the preview.
        var response = await SendAsync<JsonElement>(request, ct);
        return response.TryGetProperty("operationId", out _)
            ? await OperationCommands.BegunAsync(asked, response.Deserialize<OperationAccepted>(BatonJson.Options)!, ct)
            : ReportDone(response.Deserialize<RestorePreview>(BatonJson.Options)!);
    }

    private static string Range(long start, long end) => start < end ? $"{Lines.Number(start)}..{Lines.Number(end - 1)}" : "none";

    private int ReportDone(RestorePreview preview)
    {
        var line = $"Topic {Target} exists, and was restored to {InWords.Time(request.At)} already. Give --replace to do it again.";
        asked.Print(preview, () => asked.Say(line));
        return ExitCode.Clean;
    }

    private void Print(RestorePreview preview, List<PastPartition> partitions)
    {
        asked.Say($"Would restore topic {request.Topic}{(request.NewName is null ? "" : $" as {Target}")} to {InWords.Time(request.At)}.");
        var table = Lines.Columns("PARTITION", "OFFSETS", "SIZE", "DELETED SINCE", "LEFT OUT");
        foreach (var (index, p) in partitions.Index())
        {
            table.AddRow(
                Lines.Number(index),
                Range(p.StartOffset, p.EndOffset),
                Lines.Bytes(p.Bytes),
                Range(p.StartOffset, Math.Min(p.CurrentStartOffset, p.EndOffset)),
                Range(p.EndOffset, p.CurrentEndOffset));
        }

        asked.Output.Console.Write(table);
        asked.Say($"The committed records of {Lines.Count(partitions.Sum(p => p.EndOffset - p.StartOffset), "offset")} return. "
            + "A partition ends earlier if a transaction was open then.");
        Describe(preview);
        asked.Say($"{(preview.Replaces ? $"The present topic {Target} would be deleted, and stay restorable. " : "")}Nothing was changed.");
    }

    private void Describe(RestorePreview preview)
    {
        foreach (var config in preview.Configs)
        {
            asked.Say($"Config {config.Name} returns to {config.Then ?? "the default"}. It is {config.Now ?? "the default"} now.");
        }

        asked.Say(preview.Groups.Count == 0 ? "No group had offsets then." : $"Group offsets return for {InWords.Few(preview.Groups)}.");
        foreach (var warning in preview.Warnings)
        {
            asked.Say(warning);
        }
    }

    private async Task<List<PastPartition>> ReadPartitionsAsync(RestorePreview preview, CancellationToken ct)
    {
        var partitions = new List<PastPartition>();
        foreach (var channels in preview.Channels.Chunk(PartitionsAtOnce))
        {
            partitions.AddRange(await Task.WhenAll(channels.Select(channel => _retries.RunAsync(
                end => asked.Cluster.GetAsync<PastPartition>($"api/channels/{channel}/past?at={TimeText.Exact(request.At)}", end), ct))));
        }

        return partitions;
    }

    private Task<T> SendAsync<T>(TopicRestoreRequest body, CancellationToken ct)
    {
        return _retries.RunAsync(OnceAsync, ct);

        async Task<T> OnceAsync(CancellationToken end)
        {
            try
            {
                return await asked.Cluster.AdminAsync<T>(HttpMethod.Post, "api/topics/restore", body, end);
            }
            catch (Exception e) when (ClusterApi.IsUnknownRoute(e))
            {
                throw new RefusedException($"The control plane runs a version without {Feature.PointInTimeRestores.Name}. Upgrade it.");
            }
        }
    }
}
