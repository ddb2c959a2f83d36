using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Wal.Takeover;

/// <summary>A request to open a channel in the node's journal.</summary>
internal sealed class OpenRequest(string channel, long term, string openId, WalReplay replay, CancellationToken withdrawn)
{
    private readonly System.Diagnostics.Activity? _span = WalTrace.Current;
    private DateTimeOffset _stepBegan = DateTimeOffset.UtcNow;

    public string Channel => channel;

    public long Term => term;

    /// <summary>The caller's, unless the standby's has taken its place.</summary>
    public WalReplay Replay { get; set; } = replay;

    public LogProfile Profile { get; } = replay.Profile;

    public CancellationToken Withdrawn => withdrawn;

    /// <summary>Under which the channel's manifest is claimed at this term, now or at the first flush.</summary>
    public string OpenId => openId;

    /// <summary>The manifest is claimed and marked as journalled, and its tail is sealed.</summary>
    public bool IsClaimed { get; set; }

    /// <inheritdoc cref="RecoveredLog.DamagedSnapshots"/>
    public IReadOnlyList<WalSnapshotEntry> DamagedSnapshots { get; set; } = [];

    public TaskCompletionSource<JournalledWriter> Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends a step in the trace of the failover, where there is one.</summary>
    public void Trace(string step)
    {
        WalTrace.Add(_span, step, _stepBegan);
        _stepBegan = DateTimeOffset.UtcNow;
    }
}
