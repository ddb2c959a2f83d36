using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// The entries of a group that are new or changed. A null value removes the entry. This is its form in the log, on the way to a secondary
/// and, counted from the empty group, in a snapshot.
/// </summary>
/// <param name="Epoch">The group's epoch afterwards.</param>
/// <param name="Assignor">Its assignor afterwards.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ModernGroupChange(int Epoch, string Assignor)
{
    /// <summary>See <see cref="ModernGroup.Members"/>.</summary>
    public IReadOnlyDictionary<string, ModernMember?>? Members { get; init; }

    /// <summary>See <see cref="ModernGroup.Targets"/>.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<TopicAssignment>?>? Targets { get; init; }

    /// <summary>See <see cref="ModernGroup.Subscriptions"/>.</summary>
    public IReadOnlyDictionary<string, Subscription?>? Subscriptions { get; init; }

    /// <summary>See <see cref="ModernGroup.Topics"/>.</summary>
    public IReadOnlyDictionary<Guid, string?>? Topics { get; init; }

    /// <summary>What turns <paramref name="before"/> into <paramref name="after"/>. Null stands for the empty group.</summary>
    public static ModernGroupChange Between(ModernGroup? before, ModernGroup after)
    {
        before ??= ModernGroup.Empty;
        return new(after.Epoch, after.Assignor)
        {
            Members = Between(before.Members, after.Members),
            Targets = Between(before.Targets, after.Targets),
            Subscriptions = Between(before.Subscriptions, after.Subscriptions),
            Topics = Between(before.Topics, after.Topics),
        };
    }

    /// <summary>The group with this change.</summary>
    public ModernGroup ApplyTo(ModernGroup? group)
    {
        group ??= ModernGroup.Empty;
        return new()
        {
            Epoch = Epoch,
            Assignor = Assignor,
            Members = Apply(group.Members, Members),
            Targets = Apply(group.Targets, Targets),
            Subscriptions = Apply(group.Subscriptions, Subscriptions),
            Topics = Apply(group.Topics, Topics),
        };
    }

    /// <summary>
    /// The same change in parts that each fit into one write. A whole group may not, and a secondary must be able to copy it. Members are
    /// removed last, so that the group does not look empty in between.
    /// </summary>
    public IEnumerable<ModernGroupChange> Split()
    {
        const int WholeBytes = 1024 * 1024;
        const int TopicsPerPart = 1_000;
        var none = new ModernGroupChange(Epoch, Assignor);
        return JsonSerializer.SerializeToUtf8Bytes(this, BatonJson.Options).Length <= WholeBytes ? [this] :
        [
            .. (Topics?.Chunk(TopicsPerPart) ?? []).Select(part => none with { Topics = part.ToDictionary() }),
            .. Singly(Subscriptions).Select(part => none with { Subscriptions = part }),
            .. Singly(Targets).Select(part => none with { Targets = part }),
            .. Singly(Members).Select(part => none with { Members = part }),
        ];

        static IEnumerable<Dictionary<string, T?>> Singly<T>(IReadOnlyDictionary<string, T?>? table) =>
            table?.OrderBy(e => e.Value is null).Select(e => new Dictionary<string, T?>([e], StringComparer.Ordinal)) ?? [];
    }

    private static SortedDictionary<TKey, T?>? Between<TKey, T>(
        ImmutableSortedDictionary<TKey, T> before, ImmutableSortedDictionary<TKey, T> after)
        where TKey : notnull
        where T : class
    {
        var changes = new SortedDictionary<TKey, T?>(after.KeyComparer);
        foreach (var (key, value) in TableChanges.Entries(before, after))
        {
            if (value is null || !before.TryGetValue(key, out var known) || !Json(known).AsSpan().SequenceEqual(Json(value)))
            {
                changes.Add(key, value);
            }
        }

        return changes.Count == 0 ? null : changes;

        static byte[] Json(T value) => JsonSerializer.SerializeToUtf8Bytes(value, BatonJson.Options);
    }

    private static ImmutableSortedDictionary<TKey, T> Apply<TKey, T>(
        ImmutableSortedDictionary<TKey, T> table, IReadOnlyDictionary<TKey, T?>? changes)
        where TKey : notnull
        where T : class =>
        changes?.Aggregate(table, (next, e) => e.Value is null ? next.Remove(e.Key) : next.SetItem(e.Key, e.Value)) ?? table;
}
