using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log;
using Baton.Node.Log.Readers;
using Baton.Storage.Replicas;

namespace Baton.Node.Recovery;

/// <content>Reads of the replica's own copy: what it holds is durable, so a reader sees nothing that could go away. It may be behind its leader.</content>
internal sealed partial class Follower
{
    private readonly LongPoll _readers = new(loops.Time);

    /// <summary>Replaced whenever the log is compared with the channel's, since it may have been truncated.</summary>
    private volatile RecentOutcomes _outcomes = new();
    private volatile IReadOnlyList<LsnRange> _hidden = [];

    /// <summary>Reads that wait for the copy to grow.</summary>
    public int WaitingReaders => _readers.Waiting;

    /// <summary>Messages from an LSN on; waits for the first one up to <paramref name="wait"/>.</summary>
    /// <exception cref="ApiException">RangeNotSatisfiable below what is held; Unavailable where the copy is not known to be the channel's, or cannot be read now.</exception>
    public Task<ReadResponse> ReadAsync(
        long from, int max, TimeSpan wait, Isolation isolation, bool showTokens, Func<long> visibleLsn, ReplicaVoids voids,
        CancellationToken ct) =>
        _readers.ReadAsync(
            _progress,
            from,
            wait,
            next => _compared && _log is { } log
                ? LookAsync(log, new LogRead(next, log.LastLsn, max, isolation, showTokens), visibleLsn(), voids, ct)
                : throw CopyUnavailable(),
            ct);

    private async Task<Look> LookAsync(ReplicaLog log, LogRead read, long visibleLsn, ReplicaVoids voids, CancellationToken ct)
    {
        var hidden = await voids.OfAsync(this, ct);
        if (!hidden.SequenceEqual(_hidden))
        {
            // An outcome that an earlier read has found may come from a marker that is void now.
            (_outcomes, _hidden) = (new(), hidden);
        }

        if (log.FirstLsn is var firstLsn && read.From < firstLsn)
        {
            throw new ApiException(ApiErrorCode.RangeNotSatisfiable, $"this node's replica of channel {Channel} begins at LSN {firstLsn}")
            {
                FirstAvailable = firstLsn,
            };
        }

        try
        {
            var through = Math.Min(read.Through, visibleLsn);
            var (messages, next) = await LogReader.ReadAsync(
                (first, last, token) => VoidFilter.ReadAsync(log.ReadAsync, hidden, first, last, token),
                read with { Through = through, Outcomes = _outcomes },
                ct);
            return new Look(messages, next, through) { IsLimited = through < read.Through };
        }
        catch (IOException e)
        {
            LogReadFailed(loops.Log, e, Channel, read.From);
            throw CopyUnavailable();
        }
    }

    private ApiException CopyUnavailable() =>
        new(ApiErrorCode.Unavailable, $"this node's replica of channel {Channel} cannot be read at the moment") { RetryAfterSeconds = 1 };

    [LoggerMessage(Level = LogLevel.Warning, Message = "The replica of channel {Channel} could not be read from LSN {FromLsn}")]
    private static partial void LogReadFailed(ILogger log, Exception exception, string channel, long fromLsn);
}
