using Microsoft.Extensions.Logging;

namespace Baton.Storage.Replicas;

/// <content>Measuring the disk and making room. One caller at a time does either, the holder of <c>_evicting</c>.</content>
public sealed partial class ReplicaDisk
{
    private Account? _victim;

    /// <summary>Sets the budget by the free space, and evicts what exceeds it. The first call finds what earlier processes left.</summary>
    /// <exception cref="IOException">The folder cannot be listed, or its file system measured.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public async Task EnforceAsync(CancellationToken cancellationToken)
    {
        await _evicting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await Task.Run(MeasureDisk, cancellationToken).ConfigureAwait(false);
            HashSet<Account> failed = [];
            while (UsedBytes > BudgetBytes && ChooseVictim(failed) is { } victim)
            {
                await EvictAsync(victim, failed, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _evicting.Release();
        }
    }

    private void MeasureDisk()
    {
        var folder = new DirectoryInfo(options.Folder);
        foreach (var channel in _isScanned || !folder.Exists ? [] : folder.GetDirectories().Select(d => d.Name))
        {
            if (Measure(channel) is > 0 and var bytes)
            {
                lock (_gate)
                {
                    _accounts.TryAdd(channel, new Account(this, channel));
                    SetBytes(_accounts[channel], bytes);
                }
            }
        }

        // The first replica creates the folder.
        while (!folder.Exists && folder.Parent is { } parent)
        {
            folder = parent;
        }

        // In this order, a write in between makes the budget too small and not too large.
        var (used, drive) = (UsedBytes, new DriveInfo(folder.FullName));
        Volatile.Write(ref _budgetBytes, ReplicaSpace.Budget(options.MaxBytes, used, drive.TotalSize, drive.AvailableFreeSpace));
        _isScanned = true;
    }

    private long? Measure(string channel)
    {
        try
        {
            return ReplicaCopies.BytesOf(channel, options);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning(failure, "Failed to measure the replica of {Channel}; it is measured again when it is opened", channel);
            return null;
        }
    }

    private async Task<Reservation> EvictForAsync(string channel, long bytes, CancellationToken cancellationToken)
    {
        await _evicting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            HashSet<Account> failed = [];
            while (true)
            {
                Account? victim;
                Task? settled = null;
                lock (_gate)
                {
                    if (TryReserve(bytes) is { } reservation)
                    {
                        return reservation;
                    }

                    // Nothing is evicted for a write that could not fit anyway.
                    var canFit = (_open * ReplicaSpace.EmptyBytes) + bytes <= _budgetBytes;
                    victim = canFit ? ChooseVictim(failed) : null;
                    if (victim is null)
                    {
                        // Writes in flight leave files that can be evicted.
                        settled = canFit && _reservations > 0
                            ? (_settled ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                            : throw new ReplicaDiskFullException(channel, $"{bytes} more bytes", _budgetBytes, _open);
                    }
                }

                await (settled?.WaitAsync(cancellationToken) ?? EvictAsync(victim!, failed, cancellationToken)).ConfigureAwait(false);
            }
        }
        finally
        {
            _evicting.Release();
        }
    }

    private Account? ChooseVictim(HashSet<Account> failed)
    {
        lock (_gate)
        {
            return _victim = _accounts.Values
                .Where(a => (!a.IsOpen || (a.Log is not null && a.Bytes > ReplicaSpace.EmptyBytes)) && !failed.Contains(a))
                .MaxBy(a => a.Bytes);
        }
    }

    private async Task EvictAsync(Account victim, HashSet<Account> failed, CancellationToken cancellationToken)
    {
        try
        {
            if (victim.Log is { } log)
            {
                await log.EvictAsync(cancellationToken).ConfigureAwait(false);
            }
            else
            {
                // A folder that is another node's counts like any other file on the disk.
                victim.Charge(await Task.Run(
                    () => ReplicaCopies.TryEvict(victim.Channel, options) ? ReplicaCopies.BytesOf(victim.Channel, options) : 0,
                    cancellationToken).ConfigureAwait(false));
            }

            logger.LogDebug("Replica of {Channel}: deleted its oldest file, because the disk budget is used up", victim.Channel);
        }
        catch (ObjectDisposedException)
        {
            // Its log is being closed. The next eviction finds it closed.
            failed.Add(victim);
        }
        catch (Exception failure) when (failure is ReplicaFaultedException or IOException or UnauthorizedAccessException)
        {
            failed.Add(victim);
            logger.LogWarning(failure, "Failed to delete the oldest file of the replica of {Channel}; trying another", victim.Channel);
        }
        finally
        {
            lock (_gate)
            {
                _victim = null;
            }
        }
    }
}
