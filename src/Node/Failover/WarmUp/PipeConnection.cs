using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Node.Failover.WarmUp;

/// <summary>One end of a connection in memory. A request that has it as a feature can be upgraded to it.</summary>
internal sealed class PipeConnection(Pipe incoming, Pipe outgoing) : Stream, IHttpUpgradeFeature
{
    private readonly Stream _incoming = incoming.Reader.AsStream();

    public bool IsUpgradableRequest => true;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public Task<Stream> UpgradeAsync() => Task.FromResult<Stream>(this);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _incoming.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        await outgoing.Writer.WriteAsync(buffer, cancellationToken);

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _incoming.Dispose();
        base.Dispose(disposing);
    }
}
