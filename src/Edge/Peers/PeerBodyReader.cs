using Baton.Core.Runtime.Time;

namespace Baton.Edge.Peers;

/// <summary>The body of a response, as it arrives. Only silence times out, and not while the caller is busy between two reads.</summary>
public sealed class PeerBodyReader
{
    private readonly Stream _body;
    private readonly TimeSpan _silence;
    private readonly Deadline _deadline;
    private readonly int _maxBytes;

    internal PeerBodyReader(Stream body, TimeSpan silence, Deadline deadline, int maxBytes) =>
        (_body, _silence, _deadline, _maxBytes) = (body, silence, deadline, maxBytes);

    /// <summary>The next <paramref name="count"/> bytes. Its exceptions are for the call to translate.</summary>
    public async ValueTask<byte[]> ReadAsync(long count) => await TryReadAsync(count) ?? throw new EndOfStreamException();

    /// <summary>The same, but null if the body ends before the first of them.</summary>
    public async ValueTask<byte[]?> TryReadAsync(long count)
    {
        if (count < 0 || count > _maxBytes)
        {
            throw new HttpRequestException(HttpRequestError.ConfigurationLimitExceeded, $"it announces {count} bytes");
        }

        var bytes = GC.AllocateUninitializedArray<byte>((int)count);
        for (var filled = 0; filled < count;)
        {
            _deadline.Restart(_silence);
            var read = await _body.ReadAsync(bytes.AsMemory(filled), _deadline.Token);
            if (read == 0)
            {
                return filled == 0 ? null : throw new EndOfStreamException();
            }

            filled += read;
        }

        _deadline.Restart(Timeout.InfiniteTimeSpan);
        return bytes;
    }
}
