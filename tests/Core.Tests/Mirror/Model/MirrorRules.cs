using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Wal;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>What mirroring promises.</summary>
public enum Rule
{
    /// <summary>An offset has the same bytes on every cluster, and for ever.</summary>
    OneRecordPerOffset,

    /// <summary>A batch or append is in a log once, however often and wherever it was retried.</summary>
    WrittenOnce,

    /// <summary>An append or a committed transaction is in a log whole or not at all.</summary>
    AppendsAreWhole,

    /// <summary>A producer that follows the primary gets no sequence error.</summary>
    ProducerGoesOn,

    /// <summary>A consumer skips no new message.</summary>
    NoMessageSkipped,

    /// <summary>The successor of a switchover has everything.</summary>
    SwitchoverLosesNothing,

    /// <summary>Once faults stop, all clusters are equal for readers.</summary>
    Converges,

    /// <summary>An acknowledged message is on the primary, in a void tail or in a retired topic, unless a client deleted it.</summary>
    NothingVanishes,
}

/// <summary>A promise was broken.</summary>
public sealed class BrokenRuleException(string message) : Exception(message);

/// <summary>Remembers what clients have done, and compares the clusters with it.</summary>
/// <param name="only">The one rule to check; null for all.</param>
internal sealed class MirrorRules(Rule? only)
{
    private readonly Dictionary<(PartitionId, long Lsn), Entry> _offsets = [];
    private readonly Dictionary<(PartitionId, long Lsn), long> _epochs = [];
    private readonly Dictionary<ModelLog, (PartitionId, long LastLsn)> _checked = [];
    private readonly Dictionary<ModelCluster, (long MetadataLsn, (PartitionId Id, ModelLog Log)[] Logs)> _partitions = [];
    private readonly Dictionary<string, int> _sizes = [];
    private readonly Dictionary<PartitionId, long> _deletedThrough = [];
    private readonly HashSet<TopicOrigin> _deletedTopics = [];
    private readonly List<Acknowledged> _acknowledged = [];

    public void Check(Rule rule, bool holds, Func<string> detail)
    {
        if (!holds && (only ?? rule) == rule)
        {
            throw new BrokenRuleException($"{rule}: {detail()}");
        }
    }

    public void Sent(string appendId, int messages) => _sizes[appendId] = messages;

    public void Deleted(TopicOrigin topic) => _deletedTopics.Add(topic);

    public void Deleted(PartitionId id, long throughLsn) =>
        _deletedThrough[id] = Math.Max(throughLsn, _deletedThrough.GetValueOrDefault(id));

    public bool IsDeleted(PartitionId id, long lsn) => lsn <= _deletedThrough.GetValueOrDefault(id);

    public bool IsDeleted(string appendId) => _acknowledged.Exists(a => a.AppendId == appendId && IsDeleted(a.Id, a.Lsn));

    /// <summary>The epoch of the cluster on which the message was written.</summary>
    public long EpochOf(PartitionId id, Entry entry) => _epochs.GetValueOrDefault((id, entry.Lsn));

    /// <summary>A cluster has acknowledged an append, whether or not its client gets the response.</summary>
    public void Written(Place place, string appendId, WriteAnswer answer, bool isNew)
    {
        for (var lsn = answer.FirstLsn; isNew && lsn <= answer.LastLsn; lsn++)
        {
            _epochs[(place.Id, lsn)] = place.Node.Metadata.Mirror?.Epoch ?? 0;
        }

        Check(
            Rule.WrittenOnce,
            IsDeleted(place.Id, answer.LastLsn) || place.Log.Live.Any(e => e.Lsn == answer.LastLsn && e.AppendId == appendId),
            () => $"{place.Log} acknowledged {appendId} at {answer.LastLsn}, where it is not");
        _acknowledged.Add(new Acknowledged(place.Cluster, place.Topic.TopicId, place.Id, appendId, answer.LastLsn));
    }

    public void CheckCommitted(Place place, IEnumerable<string> appends)
    {
        var missing = appends.Except(place.Log.Live.Select(e => e.AppendId)).Where(id => !IsDeleted(id)).ToList();
        Check(Rule.AppendsAreWhole, missing.Count == 0, () => $"{place.Log} committed a transaction without {missing[0]}");
    }

    public void CheckAfterStep(IEnumerable<ModelCluster> clusters)
    {
        foreach (var cluster in clusters)
        {
            if (!_partitions.TryGetValue(cluster, out var known) || known.MetadataLsn != cluster.Metadata.LastLsn)
            {
                known = _partitions[cluster] = (cluster.Metadata.LastLsn, [.. cluster.Partitions.Select(p => (p.Id, p.Log))]);
                var gone = _acknowledged.Find(
                    a => a.Cluster == cluster && !_deletedTopics.Contains(a.Id.Origin) && !Keeps(cluster.Metadata, a.TopicId));
                Check(Rule.NothingVanishes, gone is null, () => $"{cluster} deleted the topic of {gone!.AppendId}, but no client did");
            }

            foreach (var (id, log) in known.Logs.Where(l => _checked.GetValueOrDefault(l.Log) != (l.Id, l.Log.Machine.LastLsn)))
            {
                _checked[log] = (id, log.Machine.LastLsn);
                CheckOffsets(id, log);
                CheckAppends(id, log);
            }
        }
    }

    public void CheckHandover(ModelCluster primary, ModelCluster successor) => CheckEqual(Rule.SwitchoverLosesNothing, primary, successor);

    public void CheckConverged(ModelCluster primary, IReadOnlyList<ModelCluster> clusters)
    {
        foreach (var cluster in clusters.Where(c => c != primary))
        {
            CheckEqual(Rule.Converges, primary, cluster);
            foreach (var (ours, theirs) in primary.Partitions.Zip(cluster.Partitions, (p, q) => (p.Log, q.Log)))
            {
                Check(Rule.Converges, ours.StartLsn == theirs.WantedFromLsn, () => $"{theirs} does not begin where {ours} does");
            }
        }

        var found = primary.Partitions.SelectMany(p => p.Log.Readable).Concat(clusters.SelectMany(Salvage))
            .Select(e => e.AppendId).ToHashSet();
        var lost = _acknowledged.Find(a => !found.Contains(a.AppendId) && !_deletedTopics.Contains(a.Id.Origin) && !IsDeleted(a.Id, a.Lsn));
        Check(Rule.NothingVanishes, lost is null, () => $"{lost!.AppendId}, acknowledged by {lost.Cluster} at {lost.Lsn}, is nowhere");
    }

    private static bool Keeps(MetadataState state, long topicId) =>
        state.Retired.ContainsKey(topicId) || state.Topics.Any(t => t.Value.TopicId == topicId);

    private static IEnumerable<Entry> Salvage(ModelCluster cluster) =>
        from log in cluster.Logs
        where Keeps(cluster.Metadata, log.Key.TopicId)
        from entry in log.Value.Stored
        where log.Value.IsVoid(entry.Lsn) || cluster.Metadata.Retired.ContainsKey(log.Key.TopicId)
        select entry;

    // Offset 0 is how a secondary clears a commit that the primary does not have.
    private static string MetadataOf(ModelCluster cluster) => string.Join("; ", cluster.Metadata.Topics.Values
        .Select(t => $"{t.Name} {t.OriginIn(cluster.Id)} x{t.PartitionCount} base {t.BaseEpoch} {string.Concat(t.Config)}")
        .Concat(cluster.Metadata.Groups.Keys)
        .Concat(
            from g in cluster.Metadata.Groups.Values
            from topic in g.Offsets
            from partition in topic.Value
            where partition.Value.Offset > 0
            select $"{g.GroupId} {topic.Key}-{partition.Key} at {partition.Value.Offset}"));

    private void CheckEqual(Rule rule, ModelCluster primary, ModelCluster other)
    {
        var (expected, actual) = (MetadataOf(primary), MetadataOf(other));
        Check(rule, expected == actual, () => $"{primary} has\n{expected}\n{other} has\n{actual}");
        foreach (var (ours, theirs) in primary.Partitions.Zip(other.Partitions))
        {
            var isEqual = ours.Log.Machine.LastLsn == theirs.Log.Machine.LastLsn && Records(ours).SequenceEqual(Records(theirs));
            Check(rule, isEqual, () => $"{ours.Log} and {theirs.Log} differ");
        }

        // A promotion can lose a DeleteRecords. A cluster that has trimmed those records does not get them back.
        IEnumerable<(long, string)> Records(Place p) => p.Log.Readable.Where(e => !IsDeleted(p.Id, e.Lsn)).Select(e => (e.Lsn, e.Bytes));
    }

    private void CheckOffsets(PartitionId id, ModelLog log)
    {
        foreach (var entry in log.Stored.Where(e => e.Record.Type != WalRecordType.Gap))
        {
            for (var lsn = entry.FirstLsn; lsn <= entry.Lsn; lsn++)
            {
                var first = _offsets.GetValueOrDefault((id, lsn)) ?? (_offsets[(id, lsn)] = entry);
                Check(
                    Rule.OneRecordPerOffset,
                    (first.Lsn, first.Bytes) == (entry.Lsn, entry.Bytes),
                    () => $"{log} has '{entry.AppendId}' at {entry.Lsn}, where '{first.AppendId}' was");
            }
        }
    }

    private void CheckAppends(PartitionId id, ModelLog log)
    {
        foreach (var append in log.Live.Where(e => e.IsMessage).GroupBy(e => e.AppendId))
        {
            var (count, sent) = (append.Sum(e => e.Record.Positions), _sizes[append.Key]);
            var wanted = append.Where(e => !IsDeleted(id, e.Lsn)).Sum(e => e.Record.Positions);
            Check(Rule.WrittenOnce, wanted <= sent, () => $"{log} has {count} messages of {append.Key}, which had {sent}");
            Check(Rule.AppendsAreWhole, count % sent == 0, () => $"{log} has {count} of the {sent} messages of {append.Key}");
        }
    }

    private sealed record Acknowledged(ModelCluster Cluster, long TopicId, PartitionId Id, string AppendId, long Lsn);
}
