using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Coordination.Transactions;

/// <summary><c>transactions abort</c>. It ends the transaction that it has shown, and never a later one of the same producer.</summary>
internal static class AbortCommand
{
    private const string Notes = """
        Aborting an HTTP transaction needs a gateway, and leaves no timeline entry.
        """;

    private const string FlinkWarning = "Warning: if a Flink checkpoint or savepoint has prepared this transaction, "
        + "an abort loses its messages for good. Restore that job instead, which commits it.";

    private static readonly Argument<string> Id = new("transaction") { Description = "Its number, or its transactional id." };

    private static readonly Option<string?> Partition = new("--partition")
    {
        Description = "The partition of an HTTP transaction, such as orders-0.",
    };

    public static Command Create() => ClusterCommand.Create(
        "abort",
        $"Abort an open transaction, and fence its producer. {FlinkWarning}",
        AbortAsync,
        Id,
        Partition,
        Confirmation.Yes,
        ClusterCommand.Reason).WithNotes(Notes);

    private static async Task<int> AbortAsync(Asked asked, CancellationToken ct)
    {
        var id = asked.Parsed.GetValue(Id)!;
        var transaction = await FindAsync(asked.Cluster, id, asked.Parsed.GetValue(Partition), ct);
        var isKafka = transaction.TransactionalId is not null;
        if (isKafka)
        {
            await ExitCode.SayAsync(FlinkWarning);
        }

        var what = $"This aborts {transaction.Describe()}, which began {Lines.Ago(transaction.StartedAt, Machine.Time.GetUtcNow())}. "
            + $"Its messages are discarded{(isKafka ? ", and its producer is fenced" : "")}.";
        if (!await Confirmation.AskAsync(asked, id, what, ct))
        {
            return ExitCode.Wrong;
        }

        var response = await SendAsync(asked.Cluster, transaction, ct);
        var result = response.WasOpen
            ? $"Aborted {transaction.Describe()}{(isKafka ? ", and fenced its producer" : "")}."
            : $"The {transaction.Describe()} was aborted already.";
        var rest = response.IsComplete ? "" : " Some partitions still lack its marker: if that stays, run `baton status`.";
        asked.Print(response, () => asked.Output.Line(Printable.Plain(result + rest)));
        return ExitCode.Clean;
    }

    private static async Task<TransactionSummary> FindAsync(ClusterApi cluster, string id, string? partition, CancellationToken ct)
    {
        var list = await TransactionsCommand.ReadAsync(cluster, id, ct);
        var candidates = list.Transactions.Select(r => r.Transaction).Where(t => partition is null || t.Partition == partition).ToList();

        // The number wins: a client can choose another transaction's number as its transactional id.
        var byNumber = candidates.FindAll(t => Lines.Number(t.TxnId) == id);
        return (byNumber.Count > 0 ? byNumber : candidates.FindAll(t => t.TransactionalId == id)) switch
        {
            [var one] => one,
            [] when TransactionsCommand.NotChecked(list) is { } notChecked =>
                throw new CannotLookException($"No such transaction was found. {notChecked}", "Retry, or run `baton status`."),
            [] => throw new RefusedException(Printable.Plain(
                $"there is no open transaction '{id}'{(partition is null ? "" : $" in {partition}")}. `baton transactions` lists them.")),
            var several => throw new RefusedException(Printable.Plain(
                $"several partitions have a transaction {id}. Give --partition: {InWords.Few(several.ConvertAll(t => t.Partition!))}.")),
        };
    }

    private static async Task<AbortTransactionResponse> SendAsync(ClusterApi cluster, TransactionSummary transaction, CancellationToken ct)
    {
        try
        {
            if (transaction.TransactionalId is { } id)
            {
                var request = new AbortTransactionRequest(id, transaction.TxnId);
                return await MetadataClient.PostAsync(cluster, MetadataRoutes.AbortTransaction.Sending(request), ct);
            }

            var route = MessageRoutes.RollBackTransaction.At(transaction.Partition!).At(transaction.TxnId);
            await cluster.GatewayAsync(route, ct);
            return new(WasOpen: true, IsComplete: true);
        }
        catch (NoAnswerException e)
        {
            throw new CannotLookException(e.Message, "It may have been aborted: check with `baton transactions`.");
        }
    }
}
