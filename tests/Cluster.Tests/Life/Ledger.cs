using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>A message that an application has handed to its producer.</summary>
/// <param name="Message">Without an offset.</param>
/// <param name="Topic">The topic's name.</param>
/// <param name="Index">The partition.</param>
/// <param name="IdempotentProducer">Null for a plain one, which may write it twice.</param>
/// <param name="Number">Increases with each message.</param>
/// <param name="At">When.</param>
internal sealed record Sent(Message Message, string Topic, int Index, string? IdempotentProducer, int Number, TimeSpan At);

/// <summary>A cluster has told a client that a message is at an offset, in an acknowledgement or in a fetch.</summary>
internal sealed record Fact(Message Message, string How, Region By, TimeSpan At)
{
    public override string ToString() => $"{Message.Value}@{Message.Offset}, {How} by {By} at {At.TotalSeconds:F3} s";
}

/// <summary>Plain lists of what applications sent and were told, and the checks against them.</summary>
internal sealed class Ledger(TestCluster cluster)
{
    private readonly Dictionary<string, Sent> _sent = new(StringComparer.Ordinal);
    private readonly Dictionary<(Partition, long Offset), Fact> _byOffset = [];
    private readonly Dictionary<Partition, List<Fact>> _facts = [];
    private readonly Dictionary<Partition, Fact> _highestAck = [];
    private readonly Dictionary<Region, TimeSpan> _lostSince = [];
    private readonly HashSet<Region> _stalePrimaries = [];
    private TimeSpan _securedUntil;

    /// <summary>A cluster was replaced by a promotion with loss, since the last audit.</summary>
    public bool HasLoss => _lostSince.Count > 0;

    /// <summary>The cluster that acknowledged last.</summary>
    public Region Acknowledging { get; private set; } = cluster.A;

    /// <summary>How often <see cref="Acknowledging"/> has changed.</summary>
    public int RoleChanges { get; private set; }

    public int Count => _facts.Values.Sum(facts => facts.Count);

    public Sent Send(string producer, bool isIdempotent, string topic, int index)
    {
        var number = _sent.Count;
        var message = new Message(-1, $"key{cluster.Random.Next(4)}", $"{producer}#{number}");
        return _sent[message.Value] = new Sent(message, topic, index, isIdempotent ? producer : null, number, cluster.Now);
    }

    public Sent this[Message message] => _sent.GetValueOrDefault(message.Value)
        ?? throw new ViolationException(Promise.NothingLost, $"nobody has sent {message}");

    /// <summary>Call it when a message is handed to its producer. It returns what takes the delivery report.</summary>
    public Action<Delivery> Expect(Sent sent, Topics topics)
    {
        var tenure = topics.TenureOf(sent.Topic);
        Partition? partition = tenure is null ? null : new Partition(tenure.TopicId, sent.Topic, sent.Index);
        var earlier = HighestAck(partition);
        return delivery => Acknowledge(sent, topics.TenureOf(sent.Topic) == tenure ? partition : null, delivery, earlier);
    }

    public void Read(Polled polled)
    {
        foreach (var message in polled.Messages)
        {
            var topic = polled.Partition.Topic == Topics.Copy ? Topics.Orders : polled.Partition.Topic;
            if (this[message] is var sent && (sent.Topic, sent.Index) != (topic, polled.Partition.Index))
            {
                throw new ViolationException(Promise.NothingLost, $"{polled.Partition} has {message}, which was sent to another: {sent}");
            }

            Record(polled.Partition, new Fact(message, "read", polled.From, cluster.Now));
        }
    }

    /// <summary>What a region has said since the last audit, and not before <paramref name="since"/>, may be lost.</summary>
    public void ExcuseLoss(Region region, TimeSpan since = default) => _lostSince.TryAdd(region, since);

    /// <summary>A primary is replaced while it may be running. Until it hears of that, it acknowledges below its successor.</summary>
    public void ExcuseStalePrimary(Region region)
    {
        _lostSince[region] = TimeSpan.Zero;
        _stalePrimaries.Add(region);
    }

    /// <summary>Compares a partition's whole log with what clients were told before <paramref name="until"/>.</summary>
    public void Audit(Polled log, TimeSpan until)
    {
        Read(log);
        CheckOrder(log);
        var offsets = log.Messages.ToLookup(message => message.Value, message => message.Offset, StringComparer.Ordinal);
        var facts = _facts.GetValueOrDefault(log.Partition, []);
        var missing = facts
            .Where(fact => fact.At < until && !offsets[fact.Message.Value].Any(at => at == fact.Message.Offset || fact.Message.Offset < 0))
            .ToHashSet();
        if (missing.FirstOrDefault(fact => !IsExcused(fact) && !IsCleanedUp(fact.Message, log)) is { } lost)
        {
            var elsewhere = string.Join(", ", offsets[lost.Message.Value]);
            throw new ViolationException(
                Promise.NothingLost, $"{log.Partition} lacks {lost}. It starts at {log.LogStart}, and has that value at [{elsewhere}]");
        }

        facts.RemoveAll(missing.Contains);
    }

    /// <summary>Forgets what may have been lost of a topic that cannot be audited now.</summary>
    public void WriteOff(Guid topicId)
    {
        foreach (var (_, facts) in _facts.Where(entry => entry.Key.TopicId == topicId))
        {
            facts.RemoveAll(IsExcused);
        }
    }

    /// <summary>Every cluster has what clients were told before <paramref name="until"/>, so no promotion may lose it.</summary>
    public void Secure(TimeSpan until)
    {
        _securedUntil = until;
        _lostSince.Clear();
        _stalePrimaries.Clear();
        _highestAck.Clear();
    }

    private Fact? HighestAck(Partition? partition) => partition is { } known ? _highestAck.GetValueOrDefault(known) : null;

    /// <param name="sent">The message.</param>
    /// <param name="partition">Null if the topic's name has not meant one topic all the time.</param>
    /// <param name="delivery">The producer's report.</param>
    /// <param name="earlier">The highest offset that had been acknowledged when it was sent.</param>
    private void Acknowledge(Sent sent, Partition? partition, Delivery delivery, Fact? earlier)
    {
        RoleChanges += delivery.By == Acknowledging ? 0 : 1;
        Acknowledging = delivery.By;
        if (partition is not { } known)
        {
            return;
        }

        var fact = Record(known, new Fact(sent.Message with { Offset = delivery.Offset }, "acknowledged", delivery.By, cluster.Now));
        if (delivery.Offset >= 0 && delivery.Offset <= earlier?.Message.Offset && !_stalePrimaries.Contains(fact.By))
        {
            throw new ViolationException(Promise.OnePrimary, $"{known}: {fact}, was sent after {earlier}");
        }

        if (delivery.Offset > (HighestAck(known)?.Message.Offset ?? -1))
        {
            _highestAck[known] = fact;
        }
    }

    private bool IsExcused(Fact fact) => fact.At >= _securedUntil && _lostSince.TryGetValue(fact.By, out var since) && fact.At >= since;

    private bool IsCleanedUp(Message message, Polled log) => log.Partition.Topic switch
    {
        Topics.Expiring => message.Offset < log.LogStart && cluster.Now - this[message].At >= Topics.Retention,
        Topics.Compacted => log.Messages.Exists(later => later.Offset > message.Offset && later.Key == message.Key),
        _ => false,
    };

    private Fact Record(Partition partition, Fact fact)
    {
        if (fact.Message.Offset >= 0 && !_byOffset.TryAdd((partition, fact.Message.Offset), fact))
        {
            var first = _byOffset[(partition, fact.Message.Offset)];
            if (first.Message != fact.Message)
            {
                throw new ViolationException(Promise.OneMessagePerOffset, $"{partition}: {first}, and {fact}");
            }

            if (first.By == fact.By)
            {
                return fact;
            }
        }

        _facts.TryAdd(partition, []);
        _facts[partition].Add(fact);
        return fact;
    }

    private void CheckOrder(Polled log)
    {
        var last = new Dictionary<string, Message>(StringComparer.Ordinal);
        foreach (var message in log.Messages)
        {
            if (this[message].IdempotentProducer is not { } producer)
            {
                continue;
            }

            if (last.TryGetValue(producer, out var before) && this[before].Number >= this[message].Number)
            {
                throw new ViolationException(Promise.OnceInOrder, $"{log.Partition} has {message} after {before}");
            }

            last[producer] = message;
        }
    }
}
