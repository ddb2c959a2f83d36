using System.Buffers.Binary;
using System.Net;
using System.Text;
using Baton.Kafka.Messages;

namespace Baton.TestLibrary;

/// <summary>A connection whose bytes the test writes.</summary>
internal sealed class RawClient : IDisposable
{
    private const byte NoTags = 0;
    private const short NoClientId = -1;

    private readonly Stream _connection;

    private RawClient(Stream connection) => _connection = connection;

    public static async Task<RawClient> ConnectAsync(int port) =>
        new(await TestMachine.Transport.ConnectAsync(new DnsEndPoint("127.0.0.1", port), CancellationToken.None));

    /// <summary>A request whose version has no tagged fields in its header.</summary>
    public async Task SendAsync(short api, short version, int correlationId, params byte[] body)
    {
        var header = new byte[14];
        BinaryPrimitives.WriteInt32BigEndian(header, header.Length - sizeof(int) + body.Length);
        BinaryPrimitives.WriteInt16BigEndian(header.AsSpan(4), api);
        BinaryPrimitives.WriteInt16BigEndian(header.AsSpan(6), version);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(8), correlationId);
        BinaryPrimitives.WriteInt16BigEndian(header.AsSpan(12), NoClientId);
        await _connection.WriteAsync((byte[])[.. header, .. body]);
    }

    /// <summary>Only the length that precedes a request.</summary>
    public async Task AnnounceAsync(int length)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        await _connection.WriteAsync(bytes);
    }

    /// <summary>A request in its highest version.</summary>
    public Task SendAsync<TRequest>(TRequest request)
    {
        var api = ApiOf<TRequest>();
        return SendAsync(api.Key, api.BodyVersion, 1, [NoTags, .. MessageCodec.WriteBody(api, request!).Span]);
    }

    /// <summary>The answer to such a request.</summary>
    public async Task<TResponse> ReadAsync<TRequest, TResponse>() =>
        MessageCodec.ReadBody<TResponse>(ApiOf<TRequest>(), (await ReadAsync()).AsMemory(sizeof(int) + sizeof(byte)));

    public async Task<TResponse> AskAsync<TRequest, TResponse>(TRequest request)
    {
        await SendAsync(request);
        return await ReadAsync<TRequest, TResponse>();
    }

    /// <summary>Any request in the given version, by default its highest; null where the connection ends instead of a response.</summary>
    public async Task<object?> CallAsync(object request, short? version = null)
    {
        var api = KafkaApi.All.Single(a => a.Request == request.GetType());
        api = api with { BodyVersion = version ?? api.Highest };
        byte[] tags = api.BodyVersion >= api.Flexible ? [NoTags] : [];
        await SendAsync(api.Key, api.BodyVersion, 1, [.. tags, .. MessageCodec.WriteBody(api, request).Span]);
        return await ReadAsync() is { } response
            ? MessageCodec.ReadAnswer(api, response.AsMemory(sizeof(int) + (api.Key == KafkaApi.ApiVersionsKey ? 0 : tags.Length)))
            : null;
    }

    /// <summary>Starts a login with this token.</summary>
    public async Task<SaslAuthenticateResponse?> AuthenticateAsync(string mechanism, string token)
    {
        await CallAsync(new SaslHandshakeRequest(mechanism));
        return (SaslAuthenticateResponse?)await CallAsync(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(token)));
    }

    /// <summary>The next answer, without its length; null where the connection has ended.</summary>
    public async Task<byte[]?> ReadAsync()
    {
        var length = new byte[sizeof(int)];
        try
        {
            if (await _connection.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false) < length.Length)
            {
                return null;
            }

            var answer = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await _connection.ReadExactlyAsync(answer);
            return answer;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => _connection.Dispose();

    private static KafkaApi ApiOf<TRequest>() => KafkaApi.Of<TRequest>() with
    {
        BodyVersion = typeof(TRequest) == typeof(FetchRequest)
            ? (short)(FetchTopic.FirstVersionById - 1)
            : KafkaApi.Of<TRequest>().Highest,
    };
}
