using Azure;
using Azure.Data.Tables;
using Baton.Core.Retries;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Retries;
using Baton.Storage.Status;

namespace Baton.Functions.Hosting;

/// <summary>
/// The tables of the control plane. Creates them when the app starts, so that no later call has to ask whether one is there. A storage service that is away just then
/// must not end the app (the host gives up after three such ends): the start waits a moment for it and goes on trying beside the first calls.
/// </summary>
internal sealed class ControlPlaneTables(
    BatonStorage storage, TimeProvider time, Random random, ILogger<ControlPlaneTables> logger) : BackgroundService
{
    /// <summary>The most actions that the service takes in one transaction.</summary>
    public const int MaxTransactionActions = 100;

    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(5);
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 200, MaxMs: 10_000);

    /// <summary>The replicate configuration: one row.</summary>
    public TableClient ReplicateConfig { get; } = storage.Tables.GetTableClient(TableNames.ReplicateConfig);

    /// <summary>Nodes, channels, leaders and terms: one row.</summary>
    public TableClient ClusterState { get; } = storage.Tables.GetTableClient(TableNames.ClusterState);

    /// <summary>The same, every call sent once: for the fast path, which tries again at its own pace and must know what each attempt may have done.</summary>
    public TableClient ClusterStateOnce { get; } = storage.SingleAttemptTables.GetTableClient(TableNames.ClusterState);

    /// <summary>Heartbeats: one row a node.</summary>
    public TableClient Nodes { get; } = storage.Tables.GetTableClient(TableNames.Nodes);

    /// <summary>
    /// The same, every call sent once: a beat or a look that failed is followed by the next within a second, which is sooner than a
    /// client's own retry, and newer.
    /// </summary>
    public TableClient NodesOnce { get; } = storage.SingleAttemptTables.GetTableClient(TableNames.Nodes);

    /// <summary>Operations: a head row each, and rows of its own partition for input, steps, notes and result.</summary>
    public TableClient Operations { get; } = storage.Tables.GetTableClient(OperationRow.Table);

    /// <summary>Broadcast tasks, the id counter and the lock table.</summary>
    public TableClient BroadcastTasks { get; } = storage.Tables.GetTableClient("BroadcastTasks");

    /// <summary>CDC tasks: one row a channel and target cluster.</summary>
    public TableClient CdcTasks { get; } = storage.Tables.GetTableClient("CdcTasks");

    /// <summary>How the recovery of replicas stands: one row a channel.</summary>
    public TableClient Recovery { get; } = storage.Tables.GetTableClient("Recovery");

    /// <summary>What happened, newest first.</summary>
    public TableClient Timeline { get; } = storage.Tables.GetTableClient(TimelineRow.Table);

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken);
        await Task.WhenAny(ExecuteTask!, Task.Delay(StartPatience, time, cancellationToken));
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
