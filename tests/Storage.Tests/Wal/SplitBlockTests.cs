using Baton.Core.Log.Wal;
using Baton.Storage.Tests.Wal.Journals;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;
using Baton.Storage.Wal.Verification;

namespace Baton.Storage.Tests.Wal;

/// <summary>The crash table of <see cref="SplitBlocks"/>. The model storage rejects any append above 4 MiB.</summary>
public sealed class SplitBlockTests
{
    private const int MiB = 1024 * 1024;

    private readonly string _large = new('x', 9 * MiB);
    private readonly ModelWalStorage _model = new();

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task A_batch_that_a_seal_tears_is_not_in_the_log_and_is_no_damage(int stored, bool isFirst)
    {
        var storage = new Interrupted(_model.Direct());
        await using JournalNode first = new(storage), second = new(_model.Direct());
        var writer = (await first.OpenAsync("ch", 1)).Writer;
        string[] before = isFirst ? [] : ["a"];
        await (isFirst ? Task.CompletedTask : writer.AppendAsync(before));
        storage.After(stored, async () =>
        {
            await AssertLogAsync("ch", before);
            await (await second.OpenAsync("ch", 2)).Append("b").Durable;
        });

        await Assert.ThrowsAsync<WalFencedException>(() => writer.AppendAsync("with it", _large));

        await AssertLogAsync("ch", [.. before, "b"]);
    }

    [Fact]
    public async Task A_log_enters_the_journal_without_the_batch_that_its_seal_tears()
    {
        var storage = new Interrupted(_model.Direct());
        await using var node = new JournalNode(_model.Direct());
        var old = new UnjournalledLog(storage, "ch", 1);
        Assert.True(await old.TryCreateAsync());
        await old.AppendAsync(WalTestExtensions.Message("a"));
        storage.After(1, async () => await (await node.OpenAsync("ch", 2)).Writer.StoreAsync("b"));

        await Assert.ThrowsAsync<WalFencedException>(() => old.AppendAsync(WalTestExtensions.Message(_large)));

        await AssertLogAsync("ch", "a", "b");
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task A_batch_is_in_the_log_once_whichever_of_its_appends_loses_its_response(int stored)
    {
        var storage = new Interrupted(_model.Direct());
        await using var node = new JournalNode(storage);
        var writer = (await node.OpenAsync("ch", 1)).Writer;
        storage.After(stored, () => throw new WalStorageUncertainException("append"));

        await writer.StoreAsync(_large);
        await writer.StoreAsync("a");

        await AssertLogAsync("ch", _large, "a");
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_journal_block_survives_a_crash_only_with_its_last_append(int stored)
    {
        var storage = new Interrupted(_model.Direct());
        await using JournalNode first = new(storage), second = new(_model.Direct(), WithoutFlushes());
        var log = await first.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        storage.After(stored, () => throw new WalFaultedException("The node has crashed."));
        await Assert.ThrowsAsync<WalFaultedException>(() => log.Append(_large).Durable);

        await (await second.OpenAsync("ch", 2, writesState: false)).Append("b").Durable;

        await AssertLogAsync("ch", stored == 3 ? ["a", _large, "b"] : ["a", "b"]);
    }

    [Fact]
    public async Task A_journal_resends_a_block_that_the_takeover_of_another_channel_has_torn()
    {
        var storage = new Interrupted(_model.Direct());
        await using JournalNode first = new(storage, WithoutFlushes()), second = new(_model.Direct());
        var (stays, moves) = (await first.OpenAsync("stays", 1), await first.OpenAsync("moves", 1));
        await moves.Append("a").Durable;
        storage.After(1, () => second.OpenAsync("moves", 2));

        await stays.Append(_large).Durable;
        await stays.Append("b").Durable;

        Assert.Null(await first.Journal.RescueAsync(default));
        await AssertLogAsync("stays", _large, "b");
        await AssertLogAsync("moves", "a");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_next_leader_completes_a_flush_that_stopped_between_two_appends(int stored)
    {
        var storage = new Interrupted(_model.Direct()) { CountsJournals = false };
        await using JournalNode first = new(storage, WithoutFlushes()), second = new(_model.Direct());
        var log = await first.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        await log.Writer.FlushAsync(default);
        string[] texts = ["b", _large[..(5 * MiB)], "c"];
        foreach (var text in texts)
        {
            await log.Append(text).Durable;
        }

        storage.After(stored, () => throw new WalFaultedException("The node has crashed."));
        await Assert.ThrowsAsync<WalFaultedException>(() => log.Writer.FlushAsync(default));

        await (await second.OpenAsync("ch", 2, writesState: false)).Writer.FlushAsync(default);
        await AssertLogAsync("ch", ["a", .. texts]);
    }

    [Fact]
    public async Task A_compaction_keeps_a_record_above_4_MiB()
    {
        await using var node = new JournalNode(_model.Direct());
        var writer = (await node.OpenAsync("ch", 1)).Writer;
        await writer.StoreAsync("a");
        await writer.RollAsync();

        var pass = await writer.BeginCompactionAsync(default);
        await pass.AddAsync(1, WalTestExtensions.Message(_large), 0, default);
        await pass.ListAsync([], 0, null, default);

        await using var read = node.Store.ReadCompactedAsync("ch", 1, 1, default).GetAsyncEnumerator();
        Assert.True(await read.MoveNextAsync());
        Assert.Equal(_large, read.Current.Record.Text());
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false, (4 * MiB) + 1)]
    [InlineData(true, 4 * MiB)]
    public async Task A_batch_that_ends_within_an_append_or_before_the_listed_end_is_damage(bool isSealed, int keptBytes)
    {
        await using var node = new JournalNode(_model.Direct());
        var writer = (await node.OpenAsync("ch", 1)).Writer;
        var segment = writer.OpenSegment;
        await writer.StoreAsync(_large);
        await (isSealed ? writer.RollAsync() : Task.CompletedTask);

        _model.Tamper(segment.BlobName("ch"), bytes => bytes[..(segment.HeaderSizeBytes("ch") + keptBytes)]);

        await Assert.ThrowsAsync<WalDamagedException>(() => AssertLogAsync("ch"));
    }

    [Fact]
    public void A_damaged_length_exactly_4_MiB_before_the_end_is_not_taken_for_a_torn_block()
    {
        var (segment, journal) = (new byte[4 * MiB], new byte[4 * MiB]);
        var batch = WalBatchCodec.Encode(7, [WalTestExtensions.Message("a")]);
        JournalEntry[] entries = [new(JournalEntryKind.Batch, "ch", 1, 7, 7, batch)];
        batch.CopyTo(segment, 0);
        JournalFormat.Encode(journal.AsSpan(0, JournalFormat.SizeOf(entries)), 7, entries);

        segment[3] = journal[3] = 1;

        Assert.False(SplitBlocks.IsTorn(segment, 7, WalBatchForm.Raw));
        Assert.False(SplitBlocks.IsTorn(journal, 7, JournalFormat.Blocks));
    }

    private static WalOptions WithoutFlushes() => new() { MaxBatchBytes = 16 * MiB, RetryDelayMs = 0, RetryMaxDelayMs = 0 };

    private async Task AssertLogAsync(string channel, params string[] texts)
    {
        await using var reader = new JournalNode(_model.Direct());
        var read = await reader.Store.ReadTextsAsync(channel);
        Assert.True(texts.SequenceEqual(read), $"The log has texts of {string.Join(", ", read.Select(t => t.Length))} characters.");

        var verifier = new WalVerifier(_model.Direct(), new WalOptions(), TestMachine.Time);
        var manifests = await verifier.ReadJournalsAsync([(await verifier.ReadManifestAsync(channel, default))!], default);

        // These records all have the same time tick, which the verifier reports too.
        Assert.DoesNotContain(
            (await verifier.VerifyAsync(manifests[0], null, default)).Damages,
            damage => damage.Kind is WalDamageKind.Unreadable or WalDamageKind.Length);
    }

    private sealed class Interrupted(IWalStorage inner) : InterceptedStorage(inner)
    {
        private Func<Task>? _interrupt;
        private int _appendsLeft;

        public bool CountsJournals { get; init; } = true;

        /// <summary>Runs something once so many more appends are stored, before the last of them gets its response.</summary>
        public void After(int appends, Func<Task> interrupt) => (_interrupt, _appendsLeft) = (interrupt, appends);

        public override async Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            var outcome = await base.AppendAsync(blob, position, block, cancellationToken);
            if ((CountsJournals || !IsJournal(blob)) && Interlocked.Decrement(ref _appendsLeft) == 0)
            {
                await _interrupt!();
            }

            return outcome;
        }
    }
}
