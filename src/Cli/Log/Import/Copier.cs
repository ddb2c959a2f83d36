using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Log.Import;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Import;

/// <summary>
/// Fetches from the source while earlier fetches are being written to Baton. Only the caller's loop changes state: a write returns its
/// outcome. Memory is one fetch and <see cref="MaxWriteBytes"/>, however many partitions there are.
/// </summary>
internal sealed class Copier(ImportSession session) : IAsyncDisposable
{
    private const int FetchBytes = 16 * 1024 * 1024;
    private const int MaxWriteBytes = 48 * 1024 * 1024;
    private const int MinWriteBytes = 4 * 1024 * 1024;
    private const int MaxWrites = 128;
    private const int MaxWritesOfPartition = 4;
    private const int MaxOpening = 16;

    private static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan IdleDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Well below the 5 s after which a gateway gives a request up. A write that times out has taken bandwidth in vain.</summary>
    private static readonly TimeSpan TargetLatency = TimeSpan.FromSeconds(2);

    private readonly Dictionary<SourcePartition, PartitionCopy> _partitions = [];
    private readonly List<RunningWrite> _writes = [];
    private readonly CancellationTokenSource _stop = new();

    /// <summary>The bytes that may be in flight. Fast writes raise it and slow ones lower it, so it fits the network and cluster.</summary>
    private int _window = 2 * MinWriteBytes;

    public IReadOnlyCollection<PartitionCopy> Partitions => _partitions.Values;

    /// <summary>Of batches that Baton has acknowledged, or that a dry run has checked.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>Adds the partitions that are new to it, each at the end that Baton has.</summary>
    public async Task AddAsync(ImportPlan plan, CancellationToken ct)
    {
        var added = plan.Usable
            .SelectMany(topic => topic.Source!.Partitions.Where(id => !_partitions.ContainsKey(id)).Select(id => (Topic: topic, Id: id)))
            .ToList();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxOpening, CancellationToken = ct };

        // Baton's ends come first: another import may move them past the source's ends of a moment ago.
        var positions = new WriteOutcome[added.Count];
        await Parallel.ForAsync(0, added.Count, parallel, async (i, end) =>
            positions[i] = await WriteOutcome.OfAsync(PositionAsync(added[i].Topic, added[i].Id, end)));
        var bounds = await session.BoundsAsync(added.ConvertAll(partition => partition.Id), ct);
        var copies = new PartitionCopy[added.Count];
        await Parallel.ForAsync(0, added.Count, parallel, async (i, end) =>
            copies[i] = await OpenAsync(added[i].Topic, added[i].Id, positions[i], bounds.GetValueOrDefault(added[i].Id), end));
        foreach (var copy in copies)
        {
            _partitions.Add(copy.Id, copy);
        }
    }

    /// <summary>Makes one fetch for the partitions that <paramref name="wants"/> accepts, and starts its writes.</summary>
    public async Task StepAsync(Func<PartitionCopy, bool> wants, CancellationToken ct)
    {
        await CollectAsync();
        var busy = _writes.CountBy(write => write.Partition).Where(p => p.Value >= MaxWritesOfPartition).Select(p => p.Key).ToHashSet();
        var positions = Partitions.Where(p => p.IsActive && wants(p) && !busy.Contains(p)).ToDictionary(p => p.Id, p => p.Next);

        // A busy partition must not wait for the long poll of the idle ones.
        var wait = busy.Count > 0 ? TimeSpan.Zero : FetchWait;
        var fetched = positions.Count == 0
            ? []
            : await session.ReadAsync((source, end) => source.FetchAsync(positions.Values, FetchBytes, wait, end), ct);
        var writes = fetched.Where(records => records.Error != KafkaError.OffsetOutOfRange)
            .Select(records => (Partition: _partitions[records.Partition], Records: records))
            .SelectMany(p => p.Partition.OnFetched(p.Records, positions[p.Partition.Id].Offset).Select(w => (p.Partition, w.Write, w.Body)))
            .ToList();
        foreach (var (partition, write, body) in writes)
        {
            while (_writes.Count >= MaxWrites || (_writes.Count > 0 && _writes.Sum(running => running.Bytes) + body.Length > _window))
            {
                await Task.WhenAny(_writes.Select(running => running.Outcome)).WaitAsync(ct);
                await CollectAsync();
            }

            var previous = _writes.FindLast(running => running.Partition == partition)?.Outcome;
            _writes.Add(new RunningWrite(partition, body.Length, WriteOutcome.OfAsync(WriteAsync(partition, write, body, previous))));
        }

        await CheckBoundsAsync([.. fetched.Where(r => r.Error == KafkaError.OffsetOutOfRange).Select(r => r.Partition)], ct);
        if (writes.Count == 0)
        {
            await Task.WhenAny([Task.Delay(IdleDelay, Machine.Time, ct), .. _writes.Select(running => running.Outcome)]);
            ct.ThrowIfCancellationRequested();
        }

        await CollectAsync();
    }

    /// <summary>Waits for the writes in flight.</summary>
    public async Task FlushAsync(CancellationToken ct)
    {
        await Task.WhenAll(_writes.Select(write => write.Outcome)).WaitAsync(ct);
        await CollectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // The command is ending, and the next one repeats these writes.
        await _stop.CancelAsync();
        await Task.WhenAll(_writes.Select(write => (Task)write.Outcome)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>The checks that a partition's leader makes of a write.</summary>
    private static ImportPosition Validate(ImportWrite write, byte[] body)
    {
        if (write.To > ImportWrite.MaxOffset)
        {
            throw new RefusedException($"it reaches offset {write.To}, and Baton imports offsets up to {ImportWrite.MaxOffset}");
        }

        try
        {
            _ = SourceBatches.From(SourceBatches.Parse(body, write.To), Math.Max(write.From, write.Start));
            return new ImportPosition(write.Start, write.To);
        }
        catch (KafkaFormatException e)
        {
            throw new RefusedException(e.Message);
        }
    }

    // Only a dry run has partitions that Baton lacks.
    private async Task<ImportPosition?> PositionAsync(PlannedTopic topic, SourcePartition id, CancellationToken ct) =>
        topic.HasInBaton(id) ? await session.Target.PositionAsync(topic.Target!, id.Index, ct) : new(0, 0);

    private async Task<PartitionCopy> OpenAsync(
        PlannedTopic topic, SourcePartition id, WriteOutcome probe, SourceBounds? bounds, CancellationToken ct)
    {
        var copy = new PartitionCopy(id, topic.Source!.Id, topic.Target, bounds ?? new(0, 0, 0), probe.Position ?? new(0, 0));
        probe.ApplyTo(copy);
        copy.OnBounds(bounds);

        // A source that was truncated while no import ran, and has grown again, shows only in its records.
        if (copy is { IsActive: true, Copied: > 0 }
            && await new PartitionCheck(session, topic, id).CompareTailAsync(probe.Position!, bounds!, ct) is { } difference)
        {
            copy.Stop($"the source was truncated or created again: {difference}. {PlannedTopic.StartOver}");
        }

        return copy;
    }

    private async Task CheckBoundsAsync(List<SourcePartition> outOfRange, CancellationToken ct)
    {
        var bounds = await session.BoundsAsync(outOfRange, ct);
        foreach (var id in outOfRange)
        {
            _partitions[id].OnBounds(bounds.GetValueOrDefault(id));
        }
    }

    private async Task<ImportPosition?> WriteAsync(PartitionCopy partition, ImportWrite write, byte[] body, Task<WriteOutcome>? previous)
    {
        if (session.IsDryRun)
        {
            return Validate(write, body);
        }

        write = write with { End = Math.Min(partition.Source.End, ImportWrite.MaxOffset) };
        try
        {
            return await session.Target.WriteAsync(partition.Target!, partition.Id.Index, write, body, _stop.Token);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.OutOfOrderSequence) && previous is not null)
        {
            // It has overtaken a write that is being retried.
            if (await previous is { Problem: { } problem })
            {
                throw new RefusedException(problem);
            }

            return await session.Target.WriteAsync(partition.Target!, partition.Id.Index, write, body, _stop.Token);
        }
    }

    private async Task CollectAsync()
    {
        foreach (var write in _writes.FindAll(running => running.Outcome.IsCompleted))
        {
            _writes.Remove(write);
            var outcome = await write.Outcome;
            outcome.ApplyTo(write.Partition);
            CopiedBytes += outcome.Position is null ? 0 : write.Bytes;
            var change = outcome.Latency < TargetLatency ? write.Bytes / 2 : -write.Bytes;
            _window = Math.Clamp(_window + change, MinWriteBytes, MaxWriteBytes);
        }
    }

    private sealed record RunningWrite(PartitionCopy Partition, int Bytes, Task<WriteOutcome> Outcome);

    /// <summary>It has neither a position nor a problem if the topic was cut over or deleted.</summary>
    private sealed record WriteOutcome(ImportPosition? Position, string? Problem, TimeSpan Latency = default)
    {
        /// <summary>A refusal stops one partition, unless it is the whole cluster's.</summary>
        public static async Task<WriteOutcome> OfAsync(Task<ImportPosition?> write)
        {
            var began = Machine.Time.GetTimestamp();
            try
            {
                return new(await write, null, Machine.Time.GetElapsedTime(began));
            }
            catch (RefusedException e) when (e.Code != nameof(ApiErrorCode.ReplicateViolation))
            {
                return new(null, e.Message);
            }
        }

        public void ApplyTo(PartitionCopy partition)
        {
            if (Position is not null)
            {
                partition.OnWritten(Position);
            }
            else if (Problem is not null)
            {
                partition.Stop(Problem);
            }
            else
            {
                partition.HasEnded = true;
            }
        }
    }
}
