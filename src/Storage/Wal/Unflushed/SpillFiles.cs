using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Status;
using Baton.Storage.Disks;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Unflushed;

/// <summary>
/// Unflushed batches on the node's own disk. A file is written once and deleted when none of its runs is held. Only this process's memory
/// says what is in it, so nothing is fsynced, and the next process deletes it.
/// </summary>
public sealed class SpillFiles(IReplicaDisk disk, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>The subfolder of <c>Replicas:Folder</c>. No channel has this name.</summary>
    public const string FolderName = "__spill";

    private static readonly TimeSpan Backoff = TimeSpan.FromMinutes(1);

    private readonly DiskCalls _calls = new(disk, time, logger);
    private readonly Lock _gate = new();
    private readonly Dictionary<int, SpillFile> _files = [];
    private int _lastFile;
    private long? _failedAt;

    /// <summary>Fails with any call, and succeeds with a write.</summary>
    public JobHealth Health { get; } =
        new("spill", $"Check the folder {FolderName} in 'Replicas:Folder'. Flushes are smaller and cost more meanwhile.", time);

    /// <summary>The space that the files take.</summary>
    public long UsedBytes
    {
        get
        {
            lock (_gate)
            {
                return _files.Values.Sum(file => file.Length);
            }
        }
    }

    /// <summary>A file has been written since the start.</summary>
    internal bool HasWritten { get; private set; }

    /// <summary>The space that they may take. It is 0 for a while after a failure, and while a call hangs.</summary>
    internal long BudgetBytes
    {
        get
        {
            lock (_gate)
            {
                return !_calls.IsResponding || (_failedAt is { } at && time.GetElapsedTime(at) < Backoff) ? 0 : field;
            }
        }

        set;
    }

    /// <summary>Releases the folder.</summary>
    public void Dispose() => disk.Dispose();

    /// <summary>Writes runs of batches as one file. The caller must release each. None if the disk has failed.</summary>
    internal async Task<List<SpilledRun>> WriteAsync(List<List<WalRawBatch>> runs)
    {
        List<ReadOnlyMemory<byte>> pieces = [.. runs.SelectMany(run => run).Select(batch => batch.Bytes)];
        SpillFile file;
        lock (_gate)
        {
            file = new SpillFile(++_lastFile, pieces.Sum(piece => piece.Length), runs.Count);
            _files.Add(file.Number, file);
        }

        var (spilled, offset) = (new List<SpilledRun>(), 0);
        foreach (var run in runs)
        {
            var crc = Crc32C.Finish(run.Aggregate(Crc32C.Start, (running, batch) => Crc32C.Update(running, batch.Bytes.Span)));
            spilled.Add(new SpilledRun(file, offset, run.Sum(batch => batch.Bytes.Length), run[0].Term, crc));
            offset += spilled[^1].Length;
        }

        if (await TryAsync(_calls.RunAsync(Write)).ConfigureAwait(false))
        {
            Health.Succeeded();
            HasWritten = true;
            return spilled;
        }

        spilled.ForEach(_ => file.Release());
        return [];

        bool Write()
        {
            disk.Acquire();
            disk.Write(file.Number, 0, pieces);
            return true;
        }
    }

    /// <summary>A run's batches. Null if the disk has failed, or if the run was released and its file deleted meanwhile.</summary>
    internal async Task<List<WalRawBatch>?> ReadAsync(SpilledRun run)
    {
        var bytes = new byte[run.Length];
        if (!await TryAsync(_calls.ReadAsync(Read)).ConfigureAwait(false))
        {
            return null;
        }

        // Copied, so that a batch in the cache does not keep its whole run in memory.
        List<WalRawBatch> batches = [];
        for (var at = 0; at < bytes.Length; at += batches[^1].Bytes.Length)
        {
            batches.Add(WalBatchForm.Raw.Open(bytes.AsSpan(at, WalBatchCodec.SizeOf(bytes.AsSpan(at))).ToArray(), run.Term));
        }

        return batches;

        bool Read()
        {
            disk.Read(run.File.Number, [(run.Offset, bytes)]);
            var isWhole = Crc32C.Compute(bytes) == run.Crc;
            if (!isWhole && run.File.IsHeld)
            {
                throw new IOException($"File {run.File.Number} in '{FolderName}' is missing or corrupt at byte {run.Offset}.");
            }

            return isWhole;
        }
    }

    /// <summary>Deletes the files that are not held, those of an earlier process too. Never fails.</summary>
    internal async Task SweepAsync()
    {
        // The next spill may be days away, and status must not show a folder that has been fixed until then.
        if (Health.IsFailing && BudgetBytes > 0 && await TryAsync(_calls.RunAsync(Probe)).ConfigureAwait(false))
        {
            Health.Succeeded();
        }

        await TryAsync(_calls.RunAsync(Sweep)).ConfigureAwait(false);
    }

    // Its file is not held, so the sweep deletes it.
    private bool Probe()
    {
        int number;
        lock (_gate)
        {
            number = ++_lastFile;
        }

        disk.Acquire();
        disk.Write(number, 0, [new byte[1]]);
        return true;
    }

    private bool Sweep()
    {
        if (UsedBytes == 0 && !disk.Exists)
        {
            return false;
        }

        disk.Acquire();
        int[] unheld = [.. disk.List().Keys];
        lock (_gate)
        {
            // A new file must not get the number of one that is about to be deleted.
            _lastFile = unheld.Append(_lastFile).Max();
            unheld = [.. unheld.Union(_files.Keys).Where(number => _files.GetValueOrDefault(number) is not { IsHeld: true })];
        }

        foreach (var number in unheld)
        {
            disk.Delete(number);
            lock (_gate)
            {
                _files.Remove(number);
            }
        }

        return true;
    }

    /// <summary>The call's result; false if it has failed.</summary>
    private async Task<bool> TryAsync(Task<bool> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Of any type: a file size limit, for one, is an ArgumentOutOfRangeException.
            var level = Health.IsFailing ? LogLevel.Debug : LogLevel.Warning;
            Health.Failed(failure);
            logger.Log(level, failure, "Failed to use 'Replicas:Folder' for unflushed records; flushing in smaller blocks for a minute");
            lock (_gate)
            {
                _failedAt = time.GetTimestamp();
            }

            return false;
        }
    }
}

/// <summary>One file of the <see cref="SpillFiles"/>, which counts the runs that are held.</summary>
internal sealed class SpillFile(int number, long length, int runs)
{
    private int _runs = runs;

    public int Number => number;

    public long Length => length;

    public bool IsHeld => Volatile.Read(ref _runs) > 0;

    public void Release() => Interlocked.Decrement(ref _runs);
}

/// <summary>Contiguous batches of one channel and term in a file.</summary>
internal sealed record SpilledRun(SpillFile File, int Offset, int Length, long Term, uint Crc);
