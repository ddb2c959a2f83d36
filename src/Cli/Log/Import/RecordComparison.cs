using System.Buffers.Binary;
using System.Security.Cryptography;
using Baton.Kafka.Records;

namespace Baton.Cli.Log.Import;

/// <summary>
/// Compares the records of one partition, in the order of their offsets. A side that compacts may lack a tombstone, or a record whose key
/// has a later one. It may not lack a key's last value.
/// </summary>
internal sealed class RecordComparison(bool sourceCompacts, bool batonCompacts)
{
    /// <summary>About 40 MB.</summary>
    private const int MaxOpenKeys = 500_000;

    /// <summary>Baton's HTTP API shows timestamps from 1970 to the year 9999.</summary>
    private const long MaxTimestamp = 253_402_300_799_999;

    /// <summary>By the hash of the key: records that one side lacks, and that nothing has replaced so far.</summary>
    private readonly Dictionary<UInt128, (long Offset, bool IsInBaton)> _open = [];

    private long _lastUnreadable = -1;

    public long Equal { get; private set; }

    /// <summary>Records that one side has compacted away.</summary>
    public long Compacted { get; private set; }

    /// <summary>Records that one compacting side lacks, and whose replacement could not be searched for.</summary>
    public long Unchecked { get; private set; }

    public long Differences { get; private set; }

    public string? FirstDifference { get; private set; }

    public bool AwaitsReplacements => _open.Count > 0;

    /// <summary>What each side has at the next offset at which either has a record.</summary>
    public void Add(KafkaRecord? source, KafkaRecord? baton)
    {
        var record = source ?? baton ?? throw new ArgumentNullException(nameof(baton));
        Replace(record);
        if (source is not null && baton is { } copy)
        {
            if (FieldThatDiffers(record, copy) is { } field)
            {
                Differ($"offset {record.Offset} differs in its {field}");
            }
            else
            {
                Equal++;
            }
        }
        else if (!(source is null ? sourceCompacts : batonCompacts))
        {
            Differ(OnlyIn(record.Offset, isInBaton: source is null));
        }
        else if (record is not { Key: { } key, Value: not null })
        {
            // Kafka's cleaner also drops records without a key.
            Compacted++;
        }
        else if (_open.Count < MaxOpenKeys)
        {
            _open[HashOf(key)] = (record.Offset, source is null);
        }
        else
        {
            Unchecked++;
        }
    }

    /// <summary>A later record of either side, which explains why an earlier one of its key is gone.</summary>
    public void Replace(KafkaRecord later)
    {
        if (_open.Count > 0 && later.Key is { } key && _open.Remove(HashOf(key)))
        {
            Compacted++;
        }
    }

    /// <summary>A batch whose keys are unknown, and which may so replace any earlier record.</summary>
    public void AddUnreadable(long offset) => _lastUnreadable = Math.Max(_lastUnreadable, offset);

    /// <summary>Counts what nothing has replaced as differences, unless it lies below <paramref name="start"/> by now.</summary>
    public void Finish(long start)
    {
        foreach (var (offset, isInBaton) in _open.Values.Where(record => record.Offset >= start).OrderBy(record => record.Offset))
        {
            if (offset < _lastUnreadable)
            {
                Unchecked++;
            }
            else
            {
                Differ($"{OnlyIn(offset, isInBaton)}, and no later record has its key");
            }
        }

        _open.Clear();
        _open.TrimExcess();
    }

    public void Differ(string difference) => (Differences, FirstDifference) = (Differences + 1, FirstDifference ?? difference);

    private static string OnlyIn(long offset, bool isInBaton) => $"offset {offset} is only {(isInBaton ? "in Baton" : "at the source")}";

    private static string? FieldThatDiffers(KafkaRecord source, KafkaRecord baton)
    {
        if (!AreEqual(source.Key, baton.Key))
        {
            return "key";
        }

        if (!AreEqual(source.Value, baton.Value))
        {
            return "value";
        }

        if (Math.Clamp(source.Timestamp, 0, MaxTimestamp) != Math.Clamp(baton.Timestamp, 0, MaxTimestamp))
        {
            return "timestamp";
        }

        var sameHeaders = source.Headers.Count == baton.Headers.Count
            && source.Headers.Zip(baton.Headers).All(h => h.First.Key == h.Second.Key && AreEqual(h.First.Value, h.Second.Value));
        return sameHeaders ? null : "headers";
    }

    private static bool AreEqual(ReadOnlyMemory<byte>? a, ReadOnlyMemory<byte>? b) =>
        a.HasValue == b.HasValue && a.GetValueOrDefault().Span.SequenceEqual(b.GetValueOrDefault().Span);

    private static UInt128 HashOf(ReadOnlyMemory<byte> key) => BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(key.Span));
}
