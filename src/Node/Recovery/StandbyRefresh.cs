using Baton.Core.Monitoring.Status;
using Baton.Edge.Jobs;
using Baton.Edge.Status;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>Keeps the <see cref="JournalStandby"/> up to date for this node's replicas. While they are idle it makes no call.</summary>
internal sealed class StandbyRefresh(
    NodeJournal journal,
    ChannelOpener opener,
    ICluster cluster,
    ReplicaTable replicas,
    ChannelTable channels,
    IOptions<NodeSettings> node) : IJobSource, IProblemSource
{
    private (long Version, long Messages) _refreshed;

    public IEnumerable<Job> Jobs() =>
    [
        new("standby", "Restart the node. A failover to it takes longer meanwhile.", RunAsync) { Interval = TimeSpan.FromSeconds(2) },
    ];

    public IEnumerable<ServiceProblem> Problems()
    {
        if (journal.Standby.Shortage is { } shortage)
        {
            yield return new ServiceProblem(
                ServiceProblem.Job,
                node.Value.Id,
                $"Node {node.Value.Id} has no standby for {shortage.Channels} of its replicas, so a failover to it takes longer: "
                + $"their leaders' checkpoints have {shortage.NeededBytes} bytes, and it keeps {shortage.MaxBytes}.",
                "Raise 'Wal:MaxUnflushedBytes', of which the standby gets a quarter.");
        }
    }

    private async Task RunAsync(JobRun run)
    {
        await channels.YieldToClientsAsync(run.Token);
        var messages = replicas.Messages;
        if (cluster.Known is not { } state || (state.Version, messages) == _refreshed)
        {
            return;
        }

        var terms = state.PChannels.Where(c => !c.Value.Offline && c.Value.Replicas.Any(r => r.NodeId == node.Value.Id))
            .ToDictionary(c => c.Key, c => c.Value.Term, StringComparer.Ordinal);
        try
        {
            await journal.Standby.RefreshAsync(terms, channel => opener.NewRecovery(channel).Replay, run.Token);
            _refreshed = (state.Version, messages);
        }
        catch (WalFaultedException e)
        {
            // Status shows a storage outage by itself.
            run.BackOff(e.Message);
        }
    }
}
