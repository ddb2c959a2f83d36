namespace Baton.Edge.Settings;

/// <summary>
/// The settings of all three programs, which may share one environment. No program references the others, so this is a list.
/// <c>KnownSettingsTests</c> compares it with what they read.
/// </summary>
public static class KnownSettings
{
    private static readonly Dictionary<string, string[]> Sections = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Broadcasts"] = ["TombstoneMaxAgeMinutes", "TombstoneMaxCount"],
        ["Cdc"] = ["KeptBytes", "MaxBodyBytes", "MaxRecords", "RequestTimeoutMs", "RetryDelayMs", "RetryMaxDelayMs"],
        ["Cluster"] =
        [
            "AcceptClientSecret", "AlternateClientSecret", "AlternateGatewaySecret", "AlternateReplicationSecret", "AlternateSecret",
            "ClientSecret", "GatewaySecret", "Id", "Paired", "ReplicationSecret", "Secret",
        ],
        ["ControlPlane"] = ["Key", "Url"],
        ["Failover"] = ["HeartbeatTimeoutMs", "OpenTimeoutMs", "PingTimeoutMs", "SuspicionCooldownMs"],
        ["Follow"] =
        [
            "FeedIdleMs", "FeedQueueBytes", "HeldBytes", "ProgressIntervalMs", "RetryDelayMs", "RetryMaxDelayMs", "SessionIdleMs",
            "SilenceMs",
        ],
        ["ForceUpdate"] = ["Enabled", "Supplement"],
        ["Gateway"] =
        [
            "AnonymousMetrics", "AttemptTimeoutMs", "ConnectTimeoutMs", "HoldMs", "Id", "ListenAddress", "ListenPort", "LogFormat",
            "MaxAnswerBytesInFlight", "MaxConnections", "MaxHeldRequests", "MaxRequestBytesInFlight", "ProducersPerChannel",
            "SchemaRegistryPassword", "SchemaRegistryUrl", "SchemaRegistryUser",
        ],
        ["History"] = ["RetentionDays"],
        ["Hooks"] = ["Failovers", "Secret", "TimeoutMs", "Url", "VetoUrl"],
        ["Kafka"] =
        [
            "AdvertisedHost", "AdvertisedPort", "BrokerIds", "Certificate", "CertificateFile", "CreatesTopics", "HoldMs",
            "IsolationTimeoutMs", "KeyFile", "ListenAddress", "LostTransactionError", "MaxBatchBytesInFlight", "MaxBatchesInFlight",
            "MaxConnections", "MaxIdleMs", "MaxReauthMs", "PairAdvertisedHost", "PairAdvertisedPort", "PairPort", "Port",
            "SingleBrokerClients", "TakesAnyone",
        ],
        ["Metadata"] =
        [
            "AntiEntropySeconds", "AutoCreateTopics", "Commit", "ConsumerHeartbeatIntervalMs", "ConsumerMaxHeartbeatIntervalMs",
            "ConsumerMaxSessionTimeoutMs", "ConsumerMinHeartbeatIntervalMs", "ConsumerMinSessionTimeoutMs", "ConsumerSessionTimeoutMs",
            "DefaultPartitions", "DefaultReplicationFactor", "DefaultTopicConfigs", "ForwardTimeoutMs", "GroupDelayMs", "GroupMaxSize",
            "HighWatermarkIntervalMs", "MaxTransactionTimeoutMs", "OffsetsRetentionMinutes", "QuorumTimeoutMs", "ReadWaitMs",
            "TransactionWarningMs", "TransactionalIdExpirationMs",
        ],
        ["Mirror"] = ["FetchBytes", "RetainRetiredMs"],
        ["Node"] =
        [
            "AckFlushTimeoutMs", "Capacity", "CleanupIntervalMs", "ControlPlaneTimeoutMs", "DrainTimeoutMs", "Endpoint",
            "HeartbeatIntervalMs", "Id", "ListenAddress", "ListenPort", "LogFormat", "MaxCleanupDelayMs", "MaxCompactionKeys",
            "MaxConnections", "MaxRecentBytes", "MaxRequestBytesInFlight", "MaxSnapshotsAtOnce", "MaxWaitingReaders", "OpenGiveUpMs",
            "OpenWaitMs", "OpensAtOnce", "ProducerIdExpirationMs", "RehearseOpening", "RejoinTimeoutMs", "SecretsFolder", "SlowReadMs",
            "SnapshotEveryRecords", "Zone",
        ],
        ["Oidc"] = ["Audience", "IdClaim", "Issuer", "MetadataUrl", "Operators", "Readers", "RolesClaim", "Scopes", "Superusers"],
        ["Placement"] = ["AutoRebalance", "LeaderPolicy", "RebalanceDelayMs"],
        ["Reconcile"] = ["CallTimeoutMs", "NodeTimeoutMs", "ProbeTimeoutMs"],
        ["Recovery"] =
        [
            "MaxBytes", "MaxDurationMs", "MaxEntries", "MaxRetainedBytes", "MaxStallMs", "PinMs", "ReadyLag", "SessionsAtOnce",
            "StepWaitMs",
        ],
        ["Replicas"] = ["Folder", "Fsync", "FsyncIntervalMs", "KeepUnwantedMs", "MaxBytes", "RetainBytes", "SegmentBytes"],
        ["Replication"] = [],
        ["Route"] = ["LookMs"],
        ["Storage"] = ["BlobServiceUri", "ClientId", "ConnectionString", "MaxConnections", "TableServiceUri"],
        ["Tls"] = ["Ca", "CaFile", "Certificate", "CertificateFile", "KeyFile", "ServerName"],
        ["Wal"] =
        [
            "CloseTimeoutMs", "FlushAfterMs", "GiveUpMs", "LingerMs", "LowLatency", "MaxAttempts", "MaxBatchBytes", "MaxBatchRecords",
            "MaxPinMs", "MaxQueuedBytes", "MaxSegmentBlocks", "MaxSegmentBytes", "MaxSnapshotBytes", "MaxSpilledBytes", "MaxTableBytes",
            "MaxUnflushedBytes", "PaceMs", "QueueWaitMs", "ReadRangeBytes", "RetainBytes", "RetainDeletedMs", "RetainMs", "RetainRemovedMs",
            "RetryDelayMs", "RetryMaxDelayMs", "SnapshotsKept", "TablePaceMs", "WritesPerSecond",
        ],
    };

    /// <summary>Baton's sections, each with its names. <c>ServiceBusConnection</c> and <c>AzureMonitor</c> are Azure's sections.</summary>
    public static IReadOnlyDictionary<string, string[]> BySection => Sections;
}
