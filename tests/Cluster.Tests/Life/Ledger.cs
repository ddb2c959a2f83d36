using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>A message that an application has handed to its producer.</summary>
/// <param name="Message">Without an offset.</param>
/// <param name="Topic">The topic's name.</param>
/// <param name="Index">The partition.</param>
/// <param name="IdempotentProducer">Null for a plain one, which may write it twice.</param>
/// <param name="Number">Increases with each message.</param>
/// <param name="At">When.</param>
internal sealed record Sent(Message Message, string Topic, int Index, string? IdempotentProducer, int Number, TimeSpan At)
{
    public string Producer => Message.Value.Split('#')[0];
}

/// <summary>A cluster has told a client that a message is at an offset, in an acknowledgement or in a fetch.</summary>
internal sealed record Fact(Message Message, string How, Region By, TimeSpan At)
{
    /// <summary>A coordinator has said it, which may be in another cluster than the one that took the message.</summary>
    public bool IsCommit => CommittedTopics.Length > 0;

    /// <summary>All topics of the transaction whose commit was acknowledged.</summary>
    public string[] CommittedTopics { get; init; } = [];

    public override string ToString() => $"{Message.Value}@{Message.Offset}, {How} by {By} at {At.TotalSeconds:F3} s";
}

/// <summary>
/// Plain lists of what applications sent and were told, and the checks against them.
/// <para>
/// A message may be missing only if retention, compaction, an override or an asynchronous promotion was entitled to drop it. No promotion
/// may drop one that had RPO 0. A plain producer's message may be doubled or reordered only after its own timeout, a broken connection, an
/// outage or a change of roles. An asynchronous promotion that keeps all may tear the last transactions, but no acknowledged commit that
/// wrote to a chosen topic.
/// </para>
/// </summary>
internal sealed partial class Ledger(TestCluster cluster)
{
    /// <summary>Below every timeout of a gateway, so that it has left no other attempt of the batch behind.</summary>
    private static readonly TimeSpan PromptAck = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<string, string> _hidden = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _explainedRetries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Partition> _onlyIn = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Topic, int Index), string> _lastNewKey = [];
    private readonly List<(Polled Polled, TimeSpan At)> _polls = [];
    private readonly Dictionary<string, Sent> _sent = new(StringComparer.Ordinal);
    private readonly Dictionary<(Partition, long Offset), Fact> _byOffset = [];
    private readonly Dictionary<Partition, Dictionary<(Message, Region, bool IsCommit), Fact>> _facts = [];
    private readonly Dictionary<Partition, Fact> _highestAck = [];
    private readonly Dictionary<Region, TimeSpan> _lostSince = [];
    private readonly HashSet<Region> _stalePrimaries = [];
    private TimeSpan _securedUntil, _outageUntil, _tornUntil;

    /// <summary>Something was broken on purpose since the last audit.</summary>
    public bool HasOutage => _outageUntil == TimeSpan.MaxValue;

    /// <summary>A cluster was replaced by a promotion with loss, since the last audit.</summary>
    public bool HasLoss => _lostSince.Count > 0;

    /// <summary>The same at any time in the life.</summary>
    public bool HadLoss { get => field || HasLoss; private set; }

    /// <summary>Such a promotion has kept all that had arrived, so a transaction that it could lose may also be torn.</summary>
    public bool HasTears { get; private set; }

    /// <summary>The cluster that acknowledged last.</summary>
    public Region Acknowledging { get; private set; } = cluster.A;

    /// <summary>How often <see cref="Acknowledging"/> has changed.</summary>
    public int RoleChanges { get; private set; }

    public SafeTopics SafeTopics { get; } = new();

    public int Count => _facts.Values.Sum(facts => facts.Count);

    public Sent Send(string producer, bool isIdempotent, string topic, int index, int valueBytes = 0)
    {
        var number = _sent.Count;
        var message = new Message(-1, $"key{RandomOf(producer).Next(4)}", $"{producer}#{number}".PadRight(valueBytes));
        return _sent[message.Value] = new Sent(message, topic, index, isIdempotent ? producer : null, number, cluster.Now);
    }

    /// <summary>
    /// One to three messages with a header and a timestamp. Each overwrites a common key, has a key of its own, or deletes such a key.
    /// </summary>
    public Sent[] SendBatch(string producer, bool isIdempotent, string topic, int index) =>
    [
        .. Enumerable.Range(0, Math.Max(1, RandomOf(producer).Next(4))).Select(_ =>
        {
            var sent = Send(producer, isIdempotent, topic, index);
            var timestamp = cluster.Test.GetUtcNow().ToUnixTimeMilliseconds() - RandomOf(producer).Next(1_000);
            var message = sent.Message with { Id = sent.Message.Value, Timestamp = timestamp };
            message = RandomOf(producer).Next(6) switch
            {
                0 or 1 => message with { Key = _lastNewKey[(topic, index)] = $"once{sent.Number}" },
                2 => message with { Key = _lastNewKey.GetValueOrDefault((topic, index), message.Key), IsTombstone = true },
                _ => message,
            };
            return _sent[message.Value] = sent with { Message = message };
        }),
    ];

    /// <summary>A message like those of <see cref="SendBatch"/>, whose loss compaction never excuses.</summary>
    public Message SendWithOwnKey(string producer, string topic, int index)
    {
        var sent = Send(producer, isIdempotent: true, topic, index);
        var timestamp = cluster.Test.GetUtcNow().ToUnixTimeMilliseconds();
        var message = sent.Message with { Key = $"own{sent.Number}", Id = sent.Message.Value, Timestamp = timestamp };
        _sent[message.Value] = sent with { Message = message };
        return message;
    }

    public Sent this[Message message] => _sent.GetValueOrDefault(message.Value)
        ?? throw new ViolationException(Promise.NothingExposed, $"nobody has sent {message}");

    /// <summary>No committed reader may get the message, until <see cref="Reveal"/>.</summary>
    public void Hide(Message message, string reason) => _hidden[message.Value] = reason;

    public void Reveal(Message message) => _hidden.Remove(message.Value);

    /// <summary>The commit of the message's transaction was acknowledged.</summary>
    public void Commit(Partition partition, Message message, string[] topicsOfTransaction) =>
        Record(partition, new Fact(message, "committed", Acknowledging, cluster.Now) { CommittedTopics = topicsOfTransaction });

    /// <summary>Whether a promotion may have lost what either cluster said at that time. One safe topic among these forbids it.</summary>
    public bool MayBeLost(TimeSpan at, params string[] topics) =>
        at >= _securedUntil && _lostSince.Values.Any(since => at >= since) && !topics.Any(topic => SafeTopics.MustKeep(topic, at));

    /// <summary>Whether the offsets are a range in which no message must have survived.</summary>
    public bool HasNoMessage(string topic, int index, long from, long to) => from < to && !_facts
        .Where(known => known.Key.Topic == topic && known.Key.Index == index)
        .SelectMany(known => known.Value.Values)
        .Any(fact => fact.Message.Offset >= from && fact.Message.Offset < to && !IsExcused(fact));

    /// <summary>Call it when a message is handed to its producer. It returns what takes the delivery report.</summary>
    public Action<Delivery> Expect(Sent sent, Topics topics)
    {
        var tenure = topics.TenureOf(sent.Topic);
        Partition? partition = tenure is null ? null : new Partition(tenure.TopicId, sent.Topic, sent.Index);
        var earlier = HighestAck(partition);
        return delivery => Acknowledge(sent, topics.TenureOf(sent.Topic) == tenure ? partition : null, delivery, earlier);
    }

    /// <summary>Call it before asking for an end offset. It returns the last acknowledgement, and what checks the response.</summary>
    public (Fact? Last, Action<Region, long> CheckEnd) ExpectEnd(Partition partition)
    {
        var last = HighestAck(partition);
        return (last, CheckEnd);

        void CheckEnd(Region by, long end)
        {
            if (end <= last?.Message.Offset && !IsExcused(last) && !_stalePrimaries.Contains(by))
            {
                throw new ViolationException(Promise.Barrier, $"{partition} ends at {end} by {by}, after {last}");
            }
        }
    }

    /// <summary>Sends one batch, and records its acknowledgement.</summary>
    public async Task ProduceAsync(Producer producer, Sent[] batch, Topics topics)
    {
        var reports = Array.ConvertAll(batch, sent => Expect(sent, topics));
        var delivery = await producer.SendAsync(batch[0].Topic, batch[0].Index, Array.ConvertAll(batch, sent => sent.Message));
        foreach (var (place, report) in reports.Index())
        {
            report(delivery with { Offset = delivery.Offset < 0 ? -1 : delivery.Offset + place });
        }
    }

    public void Read(Polled polled)
    {
        var previous = -1L;
        foreach (var message in polled.Messages)
        {
            CheckReadable(polled, message, _hidden.GetValueOrDefault(message.Value));
            previous = message.Offset > previous
                ? message.Offset
                : throw new ViolationException(Promise.OnceInOrder, $"a fetch of {polled.Partition} has {message} after offset {previous}");
            Record(polled.Partition, new Fact(message, "read", polled.From, cluster.Now));
        }

        if (polled.Range.To > polled.Range.From)
        {
            _polls.Add((polled, cluster.Now));
        }
    }

    /// <summary>Until the next audit shows that the clusters have recovered, a batch may fail although it was written.</summary>
    public void BeginOutage() => _outageUntil = TimeSpan.MaxValue;

    /// <summary>What a region has said since the last audit, and not before <paramref name="since"/>, may be lost.</summary>
    public void ExcuseLoss(Region region, TimeSpan since = default)
    {
        _lostSince.TryAdd(region, since);
        SafeTopics.OnPromotion(cluster.Now);
    }

    /// <summary>See <see cref="HasTears"/>.</summary>
    public void ExcuseTears() => HasTears = true;

    /// <summary>A primary is replaced while it may be running. Until it hears of that, it acknowledges below its successor.</summary>
    public void ExcuseStalePrimary(Region region)
    {
        _lostSince[region] = TimeSpan.Zero;
        _stalePrimaries.Add(region);
        SafeTopics.OnPromotion(cluster.Now);
    }

    /// <summary>Forgets what may have been lost of a topic that cannot be audited now.</summary>
    public void WriteOff(Guid topicId)
    {
        foreach (var (partition, facts) in _facts.Where(entry => entry.Key.TopicId == topicId))
        {
            Forget(partition, [.. facts.Values.Where(IsExcused)]);
        }
    }

    /// <summary>Every cluster has what clients were told before <paramref name="until"/>, so no promotion may lose it.</summary>
    public void Secure(TimeSpan until)
    {
        _securedUntil = until;
        _outageUntil = HasOutage ? until : _outageUntil;
        (_tornUntil, HasTears) = (HasTears ? until : _tornUntil, false);
        HadLoss |= HasLoss;
        _lostSince.Clear();
        _stalePrimaries.Clear();
        _highestAck.Clear();
        _polls.Clear();
        SafeTopics.OnAudit();
    }

    private void CheckReadable(Polled polled, Message message, string? whyHidden)
    {
        var (partition, sent) = (polled.Partition, this[message]);
        var isCopy = partition.Topic == Topics.Copy;
        var wrong = (sent.Topic, sent.Index) != (isCopy ? Topics.Orders : partition.Topic, partition.Index) ? $"went elsewhere: {sent}"
            : !isCopy && _onlyIn.TryGetValue(message.Value, out var only) && only != partition ? $"went to {only}"
            : sent.Message != message with { Offset = -1 } ? $"was sent as {sent.Message}"
            : whyHidden;
        if (wrong is not null)
        {
            throw new ViolationException(Promise.NothingExposed, $"{partition} at {polled.From} has {message}, which {wrong}");
        }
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

        if (delivery.Attempts is { } attempts)
        {
            _explainedRetries[sent.Message.Value] = sent.At < _outageUntil ? attempts - 1 : delivery.AbandonedAttempts;
        }

        if (delivery.Attempts == 1 && cluster.Now - sent.At < PromptAck)
        {
            _onlyIn[sent.Message.Value] = known;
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

    private bool IsExcused(Fact fact) => fact.IsCommit ? MayBeLost(fact.At, fact.CommittedTopics) : IsExcused(fact.By, fact.At);

    private bool IsExcused(Region by, TimeSpan at) => at >= _securedUntil && _lostSince.TryGetValue(by, out var since) && at >= since;

    private void CheckOffset(Partition partition, Fact fact)
    {
        if (fact.Message.Offset >= 0 && !_byOffset.TryAdd((partition, fact.Message.Offset), fact))
        {
            var first = _byOffset[(partition, fact.Message.Offset)];
            if (first.Message != fact.Message)
            {
                throw new ViolationException(Promise.OneMessagePerOffset, $"{partition}: {first}, and {fact}");
            }
        }
    }

    private Fact Record(Partition partition, Fact fact)
    {
        CheckOffset(partition, fact);

        // A fact that was written off counts again when it is told again.
        _facts.TryAdd(partition, []);
        _facts[partition].TryAdd((fact.Message, fact.By, fact.IsCommit), fact);
        return fact;
    }

    private void Forget(Partition partition, List<Fact> facts) =>
        facts.ForEach(fact => _facts[partition].Remove((fact.Message, fact.By, fact.IsCommit)));

    private Random RandomOf(string producer) => cluster.Streams.Of($"messages of {producer}");
}
