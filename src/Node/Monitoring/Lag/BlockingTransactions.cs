using Baton.Core.Coordination.Transactions;
using Baton.Core.Monitoring.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Text;
using Baton.Edge.Jobs;
using Baton.Edge.Metrics;
using Baton.Edge.Naming;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Lag;

/// <summary>
/// Reports the transactions that block partitions led here: see <see cref="OpenTransactionTracker"/>. A secondary reports none of its
/// primary's. It cannot end them, and they stay open whenever mirroring stops.
/// </summary>
internal sealed class BlockingTransactions(
    ChannelTable channels, MetadataCopy copy, KnownNames names, IOptions<MetadataSettings> settings, TimeProvider time)
    : IJobSource, IProblemSource
{
    private const string Fix = "Run `baton doctor`. A transaction may block consumers unreported meanwhile.";

    public IEnumerable<Job> Jobs() => [new("transaction-watch", Fix, RefreshAsync) { Interval = TimeSpan.FromSeconds(2) }];

    public void AddTo(MetricRegistry metrics) => metrics.Gauge(
        "baton_transaction_blocking_seconds",
        "The longest that an open transaction has kept committed messages from consumers, in the partitions led here.",
        () => Blocked().Select(b => b.For.TotalSeconds).Append(0).Max());

    public IEnumerable<ServiceProblem> Problems() => Blocked()
        .Where(b => b.For.TotalMilliseconds > settings.Value.TransactionWarningMs)
        .OrderByDescending(b => b.For)
        .GroupBy(b => TransactionSummary.Of(copy.State, b.Session.TxnId, names.NameOf(b.Partition.Name)))
        .Select(blocked => ProblemOf(blocked.Key, [.. blocked]));

    private ServiceProblem ProblemOf(TransactionSummary transaction, List<BlockedPartition> blocked)
    {
        var held = blocked.Sum(b => b.Offsets);
        var partitions = InWords.Few([.. blocked.Select(b => names.NameOf(b.Partition.Name)).Order(StringComparer.Ordinal)]);
        var timeout = transaction.ExpiresAt is { } at ? $" It times out at {InWords.Time(at)}." : "";
        return new ServiceProblem(
            ServiceProblem.Transaction,
            $"{transaction.TxnId}",
            $"Up to {held} messages of {partitions} are held from read_committed consumers by {transaction.Describe()}, "
            + $"open since {InWords.Time(transaction.StartedAt)}.{timeout}",
            transaction.Fix());
    }

    private IEnumerable<Partition> WithOpenTransactions() => channels.Partitions().Where(p => p.Log.OpenTransactions > 0);

    private IEnumerable<BlockedPartition> Blocked()
    {
        foreach (var partition in WithOpenTransactions().Where(p => p.Mirror.CheckRole() is null))
        {
            if (partition.OpenTransactions.Oldest is { BlockingSince: { } since, Session: { Replicated: false } session })
            {
                yield return new(partition, session, time.GetUtcNow() - since);
            }
        }
    }

    private async Task RefreshAsync(JobRun run)
    {
        foreach (var partition in WithOpenTransactions())
        {
            try
            {
                await partition.OpenTransactions.RefreshAsync(run.Token);
            }
            catch (Exception e) when (!run.Token.IsCancellationRequested)
            {
                // One partition must not hide the others. One that has moved is its next leader's to watch.
                if (!partition.Log.Ended)
                {
                    run.Fail($"channel {partition.Name}: {JobHealth.ReasonOf(e)}");
                }
            }
        }
    }

    private sealed record BlockedPartition(Partition Partition, TransactionSession Session, TimeSpan For)
    {
        public long Offsets => LogGaps.Between(Session.BeginLsn, Partition.Log.LastDurableLsn + 1, Partition.Gaps.Ranges());
    }
}
