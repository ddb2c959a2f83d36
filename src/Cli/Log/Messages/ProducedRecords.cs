using System.Text.Json.Serialization;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Log.Messages;

/// <summary>The result of <c>topics produce --json</c> with records.</summary>
internal sealed record ProducedRecords(long Messages, IReadOnlyList<ProducedPartition> Partitions, SkippedRecords Skipped);

/// <summary>What one partition has acknowledged.</summary>
internal sealed record ProducedPartition(string Topic, int Partition, long Messages = 0, long? FirstOffset = null, long? LastOffset = null)
{
    public ProducedPartition With(int messages, ProducedMessages written) =>
        this with { Messages = Messages + messages, FirstOffset = FirstOffset ?? written.FirstOffset, LastOffset = written.LastOffset };

    public override string ToString() => Messages switch
    {
        0 => "Produced no messages: the input was empty.",
        1 => $"Produced 1 message to {Topic}-{Partition} at offset {FirstOffset}.",
        _ => $"Produced {Messages} messages to {Topic}-{Partition} at offsets {FirstOffset} to {LastOffset}.",
    };
}

/// <summary>The records that were not produced.</summary>
/// <param name="Reprocessed">Their application writes them again.</param>
/// <param name="Unknown">It may do so.</param>
/// <param name="Unsupported">They are no messages of a topic.</param>
internal sealed record SkippedRecords(long Reprocessed = 0, long Unknown = 0, long Unsupported = 0)
{
    /// <summary>They are of an earlier promotion.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Earlier { get; init; }

    /// <summary>A line for each kind, with what to do.</summary>
    public IEnumerable<string> Notes()
    {
        if (Reprocessed > 0)
        {
            yield return $"Skipped {Lines.Count(Reprocessed, "record")} of transactions whose application processes its input again.";
        }

        if (Unknown > 0)
        {
            yield return $"Skipped {Lines.Count(Unknown, "record")} of transactions whose recovery is unknown. "
                + "If their application does not write them again, produce them with --recovery unknown.";
        }

        if (Earlier > 0)
        {
            yield return $"Skipped {Lines.Count(Earlier, "record")} that an earlier promotion had lost. "
                + "If nobody has put them back, and no application has written them again, produce them with --recovery earlier.";
        }

        if (Unsupported > 0)
        {
            yield return $"Skipped {Lines.Count(Unsupported, "record")}: broadcasts, damaged batches and messages of channels without "
                + "a topic cannot be produced. Their owners must append them over HTTP.";
        }
    }
}
