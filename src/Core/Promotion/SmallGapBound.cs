using Baton.Core.Pairs.Protection;

namespace Baton.Core.Promotion;

/// <summary>What a leader does with an append.</summary>
public enum GapStep
{
    /// <summary>Appends it.</summary>
    Append,

    /// <summary>Has it retried: the secondaries must catch up first.</summary>
    Wait,

    /// <summary>Skips <see cref="SmallGapBound.JumpLsns"/> first.</summary>
    Jump,
}

/// <summary>
/// Keeps one leader's LSNs apart from those that a secondary would use behind a <see cref="SmallGap"/>. Nothing is stored: the next leader
/// jumps again when it reaches a span's end. Not thread-safe.
/// </summary>
public sealed class SmallGapBound
{
    /// <summary>More LSNs than a promoted secondary uses while its old primary still has consumers.</summary>
    public const long JumpLsns = 1L << 40;

    private (SyncState? Under, long Lsn) _jump;

    /// <summary>Decides an append. The LSNs are those of <see cref="SmallGap.Allows"/>.</summary>
    public GapStep Next(SyncState? sync, long lastLsn, long nextLastLsn, long ackedLsn) =>
        sync is not { MayBeReliedOn: true } || SmallGap.Allows(lastLsn, nextLastLsn, ackedLsn) ? GapStep.Append
        : sync.Waits ? GapStep.Wait
        : _jump.Under == sync && ackedLsn < _jump.Lsn ? GapStep.Append
        : GapStep.Jump;

    /// <summary>The log has jumped to <paramref name="lsn"/>. That protects it until the secondaries have the jump too.</summary>
    public void Jumped(SyncState sync, long lsn) => _jump = (sync, lsn);
}
