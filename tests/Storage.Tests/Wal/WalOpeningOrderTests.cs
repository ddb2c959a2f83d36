using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Tests.Wal;

/// <summary>Which reads of its own log a channel without a state in the journal makes side by side when it is opened.</summary>
public sealed class WalOpeningOrderTests
{
    private const string Opener = "opener";
    private readonly ModelWalStorage _model = new();
    private readonly LogState _state = new();

    [Fact]
    public async Task Not_all_segments_of_a_long_row_are_asked_for_at_once_and_each_that_was_read_makes_room_for_the_next()
    {
        await LeadAsync(terms: 13);
        var opening = Begin(term: 14);
        await TakeUntilReplayAsync();

        AssertWaiting([.. Enumerable.Range(1, 9).Select(Read)]);
        await TakeAsync(Read(1));
        AssertWaiting([.. Enumerable.Range(2, 9).Select(Read)]);

        await TakeRestAsync();
        await opening;
        Assert.Equal(Enumerable.Range(1, 13).Select(n => $"{n}"), _state.Texts);
    }

    [Fact]
    public async Task A_small_snapshot_is_read_in_one_call_beside_what_is_behind_it()
    {
        await LeadAsync(terms: 2, snapshotAt: 1);
        await LeadAsync(terms: 3, from: 3);
        var opening = Begin(term: 4);
        await TakeUntilReplayAsync();

        AssertWaiting([Read(2), Read(3), $"read {new WalSnapshotEntry(1, 1, 0, 0, 0).BlobName("ch")} from 0"]);
        await TakeRestAsync();
        await opening;
        Assert.Equal((1, "1 2 3"), (_state.RestoredLsn, string.Join(' ', _state.Texts)));
    }

    [Fact]
    public async Task An_opening_that_finds_damage_before_the_tail_ends_when_nothing_of_it_is_under_way()
    {
        await LeadAsync(terms: 3);
        _model.Tamper(Blob(1), bytes => [.. bytes.SkipLast(1)]);
        var opening = Begin(term: 4);
        await TakeUntilReplayAsync();

        AssertWaiting([Read(1), Read(2), Read(3)]);
        await TakeAsync(Read(1));
        Assert.False(opening.IsCompleted);
        await TakeRestAsync();
        await Assert.ThrowsAsync<WalDamagedException>(() => opening.AtOnceAsync());
    }

    // A term after the other leads, and writes one record: its number.
    private async Task LeadAsync(int terms, int from = 1, int snapshotAt = 0)
    {
        for (var term = from; term <= terms; term++)
        {
            var store = TestWalStore.On(_model.Direct(), new WalOptions());
            await using var writer = await store.OpenAsync("ch", term, TestWalStore.Ignore);
            await writer.StoreAsync($"{term}");
            if (term == snapshotAt)
            {
                var state = new LogState();
                state.Add($"{term}");
                await writer.WriteSnapshotAsync(term, state.Content, CancellationToken.None);
            }
        }
    }

    private Task<JournalledWriter> Begin(long term)
    {
        var opened = new TaskCompletionSource<JournalledWriter>(TaskCreationOptions.RunContinuationsAsynchronously);
        _model.Start(Opener, async storage =>
        {
            try
            {
                var store = TestWalStore.On(storage, new WalOptions());
                opened.SetResult(await store.OpenAsync("ch", term, _state.Replay));
            }
            catch (WalDamagedException damage)
            {
                opened.SetException(damage);
            }
        });
        return opened.Task;
    }

    private string[] Waiting() => [.. _model.Waiting(Opener).Select(c => c.What)];

    private void AssertWaiting(string[] calls) => Assert.Equal(calls, Waiting());

    private async Task TakeAsync(string call)
    {
        _model.Take(Opener, Array.IndexOf(Waiting(), call), Fate.Done);
        await _model.SettleAsync();
    }

    private async Task TakeUntilReplayAsync()
    {
        await _model.SettleAsync();
        while (Array.Find(Waiting(), call => !call.StartsWith("read ch/", StringComparison.Ordinal)) is { } call)
        {
            await TakeAsync(call);
        }
    }

    private async Task TakeRestAsync()
    {
        while (await _model.SettleAsync() is not [])
        {
            await TakeAsync(Waiting()[0]);
        }
    }

    private static string Blob(int term) => new WalSegment(term, term).BlobName("ch");

    private static string Read(int term) => $"read {Blob(term)} from 0";
}
