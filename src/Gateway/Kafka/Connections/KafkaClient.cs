using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using Baton.Core.Runtime;
using Baton.Edge.Listeners;
using Baton.Gateway.Access.Login;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>What the gateway knows of a client while its connection lasts.</summary>
/// <param name="host">Its address.</param>
/// <param name="login">How far it has logged in.</param>
/// <param name="ids">The source of the connection's id.</param>
internal sealed class KafkaClient(string host, ClientLogin login, IdSource ids) : IDisposable
{
    private readonly Guid _id = ids.NewGuid();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _disconnected = new();
    private Quirks _quirks = ClientQuirks.Of(new());
    private volatile ConcurrentDictionary<string, long>? _fetchRefusals;
    private long _sequence;
    private long _transactionStep;

    public string Host => host;

    public ClientLogin Login => login;

    public FirstFetches FirstFetches { get; } = new();

    /// <summary>This connection has carried a request that only a primary takes. Others of the same client may have too.</summary>
    public bool HasWritten { get; set; }

    /// <summary>This connection has carried a Produce or a Fetch.</summary>
    public bool HasCarriedRecords { get; set; }

    /// <summary>This connection has carried a ListGroups, which clients send to every broker that they know.</summary>
    public bool HasListedGroups { get; set; }

    /// <summary>When a secondary that stands in for its primary last refused it an end offset, as a timestamp.</summary>
    public long? EndRefusedAt { get; set; }

    /// <summary>What it calls itself, as of its last request.</summary>
    public ClientSoftware Software
    {
        get;
        set => (field, _quirks) = (value, ClientQuirks.Of(value));
    } = new();

    /// <summary>Those of its library.</summary>
    public Quirks Quirks => _quirks;

    /// <summary>Whether another cluster was listed at its last Metadata request, or else when it began to use this broker.</summary>
    public bool? KnowsPeer { get; set; }

    /// <summary>It has sent a batch that a disconnect could lose or duplicate.</summary>
    public bool ProducesWithoutIdempotence { get; set; }

    /// <summary>When it connected, as a timestamp.</summary>
    public long ConnectedAt { get; init; }

    /// <summary>It came by the name that follows the pair's primary.</summary>
    public bool UsesPairName { get; init; }

    /// <summary>When that name first got it a response from a cluster that is not the primary, as a timestamp.</summary>
    public long? MisdirectedAt { get; set; }

    /// <summary>The connection's socket, if the transport has one.</summary>
    public Socket? Socket { get; init; }

    /// <summary>Its place among the listener's connections.</summary>
    public IConnectionSlot? Slot { get; init; }

    /// <summary>Is cancelled by <see cref="CheckConnectionAsync"/>.</summary>
    public CancellationToken Disconnected => _disconnected.Token;

    /// <summary>When it last got records, or else connected.</summary>
    public long ReadAt { get => Math.Max(field, ConnectedAt); set; }

    /// <summary>The end LSNs in its last fetch response. Its fetches run one at a time.</summary>
    public Dictionary<KnownPartition, long?> ToldEnds { get; } = [];

    public AwaitedEnds AwaitedEnds { get; } = new();

    public FetchRotation Rotation => field ??= new();

    public ReplicaReferrals Referrals => field ??= new();

    /// <summary>Whether it is shown the automatic broker ids.</summary>
    public bool SeesAllBrokers { get; set; }

    /// <summary>The producer of its last batch, once it sees all brokers.</summary>
    public IGrowingProducer? Producer { get; set; }

    /// <summary>How long its member's commit may wait without ending the session; null until a request has shown that.</summary>
    public TimeSpan? CommitTimeout { get; set; }

    /// <summary>The connection is to close once the requests in flight have their responses.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>Counts its AddOffsetsToTxn and EndTxn requests that were served.</summary>
    public long TransactionStep => Volatile.Read(ref _transactionStep);

    public bool Has(Quirks quirk) => _quirks.HasFlag(quirk);

    /// <summary>Notes that a secondary has sent its fetch of a partition to the primary. Its fetches run one at a time.</summary>
    public void OnFetchRefused(string channel, long at) => (_fetchRefusals ??= new(StringComparer.Ordinal))[channel] = at;

    /// <summary>When that last happened, as a timestamp.</summary>
    public long? FetchRefusedAt(string channel) => _fetchRefusals is { } all && all.TryGetValue(channel, out var at) ? at : null;

    /// <summary>Signals <see cref="Closing"/> on another thread.</summary>
    public void Close() => _ = _closing.CancelAsync();

    public long NextTransactionStep() => Interlocked.Increment(ref _transactionStep);

    /// <summary>Finds out whether it has closed the connection behind requests that are still unread. That costs a system call.</summary>
    public async Task CheckConnectionAsync()
    {
        if (TcpState.IsClosedByPeer(Socket))
        {
            await _disconnected.CancelAsync();
        }
    }

    public void Dispose()
    {
        Producer?.Leave();
        _closing.Dispose();
        _disconnected.Dispose();
    }

    /// <summary>
    /// A producer id and sequence for its next write of a group's offsets. With it the coordinator skips an attempt that it has written,
    /// and rejects one that arrives behind a later write, also after a failover.
    /// </summary>
    public string NextGroupStamp() => string.Create(CultureInfo.InvariantCulture, $"kafka-{_id:N};{Interlocked.Increment(ref _sequence)}");
}
