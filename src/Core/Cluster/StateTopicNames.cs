using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Core.Cluster;

/// <summary>
/// Maintains <see cref="ClusterState.TopicNames"/>. Names only serve people, so they take the room that channels have not reserved, and
/// give it up when channels need it. They never keep a topic from being created, or a failover from being written.
/// </summary>
public static class StateTopicNames
{
    /// <summary>The most that names take, uncompressed. Every route carries them.</summary>
    public const int MaxBytes = 256 * 1024;

    // Quotes, colon and comma.
    private const int EntryBytes = 6;

    /// <summary>
    /// The state, of the same version, with the names of <paramref name="channels"/>, and without names that have no channel or no room.
    /// The same object if nothing changes.
    /// </summary>
    public static ClusterState Update(ClusterState state, params IEnumerable<TopicChannel> channels)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(channels);
        var before = state.TopicNames ?? new Dictionary<string, string>(StringComparer.Ordinal);
        var names = new Dictionary<string, string>(before, StringComparer.Ordinal);
        foreach (var channel in channels)
        {
            if (channel.Topic is { } topic && TopicNameIndex.KeyOf(channel.Name) is { } key)
            {
                names[key] = topic;
            }
        }

        if (names.Count == 0)
        {
            return state;
        }

        var after = Fit(state, names);
        var isSame = after.Count == before.Count && after.All(n => before.GetValueOrDefault(n.Key) == n.Value);
        return isSame ? state : state with { TopicNames = after.Count == 0 ? null : after };
    }

    private static Dictionary<string, string> Fit(ClusterState state, Dictionary<string, string> names)
    {
        var keys = state.Channels.Where(c => c.Value.TopicId is not null).Select(c => TopicNameIndex.KeyOf(c.Key))
            .ToHashSet(StringComparer.Ordinal);
        var room = Math.Min(MaxBytes, StateSize.MaxChannelBytes - StateSize.ReservedBytes(state));

        // Without its entry a hashed name is only unreadable, but a restored topic's channel would pass for another topic's partition.
        var wanted = names.Where(n => keys.Contains(n.Key) && TopicNameIndex.NeedsEntry(n.Key, n.Value))
            .OrderBy(n => TopicNameIndex.IsHashed(n.Key))
            .ThenBy(n => n.Value.Length)
            .ThenBy(n => n.Key, StringComparer.Ordinal);
        var kept = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, name) in wanted)
        {
            room -= key.Length + name.Length + EntryBytes;
            if (room < 0)
            {
                break;
            }

            kept[key] = name;
        }

        return kept;
    }
}
