using System.Globalization;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Cluster.Moves;

/// <summary>The planned moves at the start of a rebalance. <c>Copies</c> is the stored name of the replica moves.</summary>
internal sealed record RebalanceCounts(int Copies, int Leaders)
{
    public int Left => Copies + Leaders;
}

internal sealed record CancelNote(DateTimeOffset At);

/// <summary>The notes of the cluster's single rebalance operation. Notes outlive a run, so each note's name includes its run.</summary>
internal sealed class RebalanceRun(OperationStore operations, TimeProvider time)
{
    public const string OperationId = "rebalance";

    /// <summary>Requests that the current run ends. Null if none is running.</summary>
    public async Task<OperationHead?> CancelAsync(CancellationToken ct)
    {
        if (await operations.ReadHeadAsync(OperationId, ct) is not { Running: true } head)
        {
            return null;
        }

        await operations.KeepNoteAsync(OperationId, NoteOf("cancel", head), new CancelNote(time.GetUtcNow()), ct);
        return head;
    }

    public async Task<bool> IsCancelledAsync(CancellationToken ct) =>
        await operations.ReadNoteAsync<CancelNote>(OperationId, NoteOf("cancel", await HeadAsync(ct)), ct) is not null;

    /// <summary>Stores the counts unless this run has some already, and returns the stored ones.</summary>
    public async Task<RebalanceCounts> KeepCountsAsync(RebalanceCounts counts, CancellationToken ct) =>
        await operations.KeepNoteAsync(OperationId, NoteOf("rebalance", await HeadAsync(ct)), counts, ct);

    private Task<OperationHead> HeadAsync(CancellationToken ct) => operations.RequireHeadAsync(OperationId, ct);

    private static string NoteOf(string what, OperationHead head) =>
        string.Create(CultureInfo.InvariantCulture, $"{what}-{head.FirstAttempt}");
}
