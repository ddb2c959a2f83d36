using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Topics;

/// <summary>One round of a barrier, of about a second at most. Returns whether <paramref name="secondary"/> has passed it.</summary>
internal delegate Task<bool> TryPassBarrierAsync(CutBarrier barrier, string secondary, bool needsNewAcks);

/// <summary>
/// Holds the end of an import back until every secondary has it. So a promoted secondary on which a topic is still importing may import it
/// again: no producer was given an offset of it.
/// <code>
/// step                                          the topic here   on a secondary that is promoted after the step
/// wait for the records and the groups' offsets  importing        importing
/// write TopicImport.BeginEnding                 importing        importing, or whole and writable
/// wait for that                                 importing        whole and writable
/// the caller writes the end                     writable         whole and writable
/// </code>
/// <para>
/// A round that has to wait ends with SecondaryBehind, and a repeated request continues. Until then an ending topic still takes imported
/// records, which a promotion may lose.
/// </para>
/// </summary>
internal sealed class ImportCutover(
    MetadataStore store,
    MetadataLog log,
    ICluster cluster,
    TryPassBarrierAsync tryPassAsync,
    IOptions<ClusterSettings> settings,
    TimeProvider time)
{
    /// <summary>Like a barrier's round, well below <c>Gateway:AttemptTimeoutMs</c>. The client repeats its request.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private volatile Awaited _awaited = new(0, []);

    /// <summary>Returns when the imports that these commands end may end. It does not wait for the skipped secondaries.</summary>
    /// <exception cref="ApiException">SecondaryBehind; as <see cref="MetadataStore.WriteAsync"/>.</exception>
    public async Task PrepareAsync(IReadOnlyList<MetadataCommand> commands, IReadOnlyList<string> skipped, CancellationToken ct)
    {
        if (store.Cached.Mirror is null || !commands.Any(command => store.Cached.FindFinishedBy(command) is not null))
        {
            return;
        }

        var configuration = await ReadConfigurationAsync(ct);
        var secondaries = ReplicateRoles.TargetsOf(configuration, settings.Value.Id).Except(skipped, StringComparer.Ordinal).ToList();
        if (secondaries.Count == 0 || TopicsIn(store.Cached).Count == 0)
        {
            return;
        }

        if (store.CheckRole() is { } refusal)
        {
            throw refusal.ToExceptionWithRetryAfter();
        }

        var limit = new TimeLimit(Timeout, time);
        if (!TopicsIn(store.Cached).TrueForAll(topic => topic.Lifecycle.HasBegunToEnd))
        {
            await WaitAsync("the configs and group offsets");
            var begin = MetadataWrite.Decided(head => [.. TopicsIn(head).Select(TopicImport.BeginEnding)]);
            await store.WriteAsync(begin with { Level = WriteLevel.Durable }, ct);
        }

        await WaitAsync("the end of the import");

        List<TopicState> TopicsIn(MetadataState state) =>
            [.. commands.Select(state.FindFinishedBy).OfType<TopicState>().Where(topic => configuration!.Topics?.Matches(topic) == true)];

        async Task WaitAsync(string what)
        {
            var state = store.Cached;
            var topics = TopicsIn(state);
            var lsn = LsnWith(state, topics);
            foreach (var secondary in secondaries)
            {
                await WaitForRecordsAsync(topics, secondary);
                if (!await WaitForMetadataAsync(lsn, secondary, limit, ct))
                {
                    throw Behind(topics, secondary, $"{what} of {InWords.Few(topics.ConvertAll(NameOf))}");
                }
            }
        }
    }

    /// <summary>Returns when a secondary has the records of a restore's copies, and a cut with <paramref name="lsn"/>.</summary>
    /// <exception cref="ApiException">SecondaryBehind.</exception>
    public async Task WaitForCopiesAsync(List<TopicState> copies, long lsn, string secondary, CancellationToken ct)
    {
        if (copies.Count > 0)
        {
            await WaitForRecordsAsync(copies, secondary);
        }

        if (!await WaitForMetadataAsync(lsn, secondary, new TimeLimit(Timeout, time), ct) || IsAbsent(secondary))
        {
            throw CopyUnconfirmed(secondary);
        }
    }

    /// <summary>Whether a secondary has stopped mirroring the metadata.</summary>
    public bool IsAbsent(string secondary) => log.Mirror.Secondaries.ProblemOf(secondary) is not null;

    /// <summary>The imports that wait for an operator. A secondary leaves them to its primary.</summary>
    public IEnumerable<ServiceProblem> Problems()
    {
        if (store.Cached is not { Mirror.IsCopy: false } state)
        {
            return [];
        }

        var ended = MirroredImports.Ended(state);
        return
        [
            .. ended.Select(topic => new ServiceProblem(
                ServiceProblem.Import,
                topic,
                $"A promotion or a detach has ended the import of topic {topic}, which stays read-only.",
                $"Run `baton import abort --include {topic}` and import it again. If the source is lost, add --keep to make it writable.")),
            .. state.Imports().Where(topic => topic.Lifecycle.HasBegunToEnd).Select(NameOf).Except(ended, StringComparer.Ordinal)
                .Select(topic => new ServiceProblem(
                    ServiceProblem.Pending,
                    topic,
                    $"The cutover of topic {topic} has not finished, so it is still read-only.",
                    $"If none is running, run `baton import cutover --include {topic}` again.")),
        ];
    }

    private static string NameOf(TopicState topic) => topic.KafkaName;

    private static ApiException Behind(List<TopicState> topics, string secondary, string what) =>
        topics.Exists(topic => topic.Lifecycle is TopicLifecycle.Restoring)
            ? CopyUnconfirmed(secondary)
            : new ApiException(
                ApiErrorCode.SecondaryBehind,
                $"cluster {secondary} has not confirmed {what}. Imported topics stay read-only until it has. `baton status` shows why "
                + $"it is behind. If it is gone, run `baton detach {secondary}`. Then run this command again, which continues.");

    private static ApiException CopyUnconfirmed(string secondary) => new(
        ApiErrorCode.SecondaryBehind,
        $"cluster {secondary} has not confirmed the copy. `baton status` shows why. If it is gone, run `baton detach {secondary}`.");

    private async Task<ReplicateConfiguration?> ReadConfigurationAsync(CancellationToken ct)
    {
        try
        {
            return await cluster.ReplicateConfigurationAsync(ct);
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"no import was ended: cannot read the replicate configuration: {e.Message}")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    /// <summary>
    /// An LSN at which the metadata of these topics was as it is in <paramref name="state"/>. A repeated request gets the same, so that a
    /// secondary with a steady lag reaches it.
    /// </summary>
    private long LsnWith(MetadataState state, List<TopicState> topics)
    {
        var (before, now) = (_awaited, new Awaited(state.LastLsn, [.. topics.SelectMany(topic => TopicImport.MetadataOf(state, topic))]));
        return (_awaited = before.Metadata.SequenceEqual(now.Metadata) ? before : now).Lsn;
    }

    private async Task WaitForRecordsAsync(List<TopicState> topics, string secondary)
    {
        var names = topics
            .SelectMany(t => Enumerable.Range(0, t.PartitionCount).Select(p => KeyValuePair.Create(t.ChannelOf(p), $"{NameOf(t)}-{p}")))
            .DistinctBy(partition => partition.Key, StringComparer.Ordinal)
            .ToDictionary(StringComparer.Ordinal);
        var barrier = new CutBarrier(names.Keys, unplaced: []);

        // A secondary without a whole cut may have given up a log that it had acknowledged.
        if (!await tryPassAsync(barrier, secondary, needsNewAcks: log.Mirror.Secondaries.Of(secondary)?.Coverage != CutCoverage.AllTopics))
        {
            var left = InWords.Few([.. barrier.Left.Keys.Select(channel => names[channel])]);
            throw Behind(topics, secondary, $"the imported records of {left}");
        }
    }

    private async Task<bool> WaitForMetadataAsync(long lsn, string secondary, TimeLimit limit, CancellationToken ct)
    {
        var progress = log.Mirror.Secondaries;
        while (progress.Moved is var moved && (progress.Of(secondary)?.Lsn ?? 0) < lsn)
        {
            if (limit.Left is not { Ticks: > 0 } left)
            {
                return false;
            }

            await Waits.ForAnyAsync([moved], left, time, ct);
        }

        return true;
    }

    private sealed record Awaited(long Lsn, IReadOnlyList<object> Metadata);
}
