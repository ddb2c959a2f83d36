using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal;

/// <summary>A storage whose appends of blocks can be held back, and with something that happens after each read.</summary>
internal sealed class HeldStorage(IWalStorage inner) : InterceptedStorage(inner)
{
    private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _held;

    /// <summary>Happens after each read of a segment, before its reader has it.</summary>
    public Func<Task> AfterRead { get; set; } = () => Task.CompletedTask;

    /// <summary>Appends, without those of headers.</summary>
    public int Blocks { get; private set; }

    public void Hold() => _held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Release() => _held?.TrySetResult();

    /// <summary>Completes when an append has come that is held.</summary>
    public Task ArrivedAsync() => _arrived.Task;

    public override async Task<AppendOutcome> AppendAsync(
        string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        Blocks += position > 0 ? 1 : 0;
        if (position > 0 && _held is { Task.IsCompleted: false } held)
        {
            _arrived.TrySetResult();
            await held.Task.WaitAsync(cancellationToken);
        }

        return await base.AppendAsync(blob, position, block, cancellationToken);
    }

    public override async Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
    {
        var read = await base.ReadAsync(blob, offset, target, cancellationToken);
        await AfterRead();
        return read;
    }
}
