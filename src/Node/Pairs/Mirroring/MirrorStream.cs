using Baton.Core.Log.Fairness;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// The primary's side of one stream. It sends records as they become durable, within a <see cref="StreamWindow"/>. Its state is in memory
/// only: after any failure, the secondary's next request says where its logs end.
/// </summary>
/// <remarks>
/// <code>
/// a partition is   until                                   and then
/// idle             it has news, and the window has room    it is being read
/// being read       its batches are in memory               the next frame has them. No frame waits for a read from storage
/// closed           the stream ends                         the secondary asks for it again; a frame has reported its failure
/// </code>
/// Only <see cref="Acknowledge"/> and <see cref="End"/> may be called from other threads.
/// </remarks>
internal sealed class MirrorStream
{
    /// <summary>Partitions that are read from storage side by side.</summary>
    public const int ReadsAtOnce = 16;

    /// <summary>A topic with this much in a frame waits for the next one. On a thin link, a light topic waits behind one frame.</summary>
    private const int TopicBytesPerFrame = 1024 * 1024;

    /// <summary>With less in flight, further records would cost the secondary a small write of their own.</summary>
    private const int BacklogBytes = 1024 * 1024;

    private readonly Lock _ackGate = new();
    private readonly Signal _moved = new();
    private readonly MirrorFetchRequest _request;
    private readonly long _version;
    private readonly StreamWindow _window;
    private readonly ShippedStarts _starts;
    private readonly Random _random;
    private readonly ILogger _log;
    private readonly Cursor[] _cursors;
    private readonly Dictionary<(string Topic, int Partition), Cursor> _byName = [];
    private readonly List<Cursor> _reading = [];
    private volatile bool _isEnding;
    private volatile bool _awaitsRoom;
    private bool _hasBegun;
    private bool _hasSentSinceHeartbeat;

    public MirrorStream(
        MirrorFetchRequest request,
        long version,
        FetchedPartition[] parts,
        int windowBytes,
        ShippedStarts starts,
        Random random,
        ILogger log)
    {
        (_request, _version, _window, _starts, _random, _log) = (request, version, new(windowBytes), starts, random, log);
        _cursors = Array.ConvertAll(parts, part => new Cursor(part));
        foreach (var cursor in _cursors)
        {
            _byName[(cursor.Topic, cursor.Part.Position.Partition)] = cursor;
        }
    }

    /// <summary>It has been ended, and has sent what it was reading.</summary>
    public bool IsOver => _isEnding && _hasBegun && _reading.Count == 0;

    /// <summary>Completes when a read has ended, the window has room again, or the stream is ended. Take it before a frame.</summary>
    public Task Moved => _moved.Moved;

    /// <summary>The bytes that are being read, or are not acknowledged.</summary>
    public long BytesInFlight => _window.Bytes;

    /// <summary>The partitions that are not closed, each with the bytes that it has sent and the secondary has not acknowledged.</summary>
    public IEnumerable<(FetchedPartition Part, long Bytes)> Open =>
        _cursors.Where(c => c.Part.Outcome == MirrorOutcome.Shipped).Select(c => (c.Part, c.InFlight?.Sum(sent => (long)sent.Bytes) ?? 0));

    /// <summary>No further read begins.</summary>
    public void End()
    {
        _isEnding = true;
        _moved.Pulse();
    }

    /// <summary>Takes the positions of an acknowledgement. One that does not follow from the frames ends the stream.</summary>
    /// <param name="request">The acknowledgement.</param>
    /// <param name="version">The present configuration version.</param>
    public void Acknowledge(MirrorFetchRequest request, long version)
    {
        var fits = (request.ClusterId, request.Epoch, version) == (_request.ClusterId, _request.Epoch, _version);
        lock (_ackGate)
        {
            fits = fits && request.Topics.All(t => t.Partitions.All(position => TryAcknowledge(t, position, request.Ack!.Sequence)));
        }

        if (!fits || request.Ack!.EndsStream)
        {
            End();
        }
        else if (_awaitsRoom)
        {
            _moved.Pulse();
        }
    }

    /// <summary>Begins the reads that are due, and returns the parts that are ready. It never waits.</summary>
    /// <param name="isComplete">Every partition with unsent records gets a part, if only to say so.</param>
    /// <param name="role">Tells which records a writer waits for.</param>
    /// <param name="ct">Ends the reads.</param>
    public async ValueTask<MirrorFrame> NextFrameAsync(bool isComplete, RoleSnapshot role, CancellationToken ct)
    {
        // Set first, so that an acknowledgement which comes during the pass is not missed.
        _awaitsRoom = true;
        var due = Array.FindAll(_cursors, cursor => IsDue(cursor, isComplete));
        _awaitsRoom = !(_isEnding && _hasBegun) && (Gathers(due, role, isComplete) || !BeginReads(due, ct));
        _hasBegun = true;

        var (parts, batches) = (new List<MirrorPart>(), new List<byte[]>());
        foreach (var cursor in _reading.Where(c => c.Read!.IsCompleted))
        {
            await cursor.Read!;
            parts.Add(Send(cursor, batches));
        }

        _reading.RemoveAll(cursor => cursor.Read is null);
        _hasSentSinceHeartbeat = !isComplete && (_hasSentSinceHeartbeat || batches.Count > 0);
        if (isComplete)
        {
            var named = parts.Select(part => part.Index).ToHashSet();
            parts.AddRange(
                from cursor in due.Union(_reading)
                where !named.Contains(cursor.Part.Index)
                select new MirrorPart(cursor.Part.Index, MirrorOutcome.Shipped, Behind: cursor.Part.Behind));
        }

        return new MirrorFrame(new MirrorFetchHead(parts) { IsIncremental = !isComplete }, batches);
    }

    private bool TryAcknowledge(TopicPositions topic, PartitionPosition position, long sequence)
    {
        if (!_byName.TryGetValue((topic.Name, position.Partition), out var cursor) || cursor.Part.Topic.Origin != topic.Origin)
        {
            return false;
        }

        var part = cursor.Part;
        if (part.Outcome != MirrorOutcome.Shipped || sequence <= cursor.AckSequence)
        {
            return true;
        }

        var plan = ShipmentPlan.Of(part.Led!.Mirror.DurableEnd, part.Epoch, position.End);
        if (plan.Step != ShipmentStep.Send || position.End.Lsn > part.SentLsn)
        {
            return false;
        }

        cursor.AckSequence = sequence;
        part.Acknowledge(_request.ClusterId, _version, position, plan.KeptLsn);
        return true;
    }

    /// <summary>Frees what the secondary has acknowledged, and returns whether the partition is idle and has news.</summary>
    private bool IsDue(Cursor cursor, bool repeatsStart)
    {
        var part = cursor.Part;
        while (cursor.InFlight?.TryPeek(out var sent) == true && sent.Lsn <= part.Position.DurableLsn)
        {
            _window.Add(cursor.Topic, -cursor.InFlight.Dequeue().Bytes);
        }

        if (cursor.IsClosed || cursor.Read is not null)
        {
            return false;
        }

        if (part.Outcome != MirrorOutcome.Shipped || part.Led!.Log.Ended)
        {
            return true;
        }

        part.Start = _starts.Of(part.Led, _request, part.Position);
        return part.HasUnsentRecords || (part.Start is not null && (repeatsStart || part.Start != cursor.SentStart));
    }

    /// <summary>
    /// Each frame costs the secondary a billed write. So under a light load, records for which no writer waits gather until the frame
    /// before is acknowledged, or for one whole heartbeat. A lag limit turns that off. Under RPO 0 nothing gathers, so a secondary writes
    /// as often as its primary, at any distance.
    /// </summary>
    private bool Gathers(Cursor[] due, RoleSnapshot role, bool isHeartbeat) =>
        _window.Bytes is > 0 and < BacklogBytes && _reading.Count == 0 && (!isHeartbeat || _hasSentSinceHeartbeat)
        && role.Mirror?.MaxLagMs is null
        && Array.TrueForAll(due, c => c.Part.Led is { Log.Ended: false } led && !role.HasRpoZero(led.Name));

    /// <summary>Returns whether all have begun. Otherwise each has had the same chance.</summary>
    private bool BeginReads(Cursor[] due, CancellationToken ct)
    {
        _random.Shuffle(due);
        var (inFrame, hasAll) = (new Dictionary<string, int>(StringComparer.Ordinal), true);
        var (atStorage, partitions) = (_reading.FindAll(cursor => !cursor.Read!.IsCompleted), due.Length + _reading.Count);
        foreach (var cursor in due)
        {
            var (part, topic) = (cursor.Part, cursor.Topic);
            var hasFailed = part.Outcome != MirrorOutcome.Shipped;
            var hasHadTurn = inFrame.GetValueOrDefault(topic) >= TopicBytesPerFrame
                || (atStorage.Count >= ReadsAtOnce && atStorage.Exists(other => other.Topic == topic));
            var room = hasHadTurn ? 0 : _window.RoomFor(topic, partitions);
            if (room == 0 && !hasFailed && part.HasUnsentRecords && !part.Led!.Log.Ended)
            {
                hasAll = false;
                continue;
            }

            _reading.Add(cursor);
            cursor.Read = hasFailed ? Task.CompletedTask : part.TryAsync(() => part.ReadAsync(room, ct), _log).AsTask();
            if (cursor.Read.IsCompleted)
            {
                cursor.ReservedBytes = part.Batches.Sum(batch => batch.Length);
                inFrame[topic] = inFrame.GetValueOrDefault(topic) + cursor.ReservedBytes;
            }
            else
            {
                cursor.ReservedBytes = room;
                atStorage.Add(cursor);
                _ = WakeAfterAsync(cursor.Read);
            }

            _window.Add(topic, cursor.ReservedBytes);
        }

        return hasAll;
    }

    // The next frame reports its failure.
    private async Task WakeAfterAsync(Task read)
    {
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _moved.Pulse();
    }

    private MirrorPart Send(Cursor cursor, List<byte[]> batches)
    {
        var part = cursor.Part.Send(batches);
        _window.Add(cursor.Topic, part.Bytes - cursor.ReservedBytes);
        (cursor.Read, cursor.SentStart, cursor.IsClosed) = (null, part.Start, part.Outcome != MirrorOutcome.Shipped);
        if (part.Bytes > 0)
        {
            (cursor.InFlight ??= new()).Enqueue((cursor.Part.SentLsn, part.Bytes));
        }

        if (cursor.Part.NeedsRequest)
        {
            End();
        }

        return part;
    }

    private sealed class Cursor(FetchedPartition part)
    {
        public FetchedPartition Part => part;

        public string Topic => part.Topic.Name;

        /// <summary>The last LSN and the size of each part that is not acknowledged.</summary>
        public Queue<(long Lsn, int Bytes)>? InFlight { get; set; }

        public Task? Read { get; set; }

        /// <summary>What <see cref="Read"/> holds of the window.</summary>
        public int ReservedBytes { get; set; }

        public LogStart? SentStart { get; set; }

        public bool IsClosed { get; set; }

        public long AckSequence { get; set; }
    }
}
