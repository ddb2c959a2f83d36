using System.CommandLine;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Coordination.Transactions;

/// <summary><c>transactions</c>: lists the open transactions of Kafka and HTTP clients.</summary>
internal static class TransactionsCommand
{
    public static Command Create()
    {
        var command = ClusterCommand.Create("transactions", "Show open transactions, or abort one.", ListAsync);
        command.Subcommands.Add(ClusterCommand.Create("list", "Show open transactions, the oldest first.", ListAsync));
        command.Subcommands.Add(AbortCommand.Create());
        return command;
    }

    /// <summary>Those with this number or transactional id, or all for null.</summary>
    public static async Task<TransactionList> ReadAsync(ClusterApi cluster, string? id, CancellationToken ct)
    {
        var route = StatusRoutes.ListOpenTransactions.With(InQuery.Id, id);
        return (await MetadataClient.FirstResponseAsync(cluster, route, ct)).Response;
    }

    /// <summary>What the list may lack, as a sentence; null if every node has responded.</summary>
    public static string? NotChecked(TransactionList list) => list.UnknownNodes.Count == 0 ? null
        : Printable.Plain($"HTTP transactions could not be listed on {InWords.Few(list.UnknownNodes)}.");

    private static async Task<int> ListAsync(Asked asked, CancellationToken ct)
    {
        var list = await ReadAsync(asked.Cluster, null, ct);
        asked.Print(list, () => Print(asked.Output, list));
        return ExitCode.Clean;
    }

    private static void Print(Output output, TransactionList list)
    {
        var now = Machine.Time.GetUtcNow();
        var table = Lines.Columns("TRANSACTION", "TRANSACTIONAL ID", "STATE", "AGE", "TIMES OUT IN", "WRITES TO", "OFFSETS OF");
        foreach (var (transaction, topics, groups) in list.Transactions)
        {
            table.AddRow(
                Lines.Number(transaction.TxnId),
                Printable.Cell(transaction.TransactionalId ?? "(HTTP)"),
                $"{transaction.Phase ?? TransactionPhase.Ongoing}",
                Lines.Span((now - transaction.StartedAt).TotalMilliseconds),
                transaction.ExpiresAt is { } at ? Lines.Span((at - now).TotalMilliseconds) : "-",
                Printable.Cell(transaction.Partition ?? Few(topics)),
                Printable.Cell(Few(groups)));
        }

        output.Rows(table, "open transaction");
        if (list.Total > list.Transactions.Count)
        {
            output.Line($"These are the oldest of {list.Total}.");
        }

        if (NotChecked(list) is { } notChecked)
        {
            output.Line(notChecked);
        }

        static string Few(IReadOnlyList<string> names) => names.Count == 0 ? "-" : InWords.Few(names);
    }
}
