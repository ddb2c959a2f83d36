using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Manifests;

/// <summary>How the logs of deleted channels go, some time after the channels.</summary>
/// <remarks>
/// <para>A look takes each log one step further, and may be cut short anywhere: the next one sees from the manifest how far it is.</para>
/// <code>
/// manifest                          a look                                                          cut short, it leaves
/// not marked                        marks it with the time                                          a log with a mark, or without
/// marked lately, or pinned          does nothing                                                    the same
/// marked for the retention          empties it at the next term, under nobody's id: who may still   an empty log, and litter
///                                   write is fenced, and every blob is litter
/// empty                             drops it from the journals, deletes the litter, then takes the  less litter
///                                   owner's name out: from now on the log is not listed
/// </code>
/// <para>Whether a channel is wanted is asked after its manifest was read, and every change is conditional on what was read: an opening in
/// between, which only a channel that is wanted again can have, makes it fail, and takes the mark away (<see cref="WalFence"/>). An empty
/// manifest stays, some hundred bytes: its term is what keeps
/// the names of blobs from coming twice.</para>
/// </remarks>
internal sealed class WalDiscard(IWalStorage storage, WalSweep sweep, DirectoryClient directory, WalRetry retry, TimeProvider time)
{
    private const string Nobody = "";
    private const int ManifestsAtOnce = 100;

    /// <summary>The mark of a log that is to be erased now. Every version takes it for one whose retention is over.</summary>
    internal static readonly DateTimeOffset Condemned = DateTimeOffset.UnixEpoch;

    /// <summary>One look at the logs of <paramref name="channels"/>. Returns those that are gone since the last.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public Task<IReadOnlyList<string>> LookAsync(
        IReadOnlyList<string> channels,
        Func<CancellationToken, Task<IReadOnlySet<string>>> wanted,
        TimeSpan retention,
        CancellationToken ct) => FilterUnwantedAsync(channels, wanted, read => StepAsync(read, retention, ct), ct);

    /// <summary>See <c>WalStore.CondemnAsync</c>.</summary>
    public Task CondemnAsync(
        IReadOnlyList<string> channels, Func<CancellationToken, Task<IReadOnlySet<string>>> wanted, CancellationToken ct)
    {
        return FilterUnwantedAsync(channels, wanted, MarkAsync, ct);

        async Task<bool> MarkAsync(VersionedManifest read)
        {
            var marked = read.Manifest with { DeletedAt = Condemned, Revision = read.Manifest.Revision + 1 };
            if (read.Manifest.DeletedAt != Condemned && await WriteAsync(marked, read.ETag, ct).ConfigureAwait(false) is null)
            {
                throw new WalFaultedException($"The manifest of channel '{marked.Channel}' changed while it was marked for erasure.");
            }

            return true;
        }
    }

    /// <summary>See <c>WalStore.DiscardCondemnedAsync</c>.</summary>
    public Task<IReadOnlyList<string>> DiscardCondemnedAsync(
        IReadOnlyList<string> channels, Func<CancellationToken, Task<IReadOnlySet<string>>> wanted, CancellationToken ct)
    {
        return FilterUnwantedAsync(channels, wanted, StaysAsync, ct);

        async Task<bool> StaysAsync(VersionedManifest read) =>
            read.Manifest.DeletedAt == Condemned && !await StepAsync(read, TimeSpan.Zero, ct).ConfigureAwait(false);
    }

    /// <summary>See <c>WalStore.ReclaimAsync</c>.</summary>
    public async Task<long?> ReclaimAsync(IEnumerable<string> channels, WalFence fence, CancellationToken cancellationToken)
    {
        var journals = await directory.ReadAsync(cancellationToken).ConfigureAwait(false);
        var lastTerm = 0L;
        foreach (var some in channels.Chunk(ManifestsAtOnce))
        {
            var changes = await Task.WhenAll(some.Select(c => fence.ChangeOfAnybodyAsync(c, Unmarked, cancellationToken)))
                .ConfigureAwait(false);
            if (changes.Any(c => c?.Now.Manifest.OpenId == Nobody))
            {
                return null;
            }

            // A manifest that is absent may be lost, and an opener of term 1 would not look.
            lastTerm = changes.Select(c => c?.Now.Manifest.Term ?? 1).Concat(some.Select(journals.TermOf)).Append(lastTerm).Max();
        }

        return lastTerm;

        static WalManifest Unmarked(WalManifest manifest) =>
            manifest is { DeletedAt: null } or { OpenId: Nobody } ? manifest : manifest with { DeletedAt = null };
    }

    /// <summary>The manifest after a look; null where it stays as it is.</summary>
    internal static WalManifest? Next(WalManifest manifest, TimeSpan retention, DateTimeOffset now) => manifest.DeletedAt switch
    {
        null => manifest with { DeletedAt = now, Revision = manifest.Revision + 1 },
        { } since when now - since < retention || manifest.Pins.Any(p => p.ExpiresAt > now) => null,
        var since => new WalManifest(manifest.Channel, manifest.Term + 1, manifest.Owner, Nobody, [])
        {
            DeletedAt = since,
            Revision = manifest.Revision + 1,
        },
    };

    /// <summary>Runs a step on each log that is not wanted, and returns the channels for which it gave true.</summary>
    private async Task<IReadOnlyList<string>> FilterUnwantedAsync(
        IReadOnlyList<string> channels,
        Func<CancellationToken, Task<IReadOnlySet<string>>> wanted,
        Func<VersionedManifest, Task<bool>> stepAsync,
        CancellationToken ct)
    {
        var chosen = new List<string>();
        var stay = await wanted(ct).ConfigureAwait(false);
        foreach (var some in channels.Where(c => !stay.Contains(c)).ToList().Chunk(ManifestsAtOnce))
        {
            var reads = some.Select(channel => retry.RunAsync("read the manifest", token => storage.ReadManifestAsync(channel, token), ct));
            var manifests = (await Task.WhenAll(reads).ConfigureAwait(false)).OfType<VersionedManifest>();
            stay = await wanted(ct).ConfigureAwait(false);
            foreach (var read in manifests.Where(m => !stay.Contains(m.Manifest.Channel)))
            {
                if (await stepAsync(read).ConfigureAwait(false))
                {
                    chosen.Add(read.Manifest.Channel);
                }
            }
        }

        return chosen;
    }

    private async Task<bool> StepAsync(VersionedManifest read, TimeSpan retention, CancellationToken cancellationToken)
    {
        var isResumed = read.Manifest.OpenId == Nobody;
        if (!isResumed)
        {
            var next = Next(read.Manifest, retention, time.GetUtcNow());
            if (next is { OpenId: Nobody } && read.Manifest.IsJournalled)
            {
                // A journalled channel may have been led at a term that its manifest has never seen.
                var term = (await directory.ReadAsync(cancellationToken).ConfigureAwait(false)).TermOf(next.Channel);
                next = next with { Term = Math.Max(next.Term, term + 1) };
            }

            if (next is null
                || await WriteAsync(next, read.ETag, cancellationToken).ConfigureAwait(false) is not { } etag
                || next.OpenId != Nobody)
            {
                return false;
            }

            read = new VersionedManifest(next, etag);
        }

        var channel = read.Manifest.Channel;

        // An erasure that was cut short may have dropped the tenures, and left their segments.
        if ((await directory.ReadAsync(cancellationToken).ConfigureAwait(false)).TermOf(channel) > 0 || isResumed)
        {
            await directory.ChangeAsync(d => d.Without(channel, read.Manifest.Term), cancellationToken).ConfigureAwait(false);
            await directory.SweepAsync(cancellationToken).ConfigureAwait(false);
        }

        await retry.RunAsync("delete the removals", ct => storage.Removals.DeleteAsync(channel, ct), cancellationToken)
            .ConfigureAwait(false);
        await sweep.SweepAsync(channel, LogProfile.Default, cancellationToken).ConfigureAwait(false);
        var ended = read.Manifest with { Owner = Nobody, Revision = read.Manifest.Revision + 1 };
        return await WriteAsync(ended, read.ETag, cancellationToken).ConfigureAwait(false) is not null;
    }

    // Null: somebody has changed it, or the answer to a first attempt was lost. The next look sees which.
    private Task<Azure.ETag?> WriteAsync(WalManifest manifest, Azure.ETag expected, CancellationToken cancellationToken) =>
        retry.RunAsync("write the manifest", token => storage.WriteManifestAsync(manifest, expected, token), cancellationToken);
}
