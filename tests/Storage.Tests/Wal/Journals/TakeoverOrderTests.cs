using System.Collections.Concurrent;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>What the first write after a takeover waits for.</summary>
public sealed class TakeoverOrderTests
{
    private static readonly string[] Channels = ["a", "b", "c"];

    private readonly ModelWalStorage _model = new();

    [Fact]
    public async Task A_new_journal_creates_its_segment_while_the_old_one_is_read_and_lists_it_once_a_channel_is_open()
    {
        await LeadAndDieAsync(term: 1);
        var reads = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var storage = new HeldStorage(_model.Direct()) { ReadHold = reads.Task };
        await using var node = new JournalNode(storage);

        var opening = node.OpenAsync("a", 2, writesState: false);
        await storage.HeaderWritten.Task.AtOnceAsync();

        await TestMachine.UntilIdleAsync();
        Assert.False(opening.IsCompleted);
        Assert.Equal(0, node.Store.Directory.Known.Journals[^1].LastSegment);
        reads.SetResult();
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, node.Store.Directory.Known.Journals[^1].LastSegment);
        await (await opening).Append("first").Durable.AtOnceAsync();
        Assert.Equal(2, storage.Appends);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task The_journal_of_the_leader_before_the_last_is_read_only_if_the_last_wrote_no_state(bool wroteState, int journals)
    {
        await LeadAndDieAsync(term: 1);
        await LeadAndDieAsync(term: 2, wroteState);
        var storage = new HeldStorage(_model.Direct());
        await using var node = new JournalNode(storage);

        var log = await node.OpenAsync("a", 3, writesState: false);

        Assert.Equal(["term 1", "term 2"], log.State.Texts);
        Assert.Equal(journals, storage.Read.Distinct(StringComparer.Ordinal).Count());
    }

    [Fact]
    public async Task No_channel_of_a_takeover_opens_before_all_are_restored()
    {
        await LeadAndDieAsync(term: 1);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = new JournalNode(new HeldStorage(_model.Direct()) { DirectoryHold = asked.Task });
        var (openings, openAtRestore) = (new List<Task>(), new ConcurrentQueue<int>());
        var replay = new WalReplay(_ => ValueTask.CompletedTask, _ =>
        {
            openAtRestore.Enqueue(openings.Count(opening => opening.IsCompleted));
            return ValueTask.FromResult(true);
        });

        openings.AddRange(Channels.Select(channel => node.Journal.OpenAsync(channel, 2, replay)));
        asked.SetResult();
        await Task.WhenAll(openings).AtOnceAsync();

        Assert.Equal([0, 0, 0], openAtRestore);
    }

    private async Task LeadAndDieAsync(long term, bool writesState = true)
    {
        await using var node = new JournalNode(_model.Direct());
        foreach (var channel in Channels)
        {
            await (await node.OpenAsync(channel, term, writesState)).Append($"term {term}").Durable;
        }
    }

    private sealed class HeldStorage(IWalStorage inner) : InterceptedStorage(inner)
    {
        private int _appends;

        public Task ReadHold { get; init; } = Task.CompletedTask;

        public Task DirectoryHold { get; init; } = Task.CompletedTask;

        public TaskCompletionSource HeaderWritten { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<string> Read { get; } = new();

        public int Appends => Volatile.Read(ref _appends);

        public override async Task<VersionedDirectory?> ReadDirectoryAsync(CancellationToken cancellationToken)
        {
            await DirectoryHold.WaitAsync(cancellationToken);
            return await base.ReadDirectoryAsync(cancellationToken);
        }

        public override async Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
        {
            Read.Enqueue(blob);
            await ReadHold.WaitAsync(cancellationToken);
            return await base.ReadAsync(blob, offset, target, cancellationToken);
        }

        public override async Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _appends);
            var outcome = await base.AppendAsync(blob, position, block, cancellationToken);
            HeaderWritten.TrySetResult();
            return outcome;
        }
    }
}
