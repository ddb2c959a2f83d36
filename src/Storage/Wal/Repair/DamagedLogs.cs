using Baton.Core.Runtime;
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
    private const int LogsAtOnce = 8;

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
        var absent = channels.Except(manifests.Select(m => m.Channel), StringComparer.Ordinal);
        var rebuilds = await ForEachAsync(absent, channel => RebuildIfLostAsync(channel, ct)).ConfigureAwait(false);
        var lost = (await ResultsAsync(rebuilds).ConfigureAwait(false)).OfType<LostManifest>()
            .ToDictionary(manifest => manifest.Rebuilt.Channel, manifest => manifest.Rebuilt, StringComparer.Ordinal);
        var logs = lost.Count == 0 ? this : _in(new RebuiltRows(_wal.Storage) { Manifests = lost });
        var survey = await logs._reader.SurveyForRepairAsync(manifests.Concat(lost.Values).Where(m => m.IsJournalled), ct)
            .ConfigureAwait(false);
        return async channel =>
        {
            const string Effect = "the repair rebuilds it from the blobs, and records that were deleted but not yet erased may return";
            var row = rebuilds.TryGetValue(channel, out var rebuild) ? await rebuild.ConfigureAwait(false) : null;
            var remains = await logs.OpenAsync(channel, survey, slots, ct).ConfigureAwait(false);
            return row is null ? remains : Noted(remains, row.Damage, Effect);
        };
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
        return manifest.IsJournalled && Lacks(_directory.Known) && Lacks(await _directory.RefreshAsync(ct).ConfigureAwait(false));

        bool Lacks(JournalDirectory directory) => directory.Channels.GetValueOrDefault(manifest.Channel) is not [.., { LastSegment: null }];
    }

    /// <summary>
    /// Step 1 of a <see cref="LogRewrite"/>, for many logs: one change of the directory, and one pass over the journals. Returns what gives
    /// each its rewrite. That throws what has failed for this log alone: a <see cref="WalTermRefusedException"/> if it has seen the term,
    /// or a <see cref="WalFencedException"/> if a later term came in between.
    /// </summary>
    /// <param name="terms">By channel, a term at which nobody leads it.</param>
    /// <param name="owner">The node, for people to read.</param>
    /// <param name="slots">As for <see cref="ReadRemainsAsync"/>.</param>
    /// <param name="ct">Gives up, also in later reads.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<Func<string, Task<LogRewrite>>> BeginRewritesAsync(
        IReadOnlyDictionary<string, long> terms, string owner, SemaphoreSlim? slots, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(terms);
        await _rows.ReplaceDirectoryIfLostAsync(ct).ConfigureAwait(false);
        var claims = await ForEachAsync(terms.Keys, channel => ClaimAsync(channel, terms[channel], owner, ct)).ConfigureAwait(false);
        var claimed = (await ResultsAsync(claims).ConfigureAwait(false)).Select(held => held.Manifest).ToList();
        await _directory.ReadAsync(ct).ConfigureAwait(false);
        var directory = await _directory.ChangeAsync(d => WithTenuresEnded(d, claimed), ct).ConfigureAwait(false);
        claimed.RemoveAll(manifest => LogRewrite.IsOvertaken(directory, manifest));
        await _journals.SealAsync(claimed.SelectMany(manifest => directory.TenuresOf(manifest.Channel)), ct).ConfigureAwait(false);
        var survey = await _reader.SurveyForRepairAsync(claimed, ct).ConfigureAwait(false);
        return async channel =>
        {
            var held = await claims[channel].ConfigureAwait(false);
            LogRewrite.ThrowIfOvertaken(directory, held.Manifest);
            var remains = await RemainsAsync(held.Manifest, survey, slots, ct).ConfigureAwait(false);
            return new LogRewrite(held, remains, _wal, _fence, _reader, _directory, _sweep, _pages, claimed.Count);
        };
    }

    private static JournalDirectory WithTenuresEnded(JournalDirectory directory, IEnumerable<WalManifest> claimed)
    {
        var byJournal = from manifest in claimed
                        where !LogRewrite.IsOvertaken(directory, manifest)
                        from last in directory.TenuresOf(manifest.Channel).TakeLast(1)
                        group (manifest.Channel, last.Term) by last.Journal;
        return byJournal.Aggregate(directory, (ended, tenures) => ended.Abandon(tenures.Key, tenures));
    }

    /// <summary>Runs a step for each channel to its end. A failure stays in that channel's task.</summary>
    private static async Task<Dictionary<string, Task<T>>> ForEachAsync<T>(IEnumerable<string> channels, Func<string, Task<T>> step)
    {
        using var slots = new SemaphoreSlim(LogsAtOnce);
        var steps = channels.ToDictionary(channel => channel, RunAsync, StringComparer.Ordinal);
        await ((Task)Task.WhenAll(steps.Values)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return steps;

        async Task<T> RunAsync(string channel)
        {
            await slots.WaitAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            try
            {
                return await step(channel).ConfigureAwait(false);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    private static Task<T[]> ResultsAsync<T>(Dictionary<string, Task<T>> steps) =>
        Task.WhenAll(steps.Values.Where(step => step.IsCompletedSuccessfully));

    private static LogRemains? Noted(LogRemains? remains, WalDamagedException row, string effect)
    {
        remains?.Note($"row {row.Segment}", $"{row.Problem}; {effect}");
        return remains;
    }

    private async Task<VersionedManifest> ClaimAsync(string channel, long term, string owner, CancellationToken ct)
    {
        await _rows.ReplaceAsync(channel, ct).ConfigureAwait(false);
        var held = await _fence.ClaimAsync(channel, term, owner, _ids.NewGuid().ToString("N"), entersJournal: false, ct)
            .ConfigureAwait(false);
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

        return held;
    }

    private async Task<LostManifest?> RebuildIfLostAsync(string channel, CancellationToken ct) =>
        await _rows.CheckManifestAsync(channel, ct).ConfigureAwait(false) is { } damage
            ? new LostManifest(damage, await _rows.RebuildManifestAsync(channel, ct).ConfigureAwait(false))
            : null;

    // The manifest is read again after the journals, so that it lists what was flushed meanwhile.
    private async Task<LogRemains?> OpenAsync(string channel, JournalSurvey survey, SemaphoreSlim? slots, CancellationToken ct)
    {
        if (await _fence.ReadUnlessNewAsync(channel, ct).ConfigureAwait(false) is not { Manifest: var manifest })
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

    private sealed record LostManifest(WalDamagedException Damage, WalManifest Rebuilt);
}
