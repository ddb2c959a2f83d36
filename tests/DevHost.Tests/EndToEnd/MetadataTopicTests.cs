using Baton.Core.Metadata;
using Baton.DevHost.Tests.Chaos.Metadata;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>Topics and their catalogue in a cluster of real processes whose leaders are killed.</summary>
[Collection(nameof(RunsAlone))]
public sealed class MetadataTopicTests(MetadataCluster fixture, ITestOutputHelper output) : IClassFixture<MetadataCluster>
{
    private const int Kills = 8;

    [Fact, Tier(Tier.Nightly)]
    public Task Every_partition_gets_another_leader_when_the_leader_of_most_of_them_is_killed() => KilledLeaders.AssertReplacedAsync(fixture.Cluster, kills: 2, output);

    [Fact, Tier(Tier.Nightly)]
    public async Task A_leader_of_the_metadata_that_is_killed_again_and_again_costs_no_command_and_no_client_an_error()
    {
        await using var load = MetadataLoad.Start(
            fixture.Cluster, "killed", clients: 8, seed: 2711, longestPauseMs: 200, CancellationToken.None);
        var kills = new MetadataKills(fixture.Cluster, fixture.Catalogue, load, MetadataCluster.Patience);
        await load.MoreAsync(1, MetadataCluster.Patience, CancellationToken.None);
        var away = new List<double>();
        for (var i = 0; i < Kills; i++)
        {
            var (time, differing) = await kills.KillLeaderAsync(CancellationToken.None);
            Assert.Null(differing);
            away.Add(time.TotalMilliseconds);
        }

        await load.FinishAsync(MetadataCluster.Patience);

        var findings = await load.FindingsAsync(fixture.Catalogue, MetadataCluster.Patience, CancellationToken.None);
        output.WriteLine($"{load.Requests.Count} requests, {load.Counts.Cut} cut by a kill; SIGKILL to the next command: {string.Join(", ", away.Select(a => $"{a:0}"))} ms");
        Assert.True(findings.Count == 0, $"{findings.Count} findings:\n{string.Join('\n', findings.Take(20))}");
        Assert.Equal(0, load.Counts.Unavailable);

        // The copies of each topic that stays are recovered after every kill of the tests that follow.
        var topics = await fixture.Catalogue.TopicsAsync(0, local: false, CancellationToken.None);
        Assert.Equal(200, (await fixture.CommandAsync(0, [.. topics.Select(t => new DeleteTopic(t.Name))])).Status);
    }
}
