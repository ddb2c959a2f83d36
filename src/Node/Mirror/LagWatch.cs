using Baton.Core.Cluster;
using Baton.Core.Mirror;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Settings;
using Baton.Node.Witness;
using Microsoft.Extensions.Options;

namespace Baton.Node.Mirror;

/// <summary>Keeps this node's <see cref="MirrorHealth"/>. It calls the primary only while something here stands still.</summary>
internal sealed class LagWatch(
    MirrorRole role,
    ChannelTable channels,
    ICluster cluster,
    PeerClusters peers,
    WitnessWatch witness,
    IOptions<NodeSettings> settings,
    TimeProvider time,
    ILogger<LagWatch> log) : BackgroundService
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    private volatile SecondaryLag? _lag;

    /// <summary>The health as of the last sample.</summary>
    public async Task<MirrorHealth> HealthAsync(CancellationToken ct) => new(
        await role.CheckedViewAsync(ct),
        channels.Held().Count > 0,
        channels.Find(MetadataChannel.Name) is not null,
        role.Mirror?.Source is null ? null : _lag)
    {
        MayBeReplaced = witness.MayBeReplaced,
    };

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var detector = new LagDetector();
        while (!stoppingToken.IsCancellationRequested)
        {
            var changed = role.Changed;
            var primary = role.Mirror is { IsRedacted: false } mirror ? mirror.Peer(mirror.Source) : null;
            _lag = detector.Sample(primary is null ? [] : Marks()) ? detector.Judge(await ServesAsync(primary!, stoppingToken)) : null;
            await Waits.ForAnyAsync([changed], primary is null ? Timeout.InfiniteTimeSpan : Every, time, stoppingToken);
        }
    }

    // By assignment, so that a channel that does not open counts too.
    private IEnumerable<(string Channel, long? Mark)> Marks()
    {
        foreach (var (name, _) in cluster.Known?.Channels.Where(c => c.Value.Leader == settings.Value.Id) ?? [])
        {
            var copy = channels.Find(name)?.Copy;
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
