using Baton.Core.Recovery;

namespace Baton.Functions.Recovery;

internal enum RecoveryResult
{
    /// <summary>The step is done, or its transfer is running.</summary>
    Done,

    /// <summary>No response, or the node is not ready. The step may have run, and can be retried.</summary>
    NoAnswer,

    /// <summary>Rejected; a retry would not help.</summary>
    Refused,

    /// <summary>The session ended from outside, and nothing was done.</summary>
    Ended,

    /// <summary>The pin retains more than <c>Recovery:MaxRetainedBytes</c>.</summary>
    HoldsTooMuch,
}

/// <summary>A step's result, with the values that its kind has.</summary>
/// <param name="Result">How it ended.</param>
/// <param name="Reason">Why it is not done.</param>
/// <param name="Replica">Handshake: what the replica has.</param>
/// <param name="History">Handshake: what the log has.</param>
/// <param name="InLog">Handshake and verify: the log's record at the compared LSN.</param>
/// <param name="OfReplica">Verify: the replica's record there.</param>
/// <param name="Lsn">
/// Connect: the committed LSN just before. Verify: the LSN before the replica's first, if it starts after the target; else 0.
/// Other steps: the LSN found or reached.
/// </param>
/// <param name="Bytes">Transfers: what the replica has fetched for this request.</param>
/// <param name="Outside">If the session has ended: the replica's stored sender, if any.</param>
internal sealed record StepOutcome(
    RecoveryResult Result,
    string Reason = "",
    ReplicaPosition? Replica = null,
    RetainedHistory? History = null,
    RecordMark? InLog = null,
    RecordMark? OfReplica = null,
    long Lsn = 0,
    long Bytes = 0,
    ReplicaSender? Outside = null)
{
    public static StepOutcome Done { get; } = new(RecoveryResult.Done);
}
