using System.CommandLine;
using Baton.Cli.Access;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;

namespace Baton.Cli.Log.Import;

/// <summary><c>import quotas</c>: sets the source's byte rates in Baton. It removes none, and can be repeated.</summary>
internal static class ImportQuotasCommand
{
    public static Command Create() => ImportSession.Command(
        "quotas",
        "Copy the source's byte rate quotas, and name its other quotas.",
        RunAsync,
        ImportSession.DryRun,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(ImportSession session, CancellationToken ct)
    {
        var asked = session.Asked;
        await session.Target.CheckAsync(ct);
        var imported = ImportedQuotas.Of(await session.ReadAsync((cluster, end) => cluster.Admin.QuotasAsync(end), ct));
        var added = imported.Quotas.Except(await session.Target.QuotasAsync(ct)).ToList();
        added.ForEach(quota => asked.Say($"+ {QuotaCommands.TextOf(quota)}"));
        imported.Problems.ForEach(problem => asked.Say($"! {problem}."));
        var what = Lines.Count(added.Count, "quota");
        if (session.IsDryRun)
        {
            await DryRunChecks.RequireWritableAsync(asked, topics: null, endsImport: false, ct);
        }
        else if (added.Count > 0)
        {
            var effect = $"This sets {what} in Baton. A rate applies at each gateway, as it did at each broker.";
            if (!await Confirmation.AskAsync(asked, "quotas", effect, ct))
            {
                return ExitCode.Wrong;
            }

            foreach (var chunk in added.Chunk(MetadataLimits.MaxCommandsPerRequest))
            {
                await session.Target.SetQuotasAsync(chunk, ct);
            }
        }

        var result = new { DryRun = session.IsDryRun, Added = added, Existing = imported.Quotas.Count - added.Count, imported.Problems };
        var line = session.IsDryRun ? $"Dry run: nothing was changed. This would copy {what}." : $"Copied {what}.";
        asked.Print(result, () => asked.Say(line));
        return imported.Problems.Count > 0 ? ExitCode.Wrong : ExitCode.Clean;
    }
}
