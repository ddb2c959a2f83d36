namespace Baton.Gateway.Kafka;

/// <summary>What a producer is told when a promotion has lost its transaction.</summary>
internal enum LostTransactionError
{
    /// <summary>Fenced for Kafka Streams and for clients that cannot bump their epoch; abortable for all others.</summary>
    Auto,

    /// <summary>The application aborts, and continues with the same producer.</summary>
    Abortable,

    /// <summary>The application creates a new producer.</summary>
    Fenced,
}
