using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary><c>import acls</c>: adds the source's ACLs to Baton's. It removes none, and can be repeated.</summary>
internal static class ImportAclsCommand
{
    public static Command Create() => ImportSession.Command(
        "acls",
        "Copy the source's ACLs. One that Baton cannot hold is named, and never results in more rights.",
        RunAsync,
        ImportSession.DryRun,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(ImportSession session, CancellationToken ct)
    {
        var asked = session.Asked;
        await session.Target.CheckAsync(ct);
        var source = await session.ReadAsync((cluster, end) => cluster.Admin.AclsAsync(end), ct)
            ?? throw new RefusedException("the source has no authorizer, and so no ACLs. Give rights with `baton users grant`.");
        var plan = await ImportPlan.ReadAsync(session, ct);
        if (plan.SelectedNames(session) is [])
        {
            throw ImportPlan.NoTopic(session);
        }

        var imported = ImportedAcls.Of(source, plan.SelectedNames(session));
        var baton = await session.Target.UsersAsync(ct);
        var added = imported.Acls.Except(baton.Acls).ToList();
        if (baton.Acls.Count + added.Count is var total && total > Caps.Acls.Max)
        {
            throw new RefusedException($"Baton would have {total} ACLs, and takes at most {Caps.Acls.Max}. {Caps.Acls.Fix}");
        }

        var warnings = WarningsOf(imported, baton, plan).ToList();
        added.ForEach(acl => asked.Say($"+ {ImportedAcls.TextOf(acl)}"));
        imported.Problems.ToList().ForEach(problem => asked.Say($"! {problem}."));
        warnings.ForEach(warning => asked.Say($"Warning: {warning}."));
        var what = Lines.Count(added.Count, "ACL");
        if (added.Count > 0 && !await WriteAsync(session, added, ct))
        {
            return ExitCode.Wrong;
        }

        var existing = imported.Acls.Count - added.Count;
        var line = session.IsDryRun ? $"Dry run: nothing was changed. This would copy {what}." : $"Copied {what}.";
        var result = new { DryRun = session.IsDryRun, Added = added, Existing = existing, imported.Problems, Warnings = warnings };
        asked.Print(result, () => asked.Say(existing > 0 ? $"{line} Baton has {existing} more of them already." : line));
        return imported.Problems.Count > 0 ? ExitCode.Wrong : ExitCode.Clean;
    }

    /// <summary>Returns false if the operator declines.</summary>
    private static async Task<bool> WriteAsync(ImportSession session, List<Acl> acls, CancellationToken ct)
    {
        if (session.IsDryRun)
        {
            await DryRunChecks.RequireWritableAsync(session.Asked, topics: null, endsImport: false, ct);
            return true;
        }

        if (!await Confirmation.AskAsync(session.Asked, "acls", $"This adds {Lines.Count(acls.Count, "ACL")} to Baton.", ct))
        {
            return false;
        }

        foreach (var chunk in acls.Chunk(MetadataLimits.MaxAclsPerCommand))
        {
            await session.Target.ChangeAsync([new CreateAcls(chunk)], ct);
        }

        return true;
    }

    // ACLs go by names, so they also meet what Baton has of its own.
    private static IEnumerable<string> WarningsOf(ImportedAcls imported, UsersView baton, ImportPlan plan)
    {
        var named = imported.Acls.Select(acl => acl.User).ToHashSet(StringComparer.Ordinal);
        var users = baton.Users.Select(user => user.Name).ToList();
        if (named.Except([Acl.Wildcard, .. users], StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } missing)
        {
            yield return $"these users cannot log in before `baton users add`: {string.Join(", ", missing)}";
        }

        if (named.Contains(Acl.Wildcard) && users.Count > 0)
        {
            yield return $"the ACLs for User:* also apply to the users that Baton has: {InWords.Few(users)}";
        }

        var reached = plan.Existing.Where(topic => topic.Lifecycle() is not TopicLifecycle.Importing).Select(KafkaNames.Of)
            .Where(name => imported.Acls.Any(acl => acl.Matches(AclResource.Topic, name)))
            .ToList();
        if (reached.Count > 0)
        {
            yield return $"the ACLs also apply to topics in Baton that are not being imported: {InWords.Few(reached)}";
        }

        if (baton.Acls.Except(imported.Acls).Select(ImportedAcls.TextOf).ToList() is { Count: > 0 } kept)
        {
            yield return $"Baton keeps its other ACLs, also those that the source has revoked since an earlier copy: {InWords.Few(kept)}";
        }
    }
}
