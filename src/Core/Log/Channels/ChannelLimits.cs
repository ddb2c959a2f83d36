using Baton.Core.Coordination.Transactions;

namespace Baton.Core.Log.Channels;

/// <summary>Bounds of one channel's memory and of one request to it.</summary>
/// <param name="Transactions">Bounds of transactions.</param>
/// <param name="Producers">Clients' producers that are remembered although they are idle. A forgotten one's retry is appended.</param>
/// <param name="SequencesPerProducer">Writes remembered of each. A producer may have that many outstanding.</param>
/// <param name="Broadcasts">Broadcast records remembered, the latest. One that is forgotten and sent again is appended again, under the same broadcast id.</param>
/// <param name="MaxMessages">Messages, or replicated records, of one request.</param>
/// <param name="MaxPayloadBytes">Payload of one message.</param>
/// <param name="MaxKeyLength">Characters of a message's key.</param>
/// <param name="MaxKafkaBatchBytes">Bytes of a Kafka client's record batch, whatever its topic allows.</param>
/// <param name="RecentProducers">Producers that are remembered while they may still retry: of clients, and as many of gateways.</param>
public sealed record ChannelLimits(
    TransactionLimits Transactions,
    int Producers = 10_000,
    int SequencesPerProducer = 5,
    int Broadcasts = 10_000,
    int MaxMessages = 1_000,
    int MaxPayloadBytes = 1 << 20,
    int MaxKeyLength = 1_024,
    int MaxKafkaBatchBytes = ChannelLimits.LargestKafkaBatchBytes,
    int RecentProducers = 100_000)
{
    /// <summary>The default of Kafka's <c>message.max.bytes</c>, by which clients choose theirs.</summary>
    public const int KafkaBatchBytes = (1 << 20) + 12;

    /// <summary>
    /// The largest batch of any topic. Replication of channels sends a batch in base64, a third longer, in a body of 8 MiB at most.
    /// </summary>
    public const int LargestKafkaBatchBytes = 6_000_000;

    /// <summary>The limits of a node that sets none.</summary>
    public static ChannelLimits Default { get; } = new(new TransactionLimits());

    /// <summary>The limits of a channel. Appends to the metadata are bounded by <see cref="Metadata.MetadataBatches"/> instead.</summary>
    public static ChannelLimits Of(string channel) =>
        channel == Cluster.MetadataChannel.Name ? Default with { MaxMessages = int.MaxValue, MaxPayloadBytes = int.MaxValue } : Default;
}
