using System.Buffers;

namespace Baton.Kafka.Records;

/// <summary>Pooled memory for unpacked records. A leader unpacks every compressed batch, and large arrays cost a full collection.</summary>
internal sealed class UnpackBuffer : IDisposable
{
    private byte[] _bytes = [];
    private int _length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _length);

    /// <summary>Room for so many more bytes.</summary>
    public Span<byte> Next(int count)
    {
        if (_length + count > _bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(_length + count);
            Written.CopyTo(larger);
            Dispose();
            _bytes = larger;
        }

        return _bytes.AsSpan(_length, count);
    }

    public void Advance(int count) => _length += count;

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }
}
