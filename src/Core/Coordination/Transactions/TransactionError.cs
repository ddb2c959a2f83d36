namespace Baton.Core.Coordination.Transactions;

/// <summary>Why the coordinator refuses a request. The numbers are Kafka's.</summary>
public enum TransactionError
{
    /// <summary>It does not.</summary>
    None = 0,

    /// <summary>The offsets are too many, or their metadata is too long.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>The request exceeds a limit: see <see cref="TransactionDecision.Exceeded"/>.</summary>
    PolicyViolation = 44,

    /// <summary>No ongoing transaction includes that, or the transaction ended the other way.</summary>
    InvalidTxnState = 48,

    /// <summary>The transactional id has expired, or belongs to another producer id.</summary>
    InvalidProducerIdMapping = 49,

    /// <summary>The previous transaction is not complete, or the request was overtaken. Clients retry.</summary>
    ConcurrentTransactions = 51,

    /// <summary>A forced promotion lies between the producer's InitProducerId and now. Clients abort, and initialise again.</summary>
    UnknownProducerId = 59,

    /// <summary>The transactional id has a later epoch.</summary>
    ProducerFenced = 90,
}
