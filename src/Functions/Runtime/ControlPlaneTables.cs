using Azure;
using Azure.Data.Tables;
using Baton.Core.Runtime;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Retries;
using Baton.Storage.Status;

namespace Baton.Functions.Runtime;

/// <summary>
/// The control plane's tables, which it creates at startup. A storage outage must not end the app, because the host gives up after three
/// exits. So startup waits briefly, and the retries continue in the background.
/// </summary>
internal sealed class ControlPlaneTables(
    BatonStorage storage, TimeProvider time, Random random, ILogger<ControlPlaneTables> logger) : BackgroundService
{
    /// <summary>The Table service's limit.</summary>
    public const int MaxTransactionActions = 100;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 200, MaxMs: 10_000);

    public TableClient ReplicateConfig { get; } = storage.Tables.GetTableClient(TableNames.ReplicateConfig);

    public TableClient ClusterState { get; } = storage.Tables.GetTableClient(TableNames.ClusterState);

    /// <summary>Without the SDK's retries: the fast path has its own, and must know what each attempt may have written.</summary>
    public TableClient ClusterStateOnce { get; } = storage.SingleAttemptTables.GetTableClient(TableNames.ClusterState);

    public TableClient Nodes { get; } = storage.Tables.GetTableClient(TableNames.Nodes);

    /// <summary>
    /// Without the SDK's retries: the next heartbeat or poll follows within a second, which is sooner and has newer data.
    /// </summary>
    public TableClient NodesOnce { get; } = storage.SingleAttemptTables.GetTableClient(TableNames.Nodes);

    public TableClient Operations { get; } = storage.Tables.GetTableClient(OperationRow.Table);

    public TableClient BroadcastTasks { get; } = storage.Tables.GetTableClient("BroadcastTasks");

    public TableClient CdcTasks { get; } = storage.Tables.GetTableClient("CdcTasks");

    public TableClient Recovery { get; } = storage.Tables.GetTableClient("Recovery");

    public TableClient Timeline { get; } = storage.Tables.GetTableClient(TimelineRow.Table);

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken);
        await Task.WhenAny(ExecuteTask!, Task.Delay(StartTimeout, time, cancellationToken));
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        TableClient[] tables = [ReplicateConfig, ClusterState, Nodes, Operations, BroadcastTasks, CdcTasks, Recovery, Timeline];
        var pipeline = RetryPipeline.Create(
            Backoff,
            time,
            random,
            attempt => attempt.Outcome.Exception is RequestFailedException or AggregateException,
            retry => logger.LogError(
                "Failed to create the control plane's tables; retrying: {Reason}", retry.Outcome.Exception!.GetBaseException().Message),
            extraDelay: attempt =>
                TimeSpan.FromMilliseconds(Math.Min(RetryAfter.Of(attempt.Outcome.Exception).TotalMilliseconds, Backoff.MaxMs)));
        await pipeline.ExecuteAsync(async token => await Task.WhenAll(tables.Select(t => t.CreateIfNotExistsAsync(token))), stoppingToken);
    }
}
