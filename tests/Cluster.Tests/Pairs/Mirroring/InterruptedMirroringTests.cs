using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>A secondary that is behind, is killed, or has gone its own way.</summary>
public sealed class InterruptedMirroringTests
{
    private const string Fetch = "POST /mirror/fetch";

    private static readonly ClusterPlan SmallFetches = Pair.Plan with { Settings = ["Mirror:FetchBytes=1024"] };

    [Fact, Tier(Tier.Nightly)]
    public Task A_backlog_arrives_in_whole_appends() => Pair.RunAsync(SmallFetches, async pair =>
    {
        var a = pair.Primary;
        await a.RunAsync(new CreateTopic("t", 1));
        var outage = await StopFetchesAsync(pair);
        for (var i = 0; i < 4; i++)
        {
            await a.AppendAsync("t-0", Enumerable.Repeat(new string('x', 600), 3));
        }

        var fetches = Tap.Watch(a.Region.Nodes[0], Fetch);
        outage.Remove();
        await pair.AssertEqualAsync();

        // A promotion can find the secondary at any of these.
        var ends = fetches.Requests.Select(request => request.BodyAs<MirrorFetchRequest>().Topics[0].Partitions[0].End.Lsn);
        Assert.Equal([3, 6, 9, 12], ends.Where(end => end > 0).Distinct());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_switchover_waits_for_a_secondary_that_is_behind() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await a.RunAsync(new CreateTopic("t", 1));
        await a.AppendAsync("t-0", "first");
        await pair.AssertEqualAsync();
        var outage = await StopFetchesAsync(pair);
        await a.AppendAsync("t-0", "last");

        var switchover = pair.SwitchOverAsync();
        await pair.Cluster.EventuallyAsync("writes are paused", async () => !(await a.MirrorAsync()).TakesWrites);
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        outage.Remove();
        await switchover;

        Assert.Equal("first last", await b.TextsAsync("t-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_offset_that_is_committed_ahead_of_both_logs_arrives_unchanged() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await a.RunAsync(new CreateTopic("t", 1), new CreateConsumerGroup("group"));
        await pair.AssertEqualAsync();
        var outage = await StopFetchesAsync(pair);
        await a.AppendAsync("t-0", "one", "two", "three");
        await a.RunAsync(new CommitOffset("group", "t", 0, 100));
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        outage.Remove();

        await pair.Cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
        Assert.Equal(100, Assert.Single((await b.SendAsync<MetadataAnswer>("metadata/groups/group")).Value.Group!.Offsets!).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_killed_at_any_write_of_a_metadata_change_gets_all_of_it() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        var node = b.Region.Nodes[0];
        for (var nth = 1; nth <= 3; nth++)
        {
            var (process, writesLeft, name) = (node.Process, nth, $"t{nth}");
            b.Region.Storage.Faults = (caller, request) =>
            {
                if (caller == process && request.RequestUri!.Query.Contains("appendblock", StringComparison.Ordinal) && --writesLeft == 0)
                {
                    node.Kill(downtime: TimeSpan.FromSeconds(1));
                }

                return StorageFault.None;
            };

            await a.RunAsync(new CreateTopic(name, 2), new CreateConsumerGroup(name), new CommitOffset(name, name, 0, 1));
            await a.AppendAsync($"{name}-0", "one");

            await cluster.UntilAsync("the node is killed", () => !process.IsAlive);
            await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
        }
    });

    [Fact]
    public Task A_promotion_that_is_given_up_leaves_its_records_in_the_salvage() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
            await a.RunAsync(new CreateTopic("t", 1));
            await a.AppendAsync("t-0", "both");
            await pair.AssertEqualAsync();
            await pair.SupersedeAsync();
            await b.AppendAsync("t-0", "given-up");

            await cluster.Operator.InsistAsync("attach b -c a --discard --yes");

            await a.AppendAsync("t-0", "resumed");
            await cluster.ExpectEventuallyAsync("verify a b", 0, "are equal");
            Assert.Equal("both resumed", await b.TextsAsync(await b.ChannelOfAsync("t")));
            Assert.Contains("given-up", await b.SalvageAsync("t"), StringComparison.Ordinal);
        });

    /// <summary>Partitions are not mirrored until the tap is removed. Metadata is.</summary>
    private static async Task<Tap> StopFetchesAsync(Pair pair)
    {
        var tap = Tap.Reject(pair.Primary.Region.Nodes[0], Fetch, 503);
        await pair.Cluster.UntilAsync("the fetch in flight has ended", () => tap.Count > 0);
        return tap;
    }
}
