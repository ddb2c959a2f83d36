using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Log.Channels;

namespace Baton.Node.Coordination.Groups;

/// <summary>The leader's half of <see cref="ResumePositions"/>. It reads a log only to find the last message before a gap, once.</summary>
internal sealed partial class LedPositions(ChannelTable channels, TopicGuard topics, TimeProvider time, ILogger<LedPositions> log)
{
    private const int ReadsInFlight = 32;

    /// <summary>Below <see cref="ResumePositions.LeaderTimeout"/>. A position that stays before a gap only shows too much lag.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMilliseconds(250);

    public async Task<ResumeResponse> ResumeAsync(IReadOnlyList<GroupPosition> positions, CancellationToken ct)
    {
        using var limit = new Deadline(ReadTimeout, time, ct);
        var lsns = new long[positions.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadsInFlight, CancellationToken = ct };
        var isEmpty = new bool[positions.Count];
        await Parallel.ForAsync(
            0, lsns.Length, options, async (i, _) => (lsns[i], isEmpty[i]) = await ResumeAsync(positions[i], limit.Token));
        return new ResumeResponse(lsns, [.. Enumerable.Range(0, isEmpty.Length).Where(i => isEmpty[i])]);
    }

    private async ValueTask<(long Lsn, bool IsEmpty)> ResumeAsync(GroupPosition position, CancellationToken limit)
    {
        if (channels.FindPartition(position.Channel) is not { } led || topics.Check(position.Channel, led, position.TopicId) is not null)
        {
            return (0, false);
        }

        var start = led.Kafka.Start;
        var lsn = start.Resume(position.Lsn);
        try
        {
            var resumed = start.HasMissed(lsn) ? lsn : await led.Gaps.PassAsync(lsn, limit);
            return (resumed, position.Lsn == 0 && (await led.Kafka.EndsAsync(limit)).EndLsn <= resumed);
        }
        catch (Exception e) when (e is ApiException || (e is OperationCanceledException && limit.IsCancellationRequested))
        {
            LogFailed(log, position.Channel, e.Message);
            return (lsn, false);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to read channel {Channel}, so a group's offset stays before a gap: {Reason}")]
    private static partial void LogFailed(ILogger log, string channel, string reason);
}
