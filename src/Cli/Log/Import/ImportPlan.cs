using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>A selected topic in both clusters.</summary>
/// <param name="Name">Its Kafka name.</param>
/// <param name="Source">Null if the source has none of that name any more.</param>
/// <param name="Target">Null if Baton has none of that name.</param>
internal sealed record PlannedTopic(string Name, SourceTopic? Source, TopicView? Target)
{
    public const string StartOver = "To start over, run `baton import abort --include TOPIC` and import it again";

    /// <summary>Null until <see cref="ImportPlan.WithConfigsAsync"/>.</summary>
    public ImportedConfigs? Configs { get; init; }

    /// <summary>Why Baton did not create or change it.</summary>
    public string? Refusal { get; init; }

    public bool IsImporting => Mark is not null;

    /// <summary>Why it cannot be imported; null if it can.</summary>
    public string? Problem => Refusal ?? this switch
    {
        { Source: null } => "the source no longer has it, or this user may not describe it. `baton import abort` ends its import",
        { Target: not null, IsImporting: false } =>
            "Baton has a topic of this name that is not being imported. If that was cut over, leave it out with --exclude. "
            + "Otherwise delete it first",
        { Target: { } target } when Source.Mismatch(Mark!, target.Partitions.Count) is { } mismatch => $"{mismatch}. {StartOver}",
        _ when !KafkaNames.IsValid(Name) => "its name is not valid in Baton",
        { Source.PartitionCount: > MetadataLimits.MaxPartitionsPerTopic } =>
            $"it has {Source.PartitionCount} partitions, and a topic in Baton has at most {MetadataLimits.MaxPartitionsPerTopic}",
        _ => null,
    };

    /// <summary>The configs in which the existing topic differs from the source's.</summary>
    public Dictionary<string, string?> ConfigChanges =>
        Target is null || Configs is null ? [with(StringComparer.Ordinal)] : Configs.ChangesOf(Target.Config);

    /// <summary>What it has or gets in Baton; null for the cluster's default.</summary>
    public int? ReplicationFactor => Target?.ReplicationFactor
        ?? (Source is { ReplicationFactor: > 0 and var factor } ? Math.Min(factor, MetadataLimits.MaxReplicationFactor) : null);

    /// <summary>The source does not show the topic that Baton's was copied from, nor a successor of it.</summary>
    public bool IsSourceUnknown => Source is null || (Mark is { } mark && SourceTopic.ClusterIdIn(mark) != Source.ClusterId);

    private string? Mark => (Target?.Lifecycle() as TopicLifecycle.Importing)?.Source;

    public bool HasInBaton(SourcePartition partition) => partition.Index < Target?.Partitions.Count;
}

/// <summary>The selected topics. The two clusters hold all state of an import, so any command can read it anew.</summary>
/// <param name="Topics">By name.</param>
/// <param name="Defaults">Baton's.</param>
/// <param name="Existing">All topics in Baton.</param>
internal sealed record ImportPlan(IReadOnlyList<PlannedTopic> Topics, TopicDefaults Defaults, IReadOnlyList<TopicView> Existing)
{
    private const int MaxRunning = 8;

    /// <summary>The topics without a problem.</summary>
    public IEnumerable<PlannedTopic> Usable => Topics.Where(topic => topic.Problem is null);

    public List<SourcePartition> Partitions => [.. Usable.SelectMany(topic => topic.Source!.Partitions)];

    public static async Task<ImportPlan> ReadAsync(ImportSession session, CancellationToken ct)
    {
        var metadata = await session.ReadAsync((source, end) => source.MetadataAsync(null, end), ct);
        var listing = await session.Target.TopicsAsync(ct);
        var sources = SourceTopic.AllOf(metadata).ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        var targets = listing.Topics.ToLookup(KafkaNames.Of, StringComparer.Ordinal);
        var importedFromHere = listing.Topics.Where(topic =>
            topic.Lifecycle() is TopicLifecycle.Importing import && SourceTopic.ClusterIdIn(import.Source) == (metadata.ClusterId ?? ""));
        var topics = sources.Keys.Union(importedFromHere.Select(KafkaNames.Of), StringComparer.Ordinal)
            .Where(session.Filter.Matches)
            .Order(StringComparer.Ordinal)
            .Select(name => new PlannedTopic(name, sources.GetValueOrDefault(name), targets[name].FirstOrDefault()));
        return new([.. topics], listing.Defaults, listing.Topics);
    }

    /// <summary>The refusal for a selection without any topic.</summary>
    public static RefusedException NoTopic(ImportSession session) =>
        new($"the source has no topic that this user may describe and that is selected ({session.Filter}). Patterns take * and ?.");

    /// <summary>The names of the topics; null if the command line selects all, and so also those that do not exist yet.</summary>
    public List<string>? SelectedNames(ImportSession session) => session.Filter == TopicFilter.All ? null : [.. Topics.Select(t => t.Name)];

    public ImportPlan Only(Func<PlannedTopic, bool> keeps) => this with { Topics = [.. Topics.Where(keeps)] };

    public async Task<ImportPlan> WithConfigsAsync(ImportSession session, CancellationToken ct)
    {
        string[] names = [.. Usable.Select(topic => topic.Name)];
        IReadOnlyDictionary<string, IReadOnlyList<DescribedConfig>>? described = null;
        try
        {
            described = names.Length == 0 ? null : await session.ReadAsync((source, end) => source.DescribeConfigsAsync(names, end), ct);
        }
        catch (SourceException e) when (e.Error == KafkaError.UnsupportedVersion)
        {
            // Each topic gets a note that says so.
        }

        return this with { Topics = [.. Topics.Select(topic => topic.Problem is null ? WithConfigs(topic) : topic)] };

        PlannedTopic WithConfigs(PlannedTopic topic) => described?.ContainsKey(topic.Name) == false
            ? topic with { Source = null }
            : topic with { Configs = ImportedConfigs.Of(described?[topic.Name], Defaults) };
    }

    /// <summary>Gives Baton the topics, partitions and configs of the source. Returns the plan with what Baton has then.</summary>
    public async Task<ImportPlan> ApplyAsync(ImportSession session, CancellationToken ct)
    {
        if (session.IsDryRun)
        {
            return this with { Topics = [.. Topics.Select(topic => topic with { Refusal = RefusalOf(topic) })] };
        }

        var refusals = new string?[Topics.Count];
        await Parallel.ForAsync(
            0,
            Topics.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct },
            async (index, end) =>
            {
                try
                {
                    if (CommandsFor(Topics[index]) is { Count: > 0 } commands)
                    {
                        await session.Target.ChangeAsync(commands, end);
                    }
                }
                catch (RefusedException e) when (e.Code != nameof(ApiErrorCode.ReplicateViolation))
                {
                    refusals[index] = e.Message.TrimEnd('.');
                }
            });

        // The result counts, not the response: a retry, or another import, is refused for what has been done already.
        var targets = (await session.Target.TopicsAsync(ct)).Topics.ToLookup(KafkaNames.Of, StringComparer.Ordinal);
        var applied = Topics.Select(topic => topic with { Target = targets[topic.Name].FirstOrDefault() }).Select((topic, index) =>
            CommandsFor(topic).Count > 0 ? topic with { Refusal = refusals[index] ?? "it was changed in Baton meanwhile" } : topic);
        return this with { Topics = [.. applied] };
    }

    // A topic that could be created with these partitions and configs can also be changed to have them.
    private static string? RefusalOf(PlannedTopic topic) =>
        topic.Problem ?? MetadataRules.CheckAll(MetadataState.Empty, CommandsFor(topic with { Target = null }))?.Detail.TrimEnd('.');

    private static List<MetadataCommand> CommandsFor(PlannedTopic topic)
    {
        if (topic is not { Problem: null, Source: { } source })
        {
            return [];
        }

        if (topic.Target is not { } target)
        {
            var config = TopicCodec.ForImport(topic.Configs!.Values, source.Mark, topic.Name);
            return [new CreateTopic(KafkaNames.TopicOf(topic.Name), source.PartitionCount, topic.ReplicationFactor, config)];
        }

        var commands = new List<MetadataCommand>();
        if (topic.ConfigChanges is { Count: > 0 } changes)
        {
            commands.Add(new UpdateTopicConfig(target.Name, changes));
        }

        if (source.PartitionCount > target.Partitions.Count)
        {
            commands.Add(new GrowTopic(target.Name, source.PartitionCount) { ImportId = target.TopicId });
        }

        return commands;
    }
}
