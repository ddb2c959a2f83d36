using System.Security.Cryptography;
using Baton.Core.Api;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>
/// The batches that a client has under way, in a line for each partition, in the order in which they came. Several of a line are sent at
/// once. Idempotent producers have numbered theirs, by which a leader keeps them in order; the others are numbered here.
/// </summary>
internal sealed class BatchLines
{
    private const int AtOnce = KafkaBatch.MostUnderWay;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, int Partition), Line> _lines = [];

    /// <summary>A stamp for one batch alone.</summary>
    public static string SingleStamp() => new KafkaStamp(NewProducerId(), 0, 0).ToHeader();

    /// <summary>The place of the batch that has just come. Whoever has it leaves it when the batch has its answer.</summary>
    /// <param name="topic">Its topic.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="records">How many records it has.</param>
    public Place Enter(string topic, int partition, int records)
    {
        lock (_lock)
        {
            var key = (topic, partition);
            var line = _lines.GetValueOrDefault(key) ?? (_lines[key] = new Line(key, Task.FromResult(KafkaError.None)));
            return line.Enter(this, records);
        }
    }

    // The numbers behind a batch that was not written lead on from nothing: the next ones begin anew, behind all that are under way.
    private void Break(Line line, Task<KafkaError> left)
    {
        lock (_lock)
        {
            line.IsBroken = true;
            if (_lines.GetValueOrDefault(line.Key) == line)
            {
                _ = ForgetAsync(_lines[line.Key] = new Line(line.Key, line.Last == left ? KnownAsync(left) : line.Last));
            }
        }
    }

    // A client may name any number of partitions that are not there.
    private async Task ForgetAsync(Line line)
    {
        await line.Last;
        lock (_lock)
        {
            if (line.IsUnused)
            {
                _lines.Remove(line.Key);
            }
        }
    }

    // What comes behind the last one comes from a client that has been told.
    private static async Task<KafkaError> KnownAsync(Task<KafkaError> left)
    {
        await left;
        return KafkaError.None;
    }

    /// <summary>
    /// An id for a producer, of 62 random bits: nobody else has it, and nobody has to remember it.
    /// </summary>
    public static long NewProducerId() => (long)(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) >> 2);

    /// <summary>A batch's place in its line.</summary>
    /// <param name="lines">All lines.</param>
    /// <param name="line">Its own.</param>
    /// <param name="before">Ends when all batches before it have their answers.</param>
    /// <param name="ready">Ends when it may be sent.</param>
    /// <param name="sequence">Number of its first record.</param>
    internal sealed class Place(BatchLines lines, Line line, Task<KafkaError> before, Task ready, int sequence) : IDisposable
    {
        private readonly TaskCompletionSource<KafkaError> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private KafkaError _failure;

        /// <summary>Ends when all batches before it have their responses: the error for which the client sends one of them again.</summary>
        public Task<KafkaError> Before => before;

        /// <summary>Ends when it may be sent.</summary>
        public Task Ready => ready;

        /// <summary>A batch before it was not written: its number leads on from nothing.</summary>
        public bool IsBroken => line.IsBroken;

        /// <summary>Its number, for a batch that has none.</summary>
        public string Stamp => new KafkaStamp(line.ProducerId, 0, sequence).ToHeader();

        /// <summary><see cref="Before"/> of the next batch.</summary>
        public Task<KafkaError> Left => _left.Task;

        /// <summary>The batch is not written under its number, so the numbers of later ones are void.</summary>
        public void Break() => lines.Break(line, Left);

        /// <summary>The batch gets an error for which its client sends it again. Later ones must not be written before that.</summary>
        public void Fail(KafkaError error)
        {
            _failure = error;
            Break();
        }

        // One that is refused may have its answer before others that came earlier, and those behind it must not overtake them.
        public void Dispose() => _ = LeaveAsync();

        private async Task LeaveAsync()
        {
            var earlier = await before;
            _left.TrySetResult(earlier == KafkaError.None ? _failure : earlier);
        }
    }

    /// <summary>The batches for one partition.</summary>
    internal sealed class Line((string Topic, int Partition) key, Task<KafkaError> last)
    {
        private readonly Task?[] _latest = new Task?[AtOnce];
        private volatile bool _isBroken;
        private long _entered;
        private int _sequence;
        private Task? _first;

        public (string Topic, int Partition) Key => key;

        public long ProducerId { get; } = NewProducerId();

        public bool IsUnused => _first is null;

        public bool IsBroken
        {
            get => _isBroken;
            set => _isBroken = value;
        }

        /// <summary>Ends when the latest batch has its answer.</summary>
        public Task<KafkaError> Last { get; private set; } = last;

        // An older leader accepts any sequence of an unknown producer, even in a pipelined batch: the first batch goes alone.
        public Place Enter(BatchLines lines, int records)
        {
            var place = new Place(lines, this, Last, _latest[_entered % AtOnce] ?? _first ?? Last, _sequence);
            _first ??= place.Left;
            _latest[_entered++ % AtOnce] = Last = place.Left;
            _sequence = (_sequence + records) & int.MaxValue;
            return place;
        }
    }
}
