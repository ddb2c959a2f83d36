using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>The broker has rejected the user's password.</summary>
internal sealed class LoginException(string message) : IOException(message);

/// <summary>A connection with pipelined requests. Every failure closes it, and is an <see cref="IOException"/>.</summary>
internal sealed class KafkaConnection : IDisposable
{
    private static readonly TimeSpan SetupTimeout = TimeSpan.FromSeconds(5);

    private readonly Stream _stream;
    private readonly VirtualProcess _process;
    private readonly Channel<byte[]> _responses = Channel.CreateUnbounded<byte[]>();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _lastCorrelationId;

    private KafkaConnection(Stream stream, VirtualProcess process, string host) => (_stream, _process, Host) = (stream, process, host);

    public string Host { get; }

    /// <summary>The process at its other end.</summary>
    public VirtualProcess Gateway => ((VirtualSocket)_stream).PeerProcess;

    /// <summary>When it got a response to no request. Only librdkafka ignores those.</summary>
    public List<TimeSpan> KeepAlives { get; } = [];

    /// <summary>For the requests from now on.</summary>
    public string? ClientId { get; set; } = "";

    /// <summary>Either end has closed it.</summary>
    public Task Closed => _closed.Task;

    public bool IsClosed => Closed.IsCompleted;

    /// <summary>Connects, and sends nothing.</summary>
    public static async Task<KafkaConnection> ConnectAsync(Network network, VirtualProcess process, string host)
    {
        using var timeout = new CancellationTokenSource(SetupTimeout, process);
        try
        {
            var port = host.Equals(TrafficManager.Name, StringComparison.OrdinalIgnoreCase) ? Server.PairPort : Server.KafkaPort;
            var stream = await network.TransportOf(process).ConnectAsync(new DnsEndPoint(host, port), timeout.Token);
            var connection = new KafkaConnection(stream, process, host);
            network.Clock.Watch(connection.ReadResponsesAsync(network.Clock));
            return connection;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            throw new IOException($"Cannot connect to {host}: {e.Message}", e);
        }
    }

    /// <summary>Connects, names the client's software, and logs in with PLAIN.</summary>
    public static async Task<KafkaConnection> OpenAsync(Network network, VirtualProcess process, string host, ClientOptions options)
    {
        var connection = await ConnectAsync(network, process, host);
        connection.ClientId = options.ClientId;
        await connection.CallAsync<ApiVersionsResponse>(new ApiVersionsRequest(options.Software, options.Version), SetupTimeout);
        await connection.CallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest("PLAIN"), SetupTimeout);
        var token = Encoding.UTF8.GetBytes($"\0{options.User}\0{options.Password}");
        var login = await connection.CallAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest(token), options.RequestTimeout);
        if (login.Error != KafkaError.None)
        {
            connection.Dispose();
            throw new LoginException($"{host} rejected {options.User}: {login.ErrorMessage}");
        }

        return connection;
    }

    /// <summary>Sends the request before it returns, by default in the API's highest version.</summary>
    public async Task<TResponse> CallAsync<TResponse>(object request, TimeSpan timeout, short? version = null)
    {
        var api = ApiOf(request, version);
        try
        {
            var correlationId = Send(request, version);
            var bytes = await ReadAsync().WaitAsync(timeout, _process) ?? throw new IOException("The connection was closed.");
            Assert.Equal(correlationId, BinaryPrimitives.ReadInt32BigEndian(bytes));
            var header = sizeof(int) + (api.Key == KafkaApi.ApiVersionsKey ? 0 : Tags(api).Length);
            return (TResponse)MessageCodec.ReadAnswer(api, bytes.AsMemory(header));
        }
        catch (Exception e) when (e is TimeoutException or IOException)
        {
            Dispose();
            throw new IOException($"{api.Name} at {Host}: {e.Message}", e);
        }
    }

    /// <summary>Sends a request without reading its response, and returns its correlation id.</summary>
    public int Send(object request, short? version = null)
    {
        var api = ApiOf(request, version);
        SendRaw(api.Key, api.BodyVersion, ++_lastCorrelationId, [.. Tags(api), .. MessageCodec.WriteBody(api, request).Span]);
        return _lastCorrelationId;
    }

    /// <summary>Sends a header without tagged fields, and <paramref name="body"/> as it is.</summary>
    public void SendRaw(short api, short version, int correlationId, params byte[] body)
    {
        byte[] frame = [.. new byte[14], .. Encoding.ASCII.GetBytes(ClientId ?? ""), .. body];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(4), api);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), version);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(8), correlationId);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(12), (short)(ClientId?.Length ?? -1));
        Write(frame);
    }

    /// <summary>Sends bytes as they are. They are dropped if the connection has ended.</summary>
    public void Write(params ReadOnlySpan<byte> bytes) => _stream.Write(bytes);

    /// <summary>The next response that no earlier call waits for, without its length. Null if the connection ends instead.</summary>
    public async Task<byte[]?> ReadAsync()
    {
        try
        {
            return await _responses.Reader.ReadAsync();
        }
        catch (ChannelClosedException)
        {
            return null;
        }
    }

    /// <summary>From now on the broker cannot send, as to a client that does not read.</summary>
    public void StopReading() => ((VirtualSocket)_stream).IsFull = true;

    public void Dispose()
    {
        _stream.Dispose();
        _responses.Writer.TryComplete();
        _closed.TrySetResult();
    }

    private static KafkaApi ApiOf(object request, short? version)
    {
        var api = KafkaApi.All.First(a => a.Request == request.GetType());
        return api with { BodyVersion = version ?? api.Highest };
    }

    private static byte[] Tags(KafkaApi api) => api.BodyVersion >= api.Flexible ? [0] : [];

    private async Task ReadResponsesAsync(VirtualClock clock)
    {
        try
        {
            for (var length = new byte[sizeof(int)]; ;)
            {
                await _stream.ReadExactlyAsync(length);
                var response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await _stream.ReadExactlyAsync(response);
                if (response is [0xff, 0xff, 0xff, 0xff])
                {
                    KeepAlives.Add(clock.Elapsed);
                }
                else
                {
                    _responses.Writer.TryWrite(response);
                }
            }
        }
        catch (IOException)
        {
            Dispose();
        }
    }
}
