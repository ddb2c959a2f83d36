using Baton.Core.Http.Messages;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;

namespace Baton.Node.Tests.Log.Compaction;

public sealed class CompactionTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>, IAsyncLifetime
{
    private const string Eager = "cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0";

    private PartitionScene _scene = null!;

    public async ValueTask InitializeAsync()
    {
        _scene = await PartitionScene.StartAsync(fixture);
        _scene.Configure(Eager);
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task A_default_topic_keeps_every_change_for_a_week_through_failovers_and_is_then_compacted_although_it_is_idle()
    {
        _scene.Configure("cleanup.policy=compact");
        for (var day = 0; day < 3; day++)
        {
            await _scene.ProduceAsync(new Message("a", new string('x', 300_000)));
            await _scene.FailOverAsync();
            await PassAsync(minutes: 24 * 60);
        }

        Assert.Equal([0L, 1, 2], await OffsetsAsync());

        await PassAsync(minutes: (4 * 24 * 60) + 1);

        Assert.Equal([2L], await OffsetsAsync());
    }

    [Fact]
    public async Task A_pass_stops_at_the_active_segment_and_the_next_leader_erases_the_rest_of_its_blob_within_the_maximum_lag()
    {
        _scene.Configure("cleanup.policy=compact segment.bytes=25000 max.compaction.lag.ms=3600000");
        var padding = new string('x', 10_000);
        await _scene.ProduceAsync(new Message("a", $"secret{padding}"));
        await PassAsync(minutes: 30);
        for (var i = 0; i < 3; i++)
        {
            await _scene.ProduceAsync(new Message("a", padding));
        }

        await _scene.CleanAsync();
        Assert.Equal([1L, 2, 3], await OffsetsAsync());
        await _scene.FailOverAsync();
        await PassAsync(minutes: 20);
        Assert.Equal([1L, 2, 3], await OffsetsAsync());

        await PassAsync(minutes: 11);

        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tombstone_is_kept_for_delete_retention_after_it_was_first_compacted_also_by_the_next_leader()
    {
        _scene.Configure($"{Eager} delete.retention.ms=600000");
        await _scene.ProduceAsync(new("a", "secret"), new("a", null), new("b", "1"));
        await PassAsync(minutes: 60);
        await _scene.FailOverAsync();
        await PassAsync(minutes: 9);
        Assert.Equal("1:a= 2:b=1", await ConsumedAsync());

        await PassAsync(minutes: 2);

        Assert.Equal("2:b=1", await ConsumedAsync());
        Assert.Equal(0, await _scene.StartOffsetAsync());
        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_last_record_stays_although_it_is_an_expired_tombstone_so_that_consumers_reach_the_end()
    {
        _scene.Configure($"{Eager} delete.retention.ms=0");
        await _scene.ProduceAsync(new("a", "1"), new("a", null));
        await PassAsync(minutes: 1);
        await PassAsync(minutes: 1);
        Assert.Equal("1:a=", await ConsumedAsync());

        await _scene.ProduceAsync(new Message("b", "1"));
        await PassAsync(minutes: 1);

        Assert.Equal("2:b=1", await ConsumedAsync());
    }

    [Fact]
    public async Task Nothing_younger_than_the_minimum_lag_is_removed_or_replaces_an_older_record()
    {
        _scene.Configure($"{Eager} min.compaction.lag.ms=600000");
        await _scene.ProduceAsync(new("a", "1"), new("a", "2"));
        await PassAsync(minutes: 1);
        await PassAsync(minutes: 8);
        await _scene.ProduceAsync(new("a", "3"), new("a", "4"));
        await _scene.CleanAsync();
        Assert.Equal("0:a=1 1:a=2 2:a=3 3:a=4", await ConsumedAsync());

        await PassAsync(minutes: 3);

        Assert.Equal("1:a=2 2:a=3 3:a=4", await ConsumedAsync());
    }

    [Fact]
    public async Task Nothing_is_compacted_behind_an_open_transaction_and_a_rolled_back_message_replaces_nothing()
    {
        await _scene.AppendAsync("a", "1");
        await _scene.AppendAsync("a", "2");
        var txnId = await _scene.BeginAsync();
        await _scene.AppendAsync("a", "aborted", txnId);
        await _scene.AppendAsync("b", "1");
        await _scene.AppendAsync("b", "2");
        await PassAsync(minutes: 1);
        Assert.EndsWith("3:a=aborted 4:b=1 5:b=2", await ConsumedAsync(Isolation.All), StringComparison.Ordinal);

        await _scene.EndAsync(txnId, commits: false);
        await PassAsync(minutes: 1);

        Assert.Equal("1:a=2 5:b=2", await ConsumedAsync(Isolation.All));
    }

    [Fact]
    public async Task An_http_reader_between_a_message_and_its_commit_still_gets_it_and_dead_transactions_leave_no_markers()
    {
        foreach (var value in new[] { "1", "2" })
        {
            var txnId = await _scene.BeginAsync();
            await _scene.AppendAsync("a", value, txnId);
            await _scene.EndAsync(txnId, commits: true);
        }

        await PassAsync(minutes: 1);

        Assert.Equal([4L, 5, 6], (await _scene.Leader.ReadAsync(_scene.Channel, "all")).Messages.Select(m => m.Lsn));
        Assert.Equal(5, Assert.Single((await _scene.Leader.ReadAsync(_scene.Channel, from: 6)).Messages).Lsn);
    }

    [Fact]
    public async Task A_producer_whose_records_are_all_gone_is_still_known_to_the_next_leader()
    {
        var first = TestBatches.Of([new("a", "1"), new("a", "2")], producerId: 7, sequence: 0);
        await _scene.ProduceAsync(first);
        await _scene.ProduceAsync(new Message("a", "3"));
        await PassAsync(minutes: 1);
        await _scene.FailOverAsync();

        var repeated = await _scene.ProduceAsync(first);
        await _scene.ProduceAsync(TestBatches.Of([new("b", "1")], producerId: 7, sequence: 2));

        Assert.Equal(1, repeated.FirstLsn);
        Assert.Equal("2:a=3 3:b=1", await ConsumedAsync());
        Assert.Equal("K7", Assert.Single(await _scene.Led.Log.RecordsAsync(1, 2, default).ToListAsync()).Record.ProducerId);
    }

    [Fact]
    public async Task Messages_without_a_key_stay()
    {
        await _scene.AppendAsync(null, "1");
        await _scene.AppendAsync(null, "2");
        await _scene.AppendAsync("a", "1");
        await _scene.ProduceAsync(new Message("a", "2"));

        await PassAsync(minutes: 1);

        Assert.Equal("0:=1 1:=2 3:a=2", await ConsumedAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Unique_keys_are_rewritten_a_bounded_number_of_times_however_often_the_log_is_checked()
    {
        _scene.Configure("cleanup.policy=compact segment.bytes=262144");
        var value = new string('x', 1_000);
        for (var i = 0; i < 64; i++)
        {
            await _scene.ProduceAsync([.. Enumerable.Range(0, 100).Select(k => new Message($"{i}-{k}", value))]);
            await _scene.CleanAsync();
        }

        // Each pass reads the dirty part twice and the compacted part once, and the compacted part at most equals the dirty one.
        Assert.NotNull((await _scene.VerifyAsync()).Compacted);
        Assert.InRange(_scene.Calls.ReadBytes, 1, 4 * _scene.Led.Partition!.Cleanup.SizeBytes);
        Assert.Equal(6_400, (await _scene.ConsumeAsync()).Count);
    }

    private async Task<string> ConsumedAsync(Isolation isolation = Isolation.Committed) =>
        string.Join(' ', (await _scene.ConsumeAsync(isolation)).Select(m => $"{m.Offset}:{m.Key}={m.Value}"));

    private async Task<IEnumerable<long>> OffsetsAsync() => (await _scene.ConsumeAsync()).Select(m => m.Offset);

    private Task PassAsync(int minutes)
    {
        _scene.Time.Skew += TimeSpan.FromMinutes(minutes);
        return _scene.CleanAsync();
    }
}
