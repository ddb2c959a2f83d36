using System.Text.Json;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Promotion;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>One repair job's dealings with the transaction coordinator. <see cref="GapPlanner.Consult"/> has the rule.</summary>
/// <remarks>
/// <code>
/// step                 writes                      a crash behind it leaves
/// read the metadata    nothing                     the damage
/// abort and fence      the metadata: Aborting      the damage, and a transaction that can no longer commit
/// rewrite the log      gaps and commit markers     a whole log. The coordinator writes the markers that are still missing
/// </code>
/// A transaction that commits before its abort keeps its readable records, because the gap leaves it open for its marker.
/// <para>
/// After a promotion the coordinator decides nothing until every partition is open. A lossless promotion would then let an ongoing
/// transaction continue, so the abort makes it time out at that moment.
/// </para>
/// </remarks>
internal sealed class TransactionRepair(
    MetadataCopy copy, CatchUpAsync catchUp, MetadataForwarder forwarder, IOptions<ClusterSettings> cluster)
{
    private const int AbortsAtOnce = 32;

    /// <summary>Why the coordinator did not respond. It is not asked again, or each partition would wait for the timeout.</summary>
    private volatile string? _failure;

    /// <summary>Completes the plan and the report of a log that was just scanned. It changes nothing at the coordinator.</summary>
    public async Task<ChannelRepair> PlanAsync(RepairPlan plan, ChannelRepair report, CancellationToken ct)
    {
        if (!PartitionChannels.MayBePartition(report.Channel) || !plan.HasGaps)
        {
            return report;
        }

        if (await CatchUpAsync(ct) is { } failure)
        {
            // This node's metadata still serves for a preview.
            report = report with
            {
                HasUnknownTransactions = true,
                Unreachable = [.. report.Unreachable, $"the transaction coordinator: {failure}"],
            };
        }

        var metadata = copy.State;
        List<TransactionSummary> incomplete = [.. plan.Consult(metadata).Select(NameOf)];
        report = report with { TransactionParts = [.. incomplete.SelectMany(t => plan.PartsOf(t.TxnId))] };
        if (!metadata.IsRecovered() && metadata.Mirror?.Promotion is not { Mode: PromotionMode.Lossless })
        {
            // The promotion ends them all, once this partition is open.
            incomplete = [];
        }

        return report with { Aborted = plan.Aborted, Transactions = incomplete };
    }

    /// <summary>Aborts the transactions of a report, and returns it without those that have ended since the scan.</summary>
    /// <exception cref="ApiException">One of them may still commit, so the log must not be rewritten.</exception>
    public async Task<ChannelRepair> AbortAsync(ChannelRepair report, CancellationToken ct)
    {
        if (report.HasUnknownTransactions)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"The scan could not ask the transaction coordinator: {_failure}. Run `baton repair`, which repairs the metadata first.");
        }

        var aborted = new List<TransactionSummary>();
        foreach (var some in report.Transactions.Chunk(AbortsAtOnce))
        {
            var results = await Task.WhenAll(some.Select(t => TryAbortAsync(t, report.Channel, ct)));
            aborted.AddRange(some.Where((_, index) => results[index]));
        }

        return report with { Transactions = aborted };
    }

    private static TransactionSummary NameOf(KafkaTransaction transaction) =>
        new(transaction.TxnId, TransactionIds.StartOf(transaction.TxnId)) { TransactionalId = transaction.TransactionalId };

    private async Task<string?> CatchUpAsync(CancellationToken ct)
    {
        if (_failure is { } earlier)
        {
            return earlier;
        }

        try
        {
            await catchUp(ct);
            return null;
        }
        catch (ApiException e)
        {
            _failure = e.Message;
            return e.Message;
        }
    }

    /// <summary>False if it has committed, or its producer has gone on.</summary>
    private async Task<bool> TryAbortAsync(TransactionSummary transaction, string channel, CancellationToken ct)
    {
        try
        {
            await SendAbortAsync(new AbortTransactionRequest(transaction.TransactionalId!, transaction.TxnId), channel, ct);
            return true;
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            return false;
        }
        catch (ApiException e)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"The coordinator did not abort {transaction.Describe()}, so channel {channel} is unchanged: {e.Message.TrimEnd('.')}. "
                + "Run the repair again.");
        }
    }

    private async Task SendAbortAsync(AbortTransactionRequest abort, string channel, CancellationToken ct)
    {
        var author = new Author("a repair", $"it may have lost records in channel {channel}");
        var body = JsonSerializer.SerializeToUtf8Bytes(abort, BatonJson.Options);
        var request = ForwardedRequest.Of(MetadataRoutes.AbortTransaction, $"Bearer {cluster.Value.Secret}", body) with
        {
            Author = new AuthorHeaders(author.Principal, By: null, author.Reason),
        };
        var result = await forwarder.AnswerAsync(request, AbortHereAsync, ct);
        if (result is ForwardedAnswer { Status: not StatusCodes.Status200OK } refusal)
        {
            throw new ApiException(refusal.ReadError() ?? new ApiError(ApiErrorCode.Unavailable, $"it responded {refusal.Status}"));
        }

        async Task<IResult> AbortHereAsync(Coordinator coordinator, string? own)
        {
            await coordinator.TransactionAdmin.AbortAsync(abort, author, ct);
            return Results.Empty;
        }
    }
}
