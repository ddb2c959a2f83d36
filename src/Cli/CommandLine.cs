using System.CommandLine;
using System.CommandLine.Help;
using Baton.Cli.Access;
using Baton.Cli.Access.Login;
using Baton.Cli.Cluster.Deploy;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Coordination.Groups;
using Baton.Cli.Coordination.Transactions;
using Baton.Cli.Failover;
using Baton.Cli.Log.Broadcasts;
using Baton.Cli.Log.Import;
using Baton.Cli.Log.Wal;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Monitoring.Drill;
using Baton.Cli.Monitoring.Status;
using Baton.Cli.Monitoring.Timeline;
using Baton.Cli.Pairs;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Pairs.Verify;
using Baton.Cli.Promotion;
using Baton.Cli.Promotion.Salvage;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Recovery;
using Baton.Cli.Repair;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.DevHost.Commands;

namespace Baton.Cli;

/// <summary>All commands.</summary>
internal static class CommandLine
{
    private const string Local = "local";

    private const string Notes = """
        An unknown option is an error, so put `--` before a name or a message that begins with a dash.

        Durations are written as `500ms`, `1h30m`, `7d` or `PT30M`. A bare number is milliseconds for `rpo`
        and configs, minutes for `--minutes`, and otherwise seconds. `pause --for` and `witness set --delay`
        need a unit. Sizes are bytes, or `1GB` (1000³) and `1GiB` (1024³).

        Ctrl-C leaves a long operation running, and prints how to follow it. Redirected output has one line
        per item and no colours. `NO_COLOR` is supported.
        """;

    public static RootCommand Root { get; } = new RootCommand(
        "Inspect and manage a Baton cluster. Exit code: 0 success or healthy; 1 something is wrong, or the cluster rejected the request; "
        + "2 the cluster could not be queried.")
    {
        LoginCommand.Login(),
        LoginCommand.Logout(),
        ConnectCommand.Create(),
        ClustersCommand.Create(),
        DeployCommand.Create(),
        StatusCommand.Create(),
        TimelineCommand.Create(),
        PromoteCommand.Create(),
        ConfirmPrimaryCommand.Create(),
        SwitchoverCommand.Create(),
        AttachCommand.Create(),
        DetachCommand.Create(),
        RpoCommand.Create(),
        WitnessCommand.Create(),
        VerifyClustersCommand.Create(),
        FailoverCommand.Create(),
        PauseCommands.Pause(),
        PauseCommands.Resume(),
        OperationCommands.CreateChannel(),
        OperationCommands.Move(),
        DrainCommand.Create(),
        RebalanceCommand.Create(),
        OperationCommand.Create(),
        BroadcastsCommand.Create(),
        RecoveryCommand.Create(),
        RepairCommand.Create(),
        SalvageCommand.Create(),
        TopicsCommand.Create(),
        GroupsCommand.Create(),
        TransactionsCommand.Create(),
        UsersCommand.Create(),
        ImportCommand.Create(),
        DoctorCommand.Create(),
        QueuesCommand.Create(),
        DrillCommand.Create(),
        WalCommand.Create(),
        DevHostCommand.Create(Local),
        Completion.Create(),
    }.WithNotes(Notes);

    /// <summary>Runs one, on this machine or on <paramref name="ports"/>, and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] args, MachinePorts? ports = null)
    {
        Machine.Use(ports);
        var (parsed, errors) = TypedLine.Parse(Root, args);

        // As an argument of `users`, the name would also be accepted before each subcommand.
        if (args is ["users", .. var rest] && parsed is { CommandResult.Command.Name: "users", UnmatchedTokens: [_] })
        {
            (parsed, errors) = TypedLine.Parse(Root, ["users", "show", .. rest]);
        }

        if (errors.Count > 0)
        {
            return await ExitCode.CannotLookAsync(string.Join(Environment.NewLine, errors.Select(Printable.Plain)), "See --help.");
        }

        if (args is [Local, ..])
        {
            return await DevHostCommand.RunAsync(parsed);
        }

        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false };
        if (ports is not null)
        {
            (invocation.Output, invocation.Error, invocation.ProcessTerminationTimeout) = (ports.Output, ports.Error, null);
        }

        var exitCode = await parsed.InvokeAsync(invocation);
        if (parsed.Action is HelpAction && HelpNotes.Of(parsed.CommandResult.Command) is { } notes)
        {
            await invocation.Output.WriteLineAsync(notes);
        }

        return exitCode;
    }
}
