using System.Runtime.CompilerServices;
using Baton.Storage.Wal.JournalReads;

namespace Baton.Storage.Wal.Reads;

/// <summary>
/// What one pass over the journals found of some channels, for readers that need not hold them. Batches beyond a budget are read again when
/// they are wanted. Read the channels' own logs after the pass: what was flushed meanwhile may be missing here.
/// <para>Such a reader, as in <c>baton wal</c>, keeps at most a sixteenth of <c>Wal:MaxUnflushedBytes</c>, and a repair a quarter.</para>
/// </summary>
internal sealed class JournalSurvey(WalLogReader logs, JournalPass pass, IEnumerable<JournalTail> tails)
{
    private readonly Dictionary<string, JournalTail> _tails = tails.ToDictionary(t => t.Channel, StringComparer.Ordinal);

    /// <summary>Empty for a channel that is in no journal.</summary>
    public JournalTail TailOf(string channel) => _tails.GetValueOrDefault(channel) ?? new JournalTail(channel, []);

    /// <summary>The batches that the pass found, from the one that holds <paramref name="fromLsn"/>.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="fromLsn">The first LSN wanted.</param>
    /// <param name="slots">See <see cref="JournalPass.ReadAsync"/>.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="WalTrimmedException">The next batch was flushed since the pass, and then deleted by retention.</exception>
    /// <exception cref="WalDamagedException">The next batch was damaged since the pass.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public IAsyncEnumerable<WalRawBatch> BatchesAsync(string channel, long fromLsn, SemaphoreSlim? slots, CancellationToken ct)
    {
        var tail = TailOf(channel);
        return tail.IsOverBudget || fromLsn <= tail.FlushedLsn
            ? ReadAgainAsync(tail, fromLsn, slots, ct)
            : tail.Batches.Where(b => b.LastLsn >= fromLsn).ToAsyncEnumerable();
    }

    /// <summary>Another pass for one log. Unlike the first, it also keeps the batches that were flushed to sealed segments.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<JournalSurvey> WithSealedAsync(WalManifest manifest, CancellationToken ct) =>
        logs.SurveyAsync([manifest with { Segments = [] }], afterLsn: 0, ct);

    /// <summary>As <see cref="BatchesAsync"/>, for a reader that looks for damage: it ends where retention has overtaken it.</summary>
    public async IAsyncEnumerable<WalRawBatch> RetainedBatchesAsync(
        string channel, long fromLsn, SemaphoreSlim? slots, [EnumeratorCancellation] CancellationToken ct)
    {
        var batches = BatchesAsync(channel, fromLsn, slots, ct).GetAsyncEnumerator(ct);
        await using var closing = batches.ConfigureAwait(false);
        while (await MoveNextAsync().ConfigureAwait(false))
        {
            yield return batches.Current;
        }

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await batches.MoveNextAsync().ConfigureAwait(false);
            }
            catch (WalTrimmedException)
            {
                return false;
            }
        }
    }

    private async IAsyncEnumerable<WalRawBatch> ReadAgainAsync(
        JournalTail tail, long nextLsn, SemaphoreSlim? slots, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var (batch, _) in pass.ReadAsync(tail.Again(nextLsn), slots).WithCancellation(ct).ConfigureAwait(false))
        {
            await foreach (var flushed in FlushedAsync(tail, nextLsn, batch.FirstLsn - 1, ct).ConfigureAwait(false))
            {
                yield return flushed;
            }

            nextLsn = batch.LastLsn + 1;
            yield return batch;
        }

        await foreach (var flushed in FlushedAsync(tail, nextLsn, long.MaxValue, ct).ConfigureAwait(false))
        {
            yield return flushed;
        }
    }

    /// <summary>Batches that the first pass found and the second did not. Their leader has flushed them, and trimmed its journal.</summary>
    private async IAsyncEnumerable<WalRawBatch> FlushedAsync(
        JournalTail tail, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var (firstLsn, lastLsn) in tail.FoundIn(fromLsn, throughLsn))
        {
            var nextLsn = firstLsn;
            var stored = logs.StoredBatchesAsync(WalReadKind.Batches, tail.Channel, firstLsn, lastLsn, ct);
            await foreach (var batch in stored.ConfigureAwait(false))
            {
                nextLsn = batch.LastLsn + 1;
                yield return batch;
            }

            if (nextLsn <= lastLsn)
            {
                throw tail.Missing(nextLsn, lastLsn);
            }
        }
    }
}
