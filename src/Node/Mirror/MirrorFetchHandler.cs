using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Topics;
using Baton.Core.Wal;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Partitions;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Mirror;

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
    /// <summary>Partitions that are read side by side.</summary>
    private const int ReadsAtOnce = 16;

    /// <summary>The least that one partition gets of a response, so that each takes several records per storage call.</summary>
    private const int LeastShareBytes = 256 * 1024;

    /// <summary>For each channel and secondary, the end that is known to be a record of this log.</summary>
    private readonly ConditionalWeakTable<Partition, ConcurrentDictionary<string, (long Lsn, long TimeTick)>> _verified = [];
    private readonly ConcurrentDictionary<string, long> _heardAt = new(StringComparer.Ordinal);

    /// <summary>What the secondaries have yet to store of the responses.</summary>
    public SecondaryBacklog Backlog { get; } = new(time);

    /// <summary>How long ago <paramref name="secondary"/> fetched here; null where it never has.</summary>
    public TimeSpan? SilenceOf(string secondary) => _heardAt.TryGetValue(secondary, out var at) ? time.GetElapsedTime(at) : null;

    /// <summary>The parts, and their batches in order.</summary>
    /// <exception cref="ApiException">Unavailable: this cluster is not the primary of that secondary in that epoch.</exception>
    public async Task<(MirrorFetchHead Head, IReadOnlyList<byte[]> Batches)> FetchAsync(MirrorFetchRequest request, CancellationToken ct)
    {
        var (began, changed, metadata) = (time.GetTimestamp(), role.Changed, copy.State);
        var standing = CheckPrimary(role.Standing, metadata, request.ClusterId);
        if (request.Epoch != metadata.Mirror!.Epoch)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the primary is in epoch {metadata.Mirror.Epoch}, not {request.Epoch}");
        }

        _heardAt[request.ClusterId] = began;
        await using var onDisconnect = ct.Register(role.Disconnected.Pulse);
        Part[] parts =
            [.. request.Topics.SelectMany(t => t.Partitions.Select(p => Find(metadata, t, p))).Select((p, i) => p with { Index = i })];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadsAtOnce, CancellationToken = ct };
        await Parallel.ForEachAsync(
            parts, options, (part, token) => TryAsync(part, () => PlanAsync(part, request.ClusterId, standing, token)));

        var news = role.News.Moved;
        while (!Array.Exists(parts, HasNews) && !changed.IsCompleted
            && TimeSpan.FromMilliseconds(request.WaitMs) - time.GetElapsedTime(began) is { Ticks: > 0 } left)
        {
            await Waits.ForAnyAsync([news, changed], left, time, ct);
            news = role.News.Moved;
        }

        // Where not all fit, each has the same chance.
        var moved = Array.FindAll(parts, HasNews);
        random.Shuffle(moved);
        long room = settings.Value.FetchBytes;
        var share = (int)Math.Max(room / Math.Max(1, moved.Length), Math.Min(room, LeastShareBytes));
        var shipped = moved.Where(p => p.Outcome == MirrorOutcome.Shipped);
        await Parallel.ForEachAsync(shipped, options, (part, token) => TryAsync(part, async () =>
        {
            await ShipAsync(part, request.ClusterId, Interlocked.Read(ref room) > 0 ? share : 0, token);
            Interlocked.Add(ref room, -part.Batches.Sum(b => b.Length));
        }));
        Backlog.Shipped(
            request.ClusterId,
            from part in parts
            where part.Outcome == MirrorOutcome.Shipped
            select (part.Led!.Log, part.Position.End.Lsn, part.Batches.Sum(batch => batch.LongLength)));
        return (new MirrorFetchHead([.. moved.Select(p => p.ToPart())]), [.. moved.SelectMany(p => p.Batches)]);

        bool HasNews(Part part) => part.Outcome != MirrorOutcome.Shipped || part.Led!.Log.Ended
            || (part.Start = starts.Of(part.Led, request, part.Position)) is not null
            || part.Led.Log.LastDurableLsn >= part.Plan!.FromLsn;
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

    private Part Find(MetadataState metadata, TopicPositions asked, PartitionPosition position) =>
        TopicOf(metadata, asked, position) is { } topic && metadata.Mirror!.Topics.Matches(topic)
            ? new Part(position, channels.FindPartition(topic.ChannelOf(position.Partition)), MirrorAccess.EpochOf(topic, metadata.Mirror))
            : new Part(position, null, 0);

    private async Task PlanAsync(Part part, string secondary, ReplicateStanding standing, CancellationToken ct)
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
            || (target.IsPartial && target.StartLsn > led.Log.StartLsn && role.Snapshot().NeedsWholeCopy(led.Name))
            || (!hasTail && !await HoldsAsync(led, secondary, target.End, ct)))
        {
            await led.Log.ConfirmTermAsync(ct);
            part.Outcome = MirrorOutcome.Diverged;
            led.Mirror.Secondaries.Acked(
                secondary, 0, standing.Version, problem: "its log has diverged, and it is copying the topic again");
            return;
        }

        (part.Plan, part.RemovedTombstoneLsn) = (plan, plan.KeptLsn < removedLsn ? removedLsn : 0);
        var problem = hasTail ? "it has not voided its old tail yet" : null;
        var start = led.Kafka.Start;
        led.Mirror.Secondaries.Acked(
            secondary,
            Math.Min(plan.KeptLsn, target.DurableLsn),
            standing.Version,
            target.KeepsStart(start) ? start.Lsn : target.StartLsn,
            problem,
            target.Cut,
            target.IsPartial);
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

    private async Task ShipAsync(Part part, string secondary, int maxBytes, CancellationToken ct)
    {
        var (led, plan) = (part.Led!, part.Plan!);
        led.Log.ThrowIfEnded();
        var (end, firstLsn) = (led.Mirror.DurableEnd, led.Log.FirstLsn);
        var shipment = new Shipment(part.Position.End.Lsn, plan.KeptLsn, maxBytes);
        if (part.SkipsTo is { } start)
        {
            shipment.SkipTo(start.Lsn, end.Epochs, start);
        }
        else if (maxBytes > 0 && plan.FromLsn <= end.Lsn)
        {
            if (plan.FromLsn < firstLsn)
            {
                shipment.SkipTo(firstLsn, end.Epochs);
            }

            await foreach (var entry in led.Log.RecordsAsync(Math.Max(plan.FromLsn, firstLsn), end.Lsn, ct))
            {
                if (!shipment.TryAdd(entry.Lsn, entry.Record))
                {
                    break;
                }

                _verified.GetOrCreateValue(led)[secondary] = (entry.Lsn, entry.Record.TimeTick);
            }
        }

        // A pass that began before the secondary was attached may have removed a tombstone since the plan. The next request finds out.
        part.Batches = led.Mirror.RemovedTombstoneLsn > Math.Max(plan.KeptLsn, part.RemovedTombstoneLsn) ? [] : shipment.ToBatches();
        part.Behind = end.PositionsAfter(part.Batches.Count > 0 ? shipment.LastLsn : plan.KeptLsn);
    }

    // What is wrong with one partition must not hold up the others.
    private async ValueTask TryAsync(Part part, Func<Task> work)
    {
        try
        {
            if (part.Led is not null)
            {
                await work();
                return;
            }
        }
        catch (Exception e) when (e is ApiException or WalTrimmedException)
        {
            log.LogDebug(
                "Channel {Channel} is left out of a mirror fetch; the secondary retries: {Reason}", part.Led!.Name, e.Message);
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            log.LogWarning(e, "Failed to read channel {Channel} for a secondary, which retries", part.Led!.Name);
        }

        (part.Outcome, part.Batches) = (MirrorOutcome.Retry, []);
    }

    /// <summary>One partition of a request, and what has come of it so far.</summary>
    private sealed record Part(PartitionPosition Position, Partition? Led, long Epoch)
    {
        public int Index { get; init; }

        public MirrorOutcome Outcome { get; set; }

        public ShipmentPlan? Plan { get; set; }

        public LogStart? SkipsTo { get; set; }

        public IReadOnlyList<byte[]> Batches { get; set; } = [];

        public LogStart? Start { get; set; }

        public long Behind { get; set; }

        public long RemovedTombstoneLsn { get; set; }

        public MirrorPart ToPart() =>
            new(Index, Outcome, Start?.Lsn ?? Position.StartLsn, Batches.Sum(b => b.Length), Behind, RemovedTombstoneLsn)
            {
                Start = Start,
                BaseLsn = Outcome == MirrorOutcome.Shipped ? Led!.Mirror.DurableEnd.BaseLsnFor(Position.End) : 0,
            };
    }
}
