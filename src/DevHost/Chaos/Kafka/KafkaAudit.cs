using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Chaos.Kafka;

/// <summary>Collects the evidence for <see cref="KafkaTransactionCheck"/> at each step of one promotion, in the methods' order.</summary>
internal sealed class KafkaAudit(
    KafkaTransactions clients, LocalCluster primary, LocalCluster secondary, PromotionMode mode, CancellationToken ct)
{
    private static readonly TimeSpan BetweenReads = TimeSpan.FromMilliseconds(200);
    private IReadOnlySet<SentTransaction> _mirrored = new HashSet<SentTransaction>();
    private IReadOnlyList<KafkaMessage> _oldPrimary = [];

    /// <summary>Before the primary is lost, every acknowledged commit must become readable in both clusters.</summary>
    public async Task MirroredAsync()
    {
        await clients.ProgressAsync("in normal operation", ct);
        await UntilAsync($"cluster {secondary.ClusterId} can be promoted as {mode}", status => status.Cut?.Mode == mode);
        await ClusterClient.UntilAsync(
            "the exactly-once application has committed", async () => (await ReadCopyAsync(secondary)).Count > 0, TwoClusters.Patience, ct);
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

    /// <summary>The promotion must have the expected mode, and the producers must resume.</summary>
    public async Task PromotedAsync()
    {
        await UntilAsync(
            $"cluster {secondary.ClusterId} has recovered its Kafka transactions as {mode}",
            status => status.Transactions is { IsDone: true } && status.Cut?.Mode == mode);
        await clients.ProgressAsync("after the promotion", ct);
    }

    /// <summary>Reads the old primary, which rejects writes by now, before the reattachment voids what only it has.</summary>
    public async Task ReturnedAsync()
    {
        await clients.ProgressAsync("after the return of the old primary", ct);
        _oldPrimary = mode == PromotionMode.Lossless ? [] : await ReadAsync(primary, Isolation.All);
    }

    /// <summary>Stops the clients, and checks everything once the old primary has caught up as a secondary.</summary>
    public async Task<KafkaTransactionCheck> FinishAsync()
    {
        await clients.ProgressAsync("after the reattachment", ct);
        await clients.StopProducersAsync(ct);
        var log = await SettledAsync(secondary);
        var copy = await CopiedAsync(secondary, log);
        await Mirroring.EqualAsync(secondary, ct);
        var mirror = await SettledAsync(primary);
        await clients.ConsumedAsync(log, ct);
        return new KafkaTransactionCheck(clients.Events, [log, mirror], _oldPrimary, _mirrored, copy);
    }

    /// <summary>The copy in <paramref name="cluster"/>, once it has reached the end of <paramref name="log"/>.</summary>
    public async Task<IReadOnlyList<KafkaMessage>> CopiedAsync(LocalCluster cluster, IReadOnlyList<KafkaMessage> log)
    {
        var last = log.GroupBy(m => m.Partition).Select(p => p.Last().Value).ToList();
        IReadOnlyList<KafkaMessage> copy = [];
        await ClusterClient.UntilAsync(
            "the exactly-once application has copied the last message of every partition",
            async () => !last.Except((copy = await ReadCopyAsync(cluster)).Select(m => m.Value), StringComparer.Ordinal).Any(),
            TwoClusters.Patience,
            ct);
        return copy;
    }

    private Task UntilAsync(string what, Func<MirrorStatus, bool> holds) => ClusterClient.UntilAsync(
        what,
        async () => (await secondary.Client.CallAsync(PairRoutes.ReadMirror, ct)).Value is var status && holds(status)
            ? null
            : $"Its mode is {status.Cut?.Mode}.",
        TwoClusters.Patience,
        ct);

    private async Task<IReadOnlyList<KafkaMessage>> ReadCopyAsync(LocalCluster cluster)
    {
        await Task.Delay(BetweenReads, ct);
        return await new TopicLog(cluster, clients.CopyTopic).ReadAsync(ct);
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
