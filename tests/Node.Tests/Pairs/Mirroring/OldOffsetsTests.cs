using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Metadata.Store;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>An exactly-once application has committed offset 1 at a, which has RPO 0.</summary>
public sealed class OldOffsetsTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private PairScene _pair = null!;
    private TestProducer _atA = null!;

    public async ValueTask InitializeAsync()
    {
        _pair = await StartAsync(fixture);
        await TestProducer.CreateTopicAsync(_pair.A, partitions: 1);
        _atA = await new TestProducer(() => _pair.A.Leader).InitAsync();
        await CommitAsync(_atA, 1);
        await _pair.ServeAsync(_pair.A, maxLagMs: 0);
        await Eventually.HoldsAsync(() => RoleOf(_pair.B.Leader).Metadata.BestMode() == PromotionMode.Lossless, "b relies on RPO 0");
    }

    public async ValueTask DisposeAsync() => await _pair.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task A_replaced_primary_that_does_not_know_it_serves_no_old_offset()
    {
        Assert.Equal((1, KafkaError.None), await _atA.OffsetAsync());

        await PromoteAsync(_pair.B);
        await CommitAsync(await (_atA with { Node = () => _pair.B.Leader }).InitAsync(), 2);

        await TestNode.ProblemAsync(_atA.PostAsync("groups/offsets", Request(requireStable: true)), ApiErrorCode.Unavailable);
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await _atA.PostAsync("groups/offsets", Request(requireStable: false));
                return !response.IsSuccessStatusCode;
            },
            "offsets that need not be stable are rejected too");
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Without_RPO_0_no_request_waits_and_one_that_waits_is_rejected_when_the_cluster_becomes_the_secondary()
    {
        await _pair.B.LoseAsync("n1", noticed: false);
        await TellAsync(_pair.A, s => s with { MaxLagMs = null });
        await Eventually.HoldsAsync(() => !RoleOf(_pair.A.Leader).IsSynchronous, "RPO 0 has ended");
        Assert.Equal((1, KafkaError.None), await _atA.OffsetAsync());

        await _pair.ServeAsync(_pair.A, maxLagMs: 0);
        var fetch = _pair.A.Leader.HandleAsync(Request(true));
        await _pair.FollowAsync(_pair.A);

        await Assert.ThrowsAsync<ApiException>(() => fetch);
    }

    [Fact]
    public async Task A_request_for_stable_offsets_ends_the_secondarys_long_poll_and_writes_nothing()
    {
        await _pair.B.LoseAsync("n1", noticed: false);
        var handler = _pair.A.Leader.Services.GetRequiredService<MirrorMetadataHandler>();
        var lsn = RoleOf(_pair.A.Leader).Metadata.LastLsn;
        var request = handler.RequestUnder(_pair.A.Leader.Coordinator().Log, "b", RoleOf(_pair.A.Leader).Metadata.Mirror!)!;
        request = request with { SinceLsn = lsn, WaitMs = 600_000 };
        var poll = handler.FetchAsync(request, default);
        await TestMachine.UntilIdleAsync();
        Assert.False(poll.IsCompleted);

        var confirmed = _pair.A.Leader.Coordinator().Store.ReadConfirmedAsync(Confirmation.Primary, default);

        Assert.True((await poll).IsEmpty);
        await TestMachine.UntilIdleAsync();
        Assert.False(confirmed.IsCompletedSuccessfully);
        await handler.FetchAsync(request with { WaitMs = 0 }, default);
        await confirmed;
        Assert.Equal(lsn, RoleOf(_pair.A.Leader).Metadata.LastLsn);
    }

    private static OffsetFetchRequest Request(bool requireStable) => new("", null, [new(TestProducer.Group, null)], requireStable);

    private static async Task CommitAsync(TestProducer producer, long offset)
    {
        KafkaError[] errors = [await producer.AddGroupAsync(), await producer.CommitOffsetAsync(offset), await producer.EndAsync(true)];
        Every.Item(errors, e => Assert.Equal(KafkaError.None, e));
        await producer.ReachesAsync("CompleteCommit");
    }
}
