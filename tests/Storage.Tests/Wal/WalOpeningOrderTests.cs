using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Writers;

namespace Baton.Storage.Tests.Wal;

/// <summary>Which calls an opening makes side by side, and which one waits for which: a channel is without a leader for as long as the longest row of them.</summary>
public sealed class WalOpeningOrderTests
{
    private const string Opener = "opener";
    private readonly ModelWalStorage _model = new();
    private readonly LogState _state = new();

    [Fact]
    public async Task The_log_is_read_while_its_tail_is_being_sealed_and_the_next_segment_begun_beside_the_last_look_at_it()
    {
        await LeadAsync(terms: 3);
        var opening = Begin(term: 4);
        await TakeAllAsync("read manifest", "write manifest term 4 with 3 segments");

        AssertWaiting([Seal(3), Read(1), Read(2), Read(3)]);
        await TakeAsync(Read(3));
        await TakeAsync(Read(2));
        await TakeAsync(Read(1));
        AssertWaiting([Seal(3), $"create {Blob(4)}"]);
        await TakeAsync($"create {Blob(4)}");
        await TakeAsync(Seal(3));

        AssertWaiting([HeaderOf(4), LookBehind(3)]);
        await TakeAsync(LookBehind(3));
        await TakeAsync(HeaderOf(4));
        await opening;
        Assert.Equal(["1", "2", "3"], _state.Texts);
    }

    [Fact]
    public async Task The_first_append_goes_beside_the_manifest_and_is_acknowledged_behind_it()
    {
        await LeadAsync(terms: 1);
        var opening = Begin(term: 2);
        await TakeAllAsync("read manifest", "write manifest term 2 with 1 segments");
        while (!opening.IsCompleted)
        {
            await TakeAsync(Waiting()[0]);
        }

        var append = (await opening).Append([WalTestExtensions.Message("2")]);
        await _model.SettleAsync();
        var (listing, appending) = (Waiting()[0], Waiting()[1]);
        Assert.Equal("write manifest term 2 with 2 segments", listing);
        Assert.StartsWith("append ", appending, StringComparison.Ordinal);
        await TakeAsync(appending);
        Assert.False(append.Durable.IsCompleted);
        await TakeAsync(listing);
        await append.Durable.AtOnceAsync();
    }

    [Fact]
    public async Task Not_all_segments_of_a_long_row_are_asked_for_at_once_and_each_that_was_read_makes_room_for_the_next()
    {
        await LeadAsync(terms: 13);
        var opening = Begin(term: 14);
        await TakeAllAsync("read manifest", "write manifest term 14 with 13 segments");

        AssertWaiting([Seal(13), .. Enumerable.Range(1, 9).Select(Read)]);
        await TakeAsync(Read(1));
        AssertWaiting([Seal(13), .. Enumerable.Range(2, 9).Select(Read)]);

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
        await TakeAllAsync("read manifest", "write manifest term 4 with 3 segments");

        AssertWaiting([Seal(3), Read(2), Read(3), $"read {new WalSnapshotEntry(1, 1, 0, 0, 0).BlobName("ch")} from 0"]);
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
        await TakeAllAsync("read manifest", "write manifest term 4 with 3 segments");

        AssertWaiting([Seal(3), Read(1), Read(2), Read(3)]);
        await TakeAsync(Read(1));
        Assert.False(opening.IsCompleted);
        await TakeRestAsync();
        await Assert.ThrowsAsync<WalDamagedException>(() => opening.AtOnceAsync());
        Assert.Contains($"{Opener} {Seal(3)}: Done", _model.Trace);
    }

    // A term after the other leads, and writes one record: its number.
    private async Task LeadAsync(int terms, int from = 1, int snapshotAt = 0)
    {
        for (var term = from; term <= terms; term++)
        {
            var store = TestWalStore.On(_model.Direct(), new WalOptions());
            await using var writer = await store.OpenAsync("ch", term, "before", null, CancellationToken.None);
            await writer.AppendAsync($"{term}");
            if (term == snapshotAt)
            {
                var state = new LogState();
                state.Add($"{term}");
                await writer.WriteSnapshotAsync(term, state.Content, CancellationToken.None);
            }
        }
    }

    private Task<WalWriter> Begin(long term)
    {
        var opened = new TaskCompletionSource<WalWriter>(TaskCreationOptions.RunContinuationsAsynchronously);
        _model.Start(Opener, async storage =>
        {
            try
            {
                var store = TestWalStore.On(storage, new WalOptions());
                opened.SetResult(await store.OpenAsync("ch", term, Opener, _state.Replay, CancellationToken.None));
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

    private async Task TakeAllAsync(params string[] calls)
    {
        await _model.SettleAsync();
        foreach (var call in calls)
        {
            AssertWaiting([call]);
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

    private static string Seal(int term) => $"seal {Blob(term)}";

    private static string Read(int term) => $"read {Blob(term)} from 0";

    private string HeaderOf(int term) =>
        Waiting().Single(c => c.StartsWith("append ", StringComparison.Ordinal) && c.EndsWith($" 0 of {Blob(term)}", StringComparison.Ordinal));

    private string LookBehind(int term) => Waiting().Single(c => c.StartsWith($"read {Blob(term)} from ", StringComparison.Ordinal));
}
