using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;

namespace Baton.Cli.Promotion;

/// <summary><c>confirm-primary</c>: ends the wait of a <see cref="ReturningPrimary"/>.</summary>
internal static class ConfirmPrimaryCommand
{
    public static Command Create() => ClusterCommand.Create(
        "confirm-primary",
        "On a primary that was down and cannot reach its secondary: confirm that the secondary was not promoted, so that writes go on.",
        RunAsync,
        ClusterCommand.Reason,
        Confirmation.Yes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken ct)
    {
        var id = (await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct)).ClusterId;
        var what = $"{id} will go on as the primary. If a secondary was promoted after all, the failback loses what {id} acknowledges now.";
        if (!await Confirmation.AskAsync(asked, id, what, ct))
        {
            return ExitCode.Wrong;
        }

        var status = await SendAsync(asked.Cluster, ct);
        var result = status.AwaitsPeer ? $"A node of {id} still waits: it must reach the metadata leader." : $"{id} is the primary.";
        asked.Print(status, () =>
        {
            foreach (var line in status.Problems.Append(result))
            {
                asked.Output.Line(Printable.Plain(line));
            }
        });
        return status.AwaitsPeer ? ExitCode.Wrong : ExitCode.Clean;
    }

    private static Task<MirrorStatus> SendAsync(ClusterApi cluster, CancellationToken ct) =>
        cluster.CallAsync(PairRoutes.ConfirmPrimary, ct);
}
