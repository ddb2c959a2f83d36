using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Calls;

/// <summary>What nearly every part of the log needs. It has no part itself: a part is given the others that it uses.</summary>
internal sealed record WalDependencies(IWalStorage Storage, WalRetry Retry, WalOptions Options, TimeProvider Time, ILogger Logger)
{
    /// <summary>The channel's manifest, or null if it was never opened.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalManifest?> ReadManifestAsync(string channel, CancellationToken ct) =>
        (await Retry.RunAsync("read the manifest", token => Storage.ReadManifestAsync(channel, token), ct).ConfigureAwait(false))?.Manifest;
}
