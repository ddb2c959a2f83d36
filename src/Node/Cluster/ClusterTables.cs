using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Time;
using Baton.Edge.Naming;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Status;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>
/// The cluster in its tables. With each beat this node writes its own row and reads two versions; the state itself is read where its
/// version has changed. Each call is a single short attempt: the next beat is sooner than another, and newer.
/// </summary>
internal sealed partial class ClusterTables : ICluster, IDisposable
{
    // How long a heartbeat waits for the state before it writes its row, and for that write before it sends another.
    private static readonly TimeSpan SlowCall = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _reading = new(1, 1);
    private readonly Signal _changes = new();
    private readonly TableClient _states;
    private readonly TableClient _nodes;
    private readonly TableClient _configurations;
    private readonly TableClient _timeline;
    private readonly string _clusterId;
    private readonly string _nodeId;
    private readonly WriteBudget _budget;
    private readonly ClientWaits _waits;
    private readonly EarlyBeat _early;
    private readonly Outage _outage;
    private readonly NodeMetrics _metrics;
    private readonly KnownNames _names;
    private readonly AgreedTime _time;
    private readonly ILogger<ClusterTables> _log;
    private readonly TimeSpan _timeout;
    private StoredClusterState? _known;
    private long _reads;

    public ClusterTables(
        BatonStorage storage,
        WriteBudget budget,
        ClientWaits waits,
        IOptions<NodeSettings> node,
        IOptions<ClusterSettings> cluster,
        EarlyBeat early,
        Outage outage,
        NodeMetrics metrics,
        KnownNames names,
        AgreedTime time,
        ILogger<ClusterTables> log)
    {
        _states = storage.SingleAttemptTables.GetTableClient(TableNames.ClusterState);
        _nodes = storage.SingleAttemptTables.GetTableClient(TableNames.Nodes);
        _configurations = storage.SingleAttemptTables.GetTableClient(TableNames.ReplicateConfig);
        _timeline = storage.SingleAttemptTables.GetTableClient(TimelineRow.Table);
        (_clusterId, _nodeId) = (cluster.Value.Id, node.Value.Id);
        _waits = waits;
        _timeout = TimeSpan.FromMilliseconds(node.Value.ControlPlaneTimeoutMs);
        (_budget, _early, _outage, _metrics, _names, _time, _log) = (budget, early, outage, metrics, names, time, log);
    }

    /// <inheritdoc/>
    public ClusterState? Known => Volatile.Read(ref _known)?.State;

    /// <summary>Completes when a later state is known than at the call. Take it before <see cref="Known"/>.</summary>
    public Task Changed => _changes.Moved;

    /// <inheritdoc/>
    public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct) => _outage.IsOn
        ? Task.FromException<HeartbeatResponse>(new ControlPlaneException("this node is simulating an outage for a drill", null))
        : CountedAsync("heartbeat", limit => BeatOnceAsync(beat, limit), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<Assignment>> AssignmentsAsync(long incarnation, CancellationToken ct) => CountedAsync(
        "assignments", async limit => Assignments.Answer(await LookAsync(isNews: true, limit), _nodeId, incarnation).Assignments, ct);

    /// <inheritdoc/>
    public Task<ClusterState> StateAsync(CancellationToken ct) => CountedAsync("topology", LookAsync, ct);

    /// <inheritdoc/>
    public Task<RouteView> RouteAsync(CancellationToken ct) =>
        CountedAsync("route", async limit => Routes.Of(await LookAsync(limit)), ct);

    /// <inheritdoc/>
    public Task<TopologyView> TopologyAsync(CancellationToken ct) =>
        CountedAsync("topology", async limit => Topologies.Of(await LookAsync(limit), default, beats: null), ct);

    /// <inheritdoc/>
    public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) =>
        CountedAsync("replicate-configuration", limit => StandingRow.ReadConfigurationAsync(_configurations, _clusterId, limit), ct);

    /// <inheritdoc/>
    public Task AddToTimelineAsync(ChangeEntry entry, CancellationToken ct) => CountedAsync(
        "timeline",
        async limit =>
        {
            await TimelineRow.AddAsync(_timeline, entry.At, entry.Id, entry, limit);
            return entry;
        },
        ct);

    /// <summary>
    /// The state as it is stored now, for somebody beside the beats. What it brings that is new to this node, a beat follows soon. Not at
    /// once: a new leader is told by itself, and while it opens its channels the storage has better things to do.
    /// </summary>
    /// <exception cref="Azure.RequestFailedException">It cannot be read.</exception>
    public Task<ClusterState> LookAsync(CancellationToken ct) => LookAsync(isNews: false, ct);

    public void Dispose() => _reading.Dispose();

    private async Task<ClusterState> LookAsync(bool isNews, CancellationToken ct)
    {
        var before = Known;
        var now = await ReadAsync(isNews, ct);
        if (before is not null && now.Version > before.Version)
        {
            _early.AskSoon();
        }

        return now;
    }

    private async Task<HeartbeatResponse> BeatOnceAsync(HeartbeatRequest beat, CancellationToken ct)
    {
        var standing = StandingAsync(ct);
        Exception? unread = null;
        Task reading = ReadAsync(isNews: false, ct);
        await reading.WaitAsync(SlowCall, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A large state, or the reads of others before it, must not make this node look silent.
        var isWritten = !reading.IsCompleted;
        if (isWritten)
        {
            await WriteRowAsync(beat, ct);
        }

        try
        {
            await reading;
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // Says nothing about this node: it lives, and says so first.
            unread = e;
        }

        var answer = Assignments.Answer(Known ?? ClusterState.Empty(_clusterId), _nodeId, beat.Incarnation);
        if (!isWritten && (unread is not null || answer is { MustRejoin: false, Removed: false }))
        {
            await WriteRowAsync(beat, ct);
        }

        var replication = await standing;
        if (unread is not null)
        {
            throw unread;
        }

        _metrics.HeartbeatTaken();
        return answer.MustRejoin || answer.Removed ? answer : answer with { Replication = replication };
    }

    // The interval and a call's timeout add up to the heartbeat timeout, so one lost write would have this node failed over.
    private async Task WriteRowAsync(HeartbeatRequest beat, CancellationToken ct)
    {
        using var attempts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var writing = WriteAsync();
        await writing.WaitAsync(SlowCall, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!writing.IsCompleted && !ct.IsCancellationRequested)
        {
            LogResending(_log, (long)SlowCall.TotalMilliseconds);
            writing = await Task.WhenAny(writing, WriteAsync());
        }

        await attempts.CancelAsync();
        await writing;

        Task WriteAsync()
        {
            var load = new NodeLoad(_budget.JournalBytesPerSecond, Environment.ProcessorCount, _budget.JournalWritesPerSecond);
            var row = new NodeBeat(_time.StorageNow, beat.Channels, ProgramVersion.Number) { Load = load, ClientsWait = _waits.AreRecent };
            return NodeRow.WriteAsync(_nodes, _nodeId, row, attempts.Token);
        }
    }

    // Whoever waits here while another reads needs one that begins after he came, and shares it with all who wait beside him.
    private async Task<ClusterState> ReadAsync(bool isNews, CancellationToken ct)
    {
        var came = Interlocked.Read(ref _reads);
        await _reading.WaitAsync(ct);
        try
        {
            if (Interlocked.Read(ref _reads) >= came + 2)
            {
                return Known!;
            }

            var known = Known;
            if (known is null || isNews || await ClusterStateRow.ReadVersionAsync(_states, _clusterId, ct) != known.Version)
            {
                var stored = await ClusterStateRow.ReadAsync(_states, _clusterId, _known, ct);
                known = stored.State;
                _names.Learn(known);
                Volatile.Write(ref _known, stored);
                _changes.Pulse();
            }

            Interlocked.Increment(ref _reads);
            return known;
        }
        finally
        {
            _reading.Release();
        }
    }

    // A node lives however the cluster replicates: what cannot be read is left out, and the node keeps what it knows.
    private async Task<ReplicateStanding?> StandingAsync(CancellationToken ct)
    {
        try
        {
            return await StandingRow.ReadAsync(_configurations, _clusterId, ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogNoStanding(_log, e.Message);
            return null;
        }
    }

    private async Task<T> CountedAsync<T>(string name, Func<CancellationToken, Task<T>> callAsync, CancellationToken ct)
    {
        using var limit = new Deadline(_timeout, _time, ct);
        try
        {
            var answer = await callAsync(limit.Token);
            _metrics.ControlPlaneCalled(name, answered: true);
            return answer;
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            _metrics.ControlPlaneCalled(name, answered: false);
            throw new ControlPlaneException($"a request to the cluster's tables failed: {e.Message.Split('\n')[0].Trim()}", null, e);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The heartbeat's write got no response in {WaitedMs} ms; sending it again")]
    private static partial void LogResending(ILogger log, long waitedMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read the cluster's replicate configuration: {Reason}")]
    private static partial void LogNoStanding(ILogger log, string reason);
}
