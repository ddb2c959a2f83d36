using Baton.Core.Restore;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Restore;

/// <summary>
/// Bounds the time in which a restore's calls only fail. It counts in two halves, so that a cluster which was down for long is not given
/// up at its first error.
/// </summary>
internal sealed class RestoreStall(OperationStore operations, OperationHead head, TimeProvider time)
{
    private bool _hasEnded;

    private string Name => FormattableString.Invariant($"stall-{head.FirstAttempt}");

    /// <summary>A call has failed. Returns whether the restore must give up.</summary>
    public async Task<bool> IsOverAsync(CancellationToken ct)
    {
        var now = time.GetUtcNow();
        var stall = await operations.ChangeNoteAsync<Stall>(head.Id, Name, Next, ct);
        return stall.Halves > 2;

        Stall Next(Stall? stored) => stored is { Halves: > 0 } && now - stored.Since < RestorePlanner.MaxWait / 2
            ? stored
            : new Stall(now, (stored?.Halves ?? 0) + 1);
    }

    /// <summary>The restore has advanced.</summary>
    public async Task EndAsync(CancellationToken ct)
    {
        if (!_hasEnded)
        {
            await operations.ChangeNoteAsync<Stall>(head.Id, Name, stored => stored is { Halves: 0 } ? stored : new Stall(default, 0), ct);
            _hasEnded = true;
        }
    }

    /// <param name="Since">When the present half began.</param>
    /// <param name="Halves">How many have begun.</param>
    private sealed record Stall(DateTimeOffset Since, int Halves);
}
