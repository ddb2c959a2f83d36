using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Access;

/// <summary>The ACL and SCRAM credential APIs. The gateway's long poll is stalled, so that they cannot rely on it.</summary>
public sealed class UserAdminTests
{
    private const sbyte Any = 1;
    private const sbyte Match = 2;
    private const sbyte Literal = 3;
    private const sbyte Prefixed = 4;

    private static readonly AclCreation Good = new(2, "t", Literal, "User:a", "*", 3, 3);
    private static readonly AclFilter All = new(Any, null, Any, null, null, Any, Any);

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_without_acls_gives_MirrorMaker_an_empty_list_and_takes_one() => RunAsync(async s =>
    {
        var commands = Tap.Watch(s.Node, "POST /metadata/commands");

        Assert.Empty(await DescribeAsync(s, All));
        Assert.Empty((await s.Client.CallAsync<CreateAclsResponse>(new CreateAclsRequest([]))).Results);
        Assert.Empty(commands.Requests);
    });

    [Fact]
    public Task Filters_match_as_Kafkas_do() => RunAsync(async s =>
    {
        await s.Http.RunAsync(new CreateAcls(
        [
            OnTopic("a", AclOperation.Read, "orders"),
            OnTopic("b", AclOperation.All, "*") with { Deny = true },
            OnTopic("c", AclOperation.Write, "ord") with { Pattern = AclPattern.Prefixed },
            OnGroup("*", AclOperation.Read, "orders"),
        ]));
        (AclFilter Filter, string Users)[] cases =
        [
            (All, "*abc"),
            (All with { ResourceType = 2 }, "abc"),
            (All with { ResourceType = 7 }, ""),
            (All with { Name = "orders" }, "*a"),
            (All with { Name = "ord" }, "c"),
            (All with { PatternType = Literal }, "*ab"),
            (All with { PatternType = Prefixed, Name = "orders" }, ""),
            (All with { PatternType = Match }, "*abc"),
            (All with { PatternType = Match, Name = "orders", ResourceType = 2 }, "abc"),
            (All with { PatternType = Match, Name = "or" }, "b"),
            (All with { Principal = "User:*" }, "*"),
            (All with { Principal = "a" }, ""),
            (All with { Host = "*", Operation = 3 }, "*a"),
            (All with { Host = "10.0.0.1" }, ""),
            (All with { Permission = 2 }, "b"),
        ];

        foreach (var (filter, users) in cases)
        {
            Assert.Equal((filter, users), (filter, await DescribeAsync(s, filter)));
        }

        Assert.Equal("*ab", await DescribeAsync(s, All, version: 0));
    });

    [Fact]
    public Task Each_invalid_creation_and_filter_fails_alone() => RunAsync(async s =>
    {
        AclCreation[] invalid =
        [
            Good with { Host = "10.0.0.1" }, Good with { Principal = "Group:a" }, Good with { Principal = "User:" },
            Good with { Name = "" }, Good with { ResourceType = 4 }, Good with { ResourceType = Any }, Good with { PatternType = Match },
            Good with { Operation = Any }, Good with { Permission = Any },
        ];

        var created = await s.Client.CallAsync<CreateAclsResponse>(new CreateAclsRequest([.. invalid, Good, Good]));
        var deleted = await s.Client.CallAsync<DeleteAclsResponse>(new DeleteAclsRequest([All with { Operation = 0 }, All]));

        Assert.Equal(
            [.. invalid.Select(_ => KafkaError.InvalidRequest), KafkaError.None, KafkaError.None], created.Results.Select(r => r.Error));
        Assert.Equal([KafkaError.InvalidRequest, KafkaError.None], deleted.Results.Select(r => r.Error));
        Assert.Equal(new DeletedAcl(KafkaError.None, null, 2, "t", Literal, "User:a", "*", 3, 3), deleted.Results[1].Acls.Single());
        Assert.Empty(await DescribeAsync(s, All));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task More_acls_than_one_command_takes_are_created_and_deleted() => RunAsync(async s =>
    {
        var many = Enumerable.Range(0, MetadataLimits.MaxAclsPerCommand + 1).Select(i => Good with { Name = $"t{i}" }).ToList();

        Assert.Empty(await s.Client.ErrorsAsync(new CreateAclsRequest(many), 0));
        var deleted = await s.Client.CallAsync<DeleteAclsResponse>(new DeleteAclsRequest([All]));

        Assert.Equal(many.Count, deleted.Results[0].Acls.Count);
        Assert.Empty(await DescribeAsync(s, All));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_acl_change_is_enforced_on_open_connections_when_its_response_arrives() => RunAsync(async s =>
    {
        await s.Http.RunAsync(new PutUser("a", Verifiers));
        using var user = await s.LogInAsync("a");
        var metadata = new MetadataRequest([new("t")], AllowAutoTopicCreation: false);

        Assert.Empty(await s.Client.ErrorsAsync(new CreateAclsRequest([Good])));
        Assert.Equal([KafkaError.UnknownTopicOrPartition], await user.ErrorsAsync(metadata));
        Assert.Empty(await s.Client.ErrorsAsync(new DeleteAclsRequest([All])));
        Assert.Equal([KafkaError.TopicAuthorizationFailed], await user.ErrorsAsync(metadata));
    });

    [Fact]
    public Task Each_users_credentials_are_changed_or_rejected_alone() => RunAsync(async s =>
    {
        await s.Http.RunAsync(new PutUser("half", [Verifiers[0]]));
        var good = new ScramUpsertion("good", 1, 8_192, new byte[8], new byte[32]);
        ScramUpsertion[] upsertions =
        [
            good, good with { Mechanism = 2, SaltedPassword = new byte[64] },
            good with { Name = "" }, good with { Name = "few", Iterations = 4_095 }, good with { Name = "many", Iterations = 16_385 },
            good with { Name = "short", Mechanism = 2 }, good with { Name = "saltless", Salt = default },
            good with { Name = "odd", Mechanism = 3 }, good with { Name = "twice" }, good with { Name = "twice" },
        ];

        var altered = await s.Client.CallAsync<AlterUserScramCredentialsResponse>(
            new AlterUserScramCredentialsRequest([new("half", 1), new("half", 2)], upsertions));
        var all = await s.Client.CallAsync<DescribeUserScramCredentialsResponse>(new DescribeUserScramCredentialsRequest(null));
        var named = await s.Client.ErrorsAsync(new DescribeUserScramCredentialsRequest([new("few"), new("good"), new("good")]));

        KafkaError[] expected =
        [
            KafkaError.ResourceNotFound, KafkaError.None, .. Enumerable.Repeat(KafkaError.UnacceptableCredential, 5),
            KafkaError.UnsupportedSaslMechanism, KafkaError.DuplicateResource,
        ];
        Assert.Equal(expected, altered.Results.Select(r => r.Error));
        Assert.Equal(["good", "half"], all.Results.Select(r => r.User));
        Assert.Equal([new(1, 8_192), new ScramCredential(2, 8_192)], all.Results[0].Credentials);
        Assert.Equal([KafkaError.ResourceNotFound, KafkaError.DuplicateResource], named);
    });

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        await s.StallUserPollsAsync();
        await test(s);
    });

    /// <summary>The users of the matching ACLs, sorted.</summary>
    private static async Task<string> DescribeAsync(KafkaScenario s, AclFilter f, short? version = null)
    {
        var request = new DescribeAclsRequest(f.ResourceType, f.Name, f.PatternType, f.Principal, f.Host, f.Operation, f.Permission);
        var response = await s.Client.CallAsync<DescribeAclsResponse>(request, version);
        Assert.Equal(KafkaError.None, response.Error);
        return string.Concat(response.Resources.SelectMany(r => r.Acls).Select(a => a.Principal[5..]).Order(StringComparer.Ordinal));
    }
}
