using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Storage.Cluster;
using Baton.Storage.Tables;

namespace Baton.Storage.Status;

/// <summary>
/// Reads a cluster's status out of its tables. All who ask while it is being read, or within <see cref="FreshFor"/>, get the same one, so
/// that any number of open pages cost the storage no more than one does.
/// </summary>
public sealed class StatusReader
{
    private const int MostOperations = 10;

    // A failover is followed by a pass of reconciliation, which is not shown: twice as many as are, and some.
    private const int TimelineRows = (2 * ClusterStatus.MostHappenings) + 10;

    private readonly Lock _asking = new();
    private readonly TableClient _states;
    private readonly TableClient _nodes;
    private readonly TableClient _configurations;
    private readonly TableClient _operations;
    private readonly TableClient _timeline;
    private readonly string _clusterId;
    private readonly TimeProvider _time;
    private Task<StatusView>? _last;
    private long _lastBegan;
    private ClusterState? _state;

    /// <summary>A reader of the tables of <paramref name="clusterId"/>.</summary>
    public StatusReader(BatonStorage storage, string clusterId, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(storage);
        var tables = storage.SingleAttemptTables;
        _states = tables.GetTableClient(TableNames.ClusterState);
        _nodes = tables.GetTableClient(TableNames.Nodes);
        _configurations = tables.GetTableClient(TableNames.ReplicateConfig);
        _operations = tables.GetTableClient(OperationRow.Table);
        _timeline = tables.GetTableClient(TimelineRow.Table);
        (_clusterId, _time) = (clusterId, time);
    }

    /// <summary>How long a status is given to others who ask.</summary>
    public static TimeSpan FreshFor { get; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The status.</summary>
    /// <exception cref="Azure.RequestFailedException">The tables cannot be read.</exception>
    public Task<StatusView> ReadAsync(CancellationToken cancellationToken)
    {
        lock (_asking)
        {
            if (_last is null || (_last.IsCompleted && _time.GetElapsedTime(_lastBegan) >= FreshFor))
            {
                // Not ended by whoever asked first: others wait for it too. Each of its calls ends by itself.
                _lastBegan = _time.GetTimestamp();
                _last = ReadTablesAsync(CancellationToken.None);
            }

            return _last.WaitAsync(cancellationToken);
        }
    }

    private async Task<StatusView> ReadTablesAsync(CancellationToken ct)
    {
        var state = StateAsync(ct);
        var beats = NodeRow.ReadAllAsync(_nodes, ct);
        var configuration = _configurations.GetEntityIfExistsAsync<TableEntity>(StandingRow.Partition, _clusterId, cancellationToken: ct);
        var operations = OperationRow.ReadRunningAsync(_operations, MostOperations, ct);
        var timeline = TimelineRow.ReadAsync<JsonElement>(_timeline, TimelineRows, ct);
        await Task.WhenAll(state, beats, configuration, operations, timeline).ConfigureAwait(false);
        var row = await configuration.ConfigureAwait(false);
        var standing = row.HasValue ? StandingRow.Of(row.Value!) : null;
        var status = ClusterStatus.Of(new ClusterTablesRead(
            _time.GetUtcNow(),
            await state.ConfigureAwait(false),
            await beats.ConfigureAwait(false),
            row.HasValue ? LargeValue.Read<ReplicateConfigurationMeta>(row.Value!)?.Configuration : null,
            standing?.Superseded,
            await operations.ConfigureAwait(false),
            await timeline.ConfigureAwait(false)));
        return status with { WriteRefusal = MirrorAccess.CheckMembership(standing)?.Detail };
    }

    // The state of a large cluster is large, and changes seldom.
    private async Task<ClusterState> StateAsync(CancellationToken ct)
    {
        var version = await ClusterStateRow.ReadVersionAsync(_states, _clusterId, ct).ConfigureAwait(false);
        if (_state is null || _state.Version != version)
        {
            _state = (await ClusterStateRow.ReadAsync(_states, _clusterId, ct).ConfigureAwait(false)).State;
        }

        return _state;
    }
}
