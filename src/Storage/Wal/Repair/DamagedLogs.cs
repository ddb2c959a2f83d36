using Baton.Core.Ids;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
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
    private readonly LostRows _rows;

    // The same logs, as another storage shows them.
    private readonly Func<IWalStorage, DamagedLogs> _in;

    internal DamagedLogs(
        WalDependencies wal,
        WalFence fence,
        WalLogReader reader,
        JournalReader journals,
        DirectoryClient directory,
        WalSweep sweep,
        PageWriter pages,
        IdSource ids,
        LostRows rows,
        Func<IWalStorage, DamagedLogs> logsIn)
    {
        _wal = wal;
        _fence = fence;
        _reader = reader;
        _journals = journals;
        _directory = directory;
        _sweep = sweep;
        _pages = pages;
        _ids = ids;
        _rows = rows;
        _in = logsIn;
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
        if (await _directory.FindDamageAsync(ct).ConfigureAwait(false) is { } damage)
        {
            var rebuilt = new RebuiltRows(_wal.Storage) { Directory = await _rows.RebuildDirectoryAsync(ct).ConfigureAwait(false) };
            var open = await _in(rebuilt).ReadRemainsAsync(channels, slots, ct).ConfigureAwait(false);
            return async channel => Noted(await open(channel).ConfigureAwait(false), damage, "the repair rebuilds it from the journals");
        }

        var manifests = await _wal.Retry.RunAsync("read manifests", token => _wal.Storage.ReadManifestsAsync(channels, token), ct)
            .ConfigureAwait(false);
        var survey = await _reader.SurveyAsync(manifests.Where(m => m.IsJournalled), afterLsn: 0, ct).ConfigureAwait(false);

        // The manifest is read after the journals, so that it lists what was flushed meanwhile.
        return channel => OpenAsync(channel, survey, slots, ct);
    }

    /// <summary>Whether the channel's manifest or the directory is lost, so that its leader can store no state.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<bool> LacksRowAsync(string channel, CancellationToken ct) =>
        await _directory.FindDamageAsync(ct).ConfigureAwait(false) is not null
        || await _rows.CheckManifestAsync(channel, ct).ConfigureAwait(false) is not null;

    /// <summary>Whether no journal may write a log that needs one, as after the directory was rebuilt.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<bool> LacksTenureAsync(WalManifest manifest, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(manifest);
        return manifest.IsJournalled && Lacks(_directory.Known) && Lacks(await _directory.ReadAsync(ct).ConfigureAwait(false));

        bool Lacks(JournalDirectory directory) => directory.Channels.GetValueOrDefault(manifest.Channel) is not [.., { LastSegment: null }];
    }

    /// <summary>Step 1 of a <see cref="LogRewrite"/>.</summary>
    /// <exception cref="WalTermRefusedException">The log has seen this term.</exception>
    /// <exception cref="WalFencedException">A later term came in between.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<LogRewrite> BeginRewriteAsync(string channel, long term, string owner, CancellationToken ct)
    {
        await _rows.ReplaceAsync(channel, ct).ConfigureAwait(false);
        var openId = _ids.NewGuid().ToString("N");
        var held = await _fence.ClaimAsync(channel, term, owner, openId, entersJournal: false, ct).ConfigureAwait(false);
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

    private static LogRemains? Noted(LogRemains? remains, WalDamagedException row, string effect)
    {
        remains?.Note($"row {row.Segment}", $"{row.Problem}; {effect}");
        return remains;
    }

    private async Task<LogRemains?> OpenAsync(string channel, JournalSurvey survey, SemaphoreSlim? slots, CancellationToken ct)
    {
        if (await _rows.CheckManifestAsync(channel, ct).ConfigureAwait(false) is { } lost)
        {
            var rebuilt = new RebuiltRows(_wal.Storage) { Manifest = await _rows.RebuildManifestAsync(channel, ct).ConfigureAwait(false) };
            var open = await _in(rebuilt).ReadRemainsAsync([channel], slots, ct).ConfigureAwait(false);
            const string Effect = "the repair rebuilds it from the blobs, and records that were deleted but not yet erased may return";
            return Noted(await open(channel).ConfigureAwait(false), lost, Effect);
        }

        if (await _wal.ReadManifestAsync(channel, ct).ConfigureAwait(false) is not { } manifest)
        {
            return null;
        }

        var remains = await RemainsAsync(manifest, survey, slots, ct).ConfigureAwait(false);
        return await _rows.CheckRemovalsAsync(channel, ct).ConfigureAwait(false) is { } removals
            ? Noted(remains, removals, "no time before the repair can be restored")
            : remains;
    }

    private async Task<LogRemains> RemainsAsync(WalManifest manifest, JournalSurvey survey, SemaphoreSlim? slots, CancellationToken ct) =>
        new(_wal, _reader.Pages, await _reader.Pages.UnfoldAsync(manifest, new(), ct).ConfigureAwait(false), survey, slots);
}
