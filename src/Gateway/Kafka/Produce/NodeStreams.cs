using Baton.Core.Api;
using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The produce stream to each node, which all clients share. A node that has restarted gets a new one.</summary>
internal sealed class NodeStreams(Attempts attempts, TimeProvider time, ILogger<NodeStreams> log) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string NodeId, Uri Endpoint, long? Incarnation), NodeStream> _streams = [];

    /// <summary>The stream to <paramref name="node"/>. It accepts batches while it connects.</summary>
    public NodeStream To(RouteEntry node)
    {
        var key = (node.NodeId, node.Endpoint, node.Incarnation);
        NodeStream? stream;
        lock (_lock)
        {
            if (_streams.TryGetValue(key, out stream))
            {
                return stream;
            }

            _streams[key] = stream = new NodeStream(node, attempts, time, log, Forget);
        }

        stream.Start();
        return stream;

        void Forget()
        {
            lock (_lock)
            {
                _streams.Remove(key);
            }
        }
    }

    public void Dispose()
    {
        NodeStream[] open;
        lock (_lock)
        {
            open = [.. _streams.Values];
        }

        Array.ForEach(open, stream => stream.Close(BatchOutcome.Of(RetryReason.Stopping, "the gateway is stopping")));
    }
}
