using Baton.Core.Runtime.Limits;

namespace Baton.Core.Metadata;

/// <summary>Splits many commands into appends. An append is atomic, so it is one block, and Azure's blocks have at most 4 MiB.</summary>
public static class MetadataBatches
{
    /// <summary>More than a record's header, time tick, producer id and sequence.</summary>
    private const int RecordOverheadBytes = 96;

    /// <summary>Bytes of one append, counted by <see cref="SizeOf"/>.</summary>
    public static Limit WriteBytes { get; } = new(
        "metadata_write_bytes", 4_100_000, "Send fewer commands or offsets at once. Split a group whose assignment is this large.");

    /// <summary>What a command of <paramref name="encodedBytes"/> takes in an append.</summary>
    public static long SizeOf(int encodedBytes) => encodedBytes + RecordOverheadBytes;

    /// <summary>The commands in order, in appends that hold the log's lock only briefly.</summary>
    public static IEnumerable<IReadOnlyList<MetadataCommand>> Of(IEnumerable<MetadataCommand> commands) =>
        commands.Chunk(MetadataLimits.MaxCommandsPerRequest)
            .SelectMany(some => Split(some, c => SizeOf(MetadataCodec.Encode(c).Length), WriteBytes.Max));

    /// <summary>The items in order, in runs of at most <paramref name="maxBytes"/>. A larger item is a run of its own.</summary>
    public static IEnumerable<IReadOnlyList<T>> Split<T>(IEnumerable<T> items, Func<T, long> sizeOf, long maxBytes)
    {
        var (run, bytes) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            var size = sizeOf(item);
            if (run.Count > 0 && bytes + size > maxBytes)
            {
                yield return run;
                (run, bytes) = ([], 0);
            }

            run.Add(item);
            bytes += size;
        }

        if (run.Count > 0)
        {
            yield return run;
        }
    }
}
