using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Restore;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Metadata.Topics;

/// <summary><c>topics create</c>, <c>alter</c> and <c>delete</c>.</summary>
internal static class TopicChangeCommands
{
    private const string CreateNotes = """
        Omitted options take the cluster's defaults.
        """;

    private const string AlterNotes = """
        A change that expires records or starts compaction prints a warning to standard error. The command
        asks only if standard input and standard error are a terminal.

        So does a shorter file.delete.delay.ms, or a new or shorter max.compaction.lag.ms. But if the topic
        has removed records that can still be restored, or the deadline would erase a deleted topic of its
        name, a script needs --yes too.

        The count is an estimate. It counts offsets, of which transactions, compaction and promotions leave
        some unused. It goes by the messages' timestamps, while retention goes by the time of the append.
        """;

    private const string DeleteNotes = """
        The groups' offsets on the topic are deleted too. `baton topics restore` brings both back for a
        limited time, which max.compaction.lag.ms can shorten. `baton topics erase` ends it.
        """;

    private static readonly Argument<string> Topic = new("topic") { Description = "The topic's name." };

    private static readonly Argument<string[]> Topics = new("topic") { Description = "One or more topics. All are changed, or none." };

    private static readonly Option<int?> Partitions =
        new("--partitions") { Description = $"The resulting number of partitions. 1 to {MetadataLimits.MaxPartitionsPerTopic}." };

    private static readonly Option<int?> Factor = new("--replication-factor", "--copies")
    {
        Description = $"Replicas of each partition, the leader's included. 1 to {MetadataLimits.MaxReplicationFactor}.",
    };

    private static readonly Option<bool> DryRun =
        new("--dry-run") { Description = "Only show the changes, and how many records would expire." };

    public static Command Create() => ClusterCommand.Create(
        "create", "Create a topic.", CreateAsync, Topic, Partitions, Factor, ConfigChanges.Set, Confirmation.Yes, ClusterCommand.Reason)
        .WithNotes(CreateNotes);

    public static Command Alter() => ClusterCommand.Create(
        "alter",
        "Change the configs or the replication factor of topics, or give them more partitions. "
        + "Asks if removed records could no longer be restored, and at a terminal also if records would expire.",
        AlterAsync,
        Topics,
        ConfigChanges.Set,
        ConfigChanges.Delete,
        Partitions,
        Factor,
        DryRun,
        Confirmation.Yes,
        ClusterCommand.Reason).WithNotes(AlterNotes);

    public static Command Delete() =>
        ClusterCommand.Create(
            "delete", "Delete a topic with all its records.", DeleteAsync, Topic, Confirmation.Yes, ClusterCommand.Reason)
            .WithNotes(DeleteNotes);

    /// <summary>Writes commands on the topics of these Kafka names.</summary>
    public static async Task<MetadataCommandsResponse> WriteAsync(
        Asked asked, List<MetadataCommand> commands, IEnumerable<string> names, CancellationToken ct)
    {
        try
        {
            return await MetadataClient.WriteAsync(asked.Cluster, commands, ct);
        }
        catch (NoAnswerException e)
        {
            throw new CannotLookException(e.Message, "The change may have been made: check with `baton topics` before you retry.");
        }
        catch (RefusedException e)
        {
            // The coordinator may name a topic as it is stored.
            throw names.Aggregate(e, (refusal, name) => refusal.WithName(KafkaNames.TopicOf(name), name));
        }
    }

    private static async Task<int> CreateAsync(Asked asked, CancellationToken ct)
    {
        var name = asked.Parsed.GetValue(Topic);
        if (!KafkaNames.IsValid(name))
        {
            throw new RefusedException(Printable.Plain(KafkaNames.InvalidTopic(name)));
        }

        var changes = ConfigChanges.Of(asked.Parsed.GetValue(ConfigChanges.Set), []);
        ConfigChanges.Check(changes, [(name, TopicConfigRules.None)]);
        var stored = KafkaNames.TopicOf(name);
        var config = TopicCodec.ForName(TopicConfigRules.After(TopicConfigRules.None, changes), name);
        var deadlineMs = RestoreWindow.DeadlineOf(config);
        if (await RestoreLoss.OfDeletedAsync(asked.Cluster, name, deadlineMs, Machine.Time.GetUtcNow(), ct) is { } loss)
        {
            // Scripts delete and create a topic to empty it.
            await WarnAsync(loss.Warnings);
            if (Machine.IsTerminal && !await Confirmation.AskAsync(asked, name, "An erased topic cannot be restored.", ct))
            {
                return ExitCode.Wrong;
            }
        }

        var configOrNone = config.Count > 0 ? config : null;
        var create = new CreateTopic(stored, asked.Parsed.GetValue(Partitions), asked.Parsed.GetValue(Factor), configOrNone);
        await WriteAsync(asked, [create], [name], ct);
        await ConfigChanges.WarnAsync(name, TopicConfigRules.None, changes);
        asked.Say($"Created topic {name}.");
        try
        {
            return await TopicsCommand.ShowAsync(asked, name, isNew: true, ct);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden))
        {
            // Create does not include Describe.
            asked.Print(new { Name = stored, KafkaName = name }, () => asked.Say($"It is not shown: {e.Message}"));
            return ExitCode.Clean;
        }
    }

    private static async Task<int> AlterAsync(Asked asked, CancellationToken ct)
    {
        var changes = ConfigChanges.Of(asked.Parsed.GetValue(ConfigChanges.Set), asked.Parsed.GetValue(ConfigChanges.Delete));
        var (partitions, factor) = (asked.Parsed.GetValue(Partitions), asked.Parsed.GetValue(Factor));
        if (changes.Count == 0 && partitions is null && factor is null)
        {
            throw new CannotLookException("Nothing to change.", "Give --config, --delete-config, --partitions or --replication-factor.");
        }

        var listings = new List<TopicListing>();
        foreach (var name in asked.Parsed.GetValue(Topics)!.Distinct(StringComparer.Ordinal))
        {
            listings.Add(await TopicListing.ReadAsync(asked.Cluster, name, ct));
        }

        var topics = listings.ConvertAll(listing => listing.Topics[0]);
        if (changes.Count > 0 && topics.Exists(topic => topic.HidesConfigs))
        {
            throw new RefusedException("this needs the right AlterConfigs on the topics.") { Code = nameof(ApiErrorCode.Forbidden) };
        }

        ConfigChanges.Check(changes, topics.ConvertAll(t => (KafkaNames.Of(t), t.Config)));
        var expiry = await WarnOfExpiryAsync(asked, listings, changes, ct);
        var losses = await WarnOfLossesAsync(asked, listings, changes, ct);
        if (asked.Parsed.GetValue(DryRun))
        {
            return await DryRunAsync(asked, topics, changes, expiry, losses);
        }

        // Scripts that were written before the questions have no --yes. Only a change that erases what is kept now stops them.
        var (doubted, what) = losses.Find(loss => loss.IsAtStake || Machine.IsTerminal) is { } first
            ? (first.Topic, "What this change erases cannot be restored.")
            : (Machine.IsTerminal ? expiry.FirstOrDefault()?.Topic : null, "Removed records can be restored only in the restore window.");
        if (doubted is not null && !await Confirmation.AskAsync(asked, doubted, what, ct))
        {
            return ExitCode.Wrong;
        }

        var commands = new List<MetadataCommand>();
        foreach (var topic in topics)
        {
            commands.AddRange(changes.Count > 0 ? [new UpdateTopicConfig(topic.Name, changes)] : []);
            commands.AddRange(factor is { } replicas ? [new SetReplicationFactor(topic.Name, replicas)] : []);
            commands.AddRange(partitions is { } count ? [new GrowTopic(topic.Name, count)] : []);
        }

        var names = topics.ConvertAll(KafkaNames.Of);
        var written = await WriteAsync(asked, commands, names, ct);
        foreach (var topic in topics)
        {
            await ConfigChanges.WarnAsync(KafkaNames.Of(topic), topic.Config, changes);
        }

        asked.Print(written, () => asked.Say($"Altered {(names.Count == 1 ? "topic" : "topics")} {string.Join(", ", names)}."));
        return ExitCode.Clean;
    }

    private static async Task<List<ExpiryPreview>> WarnOfExpiryAsync(
        Asked asked, List<TopicListing> listings, Dictionary<string, string?> changes, CancellationToken ct)
    {
        var previews = new List<ExpiryPreview>();
        foreach (var listing in listings)
        {
            if (await ExpiryPreview.ReadAsync(asked.Cluster, listing, changes, ct) is { } preview)
            {
                previews.Add(preview);
                await WarnAsync(preview.Warnings());
            }
        }

        return previews;
    }

    private static async Task<List<RestoreLoss>> WarnOfLossesAsync(
        Asked asked, List<TopicListing> listings, Dictionary<string, string?> changes, CancellationToken ct)
    {
        var losses = new List<RestoreLoss>();
        foreach (var listing in listings)
        {
            if (await RestoreLoss.ReadAsync(asked.Cluster, listing, changes, ct) is { } loss)
            {
                losses.Add(loss);
                await WarnAsync(loss.Warnings);
            }
        }

        return losses;
    }

    private static async Task WarnAsync(IEnumerable<string> lines) =>
        await ExitCode.SayAsync(string.Join(Environment.NewLine, lines.Select(Printable.Plain)));

    private static async Task<int> DryRunAsync(
        Asked asked, List<TopicView> topics, Dictionary<string, string?> changes, List<ExpiryPreview> expiry, List<RestoreLoss> losses)
    {
        var rows = new List<Change>();
        foreach (var topic in topics)
        {
            var name = KafkaNames.Of(topic);
            rows.AddRange(changes.Select(c => new Change(name, c.Key, topic.Config.GetValueOrDefault(c.Key), c.Value)));
            AddNumber(name, Partitions, topic.Partitions.Count, topic.Partitions.Count + 1, MetadataLimits.MaxPartitionsPerTopic);
            AddNumber(name, Factor, topic.ReplicationFactor, 1, MetadataLimits.MaxReplicationFactor);
            await ConfigChanges.WarnAsync(name, topic.Config, changes);
        }

        asked.Print(new { DryRun = true, Changes = rows, Expiry = expiry, RestoreLosses = losses }, () =>
        {
            rows.ForEach(row => asked.Say($"{row.Topic}: {row.Setting} from {row.From ?? "the default"} to {row.To ?? "the default"}"));
            asked.Say("Dry run: nothing was changed. The cluster checks its role and its capacity only in a real run.");
        });
        return ExitCode.Clean;

        void AddNumber(string name, Option<int?> option, int now, int min, int max)
        {
            if (asked.Parsed.GetValue(option) is { } wanted)
            {
                rows.Add(wanted >= min && wanted <= max
                    ? new Change(name, option.Name.TrimStart('-'), Lines.Number(now), Lines.Number(wanted))
                    : throw new RefusedException($"{option.Name} is {wanted}, and topic {name} has {now}: give {min} to {max}."));
            }
        }
    }

    private static async Task<int> DeleteAsync(Asked asked, CancellationToken ct)
    {
        var given = asked.Parsed.GetValue(Topic)!;
        var topic = (await TopicListing.ReadAsync(asked.Cluster, given, ct)).Topics[0];
        var name = KafkaNames.Of(topic);
        var what = $"Topic {name} will be deleted with all records of its {Lines.Count(topic.Partitions.Count, "partition")}, "
            + "here and on every secondary that mirrors it.";
        if (RestoreWindow.DeadlineOf(topic.Config) is { } deadlineMs)
        {
            await WarnAsync(
            [
                $"Warning: topic {name} has max.compaction.lag.ms={DurationText.Format(deadlineMs)}. If it holds a replaced value, all of "
                + "it is erased when that value is due, perhaps at once. `baton topics --deleted` then shows until when it is restorable.",
            ]);
        }

        if (!await Confirmation.AskAsync(asked, given, what, ct))
        {
            return ExitCode.Wrong;
        }

        // With the id, a topic that was created again while the operator typed is not deleted.
        var written = await WriteAsync(asked, [new DeleteTopic(topic.Name, topic.TopicId)], [name], ct);
        asked.Print(written, () => asked.Say($"Deleted topic {name}."));
        return ExitCode.Clean;
    }

    /// <summary>A line of a dry run. Null is the default.</summary>
    private sealed record Change(string Topic, string Setting, string? From, string? To);
}
