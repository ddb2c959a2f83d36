using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Node.Pairs.Mirroring;
using Baton.Storage.Wal;

namespace Baton.Node.Promotion.Salvage;

/// <summary>
/// Lists the committed messages that the primary's readers do not get, in the partitions led here: void tails, tails that will be void once
/// the cluster is attached, and retired topics. The log has all about a void tail. For the rest the other cluster is asked.
/// <para>
/// Of a transaction that a former primary has committed, or decided to, it lists the messages that did not arrive if the successor has
/// committed it too. It lists all if that has aborted it or cannot say, and gives no count while it is open there. A promoted cluster shows
/// a transaction only in the partitions where the commit marker arrived.
/// </para>
/// </summary>
internal sealed class SalvageFinder(
    ChannelTable channels, MetadataCopy copy, MirrorRole role, PeerClusters peers, TimeProvider time,
    ILogger<SalvageFinder> log) : IDisposable
{
    /// <summary>A count that takes longer goes on, and a later request finds it.</summary>
    private static readonly TimeSpan CountWait = TimeSpan.FromSeconds(3);

    private readonly SemaphoreSlim _calls = new(16);

    /// <summary>What this node finds.</summary>
    public async Task<NodeSalvage> FindAsync(CancellationToken ct)
    {
        var (standing, metadata) = (await role.HeardAsync(version: 0, ct), copy.State);
        var other = standing.Role switch
        {
            PairRole.Replaced replaced => replaced.Successor,
            PairRole.Secondary secondary => secondary.Source,
            _ => standing.Role?.Peers.ElementAtOrDefault(0),
        };
        var partitions = channels.Partitions().Select(led => Describe(led, metadata, standing)).OfType<Candidate>().ToList();
        var compared = await CompareAsync(other, [.. partitions.Where(p => p.MayHaveTail)], ct);
        using var timeout = new CancellationTokenSource(CountWait, time);
        var found = await Task.WhenAll(partitions.Select(p => SalvageAsync(p, other, compared.GetValueOrDefault(p.Led), timeout.Token)));
        return new NodeSalvage(
            [.. channels.Partitions().Where(led => role.PlaceOf(led.Name).Kind != ChannelKind.Unknown).Select(led => led.Name)],
            [.. found.Where(f => f.Salvage is not { Count: 0 })]);
    }

    public void Dispose() => _calls.Dispose();

    private Candidate? Describe(Partition led, MetadataState metadata, ReplicateStanding standing)
    {
        if (metadata.FindRetired(led.Name) is var (retired, number))
        {
            var origin = retired.Origin ?? new TopicOrigin(role.ClusterId, retired.TopicId, retired.CreatedAt);
            return new Candidate(led, retired.Name, retired.KafkaName, origin, number, IsRetired: true, MayHaveTail: true);
        }

        var mayHaveTail = led.Salvage.AwaitsGap
            || (standing.Role is PairRole.Secondary { Source.ClusterId: var primary } && !led.Mirror.Copy.Follows(primary));
        return role.PlaceOf(led.Name) is { Topic: { } topic } place
            ? new Candidate(
                led,
                topic.Name,
                topic.KafkaName,
                topic.OriginIn(role.ClusterId),
                place.Partition,
                IsRetired: false,
                mayHaveTail)
            : null;
    }

    /// <summary>
    /// How far the other cluster has each partition, with one call to each of its nodes. What it does not say is left out.
    /// </summary>
    private async Task<Dictionary<Partition, Compared>> CompareAsync(MirrorPeer? other, List<Candidate> partitions, CancellationToken ct)
    {
        var common = new Dictionary<Partition, Compared>();
        using var limit = new Deadline(PeerClusters.ShortTimeout, time, ct);
        try
        {
            var route = other is null || partitions.Count == 0 ? null : await peers.RouteAsync(other, look: true, limit.Token);
            foreach (var node in partitions.GroupBy(p => route?.LeaderOf(p.Topic, p.Number) ?? route?.NodeAt(route.MetadataLeader)))
            {
                if (node.Key is not null)
                {
                    var (asked, topics) = await Positions.OfAsync(node, p => (p.Led, p.Topic, p.Origin, p.Number));
                    var compare = MirrorRoutes.MirrorCompare.Sending(new MirrorCompareRequest(topics));
                    var said = await peers.CallAsync(other!, node.Key, compare, PeerClusters.ShortTimeout, limit.Token);
                    var positions = topics.SelectMany(t => t.Partitions);
                    foreach (var (partition, lsn, position) in asked.Zip(said.CommonLsns, positions).Where(p => p.Second is not null))
                    {
                        common[partition.Led] = new Compared(lsn!.Value, position, node.Key);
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

    private async Task<ChannelSalvage> SalvageAsync(Candidate partition, MirrorPeer? other, Compared? compared, CancellationToken timeout)
    {
        var (led, lastLsn) = (partition.Led, partition.Led.Log.LastDurableLsn);
        var unknown = new ChannelSalvage(led.Name, other?.ClusterId ?? "", compared?.CommonLsn, null) { Topic = partition.KafkaName };
        if (compared is null && IsTailUnknown(led))
        {
            return unknown;
        }

        // Without the other cluster, all of a retired topic may be only here.
        var end = compared is not null ? new Fork(compared.CommonLsn, compared.Position.DurableLsn, HasGap: false)
            : partition.IsRetired ? new Fork(0, lastLsn, HasGap: false)
            : null;

        // A copy may get its primary's start before the gap.
        var startLsn = partition.IsRetired || copy.State.Mirror?.IsCopy != true ? led.Log.StartLsn : led.Log.FirstLsn;
        var forks = led.Salvage.Forks.Where(f => end is null || f.LastLsn < Math.Max(end.KeptLsn, startLsn)).Append(end).OfType<Fork>();
        var (ranges, takenLsn) = (new List<SalvageRange>(), 0L);
        var hasTransactions = false;
        try
        {
            foreach (var fork in forks)
            {
                var tail = await led.Salvage.TailAsync(fork, fork.HasGap ? led.Log.FirstLsn : startLsn, timeout);
                if (!fork.HasGap && tail.Undecided is { Count: > 0 } txnIds)
                {
                    tail.Decide(txnIds, await CommittedThereAsync(other!, partition, compared!, txnIds, timeout));
                }

                if (tail.Undecided.Count > 0)
                {
                    return unknown;
                }

                var isEarlier = IsEarlier(partition, fork);
                ranges.AddRange(tail.Ranges.Select(range => range with { IsEarlier = isEarlier }));
                hasTransactions |= tail.HasKafkaTransactions;
                takenLsn = Math.Max(takenLsn, tail.Ranges.Any() ? fork.KeptLsn : 0);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or PeerException or ApiException
            or WalTrimmedException or WalFaultedException or WalDamagedException)
        {
            log.LogInformation("The salvage of channel {Channel} is not counted yet: {Reason}", led.Name, e.Message);
            return unknown;
        }

        ranges = [.. ranges.DistinctBy(r => r with { IsEarlier = false }).OrderBy(r => r.FirstLsn)];
        var salvage = new SalvageList(lastLsn, ranges.Sum(r => r.Count), ranges);
        return unknown with { TakenLsn = takenLsn, Salvage = salvage, HasKafkaTransactions = hasTransactions };
    }

    /// <summary>See <see cref="SalvageRange.IsEarlier"/>. A retired topic has no gap that would tell its epoch.</summary>
    private bool IsEarlier(Candidate partition, Fork fork)
    {
        var (led, metadata) = (partition.Led, copy.State);
        if (metadata.FindRetired(led.Name) is var (retired, _))
        {
            return role.Standing is { Superseded: not null } || retired.RetiredAt < metadata.Mirror?.Promotion?.CutAt;
        }

        var lostIn = led.Mirror.DurableEnd.Epochs.FirstOrDefault(start => start.Lsn > fork.LastLsn)?.Epoch;
        return fork.HasGap && (role.Standing is { Superseded: not null } || lostIn < metadata.Mirror?.Epoch);
    }

    /// <summary>On a promoted cluster the cut may still void a tail. A copy that was filled before has none.</summary>
    private bool IsTailUnknown(Partition led) => role.PlaceOf(led.Name) is { Topic: not null } place && (place.State is { IsCopy: true }
        ? role.Mirror is not PairRole.Secondary
        : led.Salvage.AwaitsGap || (led.Mirror.DurableEnd.Epoch < place.Epoch && !copy.State.IsRecovered()));

    /// <summary>Where the other cluster has none of the log, it gives no outcomes, and the transactions count as lost.</summary>
    private async Task<IEnumerable<bool?>> CommittedThereAsync(
        MirrorPeer other, Candidate partition, Compared compared, IReadOnlyList<long> txnIds, CancellationToken ct)
    {
        var request = new MirrorCompareRequest([new(partition.Topic, partition.Origin, [compared.Position])]) { TxnIds = txnIds };
        await _calls.WaitAsync(ct);
        try
        {
            var said = await peers.CallAsync(other, compared.Node, MirrorRoutes.MirrorCompare.Sending(request), CountWait, ct);
            return said.CommonLsns.SequenceEqual([compared.CommonLsn]) ? said.Committed ?? txnIds.Select(_ => (bool?)false) : [];
        }
        finally
        {
            _calls.Release();
        }
    }

    /// <summary>How far a node of the other cluster has the log that ended at <paramref name="Position"/>.</summary>
    private sealed record Compared(long CommonLsn, PartitionPosition Position, Uri Node);

    private sealed record Candidate(
        Partition Led, string Topic, string KafkaName, TopicOrigin Origin, int Number, bool IsRetired, bool MayHaveTail);
}
