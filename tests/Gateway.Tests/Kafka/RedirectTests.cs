using System.Net.Sockets;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>How the gateway of cluster b gets its Kafka clients to cluster a.</summary>
public sealed class RedirectTests : IAsyncLifetime
{
    private const string Topic = "t";
    private const int A = 1;
    private const int B = 2;

    private static readonly MirrorRoleView Secondary = new("b", "a", B, "a", [new("a", A, new KafkaAddress("127.0.0.1", 1))])
    {
        Topics = TopicFilter.All,
    };

    private static readonly MirrorRoleView Primary = Secondary with { Primary = "b" };
    private static readonly MirrorRoleView Alone = Primary with { Brokers = [] };
    private static readonly ProduceRequest Produce =
        new(null, -1, 30_000, [new(Topic, [new(0, RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[1], [])]))])]);

    private KafkaScene _scene = null!;
    private RawClient _client = null!;
    private volatile MirrorHealth _health = null!;
    private volatile Func<string, ApiError?> _errorAt = _ => null;
    private int _polls;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task Only_the_librdkafka_versions_that_ignore_a_leader_with_an_equal_epoch_get_none()
    {
        await StartAsync(Alone);
        (string Name, string Version, int Epoch)[] clients =
        [
            ("confluent-kafka-dotnet", "2.4.0", -1), ("confluent-kafka-python", "1.7.0-rdkafka-2.6.1", -1), ("librdkafka", "v2.5.3", -1),
            ("librdkafka", "2.3.0", 0), ("librdkafka", "2.12.4", 0), ("apache-kafka-java", "2.4.1", 0),
        ];

        foreach (var (name, version, epoch) in clients)
        {
            await _client.CallAsync(new ApiVersionsRequest(name, version));
            Assert.Equal((version, epoch), (version, (await MetadataAsync(_client))!.Topics[0].Partitions[0].LeaderEpoch));
        }
    }

    [Theory]
    [InlineData("true", A, KafkaError.NotLeaderOrFollower)]
    [InlineData("false", B, KafkaError.None)]
    public async Task Readers_of_a_lagging_partition_go_to_the_primary_unless_that_is_off(string setting, int leader, KafkaError error)
    {
        await StartAsync(Secondary, ("Kafka:RedirectsReaders", setting));
        _health = _health with { Lag = new(["t-0"]) };
        await Eventually.HoldsAsync(() => Service<ClusterWatch>().Health.Lags("t-0"), "the gateway knows of the lag");

        var fetched = await _client.AskAsync<FetchRequest, FetchResponse>(
            new(-1, 0, 1, 1_000, 0, 0, -1, [new(Topic, [new(0, -1, 0, -1, -1, 1_000), new(1, -1, 0, -1, -1, 1_000)])], [], ""));
        var listed = await _client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new(-1, 0, [new(Topic, [new(0, -1, -1), new(1, -1, -1)])]));

        Assert.Equal([leader, B], (await MetadataAsync(_client))!.Topics[0].Partitions.Select(p => p.LeaderId));
        Assert.Equal([error, KafkaError.None], fetched.Topics[0].Partitions.Select(p => p.Error));
        Assert.Equal([error, KafkaError.None], listed.Topics[0].Partitions.Select(p => p.Error));
    }

    [Fact]
    public async Task A_secondary_without_nodes_names_the_primary_to_producers_and_readers()
    {
        await StartAsync(Secondary, ("Kafka:IsolationTimeoutMs", "3600000"));
        using var reader = await RawClient.ConnectAsync(_scene.Port);
        await _scene.Node.DownAsync();

        Assert.Equal([KafkaError.NotLeaderOrFollower], TestUsers.ErrorsOf(await _client.CallAsync(Produce)));
        Assert.Equal([A, A], (await MetadataAsync(reader))!.Topics[0].Partitions.Select(p => p.LeaderId));
    }

    [Fact]
    public async Task A_held_batch_is_sent_to_the_promoted_cluster_and_an_unknown_topic_ends_the_connection()
    {
        await StartAsync(Primary);
        _errorAt = path => path == "/channels/t-0/messages" ? MirrorAccess.Changing : null;
        var held = _client.CallAsync(Produce);
        await Eventually.HoldsAsync(() => _scene.Node.Received.Any(r => _errorAt(r.Path) is not null), "the batch is held");

        _health = _health with { Role = Secondary with { IsSuperseded = true } };

        Assert.Equal([KafkaError.NotLeaderOrFollower], TestUsers.ErrorsOf(await held));
        Assert.Null(await _client.CallAsync(new MetadataRequest([new("new")]) { AllowAutoTopicCreation = false }));
    }

    [Fact]
    public async Task Held_metadata_names_the_primary_as_of_its_response()
    {
        await StartAsync(Primary, ("Gateway:HoldMs", "120000"));
        var before = _scene.Node.Received.Count;
        _errorAt = path => path == $"/metadata/topics/{Topic}" ? MirrorAccess.Changing : null;
        var held = MetadataAsync(_client);
        await Eventually.HoldsAsync(() => _scene.Node.Received.Skip(before).Count(r => _errorAt(r.Path) is not null) > 1, "it is held");

        await HearAsync(Secondary with { IsSuperseded = true });
        _errorAt = _ => null;

        Assert.Equal([A, A], (await held)!.Topics[0].Partitions.Select(p => p.LeaderId));
    }

    [Fact]
    public async Task A_cluster_that_does_not_serve_drops_its_clients_only_if_there_is_another_and_only_until_it_serves()
    {
        await StartAsync(Alone, ("Kafka:IsolationTimeoutMs", "1000"));
        _health = new(Alone, LeadsAny: false, LeadsMetadata: false);
        var polls = Volatile.Read(ref _polls);
        await Eventually.HoldsAsync(() => Volatile.Read(ref _polls) > polls + 3, "the timeout is over");
        Assert.NotNull(await _client.CallAsync(new ApiVersionsRequest("test", "1")));

        _health = _health with { Role = Primary };
        Assert.Null(await _client.ReadAsync());
        Assert.False(await ServesNewClientAsync());

        _health = _health with { LeadsAny = true };
        await Eventually.HoldsAsync(() => !Service<OpenConnections>().AreRefused, "the gateway accepts clients");
        Assert.True(await ServesNewClientAsync());
    }

    [Fact]
    public async Task A_primary_that_may_have_been_replaced_drops_its_clients()
    {
        await StartAsync(Primary, ("Kafka:IsolationTimeoutMs", "1000"));

        _health = _health with { MayBeReplaced = true };

        Assert.Null(await _client.ReadAsync());
        Assert.False(await ServesNewClientAsync());
    }

    [Fact]
    public async Task A_secondary_that_has_no_broker_id_yet_gives_no_metadata()
    {
        await StartAsync(Secondary with { BrokerId = A, Brokers = [], IsAttaching = true });

        Assert.False(await ServesNewClientAsync());
    }

    [Fact]
    public async Task A_cluster_names_no_leader_and_no_coordinator_until_a_node_knows_the_primary()
    {
        await StartAsync(Alone);
        var doubt = Alone with { IsAttaching = true };
        await HearAsync(doubt);

        Assert.Null(await _client.CallAsync(new FindCoordinatorRequest("", 0, ["g"])));
        Assert.False(await ServesNewClientAsync());

        _health = _health with { Role = Alone };
        Assert.True(await ServesNewClientAsync());
        Assert.Same(Alone, new ClusterHealth([new(doubt, true, false), new(Alone, false, false)], []).Role);
    }

    [Fact]
    public async Task The_first_attach_disconnects_a_Java_client_unless_that_could_duplicate_a_batch()
    {
        await StartAsync(Alone);
        using var plain = await RawClient.ConnectAsync(_scene.Port);
        foreach (var client in new[] { plain, _client })
        {
            await client.CallAsync(new ApiVersionsRequest("apache-kafka-java", "3.6.0"));
            await MetadataAsync(client);
        }

        await plain.CallAsync(Produce);
        _health = _health with { Role = Primary };

        Assert.Null(await _client.ReadAsync());
        Assert.Equal(2, (await MetadataAsync(plain))!.Brokers.Count);
    }

    [Fact]
    public async Task A_topic_that_waits_for_a_lost_primary_is_created_here_after_the_promotion()
    {
        const string Wanted = "/metadata/wanted-topics";
        await StartAsync(Secondary);
        _errorAt = path => path == Wanted ? MirrorAccess.Changing : path == "/metadata/commands" ? MirrorAccess.ToPrimary("a", "is") : null;
        var creating = _client.CallAsync(new CreateTopicsRequest([new("new", 1, -1, [], [])], 120_000, false));
        await Eventually.HoldsAsync(() => _scene.Node.Received.Any(r => r.Path == Wanted), "the creation is passed on");

        _errorAt = path => path == Wanted ? MirrorAccess.NotSecondary : null;

        Assert.Equal(KafkaError.None, ((CreateTopicsResponse)(await creating)!).Topics[0].Error);
        Assert.Contains("new-0", _scene.Logs.Keys);
    }

    private static async Task<MetadataResponse?> MetadataAsync(RawClient client) =>
        (MetadataResponse?)await client.CallAsync(new MetadataRequest([new(Topic)]));

    private T Service<T>()
        where T : notnull => _scene.Gateway.Services.GetRequiredService<T>();

    private Task HearAsync(MirrorRoleView role)
    {
        _health = _health with { Role = role };
        return Eventually.HoldsAsync(
            async () => (await Service<Brokers>().ReadAsync(default)).Role is var heard
                && (heard.Primary, heard.IsAttaching) == (role.Primary, role.IsAttaching),
            "the gateway knows the role");
    }

    private async Task<bool> ServesNewClientAsync()
    {
        try
        {
            using var client = await RawClient.ConnectAsync(_scene.Port);
            return await MetadataAsync(client) is not null;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return false;
        }
    }

    private async Task StartAsync(MirrorRoleView role, params (string Key, string Value)[] settings)
    {
        _health = new(role, LeadsAny: true, LeadsMetadata: true);
        _scene = await KafkaScene.StartAsync([("Kafka:HoldMs", "120000"), .. settings]);
        _scene.Node.Health = context =>
        {
            Interlocked.Increment(ref _polls);
            return context.Response.WriteAsJsonAsync(_health, BatonJson.Options);
        };
        _scene.Fault = RespondAsync;
        _scene.Change([new CreateTopic(Topic, 2, 1, null)]);
        await Service<Brokers>().ReadAsync(default);
        await Eventually.HoldsAsync(
            () => _scene.Gateway.Routes.Find("t-1") is not null && !Service<OpenConnections>().AreRefused, "the gateway has the route");
        _client = await RawClient.ConnectAsync(_scene.Port);
        await MetadataAsync(_client);
    }

    private async Task<bool> RespondAsync(HttpContext context, ReceivedRequest request)
    {
        if (request.Path == "/metadata/role")
        {
            await context.Response.WriteAsJsonAsync(_health.Role, BatonJson.Options);
            return true;
        }

        if (_errorAt(request.Path) is not { } error)
        {
            return false;
        }

        context.Response.StatusCode = error.Code.Status();
        await context.Response.WriteAsJsonAsync(Problem.From(error, null), BatonJson.Options, Problem.MediaType);
        return true;
    }
}
