using System.Text.Json.Serialization;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Metadata;

/// <summary>Replaces the <see cref="MirrorState"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetMirrorState([property: JsonRequired] MirrorState State) : MetadataCommand;

/// <summary>Creates the copy of a primary's topic. An existing topic of the name becomes the copy, and keeps its channels.</summary>
/// <param name="Topic">
/// The topic as the primary has it. The copy gets its generation, and so its channel names, where those are free.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MirrorTopic([property: JsonRequired] PortableTopic Topic) : MetadataCommand;

/// <summary>Deletes a topic but keeps its channels, as a <see cref="RetiredTopic"/>.</summary>
/// <param name="Name">The topic.</param>
/// <param name="TopicId">Only if this is its id.</param>
/// <param name="MirrorVersion">Only while the topics are copies, at this <see cref="MirrorState.Version"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RetireTopic([property: JsonRequired] string Name, [property: JsonRequired] long TopicId, long? MirrorVersion = null)
    : MetadataCommand;

/// <summary>Gives up the channels of a <see cref="RetiredTopic"/>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DropRetiredTopic([property: JsonRequired] long TopicId) : MetadataCommand;

/// <summary>A change of groups or transactions that takes effect with the next <see cref="SetCut"/>.</summary>
/// <param name="Index">Its place among them. 0 drops what an interrupted sync has left.</param>
/// <param name="Command">The change.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record StageCommand([property: JsonRequired] int Index, [property: JsonRequired] MetadataCommand Command) : MetadataCommand;

/// <summary>Applies the staged commands at once.</summary>
/// <param name="Staged">How many there are.</param>
/// <param name="Retired">Only with this many retired topics: one that was retired meanwhile lacks its records.</param>
/// <param name="Cut">The cut that they lead to; null if the secondary may lack their records.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetCut([property: JsonRequired] int Staged, [property: JsonRequired] int Retired, MirrorCut? Cut = null)
    : MetadataCommand;
