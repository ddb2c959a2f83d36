using Baton.Core.Metadata;

namespace Baton.Node.Metadata;

/// <summary>Splits many commands into appends.</summary>
internal static class MetadataBatches
{
    /// <summary>Bytes of the commands of one append. One command has at most 1 MiB.</summary>
    private const int MaxAppendBytes = 4 * 1024 * 1024;

    public static IEnumerable<List<MetadataCommand>> Of(IEnumerable<MetadataCommand> commands)
    {
        var (batch, bytes) = (new List<MetadataCommand>(), 0);
        foreach (var command in commands)
        {
            batch.Add(command);
            bytes += MetadataCodec.Encode(command).Length;
            if (batch.Count == MetadataLimits.MaxCommandsPerRequest || bytes >= MaxAppendBytes)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}
