using Baton.Core.Access;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>The quotas of a source that Baton can apply, and a sentence for each of the others.</summary>
internal sealed record ImportedQuotas(List<Quota> Quotas, List<string> Problems)
{
    public static ImportedQuotas Of(IEnumerable<QuotaEntry> source)
    {
        var imported = new ImportedQuotas([], []);
        foreach (var (entity, (key, value)) in source.SelectMany(entry => entry.Values, (entry, one) => (entry.Entity, one)))
        {
            var (quotas, problem) = KafkaQuotas.Read(new QuotaAlteration(entity, [new(key, value, Remove: false)]));
            imported.Quotas.AddRange(quotas);
            if (problem is not null)
            {
                var names = entity.Select(part => part.Name is null ? $"the default {part.EntityType}" : $"{part.EntityType} {part.Name}");
                var reason = Quota.Keys.Contains(key, StringComparer.Ordinal) ? problem.TrimEnd('.') : "Baton limits only byte rates";
                imported.Problems.Add(
                    FormattableString.Invariant($"the quota of {string.Join(" and ", names)} ({key}={value}) will not apply: {reason}"));
            }
        }

        imported.Problems.Sort(StringComparer.Ordinal);
        return imported;
    }
}
