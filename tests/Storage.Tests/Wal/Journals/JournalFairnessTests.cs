using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A paced journal with a backlog of 32 MB in one topic, on storage that is as slow as Azure's.</summary>
public sealed class JournalFairnessTests
{
    private const int BacklogBytes = 32_000_000;

    private readonly SlowStorage _storage = new(new ModelWalStorage().Direct());

    public static TheoryData<int, int> Backlogs { get; } =
        new() { { 1, 16_000 }, { 16, 1_000_000 }, { 1_000, 16_000 }, { 4, 5_000_000 } };

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Backlogs))]
    public async Task A_light_topic_waits_for_two_blocks_at_most_and_the_backlog_drains_within_the_pace(int partitions, int batchBytes)
    {
        await using var node = NewNode();
        var light = await node.OpenAsync("light-0", 1, writesState: false);
        var backlog = await QueueBacklogAsync(node, partitions, batchBytes);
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
        await using var node = NewNode();
        var light = await node.OpenAsync("light-0", 1, writesState: false);
        var backlog = await QueueBacklogAsync(node, 32, 1_000_000);

        await light.Append("x").Durable;
        await backlog;

        Assert.Equal(8 + (16 / 4), _storage.Blocks);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(1, 16_000)]
    [InlineData(16, 1_000_000)]
    [InlineData(400, 80_000)]
    public async Task A_heavy_topic_alone_gets_full_blocks(int partitions, int batchBytes)
    {
        await using var node = NewNode();
        await await QueueBacklogAsync(node, partitions, batchBytes);

        Assert.Equal(8, _storage.Blocks);
    }

    private JournalNode NewNode() => new(_storage, new WalOptions { WritesPerSecond = 30 }) { Store = { Budget = { Leaders = 1 } } };

    private static async Task<Task> QueueBacklogAsync(JournalNode node, int partitions, int batchBytes)
    {
        var logs = await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => node.OpenAsync($"bulk-{p}", 1, writesState: false)));
        var text = new string('x', batchBytes);
        return node.Journal.Together(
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
