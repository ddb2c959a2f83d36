using Baton.Core.Metadata;
using Baton.Core.Users;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Tests.Kafka.TestUsers;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>The ACL and SCRAM credential APIs. The gateway's long poll is stalled, so that they cannot rely on it.</summary>
public sealed class UserAdminTests : IAsyncLifetime
{
    private const sbyte Any = 1;
    private const sbyte Match = 2;
    private const sbyte Literal = 3;
    private const sbyte Prefixed = 4;

    private static readonly AclCreation Good = new(2, "t", Literal, "User:a", "*", 3, 3);
    private static readonly AclFilter All = new(Any, null, Any, null, null, Any, Any);

    private KafkaScene _scene = null!;
    private RawClient _root = null!;

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _scene.StallUserPolls();
        _root = await RawClient.ConnectAsync(_scene.Port);
    }

    public async Task DisposeAsync()
    {
        _root.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task A_cluster_without_acls_gives_MirrorMaker_an_empty_list_and_takes_one()
    {
        Assert.Empty(await DescribeAsync(All));
        Assert.Empty((await _root.AskAsync<CreateAclsRequest, CreateAclsResponse>(new([]))).Results);
        Assert.DoesNotContain(_scene.Node.Received, r => r.Path == "/metadata/commands");
    }

    [Fact]
    public async Task Filters_match_as_Kafkas_do()
    {
        _scene.Change(
        [
            new CreateAcls(
            [
                OnTopic("a", AclOperation.Read, "orders"),
                OnTopic("b", AclOperation.All, "*") with { Deny = true },
                OnTopic("c", AclOperation.Write, "ord") with { Pattern = AclPattern.Prefixed },
                OnGroup("*", AclOperation.Read, "orders"),
            ]),
        ]);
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
            Assert.Equal((filter, users), (filter, await DescribeAsync(filter)));
        }

        Assert.Equal("*ab", await DescribeAsync(All, version: 0));
    }

    [Fact]
    public async Task Each_invalid_creation_and_filter_fails_alone()
    {
        AclCreation[] invalid =
        [
            Good with { Host = "10.0.0.1" }, Good with { Principal = "Group:a" }, Good with { Principal = "User:" },
            Good with { Name = "" }, Good with { ResourceType = 4 }, Good with { ResourceType = Any }, Good with { PatternType = Match },
            Good with { Operation = Any }, Good with { Permission = Any },
        ];

        var created = await _root.AskAsync<CreateAclsRequest, CreateAclsResponse>(new([.. invalid, Good, Good]));
        var deleted = await _root.AskAsync<DeleteAclsRequest, DeleteAclsResponse>(new([All with { Operation = 0 }, All]));

        Assert.Equal(
            [.. invalid.Select(_ => KafkaError.InvalidRequest), KafkaError.None, KafkaError.None], created.Results.Select(r => r.Error));
        Assert.Equal([KafkaError.InvalidRequest, KafkaError.None], deleted.Results.Select(r => r.Error));
        Assert.Equal(new DeletedAcl(KafkaError.None, null, 2, "t", Literal, "User:a", "*", 3, 3), deleted.Results[1].Acls.Single());
        Assert.Empty(await DescribeAsync(All));
    }

    [Fact]
    public async Task More_acls_than_one_command_takes_are_created_and_deleted()
    {
        var many = Enumerable.Range(0, MetadataLimits.MaxAclsPerCommand + 1).Select(i => Good with { Name = $"t{i}" }).ToList();

        Assert.Empty(ErrorsOf(await _root.CallAsync(new CreateAclsRequest(many), 0)));
        var deleted = await _root.AskAsync<DeleteAclsRequest, DeleteAclsResponse>(new([All]));

        Assert.Equal(many.Count, deleted.Results[0].Acls.Count);
        Assert.Empty(await DescribeAsync(All));
    }

    [Fact]
    public async Task An_acl_change_is_enforced_on_open_connections_when_its_response_arrives()
    {
        _scene.Change([new PutUser("a", Verifiers)]);
        using var user = await _scene.LogInAsync("a");
        var metadata = new MetadataRequest([new("t")], AllowAutoTopicCreation: false);

        await _root.CallAsync(new CreateAclsRequest([Good]));
        Assert.Equal([KafkaError.UnknownTopicOrPartition], ErrorsOf(await user.CallAsync(metadata)));
        await _root.CallAsync(new DeleteAclsRequest([All]));
        Assert.Equal([KafkaError.TopicAuthorizationFailed], ErrorsOf(await user.CallAsync(metadata)));
    }

    [Fact]
    public async Task Each_users_credentials_are_changed_or_rejected_alone()
    {
        _scene.Change([new PutUser("half", [Verifiers[0]])]);
        var good = new ScramUpsertion("good", 1, 8_192, new byte[8], new byte[32]);
        ScramUpsertion[] upsertions =
        [
            good, good with { Mechanism = 2, SaltedPassword = new byte[64] },
            good with { Name = "" }, good with { Name = "few", Iterations = 4_095 }, good with { Name = "many", Iterations = 16_385 },
            good with { Name = "short", Mechanism = 2 }, good with { Name = "saltless", Salt = default },
            good with { Name = "odd", Mechanism = 3 }, good with { Name = "twice" }, good with { Name = "twice" },
        ];

        var altered = await _root.AskAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            new([new("half", 1), new("half", 2)], upsertions));
        var all = await _root.AskAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(new(null));
        var named = await _root.CallAsync(new DescribeUserScramCredentialsRequest([new("few"), new("good"), new("good")]));

        KafkaError[] expected =
        [
            KafkaError.ResourceNotFound, KafkaError.None, .. Enumerable.Repeat(KafkaError.UnacceptableCredential, 5),
            KafkaError.UnsupportedSaslMechanism, KafkaError.DuplicateResource,
        ];
        Assert.Equal(expected, altered.Results.Select(r => r.Error));
        Assert.Equal(["good", "half"], all.Results.Select(r => r.User));
        Assert.Equal([new(1, 8_192), new ScramCredential(2, 8_192)], all.Results[0].Credentials);
        Assert.Equal([KafkaError.ResourceNotFound, KafkaError.DuplicateResource], ErrorsOf(named));
    }

    /// <summary>The users of the matching ACLs, sorted.</summary>
    private async Task<string> DescribeAsync(AclFilter f, short? version = null)
    {
        var request = new DescribeAclsRequest(f.ResourceType, f.Name, f.PatternType, f.Principal, f.Host, f.Operation, f.Permission);
        var response = (DescribeAclsResponse)(await _root.CallAsync(request, version))!;
        Assert.Equal(KafkaError.None, response.Error);
        return string.Concat(response.Resources.SelectMany(r => r.Acls).Select(a => a.Principal[5..]).Order(StringComparer.Ordinal));
    }
}
