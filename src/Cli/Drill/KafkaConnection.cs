using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using Baton.Core.Mirror;
using Baton.Kafka.Messages;

namespace Baton.Cli.Drill;

/// <summary>
/// One connection to a Kafka listener, with one request in flight. A client library would follow a redirect to the primary, and so hide
/// that the secondary does not serve.
/// </summary>
internal sealed class KafkaConnection(Stream stream) : IAsyncDisposable
{
    private const int MaxResponseBytes = 64 * 1024 * 1024;

    private int _correlationId;

    private static ReadOnlySpan<byte> ClientId => "baton-drill"u8;

    /// <summary>Connects, with TLS unless <paramref name="tls"/> is null.</summary>
    public static async Task<KafkaConnection> OpenAsync(KafkaAddress address, SslClientAuthenticationOptions? tls, CancellationToken ct)
    {
        var plain = await Machine.Transport.ConnectAsync(new DnsEndPoint(address.Host, address.Port), ct);
        try
        {
            if (tls is null)
            {
                return new KafkaConnection(plain);
            }

            var secure = new SslStream(plain);
            tls.TargetHost = address.Host;
            await secure.AuthenticateAsClientAsync(tls, ct);
            return new KafkaConnection(secure);
        }
        catch
        {
            await plain.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends a request, and reads its response.</summary>
    /// <exception cref="IOException">The connection ended, or does not carry Kafka's protocol.</exception>
    public async Task<TResponse> CallAsync<TResponse>(object request, short version, CancellationToken ct)
    {
        var api = KafkaApi.All.Single(a => a.Request == request.GetType()) with { BodyVersion = version };
        byte[] tags = version >= api.Flexible ? [0] : [];
        byte[] frame = [.. new byte[14], .. ClientId, .. tags, .. MessageCodec.WriteBody(api, request).Span];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(4), api.Key);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), version);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(8), ++_correlationId);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(12), (short)ClientId.Length);
        await stream.WriteAsync(frame, ct);

        var prefix = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(prefix, ct);
        var (length, headerLength) = (BinaryPrimitives.ReadInt32BigEndian(prefix), sizeof(int) + tags.Length);
        if (length < headerLength || length > MaxResponseBytes)
        {
            throw new IOException($"the response to {api.Name} is not Kafka's protocol");
        }

        var response = new byte[length];
        await stream.ReadExactlyAsync(response, ct);
        return (TResponse)MessageCodec.ReadAnswer(api, response.AsMemory(headerLength));
    }

    public ValueTask DisposeAsync() => stream.DisposeAsync();
}
