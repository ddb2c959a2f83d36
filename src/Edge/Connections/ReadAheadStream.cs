using System.Buffers;
using System.Net.Sockets;

namespace Baton.Edge.Connections;

/// <summary>
/// A socket under TLS, which reads a record of 16 KiB with up to two system calls. This takes all that has arrived with one. It holds a
/// buffer only while that has unread bytes. Unlike a <see cref="BufferedStream"/>, it can be written while a read waits.
/// </summary>
internal sealed class ReadAheadStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private const int BufferBytes = 128 * 1024;

    private byte[] _buffer = [];
    private Memory<byte> _unread;

    /// <summary>The last read of the socket filled its target, so more has probably arrived.</summary>
    private bool _isBusy;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty && _isBusy && buffer.Length < BufferBytes && DataAvailable)
        {
            _buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
            _unread = _buffer.AsMemory(0, await base.ReadAsync(_buffer, cancellationToken));
        }

        if (!_unread.IsEmpty)
        {
            return Take(buffer.Span);
        }

        var read = await base.ReadAsync(buffer, cancellationToken);
        _isBusy = read > 0 && read == buffer.Length;
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        _unread.IsEmpty ? base.Read(buffer, offset, count) : Take(buffer.AsSpan(offset, count));

    private int Take(Span<byte> target)
    {
        var length = Math.Min(target.Length, _unread.Length);
        _unread.Span[..length].CopyTo(target);
        _unread = _unread[length..];
        if (_unread.IsEmpty)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            (_buffer, _unread) = ([], default);
        }

        return length;
    }
}
