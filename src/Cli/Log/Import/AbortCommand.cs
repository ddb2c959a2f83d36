using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary><c>import abort</c>: ends imports without the source, which may be gone.</summary>
internal static class AbortCommand
{
    private static readonly Option<bool> Keep = new("--keep")
    {
        Description = "Keep the topics and make them writable as they are. No check is made, and no group's offsets are copied.",
    };

    public static Command Create() => ClusterCommand.Create(
        "abort",
        "Abandon an import: delete the topics that are being imported. The source is not contacted.",
        RunAsync,
        ImportSession.Include,
        ImportSession.Exclude,
        Keep,
        ImportSession.DryRun,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var filter = ImportSession.FilterOf(asked);
        var (keeps, isDryRun) = (asked.Parsed.GetValue(Keep), asked.Parsed.GetValue(ImportSession.DryRun));
        var target = await ImportTarget.ConnectAsync(asked.Cluster, new CallRetries(ImportSession.Timeout), ct);
        var topics = (await ImportingAsync(target, ct)).FindAll(topic => filter.Matches(KafkaNames.Of(topic)));
        if (topics.Count > 0 && isDryRun)
        {
            await DryRunChecks.RequireWritableAsync(asked, topics.Select(KafkaNames.Of), endsImport: keeps, ct);
        }
        else if (topics.Count > 0)
        {
            var what = keeps ? "will be made writable, complete or not" : "will be deleted in Baton with all records that were copied";
            if (!await Confirmation.AskAsync(asked, "abort", $"{NamesOf(topics)} {what}.", ct))
            {
                return ExitCode.Wrong;
            }

            // A topic that was cut over while the operator typed may have records that the source lacks.
            topics = [.. (await ImportingAsync(target, ct)).IntersectBy(topics.Select(topic => topic.TopicId), topic => topic.TopicId)];
            if (keeps)
            {
                await target.FinishAsync(topics, unclean: topics.ConvertAll(KafkaNames.Of), checkAsync: null, ct);
            }
            else
            {
                await DeleteAsync(target, topics, ct);
            }
        }

        if (keeps && topics.Count > 0)
        {
            asked.Say($"Warning: {UncleanCutover.WarningFor(topics.ConvertAll(KafkaNames.Of))}.");
        }

        var line = topics.Count == 0 ? "No selected topic is being imported."
            : isDryRun ? $"Dry run: nothing was changed. This would end the import of {NamesOf(topics)}."
            : keeps ? $"Made {NamesOf(topics)} writable."
            : $"Deleted {NamesOf(topics)}.";
        asked.Print(new { DryRun = isDryRun, Kept = keeps, Topics = topics.Select(KafkaNames.Of) }, () => asked.Say(line));
        return ExitCode.Clean;
    }

    private static async Task DeleteAsync(ImportTarget target, List<TopicView> topics, CancellationToken ct)
    {
        foreach (var topic in topics)
        {
            try
            {
                await target.ChangeAsync([new DeleteTopic(topic.Name, topic.TopicId)], ct);
            }
            catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound))
            {
                // An attempt whose response was lost has deleted it.
            }
        }
    }

    private static async Task<List<TopicView>> ImportingAsync(ImportTarget target, CancellationToken ct) =>
        [.. (await target.TopicsAsync(ct)).Topics.Where(topic => topic.Lifecycle() is TopicLifecycle.Importing)];

    private static string NamesOf(List<TopicView> topics) =>
        $"{Lines.Count(topics.Count, "topic")} ({InWords.Few(topics.ConvertAll(KafkaNames.Of))})";
}
