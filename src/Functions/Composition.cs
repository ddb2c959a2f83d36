using Azure.Core;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Oidc;
using Baton.Edge.Queues;
using Baton.Edge.Tls;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Metadata;
using Baton.Functions.Monitoring;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Recovery;
using Baton.Functions.Repair;
using Baton.Functions.Restore;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Storage;
using Baton.Storage.Status;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Functions;

/// <summary>The control plane's dependency injection.</summary>
internal static class Composition
{
    /// <summary>Registers all services and their settings.</summary>
    /// <exception cref="InvalidSettingException">A setting is missing or invalid.</exception>
    public static IServiceCollection AddCapabilities(this IServiceCollection services, IConfiguration configuration)
    {
        OneLineLogs.Add(services);

        // Instances and nodes compare each other's timestamps, so all use the storage service's clock.
        services.AddSingleton(s => new StorageTime(s.GetMachineTime()));
        services.AddSingleton<TimeProvider>(s => s.GetRequiredService<StorageTime>());
        services.AddMachine();
        services.AddSingleton(ClusterOptions.From(configuration));
        services.AddSingleton(new ClusterAccess(configuration));
        services.AddOidc(configuration);
        services.AddSingleton(ForceUpdateOptions.From(configuration));
        services.AddSingleton(FailoverOptions.From(configuration));
        services.AddSingleton(ReconcileOptions.From(configuration));
        services.AddSingleton(PlacementOptions.From(configuration));
        services.AddSingleton(RecoveryOptions.From(configuration));
        services.AddSingleton(LongPollOptions.From(configuration));
        services.AddSingleton(TombstoneOptions.From(configuration));
        services.AddSingleton(DeletedLogOptions.From(configuration));
        services.AddSingleton(RetentionOptions.From(configuration));

        services.AddMetricsExport(configuration);
        services.AddSingleton(HookOptions.From(configuration));
        services.AddSingleton<HookClient>();
        services.AddSingleton<HookOutbox>();
        services.AddSingleton<HookDelivery>();
        services.AddSingleton<PromotionVeto>();
        var storage = configuration.ReadSettings<StorageOptions>(StorageOptions.Section);
        services.AddSingleton(s => BatonStorage.Open(
            storage,
            configureTables: o => o.AddPolicy(s.GetRequiredService<StorageTime>().Listener, HttpPipelinePosition.PerRetry),
            setup: s.GetService<StorageClientSetup>(),
            connect: s.GetRequiredService<ITransport>().ConnectAsync));
        services.AddSingleton<ConditionalWrite>();
        services.AddSingleton<ControlPlaneTables>();
        services.AddSingleton<RecordedTexts>();
        services.AddHostedService(s => s.GetRequiredService<ControlPlaneTables>());
        services.AddHostedService<StorageKeepAlive>();
        services.AddSingleton(_ => MessageQueues.Connect(configuration));
        services.AddSingleton<IMessageQueues>(s => s.GetRequiredService<MessageQueues>());
        services.AddJobs<MessageQueues>();
        services.AddSingleton<DeadLetters>();
        services.AddSingleton<QueueInspector>();
        services.AddSingleton<QueueHealth>();
        services.AddSingleton<ProbeStore>();
        services.AddSingleton<ProbeStart>();
        services.AddSingleton<PairProtection>();
        services.AddMetrics();
        services.AddSingleton<AlertMetrics>();
        services.AddSingleton<AlertChecks>();

        // One client serves all nodes for the life of the process. Each call has its own timeout.
        services.AddTlsTrust(configuration);
        services.AddSingleton(s => s.GetRequiredService<Connector>().CreateClient(NodeClient.Connections));
        services.AddSingleton<NodeClient>();

        services.AddSingleton<ReplicateConfigurationStore>();
        services.AddSingleton<ConfigurationCallback>();
        services.AddSingleton<Supersessions>();
        services.AddSingleton<UpdateResponses>();
        services.AddSingleton<CdcTaskStore>();
        services.AddSingleton<TargetStatuses>();
        services.AddSingleton<MirrorNodes>();
        services.AddSingleton<AttachGuard>();
        services.AddSingleton<PlannedChange>();
        services.AddSingleton<TopicHandover>();
        services.AddSingleton<RpoWithdrawal>();
        services.AddSingleton<WitnessStore>();
        services.AddSingleton<WitnessGuard>();
        services.AddSingleton<WitnessHealth>();
        services.AddSingleton<WitnessReconciler>();
        services.AddSingleton<ProtectionRestorer>();
        services.AddSingleton<AutomaticOperations>();
        services.AddSingleton<ClusterStateStore>();
        services.AddSingleton<ClusterStateWatcher>();
        services.AddSingleton<HeartbeatStore>();
        services.AddSingleton<NodeAdmission>();
        services.AddSingleton(s => s.GetRequiredService<FailoverOptions>()
            .ForNodes(s.GetRequiredService<RecoveryOptions>().ReadyLag, s.GetRequiredService<PlacementOptions>().LeaderPolicy));
        services.AddSingleton<CircuitStore>();
        services.AddSingleton<NodeReconciler>();
        services.AddSingleton<ReconcileRequests>();
        services.AddSingleton<OperationStore>();
        services.AddSingleton<OperationIndexBackfill>();
        services.AddSingleton<SweepSchedule>();
        services.AddSingleton<Sweep>();
        services.AddSingleton<OperationSweep>();
        services.AddSingleton<OrphanSweep>();
        services.AddSingleton<TombstoneSweep>();
        services.AddSingleton<RecoverySweep>();
        services.AddSingleton<DeletedLogSweep>();
        services.AddSingleton<RetentionSweep>();
        services.AddSingleton<ExpiryReader>();
        services.AddSingleton<ExpiredOrchestrations>();
        services.AddSingleton<ExpiredOperations>();
        services.AddSingleton<ExpiredEntries>();
        services.AddSingleton<ExpiredCdcTasks>();
        services.AddSingleton<OperationStarter>();
        services.AddSingleton<OperationWait>();
        services.AddSingleton<FinishOperation>();
        services.AddSingleton<IAbandonedOperation, AbandonedRemoval>();
        services.AddSingleton<IAbandonedOperation, AbandonedRebalance>();
        services.AddSingleton<IAbandonedOperation, AdvanceRestore>();
        services.AddSingleton<ReplicaRepair>();
        services.AddSingleton<RebalanceRun>();
        services.AddSingleton<RebalanceSweep>();
        services.AddSingleton<TombstoneStore>();
        services.AddSingleton<BroadcastStore>();
        services.AddSingleton<LockStore>();
        services.AddSingleton<CallbackRunner>();
        services.AddSingleton<IBroadcastCallback, ConfigurationCallback>();
        services.AddSingleton<IExclusiveBroadcaster, BeginAlter>();
        services.AddSingleton<TimelineStore>();
        services.AddSingleton<CommandLog>();
        services.AddSingleton<HeldReports>();
        services.AddSingleton<PauseEnd>();
        services.AddSingleton<CopyPauseToWitness>(s => s.GetRequiredService<WitnessGuard>().CopyPauseAsync);
        services.AddSingleton(s => new StatusReader(
            s.GetRequiredService<BatonStorage>(), s.GetRequiredService<ClusterOptions>().Id, s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<NodeFailover>();
        services.AddSingleton<LateReports>();
        services.AddSingleton<OpenHints>();
        services.AddSingleton<FastPath>();
        services.AddSingleton<FailureReportHandler>();
        services.AddHostedService<FailoverWarmUp>();
        services.AddSingleton<MoveTarget>();
        services.AddSingleton<SwitchoverSchedule>();
        services.AddSingleton<ChannelControl>();
        services.AddSingleton<ExpectedPromotion>();
        services.AddSingleton<LockAndDecide>();
        services.AddSingleton<IExclusiveBroadcaster, LockAndDecide>();
        services.AddSingleton<AppendForcedConfig>();
        services.AddSingleton<ForcedChange>();
        services.AddSingleton<ChangeResponder>();
        services.AddSingleton<PersistForcedConfig>();
        services.AddSingleton<AwaitPromotedTopics>();
        services.AddSingleton<PlanSupplement>();
        services.AddSingleton<SupplementBroadcasts>();
        services.AddSingleton<ReportPromotion>();
        services.AddSingleton(s => new WalStore(
            s.GetRequiredService<BatonStorage>(),
            new WalOptions(),
            s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILoggerFactory>(),
            s.GetRequiredService<Random>()));
        services.AddSingleton<RecoveryLogStore>();
        services.AddSingleton<RecoveryStore>();
        services.AddSingleton<RecoveryAssignments>();
        services.AddSingleton<SessionSteps>();
        services.AddSingleton<RecoverySlots>();
        services.AddSingleton<RepairCalls>();
        services.AddSingleton<LeaderJobs>();
        services.AddSingleton<RepairStore>();
        return services;
    }
}
