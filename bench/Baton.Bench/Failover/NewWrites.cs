using System.Collections.Concurrent;
using Baton.Core.Http.Messages;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Chaos.Load;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Bench.Failover;

/// <summary>A message that a channel's new leader stored.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="At">When its writer had the answer (UTC).</param>
internal sealed record NewWrite(string Channel, DateTimeOffset At);

/// <summary>
/// Tells what a new leader stored from what it only acknowledged. A message that its predecessor had stored before it died has its answer
/// from the new leader, too, and costs no append. The log says at which LSN the new leader began.
/// </summary>
/// <param name="storageConnectionString">The storage of the cluster.</param>
internal sealed class NewWrites(string storageConnectionString)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private readonly ConcurrentDictionary<string, long> _readLsn = new(StringComparer.Ordinal);
    private readonly WalStore _logs = new(
        BatonStorage.Open(new StorageOptions { ConnectionString = storageConnectionString }),
        new WalOptions(),
        TimeProvider.System,
        NullLoggerFactory.Instance);

    /// <summary>The first new write to the channel that was the last to accept one since the channels had these terms.</summary>
    public async Task<NewWrite> SlowestAsync(ClientLoad load, IEnumerable<ChannelView> before, CancellationToken cancellationToken)
    {
        var firsts = await Task.WhenAll(before.Select(c => FirstAsync(load, c.Name, c.Term, cancellationToken)));
        return firsts.MaxBy(w => w.At)!;
    }

    private async Task<NewWrite> FirstAsync(ClientLoad load, string channel, long term, CancellationToken cancellationToken)
    {
        await load.Acknowledgements.FirstAboveAsync(channel, term).WaitAsync(Patience, cancellationToken);

        // What its predecessor had stored, a new leader acknowledges before it has stored anything.
        var began = long.MaxValue;
        await ClusterClient.UntilAsync(
            $"the new leader of {channel} has stored a record",
            async () =>
            {
                await foreach (var entry in _logs.ReadAsync(channel, _readLsn.GetOrAdd(channel, 1), long.MaxValue, cancellationToken))
                {
                    _readLsn[channel] = entry.FirstLsn;
                    if (entry.Term > term)
                    {
                        began = entry.FirstLsn;
                        break;
                    }
                }

                return began < long.MaxValue;
            },
            Patience,
            cancellationToken);
        NewWrite? first = null;
        await ClusterClient.UntilAsync(
            $"a new message is acknowledged on {channel}",
            () =>
            {
                var recorder = load.Recorder;
                var stored = recorder.Messages.Where(m => m.Channel == channel && m.Written == Written.Surely && m.Lsn >= began).ToList();
                var now = DateTimeOffset.UtcNow;
                first = stored.Count == 0 ? null : new NewWrite(channel, now - stored.Max(m => recorder.SinceAcknowledged(m.Text)!.Value));
                return Task.FromResult(first is not null);
            },
            Patience,
            cancellationToken);
        return first!;
    }
}
