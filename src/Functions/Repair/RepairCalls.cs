using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Repair;

/// <summary>A request to a node's job. <paramref name="Scanned"/> has channels that the job is known to scan.</summary>
internal sealed record RepairCall(
    string NodeId, RepairRequest Request, IReadOnlyList<string>? Scanned, OrderNote? Author, string OperationId);

/// <summary>
/// Calls a node's job, and grants the terms for which its repairs wait. The timeline is written first, so no record is given up without an
/// entry. The cluster state keeps which logs were found damaged.
/// </summary>
internal sealed class RepairCalls(ClusterStateStore states, NodeClient nodes, TimelineStore timeline, SweepSchedule sweeps)
{
    /// <summary>The timeline takes this many entries in about a second. The next poll grants the rest.</summary>
    private const int GrantsAtOnce = 1_000;

    private const int EntriesAtOnce = 32;

    /// <summary>Returns the job, with Kafka's names in its texts.</summary>
    /// <exception cref="NodeCallException">The call failed.</exception>
    public async Task<RepairView> SendAsync(ClusterState state, RepairCall call, CancellationToken ct)
    {
        var view = await nodes.RepairAsync(state.Nodes[call.NodeId].Endpoint, call.Request, ct);
        var scan = call.Request with { Scan = call.Scanned };
        if (!ReferenceEquals(DamagedChannels.Update(state, scan, view), state))
        {
            await states.UpdateAsync(s => DamagedChannels.Update(s, scan, view), ct);
        }

        var due = RepairTerms.Due(state, call.NodeId, view).Take(GrantsAtOnce).ToList();
        var failed = view.Channels.Where(r => !view.Running && r is { Status: RepairStatus.Failed, Term: > 0 });
        foreach (var some in due.Concat(failed).Chunk(EntriesAtOnce))
        {
            await Task.WhenAll(some.Select(repair => timeline.AddAsync(EntryOf(state, call, repair), ct)));
        }

        if (due.Count > 0)
        {
            await states.UpdateAsync(s => RepairTerms.Grant(s, call.NodeId, view with { Channels = due }), ct);

            // Replicas must qualify again at the new term.
            await sweeps.RequestAsync(SweepSchedule.Soon, ct);
        }

        var text = new KafkaText(state.FindPartition, _ => null);
        return view with { Channels = [.. view.Channels.Select(repair => Rewrite(text, repair))] };
    }

    private static ChannelRepair Rewrite(KafkaText text, ChannelRepair repair) => repair with
    {
        Damage = [.. repair.Damage.Select(damage => text.WithPartitions(damage, repair.Channel))],
        Error = repair.Error is null ? null : text.WithPartitions(repair.Error, repair.Channel),
    };

    private static TimelineEntry EntryOf(ClusterState state, RepairCall call, ChannelRepair repair)
    {
        var inOffsets = state.Channels.GetValueOrDefault(repair.Channel)?.TopicId is not null;
        var summary = repair.Error is { } error
            ? $"The repair of channel {repair.Channel} failed: {error}"
            : $"The repair of channel {repair.Channel} {repair.Summary(inOffsets)}.";
        return new TimelineEntry($"repair-{call.Request.Id}-{repair.Channel}", TimelineKinds.Repair, repair.At, summary, call.OperationId)
            .RequestedBy(call.Author);
    }
}
