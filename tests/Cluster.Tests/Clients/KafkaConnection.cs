using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Clients;

/// <summary>The broker has rejected the user's password.</summary>
internal sealed class LoginException(string message) : IOException(message);

/// <summary>A logged-in connection with pipelined requests. Every failure closes it, and is an <see cref="IOException"/>.</summary>
internal sealed class KafkaConnection : IDisposable
{
    private static readonly TimeSpan SetupTimeout = TimeSpan.FromSeconds(5);

    private readonly Stream _stream;
    private readonly VirtualProcess _process;
    private readonly Queue<TaskCompletionSource<byte[]>> _inFlight = new();

    private KafkaConnection(Stream stream, VirtualProcess process, string host) => (_stream, _process, Host) = (stream, process, host);

    public string Host { get; }

    public bool IsClosed { get; private set; }

    public static async Task<KafkaConnection> OpenAsync(Network network, VirtualProcess process, string host, ClientOptions options)
    {
        var connection = new KafkaConnection(await ConnectAsync(network, process, host), process, host);
        network.Clock.Watch(connection.ReadResponsesAsync());
        await connection.CallAsync<ApiVersionsResponse>(new ApiVersionsRequest(options.Software, "2.6.1"), SetupTimeout);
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
        var api = KafkaApi.All.First(a => a.Request == request.GetType());
        api = api with { BodyVersion = version ?? api.Highest };
        var tags = api.BodyVersion >= api.Flexible ? 1 : 0;
        var response = new TaskCompletionSource<byte[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await _stream.WriteAsync(Frame(api, tags, MessageCodec.WriteBody(api, request).Span));
            _inFlight.Enqueue(response);
            var bytes = await response.Task.WaitAsync(timeout, _process);
            var header = sizeof(int) + (api.Key == KafkaApi.ApiVersionsKey ? 0 : tags);
            return (TResponse)MessageCodec.ReadAnswer(api, bytes.AsMemory(header));
        }
        catch (Exception e) when (e is TimeoutException or IOException)
        {
            Dispose();
            throw new IOException($"{api.Name} at {Host}: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        IsClosed = true;
        _stream.Dispose();
        while (_inFlight.TryDequeue(out var response))
        {
            response.SetException(new IOException("The connection was closed."));
        }
    }

    private static async Task<Stream> ConnectAsync(Network network, VirtualProcess process, string host)
    {
        using var timeout = new CancellationTokenSource(SetupTimeout, process);
        try
        {
            return await network.TransportOf(process).ConnectAsync(new DnsEndPoint(host, Server.KafkaPort), timeout.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            throw new IOException($"Cannot connect to {host}: {e.Message}", e);
        }
    }

    // Responses come in order, so the correlation id stays 0. The client id is empty.
    private static byte[] Frame(KafkaApi api, int tags, ReadOnlySpan<byte> body)
    {
        byte[] frame = [.. new byte[14 + tags], .. body];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(4), api.Key);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), api.BodyVersion);
        return frame;
    }

    private async Task ReadResponsesAsync()
    {
        try
        {
            for (var length = new byte[sizeof(int)]; ;)
            {
                await _stream.ReadExactlyAsync(length);
                var response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await _stream.ReadExactlyAsync(response);
                if (_inFlight.TryDequeue(out var oldest))
                {
                    oldest.SetResult(response);
                }
            }
        }
        catch (IOException)
        {
            Dispose();
        }
    }
}
