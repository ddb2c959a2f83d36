namespace Baton.Storage.Replicas;

/// <content>Its part in the node's disk budget. A log that no <see cref="ReplicaDisk"/> has opened has none.</content>
public sealed partial class ReplicaLog
{
    private ReplicaDisk.Account? _account;

    private long FileBytes => Math.Min(_options.SegmentBytes, _account?.FileBytes ?? long.MaxValue);

    /// <summary>Called once, before anybody else has the log.</summary>
    internal void ChargeTo(ReplicaDisk.Account account)
    {
        _account = account;
        Charge();
    }

    /// <summary>Deletes the oldest file. If that is the last one, the log is empty and takes the same LSN next.</summary>
    internal Task EvictAsync(CancellationToken cancellationToken) => ChangeAsync(
        "delete its oldest file",
        () =>
        {
            if (_segments.Count > 1)
            {
                TrimFirst();
            }
            else
            {
                Reset(LastLsn + 1);
            }
        },
        cancellationToken);

    /// <summary>Runs a disk call that may block for long.</summary>
    private Task<T> OnDiskAsync<T>(Func<T> call) => _account?.Threads.RunAsync(call) ?? Task.Run(call);

    private Task<bool> OnDiskAsync(Action call) => OnDiskAsync(() =>
    {
        call();
        return true;
    });

    // With _change held, after every change.
    private void Charge() => _account?.Charge(ReplicaSpace.EmptyBytes + _segments.Sum(s => ReplicaSpace.OfFile(s.LengthBytes)));
}
