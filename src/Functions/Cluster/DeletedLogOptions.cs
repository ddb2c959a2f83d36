using Baton.Core.Http.Messages;

namespace Baton.Functions.Cluster;

/// <summary>How long the log of a deleted channel stays in the storage.</summary>
/// <param name="Retention"><c>Wal:RetainDeletedMs</c>. Until then <c>baton wal dump</c> can read the log.</param>
internal sealed record DeletedLogOptions(TimeSpan Retention)
{
    public static DeletedLogOptions From(IConfiguration configuration) => new(TimeSpan.FromMilliseconds(
        configuration.Whole("Wal:RetainDeletedMs", DeletedTopicChannels.DefaultRetainMs, min: 0, max: 100L * 366 * 24 * 60 * 60 * 1_000)));
}
