namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Undoes the partial work of one kind of operation when <see cref="OperationSweep"/> abandons it. If that fails, the operation keeps
/// running, and the next sweep retries.
/// </summary>
internal interface IAbandonedOperation
{
    public string Kind { get; }

    /// <summary>Must be idempotent. Returns a sentence for operators about the resulting state, or null.</summary>
    public Task<string?> UndoAsync(string operationId, CancellationToken cancellationToken);
}
