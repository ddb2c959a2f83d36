using static Baton.Storage.Tests.Cache.CachingLeader;

namespace Baton.Storage.Tests.Cache;

/// <summary>A successor without a replica serves records that only the old journal has. Azure takes 5.7 ms to read a block.</summary>
public sealed class BacklogReadTests
{
    private readonly ModelWalStorage _model = new();
    private readonly JournalBlockReads _blocks = new();

    [Theory, Tier(Tier.Gate)]
    [InlineData(1, 6_000, 10)]
    [InlineData(10, 600, 100)]
    public async Task The_first_fetch_of_all_partitions_reads_few_blocks(int partitions, int rounds, int bytes)
    {
        await LeaveBacklogAsync(partitions, rounds, bytes);
        await using var node = NewNode();
        var logs = await node.OpenAllAsync(2, partitions);
        var lsn = rounds / 2;
        var records = (int)(logs.Min(log => log.LastLsnNear(lsn)) - lsn + 1);

        var first = await _blocks.CountAsync(() => node.FetchAsync(lsn, records));
        var others = await _blocks.CountAsync(() => Task.WhenAll(logs.Select(log => node.FetchAsync(lsn + 1, records - 2, log.Channel))));

        Assert.InRange(first, records, 200);
        Assert.Equal(0, others);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_read_waits_neither_for_the_load_of_the_backlog_nor_for_its_own_earlier_windows()
    {
        await LeaveBacklogAsync(partitions: 1, rounds: 600, bytes: 10);
        await using var node = NewNode();
        var log = await node.OpenAsync(2);
        var (loading, overlapped, released) = (new TaskCompletionSource(), new TaskCompletionSource(), new TaskCompletionSource());
        var before = node.Reads;
        node.BeforeRead = number =>
        {
            ((number - before) switch { 1 => loading, 5 => overlapped, _ => null })?.SetResult();
            return number - before == 1 ? released.Task : overlapped.Task;
        };
        var flush = log.FlushAsync(default);
        await loading.Task.AtOnceAsync();

        await node.FetchAsync(100, 100).AtOnceAsync();

        await TestMachine.UntilIdleAsync();
        Assert.False(flush.IsCompleted);
        released.SetResult();
        await flush.AtOnceAsync();
    }

    private CachingLeader NewNode() => new(new InterceptedLogs(_model.Direct(), _blocks));

    private async Task LeaveBacklogAsync(int partitions, int rounds, int bytes)
    {
        await using var node = NewNode();
        await FillAsync(rounds, bytes, await node.OpenAllAsync(1, partitions));
        await node.Node.Current.CheckpointAsync(rolls: false);
    }
}
