using Baton.Core.Cluster;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Keeps this node's <see cref="MirrorHealth"/>. It calls the primary only while something here stands still.</summary>
internal sealed class LagWatch(
    MirrorRole role,
    ChannelTable channels,
    ICluster cluster,
    PeerClusters peers,
    WitnessWatch witness,
    SecondaryPresence presence,
    IOptions<NodeSettings> settings,
    ILogger<LagWatch> log) : IJobSource
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private readonly LagDetector _detector = new();
    private volatile SecondaryLag? _lag;

    /// <summary>The health as of the last sample.</summary>
    public async Task<MirrorHealth> HealthAsync(CancellationToken ct) => new(
        await presence.ViewAsync(ct),
        channels.Held().Count > 0,
        channels.Find(MetadataChannel.Name) is not null,
        role.Mirror is PairRole.Secondary ? _lag : null)
    {
        MayBeReplaced = witness.MayBeReplaced || role.AwaitsPeer,
        PartialChannels = role.Mirror is PairRole.Secondary && FindPartial() is { Count: > 0 } names ? names : null,
        ReadReplicas = role.Mirror?.Secondaries is { Count: > 0 } secondaries ? [.. secondaries.Select(AsReadReplica)] : null,
    };

    public IEnumerable<Job> Jobs() =>
    [
        new("mirror-lag", "Restart the node: readers may stay at this secondary although it is behind.", SampleAsync)
        {
            Interval = Every,
            Signals = () => [role.Changed],
        },
    ];

    private async Task SampleAsync(JobRun run)
    {
        var primary = role.Mirror is PairRole.Secondary { Basis.IsRedacted: false } secondary ? secondary.Source : null;
        _lag = _detector.Sample(primary is null ? [] : Marks()) ? _detector.Judge(await ServesAsync(primary!, run.Token)) : null;
        run.NextAfter = primary is null ? Timeout.InfiniteTimeSpan : Every;
    }

    private List<string> FindPartial() => [.. channels.Partitions().Where(p => p.Kafka.Start.IsPartial).Select(p => p.Name)];

    private ReadReplica AsReadReplica(MirrorPeer secondary)
    {
        var unreadable = channels.Partitions()
            .Where(p => !p.Mirror.Secondaries.IsReadableAt(secondary.ClusterId) && role.PlaceOf(p.Name).Kind == ChannelKind.Mirrored);
        return new ReadReplica(secondary.ClusterId, [.. unreadable.Select(p => p.Name)]);
    }

    // By assignment, so that a channel that does not open counts too.
    private IEnumerable<(string Channel, long? Mark)> Marks()
    {
        foreach (var (name, _) in cluster.Known?.Channels.Where(c => c.Value.Leader == settings.Value.Id) ?? [])
        {
            var copy = channels.Find(name)?.Mirror.Copy;
            if (MetadataChannel.Is(name))
            {
                // Topics and users arrive with every response, and the rest only with a cut.
                yield return (name, copy?.HeardAt);
                yield return (LagDetector.Cut, copy?.CompleteAt?.UtcTicks);
            }
            else if (role.PlaceOf(name).Kind == ChannelKind.Mirrored)
            {
                yield return (name, copy?.CompleteAt?.UtcTicks);
            }
        }
    }

    // Finding the metadata leader reads the primary's storage: nodes that have lost theirs still respond to other calls.
    private async Task<bool> ServesAsync(MirrorPeer primary, CancellationToken stopping)
    {
        try
        {
            return (await peers.RoleAsync(primary, PeerClusters.ShortTimeout, stopping)).Primary == primary.ClusterId;
        }
        catch (PeerException e)
        {
            log.LogDebug("Failed to reach cluster {Primary}; readers stay at this secondary: {Reason}", primary.ClusterId, e.Message);
            return false;
        }
    }
}
