using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal;

/// <summary>How appends share calls and wait for room. On the model storage, whose appends wait until the test lets them go.</summary>
public sealed class WalGroupCommitTests
{
    private const string Channel = "ch";

    [Fact]
    public async Task What_comes_while_a_call_is_in_flight_shares_the_next_one()
    {
        var storage = new HeldStorage(new ModelWalStorage().Direct());
        await using var writer = await OpenAsync(storage, WalTestExtensions.Quick);
        storage.Hold();

        var first = writer.Append([WalTestExtensions.Message("a")]);
        await storage.ArrivedAsync();
        var later = Enumerable.Range(0, 100).Select(n => writer.Append([WalTestExtensions.Message($"{n}")])).ToList();
        await TestMachine.UntilIdleAsync();
        Assert.False(first.Durable.IsCompleted);
        Assert.Equal(0, writer.LastDurableLsn);
        storage.Release();
        await Task.WhenAll(later.Select(a => a.Durable)).AtOnceAsync();

        Assert.Equal(2, storage.Blocks);
        Assert.Equal(101, writer.LastDurableLsn);
    }

    [Fact]
    public async Task A_batch_takes_no_more_records_than_allowed_and_an_append_is_never_split()
    {
        var storage = new HeldStorage(new ModelWalStorage().Direct());
        await using var writer = await OpenAsync(storage, new WalOptions { MaxBatchRecords = 4 });
        storage.Hold();
        var first = writer.Append([WalTestExtensions.Message("a")]);
        await storage.ArrivedAsync();

        var three = Enumerable.Range(0, 3).Select(_ => writer.Append(Messages(3))).ToList();
        var nine = writer.Append(Messages(9));
        var four = Enumerable.Range(0, 4).Select(_ => writer.Append(Messages(1))).ToList();
        storage.Release();
        await Task.WhenAll([first.Durable, nine.Durable, .. three.Select(a => a.Durable), .. four.Select(a => a.Durable)]).AtOnceAsync();

        var batches = await Store(storage, WalTestExtensions.Quick).ReadBatchesAsync(Channel, 1, long.MaxValue, default).ToListAsync();
        Assert.Equal([1, 3, 3, 3, 9, 4], batches.Select(batch => batch.LastLsn - batch.FirstLsn + 1));
    }

    [Fact]
    public async Task A_lingering_batch_goes_when_its_time_is_over()
    {
        await using var writer = await OpenAsync(new HeldStorage(new ModelWalStorage().Direct()), new WalOptions { LingerMs = 300 });
        await writer.AppendAsync("first");
        var began = TestMachine.Time.GetTimestamp();

        await writer.AppendAsync("next");

        Assert.Equal(TimeSpan.FromMilliseconds(300), TestMachine.Time.GetElapsedTime(began));
    }

    [Fact]
    public async Task An_append_above_the_bound_is_refused_at_once_and_takes_no_lsn()
    {
        var storage = new HeldStorage(new ModelWalStorage().Direct());
        await using var writer = await OpenAsync(storage, new WalOptions { MaxQueuedBytes = 10 });
        storage.Hold();
        var last = writer.Append(Messages(1));

        Assert.Throws<WalOverloadedException>(() => writer.Append(Messages(1)));
        storage.Release();
        await last.Durable.AtOnceAsync();

        Assert.Equal(2, writer.Append(Messages(1)).FirstLsn);
    }

    [Fact]
    public async Task Waiting_for_room_ends_when_there_is_some()
    {
        var storage = new HeldStorage(new ModelWalStorage().Direct());
        await using var writer = await OpenAsync(storage, new WalOptions { MaxQueuedBytes = 10, QueueWaitMs = 60_000 });
        Assert.True(writer.WaitForRoomAsync(CancellationToken.None).AsTask().IsCompletedSuccessfully);
        storage.Hold();
        writer.Append(Messages(1));

        var waits = Enumerable.Range(0, 5).Select(_ => writer.WaitForRoomAsync(CancellationToken.None).AsTask()).ToList();
        await TestMachine.UntilIdleAsync();
        Every.Item(waits, w => Assert.False(w.IsCompleted));
        storage.Release();

        await Task.WhenAll(waits).AtOnceAsync();
        Assert.Equal(2, writer.Append(Messages(1)).FirstLsn);
    }

    [Fact]
    public async Task Waiting_for_room_is_bounded_and_can_be_given_up()
    {
        var storage = new HeldStorage(new ModelWalStorage().Direct());
        await using var writer = await OpenAsync(storage, new WalOptions { MaxQueuedBytes = 10, QueueWaitMs = 1 });
        storage.Hold();
        writer.Append(Messages(1));
        using var given = new CancellationTokenSource();
        await given.CancelAsync();

        await Assert.ThrowsAsync<WalOverloadedException>(() => writer.WaitForRoomAsync(CancellationToken.None).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writer.WaitForRoomAsync(given.Token).AsTask().AtOnceAsync());
        storage.Release();
    }

    [Fact]
    public async Task Those_who_wait_for_room_learn_that_the_writer_has_ended()
    {
        var model = new ModelWalStorage();
        var storage = new HeldStorage(model.Direct());
        await using var writer = await OpenAsync(storage, new WalOptions { MaxQueuedBytes = 10, QueueWaitMs = 60_000 });
        storage.Hold();
        var late = writer.Append(Messages(1));
        var wait = writer.WaitForRoomAsync(CancellationToken.None).AsTask();
        await using var next = await Store(model.Direct(), WalTestExtensions.Quick).OpenAsync(Channel, 2);
        storage.Release();

        await wait.AtOnceAsync();
        await Assert.ThrowsAsync<WalFencedException>(() => late.Durable);
        Assert.Throws<WalFencedException>(() => writer.Append(Messages(1)));
    }

    [Fact]
    public async Task A_record_may_be_changed_as_soon_as_it_is_queued()
    {
        var model = new ModelWalStorage();
        var storage = new HeldStorage(model.Direct());
        await using var writer = await OpenAsync(storage, WalTestExtensions.Quick);
        storage.Hold();
        var payload = "first"u8.ToArray();
        WalRecord[] records = [WalTestExtensions.Message("") with { Payload = payload }];

        var append = writer.Append(records);
        "other"u8.CopyTo(payload);
        records[0] = WalTestExtensions.Message("another");
        storage.Release();
        await append.Durable.AtOnceAsync();

        Assert.Equal("first", string.Concat(await Store(model.Direct(), WalTestExtensions.Quick).ReadTextsAsync(Channel)));
    }

    private static WalRecord[] Messages(int count) => [.. Enumerable.Range(0, count).Select(n => WalTestExtensions.Message($"message {n}"))];

    private static WalStore Store(IWalStorage storage, WalOptions options) =>
        TestWalStore.On(storage, options);

    private static Task<JournalledWriter> OpenAsync(HeldStorage storage, WalOptions options) =>
        Store(storage, options).OpenAsync(Channel, 1);
}
