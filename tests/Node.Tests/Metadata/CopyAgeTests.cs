using Baton.Core.Cluster;
using Baton.Node.Tests.Harness;
using static Baton.Node.Tests.Metadata.CatalogueScene;

namespace Baton.Node.Tests.Metadata;

/// <summary>The age of a copy tells whether it may be behind, and not when somebody last wrote.</summary>
public sealed class CopyAgeTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task While_nobody_writes_a_follower_stays_fresh_and_it_ages_when_it_has_lost_its_leader()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2, ("Follow:FeedIdleMs", "20"));
        await scene.EqualAsync();
        var (follower, leader) = (scene.Follower, scene.Leader);
        var lsn = (await StatusAsync(follower)).Lsn;

        // Each word of the leader makes it young again.
        for (var i = 0; i < 3; i++)
        {
            await GetsYoungerAsync(follower);
        }

        Assert.Equal(lsn, (await StatusAsync(follower)).Lsn);
        Assert.Equal(0, (await StatusAsync(leader)).AgeMs);

        await scene.LoseAsync(leader.Id, noticed: false);
        var alone = (await StatusAsync(follower)).AgeMs!.Value;
        await Eventually.HoldsAsync(async () => (await StatusAsync(follower)).AgeMs >= alone + 1_000, "it ages");
    }

    [Fact]
    public async Task A_copy_is_as_old_as_its_leadership_where_that_has_ended_and_nobody_else_leads()
    {
        var time = TestMachine.NewProcess();
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var node = await scene.AddAsync("n2", time);
        await Eventually.HoldsAsync(async () => (await StatusAsync(node)).AgeMs is not null, "it follows");
        await scene.LoseAsync("n1");
        await Eventually.HoldsAsync(async () => (await StatusAsync(node)).Role == "leader", "it leads");
        await time.PauseAsync(TimeSpan.FromHours(1));

        scene.Plane.Change(s =>
        {
            var led = s.Channels[MetadataChannel.Name];
            var channels = new Dictionary<string, ChannelState>(s.Channels, StringComparer.Ordinal)
            {
                [MetadataChannel.Name] = led with { Leader = null, Term = led.Term + 1 },
            };
            return s with { Channels = channels };
        });

        await Eventually.HoldsAsync(async () => (await StatusAsync(node)).Role == "follower", "it leads no more");
        await Eventually.HoldsAsync(async () => (await StatusAsync(node)).AgeMs < 3_600_000, "it was as the leader's until then");
    }

    private static async Task GetsYoungerAsync(TestNode node)
    {
        var last = (await StatusAsync(node)).AgeMs;
        await Eventually.HoldsAsync(
            async () =>
            {
                var (before, now) = (last, (await StatusAsync(node)).AgeMs);
                last = now;
                return now < before;
            },
            "the copy is known to be as the leader's again");
    }
}
