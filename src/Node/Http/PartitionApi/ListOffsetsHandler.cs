using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Node.Http.PartitionApi;

/// <summary>One lookup of offsets in several channels. A channel whose lookup is slow is unavailable until that has finished.</summary>
/// <param name="request">What is wanted.</param>
/// <param name="ledOf">The channel, where it is led here at that term or a later one.</param>
/// <param name="topics">Checks each channel's topic.</param>
/// <param name="slowReads">Keeps slow lookups for the retry.</param>
/// <param name="time">The clock of the timeout.</param>
internal sealed class ListOffsetsHandler(
    OffsetsRequest request, Func<string, long, Partition?> ledOf, TopicGuard topics, SlowReads slowReads, TimeProvider time)
{
    private const long HighestTime = -3;
    private const int AtOnce = 16;

    /// <param name="barrier">Null if the caller wants this node's offsets, whoever else may have later ones.</param>
    /// <param name="ct">The caller has gone.</param>
    public async Task<OffsetsAnswer> RunAsync(OffsetBarrier? barrier, CancellationToken ct)
    {
        var errors = barrier is null ? null : await barrier.CheckAsync(request.Channels!, ct);
        using var giveUp = new Deadline(slowReads.TimeoutFor(request.Channels![0].Term), time, ct);
        var found = new FoundOffset[request.Channels.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = ct };
        await Parallel.ForAsync(
            0, found.Length, options, async (i, _) => found[i] = await FindAsync(request.Channels[i], errors?[i], giveUp.Token));
        return new OffsetsAnswer(found);
    }

    private async Task<FoundOffset> FindAsync(ChannelTime wanted, ApiErrorCode? barrierError, CancellationToken giveUp)
    {
        var (channel, timestamp, term) = wanted;
        var led = ledOf(channel, term);
        if (topics.Check(channel, led, wanted.TopicId) is { } mismatch)
        {
            return new FoundOffset(channel, mismatch.Code);
        }

        if (led is null || barrierError is not null)
        {
            return new FoundOffset(channel, barrierError ?? ApiErrorCode.NotLeader);
        }

        try
        {
            if (timestamp == ChannelTime.Earliest)
            {
                return new FoundOffset(channel, null, led.Log.StartLsn)
                {
                    SizeBytes = led.Cleanup.SizeBytes,
                    UpgradedAt = led.Cleanup.UpgradedAt,
                    Gaps = led.Gaps.Ranges(),
                    Position = led.DurablePosition(),
                };
            }

            if (request.ByAppendTime)
            {
                return await FindAppendsAsync(led, timestamp, giveUp);
            }

            if (giveUp.IsCancellationRequested && !(timestamp == ChannelTime.Latest && led.Kafka.KnowsEnds))
            {
                return Unfinished(channel, led);
            }

            var (lookup, _) = await slowReads.RunAsync<TimeLookup>(
                (led, timestamp, request.Isolation), bytes: 0, (earlier, ct) => LookUpAsync(led.Kafka, timestamp, earlier, ct), giveUp);
            return lookup?.Found is var (lsn, at)
                ? new FoundOffset(channel, null, lsn, at)
                : lookup is null ? Unfinished(channel, led) : new FoundOffset(channel, null);
        }
        catch (ApiException e)
        {
            return new FoundOffset(channel, e.Error.Code);
        }
    }

    private static async Task<FoundOffset> FindAppendsAsync(Partition led, long sinceMs, CancellationToken giveUp)
    {
        var found = FoundOffset.Slow(led.Name);
        try
        {
            var lsn = await led.PartialHistory.FirstLsnSinceAsync(sinceMs, giveUp);
            found = new FoundOffset(led.Name, null, lsn) { SizeBytes = led.Log.Index.Read(index => index.From(lsn).Sum(r => r.Bytes)) };
            return found with { PreviousMessageLsn = (await led.Kafka.FindStartAsync(lsn, giveUp)).LastDeletedCommittedLsn };
        }
        catch (OperationCanceledException) when (giveUp.IsCancellationRequested)
        {
            return found;
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException or WalTrimmedException)
        {
            led.Log.ReportReadFailure(e, led.Log.StartLsn);
            return new FoundOffset(led.Name, ApiErrorCode.Unavailable);
        }
    }

    // A new leader that waits for its secondaries has no end to show, however fast it reads.
    private static FoundOffset Unfinished(string channel, Partition led) =>
        led.Visible.Limits() is null ? new FoundOffset(channel, ApiErrorCode.Unavailable) : FoundOffset.Slow(channel);

    private async Task<TimeLookup> LookUpAsync(KafkaLog log, long timestamp, TimeLookup? earlier, CancellationToken ct)
    {
        if (timestamp != ChannelTime.Latest)
        {
            return timestamp == HighestTime
                ? await log.LatestAsync(request.Isolation, earlier, ct)
                : await log.FirstAtAsync(timestamp, request.Isolation, earlier, ct);
        }

        var ends = await log.EndsAsync(ct);
        var end = request.Isolation == Isolation.All ? ends.EndLsn : ends.StableLsn;
        return new TimeLookup((end, -1), end - 1);
    }
}
