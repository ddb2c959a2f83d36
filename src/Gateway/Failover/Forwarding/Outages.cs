using System.Collections.Concurrent;
using Baton.Edge.Naming;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>What is unavailable. A partition that waits for a secondary still serves reads, so each kind is probed by itself.</summary>
internal enum OutageKind
{
    Writes,
    Deletions,
    OffsetLookups,

    /// <summary>Lookups that must cover every acknowledged write. Under RPO 0 they need the secondary, and others do not.</summary>
    EndOffsets,
    MetadataReads,
}

/// <summary>
/// What has stayed unavailable for a whole hold. Later requests need not wait for it again. A probe without side effects waits in their
/// place, so the node is still reported, the route is still polled, and the outage ends as soon as a held request would have succeeded.
/// <para>
/// Before an outage is recorded, ListOffsets and DeleteRecords wait <c>Gateway:HoldMs</c>, and then get REQUEST_TIMED_OUT. A ListOffsets
/// that delays other requests waits a second less. A Fetch waits until the link is replaced, and Metadata waits <c>Gateway:HoldMs</c>.
/// </para>
/// </summary>
internal sealed partial class Outages(Stopping stopping, KnownNames names, TimeProvider time, ILogger<Outages> log)
{
    /// <summary>An outage is forgotten when no request has met it for this long, which is above the clients' longest backoff.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<(OutageKind Kind, string Name), Outage> _outages = new();

    /// <summary>There is no outage at all.</summary>
    public bool IsEmpty => _outages.IsEmpty;

    /// <summary>The outages, by the names that people know. Asking does not keep their probes running.</summary>
    public IEnumerable<(OutageKind Kind, string Name)> Current() => _outages.Keys.Select(o => (o.Kind, NameOf(o.Kind, o.Name)));

    /// <summary>The name under which an outage of a partition's writes is recorded.</summary>
    public static string NameOf(string topic, int partition) => $"{topic}-{partition}";

    /// <summary>Whether the outage is recorded. Asking does not keep its probe running.</summary>
    public bool Has(OutageKind kind, string name) => _outages.ContainsKey((kind, name));

    /// <summary>When the outage was recorded, as a timestamp; null if there is none. Asking keeps its probe running.</summary>
    public long? Since(OutageKind kind, string name)
    {
        if (!_outages.TryGetValue((kind, name), out var outage))
        {
            return null;
        }

        outage.AskedAt = time.GetTimestamp();
        return outage.Since;
    }

    /// <summary>Records an outage, unless it is known.</summary>
    /// <param name="kind">What is unavailable.</param>
    /// <param name="name">The partition or channel.</param>
    /// <param name="isOverAsync">The probe. It takes a bounded time, and is repeated until it returns true.</param>
    public void Begin(OutageKind kind, string name, Func<CancellationToken, Task<bool>> isOverAsync)
    {
        var outage = new Outage(time.GetTimestamp());
        if (_outages.TryAdd((kind, name), outage))
        {
            LogBegan(log, NameOf(kind, name), kind);
            _ = ProbeAsync(kind, name, outage, isOverAsync);
        }
    }

    // Offsets are looked up by channel. Writes and deletions have Kafka's name already.
    private string NameOf(OutageKind kind, string name) =>
        kind is OutageKind.OffsetLookups or OutageKind.EndOffsets ? names.NameOf(name) : name;

    private async Task ProbeAsync(OutageKind kind, string name, Outage outage, Func<CancellationToken, Task<bool>> isOverAsync)
    {
        try
        {
            while (time.GetElapsedTime(outage.AskedAt) < IdleTimeout)
            {
                if (await isOverAsync(stopping.Token))
                {
                    LogEnded(log, NameOf(kind, name), kind);
                    return;
                }

                await Task.Delay(Backoff, time, stopping.Token);
            }
        }
        catch (Exception e)
        {
            if (!stopping.Token.IsCancellationRequested)
            {
                LogFault(log, e, NameOf(kind, name));
            }
        }
        finally
        {
            _outages.TryRemove((kind, name), out _);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name} is unavailable for {Kind}. Until it recovers, it holds up no other request of a Kafka client")]
    private static partial void LogBegan(ILogger log, string name, OutageKind kind);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is available again for {Kind}")]
    private static partial void LogEnded(ILogger log, string name, OutageKind kind);

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error while probing {Name}; its requests are held again")]
    private static partial void LogFault(ILogger log, Exception exception, string name);

    private sealed class Outage(long since)
    {
        public long Since { get; } = since;

        public long AskedAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = since;
    }
}
