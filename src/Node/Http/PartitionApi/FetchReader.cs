using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// One read of several channels. They have the response's room in the order of the request, which gateways rotate. They are read side by
/// side, and none is read for which there is no room. A channel whose read is slow is unavailable until that has finished.
/// </summary>
/// <param name="request">What is wanted.</param>
/// <param name="roomBytes">The caller's memory. A first batch that exceeds it is kept for the caller's retry, like a slow read.</param>
/// <param name="topics">Checks each channel's topic.</param>
/// <param name="slowReads">Keeps slow reads for the next fetch.</param>
/// <param name="time">The clock.</param>
internal sealed class FetchReader(FetchRequest request, int roomBytes, TopicGuard topics, SlowReads slowReads, TimeProvider time)
{
    /// <summary>Bytes of one response, but for one batch that is larger.</summary>
    private const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>Channels that are read side by side. Each takes a batch of memory, however little is wanted of it.</summary>
    private const int AtOnce = 16;

    private readonly Part[] _parts = [.. request.Channels!.Select(c => new Part(c))];
    private readonly int _maxBytes = Math.Clamp(Math.Min(request.MaxBytes, roomBytes), 1, MaxBytes);

    public ChannelRead[] Reads() => Array.ConvertAll(_parts, p => new ChannelRead(p.Found, p.Batches, p.IsWatched));

    /// <summary>Reads each channel once, and returns the bytes of all batches.</summary>
    public async Task<int> ReadAsync(Partition?[] led, CancellationToken ct)
    {
        using var giveUp = new CancellationTokenSource(slowReads.TimeoutFor(_parts[0].Wanted.Term), time);
        using var registration = ct.UnsafeRegister(_ => giveUp.Cancel(), null);
        var inFlight = new Queue<(Part Part, int Room, Task<KafkaRead> Read)>();
        var bytes = 0;
        var promised = 0;
        foreach (var (part, channel) in _parts.Zip(led))
        {
            var wanted = Math.Clamp(part.Wanted.MaxBytes, 1, _maxBytes);
            while (inFlight.Count == AtOnce || (inFlight.Count > 0 && bytes + promised + wanted > _maxBytes))
            {
                await TakeOldestAsync();
            }

            // The rest of a response that is nearly full would most likely not hold a batch.
            var left = _maxBytes - bytes - promised;
            var room = wanted <= left ? wanted : left > _maxBytes / 4 ? left : 0;
            var read = ReadAsync(channel, part, room, giveUp.Token);
            if (read.IsCompleted && await read is { Batches.Count: 0 } nothing)
            {
                part.Set(nothing);
                continue;
            }

            inFlight.Enqueue((part, room, read));
            promised += room;
        }

        while (inFlight.Count > 0)
        {
            await TakeOldestAsync();
        }

        ct.ThrowIfCancellationRequested();
        return bytes;

        async Task TakeOldestAsync()
        {
            var (part, room, reading) = inFlight.Dequeue();
            var read = await reading;

            // The first that has something gives a whole batch, however large: else a client could never go on behind it.
            if (bytes > 0 && read.Found.Bytes > Math.Max(0, Math.Min(room, _maxBytes - bytes)))
            {
                read = new KafkaRead(read.Found with { Bytes = 0, HasMore = true }, part.Wanted.FromLsn, []);
            }

            part.Set(read);
            (bytes, promised) = (bytes + read.Found.Bytes, promised - room);
        }
    }

    private async Task<KafkaRead> ReadAsync(Partition? led, Part part, int room, CancellationToken giveUp)
    {
        var (from, isolation) = (part.Wanted.FromLsn, request.Isolation);
        if (topics.Check(part.Wanted.Channel, led, part.Wanted.TopicId) is { } mismatch)
        {
            return Failed(mismatch.Code);
        }

        if (led is null || (giveUp.IsCancellationRequested && !led.Kafka.KnowsEnds))
        {
            return Failed(led is null ? ApiErrorCode.NotLeader : ApiErrorCode.Unavailable);
        }

        // A consumer's offset may lie beyond what is copied or skipped so far, and "out of range" would reset it.
        if (topics.IsRestoring(part.Wanted.Channel) || led.Visible.Limits(from) is null)
        {
            return Failed(ApiErrorCode.Unavailable);
        }

        try
        {
            // A fetch that is late starts no more reads. The next one gets further, since it does not wait for the slow ones.
            if (giveUp.IsCancellationRequested)
            {
                room = 0;
            }

            var keyBytes = room == 0 ? -1 : Math.Max(0, Math.Min(part.Wanted.MaxBytes, request.MaxBytes));
            object key = (led, led.Log.Voids, from, isolation, keyBytes);
            var (read, _) = await slowReads.RunAsync<KafkaRead>(
                key,
                room,
                (earlier, ct) => earlier is not null
                    ? led.Kafka.RefreshAsync(earlier, from, isolation, ct)
                    : led.Kafka.FetchAsync(from, room, isolation, ct),
                giveUp);
            if (read?.Found.Bytes > roomBytes)
            {
                slowReads.Keep(key, read, read.Found.Bytes);
            }

            part.IsWatched = !led.Visible.HoldsBack;
            return read ?? Failed(ApiErrorCode.Unavailable);
        }
        catch (ApiException e)
        {
            return Failed(e.Error.Code);
        }

        KafkaRead Failed(ApiErrorCode error) => new(new FetchedChannel("", error), from, []);
    }

    /// <summary>A channel, and what the response has of it.</summary>
    private sealed class Part(ChannelToFetch wanted)
    {
        public ChannelToFetch Wanted => wanted;

        public FetchedChannel Found { get; private set; } = new(wanted.Channel, null);

        public IReadOnlyList<ReadOnlyMemory<byte>> Batches { get; private set; } = [];

        public bool IsWatched { get; set; }

        public void Set(KafkaRead read)
        {
            Batches = read.Batches;
            Found = read.Found with { Channel = wanted.Channel, Bytes = Batches.Sum(b => b.Length) };
        }
    }
}
