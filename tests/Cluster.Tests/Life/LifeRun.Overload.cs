using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <content>Slow storage under a burst.</content>
internal sealed partial class LifeRun
{
    /// <summary>Half of a producer's request timeout.</summary>
    private static readonly TimeSpan LongestOverload = TimeSpan.FromSeconds(15);

    private static async Task<string> TermsAsync(Region region) => string.Join(
        ", ",
        from channel in (await region.Client.TopologyAsync()).Channels
        where MetadataChannel.Is(channel.Name) || channel.Topic is Topics.Orders or Topics.Queue
        select $"{channel.Name} at {channel.Term}");

    private static async Task<DateTimeOffset?> LastRebalanceAsync(Region region) =>
        (await region.Client.GetAsync<List<TimelineEntry>>("api/timeline?last=100"))
            .Where(entry => entry.Kind == TimelineKinds.Rebalanced).MaxBy(entry => entry.At)?.At;

    // An outage would excuse its duplicates, so it begins with healthy clusters and meets no fault.
    private async Task OverloadAsync(LifeEvent overload)
    {
        if (_ledger.HasOutage || !_deployer.IsCompleted)
        {
            await SettleAsync();
        }

        var primary = _ledger.Acknowledging;
        var region = overload.AtSecondary && _pair is not null ? _cluster.PeerOf(primary) : primary;
        var duration = overload.Duration < LongestOverload ? overload.Duration : LongestOverload;
        var rebalance = await LastRebalanceAsync(region);
        var before = await TermsAsync(region);

        Faults.SlowDownAppends(_cluster, region.Storage, duration);
        _waitingFor = "the producers of a burst";
        await WithinDeadlineAsync(Task.WhenAll(_applications.BurstAsync(duration), _cluster.AdvanceAsync(duration)));

        if (_ledger.Acknowledging != primary)
        {
            throw new ViolationException(Promise.SlowIsNotDead, $"slow storage at {region} has promoted {_ledger.Acknowledging}");
        }

        // A node that has restarted earlier may get its channels back now.
        var after = await TermsAsync(region);
        if (after != before && await LastRebalanceAsync(region) == rebalance)
        {
            throw new ViolationException(Promise.SlowIsNotDead, $"slow storage at {region} has changed terms from {before} to {after}");
        }
    }
}
