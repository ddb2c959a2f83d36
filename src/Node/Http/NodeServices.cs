using Azure.Core;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Edge.Access;
using Baton.Edge.Bodies;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Limits;
using Baton.Edge.Links;
using Baton.Edge.Metrics;
using Baton.Edge.Oidc;
using Baton.Edge.Peers;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Status;
using Baton.Kafka.Messages;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Coordination.Groups;
using Baton.Node.Coordination.KafkaApis;
using Baton.Node.Coordination.Transactions;
using Baton.Node.Failover;
using Baton.Node.Http.ChannelApi;
using Baton.Node.Http.ClusterApi;
using Baton.Node.Http.CoordinatorApi;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Log.Broadcasts;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Log.Channels.Upkeep;
using Baton.Node.Log.Partitions;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Topics;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Monitoring.Overview;
using Baton.Node.Monitoring.Status;
using Baton.Node.Pairs.Cdc;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Promotion;
using Baton.Node.Promotion.Salvage;
using Baton.Node.Recovery;
using Baton.Node.Recovery.Feed;
using Baton.Node.Repair;
using Baton.Node.Restore.Copying;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Status;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Unflushed;
using Microsoft.Extensions.Options;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;

namespace Baton.Node.Http;

/// <summary>The services and settings of a node. Jobs start in the order of their registration.</summary>
internal static class NodeServices
{
    public static void AddSettings(WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddSettings<NodeSettings>(NodeSettings.Section);
        services.AddSettings<ClusterSettings>(ClusterSettings.Section);
        services.AddSettings<ControlPlaneSettings>(ControlPlaneSettings.Section);
        services.AddSingleton<IValidateOptions<NodeSettings>, NodeSettingsCheck>();
        services.AddSingleton<IValidateOptions<ClusterSettings>, NodeSettingsCheck>();
        services.AddSingleton<IValidateOptions<ControlPlaneSettings>>(new ControlPlaneSettingsCheck(ServerKind.Node));
        services.AddSettings<StorageOptions>(StorageOptions.Section);
        services.AddSettings<WalOptions>(WalOptions.Section);
        services.AddSettings<ReplicaLogOptions>(ReplicaLogOptions.Section);
        services.AddSettings<FollowSettings>(FollowSettings.Section);
        services.AddSettings<CdcSettings>(CdcSettings.Section);
        services.AddSettings<MetadataSettings>(MetadataSettings.Section);
        services.AddSettings<MirrorSettings>(MirrorSettings.Section);
        services.AddSingleton<IValidateOptions<StorageOptions>>(new SettingsOfOthers<StorageOptions>(o => BatonStorage.Open(o)));
        services.AddSingleton<IValidateOptions<WalOptions>>(new SettingsOfOthers<WalOptions>(o => o.Validate()));
        services.AddSingleton<IValidateOptions<ReplicaLogOptions>>(new SettingsOfOthers<ReplicaLogOptions>(o => o.Validate()));
        services.AddSingleton<IValidateOptions<FollowSettings>>(new SettingsOfOthers<FollowSettings>(o => o.Validate()));
        services.AddSingleton<IValidateOptions<CdcSettings>>(new SettingsOfOthers<CdcSettings>(o => o.Validate()));
        services.AddSingleton<IValidateOptions<MetadataSettings>>(new SettingsOfOthers<MetadataSettings>(o => o.Validate()));
        services.AddSingleton<IValidateOptions<MirrorSettings>>(new SettingsOfOthers<MirrorSettings>(o => o.Validate()));

        // Leaving is a part of stopping, and what the host gives requests and logs to end stays as it is.
        services.Configure<HostOptions>(host =>
        {
            var settings = builder.Configuration.ReadUncheckedSettings<NodeSettings>(NodeSettings.Section);
            host.ShutdownTimeout += TimeSpan.FromMilliseconds(3.5 * settings.DrainTimeoutMs);
        });
        StdinWatch.Add(services, builder.Configuration);
    }

    /// <summary>Every part of a node. The simulation runs them with another clock, storage, network and disk.</summary>
    public static void Add(IServiceCollection services)
    {
        services.AddMachine();
        services.AddSingleton(s => new AgreedTime(s.GetMachineTime()));
        services.AddSingleton<TimeProvider>(s => s.GetRequiredService<AgreedTime>());
        services.AddSingleton(OpenStorage);
        services.AddServiceCheck();
        services.AddJobProblems("node", s => s.GetRequiredService<IOptions<NodeSettings>>().Value.Id);
        services.AddSingleton<IJobHealthSource, StorageWork>();
        services.AddLag();
        services.AddOverview();
        services.AddSingleton(s => new WalStore(
            s.GetRequiredService<BatonStorage>(),
            s.GetRequiredService<IOptions<WalOptions>>().Value,
            s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILoggerFactory>(),
            s.GetRequiredService<Random>())
        {
            Ids = s.GetRequiredService<IdSource>(),
        });
        services.AddSingleton(s => s.GetRequiredService<WalStore>().Budget);
        services.AddSingleton(s => s.GetRequiredService<WalStore>().Waits);
        services.AddSingleton<NodeSecrets>();
        services.AddSingleton<MetricRegistry>();
        services.AddSingleton<LimitMonitor>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<LimitMonitor>());
        services.AddSingleton<NodeMetrics>();
        services.AddSingleton<RequestMetrics>();
        services.AddSingleton(s => new ControlPlaneClient(
            ConnectToControlPlane(s),
            s.GetRequiredService<IOptions<NodeSettings>>(),
            s.GetRequiredService<IOptions<ClusterSettings>>(),
            s.GetRequiredService<IOptions<ControlPlaneSettings>>(),
            s.GetRequiredService<NodeMetrics>()));
        services.AddSingleton<ClusterTables>();
        services.AddSingleton<ICluster>(s => s.GetRequiredService<ClusterTables>());
        services.AddSingleton(s => new StatusReader(
            s.GetRequiredService<BatonStorage>(),
            s.GetRequiredService<IOptions<ClusterSettings>>().Value.Id,
            s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<LeaderHints>();
        services.AddSingleton<HeardStanding>();
        services.AddSingleton(s => new BodyBudget(
            s.GetRequiredService<IOptions<NodeSettings>>().Value.MaxRequestBytesInFlight,
            $"{NodeSettings.Section}:{nameof(NodeSettings.MaxRequestBytesInFlight)}",
            s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<WaitingReaders>();
        services.AddSingleton<SlowReads>();
        services.AddSingleton<OffsetBarrier>();
        services.AddSingleton(s => new SnapshotTurns(s.GetRequiredService<IOptions<NodeSettings>>().Value.MaxSnapshotsAtOnce));
        services.AddSingleton<AckTurns>();
        services.AddSingleton(s =>
        {
            var node = s.GetRequiredService<IOptions<NodeSettings>>().Value;
            var store = s.GetRequiredService<WalStore>();
            store.Cache.MaxBytes = node.MaxRecentBytes;
            store.Cache.Replicas = new(() => s.GetService<IReplicaReads>());
            store.Pages.IndexBy(ChannelTimeIndex.RangeOf);
            return store.NewJournal(node.Id, node.OpensAtOnce, s.GetRequiredService<ReplicaStore>().Spill);
        });
        services.AddSingleton<ChannelDependencies>();
        services.AddSingleton<ChannelOpener>();
        services.AddSingleton(s => new TermWaits(TermHeader.MaxWaiting, s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<OpenOrders>();
        services.AddSingleton<CannotLead>();
        services.AddSingleton<ChannelTable>();
        services.AddRepair();
        services.AddRestoreSteps();
        AddReplicas(services);
        services.AddSingleton<EarlyBeat>();
        services.AddSingleton<StateFollower>();
        services.AddSingleton<Drain>();
        services.AddJobs<AuditTrail>();
        services.AddSingleton<AuditedDeletions>();
        services.AddJobs<Membership>();
        services.AddJobs<StandbyRefresh>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<StandbyRefresh>());
        services.AddJobs<FailureReports>();
        services.AddJobs<RescuedChannels>();
        services.AddSingleton<PeerMonitor>();
        AddLinks(services);
        AddMetadata(services);
        services.AddSingleton<TargetHttp>();
        services.AddSingleton<CdcSurroundings>();
        services.AddJobs<CdcTasks>();
        AddMirror(services);
    }

    private static void AddLinks(IServiceCollection services)
    {
        services.AddSingleton(
            new LinkRoute(LinkApi.Fetch, Caller.Client, (s, link) => ActivatorUtilities.CreateInstance<FetchSession>(s, link)));
        services.AddLinkHandler<ProduceHandler>(LinkApi.Produce, Caller.Client);
        services.AddSingleton<ILinks>(s =>
        {
            var follow = s.GetRequiredService<IOptions<FollowSettings>>().Value;
            var (ping, silence) = (TimeSpan.FromMilliseconds(follow.FeedIdleMs), TimeSpan.FromMilliseconds(follow.SilenceMs));
            return new LinkPool(
                s.GetRequiredService<OwnNodes>(),
                new LinkPoolOptions(ping, silence),
                s.GetRequiredService<TimeProvider>(),
                s.GetRequiredService<ILogger<LinkPool>>());
        });
    }

    private static void AddReplicas(IServiceCollection services)
    {
        services.AddTransient<ILeaderLogs, LeaderLogs>();
        services.AddLinkHandler<FeedHandler>(LinkApi.Replicate, Caller.Control);
        services.AddLinkHandler<FeedHandler>(LinkApi.Metadata, Caller.Control);
        services.AddSingleton<FeedConnector>();
        services.AddSingleton<IReplicaDisk>(s => new ReplicaDisk(s.GetRequiredService<IOptions<ReplicaLogOptions>>().Value.Folder));
        services.AddSingleton(s =>
        {
            var (options, log) = (s.GetRequiredService<IOptions<ReplicaLogOptions>>().Value, s.GetRequiredService<ILogger<ReplicaStore>>());
            var spillDisk = s.GetKeyedService<IReplicaDisk>(SpillFiles.FolderName)
                ?? new ReplicaDisk(Path.Combine(options.Folder, SpillFiles.FolderName));
            return new ReplicaStore(s.GetRequiredService<IReplicaDisk>(), options, s.GetRequiredService<TimeProvider>(), log)
            {
                Spill = new SpillFiles(spillDisk, s.GetRequiredService<TimeProvider>(), log),
            };
        });
        services.AddSingleton<FollowerLoops>();
        services.AddSingleton<ReplicaTable>();
        services.AddSingleton<IReplicaReads, ReplicaReads>();
        services.AddJobs<UnwantedCopies>();
        services.AddJobs<ReplicaUpkeep>();
    }

    private static void AddMirror(IServiceCollection services)
    {
        services.AddSingleton<MirrorRole>();
        services.AddSingleton<PeerClusters>();
        services.AddSingleton<IPeerRoles, SharedPeerRoles>();
        services.AddSingleton<MirrorFetchHandler>();
        services.AddSingleton<MirrorMetadataHandler>();
        services.AddSingleton<Barriers>();
        services.AddSingleton<ReplicaVoids>();
        services.AddSingleton<ShippedStarts>();
        services.AddSingleton<SyncKeeper>();
        services.AddSingleton<DivergedTopics>();
        services.AddSingleton<SecondaryTokens>();
        services.AddSingleton<MirrorSurveyor>();
        services.AddSingleton<PromotionProblems>();
        services.AddSingleton<RunningNodes>();
        services.AddSingleton<HistoryReader>();
        services.AddSingleton<NodeProbe>();
        services.AddSingleton<SourceGuard>();
        services.AddSingleton<PeerVersions>();
        services.AddSingleton<SalvageFinder>();
        services.AddSingleton<CompareHandler>();
        services.AddSingleton<RoleLeases>();
        services.AddJobs<MetadataMirror>();
        services.AddJobs<SyncTopicsKeeper>();
        services.AddJobs<AddedTopicsKeeper>();
        services.AddJobs<RejoinCatchUp>();
        services.AddJobs<PartitionMirrors>();
        services.AddJobs<PromotionWatch>();
        services.AddSingleton<SyncProver>();
        services.AddJobs<WitnessWatch>();
        services.AddSingleton<SecondaryPresence>();
        services.AddJobs<LagWatch>();
    }

    private static void AddMetadata(IServiceCollection services)
    {
        services.AddSingleton<MetadataCopy>();
        services.AddSingleton(s => MetadataSnapshots.DecoderFor(s.GetRequiredService<IOptions<ClusterSettings>>().Value.Id));
        services.AddSingleton<ReplayStarts>();
        services.AddSingleton<HistoryRetention>();
        services.AddSingleton<MetadataHistory>();
        services.AddSingleton<TopicPolicies>();
        services.AddSingleton<TopicGuard>();
        services.AddSingleton<PartitionPaths>();
        services.AddSingleton<BatchValidator>();
        services.AddSingleton<CleanupLimits>();
        services.AddSingleton<RestoreWindows>();
        services.AddSingleton<ILogEnds, LogEnds>();
        services.AddSingleton<PastLogs>();
        services.AddJobs<LogCleaner>();
        services.AddJobs<LogPaging>();
        services.AddSingleton<MetadataMetrics>();
        services.AddSingleton<MetadataLeader>();
        services.AddSingleton<ForwardStamps>();
        services.AddSingleton<DeletedTopics>();
        services.AddSingleton<DeletedChannels>();
        services.AddSingleton<TopicRestorer>();
        services.AddSingleton<MetadataReader>();
        services.AddSingleton<MetadataCatchUp>();

        // Resolved at the call: the catch-up needs the table of channels, whose channels need the catch-up.
        services.AddSingleton<CatchUpAsync>(provider => ct => provider.GetRequiredService<MetadataCatchUp>().WaitAsync(ct));
        services.AddSingleton<ImportGuard>();
        services.AddSingleton<TryPassBarrierAsync>(provider => (barrier, secondary, needsNewAcks) =>
            provider.GetRequiredService<Barriers>().TryPassAsync(barrier, secondary, needsNewAcks: needsNewAcks));
        services.AddSingleton<BasicAuthenticator>();
        services.AddOidc();
        services.AddSingleton<UserAccess>();

        services.AddSingleton(ConnectToNodes);
        services.AddSingleton<ForwardingLoop>();
        services.AddSingleton<MetadataForwarder>();
        services.AddSingleton<PartitionForwarder>();
        services.AddJobs<MetadataFollower>();
        services.AddJobs<HighWatermarks>();
        services.AddJobs<AntiEntropy>();
        AddCoordination(services);
    }

    private static void AddCoordination(IServiceCollection services)
    {
        services.AddSingleton(TaskScheduler.Default);
        services.AddJobs<Coordinators>();
        services.AddJobs<BlockingTransactions>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<Coordinators>());
        services.AddSingleton<NewChannelCheck>();
        services.AddSingleton<TopicCatalogs>();
        services.AddSingleton<PartitionCalls>();
        services.AddSingleton<CommitRelay>();
        services.AddSingleton<TopicRelay>();
        services.AddSingleton<CoordinatorRoutes>();
        services.AddSingleton<LedPositions>();
        services.AddSingleton<ResumePositions>();
        services.AddSingleton<IKafkaHandler<JoinGroupRequest>, JoinGroupHandler>();
        services.AddSingleton<IKafkaHandler<SyncGroupRequest>, SyncGroupHandler>();
        services.AddSingleton<IKafkaHandler<HeartbeatRequest>, HeartbeatHandler>();
        services.AddSingleton<IKafkaHandler<LeaveGroupRequest>, LeaveGroupHandler>();
        services.AddSingleton<IKafkaHandler<OffsetCommitRequest>, OffsetCommitHandler>();
        services.AddSingleton<IKafkaHandler<OffsetFetchRequest>, OffsetFetchHandler>();
        services.AddSingleton<IKafkaHandler<OffsetDeleteRequest>, OffsetDeleteHandler>();
        services.AddSingleton<IKafkaHandler<DescribeGroupsRequest>, DescribeGroupsHandler>();
        services.AddSingleton<IKafkaHandler<ListGroupsRequest>, ListGroupsHandler>();
        services.AddSingleton<IKafkaHandler<DeleteGroupsRequest>, DeleteGroupsHandler>();
        services.AddSingleton<IKafkaHandler<ConsumerGroupHeartbeatRequest>, ConsumerGroupHeartbeatHandler>();
        services.AddSingleton<IKafkaHandler<ConsumerGroupDescribeRequest>, ConsumerGroupDescribeHandler>();
        services.AddSingleton<IKafkaHandler<InitProducerIdRequest>, InitProducerIdHandler>();
        services.AddSingleton<IKafkaHandler<AddPartitionsToTxnRequest>, AddPartitionsToTxnHandler>();
        services.AddSingleton<IKafkaHandler<AddOffsetsToTxnRequest>, AddOffsetsToTxnHandler>();
        services.AddSingleton<IKafkaHandler<TxnOffsetCommitRequest>, TxnOffsetCommitHandler>();
        services.AddSingleton<IKafkaHandler<EndTxnRequest>, EndTxnHandler>();
        services.AddSingleton<IKafkaHandler<DescribeTransactionsRequest>, DescribeTransactionsHandler>();
        services.AddSingleton<IKafkaHandler<ListTransactionsRequest>, ListTransactionsHandler>();
    }

    private static BatonStorage OpenStorage(IServiceProvider services)
    {
        var (time, problems) = (services.GetRequiredService<AgreedTime>(), services.GetRequiredService<StorageProblems>());
        return BatonStorage.Open(
            services.GetRequiredService<IOptions<StorageOptions>>().Value,
            configureTables: tables => Observe(tables, problems.Tables),
            configureBlobs: blobs => Observe(blobs, problems.Blobs),
            hedgeTime: services.GetMachineTime(),
            setup: services.GetService<StorageClientSetup>(),
            connect: services.GetRequiredService<ITransport>().ConnectAsync);

        void Observe(ClientOptions client, StorageMonitor monitor)
        {
            client.AddPolicy(new StorageDates(time.Storage, time), HttpPipelinePosition.PerRetry);
            client.AddPolicy(monitor, HttpPipelinePosition.PerCall);
        }
    }

    private static OwnNodes ConnectToNodes(IServiceProvider services)
    {
        var cluster = services.GetRequiredService<IOptions<ClusterSettings>>().Value;
        var options = new ConnectionOptions { ConnectTimeout = TimeSpan.FromSeconds(2) };
        var connections = services.GetRequiredService<Connector>().CreateHandler(options);
        return new OwnNodes(ClientOfThisNode(services, connections), cluster.Secret, () => cluster.Id);
    }

    private static PeerClient ConnectToControlPlane(IServiceProvider services)
    {
        var options = new ConnectionOptions { UsesProxy = true, FollowsRedirects = true };
        var connections = services.GetRequiredService<Connector>().CreateHandler(options);
        return ClientOfThisNode(services, new ControlPlaneDates(services.GetRequiredService<AgreedTime>(), connections));
    }

    // The user agent shows in the other server's log which node has called.
    private static PeerClient ClientOfThisNode(IServiceProvider services, HttpMessageHandler connections) =>
        new(connections, services.GetRequiredService<TimeProvider>())
        {
            UserAgent = $"baton-node/{services.GetRequiredService<IOptions<NodeSettings>>().Value.Id}",
        };
}
