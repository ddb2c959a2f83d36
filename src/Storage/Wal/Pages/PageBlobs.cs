using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Pages;

/// <summary>The storage calls for pages. Each throws <see cref="WalFaultedException"/> if storage does not respond.</summary>
internal sealed class PageBlobs(IAppendBlobs blobs, WalRetry retry)
{
    /// <summary>More than a full page has with the default size of segments.</summary>
    private const int ReadBytes = 384 * 1024;

    /// <summary>Null if the page is missing or damaged.</summary>
    public async Task<WalExtent[]?> TryReadAsync(string blob, CancellationToken ct)
    {
        try
        {
            for (var size = ReadBytes; ; size *= 4)
            {
                var bytes = await retry.RunAsync("read a page", token => FetchAsync(blob, size, token), ct).ConfigureAwait(false);
                if (bytes.Length < size)
                {
                    return PageFormat.TryDecode(bytes.Span);
                }
            }
        }
        catch (WalBlobMissingException)
        {
            return null;
        }
    }

    /// <summary>False if the blob was deleted meanwhile, or has other bytes.</summary>
    public async Task<bool> TryWriteAsync(string blob, byte[] bytes, CancellationToken ct)
    {
        await retry.RunAsync("create a page", token => blobs.CreateAsync(blob, token), ct).ConfigureAwait(false);
        var (outcome, _) = await new WalBlobAppender(blobs, retry, blob).AppendAsync(bytes, ct).ConfigureAwait(false);
        return outcome == AppendOutcome.Appended;
    }

    public Task DeleteAsync(string blob, CancellationToken ct) =>
        retry.RunAsync("delete a blob", token => blobs.DeleteAsync(blob, token), ct);

    private async Task<Memory<byte>> FetchAsync(string blob, int size, CancellationToken ct)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(size);
        return buffer.AsMemory(0, await blobs.ReadAsync(blob, 0, buffer, ct).ConfigureAwait(false));
    }
}
