using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Log;

/// <summary>What all logs of a node share.</summary>
internal sealed record LogDependencies(WalStore Store, LeaderHints Hints, TimeProvider Time, ILogger Logger)
{
    /// <summary>The error for a request that came to the wrong node.</summary>
    public ApiException NotLeader(string channel) =>
        new(ApiErrorCode.NotLeader, $"this node does not lead channel {channel}") { Leader = Hints.Find(channel) };
}
