using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Baton.Edge.Connections;

namespace Baton.Node.Tests.Runtime;

/// <summary>A network on which every server sends the same bytes after the first that it receives.</summary>
internal sealed class ScriptedTransport : ITransport
{
    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What a server sends. Unless it is a whole response, the server then falls silent.</summary>
    public string Response { get; set; } = "";

    public bool Refuses { get; set; }

    public bool DropsConnects { get; set; }

    /// <summary>Each write of a client, and the host that it went to.</summary>
    public ConcurrentQueue<(string Host, string Text)> Sent { get; } = new();

    /// <summary>Completes when a client waits, for a connection or for the response to what it has sent.</summary>
    public Task Waiting => _waiting.Task;

    public static string Http(int status, string body, params string[] headers) =>
        $"HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {body.Length}\r\n"
        + string.Concat(headers.Select(header => $"{header}\r\n"))
        + $"\r\n{body}";

    public async ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken)
    {
        if (Refuses)
        {
            throw new SocketException((int)SocketError.ConnectionRefused);
        }

        if (DropsConnects)
        {
            _waiting.TrySetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, cancellationToken);
        }

        return new Connection(this, endpoint.Host);
    }

    private sealed class Connection(ScriptedTransport network, string host) : MemoryStream
    {
        private readonly Pipe _received = new();
        private bool _hasResponded;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _received.Reader.AsStream(leaveOpen: true).ReadAsync(buffer, cancellationToken);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            network.Sent.Enqueue((host, Encoding.UTF8.GetString(buffer.Span)));
            if (!_hasResponded)
            {
                _hasResponded = true;
                await _received.Writer.WriteAsync(Encoding.UTF8.GetBytes(network.Response), cancellationToken);
                network._waiting.TrySetResult();
            }
        }

        protected override void Dispose(bool disposing)
        {
            _received.Writer.Complete();
            base.Dispose(disposing);
        }
    }
}
