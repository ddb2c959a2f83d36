using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Baton.Edge.Hosting;

/// <summary>
/// What the server receives into and sends from. Its own blocks have 4 KiB, and each is a call to the kernel: 256 for one batch of a Kafka
/// producer. So there are a few large ones. When they are all taken, as by thousands of requests that wait, blocks are small again.
/// </summary>
public sealed class SocketMemory : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    /// <summary>Bytes of a large block.</summary>
    public const int LargeBytes = 128 * 1024;

    /// <summary>Large blocks at most. Each is made when it is first needed, and kept.</summary>
    public const int MostLarge = 128;

    private readonly Lock _lock = new();

    // The one that came back last is still in the processor's cache.
    private readonly Stack<LargeBlock> _free = new();
    private int _made;

    /// <inheritdoc/>
    public override int MaxBufferSize => LargeBytes;

    /// <summary>One for all that the server asks for, so that the bound is that of the process.</summary>
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    /// <inheritdoc/>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, LargeBytes);
        lock (_lock)
        {
            if (_free.TryPop(out var block))
            {
                return block;
            }

            if (_made < MostLarge)
            {
                _made++;
                return new LargeBlock(this);
            }
        }

        return Shared.Rent(minBufferSize);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        // All of it is the collector's.
    }

    private sealed class LargeBlock(SocketMemory pool) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } =
            MemoryMarshal.CreateFromPinnedArray(GC.AllocateUninitializedArray<byte>(LargeBytes, pinned: true), 0, LargeBytes);

        public void Dispose()
        {
            lock (pool._lock)
            {
                pool._free.Push(this);
            }
        }
    }
}
