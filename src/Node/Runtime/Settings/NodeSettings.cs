using System.Net;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Bodies;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Runtime.Settings;

/// <summary>Section <c>Node</c>: who this node is and where it listens.</summary>
internal sealed class NodeSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Node";

    /// <summary>
    /// This node's id in its cluster; an id of the API. Of two live processes with one id the second ends with exit code 5.
    /// </summary>
    public string Id { get; set; } = "";

    /// <summary>
    /// The address that others reach this node at; the bound address when absent, which is right on one machine only. The control plane
    /// calls it before it takes the node in.
    /// </summary>
    public Uri? Endpoint { get; set; }

    /// <summary>Address to listen on. Loopback by default: a node that others must reach says so.</summary>
    public string ListenAddress { get; set; } = "127.0.0.1";

    /// <summary>Port to listen on; 0 takes a free one.</summary>
    public int ListenPort { get; set; } = 7301;

    /// <summary>
    /// Milliseconds between heartbeats. Shorter notices a lost <c>open</c> sooner and costs three calls to the storage's tables each; it
    /// must stay well below <c>Failover:HeartbeatTimeoutMs</c>.
    /// </summary>
    public int HeartbeatIntervalMs { get; set; } = 1_000;

    /// <summary>Milliseconds one call to the control plane may take; below <c>Failover:HeartbeatTimeoutMs</c>, so that one slow answer is not silence. Joining has longer.</summary>
    public int ControlPlaneTimeoutMs { get; set; } = 2_000;

    /// <summary>Milliseconds that the answer to a change of configuration waits for broadcast acks still on their way to the control plane; then it is 503 and the caller asks again.</summary>
    public int AckFlushTimeoutMs { get; set; } = 5_000;

    /// <summary>
    /// Records of a channel after which its state is written as a snapshot (64 MiB of payload do the same; a small state is written sooner). An opening reads at most about that many records: fewer open faster, and
    /// each snapshot costs up to a few MB of storage and some milliseconds in which the channel takes nothing. Parts of the log that nobody needs any more are deleted behind one.
    /// </summary>
    public int SnapshotEveryRecords { get; set; } = 10_000;

    /// <summary>
    /// Bytes that the bodies of all requests under way may take together; what comes beyond waits a second and is then answered 429. A body that does not say its length counts as the
    /// longest, 8 MiB, until it has come. JSON takes about as much again while it is read and appended.
    /// </summary>
    public long MaxRequestBytesInFlight { get; set; } = 256L * 1024 * 1024;

    /// <summary>Reads that may wait at once for a channel to grow (<c>waitMs</c> above 0). Each holds a connection and a few KiB; what comes beyond is answered 429.</summary>
    public int MaxWaitingReaders { get; set; } = 10_000;

    /// <summary>Connections that the node accepts. Its file descriptors may allow fewer.</summary>
    public int MaxConnections { get; set; } = ConnectionLimit.DefaultMax;

    /// <summary>
    /// Milliseconds that a Kafka fetch or offset lookup waits for a partition's read. It then responds without that partition, and the
    /// read continues for the next request. Keep it below <c>Gateway:AttemptTimeoutMs</c>.
    /// </summary>
    public int SlowReadMs { get; set; } = 500;

    /// <summary>Bytes of the block cache, for all channels together; 0 keeps nothing. Up to half is for the newest records.</summary>
    public long MaxRecentBytes { get; set; } = 256L * 1024 * 1024;

    /// <summary>Snapshots that the channels of this node take at the same time. More are done sooner when many are due at once; each is in memory whole while it is written, and takes its share of the storage from the appends.</summary>
    public int MaxSnapshotsAtOnce { get; set; } = 2;

    /// <summary>Milliseconds between two checks of partitions for retention and compaction. A check costs no storage call.</summary>
    public int CleanupIntervalMs { get; set; } = 5_000;

    /// <summary>Milliseconds that a paced node may put off erasure and compaction to save blob writes. 0 puts off nothing.</summary>
    public int MaxCleanupDelayMs { get; set; } = 43_200_000;

    /// <summary>
    /// Kafka's <c>producer.id.expiration.ms</c>: a partition forgets a Kafka producer that has not written to it for this long. Keep it
    /// above the producers' <c>delivery.timeout.ms</c>, or a late retry is written twice.
    /// </summary>
    public long ProducerIdExpirationMs { get; set; } = 86_400_000;

    /// <summary>Keys that a pass of compaction holds in memory, about 22 bytes each. More new keys take several passes.</summary>
    public int MaxCompactionKeys { get; set; } = 3_000_000;

    /// <summary>Openings that may have storage calls of their own in flight, such as those of new channels. The others wait.</summary>
    public int OpensAtOnce { get; set; } = 32;

    /// <summary>
    /// Milliseconds that a request waits for its channel to be opened here, where it comes by a route of a higher term than this node has seen. Longer suits channels that take long to open; 0: it is answered at once,
    /// and whoever sent it asks again.
    /// </summary>
    public int OpenWaitMs { get; set; } = 1_000;

    /// <summary>
    /// Milliseconds of tries that failed after which this node says that it cannot open a channel that it should lead, so that another does. Shorter moves the channel on sooner when this node alone cannot reach its log;
    /// longer sits out what ails all nodes alike.
    /// </summary>
    public int OpenGiveUpMs { get; set; } = 1_000;

    /// <summary>
    /// Milliseconds that a node which is told to stop serves on until others have taken its channels over. Longer suits channels that take long to open; whoever stops the process must wait
    /// for 3.5 times as long, which includes the checks of its journal, and for the closing after it, before killing it.
    /// </summary>
    public int DrainTimeoutMs { get; set; } = 10_000;

    /// <summary>
    /// Milliseconds without a successful join or heartbeat after which a node that has lost everything it owned ends with exit code 3, to be started anew. Shorter tries a fresh process sooner;
    /// it must be longer than the control plane may be away for an upgrade, or idle nodes end with each.
    /// </summary>
    public int RejoinTimeoutMs { get; set; } = 60_000;

    /// <summary>A follower runs failovers in memory after its start, so that a real one does not wait for the JIT compiler.</summary>
    public bool RehearseOpening { get; set; } = true;

    /// <summary>How logs are printed: <c>text</c>, a line each to read; <c>json</c>, an object a line with every named property, for machines.</summary>
    public string LogFormat { get; set; } = LogOutput.Text;

    /// <summary>Failure domain, if any.</summary>
    public string? Zone { get; set; }

    /// <summary>Relative capacity; the control plane's default when absent. It is only shown in the topology.</summary>
    public int? Capacity { get; set; }
}

/// <summary>Section <c>Cluster</c>: which cluster this is and what opens its doors.</summary>
internal sealed class ClusterSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Cluster";

    /// <summary>The cluster's id.</summary>
    public string Id { get; set; } = "";

    /// <summary>Shared secret of control calls; opens the client paths too.</summary>
    public string Secret { get; set; } = "";

    /// <summary>Secret of client calls: the gateway's.</summary>
    public string ClientSecret { get; set; } = "";

    /// <summary>False turns the client secret off. Gateways then send <see cref="GatewaySecret"/>.</summary>
    public bool AcceptClientSecret { get; set; } = true;

    /// <summary>Verifies the principals that gateways name, and opens what <see cref="ClientSecret"/> opens.</summary>
    public string? GatewaySecret { get; set; }

    /// <summary>Accepted like <see cref="GatewaySecret"/> during a rotation.</summary>
    public string? AlternateGatewaySecret { get; set; }

    /// <summary>Secret of other clusters that replicate to this one; what the configurations call this cluster's token. Opens nothing but the taking of replicated records. Without one, only the control secret opens that.</summary>
    public string? ReplicationSecret { get; set; }

    /// <summary>Accepted like <see cref="Secret"/> during a rotation, and never sent.</summary>
    public string? AlternateSecret { get; set; }

    /// <summary>Accepted like <see cref="ClientSecret"/> during a rotation.</summary>
    public string? AlternateClientSecret { get; set; }

    /// <summary>Accepted like <see cref="ReplicationSecret"/> during a rotation.</summary>
    public string? AlternateReplicationSecret { get; set; }
}

/// <summary>Names the setting, its value (never a secret's) and the fix.</summary>
internal sealed class NodeSettingsCheck : IValidateOptions<NodeSettings>, IValidateOptions<ClusterSettings>
{
    private static readonly string SecretFix = $"give a random secret of at least {SecretForm.MinLength}.";

    public ValidateOptionsResult Validate(string? name, NodeSettings options)
    {
        var wrong = new SettingProblems();
        if (!Names.IsValidId(options.Id))
        {
            wrong.Add("Node:Id", options.Id, "give this node an id that matches [a-z0-9][a-z0-9._-]{0,62}.");
        }

        if (options.Endpoint is { } endpoint && !endpoint.IsHttp())
        {
            wrong.Add(
                "Node:Endpoint", $"{endpoint}", "give the absolute http(s) address that clients reach this node at, or leave it out.");
        }
        else if (options.Endpoint?.IsUnspecified() == true)
        {
            wrong.Add(
                "Node:Endpoint",
                $"{options.Endpoint}",
                "that is a wildcard address for listening. Give the address that clients reach this node at.");
        }

        var address = wrong.CheckListenAddress("Node:ListenAddress", options.ListenAddress);
        if (address is not null && options.Endpoint is null && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)))
        {
            wrong.Add(
                $"Node:Endpoint is missing while Node:ListenAddress is \"{options.ListenAddress}\", a wildcard address: "
                + "give the address that clients reach this node at.");
        }

        wrong.CheckRange("Node:ListenPort", options.ListenPort, 0, 65_535);
        wrong.CheckRange("Node:HeartbeatIntervalMs", options.HeartbeatIntervalMs, 10, 60_000);
        wrong.CheckRange("Node:ControlPlaneTimeoutMs", options.ControlPlaneTimeoutMs, 100, 60_000);
        wrong.CheckRange("Node:AckFlushTimeoutMs", options.AckFlushTimeoutMs, 100, 60_000);
        wrong.CheckRange("Node:SnapshotEveryRecords", options.SnapshotEveryRecords, 100, 10_000_000);
        wrong.CheckRange("Node:MaxRequestBytesInFlight", options.MaxRequestBytesInFlight, BodyLimits.BodyBytes, 1L << 40);
        wrong.CheckRange("Node:MaxConnections", options.MaxConnections, 16, int.MaxValue);
        wrong.CheckRange("Node:MaxWaitingReaders", options.MaxWaitingReaders, 1, 1_000_000);
        wrong.CheckRange("Node:SlowReadMs", options.SlowReadMs, 10, 600_000);
        wrong.CheckRange("Node:MaxRecentBytes", options.MaxRecentBytes, 0, 1L << 40);
        wrong.CheckRange("Node:MaxSnapshotsAtOnce", options.MaxSnapshotsAtOnce, 1, 1_000);
        wrong.CheckRange("Node:CleanupIntervalMs", options.CleanupIntervalMs, 10, 3_600_000);
        wrong.CheckRange("Node:MaxCleanupDelayMs", options.MaxCleanupDelayMs, 0, 604_800_000);
        wrong.CheckRange("Node:ProducerIdExpirationMs", options.ProducerIdExpirationMs, 1_000, int.MaxValue);
        wrong.CheckRange("Node:MaxCompactionKeys", options.MaxCompactionKeys, 1, 100_000_000);
        wrong.CheckRange("Node:OpensAtOnce", options.OpensAtOnce, 1, 1_000);
        wrong.CheckRange("Node:OpenWaitMs", options.OpenWaitMs, 0, 60_000);
        wrong.CheckRange("Node:OpenGiveUpMs", options.OpenGiveUpMs, 10, 600_000);
        wrong.CheckRange("Node:DrainTimeoutMs", options.DrainTimeoutMs, 100, 600_000);
        wrong.CheckRange("Node:RejoinTimeoutMs", options.RejoinTimeoutMs, 1_000, 3_600_000);
        wrong.CheckLogFormat("Node:LogFormat", options.LogFormat);
        if (options.Capacity is { } capacity)
        {
            wrong.CheckRange("Node:Capacity", capacity, 1, 1_000);
        }

        if (options.Zone is { } zone && !Names.IsValidId(zone))
        {
            wrong.Add("Node:Zone", zone, "give a name that matches [a-z0-9][a-z0-9._-]{0,62}, or leave it out.");
        }

        return wrong.Result();
    }

    public ValidateOptionsResult Validate(string? name, ClusterSettings options)
    {
        var wrong = new SettingProblems();
        if (!Names.IsValidId(options.Id))
        {
            wrong.Add(
                "Cluster:Id", options.Id, "give the id of the cluster that this node belongs to, matching [a-z0-9][a-z0-9._-]{0,62}.");
        }

        wrong.CheckSecret("Cluster:Secret", options.Secret, SecretFix);

        if (options.AcceptClientSecret)
        {
            // Clients may do without a gateway, and some send more than ASCII.
            wrong.CheckSecret("Cluster:ClientSecret", options.ClientSecret, SecretFix, sent: false);
        }
        else if (string.IsNullOrEmpty(options.GatewaySecret))
        {
            wrong.Add("Cluster:GatewaySecret is missing while Cluster:AcceptClientSecret is false: give the one that the gateways have.");
        }

        wrong.CheckOptionalSecret("Cluster:GatewaySecret", options.GatewaySecret);
        wrong.CheckOptionalSecret("Cluster:AlternateGatewaySecret", options.AlternateGatewaySecret);
        wrong.CheckOptionalSecret("Cluster:ReplicationSecret", options.ReplicationSecret);
        wrong.CheckOptionalSecret("Cluster:AlternateSecret", options.AlternateSecret);
        wrong.CheckOptionalSecret("Cluster:AlternateClientSecret", options.AlternateClientSecret, sent: false);
        wrong.CheckOptionalSecret("Cluster:AlternateReplicationSecret", options.AlternateReplicationSecret);

        (string, string?)[] control = [("Cluster:Secret", options.Secret), ("Cluster:AlternateSecret", options.AlternateSecret)];
        (string, string?)[] client =
            [("Cluster:ClientSecret", options.ClientSecret), ("Cluster:AlternateClientSecret", options.AlternateClientSecret)];
        (string, string?)[] replication =
        [
            ("Cluster:ReplicationSecret", options.ReplicationSecret),
            ("Cluster:AlternateReplicationSecret", options.AlternateReplicationSecret),
        ];
        (string, string?)[] gateway =
            [("Cluster:GatewaySecret", options.GatewaySecret), ("Cluster:AlternateGatewaySecret", options.AlternateGatewaySecret)];
        wrong.CheckDistinct(gateway, [.. control, .. client, .. replication], "gateways and other callers could then pass for each other");
        wrong.CheckDistinct(client, control, "every client could then send control commands");
        wrong.CheckDistinct(replication, control, "every cluster that replicates to this one could then send control commands");
        wrong.CheckDistinct(replication, client, "every client could then send records as another cluster");
        return wrong.Result();
    }
}
