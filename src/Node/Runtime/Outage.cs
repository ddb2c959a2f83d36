using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace Baton.Node.Runtime;

/// <summary>
/// An outage on order: for some seconds this process is to others as if it were gone. Its connections are cut, new ones are closed as they
/// come, and it sends no heartbeat. It ends by itself. Nothing else changes, so that the log decides who leads, as after any failure: what
/// this node still writes counts only until another has fenced it.
/// </summary>
internal sealed class Outage(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, ConnectionContext> _connections = new(StringComparer.Ordinal);
    private long _endsAt;

    /// <summary>Whether it lasts.</summary>
    public bool IsOn => Volatile.Read(ref _endsAt) is not 0 and var end && time.GetTimestamp() < end;

    /// <summary>Begins it.</summary>
    public void Begin(TimeSpan length)
    {
        Volatile.Write(ref _endsAt, time.GetTimestamp() + (long)(length.TotalSeconds * time.TimestampFrequency));
        foreach (var connection in _connections.Values)
        {
            connection.Abort();
        }
    }

    /// <summary>Serves a connection, unless this process is gone.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        _connections[connection.ConnectionId] = connection;
        try
        {
            if (IsOn)
            {
                connection.Abort();
                return;
            }

            await next(connection);
        }
        finally
        {
            _connections.TryRemove(connection.ConnectionId, out _);
        }
    }
}
