using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>Cluster b mirrors one record of a. The tests set the roles that their control planes would.</summary>
public sealed class WrongSourceTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Token = TestNode.ReplicationSecret;

    private static readonly StoredRole Detached = new(TopicFilter.All, null, []) { PrimarySince = 2, DetachedFrom = "a" };

    private CatalogueScene _a = null!;
    private CatalogueScene _b = null!;

    public async ValueTask InitializeAsync()
    {
        (_a, _b) = (await StartAsync("a"), await StartAsync("b"));
        await CatalogueScene.WriteAsync(
            _a.Leader, new CreateTopic("t", 1), TestUsers.Put("ann"), new CreateAcls([TestUsers.OnTopic("ann", AclOperation.Read, "t")]));
        await AppendAsync(_a);
        await TellAsync(_a, 1, new(TopicFilter.All, null, [PeerOf(_b)]));
        await TellAsync(_b, 1, new(TopicFilter.All, "a", [PeerOf(_a)]));
        await CopiedAsync(1);
    }

    public async ValueTask DisposeAsync()
    {
        await _b.DisposeAsync();
        await _a.DisposeAsync();
    }

    [Fact]
    public async Task A_secondary_copies_a_primary_that_was_deployed_anew_only_with_consent()
    {
        await using var anew = await StartAsync("a");
        var following = new StoredRole(TopicFilter.All, "a", [PeerOf(anew)]);
        await TellAsync(anew, 1, new(TopicFilter.All, null, [PeerOf(_b)]));
        await TellAsync(_b, 2, following);

        await RejectsSourceAsync("deployed anew");
        Assert.Single(await _b.Leader.TextsAsync("t-0"));

        await TellAsync(_b, 3, following with { DiscardVersion = 3 });
        await Eventually.HoldsAsync(() => RoleOf(_b).Metadata.Retired.Count == 1, "the topic is retired");
    }

    [Fact]
    public async Task A_user_gets_neither_records_nor_checksums_of_a_retired_partition()
    {
        await using var anew = await StartAsync("a");
        await CatalogueScene.WriteAsync(
            anew.Leader, TestUsers.Put("ann"), new CreateAcls([TestUsers.OnTopic("ann", AclOperation.Read, "t")]));
        await TellAsync(anew, 1, new(TopicFilter.All, null, [PeerOf(_b)]));
        await TellAsync(_b, 2, new(TopicFilter.All, "a", [PeerOf(anew)]) { DiscardVersion = 2 });
        await Eventually.HoldsAsync(() => RoleOf(_b).Metadata.Retired.Count == 1, "the topic is retired");

        var (http, ann) = (_b.Leader.Anonymous, TestUsers.Basic("ann"));
        await TestNode.ProblemAsync(http.SendAsAsync(ann, "GET", "channels/t-0/checksum?keys=true"), ApiErrorCode.NotFound);
        Assert.Single((await TestNode.OkAsync<ReadResponse>(_b.Leader.Client.GetAsync("channels/t-0/messages?salvage=true"))).Messages);
    }

    [Fact]
    public async Task The_status_of_a_primary_names_a_token_that_its_secondary_rejects_until_it_is_replaced()
    {
        await TellAsync(_a, 2, new(TopicFilter.All, null, [PeerOf(_b) with { Token = "an-old-replication-secret" }]));
        await ReportsAsync(s => s is { Links: [{ IsConnected: false }], Problems: [var problem] }
            && problem.Contains("`baton attach b --cluster a --rotate-tokens`", StringComparison.Ordinal));

        await TellAsync(_a, 3, new(TopicFilter.All, null, [PeerOf(_b)]));
        await ReportsAsync(s => s is { Links: [{ IsConnected: true }], Problems: [] });

        Task ReportsAsync(Func<MirrorStatus, bool> holds) => Eventually.HoldsAsync(
            async () => holds(await TestNode.OkAsync<MirrorStatus>(_a.Leader.Control.GetAsync("mirror/status"))), "a reports it");
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_detached_cluster_keeps_its_own_records_when_a_configuration_attaches_it_again()
    {
        await TellAsync(_b, 2, Detached);
        await AppendAsync(_b);

        await TellAsync(_b, 3, Detached with { Source = "a", Peers = [PeerOf(_a)] });

        await RejectsSourceAsync("lacks them");
        Assert.Equal(2, (await _b.Leader.TextsAsync("t-0")).Length);
    }

    [Fact]
    public async Task A_read_only_cluster_names_its_former_primary_and_continues_its_copy_when_it_is_attached_again()
    {
        await TellAsync(_b, 2, Detached with { ReadOnlyCopyOf = PeerOf(_a) });
        await AppendAsync(_a);

        await RedirectsAsync(SendAppendAsync(_b), "a");
        Assert.Equal(("a", "a"), (RoleOf(_b).View().Primary, Assert.Single(RoleOf(_b).View().Brokers).ClusterId));

        await TellAsync(_b, 3, Detached with { Source = "a", Peers = [PeerOf(_a)] });
        await CopiedAsync(2);
        Assert.Equal(0, RoleOf(_b).Metadata.Mirror!.HighestEpoch);
    }

    [Fact]
    public async Task A_superseded_primary_serves_no_offsets_and_no_named_user_and_a_secondary_no_offsets()
    {
        await TellAsync(_a, 2, _a.Plane.Replication!.Mirror!, new Supersession("b", 1, DateTimeOffset.UnixEpoch));

        await RedirectsAsync(_a.Leader.Anonymous.SendAsAsync(TestUsers.Basic("ann"), "GET", "channels/t-0/messages", null), "b");
        await RedirectsAsync(FetchOffsetsAsync(_a, requireStable: false), "b");
        await RedirectsAsync(FetchOffsetsAsync(_b, requireStable: true), "a");
        await RedirectsAsync(FetchOffsetsAsync(_b, requireStable: false), "a");
        Assert.Single(await _a.Leader.TextsAsync("t-0"));
    }

    [Fact]
    public async Task A_promoted_cluster_sends_its_clients_to_its_former_primary_once_that_is_promoted_in_turn()
    {
        var alone = new StoredRole(TopicFilter.All, null, []);
        await TellAsync(_b, 2, alone with { PrimarySince = 2, PromotedFrom = "a", FormerPrimary = PeerOf(_a) });
        await AppendAsync(_b);
        Assert.Empty(RoleOf(_b).View().Brokers);

        await TellAsync(_a, 2, alone with { PrimarySince = 2, PromotedFrom = "b", FormerPrimary = PeerOf(_b) });
        await Eventually.HoldsAsync(() => RoleOf(_b).View().IsSuperseded, "b has asked a");

        await RedirectsAsync(SendAppendAsync(_b), "a");
        Assert.Equal("a", Assert.Single(RoleOf(_b).View().Brokers).ClusterId);
        await AppendAsync(_a);
        Assert.False(RoleOf(_a).View().IsSuperseded);
    }

    private static MirrorRole RoleOf(CatalogueScene cluster) => cluster.Leader.Services.GetRequiredService<MirrorRole>();

    private static MirrorPeer PeerOf(CatalogueScene cluster) =>
        new(RoleOf(cluster).ClusterId, $"{cluster.Plane.Address}", Token, "127.0.0.1:1");

    private static Task TellAsync(CatalogueScene cluster, long version, StoredRole standing, Supersession? superseded = null)
    {
        cluster.Plane.Replication = new ReplicateStanding(version, Replicates: false, superseded) { Mirror = standing };
        return Eventually.HoldsAsync(() => RoleOf(cluster).Standing?.Version == version, "the node has heard its role");
    }

    private static Task<HttpResponseMessage> SendAppendAsync(CatalogueScene cluster) =>
        cluster.Leader.PostAsync("channels/t-0/messages", new AppendRequest([new MessageBody([1])]));

    private static Task AppendAsync(CatalogueScene cluster) => Eventually.HoldsAsync(
        async () =>
        {
            using var response = await SendAppendAsync(cluster);
            return response.IsSuccessStatusCode;
        },
        "the append is accepted");

    private static async Task<HttpResponseMessage> FetchOffsetsAsync(CatalogueScene cluster, bool requireStable)
    {
        var request = new OffsetFetchRequest("", null, [new("g", null)], requireStable);
        using var body = new ByteArrayContent(MessageCodec.WriteBody(KafkaApi.Of<OffsetFetchRequest>(), request).ToArray());
        return await cluster.Leader.Client.PostAsync(new Uri("groups/offsets", UriKind.Relative), body);
    }

    private static async Task RedirectsAsync(Task<HttpResponseMessage> call, string primary) =>
        Assert.Equal(primary, (await TestNode.ProblemAsync(call, ApiErrorCode.ReplicateViolation)).Primary);

    private LedChannel? AtB(string channel) => _b.Leader.Services.GetRequiredService<ChannelTable>().Find(channel);

    private Task CopiedAsync(long lsn) => Eventually.HoldsAsync(() => AtB("t-0")?.Log.LastDurableLsn == lsn, "b has the record");

    private Task RejectsSourceAsync(string reason) => Eventually.HoldsAsync(
        () => AtB(MetadataChannel.Name)?.Mirror.Copy.LinkTo("a").Problem?.Contains(reason, StringComparison.Ordinal) == true,
        "b rejects a");

    private Task<CatalogueScene> StartAsync(string clusterId) =>
        CatalogueScene.StartAsync(fixture, nodes: 1, ("Cluster:Id", clusterId), ("Cluster:ReplicationSecret", Token));
}
