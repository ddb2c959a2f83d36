using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary>Finds and reports the topics whose <see cref="CutoverResult"/> is unclean.</summary>
internal static class UncleanCutover
{
    /// <summary>The topics that had an open transaction in either reading of the source.</summary>
    public static List<string> TopicsOf(SourceActivity first, SourceActivity last) =>
    [
        .. first.Bounds.Concat(last.Bounds).Where(p => p.Value.Stable < p.Value.End).Select(p => p.Key.Topic)
            .Distinct(StringComparer.Ordinal),
    ];

    public static string WarningFor(List<string> topics) =>
        $"{InWords.Few(topics)} may lack a transaction, so no exactly-once Flink job of the source will restore in Baton. To accept the "
        + $"loss afterwards, run `baton topics alter TOPIC --config {TopicCodec.AcceptCutover}` for each topic";
}
