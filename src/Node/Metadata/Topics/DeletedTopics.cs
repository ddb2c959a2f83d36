using System.Collections.Concurrent;
using Baton.Core.Access;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Topics;

/// <summary>Keeps deleted topics restorable for as long as the control plane retains their logs, or a deadline allows.</summary>
internal sealed class DeletedTopics(
    MetadataCopy copy,
    ControlPlaneClient controlPlane,
    IOptions<ClusterSettings> cluster,
    IOptions<MirrorSettings> mirror,
    TimeProvider time)
{
    /// <summary>When a value was first replaced in the deleted topics that this node has searched, by their ids; null for never.</summary>
    public ConcurrentDictionary<long, DateTimeOffset?> FirstReplacements { get; } = [];

    /// <summary>The commands with each removal of a topic made restorable.</summary>
    public IReadOnlyList<MetadataCommand> MakeRestorable(IReadOnlyList<MetadataCommand> commands) =>
        [.. commands.Select(c => SoftOf(c) ?? c)];

    /// <summary>Those that a caller may describe, in the order of their deletion.</summary>
    public IReadOnlyList<DeletedTopicView> List(MetadataState state, Rights rights)
    {
        // Until a topic has been searched for replaced values, its deadline is shown as counting from its deletion.
        var deadlines = Deadlines(state, unsearched: topic => topic.DeletedAt);
        return
        [
            .. from topic in state.Restorable.All
               where rights.Allow(AclOperation.Describe, AclResource.Topic, topic.KafkaName())
               let until = deadlines.TryGetValue(topic.TopicId, out var at) && at < ExpiryOf(topic) ? at : ExpiryOf(topic)
               select new DeletedTopicView(
                   topic.Name, topic.KafkaName(), topic.TopicId, topic.Partitions, topic.WasRetired, topic.DeletedAt, until)
               {
                   DeadlineMs = RestoreWindow.DeadlineOf(topic.Config),
                   ReplacedBy = state.FindReplacing(topic.Origin) is { IsOneTopic: false } restore ? restore.Id : null,
               },
        ];
    }

    /// <summary>Those that a deadline has ended, and that nothing keeps.</summary>
    public List<RestorableTopic> Overdue(MetadataState state)
    {
        var now = time.GetUtcNow();
        var due = Deadlines(state, unsearched: _ => null).Where(d => d.Value <= now).Select(d => state.Restorable.Find(d.Key)!);
        return [.. due.Where(topic => TopicRemnants.KeptFor(state, topic) is null)];
    }

    /// <summary>The commands that drop those whose time is over.</summary>
    public IEnumerable<MetadataCommand> Expired()
    {
        var now = time.GetUtcNow();
        return copy.State.Restorable.All.TakeWhile(t => t.DeletedAt + controlPlane.RetainDeleted <= now)
            .Where(t => ExpiryOf(t) <= now).Select(t => new ForgetDeletedTopic(t.TopicId));
    }

    private IReadOnlyDictionary<long, DateTimeOffset> Deadlines(MetadataState state, Func<RestorableTopic, DateTimeOffset?> unsearched) =>
        TopicRemnants.Deadlines(state, topic => FirstReplacements.TryGetValue(topic.TopicId, out var at) ? at : unsearched(topic));

    private SoftDeleteTopic? SoftOf(MetadataCommand command) =>
        SoftDeleteTopic.For(command, cluster.Value.Id) is { } soft && RetentionOf(soft.Retires) > TimeSpan.Zero ? soft : null;

    private DateTimeOffset ExpiryOf(RestorableTopic topic) => topic.DeletedAt + RetentionOf(topic.WasRetired);

    // The logs of a retired topic count as deleted only once its channels are dropped.
    private TimeSpan RetentionOf(bool isRetired) =>
        controlPlane.RetainDeleted + TimeSpan.FromMilliseconds(isRetired ? mirror.Value.RetainRetiredMs : 0);
}
