using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Text;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Time;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>
/// One connection to a Kafka listener, with one request in flight. It sends only requests that read. A client library would not do: it
/// gives no raw batches to the import, and in a drill it would follow a redirect to the primary.
/// </summary>
internal sealed class KafkaConnection : IAsyncDisposable
{
    /// <summary>Above Kafka's default limit for a request, and so for a batch. A TLS alert or HTTP, read as a length, is larger.</summary>
    private const int MaxResponseBytes = 128 * 1024 * 1024;

    private const short FirstMetadataWithoutCreation = 4;

    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(30);

    /// <summary>All that may be sent. No version is higher than the client needs: other implementations have more bugs there.</summary>
    private static readonly Dictionary<Type, (short Lowest, short Highest)> Readers = new()
    {
        [typeof(ApiVersionsRequest)] = (0, 0),
        [typeof(SaslHandshakeRequest)] = (1, 1),
        [typeof(SaslAuthenticateRequest)] = (0, 1),
        [typeof(MetadataRequest)] = (1, 12),
        [typeof(ListOffsetsRequest)] = (2, 3),
        [typeof(FetchRequest)] = (4, FetchTopic.FirstVersionById),
        [typeof(DescribeConfigsRequest)] = (1, 2),
        [typeof(FindCoordinatorRequest)] = (0, 2),
        [typeof(ListGroupsRequest)] = (0, 5),
        [typeof(DescribeGroupsRequest)] = (0, 4),
        [typeof(ConsumerGroupDescribeRequest)] = (0, 0),
        [typeof(OffsetFetchRequest)] = (2, 7),
        [typeof(DescribeAclsRequest)] = (1, 3),
        [typeof(DescribeUserScramCredentialsRequest)] = (0, 0),
        [typeof(DescribeClientQuotasRequest)] = (0, 0),
        [typeof(DescribeDelegationTokenRequest)] = (0, 1),
        [typeof(ListConfigResourcesRequest)] = (0, 1),
    };

    private readonly byte[] _clientId;
    private Stream _stream;
    private IReadOnlyList<ApiVersionRange> _served = [new(KafkaApi.ApiVersionsKey, 0, 0)];
    private int _correlationId;

    private KafkaConnection(KafkaAddress address, Stream stream, string clientId) =>
        (Address, _stream, _clientId) = (address, stream, Encoding.UTF8.GetBytes(clientId));

    public KafkaAddress Address { get; }

    /// <summary>Connects. <see cref="StartTlsAsync"/> may follow, and <see cref="NegotiateAsync"/> must.</summary>
    public static async Task<KafkaConnection> OpenAsync(KafkaAddress address, string clientId, CancellationToken ct) =>
        new(address, await Machine.Transport.ConnectAsync(new DnsEndPoint(address.Host, address.Port), ct), clientId);

    public Task StartTlsAsync(SslClientAuthenticationOptions options, CancellationToken ct)
    {
        var secure = new SslStream(_stream);
        _stream = secure;
        options.TargetHost = Address.Host;
        return secure.AuthenticateAsClientAsync(options, ct);
    }

    /// <summary>Asks which versions the broker serves.</summary>
    public async Task NegotiateAsync(CancellationToken ct)
    {
        var response = await CallAsync<ApiVersionsResponse>(new ApiVersionsRequest("", ""), ct);
        _served = response.Error == KafkaError.None ? response.ApiKeys : throw new IOException($"ApiVersions failed with {response.Error}");
    }

    /// <summary>Sends a request in the highest version that both sides know, and reads its response.</summary>
    /// <exception cref="IOException">The connection ended, is silent, or does not carry Kafka's protocol.</exception>
    /// <exception cref="KafkaFormatException">The response is malformed.</exception>
    /// <exception cref="SourceException">The broker does not serve the request.</exception>
    public async Task<TResponse> CallAsync<TResponse>(object request, CancellationToken ct)
    {
        var api = Negotiated(request);
        if (request is MetadataRequest { Topics.Count: > 0 } named && api.BodyVersion < FirstMetadataWithoutCreation)
        {
            // Naming a topic could create it, but asking for all cannot.
            request = named with { Topics = null };
        }

        byte[] tags = api.BodyVersion >= api.Flexible ? [0] : [];
        byte[] frame = [.. new byte[14], .. _clientId, .. tags, .. MessageCodec.WriteBody(api, request).Span];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(4), api.Key);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), api.BodyVersion);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(8), ++_correlationId);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(12), (short)_clientId.Length);

        var timeout = MaxSilence + TimeSpan.FromMilliseconds((request as FetchRequest)?.MaxWaitMs ?? 0);
        using var silence = new Deadline(timeout, Machine.Time, ct);
        try
        {
            await _stream.WriteAsync(frame, silence.Token);
            return MessageCodec.ReadResponse<TResponse>(api, await ReceiveAsync(api, silence));
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new IOException($"no response to {api.Name} within {MaxSilence.TotalSeconds} s", e);
        }
    }

    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private KafkaApi Negotiated(object request)
    {
        if (!Readers.TryGetValue(request.GetType(), out var known) || request is MetadataRequest { AllowAutoTopicCreation: true })
        {
            throw new InvalidOperationException($"This {request.GetType().Name} could change the cluster.");
        }

        if (request is FetchRequest fetch && fetch.Topics.Any(topic => topic.TopicId == Guid.Empty))
        {
            known.Highest = FetchTopic.FirstVersionById - 1;
        }

        var api = KafkaApi.All.Append(DescribeDelegationTokenRequest.Api).First(a => a.Request == request.GetType());
        var served = _served.FirstOrDefault(range => range.ApiKey == api.Key);
        if (served is null || served.MaxVersion < known.Lowest || served.MinVersion > known.Highest)
        {
            var versions = served is null ? "" : $" in versions {known.Lowest} to {known.Highest}";
            throw new SourceException(
                $"{SourceException.Name(Address)} does not serve {api.Name}{versions}.",
                "It must be a broker's listener, not a controller's, and speak the protocol of Kafka 2.0 or later.")
            {
                Error = KafkaError.UnsupportedVersion,
            };
        }

        return api with { BodyVersion = Math.Min(known.Highest, served.MaxVersion) };
    }

    /// <summary>What follows the length and the correlation id.</summary>
    private async Task<byte[]> ReceiveAsync(KafkaApi api, Deadline silence)
    {
        var prefix = new byte[2 * sizeof(int)];
        await _stream.ReadExactlyAsync(prefix, silence.Token);
        var (length, correlationId) = (BinaryPrimitives.ReadInt32BigEndian(prefix), BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(4)));
        if (length < sizeof(int) || length > MaxResponseBytes || correlationId != _correlationId)
        {
            throw new IOException($"the response to {api.Name} is not Kafka's protocol");
        }

        // A large response may take long on a slow link, so only silence counts.
        var response = GC.AllocateUninitializedArray<byte>(length - sizeof(int));
        for (var filled = 0; filled < response.Length;)
        {
            silence.Restart(MaxSilence);
            filled += await _stream.ReadAtLeastAsync(response.AsMemory(filled), 1, throwOnEndOfStream: true, silence.Token);
        }

        return response;
    }
}
