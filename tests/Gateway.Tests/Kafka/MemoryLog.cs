using System.Globalization;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Edge.Fetch;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka.Records;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>A channel in memory: record batches, each with as many LSNs as it has records.</summary>
internal sealed class MemoryLog
{
    private readonly Lock _lock = new();
    private readonly List<(long FirstLsn, byte[] Batch)> _batches = [];
    private readonly Dictionary<string, AppendResponse> _answered = new(StringComparer.Ordinal);
    private readonly Dictionary<(long Id, short Epoch), int> _next = [];
    private readonly HashSet<(string Channel, ChangeLog Session)> _watches = [];
    private TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _endLsn = 1;

    /// <summary>Completes with the next batch.</summary>
    public Task Moved
    {
        get
        {
            lock (_lock)
            {
                return _moved.Task;
            }
        }
    }

    /// <summary>The batches, as producers sent them.</summary>
    public IReadOnlyList<byte[]> Batches
    {
        get
        {
            lock (_lock)
            {
                return [.. _batches.Select(b => b.Batch)];
            }
        }
    }

    /// <summary>A repeat gets its offsets only if it is among so many of the last batches.</summary>
    public int Remembered { get; set; } = int.MaxValue;

    public AppendResponse Append(ReceivedRequest request) =>
        Append(request.Body, request.Stamp, request.ContentType == KafkaBatch.PipelinedMediaType);

    /// <summary>Appends a batch once, however often it comes; refuses one whose producer has left out another.</summary>
    public AppendResponse Append(ReadOnlyMemory<byte> body, string? stamp, bool isPipelined = false)
    {
        var batch = body.Length <= ChannelLimits.KafkaBatchBytes
            ? RecordBatch.FromProducer(body)
            : throw new ApiException(ApiErrorCode.PayloadTooLarge, "above the default of max.message.bytes");
        var given = stamp?[1..].Split(';').Select(
            n => long.Parse(n, CultureInfo.InvariantCulture)).ToArray() ?? [batch.ProducerId, batch.ProducerEpoch, batch.FirstSequence];
        var (producer, sequence) = ((given[0], (short)given[1]), (int)given[2]);
        var key = $"{producer};{sequence}";
        lock (_lock)
        {
            if (_answered.TryGetValue(key, out var before))
            {
                return _batches.Count(b => b.FirstLsn > before.FirstLsn) < Remembered
                    ? before
                    : throw new ApiException(ApiErrorCode.DuplicateSequence, "written long ago");
            }

            if (_next.TryGetValue(producer, out var next) ? next != sequence : isPipelined)
            {
                throw new ApiException(ApiErrorCode.OutOfOrderSequence, $"sequence {sequence} came, {next} is next");
            }

            _next[producer] = sequence + batch.Count;
            var bytes = body.ToArray();
            RecordBatch.Place(bytes, _endLsn - 1);
            _batches.Add((_endLsn, bytes));
            _endLsn += batch.Count;
            var answer = _answered[key] = new AppendResponse(_endLsn - batch.Count, _endLsn - 1, 1_024, 1);
            _watches.ToList().ForEach(watch => watch.Session.Add(watch.Channel));
            _watches.Clear();
            _moved.SetResult();
            _moved = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return answer;
        }
    }

    /// <summary>From now on each producer may continue at any sequence, with a batch that is not pipelined.</summary>
    public void ForgetProducers()
    {
        lock (_lock)
        {
            _next.Clear();
        }
    }

    public void Watch(string channel, ChangeLog session)
    {
        lock (_lock)
        {
            _watches.Add((channel, session));
        }
    }

    public (FetchedChannel Channel, byte[] Batches) Read(ChannelToFetch wanted)
    {
        lock (_lock)
        {
            if (wanted.FromLsn < 1 || wanted.FromLsn > _endLsn)
            {
                return (new FetchedChannel(wanted.Channel, ApiErrorCode.RangeNotSatisfiable, 1, _endLsn, _endLsn), []);
            }

            var found = new List<byte>();
            foreach (var (firstLsn, batch) in _batches)
            {
                if (firstLsn + RecordBatch.First(batch).Count <= wanted.FromLsn)
                {
                    continue;
                }

                // Without what does not fit, there is no going on behind it.
                if (found.Count > 0 && found.Count + batch.Length > wanted.MaxBytes)
                {
                    break;
                }

                found.AddRange(batch);
            }

            return (new FetchedChannel(wanted.Channel, null, 1, _endLsn, _endLsn, found.Count), [.. found]);
        }
    }

    public FoundOffset Find(ChannelTime wanted)
    {
        lock (_lock)
        {
            var at = _batches.Find(b => RecordBatch.First(b.Batch).MaxTimestamp >= wanted.Timestamp);
            return wanted.Timestamp == -1 ? new FoundOffset(wanted.Channel, null, _endLsn)
                : wanted.Timestamp == -2 ? new FoundOffset(wanted.Channel, null, 1) { SizeBytes = _batches.Sum(b => b.Batch.Length) }
                : at.Batch is null ? new FoundOffset(wanted.Channel, null)
                : new FoundOffset(wanted.Channel, null, at.FirstLsn, RecordBatch.First(at.Batch).MaxTimestamp);
        }
    }
}
