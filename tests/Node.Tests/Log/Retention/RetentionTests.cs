using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Log.Retention;

public sealed class RetentionTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>, IAsyncLifetime
{
    private PartitionScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await PartitionScene.StartAsync(fixture);

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task A_quiet_partition_expires_its_bytes_are_erased_and_the_next_leader_goes_on_behind_them()
    {
        _scene.Configure("retention.ms=3600000");
        await _scene.ProduceAsync(new("k", "secret"), new("k", "secret"));
        await _scene.AppendAsync(null, "secret");
        await PassAsync(minutes: 59);
        Assert.Equal(3, (await _scene.ConsumeAsync()).Count);

        await PassAsync(minutes: 8);

        Assert.Equal(ApiErrorCode.RangeNotSatisfiable, (await _scene.FetchAsync(0)).Head.Error);
        var read = _scene.Leader.Client.GetAsync($"channels/{_scene.Channel}/messages?from=1");
        Assert.Equal(4, (await TestNode.ProblemAsync(read, ApiErrorCode.RangeNotSatisfiable)).FirstAvailable);
        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
        await _scene.FailOverAsync();
        await _scene.ProduceAsync(new Message("k", "new"));
        Assert.Equal([new Message("k", "new", Offset: 3)], await _scene.ConsumeAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_replica_erases_what_has_expired_at_its_leader()
    {
        await _scene.NewLogAsync(suffix: "-0");
        _scene.Configure("retention.ms=3600000");

        // Before the first write to a partition, its leader checks in the cluster state that it is not an import's.
        _scene.Leader.Tables.IsDown = false;
        await _scene.AppendAsync(null, "secret");
        _scene.Leader.Tables.IsDown = true;
        await using var follower = await _scene.StartFollowerAsync(fixture);
        await Eventually.HoldsAsync(
            async () => await follower.StatusAsync(_scene.Channel) is { Following: FollowState.Following, LastLsn: 1 }, "it follows");

        await PassAsync(minutes: 70);

        await Eventually.HoldsAsync(
            async () =>
            {
                using var read = await follower.Client.GetAsync($"channels/{_scene.Channel}/messages?local=true&from=1");
                return read.StatusCode == System.Net.HttpStatusCode.RequestedRangeNotSatisfiable;
            },
            "the replica has erased the record");
    }

    [Fact]
    public async Task Only_the_old_records_of_a_segment_expire_whatever_timestamps_their_producer_gave_them()
    {
        _scene.Configure("retention.ms=3600000");
        await _scene.ProduceAsync(new Message("k", "old", Timestamp: long.MaxValue - 1));
        await PassAsync(minutes: 30);
        await _scene.ProduceAsync(new Message("k", "young", Timestamp: 1));
        await _scene.FailOverAsync();

        await PassAsync(minutes: 40);

        Assert.Equal("young", Assert.Single(await _scene.ConsumeAsync()).Value);
    }

    [Theory]
    [InlineData("retention.ms=-1 retention.bytes=-1")]
    [InlineData("cleanup.policy=compact retention.ms=1 retention.bytes=1")]
    public async Task An_unlimited_or_compacted_topic_keeps_its_records_for_years(string configs)
    {
        _scene.Configure(configs);
        await _scene.ProduceAsync(new Message("k", "kept"));

        await PassAsync(minutes: 3 * 365 * 24 * 60);
        await PassAsync(minutes: 3 * 365 * 24 * 60);

        Assert.Equal([new Message("k", "kept")], await _scene.ConsumeAsync());
    }

    [Fact]
    public async Task A_partition_keeps_retention_bytes_and_little_more()
    {
        _scene.Configure("retention.bytes=50000");
        for (var i = 0; i < 40; i++)
        {
            await _scene.ProduceAsync(new Message("k", new string('x', 5_000)));
        }

        await _scene.CleanAsync();

        Assert.Equal(Enumerable.Range(30, 10), (await _scene.ConsumeAsync()).Select(m => (int)m.Offset));
    }

    [Fact]
    public async Task An_open_transaction_holds_retention_back()
    {
        _scene.Configure("retention.ms=60000");
        await _scene.AppendAsync("k", "before");
        await PassAsync(minutes: 1);
        var txnId = await _scene.BeginAsync();
        await _scene.AppendAsync("k", "inside", txnId);

        await PassAsync(minutes: 10);
        await _scene.EndAsync(txnId, commits: true);

        Assert.Equal("inside", Assert.Single(await _scene.ConsumeAsync()).Value);
    }

    [Fact]
    public async Task Compact_and_delete_expires_the_old_keys_of_a_compacted_segment_and_at_last_the_segment()
    {
        _scene.Configure("cleanup.policy=compact,delete retention.ms=3600000 segment.ms=1 min.cleanable.dirty.ratio=0");
        await _scene.ProduceAsync(new Message("old", "secret"));
        await PassAsync(minutes: 30);
        await _scene.ProduceAsync(new("young", "1"), new("young", "2"));
        await PassAsync(minutes: 1);
        await _scene.FailOverAsync();

        await PassAsync(minutes: 40);
        await _scene.CleanAsync();
        Assert.Equal([new Message("young", "2", Offset: 2)], await _scene.ConsumeAsync());

        await PassAsync(minutes: 30);
        Assert.Empty(await _scene.ConsumeAsync());
        Assert.Null((await _scene.VerifyAsync()).Compacted);
        Assert.DoesNotContain("secret", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("retention.ms=3600000")]
    [InlineData("cleanup.policy=compact segment.ms=1")]
    public async Task A_check_that_finds_nothing_due_costs_no_storage_call(string configs)
    {
        _scene.Configure(configs);
        await _scene.ProduceAsync(new("k", "1"), new("k", "2"));
        await PassAsync(minutes: 120);
        _scene.Calls.Reset();

        await PassAsync(minutes: 120);

        Assert.Equal(0, _scene.Calls.Count);
    }

    private Task PassAsync(int minutes)
    {
        _scene.Time.Skew += TimeSpan.FromMinutes(minutes);
        return _scene.CleanAsync();
    }
}
