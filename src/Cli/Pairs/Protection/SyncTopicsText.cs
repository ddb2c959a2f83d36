using Baton.Cli.Monitoring.Doctor;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs.Protection;

/// <summary>What commands say of the topics that are chosen for RPO 0, and of a schema registry's topic that is not.</summary>
internal static class SyncTopicsText
{
    private const string What = "RPO 0 topics";
    private const string Schemas = SyncTopicsStatus.SchemasTopic;

    /// <summary>One line for each kind of protection; none if no topic is chosen.</summary>
    public static IEnumerable<string> Lines(SyncTopicsStatus? status) => Findings(status).Select(Line);

    public static string Line(Finding finding) => $"{finding.What}: {finding.Detail} {finding.Fix}".TrimEnd();

    /// <summary>The chosen topics, and the registry's.</summary>
    /// <param name="mirror">The status of either cluster.</param>
    /// <param name="secondary">For the command that would mirror the registry's topic.</param>
    public static IEnumerable<Finding> Findings(MirrorStatus mirror, string secondary)
    {
        const string Risk = "After a promotion a registry may issue a schema id again, and consumers would misread messages.";
        const string Choose = $"`baton rpo 0 --topic {Schemas}`";
        Finding[] registry = mirror.SchemasRisk switch
        {
            null => [],
            TopicProtection.NotMirrored =>
            [
                new("schemas", Verdict.Note, $"{Schemas} is not mirrored. {Risk}",
                    $"On the primary, run `baton attach {secondary} {OptionsWithSchemas(mirror.Topics!)}`, and then {Choose}."),
            ],
            _ => [new("schemas", Verdict.Note, $"{Schemas} is mirrored without RPO 0. {Risk}", $"On the primary, run {Choose}.")],
        };
        return Findings(mirror.SyncTopics).Concat(registry);
    }

    /// <summary>The chosen topics, by their protection.</summary>
    public static IEnumerable<Finding> Findings(SyncTopicsStatus? status) => status switch
    {
        null => [],
        { Topics: [] } => [new(What, Verdict.Note, $"no topic matches {InWords.Few(status.Patterns)} yet.")],
        _ => status.Topics.GroupBy(t => t.Protection, t => t.Name).OrderBy(g => g.Key).Select(g => Of(g.Key, InWords.Few([.. g]))),
    };

    private static Finding Of(TopicProtection protection, string topics) => protection switch
    {
        TopicProtection.Safe => new(What, Verdict.Ok, $"safe in every promotion: {topics}."),
        TopicProtection.NoSecondary => new(
            What, Verdict.Note, $"not safe without a secondary: {topics}.", "Their writes go on, and wait again after `baton attach`."),
        TopicProtection.NotMirrored => new(
            What, Verdict.Wrong, $"not safe, because not mirrored: {topics}.", "Run `baton attach` with a wider --include."),
        TopicProtection.Asynchronous => new(
            What, Verdict.Wrong, $"not safe while the primary continues alone: {topics}.",
            "Their writes go on, and wait again once the secondary has caught up."),
        TopicProtection.PartialHistory => new(
            What, Verdict.Wrong, $"older records are not safe: {topics}.",
            "The secondary was attached with --since. This ends when the primary has deleted those records too."),
        _ => new(What, Verdict.Wrong, $"not safe yet: {topics}.", "A secondary is not known to have all their earlier records."),
    };

    private static string OptionsWithSchemas(TopicFilter filter)
    {
        var include = TopicFilter.MatchesAny(filter.Include, Schemas) ? filter.Include : [.. filter.Include, Schemas];
        var exclude = filter.Exclude.Where(pattern => !TopicFilter.MatchesAny([pattern], Schemas));
        return string.Join(' ', include.Select(p => $"--include '{p}'").Concat(exclude.Select(p => $"--exclude '{p}'")));
    }
}
