using Baton.Core.Access;
using Baton.Core.Runtime.Text;

namespace Baton.Kafka.Messages;

/// <summary>Translates between Kafka's quota entities and Baton's quotas.</summary>
public static class KafkaQuotas
{
    /// <summary>An entity type.</summary>
    public const string User = "user", ClientId = "client-id", Ip = "ip";

    /// <summary>One entry for each entity.</summary>
    public static IEnumerable<QuotaEntry> EntriesOf(IEnumerable<Quota> quotas) => quotas.GroupBy(
        quota => (quota.User, quota.ClientId),
        quota => new QuotaValue(quota.Key, quota.BytesPerSecond.GetValueOrDefault()),
        (entity, values) => new QuotaEntry([.. PartOf(User, entity.User), .. PartOf(ClientId, entity.ClientId)], [.. values]));

    /// <summary>The changes that an alteration asks for; or none, and why it is invalid.</summary>
    public static (IReadOnlyList<Quota> Changes, string? Problem) Read(QuotaAlteration alteration)
    {
        ArgumentNullException.ThrowIfNull(alteration);
        var (entity, operations) = alteration;

        // As in Kafka, any key can be removed.
        Quota[] changes =
        [
            .. operations.Where(o => !o.Remove || Quota.Keys.Contains(o.Key, StringComparer.Ordinal))
                .Select(o => new Quota(o.Key, NameOf(User), NameOf(ClientId), o.Remove ? null : (long)o.Value)),
        ];
        var problem = Check(entity) ?? changes.Select(change => change.Check()).FirstOrDefault(p => p is not null) ?? Check(operations);
        return (problem is null ? changes : [], problem);

        string? NameOf(string type) => entity.FirstOrDefault(part => part.EntityType == type) is { } of ? of.Name ?? Quota.Default : null;
    }

    private static QuotaEntity[] PartOf(string type, string? name) => name is null ? [] : [new(type, name is Quota.Default ? null : name)];

    private static string? Check(IReadOnlyList<QuotaEntity> entity) =>
        entity.FirstOrDefault(part => part.EntityType is not (User or ClientId)) is { } other
            ? $"Entity type '{Names.Shown(other.EntityType)}' is not supported: give {User} or {ClientId}."
        : entity.Count == 0 || entity.DistinctBy(part => part.EntityType, StringComparer.Ordinal).Count() < entity.Count
            ? $"An entity needs one {User}, one {ClientId}, or both."
        : entity.Any(part => part.Name is "") ? "A name is empty: give null for the default."
        : null;

    private static string? Check(IReadOnlyList<QuotaOperation> operations) =>
        operations.DistinctBy(o => o.Key, StringComparer.Ordinal).Count() < operations.Count ? "A key is named twice: name it once."
        : operations.FirstOrDefault(o => !o.Remove && (o.Value > long.MaxValue || o.Value % 1 > 1e-6)) is { } invalid
            ? $"Quota {invalid.Key} must be a whole number of at most {long.MaxValue}."
        : null;
}
