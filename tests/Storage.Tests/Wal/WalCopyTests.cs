using System.Globalization;
using Baton.Core.Wal;
using Baton.Storage.Replicas;
using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Storage.Tests.Wal;

/// <summary>A log is read with the help of a copy: little is fetched, and the state is the log's, whatever the copy holds.</summary>
public sealed class WalCopyTests
{
    private const string Reader = "reader";
    private readonly ModelWalStorage _model = new();

    [Theory]
    [InlineData(null)]
    [InlineData(100)]
    [InlineData(37)]
    public async Task Only_the_copy_s_last_batch_and_what_is_behind_it_is_fetched(int? snapshotLsn)
    {
        await using var writer = await Store().OpenAsync("ch", 1);
        var texts = Enumerable.Range(1, 101).Select(n => $"{n}").ToList();
        foreach (var text in texts.SkipLast(1))
        {
            await writer.AppendAsync(text);
        }

        if (snapshotLsn is { } lsn)
        {
            var covered = new LogState();
            texts.Take(lsn).ToList().ForEach(covered.Add);
            await writer.WriteSnapshotAsync(lsn, covered.Content, CancellationToken.None);
        }

        var copy = await LogCopy.OfAsync(Store(), "ch");
        var lastBegins = new WalSegment(1, 1).HeaderSizeBytes("ch") + copy.Batches.SkipLast(1).Sum(b => b.Bytes.Length);
        await writer.AppendAsync(texts[^1]);
        var (state, read) = (new LogState(), new TaskCompletionSource<WalReadAhead?>(TaskCreationOptions.RunContinuationsAsynchronously));

        _model.Start(Reader, async storage => read.SetResult(
            await Store(storage).ReadAheadAsync("ch", state.Replay, copy.ReadAsync, before: null, CancellationToken.None)));
        while (_model.Settle().Count > 0)
        {
            _model.Take(Reader, 0, Fate.Done);
        }

        Assert.Equal(101, (await read.Task)!.LastLsn);
        Assert.Equal(texts, state.Texts);
        Assert.Equal(
            $"reader read ch/0000000001-00000000000000000001.seg from {lastBegins}: Done",
            _model.Trace.First(t => t.Contains(".seg", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(36)]
    [InlineData(37)]
    public async Task Of_a_copy_that_ends_before_the_snapshot_does_nothing_is_taken(int copied)
    {
        await using var writer = await Store().OpenAsync("ch", 1);
        var texts = Enumerable.Range(1, 100).Select(n => $"{n}").ToList();
        foreach (var text in texts)
        {
            await writer.AppendAsync(text);
        }

        var covered = new LogState();
        texts.Take(37).ToList().ForEach(covered.Add);
        await writer.WriteSnapshotAsync(37, covered.Content, CancellationToken.None);
        var copy = new LogCopy([.. (await LogCopy.OfAsync(Store(), "ch")).Batches.Take(copied)]);

        var state = new LogState();
        var read = await Store().ReadAheadAsync("ch", state.Replay, copy.ReadAsync, before: null, CancellationToken.None);

        Assert.Equal(100, read!.LastLsn);
        Assert.Equal(texts, state.Texts);
    }

    [Fact]
    public async Task Whatever_the_copy_holds_the_state_is_the_log_s_or_there_is_none()
    {
        var (taken, refused) = (0, 0);
        for (var seed = 0; seed < Sampled.Count(300, 20_000); seed++)
        {
            var random = new Random(seed);
            var channel = string.Create(CultureInfo.InvariantCulture, $"ch-{seed}");
            var texts = await WriteAsync(channel, random);
            var honest = await LogCopy.OfAsync(Store(), channel);
            var kind = random.Next(3);
            var copy = new LogCopy([.. Changed(honest.Batches.Take(random.Next(honest.Batches.Count + 1)), kind, random)]);
            await WriteAsync(channel, random, texts);

            var state = new LogState();
            try
            {
                var ahead = await Store().ReadAheadAsync(channel, state.Replay, copy.ReadAsync, before: null, CancellationToken.None);
                Assert.True(texts.SequenceEqual(state.Texts), $"seed {seed}: another state than the log's");
                Assert.Equal(texts.Count, ahead!.LastLsn);
                taken++;
            }
            catch (Exception refusal) when (refusal is InvalidDataException or WalDamagedException or ReplicaTrimmedException)
            {
                Assert.True(kind > 0 || refusal is ReplicaTrimmedException, $"seed {seed}: a right copy is refused: {refusal.Message}");
                refused++;
            }
        }

        Assert.True(taken > 100 && refused > 30, $"{taken} taken, {refused} refused");
    }

    [Fact]
    public async Task A_state_that_keeps_up_is_the_log_s_over_snapshots_rolls_trims_and_a_copy_that_lags()
    {
        var options = new WalOptions { MaxSegmentBlocks = 5, RetainMs = 0 };
        for (var seed = 0; seed < Sampled.Count(100, 5_000); seed++)
        {
            var (random, channel) = (new Random(seed), string.Create(CultureInfo.InvariantCulture, $"ch-{seed}"));
            var leader = new WalStore(_model.Direct(), options, TimeProvider.System, NullLoggerFactory.Instance);
            await using var writer = await leader.OpenAsync(channel, 1);
            var (follower, written, state) = (Store(), new LogState(), new LogState());
            WalReadAhead? ahead = null;
            for (var step = 0; step < 30; step++)
            {
                await writer.AppendAsync($"{step}");
                written.Add($"{step}");
                if (random.Next(6) == 0)
                {
                    await writer.WriteSnapshotAsync(step + 1, written.Content, CancellationToken.None);
                    await writer.TrimAsync(step + 1, CancellationToken.None);
                }

                if (random.Next(3) == 0)
                {
                    var copy = new LogCopy([.. (await LogCopy.OfAsync(Store(), channel)).Batches.SkipLast(random.Next(4))]);
                    ahead = await follower.ReadAheadAsync(channel, state.Replay, copy.ReadAsync, ahead, CancellationToken.None);
                    Assert.True(written.Texts.SequenceEqual(state.Texts), $"seed {seed}, step {step}: another state than the log's");
                }
            }

            await using var next = await follower.OpenAsync(channel, 2, "next", state.Replay, ahead, CancellationToken.None);
            Assert.True(written.Texts.SequenceEqual(state.Texts), $"seed {seed}: opened with another state than the log's");
        }
    }

    [Fact]
    public async Task Behind_its_seal_an_opening_reads_on_where_the_copy_has_ended()
    {
        await using var writer = await Store().OpenAsync("ch", 1);
        await writer.AppendAsync("a");
        await writer.AppendAsync("b");
        var (copy, state) = (await LogCopy.OfAsync(Store(), "ch"), new LogState());

        _model.Start(Reader, async storage =>
        {
            var store = Store(storage);
            var ahead = await store.ReadAheadAsync("ch", state.Replay, copy.ReadAsync, before: null, CancellationToken.None);
            await using var next = await store.OpenAsync("ch", 2, "next", state.Replay, ahead, CancellationToken.None);
        });
        while (_model.Settle().Count > 0)
        {
            _model.Take(Reader, 0, Fate.Done);
        }

        var end = new WalSegment(1, 1).HeaderSizeBytes("ch") + copy.Batches.Sum(b => b.Bytes.Length);
        Assert.EndsWith(
            $" from {end}: Done", _model.Trace.Last(t => t.Contains(".seg from", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    private WalStore Store(IWalStorage? storage = null) =>
        new(storage ?? _model.Direct(), WalTestExtensions.Quick, TimeProvider.System, NullLoggerFactory.Instance);

    // Some terms, each with some batches, and a snapshot now and then, behind which the log is sometimes trimmed.
    private async Task<List<string>> WriteAsync(string channel, Random random, List<string>? before = null)
    {
        var texts = before ?? [];
        var term = (await Store().ReadManifestAsync(channel, CancellationToken.None))?.Term ?? 0;
        for (var terms = random.Next(before is null ? 1 : 0, 4); terms > 0; terms--)
        {
            await using var writer = await Store().OpenAsync(channel, ++term);
            for (var batches = random.Next(6); batches > 0; batches--)
            {
                string[] batch = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => new string('x', random.Next(1, 40)))];
                await writer.AppendAsync(batch);
                texts.AddRange(batch);
            }

            if (random.Next(3) == 0 && texts.Count > 0)
            {
                var state = new LogState();
                texts.ForEach(state.Add);
                await writer.WriteSnapshotAsync(texts.Count, state.Content, CancellationToken.None);
            }
        }

        return texts;
    }

    // 0: as it is. 1: one batch has another text. 2: two batches that were one, as where a copy was cut and went on.
    private static IEnumerable<WalRawBatch> Changed(IEnumerable<WalRawBatch> batches, int kind, Random random)
    {
        var all = batches.ToList();
        var nth = all.Count == 0 || kind == 0 ? -1 : random.Next(all.Count);
        foreach (var (batch, i) in all.Select((b, i) => (b, i)))
        {
            var records = WalBatchCodec.Decode(batch.Bytes).Records;
            if (i != nth || (kind == 2 && records.Count == 1))
            {
                yield return batch;
            }
            else if (kind == 1)
            {
                // The copy's end is what is compared: one that is wrong before it, and right there, cannot come to be.
                yield return Batch(batch.Term, batch.FirstLsn, [.. records.SkipLast(1), WalTestExtensions.Message("another")]);
                yield break;
            }
            else
            {
                yield return Batch(batch.Term, batch.FirstLsn, [records[0]]);
                yield return Batch(batch.Term, batch.FirstLsn + 1, [.. records.Skip(1)]);
            }
        }
    }

    private static WalRawBatch Batch(long term, long firstLsn, IReadOnlyList<WalRecord> records) =>
        new(term, firstLsn, firstLsn + records.Count - 1, WalBatchCodec.Encode(firstLsn, records));
}
