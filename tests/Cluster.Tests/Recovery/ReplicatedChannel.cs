using System.Text;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Time;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>An entry of <c>GET /api/recovery/replicas</c>.</summary>
internal sealed record ReplicaRecovery(
    string ReplicaId, ReplicaEndpoint Endpoint, long Epoch, ReplicaProgress State, RecoverySession? Session);

/// <summary>An entry of <c>GET /api/recovery/log</c>.</summary>
internal sealed record RecoveryEvent(long SessionId, string Event, string Detail)
{
    public bool EndsSession => Event is "completed" or "rebuild_completed" or "session_invalidated" or "escalated" or "budget_escalated"
        or "completion_rejected" || (Event.EndsWith("_failed", StringComparison.Ordinal) && Event != "session_failed");
}

/// <summary>A channel with its log in storage, its replicas on the nodes' disks, and their recovery sessions.</summary>
internal sealed class ReplicatedChannel(RegionClient region, string name, int copies)
{
    private const int BatchBytes = 256 * 1024;

    public RegionClient Region => region;

    public TestCluster Cluster => region.Cluster;

    public string Name => name;

    /// <summary>Completes when its replicas are in sync.</summary>
    public static async Task<ReplicatedChannel> CreateAsync(TestCluster cluster, string name, int copies)
    {
        var channel = new ReplicatedChannel(cluster.A.Client, name, copies);
        await channel.Region.CreateChannelAsync(name, copies);
        await channel.UntilInSyncAsync();
        return channel;
    }

    /// <summary>The disk of a node's present process, or of its last one.</summary>
    public static ModelReplicaDisk DiskOf(Server node) => (ModelReplicaDisk)node.Services.GetRequiredService<IReplicaDisk>();

    public static string Text(int index, int bytes = 100) => $"record {index} ".PadRight(bytes, '.');

    public Task<Server> LeaderAsync() => region.LeaderAsync(name);

    public async Task<List<Server>> ReplicasAsync() => [.. (await region.ChannelAsync(name)).Replicas.Select(r => region.NodeOf(r.NodeId))];

    /// <summary>Returns the last LSN.</summary>
    public async Task<long> WriteAsync(int records, int bytes = 100)
    {
        var last = 0L;
        foreach (var batch in Enumerable.Range(0, records).Chunk(Math.Min(1_000, BatchBytes / bytes)))
        {
            last = (await region.AppendAsync(name, batch.Select(index => Text(index, bytes)))).LastLsn;
        }

        return last;
    }

    /// <summary>Waits until every replica reports that it has flushed <paramref name="lsn"/>.</summary>
    public Task UntilFollowedAsync(long lsn) => Cluster.EventuallyAsync($"every replica of {name} has LSN {lsn}", async () =>
    {
        var replicas = (await region.ChannelAsync(name)).Replicas;
        return replicas.Count == copies - 1 && replicas.All(r => r.FlushedLsn >= lsn);
    });

    /// <summary>Waits until all replicas are in sync at the present term and incarnation, and no session pins the log.</summary>
    public Task UntilInSyncAsync() => Cluster.EventuallyAsync($"every replica of {name} is in sync", async () =>
    {
        var (topology, recoveries) = (await region.TopologyAsync(), await RecoveriesAsync());
        var channel = topology.Channels.Single(c => c.Name == name);
        return channel.Leader is not null
            && channel.Replicas.Count == copies - 1
            && channel.Replicas.All(r => r.State == ReplicaProgress.InSync && recoveries.Exists(k => k.ReplicaId == r.NodeId && IsDone(k)))
            && !(await ManifestAsync()).Pins.Any(pin => pin.Id.StartsWith("recovery-", StringComparison.Ordinal));

        bool IsDone(ReplicaRecovery recovery) => recovery is { State: ReplicaProgress.InSync, Session: null }
            && recovery.Epoch == channel.Term
            && topology.Nodes.Any(n => n.NodeId == recovery.ReplicaId && !n.Failed && n.Incarnation == recovery.Endpoint.Version);
    });

    public Task<List<ReplicaRecovery>> RecoveriesAsync() => region.GetAsync<List<ReplicaRecovery>>($"api/recovery/replicas?channel={name}");

    /// <summary>Oldest first.</summary>
    public async Task<List<RecoveryEvent>> EventsAsync(Server node)
    {
        var events = await region.GetAsync<List<RecoveryEvent>>($"api/recovery/log?channel={name}&replica={node}&last=1000");
        events.Reverse();
        return events;
    }

    public async Task<long> LastSessionAsync(Server node) => (await EventsAsync(node)).Max(e => e.SessionId);

    /// <summary>The events of the sessions after <paramref name="session"/>, when each has ended, once, and released its pins.</summary>
    public async Task<List<RecoveryEvent>> EndedAfterAsync(long session, Server node)
    {
        List<RecoveryEvent> events = [];
        await Cluster.EventuallyAsync($"the sessions of {node} have ended and released {name}", async () =>
        {
            events = (await EventsAsync(node)).FindAll(e => e.SessionId > session);
            return events.GroupBy(e => e.SessionId).All(s => s.Any(e => e.EndsSession))
                && events.Count(e => e.Event == "history_pinned") <= events.Count(e => e.Event == "pins_released");
        });
        foreach (var s in events.GroupBy(e => e.SessionId))
        {
            Assert.Single(s, e => e.EndsSession);
        }

        return events;
    }

    /// <summary>Orders a session for a replica.</summary>
    public async Task OrderAsync(Server node, SessionKind kind)
    {
        var channel = await region.ChannelAsync(name);
        var order = new
        {
            channel = name,
            epoch = channel.Term,
            replicas = channel.Replicas.Select(r => new { replicaId = r.NodeId }),
            recoveryTargets = new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [node.Host] = kind },
        };
        var result = (await region.ControlAsync<AssignmentResult>(HttpMethod.Post, "api/recovery/assignments", order)).Value;
        Assert.Equal([node.Host], result.SessionsCreated);
    }

    public async Task<WalManifest> ManifestAsync() => (await Logs().ReadManifestAsync(name, CancellationToken.None))!;

    /// <summary>What a node would find if it were killed now.</summary>
    public Task<ReplicaStore> SnapshotOfAsync(Server node) => OpenAsync(DiskOf(node).Crash(ofHost: false));

    /// <summary>Whether a node's files have LSNs 1 to <paramref name="through"/>, and all can be read.</summary>
    public async Task<bool> HoldsAsync(Server node, long through)
    {
        using var store = await SnapshotOfAsync(node);
        var next = 1L;
        while (await store.Log(name).ReadBatchesAsync(next, int.MaxValue, CancellationToken.None) is [.., var last])
        {
            next = last.LastLsn + 1;
        }

        return next > through;
    }

    /// <summary>A node's files reach to <paramref name="through"/>, and equal the log, record for record, as far as both have it.</summary>
    public async Task AssertCopyAsync(Server node, long through)
    {
        using var store = await SnapshotOfAsync(node);
        var copy = store.Log(name);
        Assert.InRange(copy.LastLsn, through, long.MaxValue);

        var from = Math.Max(copy.FirstLsn, (await ManifestAsync()).FirstLsn);
        var log = (await LeaderAsync()).Services.GetRequiredService<WalStore>().ReadAsync(name, from, copy.LastLsn, CancellationToken.None);
        var expected = await EncodeAsync(log);
        Assert.Equal(copy.LastLsn - from + 1, expected.Count);
        Assert.Equal(expected, await EncodeAsync(copy.ReadAsync(from, copy.LastLsn, CancellationToken.None)));
    }

    /// <summary>Appends records that nobody else has to the replica of a node that is down.</summary>
    /// <param name="node">The node.</param>
    /// <param name="count">How many.</param>
    /// <param name="insteadFrom">Their first LSN, in place of all that it had; null adds them.</param>
    /// <returns>The LSN before them.</returns>
    public async Task<long> AddForeignRecordsAsync(Server node, int count, long? insteadFrom = null)
    {
        var disk = DiskOf(node);
        using var store = await OpenAsync(disk);
        var log = store.Log(name);
        var term = Math.Max(1, log.Last.Term);
        if (insteadFrom is { } first)
        {
            log.Reset(first);
        }

        var (last, tick) = (log.LastLsn, TimeTicks.FromInstant(Cluster.Clock.Now));
        List<WalRecord> records =
        [
            .. Enumerable.Range(1, count).Select(i => new WalRecord
            {
                Type = WalRecordType.Message,
                TimeTick = tick + i,
                Payload = Encoding.UTF8.GetBytes($"nobody else has {i}"),
            }),
        ];
        await log.AppendAsync(term, WalBatchCodec.Encode(last + 1, records));
        foreach (var file in disk.List().Keys)
        {
            disk.Flush(file);
        }

        return last;
    }

    /// <summary>Drops the records above <paramref name="lsn"/> from the replica of a node that is down.</summary>
    public async Task TruncateAsync(Server node, long lsn)
    {
        using var store = await OpenAsync(DiskOf(node));
        await store.Log(name).TruncateAsync(lsn);
        await store.SaveAsync();
    }

    private static async Task<List<string>> EncodeAsync(IAsyncEnumerable<WalEntry> entries)
    {
        var encoded = new List<string>();
        await foreach (var entry in entries)
        {
            encoded.Add($"{entry.Lsn} {entry.Term} {Convert.ToBase64String(WalBatchCodec.Encode(entry.Lsn, [entry.Record]))}");
        }

        return encoded;
    }

    private WalStore Logs() => region.Region.Nodes.First(node => node.IsStarted).Services.GetRequiredService<WalStore>();

    private async Task<ReplicaStore> OpenAsync(ModelReplicaDisk disk)
    {
        var store = new ReplicaStore(disk, new ReplicaLogOptions(), Cluster.Test, NullLogger.Instance);
        await store.OpenAsync();
        return store;
    }
}
