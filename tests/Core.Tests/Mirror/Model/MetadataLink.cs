using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>What one cluster's metadata leader does for mirroring, in the order of the node's MetadataMirror and MetadataHandler.</summary>
internal sealed class MetadataLink(MirrorWorld world, ModelCluster cluster)
{
    /// <summary>The primary's state that this cluster has; null where the next request asks for everything.</summary>
    private MetadataState? _known;
    private (MetadataState State, PortableMetadata News)? _response;
    private long _version;
    private int _retired;

    /// <summary>A lost response, a failed write or a new leader.</summary>
    public void Restart() => (_known, _response) = (null, null);

    /// <summary>Begins the epoch, or sends the next request to the primary.</summary>
    public void Poll()
    {
        var standing = cluster.Leader.Standing;
        if (standing.Mirror is { Source: { } source })
        {
            Request(world.Cluster(source), standing.Version);
        }
        else if (standing.Mirror is { } mirror
            && MirrorState.Leading(cluster.Metadata.Mirror, mirror, cluster.Id, world.NewGuid()) is { } next
            && next != cluster.Metadata.Mirror)
        {
            Assert.Null(cluster.Write(world.Date, new SetMirrorState(next)));
            world.Note("lead", $"{cluster} in epoch {next.Epoch}, base {next.BaseEpoch}");
        }
    }

    /// <summary>Applies the last response, perhaps for the second time.</summary>
    /// <param name="crashes">Only some of its commands are written.</param>
    public void Apply(bool crashes)
    {
        var standing = cluster.Leader.Standing;
        if (_response is not var (state, news) || standing.Version != _version)
        {
            return;
        }

        var commands = news.IsEmpty ? [] : Commands(news, standing.Mirror!.Source!);
        var written = commands.Take(crashes ? world.Random.Next(commands.Count + 1) : commands.Count).ToList();
        var error = cluster.Write(world.Date, written.Select(Planted));
        if (written.Count > 0)
        {
            world.Note("sync", $"{cluster}: {string.Join(", ", written.Select(Describe))} {error?.Detail}");
            world.Count("retire", written.OfType<RetireTopic>().Count());
        }

        // Only a topic that was retired since the request can make the commands fail.
        Assert.True(error is null || cluster.Metadata.Retired.Count != _retired || world.Fault != PlantedFault.None, error?.Detail);
        _known = state;
        if (error is not null || (crashes && world.Fault != PlantedFault.PartialMetadataTakenForWhole))
        {
            Restart();
        }
    }

    private static string Describe(MetadataCommand command) => command switch
    {
        MirrorTopic { Topic: var t } => $"copy {t.Name} {t.Origin.ClusterId}#{t.Origin.TopicId} x{t.Partitions}",
        SetMirrorState { State: var s } => $"epoch {s.Epoch} of {s.Source}",
        _ => command.ToString(),
    };

    private void Request(ModelCluster primary, long version)
    {
        if (version != _version || _retired != cluster.Metadata.Retired.Count)
        {
            Restart();
        }

        (_version, _retired, _response) = (version, cluster.Metadata.Retired.Count, null);
        cluster.MetadataAcks.Clear();
        if (!primary.Leader.Serves(cluster.Id))
        {
            Restart();
            return;
        }

        var news = PortableMetadata.Between(_known, primary.Metadata, primary.Id);
        if (!news.IsComplete)
        {
            primary.MetadataAcks[cluster.Id] = new Ack(news.IsEmpty ? news.Lsn : _known!.LastLsn, primary.Leader.Standing.Version);
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(news, BatonJson.Options);
        _response = (primary.Metadata, JsonSerializer.Deserialize<PortableMetadata>(json, BatonJson.Options)!);
    }

    private IReadOnlyList<MetadataCommand> Commands(PortableMetadata news, string source)
    {
        var sync = new MetadataSync(cluster.Metadata, news, cluster.Id);
        var empty = sync.Namesakes.Where(t => world.Fault == PlantedFault.TopicsPairedByName || IsEmpty(t)).Select(t => t.Name).ToHashSet();
        world.Count("adopt", empty.Count);
        return sync.Commands(source, _version, empty);
    }

    // A node that has not heard the configuration could still append to the topic.
    private bool IsEmpty(TopicState topic) => cluster.Nodes.All(n => n.Standing.Version == _version)
        && cluster.Logs.All(l => l.Key.TopicId != topic.TopicId || l.Value.Machine.LastLsn == 0);

    private MetadataCommand Planted(MetadataCommand command) => (world.Fault, command) switch
    {
        (PlantedFault.DeleteInsteadOfRetire, RetireTopic c) => new DeleteTopic(c.Name, c.TopicId),
        (PlantedFault.OffsetsClamped, CommitOffset c) => c with { Offset = Math.Min(c.Offset, EndOf(c) + 1) },
        _ => command,
    };

    private long EndOf(CommitOffset c) =>
        cluster.Partitions.FirstOrDefault(p => (p.Topic.Name, p.Partition) == (c.Topic, c.Partition))?.Log.Machine.LastLsn ?? 0;
}
