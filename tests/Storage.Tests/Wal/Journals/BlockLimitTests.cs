using System.Collections.Concurrent;
using System.Text;
using Baton.DevHost.Chaos;
using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

public sealed class BlockLimitTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private const int MiB = 1024 * 1024;

    [Theory]
    [InlineData(3, 3, MiB)]
    [InlineData(100, 1, 100_000)]
    [InlineData(1, 90_000, 40)]
    public async Task Appends_that_queue_up_are_written_in_blocks_of_at_most_4_MiB(int channels, int appendsEach, int bytes)
    {
        var (storage, text) = (new MeasuredStorage(new ModelWalStorage().Direct()), new string('x', bytes));
        await using var node = new JournalNode(storage, new WalOptions());
        var logs = await Task.WhenAll(
            Enumerable.Range(0, channels).Select(n => node.OpenAsync($"{new string('c', 60)}{n}", 1, writesState: false)));

        var queued = node.Journal.Together(
            () => logs.SelectMany(log => Enumerable.Range(0, appendsEach).Select(_ => log.Append(text).Durable)).ToHashSet());
        await Task.WhenAll(queued).AtOnceAsync();

        Assert.InRange(storage.Blocks.Max(), 3 * MiB, 4 * MiB);
        Every.Item(logs, log => Assert.Equal(appendsEach, log.Writer.LastDurableLsn));
    }

    [Fact]
    public async Task A_snapshot_of_9_MiB_is_stored_and_read_back_under_Azure_s_limit()
    {
        var limit = new FaultInjectingPolicy();
        limit.Lose(
            Loss.BeforeSending,
            request => request.Content?.TryComputeLength(out var bytes) == true && bytes > StorageProfile.Azure.MaxBlockBytes,
            times: 1_000);
        var store = await fixture.NewWalAsync(new WalOptions(), limit);
        var (text, restored) = (new string('x', 9 * MiB), new LogState());
        await using (var writer = await store.OpenAsync("ch", 1, new LogState().Replay))
        {
            await writer.Append([WalTestExtensions.Message("a")]).Durable;
            await writer.WriteSnapshotAsync(1, Encoding.UTF8.GetBytes(text), default);
        }

        await using var next = await store.OpenAsync("ch", 2, restored.Replay);

        Assert.Equal([text], restored.Texts);
    }

    private sealed class MeasuredStorage(IWalStorage inner) : InterceptedStorage(inner)
    {
        public ConcurrentQueue<int> Blocks { get; } = new();

        public override Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            Blocks.Enqueue(block.Length);
            return base.AppendAsync(blob, position, block, cancellationToken);
        }
    }
}
