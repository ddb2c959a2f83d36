using System.Net.Http.Headers;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Cluster.Tests.Access;

/// <summary>A user with <c>baton users grant --monitor</c> scrapes gateways and nodes, also while the cluster fails.</summary>
public sealed class MonitorTests
{
    private const string User = "prometheus";

    internal static string[] Paths { get; } = ["metrics", "metrics/lag", "status/lag"];

    [Fact]
    public Task Metrics_and_lag_need_the_grant_at_every_server() => TestCluster.RunAsync(new(), async cluster =>
    {
        await AddUserAsync(cluster);
        await AssertStatusAsync(200, cluster.A, Paths, Basic(User));
        await AssertStatusAsync(200, cluster.A, Paths, $"Bearer {Region.ClientSecret}");
        await AssertStatusAsync(401, cluster.A, Paths, Basic(User, "wrong"));
        await AssertStatusAsync(401, cluster.A, Paths, authorization: null);

        await cluster.ExpectAsync($"users revoke {User} --monitor");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        await AssertStatusAsync(403, cluster.A, Paths, Basic(User));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Scrapes_go_on_without_the_metadata_leader_and_the_storage() => TestCluster.RunAsync(new(), async cluster =>
    {
        await AddUserAsync(cluster);
        var leader = await cluster.A.Client.LeaderAsync(MetadataChannel.Name);
        var follower = cluster.A.Nodes.First(node => node != leader);

        cluster.A.Storage.Throttle();
        leader.KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        await AssertStatusAsync(200, cluster.A, ["metrics"], Basic(User));

        // A rejection needs the leader, so this shows that there still is none.
        (await GetAsync(follower, "metrics", Basic(User, "wrong"))).AssertProblem(ApiErrorCode.Unavailable);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Scrapes_work_at_a_secondary_and_at_a_superseded_primary() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await AddUserAsync(cluster);
        await pair.UntilEqualAsync();
        await AssertStatusAsync(200, cluster.B, Paths, Basic(User));

        await pair.SupersedeAsync();

        await AssertStatusAsync(200, cluster.A, Paths, Basic(User));
        await AssertStatusAsync(200, cluster.B, Paths, Basic(User));
        Assert.False((await GetAsync(cluster.A.Nodes[0], "metadata/nodes", Basic(User))).IsSuccess);
    });

    private static async Task AddUserAsync(TestCluster cluster)
    {
        await cluster.A.Client.RunAsync(Put(User));
        await cluster.ExpectAsync($"users grant {User} --monitor -c a");

        // For the followers and the gateways' polls.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    private static async Task AssertStatusAsync(int status, Region region, string[] paths, string? authorization)
    {
        foreach (var server in region.Gateways.Concat(region.Nodes).Where(server => server.IsStarted))
        {
            foreach (var path in paths)
            {
                var response = await GetAsync(server, path, authorization);
                Assert.True(response.Status == status, $"{path} at {server}: {response}");
            }
        }
    }

    private static Task<Response<object>> GetAsync(Server server, string path, string? authorization) =>
        server.Region.Client.ExchangeAsync<object>(
            HttpMethod.Get,
            server.Host,
            path,
            null,
            headers => headers.Authorization = authorization is null ? null : AuthenticationHeaderValue.Parse(authorization));
}
