using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>A partition, as all clusters know it.</summary>
internal sealed record PartitionId(TopicOrigin Origin, int Partition);

/// <summary>What a node has heard. Both parts may be old.</summary>
internal sealed class ModelNode
{
    public ReplicateStanding Standing { get; set; } = new(0, false);

    public MetadataState Metadata { get; set; } = MetadataState.Empty;

    /// <summary>It gets no metadata for now.</summary>
    public bool IsStuck { get; set; }

    /// <summary>Null where clients may change what is mirrored. The metadata may be first to tell of an attach.</summary>
    public ApiError? CheckWrite() =>
        Standing.Mirror is null && Metadata.Mirror is null ? null : MirrorAccess.CheckWrite(Standing, Metadata.Mirror);

    /// <summary>Whether the node serves the fetches of <paramref name="secondary"/>.</summary>
    public bool Serves(string secondary) => Standing.Mirror is { Source: null } mirror && mirror.Peer(secondary) is not null
        && Metadata.Mirror is { IsCopy: false } state && state.Version == mirror.PrimarySince && state.BrokerIdOf(secondary) is not null;
}

/// <summary>A partition as the node that leads it sees it.</summary>
internal sealed record Place(ModelCluster Cluster, ModelNode Node, TopicState Topic, int Partition)
{
    public PartitionId Id => new(Topic.OriginIn(Cluster.Id), Partition);

    public ModelLog Log => Cluster.LogOf(Topic.TopicId, Topic.ChannelOf(Partition), Partition);

    public long Epoch => MirrorAccess.EpochOf(Topic, Node.Metadata.Mirror);

    public bool TakesWrites => Node.CheckWrite() is null && Log.Machine.Epoch <= Epoch;
}

/// <summary>One cluster: the configuration's row, the metadata, two nodes and the logs. The first node leads the metadata.</summary>
internal sealed class ModelCluster(string id)
{
    public string Id => id;

    public ReplicateConfiguration? Configuration { get; private set; }

    /// <summary>What the row says. The nodes hear it later.</summary>
    public ReplicateStanding Standing { get; set; } = new(0, false);

    public string? Source => Standing.Mirror?.Source;

    public IReadOnlyList<string> Targets => ReplicateRoles.TargetsOf(Configuration, id);

    public IReadOnlyList<ModelNode> Nodes { get; } = [new(), new()];

    public ModelNode Leader => Nodes[0];

    public MetadataState Metadata => Leader.Metadata;

    public Dictionary<string, Ack> MetadataAcks { get; } = [];

    /// <summary>Every log that the cluster ever had, by topic id and partition.</summary>
    public Dictionary<(long TopicId, int Partition), ModelLog> Logs { get; } = [];

    /// <summary>Configurations on their way from the cluster's source.</summary>
    public Queue<ReplicateConfiguration> Inbox { get; } = [];

    /// <summary>The partitions by the latest metadata.</summary>
    public IEnumerable<Place> Partitions => Metadata.Topics.Values
        .SelectMany(t => Enumerable.Range(0, t.PartitionCount).Select(p => new Place(this, LeaderOf(t.Name, p), t, p)));

    /// <summary>The partitions that the nodes believe they lead.</summary>
    public IEnumerable<Place> Led =>
        from node in Nodes
        from topic in node.Metadata.Topics.Values
        from partition in Enumerable.Range(0, topic.PartitionCount)
        where LeaderOf(topic.Name, partition) == node
        select new Place(this, node, topic, partition);

    public Place? Find(PartitionId partition) => Led.FirstOrDefault(p => p.Id == partition);

    public ModelLog LogOf(long topicId, string channel, int partition) =>
        Logs.GetValueOrDefault((topicId, partition)) ?? (Logs[(topicId, partition)] = new ModelLog(id, channel));

    public void Configure(ReplicateConfiguration configuration, bool forced = false)
    {
        if (!ReplicateEquality.Same(Configuration, configuration))
        {
            var meta = new ReplicateConfigurationMeta(configuration, Standing.Version + 1, forced, null);
            var mirror = MirrorStanding.After(Standing.Mirror, Configuration, meta, id);
            Standing = new ReplicateStanding(meta.Version, ReplicateAdmission.Replicates(configuration, id)) { Mirror = mirror };
            Configuration = configuration;
        }
    }

    /// <summary>Pauses the writes for <paramref name="successor"/>, or resumes them.</summary>
    public void HandOverTo(string? successor) =>
        Standing = Standing with { Version = Standing.Version + 1, Mirror = Standing.Mirror! with { HandingOverTo = successor } };

    /// <summary>Writes all commands or none.</summary>
    public ApiError? Write(DateTimeOffset at, params IEnumerable<MetadataCommand> commands)
    {
        MetadataCommand[] decoded = [.. commands.Select(c => MetadataCodec.Decode(MetadataCodec.Encode(c)))];
        var error = MetadataRules.CheckAll(Metadata, at, decoded, out var after);
        Leader.Metadata = after;
        return error;
    }

    public void RestoreMetadata()
    {
        var restored = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(Metadata), out var problem);
        Assert.True(restored is not null, problem);
        Assert.Equal(Metadata.Mirror, restored.Mirror);
        Leader.Metadata = restored;
        MetadataAcks.Clear();
    }

    public override string ToString() => id;

    private ModelNode LeaderOf(string topic, int partition) => Nodes[(topic[0] + partition) % Nodes.Count];
}
