namespace Baton.Node.Replicas.Feed;

/// <summary>What a feed is applied to: a replica's log, or a node's metadata.</summary>
internal interface IFeedSink
{
    /// <summary>The last LSN that it has.</summary>
    public long LastLsn { get; }

    /// <summary>Runs before each step. False stops the reader.</summary>
    public ValueTask<bool> PrepareAsync(CancellationToken ct);

    /// <summary>Applies the next batch, which is durable. It may begin with records that the sink has.</summary>
    public Task AppendAsync(ReadOnlyMemory<byte> batch, CancellationToken ct);

    /// <summary>Fetches durable records that were not pushed, or not kept.</summary>
    public Task FetchAsync(long throughLsn, CancellationToken ct);

    /// <summary>The sink has everything durable. Returns when <paramref name="moved"/> completes, or sooner.</summary>
    public Task WaitAsync(Task moved, CancellationToken ct);
}

/// <summary>Applies a feed's durable records to a sink, in order and without a gap.</summary>
internal static class FeedReader
{
    /// <summary>Runs until the sink stops it.</summary>
    /// <exception cref="FeedException">The feed has ended, and everything durable in it was applied.</exception>
    public static async Task RunAsync(FeedBuffer buffer, IFeedSink sink, CancellationToken ct)
    {
        for (var moved = buffer.Moved; await sink.PrepareAsync(ct); moved = buffer.Moved)
        {
            var lastLsn = sink.LastLsn;
            var step = buffer.Next(lastLsn);
            if (step.Batch is { } batch)
            {
                await sink.AppendAsync(batch, ct);
            }
            else if (step.FetchThroughLsn > 0)
            {
                await sink.FetchAsync(step.FetchThroughLsn, ct);
                if (sink.LastLsn == lastLsn)
                {
                    throw new FeedException($"the leader reports LSN {step.FetchThroughLsn} as durable, but the log ends at LSN {lastLsn}");
                }
            }
            else if (buffer.Ended(out var failure))
            {
                throw failure as FeedException
                    ?? new FeedException(failure is null ? "the leader ended the stream" : $"the stream broke: {failure.Message}", failure);
            }
            else
            {
                await sink.WaitAsync(moved, ct);
            }
        }
    }
}
