using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary><c>import</c>: copies topics from a Kafka cluster, at the same offsets.</summary>
internal static class ImportCommand
{
    private static readonly Option<bool> Once = new("--once") { Description = "End after copying what the source has now." };

    public static Command Create()
    {
        var command = ImportSession.Command(
            "import",
            "Copy topics from a Kafka cluster at the same offsets, and follow it until the cutover. Run it again to resume.",
            RunAsync,
            ImportSession.DryRun,
            Once,
            ClusterCommand.Reason);
        command.Subcommands.Add(CutoverCommand.Create());
        command.Subcommands.Add(VerifyImportCommand.Create());
        command.Subcommands.Add(ImportAclsCommand.Create());
        command.Subcommands.Add(ImportQuotasCommand.Create());
        command.Subcommands.Add(AbortCommand.Create());
        return command;
    }

    private static async Task<int> RunAsync(ImportSession session, CancellationToken ct)
    {
        var asked = session.Asked;
        await session.Target.CheckAsync(ct);
        var plan = await (await ImportPlan.ReadAsync(session, ct)).WithConfigsAsync(session, ct);
        if (plan.Topics.Count == 0)
        {
            throw ImportPlan.NoTopic(session);
        }

        if (session.IsDryRun)
        {
            return await ImportPreview.ShowAsync(session, plan, ct);
        }

        await using var run = new ImportRun(session);
        var applied = await run.AddAsync(plan, ct);
        if (run.Partitions.Count > 0)
        {
            ImportPreview.NotesOf(applied).ForEach(note => asked.Say($"Note: {note}."));
            asked.Say($"Importing {Lines.Count(applied.Usable.Count(), "topic")} with {Lines.Count(run.Partitions.Count, "partition")}. "
                + "They are read-only in Baton until `baton import cutover`.");
            await (asked.Parsed.GetValue(Once) ? run.CatchUpAsync(ct) : run.FollowAsync(ct));
        }

        var result = new
        {
            run.CopiedBytes,
            Partitions = run.Partitions.Select(p =>
                new { p.Id.Topic, Partition = p.Id.Index, EndOffset = p.Copied, p.Lag, p.Problem, p.SkippedOffsets }),
            Skipped = run.Skipped.Select(topic => new { Topic = topic.Key, Problem = topic.Value }),
        };
        asked.Print(result, () => asked.Say(run.HasProblems ? "The import is incomplete: see the errors above." : "Done."));
        return run.HasProblems ? ExitCode.Wrong : ExitCode.Clean;
    }
}
