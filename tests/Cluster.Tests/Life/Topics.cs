using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>A stretch of time in which a name certainly means one topic. Its identity counts.</summary>
internal sealed class Tenure(Guid topicId)
{
    public Guid TopicId => topicId;
}

/// <summary>The topics of a life, and the administrator who changes them.</summary>
internal sealed class Topics(TestCluster cluster, Ledger ledger)
{
    /// <summary>The input and the output of the exactly-once application. They stay as they are.</summary>
    public const string Orders = "orders", Copy = "copy";

    /// <summary>Only transactions write these. The second is compacted.</summary>
    public const string Payments = "payments", Balances = "balances";

    /// <summary>Each audit deletes its older records.</summary>
    public const string Queue = "queue";

    /// <summary>These come and go.</summary>
    public const string Kept = "kept", Expiring = "expiring", Compacted = "compacted";

    private const int MaxPartitions = 12;

    private static readonly string[] Changing = [Kept, Expiring, Compacted];
    private static readonly string[] Written = [Orders, Orders, Queue, .. Changing];

    private readonly AdminClient _admin = new(new KafkaClient(cluster, "admin", new() { PointedAt = () => ledger.Acknowledging }));
    private readonly Dictionary<string, Tenure> _tenures = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _partitions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Guid> _deleted = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _roleChangesAtDeletion = new(StringComparer.Ordinal);

    /// <summary>Names that were changed since the last audit, and those whose state nobody knows until the next.</summary>
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal), _unknown = new(StringComparer.Ordinal);
    private bool _hasChangedFactor;

    public static TimeSpan Retention { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether transactions write it, and abort some of their records.</summary>
    public static bool IsTransactional(string name) => name is Copy or Payments or Balances;

    /// <summary><see cref="History"/>, <see cref="Archive"/>, <see cref="Mistakes"/> and others check their own topics.</summary>
    public static bool IsInLedger(TopicMetadata topic) => topic.Name is not (AgedTopic.Name or Mistakes.Table or Mailer.Topic)
        && !Archive.Has(topic.Name!)
        && !Array.Exists([Mistakes.Earlier, AddedTopic.Prefix], prefix => topic.Name!.StartsWith(prefix, StringComparison.Ordinal));

    public async Task SetUpAsync()
    {
        foreach (var name in (string[])[Orders, Copy, Payments, Balances, Queue, .. Changing])
        {
            await CreateAsync(name);
        }
    }

    /// <summary>Producers do not know which topics exist at present.</summary>
    public (string Topic, int Index) PickPartition(Random random)
    {
        var topic = Written[random.Next(Written.Length)];
        return (topic, random.Next(_partitions[topic]));
    }

    public Tenure? TenureOf(string name) => IsInDoubt(name) ? null : _tenures.GetValueOrDefault(name);

    /// <summary>Of a topic that stays.</summary>
    public Partition PartitionOf(string name, int index) => new(_tenures[name].TopicId, name, index);

    /// <summary>Returns whether the change was made.</summary>
    public Task<bool> ChangeAsync(LifeEvent change) => ChangeAsync(change.Kind, Changing[change.Choice % Changing.Length]);

    /// <inheritdoc cref="ChangeAsync(LifeEvent)"/>
    public async Task<bool> ChangeAsync(EventKind kind, string name)
    {
        if (IsInDoubt(name))
        {
            return false;
        }

        _changed.Add(name);
        var existed = _tenures.ContainsKey(name);
        if (kind is not EventKind.CreateOrGrowTopic && _tenures.Remove(name, out var tenure))
        {
            _roleChangesAtDeletion[name] = ledger.RoleChanges;
            await _admin.DeleteTopicAsync(_deleted[name] = tenure.TopicId);
            cluster.Log.Write("admin", $"deleted {name}");
        }

        await (kind switch
        {
            EventKind.DeleteTopic => Task.CompletedTask,
            EventKind.RestoreTopic => RestoreAsync(name),
            _ => _tenures.ContainsKey(name) ? GrowAsync(name) : CreateAsync(name),
        });
        return kind == EventKind.DeleteTopic ? existed : _tenures.ContainsKey(name);
    }

    /// <summary>Returns whether the change was acknowledged.</summary>
    public async Task<bool> ChangeFactorAsync(LifeEvent change)
    {
        _hasChangedFactor = true;
        var command = $"topics alter {Orders} --replication-factor {1 + (change.Choice % 3)} -c {ledger.Acknowledging}";
        return (await cluster.Operator.RunAsync(command)).Succeeded;
    }

    /// <summary>Waits until every cluster has as many replicas as the primary's factor asks for.</summary>
    public async Task AuditReplicasAsync(Region primary)
    {
        foreach (var region in cluster.Regions.Where(_ => _hasChangedFactor))
        {
            await cluster.EventuallyAsync($"{Orders} has its replication factor in {region}", async () =>
            {
                var factor = (await primary.Client.TopicsAsync()).Single(t => t.Name == Orders).ReplicationFactor;
                return (await region.Client.TopicsAsync()).Single(t => t.Name == Orders).Partitions
                    .All(p => p.Replicas.Count == Math.Min(factor, region.Nodes.Count));
            });
        }
    }

    /// <summary>How the topics differ from those that the administrator has left; null if they do not.</summary>
    public string? Compare(IReadOnlyList<TopicMetadata> present)
    {
        foreach (var (name, partitions) in _partitions.Where(entry => !IsInDoubt(entry.Key)))
        {
            var (topic, tenure) = (present.FirstOrDefault(t => t.Name == name), _tenures.GetValueOrDefault(name));
            if (topic?.TopicId != tenure?.TopicId || topic?.Partitions.Count < partitions)
            {
                return $"topic {name} should be {tenure?.TopicId} with {partitions} partitions, "
                    + $"and is {topic?.TopicId} with {topic?.Partitions.Count}";
            }
        }

        return null;
    }

    /// <summary>Learns what has become of the topics that were in doubt.</summary>
    public void Learn(IReadOnlyList<TopicMetadata> present)
    {
        foreach (var name in _partitions.Keys.Where(IsInDoubt).ToList())
        {
            Learn(name, present.FirstOrDefault(t => t.Name == name));
        }

        foreach (var id in _deleted.Values)
        {
            ledger.WriteOff(id);
        }

        _changed.Clear();
        _unknown.Clear();
    }

    private static string[] ConfigsOf(string name) => name switch
    {
        Expiring => [$"retention.ms={Retention.TotalMilliseconds}", "segment.ms=10000"],

        // No life fills a default segment, so the ledger excuses no missing change here.
        Kept => ["cleanup.policy=compact"],
        Compacted or Balances => ["cleanup.policy=compact", "max.compaction.lag.ms=20000"],
        _ => [],
    };

    private bool IsInDoubt(string name) => _unknown.Contains(name) || (ledger.HasLoss && _changed.Contains(name));

    private void Learn(string name, TopicMetadata? topic)
    {
        if (_tenures.Remove(name, out var before))
        {
            ledger.WriteOff(before.TopicId);
        }

        if (topic is not null)
        {
            (_tenures[name], _partitions[name]) = (new Tenure(topic.TopicId), topic.Partitions.Count);
        }
    }

    private async Task CreateAsync(string name)
    {
        _partitions.TryAdd(name, name is Orders or Copy or Payments ? 2 : 1);
        if (await _admin.CreateTopicAsync(name, _partitions[name], ConfigsOf(name)) is { } id)
        {
            _tenures[name] = new Tenure(id);
            cluster.Log.Write("admin", $"created {name} as {id}");
        }
        else
        {
            _unknown.Add(name);
        }
    }

    private async Task GrowAsync(string name)
    {
        var partitions = Math.Min((2 * _partitions[name]) + 1, MaxPartitions);
        await _admin.GrowTopicAsync(name, partitions);
        _partitions[name] = partitions;
        cluster.Log.Write("admin", $"grew {name} to {partitions}");
    }

    // A restored topic has its old id, and so must have its old messages.
    private async Task RestoreAsync(string name)
    {
        // The manual says to restore at the cluster that has deleted it: the other may have only a part.
        if (_roleChangesAtDeletion.GetValueOrDefault(name, -1) != ledger.RoleChanges)
        {
            return;
        }

        var restored = await cluster.Operator.RunAsync($"topics restore {name} -c {ledger.Acknowledging}");
        if (restored.Succeeded && _deleted.TryGetValue(name, out var id))
        {
            _tenures[name] = new Tenure(id);
        }
        else
        {
            _unknown.Add(name);
        }
    }
}
