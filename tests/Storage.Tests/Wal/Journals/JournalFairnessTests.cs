using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A paced journal with a backlog of 32 MB in one topic, on storage that is as slow as Azure's.</summary>
public sealed class JournalFairnessTests : IAsyncLifetime
{
    private const int BacklogBytes = 32_000_000;

    private readonly SlowStorage _storage = new(new ModelWalStorage().Direct());
    private readonly JournalNode _node;

    public JournalFairnessTests() =>
        _node = new JournalNode(_storage, new WalOptions { WritesPerSecond = 30 }) { Store = { Leaders = 1 } };

    public static TheoryData<int, int> Backlogs { get; } =
        new() { { 1, 16_000 }, { 16, 1_000_000 }, { 1_000, 16_000 }, { 4, 5_000_000 } };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [MemberData(nameof(Backlogs))]
    public async Task A_light_topic_waits_for_two_blocks_at_most_and_the_backlog_drains_within_the_pace(int partitions, int batchBytes)
    {
        var light = await _node.OpenAsync("light-0", 1, writesState: false);
        var backlog = await QueueBacklogAsync(partitions, batchBytes);
        var began = TestMachine.Time.GetTimestamp();
        while (!backlog.IsCompleted)
        {
            var before = _storage.Bytes;
            await light.Append(new string('x', 50_000)).Durable;
            Assert.InRange(_storage.Bytes - before, 1, 2 * Math.Max(batchBytes + 60_000, AzureAppendBlobs.MaxBlockBytes));

            // The backlog does not starve.
            Assert.InRange(_storage.Blocks, 1, 60);
        }

        Assert.InRange(_storage.Blocks, 1, 1 + (30 * TestMachine.Time.GetElapsedTime(began).TotalSeconds));
    }

    [Fact]
    public async Task Blocks_are_short_beside_a_light_topic_and_full_again_after_it()
    {
        var light = await _node.OpenAsync("light-0", 1, writesState: false);
        var backlog = await QueueBacklogAsync(32, 1_000_000);

        await light.Append("x").Durable;
        await backlog;

        Assert.Equal(8 + (24 / 4), _storage.Blocks);
    }

    [Theory]
    [InlineData(1, 16_000)]
    [InlineData(16, 1_000_000)]
    [InlineData(400, 80_000)]
    public async Task A_heavy_topic_alone_gets_full_blocks(int partitions, int batchBytes)
    {
        await await QueueBacklogAsync(partitions, batchBytes);

        Assert.Equal(8, _storage.Blocks);
    }

    private async Task<Task> QueueBacklogAsync(int partitions, int batchBytes)
    {
        var logs = await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => _node.OpenAsync($"bulk-{p}", 1, writesState: false)));
        var text = new string('x', batchBytes);
        return _node.Journal.Together(
            () => Task.WhenAll(Enumerable.Range(0, BacklogBytes / batchBytes).Select(n => logs[n % partitions].Append(text).Durable)));
    }

    private sealed class SlowStorage(IWalStorage inner) : InterceptedStorage(inner)
    {
        public int Blocks { get; private set; }

        public int Bytes { get; private set; }

        public override async Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            if (position > 0 && blob.StartsWith("__journals/", StringComparison.Ordinal))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10 + (block.Length / 65_536)), TestMachine.Time, cancellationToken);
                (Blocks, Bytes) = (Blocks + 1, Bytes + block.Length);
            }

            return await base.AppendAsync(blob, position, block, cancellationToken);
        }
    }
}
