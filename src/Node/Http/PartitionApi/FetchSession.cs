using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Metrics;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// The fetches of one gateway. The node keeps nothing for a consumer: a read never waits for records, and one poll tells the gateway which
/// channels to read again. A channel is watched from before a read until its next change, the end of its term, or the end of the link.
/// </summary>
internal sealed class FetchSession(
    LinkServer link,
    ChannelTable channels,
    TopicGuard topics,
    SlowReads slowReads,
    WaitingReaders readers,
    MirrorRole role,
    RequestMetrics metrics,
    TimeProvider time,
    IdSource ids) : ILinkHandler, IDisposable
{
    /// <summary>What the request metrics call a fetch.</summary>
    private const string RouteLabel = "/channels/fetch";

    /// <summary>A gateway that gives up a read reuses its memory, although the response may still be queued here.</summary>
    private const int MaxQueuedBytes = 64 * 1024 * 1024;

    /// <summary>A response up to this size overtakes the queue.</summary>
    private const int SmallBytes = 32 * 1024;

    /// <summary>Responses up to this size have as much room again, so that replays do not keep out the consumers at the end.</summary>
    private const int TailBytes = 512 * 1024;

    private readonly ChangeLog _changes = new(time, ids);
    private readonly Lock _gate = new();
    private readonly Dictionary<Partition, Action> _watches = [];
    private (long? Epoch, long? Version) _role;

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        // A promotion moves the start of an empty partition without touching its log.
        if ((role.Metadata.Mirror?.Epoch, role.Standing?.Version) is var now && now != _role)
        {
            _role = now;
            _changes.Add(channel: null);
        }

        var (since, fetch, roomBytes) = FetchMessages.ReadRequest(request);
        var (started, status) = (metrics.BatchStarted(), StatusCodes.Status200OK);
        try
        {
            using var place = fetch.WaitMs > 0 ? readers.Enter() : null;
            var changes = await _changes.ReadAsync(since, Math.Min(fetch.WaitMs, RequestLimits.WaitMs), ct);
            return FetchMessages.Write(fetch.Channels!.Count == 0 ? changes : await ReadAsync(changes, fetch, roomBytes, ct));
        }
        catch (Exception e)
        {
            status = (e as ApiException)?.Error.Code.Status() ?? StatusCodes.Status500InternalServerError;
            throw;
        }
        finally
        {
            metrics.CallEnded(RouteLabel, status, ct.IsCancellationRequested, started);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _watches.Keys.ToList().ForEach(EndWatch);
        }
    }

    private async Task<SessionResponse> ReadAsync(SessionResponse changes, FetchRequest fetch, int roomBytes, CancellationToken ct)
    {
        // Checking and copying megabytes would hold up the link's other calls.
        await Task.Yield();
        var reader = new FetchReader(fetch, roomBytes, topics, slowReads, time);
        var bytes = await reader.ReadAsync([.. fetch.Channels!.Select(Watch)], ct);
        return bytes > roomBytes ? changes with { NeededBytes = bytes }
            : bytes <= SmallBytes || link.QueuedBytes < (bytes <= TailBytes ? 2 : 1) * MaxQueuedBytes
                ? changes with { Reads = [.. reader.Reads().Zip(fetch.Channels!, Readable)] }
            : throw new ApiException(ApiErrorCode.Overloaded, $"the link has {MaxQueuedBytes} bytes of responses queued");
    }

    private ChannelRead Readable(ChannelRead read, ChannelToFetch wanted)
    {
        // The gateway's route is right. It would have the nodes poll the storage for a newer one, beside the takeover.
        var isUnavailable = read.Found.Error == ApiErrorCode.NotLeader && channels.IsOpening(wanted.Channel, wanted.Term);
        return isUnavailable ? read with { Found = read.Found with { Error = ApiErrorCode.Unavailable } } : read;
    }

    private Partition? Watch(ChannelToFetch wanted)
    {
        var led = channels.FindPartition(wanted.Channel, wanted.Term);
        lock (_gate)
        {
            if (led is not null && !_watches.ContainsKey(led))
            {
                led.Log.Progress.Pulsed += _watches[led] = () => EndWatch(led);
            }
        }

        if (led is { Log.Ended: true })
        {
            EndWatch(led);
        }

        return led;
    }

    private void EndWatch(Partition led)
    {
        lock (_gate)
        {
            if (_watches.Remove(led, out var watch))
            {
                // In this order: a concurrent pulse that finds no watch goes on to acknowledge its records.
                _changes.Add(led.Name);
                led.Log.Progress.Pulsed -= watch;
            }
        }
    }
}
