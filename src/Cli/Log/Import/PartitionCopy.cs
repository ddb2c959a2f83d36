using Baton.Cli.Kafka;
using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Kafka;

namespace Baton.Cli.Log.Import;

/// <summary>
/// How far one partition is copied. It decides what to write and when to stop, and makes no call. Baton's end is the only checkpoint:
/// <c>copied ≤ sent ≤ next fetch</c>, and after a crash all three begin there.
/// </summary>
internal sealed class PartitionCopy(SourcePartition id, Guid sourceTopicId, TopicView? target, SourceBounds source, ImportPosition position)
{
    /// <summary>With its envelope, a write of this size is one append to the storage account.</summary>
    private const int WriteBytes = 3_500_000;

    private const int NoEpoch = -1;

    private ImportPosition _copied = position;
    private ImportPosition _sent = position;
    private int _lastEpoch = NoEpoch;

    public SourcePartition Id => id;

    /// <summary>Null in the dry run for a new topic.</summary>
    public TopicView? Target => target;

    /// <summary>The source's offsets, as last seen.</summary>
    public SourceBounds Source { get; private set; } = source;

    /// <summary>The last stable offset when the copy began.</summary>
    public long Goal { get; } = source.Stable;

    /// <summary>Baton's end.</summary>
    public long Copied => _copied.EndOffset;

    public long Lag => Math.Max(0, Source.End - Math.Max(Copied, Source.Start));

    /// <summary>Why the copy has stopped.</summary>
    public string? Problem { get; private set; }

    /// <summary>Baton's topic was cut over or deleted.</summary>
    public bool HasEnded { get; set; }

    public bool IsActive => Problem is null && !HasEnded;

    /// <summary>Whether more must be fetched to reach <see cref="Goal"/>, or to follow the source's start.</summary>
    public bool IsBeforeGoal => _sent.EndOffset < Goal || _sent.StartOffset < Source.Start;

    /// <summary>Offsets that the source deleted before this run could copy them, not counting those before the first write.</summary>
    public long SkippedOffsets { get; private set; }

    /// <summary>Names the first of the <see cref="SkippedOffsets"/>.</summary>
    public string? Warning { get; private set; }

    /// <summary>It skips what the source has deleted: a copy that had kept up would have deleted that too.</summary>
    public FetchPosition Next => _sent.EndOffset < Source.Start
        ? new(id, Source.Start, sourceTopicId, NoEpoch)
        : new(id, _sent.EndOffset, sourceTopicId, _lastEpoch);

    public void Stop(string problem) => Problem ??= problem.TrimEnd('.');

    /// <summary>The writes for the response to a fetch at <paramref name="offset"/>.</summary>
    public List<(ImportWrite Write, byte[] Body)> OnFetched(SourceRecords fetched, long offset)
    {
        if (ProblemOf(fetched) is { } problem)
        {
            Stop(problem);
            return [];
        }

        // A secondary gives -1 for the ends, since the primary's may be higher.
        var sourceStart = Math.Max(Source.Start, fetched.LogStartOffset);
        Source = fetched.HighWatermark < 0
            ? Source with { Start = sourceStart }
            : new(sourceStart, fetched.LastStableOffset, fetched.HighWatermark);
        var read = CommittedBatches.Of(fetched, offset);
        if (read.Problem is not null)
        {
            Stop($"{read.Problem}. Move this topic with MirrorMaker 2, or import it again when that batch has expired");
        }

        var writes = new List<(ImportWrite, byte[])>();
        var hasMoved = read.Next > _sent.EndOffset || Math.Min(Source.Start, read.Next) > _sent.StartOffset;
        if (read.Next > offset || (hasMoved && read.Problem is null))
        {
            if (_sent.EndOffset > 0 && offset > _sent.EndOffset)
            {
                (SkippedOffsets, _lastEpoch) = (SkippedOffsets + offset - _sent.EndOffset, NoEpoch);
                Warning ??= $"{id}: the source has deleted offsets {_sent.EndOffset} to {offset - 1} before they were copied. "
                    + "The copy follows the source's start";
            }

            foreach (var (body, to) in read.Join(WriteBytes))
            {
                var start = Math.Min(Source.Start, to);
                writes.Add((new ImportWrite(target?.TopicId ?? 0, _sent.EndOffset, to, start), body));
                _sent = new ImportPosition(start, to);
            }
        }

        _lastEpoch = read.LastEpoch ?? _lastEpoch;
        return writes;
    }

    public void OnWritten(ImportPosition written)
    {
        _copied = written.EndOffset >= Copied ? written : _copied;
        if (written.EndOffset > _sent.EndOffset)
        {
            // Another import, such as that of a cutover, is ahead.
            (_sent, _lastEpoch) = (written, NoEpoch);
        }
    }

    /// <summary>Stops if the next fetch lies beyond these offsets of the source. Null means that the partition is gone.</summary>
    public void OnBounds(SourceBounds? bounds)
    {
        // A broker also reports "out of range" for a leader epoch that it no longer knows.
        (Source, _lastEpoch) = (bounds ?? Source, NoEpoch);
        if (bounds is null)
        {
            Stop("the source's topic was deleted. `baton import abort` ends its import");
        }
        else if (Next.Offset > bounds.End)
        {
            Stop($"the source was truncated: it ends at offset {bounds.End}, and Baton at {Next.Offset}. {PlannedTopic.StartOver}");
        }
    }

    private static string? ProblemOf(SourceRecords fetched) => fetched switch
    {
        { TruncatedAt: { } at } => $"the source was truncated to offset {at}, below what was copied. {PlannedTopic.StartOver}",
        { Error: KafkaError.None } => null,
        { Error: KafkaError.UnknownTopicOrPartition } => "the source's topic was deleted. `baton import abort` ends its import",
        { Error: KafkaError.UnknownTopicId } => $"the source's topic was deleted and created again. {PlannedTopic.StartOver}",
        _ => $"the source responded with {fetched.Error}",
    };
}
