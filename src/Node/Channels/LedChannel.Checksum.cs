using Baton.Core.Api;
using Baton.Node.Messages;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>What <c>baton verify</c> asks of a leader.</content>
internal sealed partial class LedChannel
{
    /// <summary>The checksum of one chunk of what readers can see.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable where the log cannot be read.</exception>
    public async Task<ChannelChecksum> ChecksumAsync(long fromLsn, long throughLsn, CancellationToken ct)
    {
        ThrowIfEnded();
        var startLsn = StartLsn;
        while (true)
        {
            try
            {
                var checksum = await LogChecksum.OfAsync(RecordsAsync, startLsn, LastDurableLsn, fromLsn, throughLsn, ct);
                return checksum with { CompactedLsn = _writer.Manifest.CompactedLsn is > 0 and var lsn ? lsn : null };
            }
            catch (WalTrimmedException e) when (e.FirstLsn > startLsn)
            {
                // Retention overtook the read. The response names the new start.
                startLsn = e.FirstLsn;
            }
            catch (WalFaultedException e)
            {
                LogReadFailed(_around.Log, e, Name, fromLsn);
                throw new ApiException(ApiErrorCode.Unavailable, "the log cannot be read at the moment") { RetryAfterSeconds = 1 };
            }
        }
    }
}
