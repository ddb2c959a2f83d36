using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Edge.Audit;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Access;

/// <summary>What a gateway tells the metadata leader about who asks for a change.</summary>
public sealed class KafkaAuthorTests
{
    [Fact]
    public Task A_kafka_client_is_named_by_its_login_and_an_http_client_cannot_name_a_principal() => KafkaScenario.RunAsync(async s =>
    {
        await s.AddUserAsync("ann", KafkaUsers.OnCluster("ann", AclOperation.Alter));
        using var client = await s.LogInAsync("ann");
        AuthorHeaders? seen = null;
        Tap.Intercept(s.Node, "POST /metadata/commands", (http, next) =>
        {
            seen = http.Request.Headers.Authorization == $"Bearer {Region.ClientSecret}" ? AuthorHeaders.Of(http.Request) : seen;
            return next(http);
        });

        Assert.Empty(await client.ErrorsAsync(new CreateAclsRequest([new(2, "t", 3, "User:a", "*", 3, 3)])));
        Assert.Equal("user 'ann' over Kafka from 127.0.0.1", seen?.Principal);

        var create = new MetadataCommandsRequest([new CreateTopic("t")]);
        await s.Http.ExchangeAsync<MetadataCommandsResponse>(HttpMethod.Post, s.Gateway.Host, "metadata/commands", create, headers =>
        {
            headers.Authorization = new("Bearer", Region.ClientSecret);
            headers.Add(BatonHeaders.Principal, "user 'ann' over Kafka");
            headers.Add(BatonHeaders.PrincipalSignature, seen?.Signature);
            headers.Add(BatonHeaders.By, "bob");
        });
        Assert.Equal(new AuthorHeaders(Principal: null, "bob", Reason: null), seen);
    });
}
