using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;

namespace Baton.Cli.Pairs;

/// <summary>One of the two clusters of an <c>attach</c>, as it is now.</summary>
/// <param name="Api">Its control plane.</param>
/// <param name="View">Its configuration.</param>
/// <param name="Channels">Its channels.</param>
/// <param name="Kafka">The address that its gateway advertises to Kafka clients; null where it has none, or cannot be asked.</param>
internal sealed record AttachedCluster(ClusterApi Api, ReplicateConfigurationView View, IReadOnlyList<ChannelView> Channels, string? Kafka)
{
    /// <summary>The patterns of its topics that are chosen for RPO 0.</summary>
    public IReadOnlyList<string> SyncPatterns { get; init; } = [];

    /// <summary>Whether its control plane or a live node runs a release that this one does not mirror with.</summary>
    public bool IsOutdated { get; init; }

    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Its id.</summary>
    public string Id => View.ClusterId;

    /// <summary>Its entry in its own configuration; null where that has none.</summary>
    public ReplicateCluster? Known => View.Configuration?.Find(Id);

    /// <summary>Its channels without a topic.</summary>
    public IReadOnlyList<ChannelView> Plain => [.. Channels.Where(c => c.TopicId is null)];

    /// <summary>Whether its stored configuration lists partitions: see <see cref="PairConversion"/>.</summary>
    public bool ListsPartitions => Partitions.Overlaps((Known?.PChannels ?? []).OfType<string>());

    private HashSet<string> Partitions => Channels.Where(c => c.TopicId is not null).Select(c => c.Name).ToHashSet(StringComparer.Ordinal);

    /// <summary>Reads it.</summary>
    public static async Task<AttachedCluster> ReadAsync(ClusterApi api, CancellationToken cancellationToken)
    {
        var view = await api.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);
        var topology = await api.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var ofNodes = topology.Nodes.Where(n => n is { Failed: false, ProgramVersion: not null }).Select(n => n.ProgramVersion);
        return new AttachedCluster(api, view, topology.PChannels, await KafkaOfAsync(api, cancellationToken))
        {
            IsOutdated = !ofNodes.Append(topology.ProgramVersion).All(Releases.Accepts),
        };
    }

    /// <summary>Its side of a pairing.</summary>
    public PairingSide Side() =>
        new([.. (Known?.PChannels ?? []).OfType<string>().Except(Partitions, StringComparer.Ordinal)], [.. Plain.Select(c => c.Name)]);

    /// <summary>Its entry for the new configuration.</summary>
    public ReplicateCluster Entry(IReadOnlyList<string> pchannels, bool withKafka) =>
        new(Id, Known?.Uri ?? $"{Api.Cluster.Profile.ControlPlane}".TrimEnd('/'), [.. pchannels], Api.Cluster.Secrets.ReplicationSecret)
        {
            Kafka = withKafka ? Kafka ?? Known?.Kafka : null,
        };

    /// <summary>Creates channels without a topic until it has <paramref name="count"/>, and returns it as it is then.</summary>
    public async Task<AttachedCluster> WithPlainChannelsAsync(int count, CancellationToken cancellationToken)
    {
        var channels = Channels.ToList();
        var free = Enumerable.Range(0, int.MaxValue).Select(i => $"{Id}-ch{i}")
            .Except(Channels.Select(c => c.Name), StringComparer.Ordinal);
        foreach (var name in free.Take(count - Plain.Count))
        {
            var route = TopologyRoutes.CreateChannel.At(name).Sending(new CreateChannelRequest());
            channels.Add(await Api.CallAsync(route, cancellationToken));
        }

        return this with { Channels = channels };
    }

    /// <summary>See <see cref="Kafka"/>.</summary>
    public static async Task<string?> KafkaOfAsync(ClusterApi api, CancellationToken cancellationToken)
    {
        using var health = api.Cluster.Profile.Gateway is { } gateway
            ? await api.ProbeAsync(new Uri(gateway, StatusRoutes.ReadHealthOfProcess.RelativeTarget), GatewayTimeout, cancellationToken)
            : null;
        return health is { IsSuccessStatusCode: true, Content.Headers.ContentType.MediaType: "application/json" }
            ? JsonSerializer.Deserialize<GatewayHealth>(await health.Content.ReadAsStringAsync(cancellationToken), BatonJson.Options)?.Kafka
            : null;
    }

    private sealed record GatewayHealth(string? Kafka = null);
}
