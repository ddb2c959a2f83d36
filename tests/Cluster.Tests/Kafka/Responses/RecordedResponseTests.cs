using System.Text;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka.Responses;

/// <summary>
/// The response to every version of every API, compared with the transcripts in this folder. The user <c>all</c> has every right, and
/// <c>none</c> has none. <c>some</c> has no right on the cluster, nor on the topics, groups and transactional ids that start with "u".
/// Where a response is meant to change, record with <c>BATON_RESPONSES=new</c>, and review the difference.
/// </summary>
public sealed class RecordedResponseTests
{
    private const string Superuser = "root";

    [Theory]
    [InlineData("primary")]
    [ExtraData("secondary")]
    [ExtraData("superseded")]
    public async Task Every_version_of_every_api_gets_its_recorded_response(string role)
    {
        var transcript = "";
        var plan = Pair.Plan with { Seed = Seeds.First, Timeout = TimeSpan.FromHours(3) };
        await TestCluster.RunAsync(plan, async cluster => transcript = await RecordAsync(cluster, role));

        var path = Path.Combine(DocsPage.Root, "tests", "Cluster.Tests", "Kafka", "Responses", $"{role}.txt");
        if (Environment.GetEnvironmentVariable("BATON_RESPONSES") == "new")
        {
            File.WriteAllText(path, transcript);
        }

        Assert.Equal(File.ReadAllText(path), transcript);
    }

    private static async Task<string> RecordAsync(TestCluster cluster, string role)
    {
        await AddUsersAsync(cluster.A.Client);
        var samples = new SampleRequests(cluster, isMirrored: role == "secondary");
        await samples.SetUpAsync();
        await cluster.Pair.AttachAndVerifyAsync();
        if (role == "superseded")
        {
            await cluster.Pair.SupersedeAsync();
        }

        // The gateways poll for the roles and the health of the clusters.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var region = role == "secondary" ? cluster.B : cluster.A;
        string[] users = role == "primary" ? [Superuser, "all", "some", "none"] : [Superuser, "all", "none"];
        var transcript = new Transcript();
        foreach (var sample in samples.All())
        {
            foreach (var user in users)
            {
                for (var version = sample.Api.Lowest; version <= sample.Api.Highest; version++)
                {
                    var request = await samples.PrepareAsync(sample);
                    var response = await CallAsync(cluster, region, user, request, version, sample.IsBeforeLogin);
                    transcript.Add(sample.Title, user, version, response);
                }
            }
        }

        Assert.Empty(KafkaApi.All.Except(samples.All().Select(sample => sample.Api)));
        return transcript.ToString();
    }

    // Each request has a new connection, so that none depends on an earlier one's.
    private static async Task<string> CallAsync(
        TestCluster cluster, Region region, string user, object request, short version, bool isBeforeLogin)
    {
        var password = user == Superuser ? Region.ClientSecret : KafkaUsers.Password;
        var options = new ClientOptions { Software = "test", ClientId = "client", User = user, Password = password };
        using var connection = isBeforeLogin ? await cluster.ConnectWithoutLoginAsync(region) : await cluster.ConnectAsync(region, options);
        if (isBeforeLogin && request is SaslAuthenticateRequest login)
        {
            await connection.CallAsync<SaslHandshakeResponse>(new SaslHandshakeRequest("PLAIN"));
            var token = $"\0{user}\0{password}{Encoding.UTF8.GetString(login.AuthBytes.Span)}";
            request = new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(token));
        }

        var response = await connection.TryCallAsync<object>(request, version);
        if (response is null)
        {
            return "closes";
        }

        // After a handshake, only a login may follow.
        var staysOpen = request is SaslHandshakeRequest || await connection.TryCallAsync<object>(new ApiVersionsRequest("", "")) != null;
        return Transcript.Show(response) + (staysOpen ? "" : ", and closes");
    }

    private static async Task AddUsersAsync(RegionClient client)
    {
        AclResource[] named = [AclResource.Topic, AclResource.Group, AclResource.TransactionalId];
        Acl[] acls =
        [
            KafkaUsers.OnCluster("all", AclOperation.All),
            .. named.Select(resource => new Acl("all", resource, Acl.Wildcard, AclPattern.Literal, AclOperation.All)),
            .. named.Select(resource => new Acl("some", resource, "t", AclPattern.Prefixed, AclOperation.All)),
        ];
        string[] users = ["all", "some", "none"];
        await client.RunAsync([.. users.Select(user => new PutUser(user, KafkaUsers.Verifiers)), new CreateAcls(acls)]);
    }
}
