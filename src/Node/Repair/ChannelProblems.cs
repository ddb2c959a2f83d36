using Baton.Core.Cluster;
using Baton.Core.Monitoring.Status;
using Baton.Edge.Naming;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>The channels that this node should serve and cannot open, write or read.</summary>
internal sealed class ChannelProblems(
    ChannelTable channels,
    WalStore store,
    ScannedDamage scanned,
    ICluster cluster,
    KnownNames names,
    IOptions<NodeSettings> node,
    TimeProvider time) : IProblemSource
{
    /// <summary>A fence counts once it is older than this, and a failed storage call until then.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(15);

    public IEnumerable<ServiceProblem> Problems()
    {
        foreach (var (channel, failure) in channels.Failures().Where(f => IsOursOrOffline(f.Channel)))
        {
            if (!failure.IsFence || time.GetElapsedTime(failure.Timestamp) > Recent)
            {
                yield return Problem(channel, "written or read", failure);
            }
        }

        foreach (var led in channels.Held())
        {
            if (store.ReadFailures.Of(led.Name) is { } read && read.Lsn >= led.Log.StartLsn
                && (read.Cause is WalDamagedException || time.GetElapsedTime(read.Timestamp) <= Recent))
            {
                var position = names.PositionOf(led.Name, read.Lsn);
                yield return Problem(led.Name, $"read at {position}", new ChannelFailure(read.Cause, read.Timestamp));
            }
            else if (scanned.Of(led) is { } damage)
            {
                var cause = $"A scan has found damage in the log of channel {led.Name}: {damage.TrimEnd('.')}.";
                yield return new ServiceProblem(ServiceProblem.Channel, led.Name, cause, RepairAdvice(led.Name));
            }
        }
    }

    private bool IsOursOrOffline(string channel) => cluster.Known is not { } state
        || (state.Channels.TryGetValue(channel, out var known) && (known.Offline || known.Leader == node.Value.Id));

    // What has damaged the metadata has usually damaged the partitions of its journal too.
    private string RepairAdvice(string channel) => ServiceProblem.RepairFix(MetadataChannel.Is(channel) ? null : names.NameOf(channel));

    private string CauseOf(string channel, Exception cause) =>
        cause is WalDamagedException damage ? damage.Describe(inOffsets: names.FindPartition(channel) is not null) : cause.Message;

    private ServiceProblem Problem(string channel, string what, ChannelFailure failure) => new(
        ServiceProblem.Channel,
        channel,
        $"Channel {channel} cannot be {what}{(failure.IsDamage ? ": its log is damaged" : "")}. {CauseOf(channel, failure.Cause)}",
        failure.IsDamage ? RepairAdvice(channel)
            : failure.IsFence ? $"Give it a new term: move it with `baton move`, or restart node {node.Value.Id}."
            : $"Check that node {node.Value.Id} can reach the storage account. It retries by itself.");
}
