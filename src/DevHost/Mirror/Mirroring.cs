using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Mirror;

/// <summary>What an operator does with two clusters that mirror all topics: the requests that <c>baton</c> sends.</summary>
public static class Mirroring
{
    private const int WaitMs = 60_000;

    /// <summary>A cluster's entry in the configuration, with its Kafka address.</summary>
    public static ReplicateCluster EntryOf(LocalCluster cluster) => cluster.Entry with { Kafka = cluster.Kafka.ToString() };

    /// <summary>The update by which <paramref name="secondary"/> mirrors <paramref name="primary"/>.</summary>
    public static UpdateReplicateConfigurationRequest Update(LocalCluster primary, LocalCluster secondary, long? maxLagMs = null) => new(
        new ReplicateConfiguration([EntryOf(primary), EntryOf(secondary)], new([new(primary.ClusterId, secondary.ClusterId)]))
        {
            Topics = TopicFilter.All,
            MaxLagMs = maxLagMs,
        },
        WaitMs: WaitMs);

    /// <summary>Sends that update to the future secondary and then to the primary, and waits until every partition is fetched.</summary>
    /// <returns>The two responses, in that order.</returns>
    public static async Task<IReadOnlyList<(LocalCluster Cluster, UpdateReplicateConfigurationResponse Response)>> AttachAsync(
        LocalCluster primary, LocalCluster secondary, CancellationToken cancellationToken)
    {
        var first = await TwoClusters.AppliedAsync(secondary, Update(primary, secondary), cancellationToken);
        var second = await TwoClusters.AppliedAsync(primary, Update(primary, secondary), cancellationToken);
        await ConnectedAsync(primary, cancellationToken);
        return [(secondary, first), (primary, second)];
    }

    /// <summary>Has the two change places, and waits until <paramref name="secondary"/> takes writes and is mirrored.</summary>
    public static async Task SwitchOverAsync(LocalCluster primary, LocalCluster secondary, CancellationToken cancellationToken)
    {
        await TwoClusters.AppliedAsync(primary, Update(secondary, primary), cancellationToken);
        await ConnectedAsync(secondary, cancellationToken);
    }

    /// <summary>Gives an attached pair RPO 0 and a witness, and waits until it is protected.</summary>
    public static async Task SetWitnessAsync(
        LocalCluster primary, LocalCluster secondary, WitnessConfiguration witness, CancellationToken cancellationToken)
    {
        var update = Update(primary, secondary, maxLagMs: 0);
        await TwoClusters.AppliedAsync(primary, update, cancellationToken);
        await TwoClusters.AppliedAsync(
            primary, update with { Configuration = update.Configuration! with { Witness = witness } }, cancellationToken);
        await ProtectedAsync(primary, secondary, cancellationToken);
    }

    /// <summary>Waits until both clusters report that <paramref name="secondary"/> would promote itself.</summary>
    public static async Task ProtectedAsync(LocalCluster primary, LocalCluster secondary, CancellationToken cancellationToken)
    {
        foreach (var cluster in new[] { primary, secondary })
        {
            await UntilAsync(
                cluster,
                $"reports that the witness lists {secondary.ClusterId}",
                s => s.Witness is { IsProtected: true, Phase: null or WitnessPhase.Protected, Record.InSync: [var listed] }
                    && listed == secondary.ClusterId,
                cancellationToken);
        }
    }

    /// <summary>Waits until <paramref name="primary"/> takes writes without its secondary, as the witness allows it to.</summary>
    public static Task AloneAsync(LocalCluster primary, CancellationToken cancellationToken) => UntilAsync(
        primary, "accepts writes alone", s => s is { TakesWrites: true, Witness.Phase: WitnessPhase.Alone }, cancellationToken);

    /// <summary>Starts everything of a cluster that was killed. The gateway comes first, so clients meet it before its nodes run.</summary>
    public static Task RestartAsync(LocalCluster cluster, CancellationToken cancellationToken) => Task.WhenAll(
        cluster.StartGatewayAsync(cancellationToken), TwoClusters.StartAgainAsync(cluster, cluster.NodeCount, cancellationToken));

    /// <summary>Waits until <paramref name="primary"/> takes writes and its secondary fetches every partition.</summary>
    public static Task ConnectedAsync(LocalCluster primary, CancellationToken cancellationToken) => UntilAsync(
        primary, "accepts writes and is mirrored", s => s is { TakesWrites: true, Links: [{ IsConnected: true }] }, cancellationToken);

    /// <summary>Waits until the secondary of <paramref name="primary"/> has everything.</summary>
    public static Task EqualAsync(LocalCluster primary, CancellationToken cancellationToken) =>
        UntilAsync(primary, "has mirrored everything", s => s.Links is [{ IsEqual: true }], cancellationToken);

    internal static Task UntilAsync(
        LocalCluster cluster, string what, Func<MirrorStatus, bool> holds, CancellationToken cancellationToken) =>
        ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} {what}",
            async () => (await cluster.Client.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Value is var status && holds(status)
                ? null
                : string.Join(' ', status.Problems.Append(status.Witness?.Problem)),
            TwoClusters.Patience,
            cancellationToken);
}
