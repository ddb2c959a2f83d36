using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Transactions;
using Baton.DevHost.Chaos.Rounds;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Chaos.Kafka;

/// <summary>Collects the evidence for <see cref="KafkaTransactionCheck"/> at each step of one promotion, in the methods' order.</summary>
internal sealed class KafkaAudit(KafkaTransactions clients, LocalCluster primary, LocalCluster secondary, CancellationToken ct)
{
    private static readonly TimeSpan BetweenReads = TimeSpan.FromMilliseconds(200);
    private IReadOnlySet<SentTransaction> _mirrored = new HashSet<SentTransaction>();
    private IReadOnlyList<string?> _named = [];
    private IReadOnlyList<KafkaMessage> _oldPrimary = [];

    /// <summary>Before the primary is lost, every acknowledged commit must become readable in both clusters.</summary>
    public async Task MirroredAsync()
    {
        await clients.ProgressAsync("in normal operation", ct);
        _mirrored = clients.Events.Committed;
        foreach (var cluster in new[] { primary, secondary })
        {
            await ClusterClient.UntilAsync(
                $"cluster {cluster.ClusterId} has every committed Kafka transaction",
                async () =>
                {
                    await Task.Delay(BetweenReads, ct);
                    var log = await new TopicLog(cluster, clients.Topic).ReadAsync(ct);
                    return _mirrored.Except(KafkaTransactionCheck.Whole(log)).Select(t => $"It lacks {t}.").FirstOrDefault();
                },
                TwoClusters.Patience,
                ct);
        }
    }

    /// <summary>The promotion must report on transactions, and the producers must resume.</summary>
    public async Task PromotedAsync()
    {
        TransactionReport? report = null;
        await ClusterClient.UntilAsync(
            $"cluster {secondary.ClusterId} has reported on Kafka transactions",
            async () => (report = (await secondary.Client.GetAsync<MirrorStatus>("api/mirror", ct)).Value.Transactions) is { IsDone: true },
            TwoClusters.Patience,
            ct);
        _named = [.. report!.Torn.Select(t => t.TransactionalId)];
        await clients.ProgressAsync("after the promotion", ct);
    }

    /// <summary>Reads the old primary, which rejects writes by now, before the reattachment voids what only it has.</summary>
    public async Task ReturnedAsync()
    {
        await clients.ProgressAsync("after the return of the old primary", ct);
        _oldPrimary = await ReadAsync(primary, Isolation.All);
    }

    /// <summary>Stops the clients, and checks everything once the old primary has caught up as a secondary.</summary>
    public async Task<(IReadOnlyList<string> Findings, KafkaFigures Figures)> FinishAsync()
    {
        await clients.ProgressAsync("after the reattachment", ct);
        await clients.StopProducersAsync(ct);
        var log = await SettledAsync(secondary);
        await Mirroring.EqualAsync(secondary, ct);
        var mirror = await SettledAsync(primary);
        await clients.ConsumedAsync(log, ct);
        var check = new KafkaTransactionCheck(clients.Events, [log, mirror], _oldPrimary, _mirrored, _named);
        return (check.Findings, new KafkaFigures(check.Events.Committed.Count, check.Lost.Count, check.Torn.Count, clients.Errors));
    }

    // EndTxn may respond before the markers are written. Each producer's last commit tells that its earlier ones are complete too.
    private async Task<IReadOnlyList<KafkaMessage>> SettledAsync(LocalCluster cluster)
    {
        var last = clients.Events.Committed.GroupBy(t => t.Producer, StringComparer.Ordinal).Select(p => p.MaxBy(t => t.Number)!).ToList();
        IReadOnlyList<KafkaMessage> log = [];
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} has the last commit of every Kafka producer",
            async () => !last.Except(KafkaTransactionCheck.Whole(log = await ReadAsync(cluster, Isolation.Committed))).Any(),
            TwoClusters.Patience,
            ct);
        return log;
    }

    private async Task<IReadOnlyList<KafkaMessage>> ReadAsync(LocalCluster cluster, Isolation isolation)
    {
        IReadOnlyList<KafkaMessage> log = [];
        await ClusterClient.UntilAsync(
            $"topic {clients.Topic} is read at cluster {cluster.ClusterId}",
            async () => (log = await new TopicLog(cluster, clients.Topic).ReadAsync(isolation, ct)) is not null,
            TwoClusters.Patience,
            ct);
        return log;
    }
}
