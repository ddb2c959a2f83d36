using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Transactions;
using Baton.Core.Wal;
using Baton.Kafka.Records;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Node.Metadata;
using Baton.Storage.Wal;

namespace Baton.Node.Mirror;

/// <summary>
/// Finds the messages that only this cluster has, in the partitions led here: void tails, tails that will be void once the cluster is
/// attached, and retired topics. Nothing is stored. Void tails are in the log, and for the rest the other cluster is asked.
/// </summary>
internal sealed class SalvageFinder(
    ChannelTable channels, MetadataCopy copy, MirrorRole role, PeerClusters peers, TimeProvider time,
    ILogger<SalvageFinder> log) : IDisposable
{
    /// <summary>A count that takes longer goes on, and a later request finds it.</summary>
    private static readonly TimeSpan CountWait = TimeSpan.FromSeconds(3);

    private readonly ConditionalWeakTable<LedChannel, ConcurrentDictionary<LsnRange, Lazy<Task<long>>>> _counts = [];
    private readonly SemaphoreSlim _scans = new(8);

    /// <summary>What this node finds.</summary>
    public async Task<NodeSalvage> FindAsync(CancellationToken ct)
    {
        var (standing, metadata) = (await role.HeardAsync(version: 0, ct), copy.State);
        var other = standing.Mirror?.Peer(standing.Superseded?.By ?? standing.Mirror.Source)
            ?? standing.Mirror?.Peers.ElementAtOrDefault(0);
        var partitions = channels.Held().Select(led => Describe(led, metadata, standing)).OfType<Partition>().ToList();
        var common = await CompareAsync(other, [.. partitions.Where(p => p.MayHaveTail)], ct);
        var found = await Task.WhenAll(partitions.Select(p => SalvageAsync(p, other?.ClusterId ?? "", TakenLsn(p), ct)));
        return new NodeSalvage(
            [.. channels.Held().Where(led => role.PlaceOf(led.Name).Kind != ChannelKind.Unknown).Select(led => led.Name)],
            [.. found.Where(f => f.Salvage is not { Count: 0 })]);

        // Without the other cluster, all of a retired topic may be only here. A copy that was filled before has no tail.
        long? TakenLsn(Partition p) => common.TryGetValue(p.Led, out var lsn) ? lsn
            : p.IsRetired ? 0
            : p.MayHaveTail && metadata.Mirror?.IsCopy != true ? null
            : p.Led.LastDurableLsn;
    }

    public void Dispose() => _scans.Dispose();

    private Partition? Describe(LedChannel led, MetadataState metadata, ReplicateStanding standing)
    {
        if (metadata.FindRetired(led.Name) is var (retired, number))
        {
            var origin = retired.Origin ?? new TopicOrigin(role.ClusterId, retired.TopicId, retired.CreatedAt);
            return new Partition(led, retired.Name, retired.KafkaName, origin, number, IsRetired: true, MayHaveTail: true);
        }

        var mayHaveTail = standing.Superseded is not null || (standing.Mirror?.Source is { } primary && !led.Copy.Follows(primary));
        return role.PlaceOf(led.Name) is { Topic: { } topic } place
            ? new Partition(
                led,
                topic.Name,
                KafkaNames.Of(topic.Name, topic.Config),
                topic.OriginIn(role.ClusterId),
                place.Partition,
                IsRetired: false,
                mayHaveTail)
            : null;
    }

    /// <summary>
    /// How far the other cluster has each partition, with one call to each of its nodes. What it does not say is left out.
    /// </summary>
    private async Task<Dictionary<LedChannel, long>> CompareAsync(MirrorPeer? other, List<Partition> partitions, CancellationToken ct)
    {
        var common = new Dictionary<LedChannel, long>();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(PeerClusters.ShortTimeout);
        try
        {
            var route = other is null || partitions.Count == 0 ? null : await peers.RouteAsync(other, look: true, limit.Token);
            foreach (var node in partitions.GroupBy(p => route?.LeaderOf(p.Topic, p.Number) ?? route?.NodeAt(route.MetadataLeader)))
            {
                if (node.Key is not null)
                {
                    var (asked, topics) = await Positions.OfAsync(node, p => (p.Led, p.Topic, p.Origin, p.Number));
                    var said = await peers.CallAsync<MirrorCompareResponse>(
                        other!, node.Key, "mirror/compare", new MirrorCompareRequest(topics), PeerClusters.ShortTimeout, limit.Token);
                    foreach (var (partition, lsn) in asked.Zip(said.CommonLsns).Where(pair => pair.Second is not null))
                    {
                        common[partition.Led] = lsn!.Value;
                    }
                }
            }
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            log.LogWarning(
                "Failed to compare partitions with cluster {Other}, so their salvage is unknown: {Reason}", other!.ClusterId, e.Message);
        }

        return common;
    }

    private async Task<ChannelSalvage> SalvageAsync(Partition partition, string other, long? takenLsn, CancellationToken ct)
    {
        var led = partition.Led;
        var (lastLsn, firstLsn) = (led.LastDurableLsn, led.FirstLsn);
        var tail = new LsnRange(Math.Max((takenLsn ?? lastLsn) + 1, led.StartLsn), lastLsn);
        var voids = led.Voids.Select(v => new LsnRange(Math.Max(v.FirstLsn, firstLsn), Math.Min(v.LastLsn, tail.FirstLsn - 1)));
        LsnRange[] ranges = [.. voids.Append(tail).Where(r => r.FirstLsn <= r.LastLsn)];
        takenLsn = takenLsn is not null && ranges is [.., var latest] ? latest.FirstLsn - 1 : takenLsn;
        var unknown = new ChannelSalvage(led.Name, other, takenLsn, null) { Topic = partition.KafkaName };
        var known = _counts.GetOrCreateValue(led);
        foreach (var (outdated, _) in known.Where(c => !ranges.Contains(c.Key) || c.Value.Value.IsFaulted))
        {
            known.TryRemove(outdated, out _);
        }

        try
        {
            var counting = ranges.Select(r => known.GetOrAdd(r, range => new Lazy<Task<long>>(() => CountAsync(led, range))).Value);
            var counts = await Task.WhenAll(counting).WaitAsync(CountWait, time, ct);
            SalvageRange[] counted =
                [.. ranges.Zip(counts, (r, count) => new SalvageRange(r.FirstLsn, r.LastLsn, count)).Where(r => r.Count > 0)];
            return takenLsn is null ? unknown : unknown with { Salvage = new SalvageList(lastLsn, counts.Sum(), counted) };
        }
        catch (Exception e) when (e is TimeoutException or WalTrimmedException or WalFaultedException or WalDamagedException)
        {
            log.LogInformation("The salvage of channel {Channel} is not counted yet: {Reason}", led.Name, e.Message);
            return unknown;
        }
    }

    /// <summary>The messages that became visible in <paramref name="range"/>: those of a transaction count at its commit.</summary>
    private async Task<long> CountAsync(LedChannel led, LsnRange range)
    {
        await _scans.WaitAsync();
        try
        {
            var count = 0L;
            var outcomes = new TransactionOutcomes(led.Reads.AllRecordsAsync, range.LastLsn);
            await foreach (var entry in led.Reads.AllRecordsAsync(range.FirstLsn, range.LastLsn, CancellationToken.None))
            {
                var (lsn, _, record) = entry;
                count += record.Type switch
                {
                    WalRecordType.Message or WalRecordType.Broadcast => 1,
                    WalRecordType.KafkaBatch when record.TxnId == 0 || await outcomes.IsCommittedAsync(entry, default) == true =>
                        RecordBatch.First(record.Payload).Count,
                    WalRecordType.TxnCommit when TransactionMarker.Of(record) is null =>
                        await led.Reads.AllRecordsAsync(Math.Max(record.TxnBeginLsn, led.FirstLsn), lsn, CancellationToken.None)
                        .CountAsync(e => e.Record.Type == WalRecordType.TxnBody && e.Record.TxnId == record.TxnId),
                    _ => 0,
                };
            }

            return count;
        }
        finally
        {
            _scans.Release();
        }
    }

    private sealed record Partition(
        LedChannel Led, string Topic, string KafkaName, TopicOrigin Origin, int Number, bool IsRetired, bool MayHaveTail);
}
