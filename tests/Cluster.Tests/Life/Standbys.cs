using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Channels.Opening;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Life;

/// <summary>Compares what each standby has built from outlines, step by step, with a cold restore from the log's records.</summary>
internal sealed class Standbys(TestCluster cluster)
{
    /// <summary>The records that the cold restores have replayed.</summary>
    public int Records { get; private set; }

    public async Task AuditAsync()
    {
        // Described at once, since the standbys move on.
        var all = from node in cluster.Regions.SelectMany(region => region.Nodes)
                  where node.IsStarted
                  from log in node.Service<NodeJournal>().Standby.Logs.OrderBy(l => l.State.Channel, StringComparer.Ordinal)
                  select (node, log, Describe((ChannelRecovery)log.Replay.Target!));
        foreach (var (node, log, warm) in all.ToList())
        {
            if (node.Region.Nodes.FirstOrDefault(n => n.Leads(log.State.Channel)) is { } leader
                && await RestoreAsync(leader, log) is { } cold && Describe(cold) != warm)
            {
                throw new ViolationException(
                    Promise.TrueStandby, $"{node} has {log.State.Channel} as\n{warm}\nand its log gives\n{Describe(cold)}");
            }
        }
    }

    private static string Describe(ChannelRecovery state) => JsonSerializer.Serialize<object?[]>(
    [
        state.Machine.LastLsn, state.LastRecord, state.Machine.EncodeSnapshot(), state.Machine.EncodeDigests(), state.Index.Encode(),
        state.Aborts.Encode(), state.Sizes.Sorted(), state.Owed.Select(ack => ack.Lsn),
    ]);

    /// <summary>Null if retention or compaction has taken the records.</summary>
    private async Task<ChannelRecovery?> RestoreAsync(Server leader, StandbyLog log)
    {
        var (state, store) = (log.State, leader.Service<WalStore>());
        var cold = leader.Service<ChannelOpener>().NewRecovery(state.Channel);
        Assert.True(await cold.TakeSnapshotAsync(new WalSnapshot(state.LastLsn, state.Body)));
        try
        {
            await foreach (var entry in store.ReadAsync(state.Channel, state.LastLsn + 1, log.LastLsn, CancellationToken.None))
            {
                await cold.TakeRecordAsync(entry);
            }
        }
        catch (WalTrimmedException)
        {
            return null;
        }

        Records += cold.Records;
        return cold;
    }
}
