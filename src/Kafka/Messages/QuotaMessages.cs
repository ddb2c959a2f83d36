namespace Baton.Kafka.Messages;

/// <summary>Asks for the quotas of the users, clients or addresses that match.</summary>
public sealed record DescribeClientQuotasRequest(IReadOnlyList<QuotaFilter> Components, bool IsStrict);

/// <summary>Matches entities of one type.</summary>
public sealed record QuotaFilter(string EntityType, sbyte MatchType, string? Match);

/// <summary>The quotas.</summary>
public sealed record DescribeClientQuotasResponse(
    int ThrottleMs, KafkaError Error, string? ErrorMessage, IReadOnlyList<QuotaEntry>? Entries);

/// <summary>The quotas of one entity.</summary>
public sealed record QuotaEntry(IReadOnlyList<QuotaEntity> Entity, IReadOnlyList<QuotaValue> Values);

/// <summary>A user, client or address; the default one where it has no name.</summary>
public sealed record QuotaEntity(string EntityType, string? Name);

/// <summary>One quota.</summary>
public sealed record QuotaValue(string Key, double Value);
