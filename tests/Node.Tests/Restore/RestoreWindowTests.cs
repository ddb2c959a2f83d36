using Baton.Core.Log.Retention;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Node.Tests.Restore.PastScene;

namespace Baton.Node.Tests.Restore;

public sealed class RestoreWindowTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private PartitionScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await PartitionScene.StartAsync(fixture, ("Wal:RetryDelayMs", "0"));

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Theory]
    [InlineData("retention.ms=-1")]
    [InlineData(Table)]
    public async Task Expired_records_are_restorable_for_the_window_and_then_erased(string configs)
    {
        _scene.Configure($"{configs} {OneDay}");
        await _scene.ProduceAsync(new("a", "secret"), new("b", "secret"));
        await _scene.CleanAfterAsync(hours: 30);
        await _scene.AppendAsync("c", "secret");
        await _scene.CleanAfterAsync(hours: 30);
        var (before, at) = (await _scene.ConsumeAsync(), _scene.Mark());

        _scene.Configure($"retention.ms=5000 {OneDay}");
        await _scene.CleanAsync();
        await _scene.FailOverAsync();
        await _scene.CleanAfterAsync(hours: 23.9);

        Assert.Empty(await _scene.ConsumeAsync());
        Assert.Equal(before, await _scene.RestoreAsync(at));
        await _scene.CleanAfterAsync(hours: 0.2);
        Assert.False(await _scene.StoresAsync("secret"));
        await AssertTooEarlyAsync(at);
    }

    [Fact]
    public async Task A_deadline_ends_the_window_early_also_without_budget()
    {
        _scene.Configure($"{Table} {OneDay} max.compaction.lag.ms=36000000");
        await _scene.ProduceAsync(new Message("ann", "secret"));
        var at = _scene.Mark();
        await _scene.ProduceAsync(new Message("ann", null));
        await _scene.CleanAfterAsync(hours: 5);
        await _scene.FailOverAsync();
        await _scene.CleanAfterAsync(hours: 4.9);
        Assert.Equal("secret", Assert.Single(await _scene.RestoreAsync(at)).Value);

        _scene.Time.Skew += TimeSpan.FromHours(0.1);
        await _scene.CheckAsync();

        Assert.False(await _scene.StoresAsync("secret"));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("retention.ms=-1", false)]
    [InlineData(Table, false)]
    [InlineData(Table, true)]
    public async Task A_deadline_leaves_expired_rows_that_nobody_replaced_to_the_window(string configs, bool getsNewRows)
    {
        var (before, at) = await ExpireRowsAsync(configs, new("ann", "secret"), new("bob", "secret"));

        for (var hour = 0; hour < 20; hour += 2)
        {
            await (getsNewRows ? _scene.ProduceAsync(new Message($"new-{hour}", "row")) : Task.CompletedTask);
            await (hour == 10 ? _scene.FailOverAsync() : Task.CompletedTask);
            await _scene.CleanAfterAsync(hours: 2);
        }

        Assert.Equal(before, await _scene.RestoreAsync(at));
        await _scene.CleanAfterAsync(hours: 4.1);
        Assert.False(await _scene.StoresAsync("secret"));
    }

    [Theory]
    [InlineData("new")]
    [InlineData(null)]
    public async Task A_deadline_that_returns_erases_an_expired_value_that_was_replaced(string? value)
    {
        await ExpireRowsAsync("retention.ms=-1", new("ann", "secret"), new("bob", "row"), new("ann", value));

        await _scene.CleanAsync();

        Assert.False(await _scene.StoresAsync("secret"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_expired_row_that_is_deleted_later_is_erased_at_its_deadline(bool failsOver)
    {
        var (before, at) = await ExpireRowsAsync(Table, new("ann", "secret"), new("bob", "row"));
        await _scene.CleanAfterAsync(hours: 3);
        await _scene.ProduceAsync(new Message("ann", null));
        await _scene.CleanAfterAsync(hours: 0.9);
        Assert.Equal(before, await _scene.RestoreAsync(at));

        await (failsOver ? _scene.FailOverAsync() : Task.CompletedTask);
        await _scene.CleanAfterAsync(hours: 0.11);

        Assert.False(await _scene.StoresAsync("secret"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000)]
    public async Task The_search_finds_the_first_replacement_however_few_keys_fit_in_memory(int maxKeys)
    {
        _scene.Configure("retention.ms=-1");
        await _scene.ProduceAsync(new("a", "1"), new("b", "1"), new("c", "1"));
        Assert.Null(await SearchAsync());
        var before = _scene.Mark().ToUnixTimeMilliseconds();
        await _scene.ProduceAsync(new Message("c", "2"));
        var after = _scene.Mark().ToUnixTimeMilliseconds();
        await _scene.ProduceAsync(new Message("a", "2"));

        Assert.InRange(await SearchAsync() ?? 0, before, after);

        async Task<long?> SearchAsync() => (await ReplacementSearch.RunAsync(
            _scene.Leader.Services.GetRequiredService<WalStore>(), _scene.Channel, long.MaxValue, maxKeys, default))!.ReplacedMs;
    }

    [Fact]
    public async Task A_pass_at_the_deadline_keeps_nothing()
    {
        _scene.Configure($"cleanup.policy=compact {OneDay} max.compaction.lag.ms=3600000");
        await _scene.ProduceAsync(new("ann", "secret"), new("ann", null));

        await _scene.CleanAfterAsync(hours: 1.01);

        Assert.False(await _scene.StoresAsync("secret"));
    }

    [Fact]
    public async Task A_removal_by_an_earlier_version_makes_the_time_before_it_an_error()
    {
        _scene.Configure(OneDay);
        await _scene.ProduceAsync(new("a", "1"), new("b", "1"), new("c", "1"));
        var before = _scene.Mark();

        await _scene.Led.Log.Storage.GiveUpBelowAsync(LogStart.At(2), default);
        await _scene.FailOverAsync();
        await _scene.CleanAsync();
        var after = _scene.Mark();
        await _scene.DeleteBeforeAsync(3);
        await _scene.CleanAsync();

        await AssertTooEarlyAsync(before);
        Assert.Equal(["b", "c"], (await _scene.RestoreAsync(after)).Select(m => m.Key));
    }

    [Fact]
    public async Task A_log_without_a_leader_is_restored_from_storage()
    {
        _scene.Configure(OneDay);
        await _scene.ProduceAsync(new("a", "1"), new("b", "1"));
        var at = _scene.Mark();
        await _scene.DeleteBeforeAsync(2);
        await _scene.CleanAsync();
        await _scene.ProduceAsync(new Message("c", "1"));

        await _scene.ReleaseAsync();

        Assert.Equal(["a", "b"], (await _scene.RestoreAsync(at)).Select(m => m.Key));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Every_time_in_the_window_gives_what_a_consumer_read_then(int seed)
    {
        var (random, seen) = (new Random(seed), new List<(DateTimeOffset At, List<Message> Log)>());
        string[] policies = [$"{Table} delete.retention.ms=3600000", Table, "retention.ms=10800000", "retention.ms=-1"];
        for (var step = 0; step < 80; step++)
        {
            _scene.Configure($"{policies[random.Next(policies.Length)]} {OneDay}");
            var written = await _scene.ProduceAsync([.. Enumerable.Range(0, 3).Select(_ => NewMessage($"v{step}"))]);
            await (random.Next(10) switch
            {
                0 => _scene.FailOverAsync(),
                1 => _scene.DeleteBeforeAsync(Math.Max(0, written.LastLsn - random.Next(20))),
                2 => TransactAsync(commits: random.Next(2) == 0),
                3 => _scene.Led.Log.Index.PageAsync(default),
                _ => Task.CompletedTask,
            });
            await _scene.CleanAfterAsync(random.NextDouble() * 2);
            seen.Add((_scene.Mark(), WithoutControlRecords(await _scene.ConsumeAsync())));
            seen.RemoveAll(s => _scene.Time.GetUtcNow() - s.At > TimeSpan.FromHours(23.9));

            foreach (var (at, log) in new[] { seen[0], seen[random.Next(seen.Count)] })
            {
                var restored = WithoutControlRecords(await _scene.RestoreAsync(at));
                Assert.Empty(log.Except(restored));
                Assert.Equal(log.AsTable(), restored.AsTable());
            }
        }

        _scene.Configure($"retention.ms=-1 {OneDay}");
        await _scene.CleanAfterAsync(hours: 25);
        Assert.Null(_scene.Led.Log.Removals.Kept);

        // Clients skip them. One takes a consumer from the start to the first record that is not deleted.
        static List<Message> WithoutControlRecords(List<Message> read) => read.FindAll(message => message.Key is ['k', ..]);

        Message NewMessage(string value) => new($"k{random.Next(12)}", random.Next(5) == 0 ? null : value);

        async Task TransactAsync(bool commits)
        {
            var txnId = await _scene.BeginAsync();
            await _scene.AppendAsync("k1", $"commits={commits}", txnId);
            await _scene.EndAsync(txnId, commits);
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_that_fails_at_any_call_loses_no_restorable_record_and_leaves_none_behind(bool isReplaced)
    {
        var calls = await FailAtAsync(int.MaxValue, isReplaced);
        foreach (var nth in Sampled.Every(3, Enumerable.Range(1, calls)))
        {
            await _scene.NewLogAsync();
            await FailAtAsync(nth, isReplaced);
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(Table)]
    [InlineData("retention.ms=60000")]
    public async Task The_window_adds_no_billed_write_and_no_entry_to_the_manifest_and_keeps_a_day_of_removals(string configs)
    {
        var without = await RewriteHourlyAsync(configs);
        await _scene.NewLogAsync();
        var with = await RewriteHourlyAsync($"{configs} {OneDay}");

        Assert.InRange(with.Writes, 1, without.Writes * 1.01);
        Assert.Equal(without.Segments, with.Segments);

        // This table gets a generation every five or six hours, and its records go with their generation.
        Assert.InRange((with.MaxBytes - without.MaxBytes) / 10_500.0, 23, configs == Table ? 24 + 6 + 6 : 24);
    }

    /// <summary>Retention expires the rows by mistake, and then the topic gets a deadline of an hour.</summary>
    private async Task<(List<Message> Rows, DateTimeOffset At)> ExpireRowsAsync(string configs, params Message[] rows)
    {
        _scene.Configure($"{configs} {OneDay}");
        await _scene.ProduceAsync(rows);
        await _scene.CleanAfterAsync(hours: 30);
        var before = (await _scene.ConsumeAsync(), _scene.Mark());
        _scene.Configure($"retention.ms=5000 {OneDay}");
        await _scene.CleanAsync();
        Assert.Empty(await _scene.ConsumeAsync());
        _scene.Configure($"cleanup.policy=compact {OneDay} max.compaction.lag.ms=3600000");
        return before;
    }

    private async Task<(int Writes, long Segments, int MaxBytes)> RewriteHourlyAsync(string configs)
    {
        _scene.Configure(configs);
        var maxBytes = 0;
        for (var hour = 0; hour < 72; hour++)
        {
            await _scene.ProduceAsync(new Message("k", new string('x', 10_000)));
            await _scene.CleanAfterAsync(hours: 1);
            maxBytes = Math.Max(maxBytes, (await _scene.BlobsAsync()).Values.Sum(blob => blob.Length));
        }

        return (_scene.Calls.Writes, _scene.Led.Log.Storage.Manifest.SegmentCount, maxBytes);
    }

    /// <summary>One window ends, a start moves and a pass runs. Returns how many calls that took.</summary>
    private async Task<int> FailAtAsync(int nth, bool isReplaced)
    {
        _scene.Configure($"{Table} {OneDay}");
        await _scene.ProduceAsync(new("a", "ancient"), new("a", "old"), new("b", "old"));
        await _scene.CleanAfterAsync(hours: 1);
        _scene.Time.Skew += TimeSpan.FromHours(25);
        await _scene.ProduceAsync(new Message("c", "old"));
        var (before, at) = (await _scene.ConsumeAsync(), _scene.Mark());
        await _scene.ProduceAsync(new("a", "new"), new("b", "new"), new("c", "new"));

        var (calls, led) = (_scene.Calls, _scene.Led.Partition!);
        calls.Reset();
        calls.Before = isReplaced ? call => call == nth ? TakeOverAsync() : Task.CompletedTask : StorageCalls.FailFrom(nth);
        var failure = await Record.ExceptionAsync(async () =>
        {
            await led.Kafka.DeleteMessagesAsync(beforeLsn: 3, default);
            await _scene.CleanAfterAsync(hours: 1);
        });
        Assert.True(failure is null or WalFaultedException or WalFencedException or WalTrimmedException or ApiException, $"{failure}");
        var made = calls.Count;
        await TakeOverAsync();

        Assert.Equal(before, await _scene.RestoreAsync(at));
        Assert.False(await _scene.StoresAsync("ancient"), $"call {nth}");
        await _scene.CleanAfterAsync(hours: 25);
        Assert.False(await _scene.StoresAsync("old"), $"call {nth}");
        return made;

        async Task TakeOverAsync()
        {
            await _scene.FailOverAsync();
            await _scene.CleanAfterAsync(hours: 1);
        }
    }

    private async Task AssertTooEarlyAsync(DateTimeOffset at)
    {
        var error = await Assert.ThrowsAsync<ApiException>(() => _scene.RestoreAsync(at));
        Assert.Contains("earliest", error.Message, StringComparison.Ordinal);
    }
}
