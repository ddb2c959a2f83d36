using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>
/// Where the clients of a drill write: a channel that was named, or that of a topic made for it, which is deleted afterwards.
/// </summary>
internal sealed class DrillChannel(ClusterApi cluster, string name, string? topic) : IAsyncDisposable
{
    private static readonly TimeSpan Cleaning = TimeSpan.FromSeconds(30);

    /// <summary>The channel.</summary>
    public string Name { get; } = name;

    /// <summary>What people call it.</summary>
    public string Shown { get; private init; } = name;

    /// <summary>What a client's path calls it.</summary>
    public string InPath { get; private init; } = name;

    /// <summary>The one that was named, or a new one.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="named">A channel of the operator's.</param>
    /// <param name="drill">Names the topic where there is none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<DrillChannel> OfAsync(ClusterApi cluster, string? named, string drill, CancellationToken cancellationToken)
    {
        if (named is not null)
        {
            var (channel, names) = await PartitionArgument.ResolveAsync(cluster, named, cancellationToken);

            // In a path, the stored name of a restored topic's channel means the topic that has the old name now.
            var isRestored = names.Find(channel.Name) is { } owner && PartitionChannels.TryParse(channel.Name, out var createdFor, out _)
                && createdFor != KafkaNames.TopicOf(owner.Topic);
            var shown = names.Of(channel.Name);
            return new DrillChannel(cluster, channel.Name, topic: null) { Shown = shown, InPath = isRestored ? shown : channel.Name };
        }

        const int copies = 2;
        var create = new MetadataCommandsRequest([new CreateTopic(drill, Partitions: 1, ReplicationFactor: copies)]);
        var made = await cluster.GatewayAsync(MetadataRoutes.WriteCatalogue.Sending(create), cancellationToken);
        return made.Topics is [{ Partitions: [var partition, ..] }]
            ? new DrillChannel(cluster, partition.Channel, drill)
            : throw new CannotLookException("Failed to create a topic for the drill.", "Specify an existing partition with --partition.");
    }

    public async ValueTask DisposeAsync()
    {
        if (topic is null)
        {
            return;
        }

        using var limit = new CancellationTokenSource(Cleaning);
        try
        {
            var delete = new MetadataCommandsRequest([new DeleteTopic(topic)]);
            await cluster.GatewayAsync(MetadataRoutes.WriteCatalogue.Sending(delete), limit.Token);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException)
        {
            await ExitCode.SayAsync(
                Printable.Plain($"Failed to delete the drill's topic {topic}; you can delete it yourself: {e.Message}"));
        }
    }
}
