using Baton.Core.Runtime;
using Baton.Storage.Wal;

namespace Baton.Node.Log;

/// <summary>
/// Finds out whether a leader was replaced, by whichever of two storage services responds. A table row has the present term, and is the
/// cheaper call. The leader's open segment confirms the term if it is not sealed, but a seal may be another channel's takeover. Such a
/// leader needs the table for its next write too.
/// </summary>
internal sealed class TermCheck(TimeProvider time)
{
    /// <summary>After this, the other service is asked too.</summary>
    private static readonly TimeSpan SlowCall = TimeSpan.FromMilliseconds(100);

    /// <summary>For how long the blob is asked first, after it has responded in the table's place.</summary>
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 250, MaxMs: 8_000);

    private volatile TableFailure? _failure;

    private bool AvoidsTable => _failure is { } last && time.GetElapsedTime(last.At) < Backoff.Step(last.Earlier);

    /// <summary>Whether the leader still leads. If the blob does not confirm that, the result or the exception is the table's.</summary>
    /// <param name="askTable">Whether the row has no later term.</param>
    /// <param name="askBlob">Whether the segment is open.</param>
    public async Task<bool> RunAsync(Func<Task<bool>> askTable, Func<Task<bool>> askBlob)
    {
        var (table, blob) = AvoidsTable ? (null, ConfirmsAsync(askBlob)) : (askTable(), (Task<bool>?)null);
        await ((Task)(table ?? blob!)).WaitAsync(SlowCall, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (blob is { IsCompletedSuccessfully: true } && await blob)
        {
            return true;
        }

        table ??= askTable();
        if (!table.IsCompletedSuccessfully)
        {
            blob ??= ConfirmsAsync(askBlob);
            await Task.WhenAny(table, blob);
            if (!table.IsCompletedSuccessfully && await blob)
            {
                _failure = AvoidsTable ? _failure : new TableFailure(time.GetTimestamp(), (_failure?.Earlier + 1) ?? 0);
                return true;
            }
        }

        var leads = await table;
        _failure = null;
        return leads;
    }

    private static async Task<bool> ConfirmsAsync(Func<Task<bool>> askBlob)
    {
        try
        {
            return await askBlob();
        }
        catch (WalFaultedException)
        {
            // The table decides. If that fails too, the caller gets its exception.
            return false;
        }
    }

    /// <param name="At">When the blob responded in the table's place.</param>
    /// <param name="Earlier">How many backoffs have passed since the table last responded.</param>
    private sealed record TableFailure(long At, int Earlier);
}
