using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

public sealed class ReplicaVoidsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_replica_of_a_former_primary_shows_its_tail_neither_before_the_gap_nor_after_it()
    {
        await using var pair = await StartAsync(fixture, nodesOfA: 2);
        await CatalogueScene.WriteAsync(pair.A.Leader, new CreateTopic(TestProducer.Topic, 1, 2));
        var (atA, atB) = (await TestProducer.PartitionAsync(pair.A, 0), await TestProducer.PartitionAsync(pair.B, 0));
        var replica = pair.A.Nodes.Single(n => n != atA.Leader);
        await Eventually.HoldsAsync(() => atA.Led.Mirror.CheckRole() is null, "a accepts writes");
        await atA.Leader.AppendAsync(atA.Channel, "kept");
        await Eventually.HoldsAsync(() => atB.Led.Log.LastDurableLsn == 1, "b has the record");
        await PromoteAsync(pair.B);
        await atA.Leader.AppendAsync(atA.Channel, "tail");
        await atB.Leader.AppendAsync(atB.Channel, "new");
        await ShownThroughAsync("tail");

        await pair.FollowAsync(pair.A);
        await TestNode.ProblemAsync(ReadAsync(), ApiErrorCode.Unavailable);

        await pair.ServeAsync(pair.B);
        await ShownThroughAsync("new");

        // From the first cut on, local reads stop at the high watermark, which may be behind what they have already returned.
        await Eventually.HoldsAsync(() => RoleOf(replica).LimitsReads(atA.Channel, Isolation.Committed), "the replica has a cut");
        await ShownThroughAsync("new");
        Assert.Equal("kept new", await atA.ReadAsync("local=true", replica));

        Task<HttpResponseMessage> ReadAsync() => replica.Client.GetAsync($"channels/{atA.Channel}/messages?local=true");

        Task ShownThroughAsync(string last) => Eventually.HoldsAsync(
            async () =>
            {
                using var response = await ReadAsync();
                return response.IsSuccessStatusCode
                    && (await atA.ReadAsync("local=true", replica)).EndsWith(last, StringComparison.Ordinal);
            },
            $"the replica shows '{last}'");
    }
}
