using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// The primary's side of <see cref="MirrorFetchRequest"/>: takes the acknowledgements, and ships what each partition lacks.
/// </summary>
internal sealed class MirrorFetchHandler(
    ChannelTable channels,
    MetadataCopy copy,
    MirrorRole role,
    ShippedStarts starts,
    TopicPolicies policies,
    IOptions<MirrorSettings> settings,
    TimeProvider time,
    Random random,
    ILogger<MirrorFetchHandler> log)
{
    /// <summary>Between two complete frames of a stream. The secondary acknowledges all its partitions after each.</summary>
    private static readonly TimeSpan Heartbeat = TimeSpan.FromMilliseconds(500);

    /// <summary>A stream then ends, so that its token is checked again, and a secondary that has vanished leaves nothing behind.</summary>
    private static readonly TimeSpan MaxStreamAge = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<long, MirrorStream> _streams = new();

    /// <summary>For each channel and secondary, the end that is known to be a record of this log.</summary>
    private readonly ConditionalWeakTable<Partition, ConcurrentDictionary<string, (long Lsn, long TimeTick)>> _verified = [];
    private readonly ConcurrentDictionary<string, long> _heardAt = new(StringComparer.Ordinal);

    /// <summary>What the secondaries have yet to store of the responses.</summary>
    public SecondaryBacklog Backlog { get; } = new(time);

    /// <summary>How long ago <paramref name="secondary"/> fetched here; null where it never has.</summary>
    public TimeSpan? SilenceOf(string secondary) => _heardAt.TryGetValue(secondary, out var at) ? time.GetElapsedTime(at) : null;

    /// <summary>Sends frames until the stream ends.</summary>
    /// <exception cref="ApiException">Unavailable: this cluster is not the primary of that secondary in that epoch.</exception>
    public async Task StreamAsync(MirrorFetchRequest request, Func<MirrorFrame, Task> sendAsync, CancellationToken ct)
    {
        var (began, changed) = (time.GetTimestamp(), role.Changed);
        await using var onDisconnect = ct.Register(role.Disconnected.Pulse);
        var (standing, parts) = await PlanAsync(request, ct);
        var id = random.NextInt64(1, ExactNumbers.End);
        var stream = _streams[id] = new MirrorStream(request, standing.Version, parts, settings.Value.FetchBytes, starts, random, log);
        try
        {
            for (var heartbeatAt = TimeSpan.Zero; !stream.IsOver && !changed.IsCompleted;)
            {
                var (signals, age) = (new[] { role.News.Moved, stream.Moved, changed }, time.GetElapsedTime(began));
                var isComplete = age >= heartbeatAt;
                if (isComplete && (age >= MaxStreamAge || !IsAsPlanned(request, standing, stream)))
                {
                    stream.End();
                }

                heartbeatAt = isComplete ? age + Heartbeat : heartbeatAt;
                var (head, batches) = await stream.NextFrameAsync(isComplete, role.Snapshot(), ct);
                if (isComplete || head.Parts.Sum(part => part.Bytes) >= SecondaryBacklog.LeastBytesPerSecond)
                {
                    NoteBacklog(request.ClusterId, stream);
                }

                if (isComplete || head.Parts.Count > 0)
                {
                    await sendAsync(new MirrorFrame(head with { StreamId = id, ElapsedMs = (long)age.TotalMilliseconds }, batches));
                }

                if (batches.Count == 0 && !stream.IsOver)
                {
                    await Waits.ForAnyAsync(signals, heartbeatAt - age + TimeSpan.FromMilliseconds(1), time, ct);
                }

                ct.ThrowIfCancellationRequested();
            }

            NoteVerified(request.ClusterId, stream.IsOver ? parts : []);
        }
        finally
        {
            _streams.TryRemove(id, out _);
        }
    }

    /// <summary>Passes an acknowledgement to its stream. If that has ended, the secondary's next request has the same positions.</summary>
    /// <exception cref="ApiException">As of <see cref="StreamAsync"/>.</exception>
    public void Acknowledge(MirrorFetchRequest request)
    {
        var standing = Accept(request, copy.State);
        _streams.GetValueOrDefault(request.Ack!.StreamId)?.Acknowledge(request, standing.Version);
    }

    /// <summary>How far the logs here are the same as those of the request.</summary>
    public MirrorCompareResponse Compare(MirrorCompareRequest request)
    {
        var metadata = copy.State;
        return new MirrorCompareResponse([.. request.Topics.SelectMany(t => t.Partitions.Select(p => CommonLsn(t, p)))]);

        long? CommonLsn(TopicPositions asked, PartitionPosition position) => TopicOf(metadata, asked, position) is not { } topic
            ? metadata.Mirror is null ? null : 0
            : channels.FindPartition(topic.ChannelOf(position.Partition))?.Mirror.DurableEnd.CommonLsn(position.End);
    }

    /// <summary>The standing, where this cluster is the primary of <paramref name="secondary"/> by it and by its metadata.</summary>
    /// <exception cref="ApiException">Unavailable: it is not, or not yet.</exception>
    public static ReplicateStanding CheckPrimary(ReplicateStanding? standing, MetadataState metadata, string secondary)
    {
        if (standing is not null && MirrorAccess.Serves(standing.Role, metadata.Mirror, secondary))
        {
            return standing;
        }

        throw new ApiException(ApiErrorCode.Unavailable, $"it is not the primary of cluster {Names.Shown(secondary)}, or not yet");
    }

    private TopicState? TopicOf(MetadataState metadata, TopicPositions asked, PartitionPosition position) =>
        metadata.Topics.TryGetValue(asked.Name, out var topic) && topic.OriginIn(role.ClusterId) == asked.Origin
        && position.Partition >= 0 && position.Partition < topic.PartitionCount
            ? topic
            : null;

    private (Partition? Led, long Epoch) Find(MetadataState metadata, TopicPositions asked, PartitionPosition position) =>
        TopicOf(metadata, asked, position) is { } topic && metadata.Mirror!.Topics.Matches(topic)
            ? (channels.FindPartition(topic.ChannelOf(position.Partition)), MirrorAccess.EpochOf(topic, metadata.Mirror))
            : default;

    private ReplicateStanding Accept(MirrorFetchRequest request, MetadataState metadata)
    {
        var standing = CheckPrimary(role.Standing, metadata, request.ClusterId);
        if (request.Epoch != metadata.Mirror!.Epoch)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the primary is in epoch {metadata.Mirror.Epoch}, not {request.Epoch}");
        }

        _heardAt[request.ClusterId] = time.GetTimestamp();
        return standing;
    }

    /// <summary>Whether the metadata would still lead to the same plans.</summary>
    private bool IsAsPlanned(MirrorFetchRequest request, ReplicateStanding standing, MirrorStream stream) =>
        copy.State is var metadata && MirrorAccess.Serves(standing.Role, metadata.Mirror, request.ClusterId)
        && metadata.Mirror!.Epoch == request.Epoch
        && stream.Open.Select(open => open.Part)
            .All(part => Find(metadata, part.Topic, part.Position) == (part.Led, part.Epoch) && !NeedsWholeCopy(part.Led!, part.Position));

    private bool NeedsWholeCopy(Partition led, PartitionPosition target) =>
        target.IsPartial && target.StartLsn > led.Log.StartLsn && role.Snapshot().NeedsWholeCopy(led.Name);

    private async Task<(ReplicateStanding, FetchedPartition[])> PlanAsync(MirrorFetchRequest request, CancellationToken ct)
    {
        var metadata = copy.State;
        var standing = Accept(request, metadata);
        var parts = request.Topics.SelectMany(t => t.Partitions, (t, p) => (Topic: t, Position: p, Found: Find(metadata, t, p)))
            .Select((p, index) => new FetchedPartition(p.Topic, p.Position, p.Found.Led, p.Found.Epoch) { Index = index }).ToArray();
        await ForEachAsync(parts, (part, token) => PlanAsync(part, request.ClusterId, standing, token), ct);
        return (standing, parts);
    }

    private async Task PlanAsync(FetchedPartition part, string secondary, ReplicateStanding standing, CancellationToken ct)
    {
        var (led, target) = (part.Led!, part.Position);
        var plan = ShipmentPlan.Of(led.Mirror.DurableEnd, part.Epoch, target.End);
        if (plan.Step == ShipmentStep.BeginEpoch)
        {
            await led.Writes.BeginEpochAsync();
            plan = ShipmentPlan.Of(led.Mirror.DurableEnd, part.Epoch, target.End);
        }

        var hasTail = plan.KeptLsn < target.End.Lsn;
        var removedLsn = led.Mirror.RemovedTombstoneLsn;
        if (plan.Step != ShipmentStep.Send || target.IsLostToCompaction(plan.KeptLsn, led.Log.StartLsn, removedLsn)
            || NeedsWholeCopy(led, target) || (!hasTail && !await HoldsAsync(led, secondary, target.End, ct)))
        {
            await led.Log.ConfirmTermAsync(ct);
            part.Outcome = MirrorOutcome.Diverged;
            led.Mirror.Secondaries.Acked(
                secondary, 0, standing.Version, problem: "its log has diverged, and it is copying the topic again");
            return;
        }

        (part.Plan, part.RemovedTombstoneLsn) = (plan, plan.KeptLsn < removedLsn ? removedLsn : 0);
        part.Acknowledge(secondary, standing.Version, target, plan.KeptLsn);
        var mayOmit = target.End.Lsn == 0 && policies.Find(led.Name) is { Compacts: false } && role.Snapshot().MayShorten(led.Name);
        part.SkipsTo = await led.PartialHistory.SkipsToAsync(plan.FromLsn, mayOmit ? standing.Role!.Peer(secondary)?.Since : null, ct);
    }

    /// <summary>
    /// Whether the secondary's last record is this log's. Epochs rule out any other, but for a storage account that was restored or a
    /// cluster that was written to while it was being attached. Where the record has been deleted, nobody can tell.
    /// </summary>
    private async Task<bool> HoldsAsync(Partition led, string secondary, LogEnd end, CancellationToken ct)
    {
        var verified = _verified.GetOrCreateValue(led);
        if (end.TimeTick == 0 || end.Lsn < led.Log.FirstLsn || verified.GetValueOrDefault(secondary) == (end.Lsn, end.TimeTick))
        {
            return true;
        }

        var own = (await led.PositionAsync(0)).End;
        var holds = (own.Lsn, own.TimeTick) == (end.Lsn, end.TimeTick);
        if (!holds)
        {
            await foreach (var entry in led.Log.RecordsAsync(end.Lsn, led.Log.LastDurableLsn, ct))
            {
                holds = entry.Record.Type is WalRecordType.Gap or WalRecordType.Hole
                    || (entry.Lsn, entry.Record.TimeTick) == (end.Lsn, end.TimeTick);
                break;
            }
        }

        verified[secondary] = holds ? (end.Lsn, end.TimeTick) : default;
        return holds;
    }

    private void NoteVerified(string secondary, FetchedPartition[] parts)
    {
        foreach (var part in parts.Where(part => part.LastRead is not null))
        {
            _verified.GetOrCreateValue(part.Led!)[secondary] = part.LastRead!.Value;
        }
    }

    private void NoteBacklog(string secondary, MirrorStream stream)
    {
        if (stream.BytesInFlight >= SecondaryBacklog.LeastBytesPerSecond)
        {
            Backlog.Shipped(secondary, [.. stream.Open.Select(open => (open.Part.Led!.Log, open.Part.Position.DurableLsn, open.Bytes))]);
        }
    }

    private Task ForEachAsync(
        IEnumerable<FetchedPartition> parts, Func<FetchedPartition, CancellationToken, Task> work, CancellationToken ct)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = MirrorStream.ReadsAtOnce, CancellationToken = ct };
        return Parallel.ForEachAsync(parts, options, (part, token) => part.TryAsync(() => work(part, token), log));
    }
}
