using Azure.Core;
using Baton.Core.Cluster;
using Baton.Edge.Access;
using Baton.Edge.Answers;
using Baton.Edge.Bodies;
using Baton.Edge.Channels;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Edge.Limits;
using Baton.Edge.Links;
using Baton.Edge.Metrics;
using Baton.Edge.Oidc;
using Baton.Edge.Peers;
using Baton.Edge.Queries;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Status;
using Baton.Edge.Telemetry;
using Baton.Edge.Tls;
using Baton.Node.Access;
using Baton.Node.Append;
using Baton.Node.Audit;
using Baton.Node.Broadcasts;
using Baton.Node.Cdc;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Compat;
using Baton.Node.Drill;
using Baton.Node.Fetch;
using Baton.Node.Groups;
using Baton.Node.Kafka;
using Baton.Node.Lag;
using Baton.Node.Leadership;
using Baton.Node.Limits;
using Baton.Node.Links;
using Baton.Node.Messages;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Baton.Node.Repair;
using Baton.Node.Replicas;
using Baton.Node.Replicas.Feed;
using Baton.Node.Replication;
using Baton.Node.Restore;
using Baton.Node.Retention;
using Baton.Node.Salvage;
using Baton.Node.Settings;
using Baton.Node.Status;
using Baton.Node.Time;
using Baton.Node.Transactions;
using Baton.Node.WarmUp;
using Baton.Node.Witness;
using Baton.Storage;
using Baton.Storage.Cache;
using Baton.Storage.Replicas;
using Baton.Storage.Status;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Microsoft.Extensions.Options;

namespace Baton.Node;

/// <summary>Puts a node together: settings, storage, membership, endpoints.</summary>
internal static class NodeApplication
{
    /// <summary>A node that is ready to be started.</summary>
    /// <param name="args">Settings from the command line, over those of the environment.</param>
    /// <param name="configure">Last word on settings and services, for tests.</param>
    /// <exception cref="OptionsValidationException">Settings are wrong; an <see cref="AggregateException"/> of them where more than one section is.</exception>
    public static WebApplication Build(string[] args, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Configuration.AddSecretsFolder();
        builder.Configuration.TrimValues();
        builder.Configuration.RejectKeyVaultReferences();
        LogOutput.Add(builder, $"{NodeSettings.Section}:{nameof(NodeSettings.LogFormat)}");
        AddSettings(builder);
        AddServices(builder.Services);
        builder.Services.AddJobs<LeaderWarmUp>();
        configure?.Invoke(builder);
        builder.Services.AddTlsTrust(builder.Configuration);
        builder.Services.AddServerCertificate(builder.Configuration, TlsSetting.Section);
        builder.Services.AddJobs<CertificateCheck>();
        builder.Services.AddOptionalQueues(builder.Configuration);
        var id = builder.Configuration[$"{NodeSettings.Section}:{nameof(NodeSettings.Id)}"];
        var cluster = builder.Configuration[$"{ClusterSettings.Section}:{nameof(ClusterSettings.Id)}"];
        builder.Services.AddTelemetryExport(builder.Configuration, new TelemetrySource("baton-node", id, cluster));
        builder.AddOutage();
        HttpDoor.Add(builder, () =>
        {
            var listen = builder.Configuration.ReadUncheckedSettings<NodeSettings>(NodeSettings.Section);
            return (listen.ListenAddress, listen.ListenPort);
        });

        var app = builder.Build();

        // Before anything is made of them: a later failure would come out of whatever part asked first.
        app.Services.GetRequiredService<IStartupValidator>().Validate();
        var settings = app.Services.GetRequiredService<IOptions<NodeSettings>>().Value;
        ListenCheck.Run(NodeSettings.Section, settings.ListenAddress, settings.ListenPort);
        if (settings.Endpoint is { Scheme: "http" } && app.Services.FindCertificate(TlsSetting.Section) is not null)
        {
            throw new InvalidSettingException(
                "Node:Endpoint", $"{settings.Endpoint}", "a node with a certificate speaks only TLS: give an https address.");
        }

        app.Services.AddTlsMetrics();
        app.Services.TrackLimits();
        MapRoutes(app);
        return app;
    }

    /// <summary>The request pipeline and every route.</summary>
    public static void MapRoutes(WebApplication app)
    {
        app.UseNamedAnswers();
        app.UseLinks();
        app.Use(app.Services.GetRequiredService<RequestMetrics>().CountAsync);
        app.UseProblemAnswers();
        app.UseRouting();
        app.Use(app.Services.GetRequiredService<PartitionPaths>().ResolveAsync);
        app.UseAccessCheck();
        app.UseQueryCheck();
        app.Use(PartitionPaths.RejectAsync);
        app.UseChannelNames();
        app.UseTermHeader();
        app.MapStatus();
        app.MapLeadership();
        app.MapOutage();
        NodeProbe.Map(app);
        app.MapRoute();
        app.MapProbe();
        app.MapClusterStatus();
        app.MapServiceCheck();
        app.MapLag();
        app.MapMessages();
        app.MapProduceStream();
        app.MapFetch();
        app.MapOffsets();
        app.MapDeletion();
        app.MapTransactions();
        app.MapControl();
        app.MapReplicate();
        app.MapFeed();
        app.MapRecovery();
        app.MapRepair();
        app.MapMetadata();
        app.MapGroups();
        app.MapCoordinator();
        app.MapMirror();
    }

    private static void AddSettings(WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddSettings<NodeSettings>(NodeSettings.Section);
        services.AddSettings<ClusterSettings>(ClusterSettings.Section);
        services.AddSettings<ControlPlaneSettings>(ControlPlaneSettings.Section);
        services.AddSingleton<IValidateOptions<NodeSettings>, NodeSettingsCheck>();
        services.AddSingleton<IValidateOptions<ClusterSettings>, NodeSettingsCheck>();
        services.AddSingleton<IValidateOptions<ControlPlaneSettings>, ControlPlaneSettingsCheck>();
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
            host.ShutdownTimeout += TimeSpan.FromMilliseconds(settings.DrainTimeoutMs);
        });
        StdinWatch.Add(services, builder.Configuration);
    }

    /// <summary>Every part of a node. The simulation runs them with another clock, storage, network and disk.</summary>
    public static void AddServices(IServiceCollection services)
    {
        services.AddMachine();
        services.AddSingleton(s => new AgreedTime(s.GetMachineTime()));
        services.AddSingleton<TimeProvider>(s => s.GetRequiredService<AgreedTime>());
        services.AddSingleton(OpenStorage);
        services.AddServiceCheck();
        services.AddJobProblems("node", s => s.GetRequiredService<IOptions<NodeSettings>>().Value.Id);
        services.AddSingleton<IJobHealthSource, StorageWork>();
        services.AddLag();
        services.AddSingleton(s => new WalStore(
            s.GetRequiredService<BatonStorage>(),
            s.GetRequiredService<IOptions<WalOptions>>().Value,
            s.GetRequiredService<TimeProvider>(),
            s.GetRequiredService<ILoggerFactory>(),
            s.GetRequiredService<Random>())
        {
            MaySplitBlocks = () => s.GetRequiredService<ClusterFeatures>().Supports(Feature.SplitBlocks),
        });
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
        services.AddSingleton(s => new BodyBudget(s.GetRequiredService<IOptions<NodeSettings>>().Value.MaxRequestBytesInFlight, $"{NodeSettings.Section}:{nameof(NodeSettings.MaxRequestBytesInFlight)}", s.GetRequiredService<TimeProvider>()));
        services.AddSingleton<WaitingReaders>();
        services.AddSingleton<SlowReads>();
        services.AddSingleton(s => new SnapshotTurns(s.GetRequiredService<IOptions<NodeSettings>>().Value.MaxSnapshotsAtOnce));
        services.AddSingleton<AckTurns>();
        services.AddSingleton(s =>
        {
            var node = s.GetRequiredService<IOptions<NodeSettings>>().Value;
            var store = s.GetRequiredService<WalStore>();
            store.Cache.MaxBytes = node.MaxRecentBytes;
            store.Cache.Replicas = new(() => s.GetService<IReplicaReads>());
            store.Spill = s.GetRequiredService<ReplicaStore>().Spill;
            store.MayHaveOlderNodes = true;
            return new NodeJournal(store, node.Id, node.OpensAtOnce);
        });
        services.AddSingleton<ChannelOpener>();
        services.AddSingleton(s => new TermWaits(TermHeader.MaxWaiting, s.GetRequiredService<TimeProvider>()));
        services.AddSingleton(s => new OpenOrders(s.GetRequiredService<IOptions<NodeSettings>>().Value.OpensAtOnce, s.GetRequiredService<TermWaits>()));
        services.AddSingleton<CannotLead>();
        services.AddSingleton<ChannelTable>();
        services.AddRepair();
        AddReplicas(services);
        services.AddSingleton<EarlyBeat>();
        services.AddSingleton<StateFollower>();
        services.AddSingleton<Drain>();
        services.AddJobs<AuditTrail>();
        services.AddJobs<Membership>();
        services.AddJobs<FailureReports>();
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
        services.AddSingleton<ReleasedLeaders>();
        services.AddSingleton<LinkFallback>(s => (leader, ct) => s.GetRequiredService<ReleasedLeaders>().ConnectAsync(leader, ct));
        services.AddSingleton<FeedConnector>();
        services.AddSingleton<IReplicaDisk>(s => new ReplicaDisk(s.GetRequiredService<IOptions<ReplicaLogOptions>>().Value.Folder));
        services.AddSingleton(s =>
        {
            var (options, log) = (s.GetRequiredService<IOptions<ReplicaLogOptions>>().Value, s.GetRequiredService<ILogger<ReplicaStore>>());
            var (cluster, node) = (s.GetRequiredService<IOptions<ClusterSettings>>(), s.GetRequiredService<IOptions<NodeSettings>>());
            var spillDisk = s.GetKeyedService<IReplicaDisk>(SpillFiles.FolderName)
                ?? new ReplicaDisk(Path.Combine(options.Folder, SpillFiles.FolderName));
            return new ReplicaStore(s.GetRequiredService<IReplicaDisk>(), options, s.GetRequiredService<TimeProvider>(), log)
            {
                Import = new ReleasedReplicas(options.Folder, $"{cluster.Value.Id}/{node.Value.Id}", log).Take(),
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
        services.AddSingleton<IPeerRoles>(s => s.GetRequiredService<PeerClusters>());
        services.AddSingleton<FetchHandler>();
        services.AddSingleton<MetadataHandler>();
        services.AddSingleton<Barriers>();
        services.AddSingleton<ReplicaVoids>();
        services.AddSingleton<ShippedStarts>();
        services.AddSingleton<SyncKeeper>();
        services.AddSingleton<DivergedTopics>();
        services.AddSingleton<SecondaryTokens>();
        services.AddSingleton<MirrorSurveyor>();
        services.AddSingleton<HistoryReader>();
        services.AddSingleton<NodeProbe>();
        services.AddSingleton<SourceGuard>();
        services.AddSingleton<SalvageFinder>();
        services.AddSingleton<CompareHandler>();
        services.AddJobs<MetadataMirror>();
        services.AddJobs<PartitionMirrors>();
        services.AddJobs<PromotionWatch>();
        services.AddSingleton<SyncProver>();
        services.AddJobs<WitnessWatch>();
        services.AddJobs<LagWatch>();
    }

    private static void AddMetadata(IServiceCollection services)
    {
        services.AddSingleton<MetadataCopy>();
        services.AddSingleton<TopicPolicies>();
        services.AddSingleton<TopicGuard>();
        services.AddSingleton<PartitionPaths>();
        services.AddSingleton<BatchValidator>();
        services.AddSingleton<CleanupLimits>();
        services.AddJobs<LogCleaner>();
        services.AddSingleton<MetadataMetrics>();
        services.AddSingleton<MetadataLeader>();
        services.AddSingleton<ForwardStamps>();
        services.AddSingleton<TopicInitializer>();
        services.AddSingleton<DeletedTopics>();
        services.AddSingleton<DeletedChannels>();
        services.AddSingleton<TopicRestorer>();
        services.AddSingleton<ClusterFeatures>();
        services.AddJobs<UpgradeGate>();
        services.AddSingleton<MetadataWriter>();
        services.AddSingleton<SecondaryTopicGuard>();
        services.AddSingleton<MetadataReader>();
        services.AddSingleton<MetadataCatchUp>();
        services.AddSingleton<BasicAuthenticator>();
        services.AddOidc();
        services.AddSingleton<UserAccess>();

        services.AddSingleton(ConnectToNodes);
        services.AddSingleton<ForwardingLoop>();
        services.AddSingleton<MetadataForwarder>();
        services.AddSingleton<PartitionForwarder>();
        services.AddJobs<MetadataFollower>();
        services.AddJobs<CatalogueKeeper>();
        services.AddJobs<HighWatermarks>();
        services.AddJobs<AntiEntropy>();
        AddCoordinators(services);
    }

    private static void AddCoordinators(IServiceCollection services)
    {
        services.AddSingleton<IdleEviction>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<IdleEviction>());
        services.AddJobs<IdleSweep>();
        services.AddSingleton<GroupSessions>();
        services.AddSingleton<IProblemSource>(s => s.GetRequiredService<GroupSessions>());
        services.AddSingleton<GroupCoordinator>();
        services.AddSingleton<TopicCatalogs>();
        services.AddJobs<ModernCoordinator>();
        services.AddSingleton<ConsumerGroupHandlers>();
        services.AddSingleton<GroupCalls>();
        services.AddSingleton<GroupOffsets>();
        services.AddSingleton<GroupEndpoints.Calls>();
        services.AddSingleton<CoordinatorLog>();
        services.AddSingleton<PartitionCalls>();
        services.AddSingleton<ProducerHandlers>();
        services.AddJobs<TransactionFinisher>();
        services.AddSingleton<CommitRelay>();
    }

    private static BatonStorage OpenStorage(IServiceProvider services)
    {
        var (time, problems) = (services.GetRequiredService<AgreedTime>(), services.GetRequiredService<StorageProblems>());
        return BatonStorage.Open(
            services.GetRequiredService<IOptions<StorageOptions>>().Value,
            configureTables: tables => Observe(tables, problems.Tables),
            configureBlobs: blobs => Observe(blobs, problems.Blobs),
            hedgeTime: services.GetMachineTime(),
            setup: services.GetService<StorageClientSetup>());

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
