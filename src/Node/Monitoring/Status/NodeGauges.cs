using System.Text.Json;
using Baton.Core.Pairs.Cdc;
using Baton.Edge.Metrics;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Monitoring.Status;

/// <summary>The gauges of a node, which read its channels and replicas at each scrape and export: docs/reference/metrics.md.</summary>
internal static class NodeGauges
{
    public static void AddTo(
        MetricRegistry metrics, ChannelTable channels, ReplicaTable replicas, Membership membership, NodeJournal journal)
    {
        metrics.Gauge("baton_node_incarnation", "The incarnation assigned by the control plane; 0 until the node has joined.",
            () => membership.Incarnation);
        metrics.Gauge("baton_channel_openings_under_way", "Channels being opened.", () => channels.OpeningsUnderWay);
        metrics.Gauge("baton_channel_openings_waiting", "Queued open requests.", () => channels.OpeningsWaiting);
        metrics.Gauge("baton_node_requests_waiting_for_term", "Requests that wait for their channel to open.",
            () => channels.RequestsWaiting);
        metrics.Gauge("baton_node_channels", "Client channels led here, by the replication role in their logs.", ["role"],
            () => CountEach(channels.Partitions().Select(p => p.Log.Machine.Role)));
        metrics.Gauge("baton_wal_unflushed_bytes", "Memory for journalled records that are not flushed.", () => journal.UnflushedBytes);
        metrics.Gauge("baton_wal_spilled_bytes", "Disk space for unflushed records.", () => replicas.Store.Spill?.UsedBytes ?? 0);
        metrics.Gauge("baton_wal_largest_partition_bytes", "Stored size of the largest partition led here.",
            () => channels.Partitions().Select(p => p.Cleanup.SizeBytes).DefaultIfEmpty().Max());
        metrics.Gauge("baton_wal_cleanup_delay_seconds", "The longest current wait of a partition for the cleanup budget.",
            () => channels.Partitions().Max(c => c.Cleanup.Waiting?.Waited.TotalSeconds) ?? 0);
        PerLeader("baton_node_channel_term", "Term of each channel led here.", c => c.Term);
        PerLeader("baton_node_last_durable_lsn", "Last durable LSN of each channel led here.", c => c.Log.LastDurableLsn);
        PerLeader("baton_node_open_transactions", "Open transactions of each channel led here.", c => c.Log.OpenTransactions);
        PerLeader("baton_node_waiting_readers", "Long polls waiting for records.", c => c.PChannel?.Reads.Waiting ?? 0);
        PerLeader("baton_node_log_queued_bytes", "Bytes queued for storage, including those in flight.", c => c.Log.Storage.QueuedBytes);
        PerLeader("baton_node_broadcast_acks_pending", "Broadcast acks in flight to the control plane.",
            c => c.PChannel?.Acks.Pending ?? 0);
        PerLeader("baton_replica_feeds", "Replicas that follow each channel led here.", c => c.Replicas.Count);
        PerReplica("baton_replica_flushed_lsn", "Last LSN on this node's disk of each channel followed here.", f => f.FlushedLsn);
        PerReplica("baton_replica_lag_records", "Records known to be durable that are not on this node's disk.", f => f.LagRecords);
        metrics.Gauge("baton_replica_disk_bytes", "Disk space that all replicas on this node take.", () => replicas.Store.UsedBytes);
        metrics.Gauge("baton_replica_disk_budget_bytes", "Disk space that they may take.", () => replicas.Store.BudgetBytes);
        Total("baton_replica_messages_total", "Polls of leaders that have brought batches.", () => replicas.Messages);
        Total("baton_replica_writes_total", "Blocks written to the replicas' files.", () => replicas.Store.Writes);
        Total("baton_replica_fsyncs_total", "Fsyncs of the replicas' files.", () => replicas.Store.Fsyncs);
        metrics.Gauge("baton_recovery_sessions", "Recovery sessions of replicas here.", ["state"],
            () => Follower.SessionStates.Select(state => new Sample(replicas.Followed().Count(f => f.SessionState == state), state)));
        PerCdcTask("baton_cdc_lag_ms", "Age of the oldest record that the target does not have yet; 0 if there is none.", t => t.LagMs);
        PerCdcTask("baton_cdc_acked_lsn", "Everything to be sent up to this LSN is durable in the target.", t => t.AckedLsn);
        metrics.Gauge("baton_cdc_tasks", "CDC tasks of channels led here, by phase.", ["phase"],
            () => CountEach(channels.PChannels().SelectMany(c => c.Cdc.Progress()).Select(t => t.Phase)));

        void Total(string name, string help, Func<long> read) => metrics.ObservedCounter(name, help, [], () => [new Sample(read())]);

        void PerLeader(string name, string help, Func<LedChannel, long> read) =>
            metrics.Gauge(name, help, ["channel"], () => channels.Held().Select(c => new Sample(read(c), c.Name)));

        void PerReplica(string name, string help, Func<Follower, long> read) =>
            metrics.Gauge(name, help, ["channel"], () => replicas.Followed().Select(f => new Sample(read(f), f.Channel)));

        void PerCdcTask(string name, string help, Func<CdcProgress, long> read) => metrics.Gauge(name, help, ["channel", "target"],
            () => channels.PChannels().SelectMany(c => c.Cdc.Progress().Select(t => new Sample(read(t), c.Name, t.TargetCluster))));
    }

    /// <summary>One series for each member of the enum, at zero if it does not occur.</summary>
    private static IEnumerable<Sample> CountEach<T>(IEnumerable<T> values)
        where T : struct, Enum
    {
        var found = values.ToLookup(v => v);
        return Enum.GetValues<T>().Select(v => new Sample(found[v].Count(), JsonNamingPolicy.CamelCase.ConvertName(v.ToString())));
    }
}
