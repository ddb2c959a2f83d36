using System.Net;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Access;
using Baton.Edge.Hosting;

namespace Baton.Gateway.Runtime;

/// <summary>Section <c>Gateway</c>: where it listens, and how long a request is held through a failover.</summary>
internal sealed class GatewaySettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Gateway";

    /// <summary>What its reports against nodes call it; an id of the API.</summary>
    public string Id { get; set; } = "gateway";

    /// <summary>Address to listen on. Loopback by default: a gateway that others must reach says so.</summary>
    public string ListenAddress { get; set; } = "127.0.0.1";

    /// <summary>Port to listen on; 0 takes a free one.</summary>
    public int ListenPort { get; set; } = 7200;

    /// <summary>HTTP connections that the gateway accepts. Its file descriptors may allow fewer.</summary>
    public int MaxConnections { get; set; } = ConnectionLimit.DefaultMax;

    /// <summary>
    /// Milliseconds that a request may wait for a leader that can be reached. Longer than <c>Failover:HeartbeatTimeoutMs</c> and a second, or a host that goes silent costs errors; shorter tells clients sooner.
    /// </summary>
    public int HoldMs { get; set; } = 5_000;

    /// <summary>
    /// Milliseconds that a node may respond to nothing, not even to pings, before an HTTP request to it is sent again. It is also part of
    /// a link's silence timeout, and a fetch waits this long for memory.
    /// </summary>
    public int AttemptTimeoutMs { get; set; } = 2_000;

    /// <summary>Milliseconds that a connection to a node may take to be made. A node that is not reached in that time is reported, so it is longer than a busy one takes, and than the second after which TCP tries again when one packet is lost; shorter notices a host that drops packets sooner.</summary>
    public int ConnectTimeoutMs { get; set; } = 1_500;

    /// <summary>
    /// Bytes that the bodies of all requests under way may take together; what comes beyond waits a second and is then answered 429. A body that does not say its length counts as the longest, 8 MiB, until it has come.
    /// </summary>
    public long MaxRequestBytesInFlight { get; set; } = DefaultBudget.Bytes;

    /// <summary>Bytes that the answers under way may take together. An answer that finds no room is passed on while it comes: one that then breaks off breaks off at the client too, where it would have been asked for again.</summary>
    public long MaxAnswerBytesInFlight { get; set; } = DefaultBudget.Bytes;

    /// <summary>The schema registry that decodes messages for the status page and <c>baton topics tail</c>.</summary>
    public string SchemaRegistryUrl { get; set; } = "";

    /// <summary>The user or API key for the registry's basic authentication.</summary>
    public string SchemaRegistryUser { get; set; } = "";

    /// <summary>That user's password.</summary>
    public string SchemaRegistryPassword { get; set; } = "";

    /// <summary>Requests that may be held at once. Each has its connection and its body; what comes beyond is answered 429.</summary>
    public int MaxHeldRequests { get; set; } = 10_000;

    /// <summary>
    /// Appends to one channel that may be under way at once: each has a producer id of its own, and the node remembers 10,000 of a channel, those of all gateways and clients. More than fit there may be appended twice; fewer
    /// wait for each other.
    /// </summary>
    public int ProducersPerChannel { get; set; } = 1_000;

    /// <summary>
    /// Whether <c>GET /metrics</c> needs no login on a loopback listener. It is off by default, because a reverse proxy may publish one.
    /// </summary>
    public bool AnonymousMetrics { get; set; }

    /// <summary>How logs are printed: <c>text</c>, a line each to read; <c>json</c>, an object a line with every named property, for machines.</summary>
    public string LogFormat { get; set; } = LogOutput.Text;

    /// <summary>
    /// How long an unavailable partition may delay a Kafka client's other requests. It outlasts the failover of a silent host, also where
    /// <see cref="HoldMs"/> was raised to a second above a longer heartbeat timeout.
    /// </summary>
    public TimeSpan StallTimeout() => TimeSpan.FromMilliseconds(Math.Max(HoldMs - 1_000, 4_000));

    /// <summary>Whether <see cref="AnonymousMetrics"/> is in effect.</summary>
    public bool ServesMetricsToAnyone() => AnonymousMetrics && IPAddress.IsLoopback(IPAddress.Parse(ListenAddress));
}

/// <summary>Section <c>Cluster</c>: what opens the nodes' doors, and this one.</summary>
internal sealed class ClusterSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Cluster";

    /// <summary>Secret of client calls; the same as on the nodes.</summary>
    public string ClientSecret { get; set; } = "";

    /// <summary>Accepted like <see cref="ClientSecret"/> during a rotation, and never sent.</summary>
    public string? AlternateClientSecret { get; set; }

    /// <summary>False turns the client secret off: clients need a token or a user's password.</summary>
    public bool AcceptClientSecret { get; set; } = true;

    /// <summary>Opens the route and failure reports at the control plane, and the nodes' client routes where they are given it.</summary>
    public string GatewaySecret { get; set; } = "";

    /// <summary>Whether the cluster is deployed for a pair. Only with false does a detached cluster serve the pair's name.</summary>
    public bool? Paired { get; set; }

    /// <summary>What this gateway sends to nodes.</summary>
    public string SecretForNodes => AcceptClientSecret ? ClientSecret : GatewaySecret;

    /// <summary>What a client may send; it matches nothing where the client secret is off.</summary>
    public BearerSecret SecretOfClients() => AcceptClientSecret ? new(ClientSecret, AlternateClientSecret) : new(null);
}
