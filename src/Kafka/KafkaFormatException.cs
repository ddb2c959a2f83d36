using Baton.Core.Runtime.Limits;

namespace Baton.Kafka;

/// <summary>Bytes that are not what they should be. The one exception of all that reads Kafka's formats.</summary>
public sealed class KafkaFormatException : Exception
{
    /// <summary>Bytes that are wrong by <paramref name="error"/>.</summary>
    public KafkaFormatException(KafkaError error, string message, Exception? inner = null)
        : base(message, inner) => Error = error;

    /// <summary>What a client is told.</summary>
    public KafkaError Error { get; }

    /// <summary>The limit that they exceed, if that is what is wrong.</summary>
    public Limit? Limit { get; init; }
}
