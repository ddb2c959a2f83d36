using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Promotion;

/// <summary>Restores whose result a promoted cluster had not copied. An application must not start on their topics.</summary>
internal static class IncompleteRestores
{
    /// <summary>Prints a warning for each. The promotion has succeeded, so a failure to list them is only reported.</summary>
    public static async Task SayAfterPromotionAsync(Asked asked, CancellationToken ct)
    {
        RestoreList list;
        try
        {
            list = await asked.Cluster.CallAsync(RestoreRoutes.ListRestores, ct);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            asked.Say($"Could not check for incomplete restores: {e.Message} Run `baton status` before you start applications.");
            return;
        }

        var swapped = list.Restores.Where(restore => restore.State is RestoreState.Swapped or RestoreState.Done);
        foreach (var restore in swapped.Where(restore => restore.Problem is not null))
        {
            var undo = UndoCommands.UndoRestore(restore.Id) + asked.Cluster.Cluster.Argument;
            asked.Say($"Restore {restore.Id} of {InWords.Few(restore.Topics)} is incomplete. {restore.Problem} "
                + $"Do not start its application before you have run `{undo}`.");
        }
    }
}
