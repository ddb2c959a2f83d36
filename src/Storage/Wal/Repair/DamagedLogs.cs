using Baton.Core.Ids;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;

namespace Baton.Storage.Wal.Repair;

/// <summary>Opens logs for a repair: to read what is left of them, or to rewrite them.</summary>
public sealed class DamagedLogs
{
    private readonly WalDependencies _wal;
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly JournalReader _journals;
    private readonly DirectoryClient _directory;
    private readonly WalSweep _sweep;
    private readonly PageWriter _pages;
    private readonly IdSource _ids;

    internal DamagedLogs(
        WalDependencies wal,
        WalFence fence,
        WalLogReader reader,
        JournalReader journals,
        DirectoryClient directory,
        WalSweep sweep,
        PageWriter pages,
        IdSource ids)
    {
        _wal = wal;
        _fence = fence;
        _reader = reader;
        _journals = journals;
        _directory = directory;
        _sweep = sweep;
        _pages = pages;
        _ids = ids;
    }

    /// <summary>Reads the journals once for all channels, and returns what opens the log of each; null if it has none.</summary>
    /// <param name="channels">The channels.</param>
    /// <param name="slots">
    /// Limits the logs that are read at once; each reader holds one. It is free while the reader waits for a second pass over a long
    /// journal, so that all channels share that pass.
    /// </param>
    /// <param name="ct">Gives up, also in later reads.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<Func<string, Task<LogRemains?>>> ReadRemainsAsync(
        IReadOnlyList<string> channels, SemaphoreSlim? slots, CancellationToken ct)
    {
        var manifests = await _wal.Retry.RunAsync("read manifests", token => _wal.Storage.ReadManifestsAsync(channels, token), ct)
            .ConfigureAwait(false);
        var survey = await _reader.SurveyAsync(manifests.Where(m => m.IsJournalled), afterLsn: 0, ct).ConfigureAwait(false);

        // The manifest is read after the journals, so that it lists what was flushed meanwhile.
        return async channel => await _wal.ReadManifestAsync(channel, ct).ConfigureAwait(false) is { } manifest
            ? await RemainsAsync(manifest, survey, slots, ct).ConfigureAwait(false)
            : null;
    }

    /// <summary>Step 1 of a <see cref="LogRewrite"/>.</summary>
    /// <exception cref="WalTermRefusedException">The log has seen this term.</exception>
    /// <exception cref="WalFencedException">A later term came in between.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<LogRewrite> BeginRewriteAsync(string channel, long term, string owner, CancellationToken ct)
    {
        var isJournalled = await _wal.ReadManifestAsync(channel, ct).ConfigureAwait(false) is { IsJournalled: true };
        var openId = _ids.NewGuid().ToString("N");
        var held = await _fence.ClaimAsync(channel, term, owner, openId, isJournalled, ct).ConfigureAwait(false);
        await _directory.ReadAsync(ct).ConfigureAwait(false);
        var directory = await _directory.ChangeAsync(
            d => LogRewrite.NotOvertaken(d, held.Manifest).TenuresOf(channel) is [.., var last]
                ? d.Abandon(last.Journal, [(channel, last.Term)])
                : d,
            ct).ConfigureAwait(false);
        await _journals.SealAsync(directory.TenuresOf(channel), ct).ConfigureAwait(false);
        try
        {
            if (held.Manifest.Tail is { } tail)
            {
                await _fence.SealAsync(channel, tail, ct).ConfigureAwait(false);
            }
        }
        catch (WalDamagedException)
        {
            // Nothing can be appended to a missing blob either, and reading it reports it.
        }

        var survey = await _reader.SurveyAsync([held.Manifest], afterLsn: 0, ct).ConfigureAwait(false);
        var remains = await RemainsAsync(held.Manifest, survey, slots: null, ct).ConfigureAwait(false);
        return new LogRewrite(held, remains, _wal, _fence, _reader, _directory, _sweep, _pages);
    }

    private async Task<LogRemains> RemainsAsync(WalManifest manifest, JournalSurvey survey, SemaphoreSlim? slots, CancellationToken ct) =>
        new(_wal, _reader.Pages, await _reader.Pages.UnfoldAsync(manifest, new(), ct).ConfigureAwait(false), survey, slots);
}
