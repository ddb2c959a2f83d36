using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Holds a partition's new start back until the secondary has a later cut. Kafka Streams deletes records once it has committed their
/// results, and a promotion that lacks the commit needs those records again.
/// <para>
/// A partial start, from <c>attach --since</c>, is no deletion. After a switchover or failback the former primary keeps its older records,
/// even beyond their retention, until retention or DeleteRecords at its successor reaches that start.
/// </para>
/// </summary>
internal sealed class ShippedStarts(ChannelTable channels, Barriers barriers, MirrorRole role)
{
    private readonly Lock _gate = new();
    private readonly ConditionalWeakTable<Partition, ConcurrentDictionary<string, LogStart>> _released = [];
    private readonly Dictionary<string, Release> _releasing = new(StringComparer.Ordinal);

    /// <summary>The start to ship to a secondary whose partition is at <paramref name="position"/>; null if its start stays.</summary>
    public LogStart? Of(Partition led, MirrorFetchRequest request, PartitionPosition position)
    {
        var startLsn = position.StartLsn;
        var own = led.Kafka.Start;
        if (own.Lsn == startLsn)
        {
            // What the secondary was attached without is now deleted here too.
            return position.IsPartial && !own.IsPartial ? own : null;
        }

        if (position.KeepsStart(own))
        {
            return null;
        }

        if (!request.HasCut || led.Log.StartLsn < startLsn)
        {
            return led.Kafka.Start;
        }

        if (_released.GetOrCreateValue(led).TryGetValue(request.ClusterId, out var released) && released.Lsn > startLsn)
        {
            return released;
        }

        lock (_gate)
        {
            // One barrier serves all partitions of this node.
            if (!_releasing.TryGetValue(request.ClusterId, out var release))
            {
                _releasing[request.ClusterId] = release =
                    new([.. channels.Partitions().Select(held => (held, held.Kafka.Start))], new CutBarrier([MetadataChannel.Name], []));
            }

            if (release.Round.IsCompleted)
            {
                release.Round = Task.Run(() => TryReleaseAsync(release, request.ClusterId));
            }
        }

        return null;
    }

    private async Task TryReleaseAsync(Release release, string secondary)
    {
        if (await barriers.TryPassAsync(release.Barrier, secondary))
        {
            release.Starts.ForEach(s => _released.GetOrCreateValue(s.Led)[secondary] = s.Start);
            lock (_gate)
            {
                _releasing.Remove(secondary);
            }

            role.News.Pulse();
        }
    }

    private sealed record Release(List<(Partition Led, LogStart Start)> Starts, CutBarrier Barrier)
    {
        public Task Round { get; set; } = Task.CompletedTask;
    }
}
