using System.Text.Json.Serialization;
using Baton.Core.Cluster;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Http.Messages;

/// <summary><c>POST /channels/{ch}/messages</c>.</summary>
/// <param name="Messages">One or more messages, appended together, in order.</param>
/// <param name="Producer">Makes the write idempotent.</param>
/// <schema name="messages">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AppendRequest(IReadOnlyList<MessageBody> Messages, ProducerStamp? Producer = null) : IRequestBody
{
    /// <summary>A Kafka client's record batch in place of messages; it has a body form of its own.</summary>
    [JsonIgnore]
    public KafkaBatch? Kafka { get; init; }
}

/// <summary>One message of a write.</summary>
/// <param name="Payload">Up to 1 MiB. It may be a part of a larger buffer that is used again after the write.</param>
/// <param name="VChannel">Its logical stream, of this channel.</param>
/// <param name="Key">Its key.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
[method: JsonConstructor]
public sealed record MessageBody(ReadOnlyMemory<byte>? Payload, [property: JsonPropertyName("vchannel")] string? VChannel = null, string? Key = null)
{
    /// <summary>A message whose content is all of <paramref name="Payload"/>.</summary>
    public MessageBody(byte[] Payload, string? VChannel = null, string? Key = null)
        : this(new ReadOnlyMemory<byte>(Payload), VChannel, Key)
    {
    }
}

/// <summary>
/// A producer id and the sequence of its write. A retry with both appends nothing and gets the same response. A different request with both
/// gets 409.
/// </summary>
/// <param name="Id">The producer.</param>
/// <param name="Sequence">
/// Increases with each write. Null if the producer sends none; the write is then not deduplicated, and every retry is appended.
/// </param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ProducerStamp(string Id, long? Sequence = null)
{
    /// <summary>A hash of what the request writes, which the leader adds. It tells a retry from a reused sequence. 0 for none.</summary>
    [JsonIgnore]
    public long Digest { get; init; }

    /// <summary>The error for a request whose id and sequence another request has used.</summary>
    public ApiError Reused() => ApiError.Conflict(
        $"producer {Id} has already used sequence {Sequence} for a different request. Nothing was written: "
            + "send this one with a new producer id, or with a sequence above the producer's latest");
}

/// <summary>A durable write.</summary>
public sealed record AppendResponse(long FirstLsn, long LastLsn, long TimeTick, long Term)
{
    /// <summary>For a Kafka batch: the first LSN that is retained.</summary>
    public long? StartLsn { get; init; }

    /// <summary>For a Kafka batch in a topic with LogAppendTime: the timestamp of its records, in Unix milliseconds.</summary>
    public long? AppendTimeMs { get; init; }
}

/// <summary>What a read sees.</summary>
public enum Isolation
{
    /// <summary>No open or rolled-back transaction; a transaction's messages appear together at its commit.</summary>
    Committed,

    /// <summary>Every record as it stands in the log.</summary>
    All,
}

/// <summary>The result of a read.</summary>
/// <param name="Messages">In log order.</param>
/// <param name="NextLsn">The next LSN to read.</param>
/// <param name="LastLsn">The last durable LSN of the channel.</param>
public sealed record ReadResponse(IReadOnlyList<ReadMessage> Messages, long NextLsn, long LastLsn);

/// <summary>One record as a reader sees it.</summary>
/// <param name="Lsn">Its LSN; a message of a committed transaction keeps its own.</param>
/// <param name="TimeTick">Its time tick.</param>
/// <param name="Type">What it is.</param>
/// <param name="VChannel">Its logical stream.</param>
/// <param name="Key">Its key.</param>
/// <param name="Payload">Content (base64 in JSON).</param>
/// <param name="TxnId">Its transaction.</param>
/// <param name="KeepaliveMs">Of a begin.</param>
/// <param name="BroadcastId">Its broadcast.</param>
/// <param name="CommitLsn">Where it became visible, if by a commit.</param>
/// <param name="Source">Where it was replicated from.</param>
public sealed record ReadMessage(
    long Lsn,
    long TimeTick,
    WalRecordType Type,
    [property: JsonPropertyName("vchannel")] string? VChannel,
    string? Key,
    byte[] Payload,
    long? TxnId = null,
    long? KeepaliveMs = null,
    long? BroadcastId = null,
    long? CommitLsn = null,
    SourcePosition? Source = null)
{
    /// <summary>
    /// Of a <see cref="WalRecordType.KafkaBatch"/>, which only clusters send each other: how many LSNs it takes, the last being <see
    /// cref="Lsn"/>.
    /// </summary>
    public int? Positions { get; init; }

    /// <summary>Producer id and sequence, which only clusters send each other, so that a retry at the target is recognised.</summary>
    public ProducerStamp? Producer { get; init; }

    /// <summary>What a Kafka client has said of its message; absent on others.</summary>
    public KafkaProperties? Kafka { get; init; }
}

/// <summary>What Kafka's messages have beside key and payload.</summary>
/// <param name="At">The producer's time.</param>
/// <param name="IsNull">It has no value, which is not the same as an empty one: where topics are compacted, it deletes its key.</param>
/// <param name="KeyBytes">The key, where it is no text (base64 in JSON).</param>
/// <param name="Headers">In their order; names may come twice.</param>
public sealed record KafkaProperties(
    DateTimeOffset At, bool? IsNull = null, byte[]? KeyBytes = null, IReadOnlyList<KafkaHeader>? Headers = null);

/// <summary>A header of a Kafka message.</summary>
public sealed record KafkaHeader(string Name, byte[]? Value);

/// <summary><c>POST /channels/{ch}/transactions</c>. Keepalive 0 or absent is the node's default; below 1 ms otherwise is refused.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record BeginTransactionRequest(long KeepaliveMs = 0) : IRequestBody;

/// <summary>An open transaction.</summary>
public sealed record BeginTransactionResponse(long TxnId, DateTimeOffset ExpiresAt);

/// <summary><c>POST /channels/{ch}/open</c>: control plane only.</summary>
/// <param name="Term">The term to lead at; above every term that this node or the log has seen.</param>
/// <param name="Replicas">Node ids of the followers.</param>
public sealed record OpenChannelRequest(long Term, IReadOnlyList<string>? Replicas = null) : IRequestBody;

/// <summary>
/// <c>POST /channels/open</c>: control plane only. What the node leads now, as far as it may not know; answered 202 at once, and opened behind the answer. A channel at a term that the node has seen is left as it is, so
/// the same again, or late, changes nothing. One call, however many channels.
/// </summary>
/// <param name="Channels">The channels with their terms.</param>
/// <schema name="channels">maxItems: 20000</schema>
public sealed record OpenChannelsRequest(IReadOnlyList<ChannelAtTerm> Channels) : IRequestBody;

/// <summary>202 of <c>POST /channels/open</c>.</summary>
/// <param name="News">
/// How many channels the node opens now, because it had not seen them at these terms and was not about to open them.
/// </param>
public sealed record OpenChannelsResponse(int News);

/// <summary>A channel and a term at which a node should lead it, or cannot lead it.</summary>
public sealed record ChannelAtTerm(string Channel, long Term);

/// <summary><c>POST /channels/{ch}/close</c>: control plane only. Closes if open at this term or below.</summary>
public sealed record CloseChannelRequest(long Term) : IRequestBody;

/// <summary>A channel on a node.</summary>
/// <param name="Channel">Its name.</param>
/// <param name="Role">leader, replica or none.</param>
/// <param name="Term">The term at which the channel is open on this node.</param>
/// <param name="LastLsn">Last durable LSN.</param>
/// <param name="LastTimeTick">Time tick of the last record, which may still be in flight to storage.</param>
/// <param name="ReplicateRole">The cluster's replication role according to the channel's own log.</param>
/// <param name="Checkpoint">The replicate checkpoint of a secondary.</param>
/// <param name="OpenTransactions">Ids of open transactions.</param>
/// <param name="LastConfirmedLsn">Everything up to here is durable and no open transaction began before it.</param>
/// <param name="Replicas">On a leader: the nodes that follow it now.</param>
/// <param name="Following">On a replica: how it follows.</param>
public sealed record ChannelStatus(
    string Channel,
    string Role,
    long Term,
    long LastLsn,
    long LastTimeTick,
    ClusterRole ReplicateRole,
    ReplicateCheckpoint? Checkpoint,
    IReadOnlyList<long> OpenTransactions,
    long LastConfirmedLsn,
    IReadOnlyList<ReplicaStatus>? Replicas = null,
    FollowState? Following = null)
{
    /// <summary>True if no client has written to the channel; absent otherwise.</summary>
    public bool? IsUnused { get; init; }
}

/// <summary>A replica as its leader sees it.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Mode">When it gets a batch.</param>
/// <param name="FlushedLsn">The last LSN that it has reported on disk.</param>
/// <param name="LagRecords">How many durable records it lacks.</param>
public sealed record ReplicaStatus(string NodeId, ReplicaMode Mode, long FlushedLsn, long LagRecords);

/// <summary><c>POST /channels/{ch}/control</c>: one vchannel's copy of a broadcast. Idempotent by broadcast id and vchannel.</summary>
/// <param name="BroadcastId">The broadcast.</param>
/// <param name="VChannel">
/// The vchannel to append to. For a configuration change it is the channel itself, or the control vchannel on the first channel.
/// </param>
/// <param name="Message">The message.</param>
public sealed record ControlRequest(
    long BroadcastId, [property: JsonPropertyName("vchannel")] string VChannel, BroadcastMessage Message) : IRequestBody;

/// <summary>
/// A durable control message. For a configuration change, every earlier broadcast record in this channel has been acked to the control
/// plane.
/// </summary>
/// <param name="Ack">Where it stands.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Duplicate">The message had already been appended; this is the original response.</param>
/// <param name="RolledBackTxnIds">Transactions that a forced configuration ended.</param>
/// <param name="LastReplicated">The replicate checkpoint just before a configuration change.</param>
public sealed record ControlResponse(
    BroadcastAck Ack, long Term, bool Duplicate, IReadOnlyList<long> RolledBackTxnIds, ReplicateCheckpoint? LastReplicated)
{
    /// <summary>With lastReplicated: records that the source deleted before they could be sent; absent if there are none.</summary>
    public IReadOnlyList<LsnRange>? Missing { get; init; }

    /// <summary>True if no client has written to the channel; absent otherwise.</summary>
    public bool? IsUnused { get; init; }
}

/// <summary><c>POST /channels/{ch}/replicate</c>: records of the source channel, in its order.</summary>
/// <param name="ClusterId">Source cluster.</param>
/// <param name="Channel">Source channel.</param>
/// <param name="Records">
/// The records, with their source positions and the source's names. A request without records asks for the channel's position.
/// </param>
public sealed record ReplicateRequest(string ClusterId, string Channel, IReadOnlyList<ReadMessage> Records) : IRequestBody
{
    /// <summary>
    /// In a request without records, if the sender once followed this channel: the last record that it replicated from it.
    /// </summary>
    public ReplicateCheckpoint? Followed { get; init; }
}

/// <summary>The result of a replicate request. All records are durable or were duplicates.</summary>
public sealed record ReplicateResponse(int Appended, int Ignored, ReplicateCheckpoint? Checkpoint, long LastLsn)
{
    /// <summary>For a request without records: what the channel has.</summary>
    public TargetKnowledge? Knowledge { get; init; }
}

/// <summary>What a channel has of other clusters' records, so that a source knows where to start and what to skip.</summary>
/// <param name="Taken">One entry for each channel that it follows or followed.</param>
/// <param name="IsWhole">If true, anything not in taken was never replicated. If false, that is unknown.</param>
/// <param name="HoldsFollowed">
/// The channel has the record that the source says it replicated from it. If not, the channel's log was lost and recreated.
/// </param>
/// <param name="OpenTxnId">The partly received replicated transaction; absent if there is none.</param>
public sealed record TargetKnowledge(IReadOnlyList<TakenHistory> Taken, bool IsWhole, bool HoldsFollowed, long? OpenTxnId = null);
