using Microsoft.Extensions.Logging;

namespace Baton.Storage.Replicas;

/// <summary>The one disk budget of a node's replicas. Safe for use by many threads.</summary>
/// <remarks>
/// Every write reserves its space first. Where there is none, the largest replica gives up its oldest file, until there is.
/// <code>
/// a replica is   when                                       as the largest it
/// closed         left by an earlier process or assignment   loses its oldest file; with the last one, its folder
/// opening        its files are being checked                is left alone; a writer with no other choice waits for it
/// open           it has records                             loses its oldest file; with the last one it is empty
/// empty          it is open, and knows only its next LSN    keeps that
/// refused        too many are open, or a batch cannot fit   - (ReplicaDiskFullException; its follower is disconnected and retries)
/// </code>
/// Only old records go, so a replica's position never moves back. A crash during an eviction leaves what a trim or a reset leaves.
/// A writer reserves before it takes its log's lock, because an eviction takes the lock of any log.
/// </remarks>
public sealed partial class ReplicaDisk(ReplicaLogOptions options, TimeProvider time, ILogger logger) : IDisposable
{
    // Empty replicas take at most half of the budget.
    private const long BytesPerOpenReplica = 2 * ReplicaSpace.EmptyBytes;

    private const long MinFileBytes = 16 * 1024;
    private const int FilesPerReplica = 4;

    private readonly Lock _gate = new();
    private readonly DiskThreads _threads = new();
    private readonly SemaphoreSlim _evicting = new(1, 1);
    private readonly Dictionary<string, Account> _accounts = new(StringComparer.Ordinal);
    private TaskCompletionSource? _settled;
    private volatile bool _isScanned;
    private long _budgetBytes;
    private long _usedBytes;
    private long _reservedBytes;
    private int _reservations;
    private int _open;

    /// <summary>Bytes that the replicas take, open or not, in whole blocks.</summary>
    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Bytes that they may take, as of the last <see cref="EnforceAsync"/>.</summary>
    public long BudgetBytes => Volatile.Read(ref _budgetBytes);

    /// <summary>Opens a channel's log within the budget; else as <see cref="ReplicaLog.OpenAsync"/>.</summary>
    /// <exception cref="ReplicaDiskFullException">The budget has no room for one more replica.</exception>
    /// <exception cref="ReplicaFaultedException">The disk refused, or another has the folder.</exception>
    public async Task<ReplicaLog> OpenAsync(string channel, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        options.Validate();
        var account = await AdmitAsync(channel, cancellationToken).ConfigureAwait(false);
        try
        {
            var bytes = Math.Max(0, ReplicaSpace.EmptyBytes - account.Bytes);
            using var reservation = await account.ReserveAsync(bytes, cancellationToken).ConfigureAwait(false);
            var log = await _threads.RunAsync(() =>
            {
                cancellationToken.ThrowIfCancellationRequested();
                return ReplicaLog.Open(channel, ReplicaFolder.Open(options.Folder, channel, options.Owner), options, time, logger);
            }).ConfigureAwait(false);
            log.ChargeTo(account);
            lock (_gate)
            {
                account.Log = log;
            }

            return log;
        }
        catch
        {
            account.Close();
            throw;
        }
    }

    /// <summary>As <see cref="ReplicaCopies.TryDelete(string, ReplicaLogOptions)"/>. Nobody may open the channel meanwhile.</summary>
    public async Task<bool> TryDeleteAsync(string channel, CancellationToken cancellationToken)
    {
        await _evicting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var isDeleted = await Task.Run(() => ReplicaCopies.TryDelete(channel, options), cancellationToken).ConfigureAwait(false);
            lock (_gate)
            {
                if (isDeleted && _accounts.TryGetValue(channel, out var account))
                {
                    SetBytes(account, 0);
                }
            }

            return isDeleted;
        }
        finally
        {
            _evicting.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _evicting.Dispose();

    private async Task<Account> AdmitAsync(string channel, CancellationToken cancellationToken)
    {
        try
        {
            if (!_isScanned)
            {
                await EnforceAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ReplicaFaultedException(channel, $"the space in folder '{options.Folder}' cannot be measured", failure);
        }

        // A new leader opens its old replica too, so this waits only for an eviction from this very folder.
        while (true)
        {
            lock (_gate)
            {
                var account = _accounts.GetValueOrDefault(channel) ?? new Account(this, channel);
                if (account.IsOpen)
                {
                    throw new ReplicaFaultedException(channel, "it is already open", innerException: null);
                }

                if ((_open + 1) * BytesPerOpenReplica > _budgetBytes)
                {
                    throw new ReplicaDiskFullException(channel, "one more replica", _budgetBytes, _open);
                }

                if (account != _victim)
                {
                    (_accounts[channel], account.IsOpen) = (account, true);
                    _open++;
                    return account;
                }
            }

            await _evicting.WaitAsync(cancellationToken).ConfigureAwait(false);
            _evicting.Release();
        }
    }

    private Reservation? TryReserve(long bytes)
    {
        lock (_gate)
        {
            if (bytes > 0 && _usedBytes + _reservedBytes + bytes > _budgetBytes)
            {
                return null;
            }

            _reservedBytes += bytes;
            _reservations++;
            return new Reservation(this, bytes);
        }
    }

    // With _gate held.
    private void SetBytes(Account account, long bytes)
    {
        _usedBytes += bytes - account.Bytes;
        account.Bytes = bytes;
        if (bytes == 0 && !account.IsOpen && _accounts.GetValueOrDefault(account.Channel) == account)
        {
            _accounts.Remove(account.Channel);
        }
    }

    /// <summary>Space that a write may use. Dispose of it once the write is charged to its account.</summary>
    internal sealed class Reservation(ReplicaDisk disk, long bytes) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._gate)
            {
                disk._reservedBytes -= bytes;
                disk._reservations--;
                disk._settled?.SetResult();
                disk._settled = null;
            }
        }
    }

    /// <summary>One channel's folder. Its properties change under the disk's lock.</summary>
    internal sealed class Account(ReplicaDisk disk, string channel)
    {
        public string Channel { get; } = channel;

        public DiskThreads Threads => disk._threads;

        public long Bytes { get; set; }

        public bool IsOpen { get; set; }

        /// <summary>Null while it is closed or opening.</summary>
        public ReplicaLog? Log { get; set; }

        /// <summary>
        /// The size at which its next file begins: a quarter of an equal share, or of its own size if that is more. An eviction then takes
        /// only a part of a replica, and a large replica among many small ones still has few files.
        /// </summary>
        public long FileBytes =>
            Math.Max(MinFileBytes, Math.Max(Bytes, disk.BudgetBytes / Math.Max(1, Volatile.Read(ref disk._open))) / FilesPerReplica);

        /// <summary>Evicts files until there is room. The caller holds no lock of any log.</summary>
        /// <exception cref="ReplicaDiskFullException">Evicting cannot make room.</exception>
        public ValueTask<Reservation> ReserveAsync(long bytes, CancellationToken cancellationToken) =>

            // Small writes must not take the room that an eviction is making for a large one.
            (bytes == 0 || disk._evicting.CurrentCount > 0) && disk.TryReserve(bytes) is { } reservation
                ? ValueTask.FromResult(reservation)
                : new ValueTask<Reservation>(disk.EvictForAsync(Channel, bytes, cancellationToken));

        /// <summary>Null where there is no room now.</summary>
        public Reservation? TryReserve(long bytes) => disk.TryReserve(bytes);

        public void Charge(long bytes)
        {
            lock (disk._gate)
            {
                disk.SetBytes(this, bytes);
            }
        }

        /// <summary>The log has released its files. They are measured, since a write that failed may have left some bytes.</summary>
        public void Close()
        {
            var bytes = disk.Measure(Channel) ?? Bytes;
            lock (disk._gate)
            {
                (IsOpen, Log) = (false, null);
                disk._open--;
                disk.SetBytes(this, bytes);
            }
        }
    }
}
