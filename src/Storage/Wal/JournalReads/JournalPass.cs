using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>
/// Streams the batches of many channels from the journals, with one segment in memory. Readers that wait for the same segment share its
/// read, and the next is read when all of them have taken their batches. A reader that joins late catches up while the others wait.
/// </summary>
/// <param name="journals">Reads the segments.</param>
/// <param name="skipsTrimmed">See <see cref="JournalReader.ScanAsync"/>.</param>
/// <param name="logger">Is told of damage; null if the readers report it.</param>
/// <param name="stop">Fails all readers.</param>
internal sealed class JournalPass(JournalReader journals, bool skipsTrimmed, ILogger? logger, CancellationToken stop)
{
    private readonly Lock _gate = new();
    private readonly List<(JournalTail Tail, TaskCompletionSource Read)> _waiting = [];

    // Readers that are not in _waiting, and calls of Together.
    private int _busy;

    /// <summary>Reads nothing until <paramref name="start"/> returns, so that its readers share their first segment too.</summary>
    public T Together<T>(Func<T> start)
    {
        Enter();
        try
        {
            return start();
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>A tail's readable batches, in order. Afterwards the tail knows of any damage. A slow caller delays the others.</summary>
    /// <param name="tail">An unread tail.</param>
    /// <param name="slots">The caller holds one of them. It is free while the caller waits here, so that others get here too.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async IAsyncEnumerable<(WalRawBatch Batch, JournalWindow Window)> ReadAsync(JournalTail tail, SemaphoreSlim? slots = null)
    {
        Enter();
        try
        {
            while (tail.NextSegment is not null)
            {
                await ReadNextAsync(tail, slots).ConfigureAwait(false);
                for (var i = 0; i < tail.Batches.Count; i++)
                {
                    yield return (tail.Batches[i], tail.Windows[i].Window);
                }

                tail.DropBatches();
            }
        }
        finally
        {
            tail.DropBatches();
            Leave();
        }
    }

    /// <summary>The reader counts as busy again when this completes, also by a failure.</summary>
    private async Task ReadNextAsync(JournalTail tail, SemaphoreSlim? slots)
    {
        var read = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _waiting.Add((tail, read));
            Leave();
        }

        slots?.Release();
        try
        {
            await read.Task.ConfigureAwait(false);
        }
        finally
        {
            await (slots?.WaitAsync(CancellationToken.None) ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    private void Enter()
    {
        lock (_gate)
        {
            _busy++;
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            if (--_busy == 0 && _waiting.Count > 0)
            {
                var next = JournalReader.NextOf([.. _waiting.Select(w => w.Tail)]).ToHashSet();
                var readers = _waiting.FindAll(w => next.Contains(w.Tail));
                _busy = _waiting.RemoveAll(w => next.Contains(w.Tail));
                _ = ScanAsync(readers);
            }
        }
    }

    // Never fails: the readers get what it meets.
    private async Task ScanAsync(List<(JournalTail Tail, TaskCompletionSource Read)> readers)
    {
        // Leaves the caller's lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            if (await journals.ScanNextAsync(readers.ConvertAll(r => r.Tail), skipsTrimmed, stop).ConfigureAwait(false) is { } damage)
            {
                logger?.LogWarning(damage, "Failed to read a part of a journal; channels that do not need it are opened");
            }

            readers.ForEach(r => r.Read.SetResult());
        }
        catch (Exception failure)
        {
            readers.ForEach(r => r.Read.TrySetException(failure));
        }
    }
}
