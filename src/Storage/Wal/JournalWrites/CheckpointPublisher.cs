using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>Writes a journal's newest <see cref="CheckpointRow"/>, with one call in flight. No append waits for it.</summary>
internal sealed class CheckpointPublisher(long journal, WalDependencies wal, CancellationToken stop)
{
    private readonly Lock _gate = new();
    private CheckpointRow? _next;
    private bool _isWriting;
    private bool _hasFailed;

    /// <summary>Completes when no row is waiting or in flight. Never fails.</summary>
    public Task Idle { get; private set; } = Task.CompletedTask;

    public void Publish(CheckpointRow row)
    {
        lock (_gate)
        {
            _next = row;
            if (!_isWriting)
            {
                _isWriting = true;
                Idle = Task.Run(WriteAsync, CancellationToken.None);
            }
        }
    }

    private async Task WriteAsync()
    {
        while (TakeNext() is { } row)
        {
            try
            {
                await wal.Retry
                    .RunAsync("write a checkpoint", ct => wal.Storage.Checkpoints.WriteAsync(journal, row, ct), stop)
                    .ConfigureAwait(false);
                _hasFailed = false;
            }
            catch (Exception failure)
            {
                var level = _hasFailed || stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning;
                wal.Logger.Log(level, failure, "Failed to checkpoint journal {Journal}; the next failover may take longer", journal);
                _hasFailed = true;
            }
        }
    }

    private CheckpointRow? TakeNext()
    {
        lock (_gate)
        {
            (var row, _next) = (_next, null);
            _isWriting = row is not null;
            return row;
        }
    }
}
