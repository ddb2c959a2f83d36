using System.Security.Cryptography;
using System.Text;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Edge.Access;
using Baton.Gateway.Access.Login;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Many clients that connect at once share the work, and each still gets its own, current response.</summary>
public sealed class ConnectionStormTests
{
    private const int Clients = 100;
    private const KafkaError Unknown = KafkaError.UnknownTopicOrPartition;

    private static readonly TimeSpan NodeLatency = TimeSpan.FromMilliseconds(100);
    private static readonly string[] Topics = ["a", "b", "Has.Dots"];

    [Fact, Tier(Tier.Nightly)]
    public Task The_calls_to_the_metadata_leader_grow_neither_with_clients_nor_with_topics() => RunAsync(async s =>
    {
        var clients = await ConnectAllAsync(s);
        var id = (await s.Client.MetadataAsync("a")).Topics[0].TopicId;
        var calls = Tap.Intercept(s.Node, "GET *", SlowMetadata(s));

        await Task.WhenAll(clients.Select(async (client, i) =>
        {
            string[] own = [.. Enumerable.Range(0, 5).Select(n => $"unknown-{i}-{n}")];
            Assert.Equal(own.Select(_ => Unknown), await client.ErrorsAsync(Describe([.. Topics, .. own])));
            Assert.Equal(Topics.Length, (await client.CallAsync<MetadataResponse>(new MetadataRequest(null))).Topics.Count);
            var byId = new MetadataRequest([new(id, null), new(Guid.NewGuid(), null)]);
            Assert.Equal([KafkaError.UnknownTopicId], await client.ErrorsAsync(byId));
            Assert.Empty(await client.ErrorsAsync(new FindCoordinatorRequest("", 0, [$"group-{i}"])));
        }));

        // 300 Metadata requests with 1,000 topics. The 500 distinct names take five calls.
        Assert.InRange(calls.Requests.Count(call => call.Path.StartsWith("/metadata/", StringComparison.Ordinal)), 3, 40);
    });

    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public Task A_request_does_not_share_a_read_that_began_before_a_change(bool listsAll) => RunAsync(async s =>
    {
        var request = listsAll ? new MetadataRequest(null) : Describe("a", "b", "new");
        var (hasRead, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        Tap.Intercept(s.Node, "GET /metadata/topics", async (http, next) =>
        {
            var bytes = await ResponseFaults.CaptureAsync(http, next);
            await (hasRead.TrySetResult() ? release.Task : Task.CompletedTask);
            await http.Response.Body.WriteAsync(bytes);
        });
        using var early = await s.ConnectAsync();
        var before = early.CallAsync<MetadataResponse>(request);
        await hasRead.Task;

        await s.Http.RunAsync(new DeleteTopic("a"), new GrowTopic("b", 2), new CreateTopic("new", 1));
        var after = s.Client.CallAsync<MetadataResponse>(request);
        await s.Cluster.AdvanceAsync(NodeLatency);
        release.SetResult();

        var partitions = (await after).Topics.Where(t => t.Error == KafkaError.None).ToDictionary(t => t.Name!, t => t.Partitions.Count);
        Assert.Equal((false, 2, 1), (partitions.ContainsKey("a"), partitions["b"], partitions["new"]));
        await before;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_client_of_a_shared_read_gets_what_its_own_acls_allow() => RunAsync(async s =>
    {
        await s.AddUserAsync("app", KafkaUsers.OnTopic("app", AclOperation.Describe, "a"));
        using var user = await s.LogInAsync("app");
        using var first = await s.ConnectAsync();
        Tap.Intercept(s.Node, "GET *", SlowMetadata(s));

        var all = await Task.WhenAll(new[] { first, user, s.Client }.Select(c => c.CallAsync<MetadataResponse>(new MetadataRequest(null))));

        Assert.Equal([3, 1, 3], all.Select(response => response.Topics.Count));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Producers_of_new_topics_share_their_creation() => KafkaScenario.RunAsync(async s =>
    {
        var clients = await ConnectAllAsync(s);
        var commands = Tap.Intercept(s.Node, "POST /metadata/commands", SlowMetadata(s));

        var errors = await Task.WhenAll(clients.Select(client => client.ErrorsAsync(new MetadataRequest([new("x"), new("y")]))));

        Every.Item(errors, Assert.Empty);
        Assert.Equal(2, commands.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_list_of_named_topics_has_pages_and_takes_kafkas_names() => RunAsync(async s =>
    {
        const string Path = "metadata/topics?names=b,missing,Has.Dots,b&max=1";

        var first = (await s.Node.GetAsync<MetadataAnswer>(Path)).Value;
        var second = (await s.Node.GetAsync<MetadataAnswer>($"{Path}&after={first.Next}")).Value;

        Assert.Equal(["b", "Has.Dots"], first.Topics!.Concat(second.Topics!).Select(KafkaNames.Of));
        Assert.Null(second.Next);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_a_metadata_leader_a_client_behind_a_held_read_waits_little_longer_than_one_hold() => RunAsync(async s =>
    {
        using var early = await s.ConnectAsync();
        s.Node.KillForNow();
        var held = early.ErrorsAsync(Describe(Topics));
        await s.Cluster.AdvanceAsync(NodeLatency);
        var began = s.Cluster.Now;

        Assert.Empty(await s.Client.ErrorsAsync(Describe(Topics)));

        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 5, 7);
        Assert.Empty(await held);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Logins_with_one_password_derive_its_keys_once_and_each_producer_gets_its_own_id() => KafkaScenario.RunAsync(async s =>
    {
        await s.AddUserAsync("app");

        var clients = await Task.WhenAll(Enumerable.Range(0, Clients).Select(i => i % 2 == 0 ? s.LogInAsync("app") : ScramAsync(s)));
        var ids = await Task.WhenAll(clients.Where((_, i) => i % 2 == 1)
            .Select(client => client.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(null, 0, -1, -1))));

        Assert.Equal((1, 1), (s.Gateway.Service<BasicAuthenticator>().Checked, s.Gateway.Service<SuperuserVerifiers>().Derived));
        Assert.Equal(Clients / 2, ids.Where(id => id.Error == KafkaError.None).DistinctBy(id => id.ProducerId).Count());
    });

    private static MetadataRequest Describe(params string[] topics) =>
        new([.. topics.Select(name => new MetadataRequestTopic(name))], AllowAutoTopicCreation: false);

    private static Task<KafkaConnection[]> ConnectAllAsync(KafkaScenario s) =>
        Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => s.ConnectAsync()));

    // In virtual time a node is infinitely fast, and no calls would overlap.
    private static Func<HttpContext, RequestDelegate, Task> SlowMetadata(KafkaScenario s) => async (http, next) =>
    {
        if (http.Request.Path.StartsWithSegments("/metadata", StringComparison.Ordinal))
        {
            await s.Cluster.AdvanceAsync(NodeLatency);
        }

        await next(http);
    };

    private static async Task<KafkaConnection> ScramAsync(KafkaScenario s)
    {
        const string First = "n=root,r=nonce";
        var client = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        var challenge = Encoding.UTF8.GetString((await client.AuthenticateAsync("SCRAM-SHA-256", $"n,,{First}"))!.AuthBytes.Span);
        var fields = challenge.Split(',');
        var salt = Convert.FromBase64String(fields[1][2..]);
        var salted = Rfc2898DeriveBytes.Pbkdf2(Region.ClientSecret, salt, ScramVerifier.MinIterations, HashAlgorithmName.SHA256, 32);
        var (clientKey, last) = (HMACSHA256.HashData(salted, "Client Key"u8), $"c=biws,{fields[0]}");
        var signature = HMACSHA256.HashData(SHA256.HashData(clientKey), Encoding.UTF8.GetBytes($"{First},{challenge},{last}"));
        var proof = Convert.ToBase64String([.. clientKey.Zip(signature, (key, mask) => (byte)(key ^ mask))]);
        Assert.Empty(await client.ErrorsAsync(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes($"{last},p={proof}"))));
        return client;
    }

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        Assert.Empty(await s.Client.ErrorsAsync(Describe(Topics) with { AllowAutoTopicCreation = true }));
        await test(s);
    });
}
