using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Restore;

/// <summary>Brings a <see cref="RestorableTopic"/> back, with its logs, configs and group offsets.</summary>
/// <param name="Name">The name that it had.</param>
/// <param name="TopicId">The id that it had. Its new id is the LSN of this command.</param>
/// <param name="NewName">Another name for it, as Kafka clients will call it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RestoreTopic([property: JsonRequired] string Name, [property: JsonRequired] long TopicId, string? NewName = null)
    : MetadataCommand
{
    /// <summary>Its name in the metadata afterwards.</summary>
    public string Target() => NewName is null ? Name : KafkaNames.TopicOf(NewName);
}

/// <summary>
/// Deletes or retires a topic, and keeps it as a <see cref="RestorableTopic"/>. The metadata leader writes it in place of its
/// <see cref="Removal"/>, whose meaning is fixed by the logs of earlier versions.
/// </summary>
/// <param name="Name">The topic.</param>
/// <param name="ClusterId">The cluster whose metadata this is.</param>
/// <param name="TopicId">Only if this is its id.</param>
/// <param name="Retires">It stands for a <see cref="RetireTopic"/>.</param>
/// <param name="MirrorVersion">See <see cref="RetireTopic.MirrorVersion"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SoftDeleteTopic(
    [property: JsonRequired] string Name,
    [property: JsonRequired] string ClusterId,
    long? TopicId = null,
    bool Retires = false,
    long? MirrorVersion = null) : MetadataCommand
{
    /// <summary>What stands for <paramref name="command"/>; null if that removes no topic.</summary>
    public static SoftDeleteTopic? For(MetadataCommand command, string clusterId) => command switch
    {
        DeleteTopic c => new(c.Name, clusterId, c.TopicId),
        RetireTopic c => new(c.Name, clusterId, c.TopicId, Retires: true, c.MirrorVersion),
        _ => null,
    };

    /// <summary>The command that it stands for.</summary>
    public MetadataCommand Removal() => Retires ? new RetireTopic(Name, TopicId ?? 0, MirrorVersion) : new DeleteTopic(Name, TopicId);
}

/// <summary>As <see cref="MirrorTopic"/>, but the new copy continues in the logs of a <see cref="RestorableTopic"/>.</summary>
/// <param name="TopicId">The id that the deleted copy had.</param>
/// <param name="Topic">The restored topic as the primary has it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RestoreMirroredTopic([property: JsonRequired] long TopicId, [property: JsonRequired] PortableTopic Topic)
    : MetadataCommand;

/// <summary>Drops a <see cref="RestorableTopic"/> whose logs are no longer retained.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ForgetDeletedTopic([property: JsonRequired] long TopicId) : MetadataCommand;

/// <summary>Stores a restore's record, in the same append as the changes of its step.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PutRestore([property: JsonRequired] RestoreRecord Restore) : MetadataCommand;

/// <summary>Drops a restore's record.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ForgetRestore([property: JsonRequired] string Id) : MetadataCommand;

/// <summary>
/// Makes a topic that an undo brings back <see cref="TopicLifecycle.Restoring"/>. It follows the topic's <see cref="RestoreTopic"/> in
/// the same append, so no node has seen a topic with that id open.
/// </summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record HoldTopic([property: JsonRequired] string Name, [property: JsonRequired] RestoreRun Run) : MetadataCommand;
