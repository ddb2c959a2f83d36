using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>The secondary is promoted. The primary writes one more record, and then becomes the secondary.</summary>
public sealed class LostTailTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const int LongMs = 30_000;

    private PairScene _pair = null!;
    private TestPartition _atA = null!;
    private TestPartition _atB = null!;

    public async ValueTask InitializeAsync()
    {
        _pair = await StartAsync(fixture);
        _atA = (await TestProducer.CreateTopicAsync(_pair.A, partitions: 1))[0];
        _atB = await TestProducer.PartitionAsync(_pair.B, 0);
        await _atA.Leader.AppendAsync(_atA.Channel, "kept");
        await EqualAsync();
    }

    public async ValueTask DisposeAsync() => await _pair.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task No_reader_gets_the_tail_on_the_first_return_or_a_later_one()
    {
        await ReturnAsync(_pair.A, _atA, _pair.B);
        await ReturnAsync(_pair.B, _atB, _pair.A);
        await ReturnAsync(_pair.A, _atA, _pair.B);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_long_poll_that_waited_under_RPO_0_does_not_get_the_record_that_was_never_acknowledged()
    {
        await _pair.ServeAsync(_pair.A, maxLagMs: 0);
        await PromoteAsync(_pair.B);
        await Assert.ThrowsAsync<ApiException>(() => _atA.Led.PChannel!.AppendAsync(new AppendRequest([new MessageBody([1])])));
        var poll = _atA.Led.PChannel!.Reads.ReadAsync(2, 10, TimeSpan.FromMilliseconds(LongMs), Isolation.All, false, false, default);
        await Eventually.HoldsAsync(() => _atA.Led.PChannel!.Reads.Waiting == 1, "the reader waits");

        await _pair.FollowAsync(_pair.A);

        Assert.Equal(ApiErrorCode.Unavailable, (await Assert.ThrowsAsync<ApiException>(() => poll)).Error.Code);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_new_primarys_metadata_alone_shows_no_tail_also_under_a_new_leader()
    {
        await PromoteAsync(_pair.B);
        await _atA.Leader.AppendAsync(_atA.Channel, "tail");

        // Without a leader, the partition sends no gap.
        _pair.B.Plane.Change(s => s with
        {
            Channels = s.Channels.ToDictionary(
                c => c.Key, c => c.Key == _atB.Channel ? c.Value with { Leader = null } : c.Value, StringComparer.Ordinal),
        });
        await _pair.ServeAsync(_pair.B);
        await _pair.FollowAsync(_pair.A);
        await Eventually.HoldsAsync(() => RoleOf(_pair.A.Leader).Metadata.Mirror!.IsCopy, "a has the metadata of b");
        await HidesAsync(_atA, ApiErrorCode.Unavailable);

        await FailOverAsync();
        await HidesAsync(_atA, ApiErrorCode.Unavailable);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_leader_serves_a_partition_that_has_its_gap_while_the_primary_is_down()
    {
        await ReturnAsync(_pair.A, _atA, _pair.B);
        await _pair.B.LoseAsync("n1", noticed: false);

        await FailOverAsync();

        Assert.Equal("kept", await _atA.ReadAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_topic_that_the_new_primary_has_deleted_is_never_read_again()
    {
        await PromoteAsync(_pair.B);
        await CatalogueScene.WriteAsync(_pair.B.Leader, new DeleteTopic(TestProducer.Topic));
        await _atA.Leader.AppendAsync(_atA.Channel, "tail");
        await _pair.FollowAsync(_pair.A);
        await _pair.ServeAsync(_pair.B);

        await Eventually.HoldsAsync(() => RoleOf(_pair.A.Leader).Metadata.Retired.Count == 1, "the topic is retired");

        await HidesAsync(_atA, ApiErrorCode.NotFound);
    }

    [Fact]
    public async Task A_promotion_of_the_former_primary_ends_the_wait_and_a_switchover_begins_none()
    {
        await TellAsync(_pair.A, s => s with { Source = "b", HandedOver = true });
        Assert.Equal("kept", await _atA.ReadAsync());
        await _pair.FollowAsync(_pair.A);
        Assert.Null(_atA.Led.Partition!.Visible.Limits());

        await PromoteAsync(_pair.A);

        Assert.Equal("kept", await _atA.ReadAsync());
    }

    private static async Task HidesAsync(TestPartition log, ApiErrorCode code)
    {
        foreach (var isolation in new[] { Isolation.All, Isolation.Committed })
        {
            await FailsAsync(log.Led.Partition!.Kafka.FetchAsync(1, int.MaxValue, isolation, default));
            await FailsAsync(log.Led.Partition!.Kafka.FirstAtAsync(0, isolation, null, default));
            await FailsAsync(log.Led.PChannel!.Reads.ReadAsync(1, 10, TimeSpan.Zero, isolation, false, false, default));
        }

        await FailsAsync(log.Led.Partition!.Kafka.EndsAsync(default));
        Assert.EndsWith("tail", await log.ReadAsync("salvage=true"), StringComparison.Ordinal);
        await TestNode.OkAsync<ChannelChecksum>(log.Leader.Client.GetAsync($"channels/{log.Channel}/checksum"));

        async Task FailsAsync(Task read) => Assert.Equal(code, (await Assert.ThrowsAsync<ApiException>(() => read)).Error.Code);
    }

    private async Task ReturnAsync(CatalogueScene former, TestPartition log, CatalogueScene promoted)
    {
        await PromoteAsync(promoted);
        await log.Leader.AppendAsync(log.Channel, "tail");
        await _pair.FollowAsync(former);
        await HidesAsync(log, ApiErrorCode.Unavailable);
        var fetch = log.FetchWhenAvailableAsync(0);

        await _pair.ServeAsync(promoted);

        Assert.Equal(2, (await fetch).EndLsn);
        await EqualAsync();
        Assert.Equal("kept", await log.ReadAsync());
    }

    private Task EqualAsync() =>
        Eventually.HoldsAsync(() => _atA.Led.Log.LastDurableLsn == _atB.Led.Log.LastDurableLsn, "the logs are equal");

    private async Task FailOverAsync()
    {
        await _pair.A.AddAsync("n2", SettingsOf("a"));
        await _pair.A.LoseAsync("n1");
        _atA = await TestProducer.PartitionAsync(_pair.A, 0);
        await Eventually.HoldsAsync(() => RoleOf(_pair.A.Leader).Metadata.Mirror is { IsCopy: true }, "the new leader has the metadata");
    }
}
