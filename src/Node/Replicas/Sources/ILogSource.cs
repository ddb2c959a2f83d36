using Baton.Core.Api;
using Baton.Node.Replicas.Feed;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Sources;

/// <summary>
/// Where a replica gets its channel's durable records. Any method may throw a <see cref="FeedException"/>, or what the reads of
/// <see cref="WalStore"/> throw.
/// </summary>
internal interface ILogSource
{
    /// <summary>The channel, its leader and the term.</summary>
    public Assignment Assignment { get; }

    /// <summary>The term and checksum of a record; null if the log does not have it yet.</summary>
    public Task<LogPosition?> PositionAsync(long lsn, CancellationToken ct);

    /// <summary>The first retained LSN and the last durable one.</summary>
    public Task<(long FirstLsn, long LastLsn)> BoundsAsync(CancellationToken ct);

    /// <summary>The last LSN of the newest snapshot that verifies; null without one.</summary>
    public Task<long?> SnapshotAsync(CancellationToken ct);

    /// <summary>The batches that hold a range of LSNs, as far as the log goes. Each has the term at which it was written.</summary>
    public IAsyncEnumerable<WalRawBatch> ReadAsync(long fromLsn, long throughLsn, CancellationToken ct);

    /// <summary>Subscribes to the leader's feed at the assignment's term.</summary>
    public Task<IFeed> SubscribeAsync(CancellationToken ct);
}
