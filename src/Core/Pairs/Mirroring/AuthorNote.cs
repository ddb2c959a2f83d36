namespace Baton.Core.Pairs.Mirroring;

/// <summary>Tells a secondary, for its timeline, who has changed something at the primary.</summary>
/// <param name="Resource">The topic, group, user, ACL or quota.</param>
/// <param name="By">The principal, as the primary's timeline names it.</param>
public sealed record AuthorNote(string Resource, string By)
{
    /// <summary>The resource of a topic, by its stored name.</summary>
    public static string OfTopic(string name) => $"topic {name}";
}
