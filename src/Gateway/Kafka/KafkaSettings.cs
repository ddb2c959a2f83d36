using System.Net;
using Baton.Core.Runtime.Limits;

namespace Baton.Gateway.Kafka;

/// <summary>Section <c>Kafka</c>: where Kafka's clients come in. Off unless there is a port.</summary>
/// <remarks><see cref="Edge.Tls.ServerCertificate"/> reads the section's certificate.</remarks>
internal sealed class KafkaSettings
{
    /// <summary>Configuration section.</summary>
    public const string Section = "Kafka";

    /// <summary>Kafka's default. It is above the nine minutes after which Java's clients close an idle connection themselves.</summary>
    public const int DefaultMaxIdleMs = 600_000;

    /// <summary>Port to listen on; 0 takes a free one, and none listens to nobody.</summary>
    public int? Port { get; set; }

    /// <summary>Address to listen on.</summary>
    public string ListenAddress { get; set; } = "127.0.0.1";

    /// <summary>
    /// The name that clients are told to connect to, the same at all gateways. Without it the address that is listened on.
    /// </summary>
    public string AdvertisedHost { get; set; } = "";

    /// <summary>The port that clients are told; without it the one that is listened on.</summary>
    public int? AdvertisedPort { get; set; }

    /// <summary>Port of a second listener, for the clients of the pair's name; 0 takes a free one.</summary>
    public int? PairPort { get; set; }

    /// <summary>The pair's name: a host name that resolves to the primary's gateways. It is the same in both clusters.</summary>
    public string PairAdvertisedHost { get; set; } = "";

    /// <summary>The port that its clients are told; without it <see cref="PairPort"/>.</summary>
    public int? PairAdvertisedPort { get; set; }

    /// <summary>
    /// Brokers that all clients see for each cluster. Without it they see one, except for the producers that need more: see
    /// <see cref="Produce.ProducerSpread"/>.
    /// </summary>
    public int? BrokerIds { get; set; }

    /// <summary>
    /// Parts of client ids, separated by commas. Such a client sees one broker for each cluster. Admin clients add up the groups,
    /// transactions and log sizes of all brokers, and each broker here reports the whole cluster.
    /// </summary>
    public string SingleBrokerClients { get; set; } = "admin";

    /// <summary>Whether clients need no secret. Without it that is so on a loopback address, which nobody else reaches.</summary>
    public bool? TakesAnyone { get; set; }

    /// <summary>
    /// Milliseconds after which a client must re-authenticate, as Kafka's <c>connections.max.reauth.ms</c>. With 0 only a token's expiry
    /// ends a session.
    /// </summary>
    public int MaxReauthMs { get; set; }

    /// <summary>Connections that the listener accepts, as Kafka's <c>max.connections</c>. File descriptors may allow fewer.</summary>
    public int MaxConnections { get; set; } = ConnectionLimit.DefaultMax;

    /// <summary>
    /// Milliseconds after which a silent connection is closed, as Kafka's <c>connections.max.idle.ms</c>. Up to Kafka's default,
    /// librdkafka gets a keepalive instead. It also bounds a request's wait: see <see cref="MaxWait"/>.
    /// </summary>
    public int MaxIdleMs { get; set; } = DefaultMaxIdleMs;

    /// <summary>
    /// Milliseconds that a batch may wait for a leader that accepts writes. Below the 30 s after which kafkajs and Python's client give up.
    /// A batch that a leader has taken waits for its request's timeout instead.
    /// </summary>
    public int HoldMs { get; set; } = 20_000;

    /// <summary>
    /// Batches in flight at which producers wait. It must cover the batches of one write latency; more only queue for the CPU.
    /// </summary>
    public int MaxBatchesInFlight { get; set; } = 2_000;

    /// <summary>The same for their bytes: almost a second of a journal's work. More would queue at the leaders.</summary>
    public long MaxBatchBytesInFlight { get; set; } = 24 * 1024 * 1024;

    /// <summary>Milliseconds that a mirrored cluster may fail to serve before its gateway drops Kafka clients, which then move.</summary>
    public int IsolationTimeoutMs { get; set; } = 20_000;

    /// <summary>Whether a topic that a client asks for is created, as Kafka does it.</summary>
    public bool CreatesTopics { get; set; } = true;

    /// <summary>What a producer is told when a promotion has lost its transaction.</summary>
    public LostTransactionError LostTransactionError { get; set; }

    /// <summary>Whether a client has to log in.</summary>
    public bool NeedsLogin => !(TakesAnyone ?? IPAddress.TryParse(ListenAddress, out var address) && IPAddress.IsLoopback(address));

    /// <summary>The host that is advertised.</summary>
    public string Host => AdvertisedHost.Length > 0 ? AdvertisedHost : ListenAddress;

    /// <summary>
    /// How long a request may wait, so that its response leaves before the connection has been silent for <see cref="MaxIdleMs"/>: nine
    /// tenths of that. A request that a mute has already delayed for most of it still gets a twentieth.
    /// </summary>
    /// <param name="silence">How long the connection has been silent when the request starts.</param>
    public TimeSpan MaxWait(TimeSpan silence = default) =>
        TimeSpan.FromMilliseconds(Math.Max((0.9 * MaxIdleMs) - silence.TotalMilliseconds, 0.05 * MaxIdleMs));

    /// <summary>Whether a client is one of <see cref="SingleBrokerClients"/>. Its id is the same on all its connections.</summary>
    public bool ShowsOneBrokerTo(string? clientId) =>
        SingleBrokerClients.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Any(part => clientId?.Contains(part, StringComparison.OrdinalIgnoreCase) == true);
}
