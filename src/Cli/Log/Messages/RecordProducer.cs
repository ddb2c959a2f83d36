using System.Threading.Channels;
using Baton.Cli.Promotion.Salvage;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Messages;

/// <summary>
/// Produces the <see cref="RecordLine"/>s of standard input. It checks a window of lines before it sends any of them. So a bad line in a
/// file of the usual size changes nothing, while a longer file and an endless pipe need no more memory than that.
/// </summary>
/// <param name="asked">The command.</param>
/// <param name="recoveries">The records to produce. The others are skipped.</param>
internal sealed class RecordProducer(Asked asked, IReadOnlyList<RecordRecovery> recoveries)
{
    private const int WindowBytes = 16 * 1024 * 1024;
    private const int QueuedLines = 32;

    /// <summary>A line has a message in base64, and may have its decoded text too.</summary>
    private const int MaxLineBytes = 4 * ChannelLimits.LargestKafkaBatchBytes;

    private static readonly TimeSpan WindowTime = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, TopicView> _topics = new(StringComparer.Ordinal);
    private readonly OrderedDictionary<(string Topic, int Partition), Target> _targets = [];
    private readonly int _anyPartition = Machine.Random.Next();
    private SkippedRecords _skipped = new();
    private long _readLines;
    private long _doneLines;

    /// <summary>The topic in place of each record's own.</summary>
    public string? Topic { get; init; }

    /// <summary>The partition in place of each record's own.</summary>
    public int? Partition { get; init; }

    /// <summary>The key chooses the partition.</summary>
    public bool IsByKey { get; init; }

    /// <summary>Returns the exit code, which is 1 if a skipped record may be missing for good.</summary>
    public async Task<int> RunAsync(CancellationToken ct)
    {
        try
        {
            var lines = InputQueue.Start(new InputLines(Machine.Input, maxLength: MaxLineBytes).Read(), QueuedLines, ct);
            while (await lines.WaitToReadAsync(ct))
            {
                await ReadWindowAsync(lines, ct);
                foreach (var target in _targets.Values)
                {
                    await target.SendAsync(ct);
                }

                _doneLines = _readLines;
            }
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException)
        {
            await SayProgressAsync();
            throw;
        }

        List<ProducedPartition> partitions = [.. _targets.Values.Select(target => target.Produced)];
        asked.Output.Json(new ProducedRecords(partitions.Sum(p => p.Messages), partitions, _skipped));
        asked.Output.Flush();
        foreach (var note in _skipped.Notes())
        {
            await ExitCode.SayAsync(note);
        }

        return _skipped is { Unknown: 0, Unsupported: 0 } ? ExitCode.Clean : ExitCode.Wrong;
    }

    private async Task ReadWindowAsync(ChannelReader<byte[]> lines, CancellationToken ct)
    {
        using var window = new Deadline(WindowTime, Machine.Time, ct);
        var bytes = 0L;
        try
        {
            while (bytes < WindowBytes && await lines.WaitToReadAsync(window.Token) && lines.TryRead(out var line))
            {
                _readLines++;
                bytes += line.Length;
                if (line.AsSpan().ContainsAnyExcept(" \t\r"u8))
                {
                    await AddAsync(RecordLine.Parse(line, _readLines), ct);
                }
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The input is slow, so what has come is sent.
        }
    }

    private async Task AddAsync(RecordLine line, CancellationToken ct)
    {
        var recovery = line.RecoveryOrDefault();
        var name = Topic ?? line.Topic;
        if (!recoveries.Contains(recovery))
        {
            // Whoever leaves the manual records out has produced them before.
            _skipped = recovery switch
            {
                RecordRecovery.Reprocessed => _skipped with { Reprocessed = _skipped.Reprocessed + 1 },
                RecordRecovery.Unknown => _skipped with { Unknown = _skipped.Unknown + 1 },
                RecordRecovery.Earlier => _skipped with { Earlier = _skipped.Earlier + 1 },
                _ => _skipped,
            };
        }
        else if (line.ToMessage() is not { } message || (name is null && line.Channel is not null))
        {
            _skipped = _skipped with { Unsupported = _skipped.Unsupported + 1 };
        }
        else
        {
            var topic = await FindTopicAsync(name, ct);
            var place = (Topic: KafkaNames.Of(topic), Partition: PartitionOf(line, message, topic));
            if (!_targets.TryGetValue(place, out var target))
            {
                target = new Target(asked.Cluster, place.Topic, place.Partition, topic);
                _targets.Add(place, target);
            }

            target.Add(message, _readLines);
        }
    }

    // A topic that a message created would not have the partitions or the configs of the lost one.
    private async Task<TopicView> FindTopicAsync(string? name, CancellationToken ct)
    {
        if (name is null)
        {
            throw new CannotLookException(
                $"Line {_readLines} of standard input has no 'topic'.", "Name the topic: baton topics produce TOPIC --json.");
        }

        try
        {
            return _topics.GetValueOrDefault(name) ?? (_topics[name] = await new MessageClient(asked.Cluster, name).DescribeAsync(ct));
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound))
        {
            throw new RefusedException($"line {_readLines}: {e.Message} Records need a topic that exists: see `baton topics create`.");
        }
    }

    private int PartitionOf(RecordLine line, NewMessage message, TopicView topic)
    {
        var count = topic.Partitions.Count;
        var partition = Partition ?? (IsByKey ? null : line.Partition)
            ?? (message.Key is { } key ? KeyPartitioner.PartitionOf(key, count) : (line.Partition ?? _anyPartition) % count);
        return partition >= 0 && partition < count ? partition : throw new RefusedException(
            $"line {_readLines} is for partition {partition}, but topic {KafkaNames.Of(topic)} has {Lines.Count(count, "partition")}. "
            + "Add partitions, or choose others with --by-key or --partition.");
    }

    private async Task SayProgressAsync()
    {
        var ahead = _targets.Values.Where(target => target.LastLine > _doneLines).ToList();
        if (_doneLines > 0 || ahead.Count == 0)
        {
            await ExitCode.SayAsync(_doneLines > 0 ? $"Lines 1 to {_doneLines} are done." : "No record was acknowledged.");
        }

        foreach (var target in ahead)
        {
            var done = target.Produced;
            await ExitCode.SayAsync($"The records for {done.Topic}-{done.Partition} are done through line {target.LastLine}.");
        }
    }

    /// <summary>A partition, and its batches of the current window with their last lines.</summary>
    private sealed class Target(ClusterApi cluster, string topic, int partition, TopicView view)
    {
        private readonly MessageClient _client = new(cluster, topic);
        private readonly int _batchLimit = MessageBatch.LimitOf(view);
        private readonly List<(MessageBatch Batch, long LastLine)> _pending = [];

        public ProducedPartition Produced { get; private set; } = new(topic, partition);

        /// <summary>The line of its last acknowledged record.</summary>
        public long LastLine { get; private set; }

        public void Add(NewMessage message, long line)
        {
            // Its producer may have compressed it.
            if (MessageBatch.SizeOf(message) is var bytes && bytes > _batchLimit)
            {
                throw new RefusedException(
                    $"line {line} needs over {bytes} bytes without compression, and the max.message.bytes of topic {topic} is "
                    + $"{_batchLimit}. Raise that, to {ChannelLimits.LargestKafkaBatchBytes} at most, or leave the line out.");
            }

            while (_pending is [] || !_pending[^1].Batch.TryAdd(message))
            {
                _pending.Add((new MessageBatch(view), line));
            }

            _pending[^1] = _pending[^1] with { LastLine = line };
        }

        public async Task SendAsync(CancellationToken ct)
        {
            foreach (var (batch, lastLine) in _pending)
            {
                try
                {
                    Produced = Produced.With(batch.Messages.Count, await _client.ProduceAsync(partition, batch.Messages, ct));
                }
                catch (RefusedException e)
                {
                    throw new RefusedException($"the records for {topic}-{partition} through line {lastLine}: {e.Message}");
                }

                LastLine = lastLine;
            }

            _pending.Clear();
        }
    }
}
