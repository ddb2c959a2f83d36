using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>
/// The form of topic names: <c>[a-z0-9][a-z0-9._-]{0,47}</c>. A "_v" counts as three characters, since the names of the topic's channels
/// are that much longer: <see cref="PartitionChannels"/>.
/// </summary>
public static class TopicNames
{
    /// <summary>Characters of the longest name: the channel's suffix, <c>-999-g999999999</c>, fits behind it.</summary>
    public const int MaxLength = 48;

    /// <summary>Whether <paramref name="name"/> can be a topic's.</summary>
    public static bool IsValid(string? name) => Names.IsValidId(name) && PartitionChannels.Dotted(name!).Length <= MaxLength;
}
