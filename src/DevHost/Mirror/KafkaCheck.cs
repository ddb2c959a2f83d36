namespace Baton.DevHost.Mirror;

/// <summary>Compares what Kafka clients have seen with the clusters' logs, message by message.</summary>
/// <param name="Events">What the clients have seen. The producers have stopped, and the groups have caught up.</param>
/// <param name="Logs">The topic on each cluster, in the order of offsets per partition.</param>
/// <param name="Salvage">What the old primary lists as lost.</param>
internal sealed record KafkaCheck(KafkaEvents Events, IReadOnlyList<IReadOnlyList<KafkaMessage>> Logs, IReadOnlyList<KafkaMessage> Salvage)
{
    /// <summary>The acknowledged messages that are not in the log.</summary>
    public IReadOnlyList<KafkaMessage> Lost => [.. Events.Acknowledged.Select(a => a.Message).Except(Log)];

    /// <summary>How many deliveries repeated an earlier one.</summary>
    public int Redelivered => Events.Consumed.Count - Events.Consumed.DistinctBy(c => (c.Client, c.Message)).Count();

    /// <summary>All findings.</summary>
    public IReadOnlyList<string> Findings => [.. Errors(), .. Losses(), .. Differences(), .. ReusedOffsets(), .. Writes(), .. Deliveries()];

    private IReadOnlyList<KafkaMessage> Log => Logs[0];

    /// <summary>Errors that applications saw. An outage excuses those of consumers, and of producers that give up early.</summary>
    public IEnumerable<string> Errors() => Events.Failures.Concat(
        from error in Events.Interruptions
        where !error.InOutage || Events.Producers.Any(p => p.Name == error.Client && p.KeepsRetrying)
        select $"{error.Client} saw an error: {error.Text}");

    /// <summary>Messages that a client saw and that are in neither the log nor the salvage, and messages that are in both.</summary>
    public IEnumerable<string> Losses() =>
    [
        .. Seen().Except(Log).Except(Salvage).Select(m => $"{m} is neither in the log nor in the salvage"),
        .. Salvage.Intersect(Log).Select(m => $"{m} is listed as lost, and is in the log"),
    ];

    /// <summary>Messages that one cluster has and another lacks.</summary>
    public IEnumerable<string> Differences() =>
        Logs.Skip(1).SelectMany(other => Log.Except(other).Concat(other.Except(Log))).Select(m => $"{m} is on one cluster only");

    /// <summary>Offsets that stand for two messages, wherever these were seen.</summary>
    public IEnumerable<string> ReusedOffsets() =>
        from message in Seen().Concat(Logs.SelectMany(log => log)).Concat(Salvage).Distinct()
        group message by (message.Partition, message.Offset) into place
        where place.Count() > 1
        select $"one offset has two messages: {string.Join(" and ", place)}";

    /// <summary>Messages that the log has twice or out of order, where Kafka does not allow it.</summary>
    public IEnumerable<string> Writes()
    {
        var idempotent = Events.Producers.Where(p => p.IsIdempotent).Select(p => p.Name).ToHashSet(StringComparer.Ordinal);
        var mayBeTwice = Events.Acknowledged.Where(a => a.InOutage && !idempotent.Contains(a.Client)).Select(a => a.Message.Value);
        var twice = Log.CountBy(m => m.Value, StringComparer.Ordinal).Where(same => same.Value > 1).Select(same => same.Key)
            .Except(mayBeTwice, StringComparer.Ordinal);
        var late = Log.Where(m => idempotent.Contains(m.Producer)).GroupBy(m => (m.Producer, m.Partition))
            .SelectMany(line => line.Zip(line.Skip(1))).Where(pair => pair.Second.Number < pair.First.Number);
        return [.. twice.Select(value => $"{value} is in the log twice"), .. late.Select(pair => $"{pair.Second} follows {pair.First}")];
    }

    /// <summary>Messages that a group has missed, has got out of order, or has got again outside an outage.</summary>
    public IEnumerable<string> Deliveries() => Events.Groups.SelectMany(Deliveries);

    private IEnumerable<string> Deliveries(string group)
    {
        var (delivered, highest) = (new HashSet<KafkaMessage>(), new Dictionary<int, long>());
        foreach (var (_, message, _, inOutage) in Events.Consumed.Where(c => c.Client == group))
        {
            var isFirst = delivered.Add(message);
            if (message.Offset > highest.GetValueOrDefault(message.Partition, -1))
            {
                highest[message.Partition] = message.Offset;
            }
            else if (isFirst || !inOutage)
            {
                yield return $"group {group} consumed {message} {(isFirst ? "out of order" : "again")}";
            }
        }

        foreach (var message in Log.Except(delivered))
        {
            yield return $"group {group} never consumed {message}";
        }
    }

    private IEnumerable<KafkaMessage> Seen() => Events.Acknowledged.Concat(Events.Consumed).Select(e => e.Message);
}
