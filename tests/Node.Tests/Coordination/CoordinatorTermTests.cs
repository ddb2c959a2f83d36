using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata.Store;
using Baton.Node.Tests.Coordination.Groups;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Node.Tests.Coordination;

public sealed class CoordinatorTermTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Group = CoordinatorScene.Group;

    /// <summary>The storage calls that the test's own requests cause, apart from those of background jobs.</summary>
    private readonly AsyncLocal<List<LogCallKind>> _ownCalls = new();
    private CatalogueScene _scene = null!;

    private TestNode Node => _scene.Node("n1");

    public async ValueTask InitializeAsync()
    {
        var calls = new CallRecorder(_ownCalls);
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await _scene.AddConfiguredAsync("n1", b => b.Services.AddSingleton<ILogInterceptor>(calls), ("Metadata:GroupDelayMs", "0"));
        await _scene.KnownByAllAsync();
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task A_heartbeat_makes_no_storage_call_and_a_confirmed_read_makes_one()
    {
        var heartbeat = await JoinAsync();
        var (store, groups) = (Node.Coordinator().Store, Node.Coordinator().Store.Queued.Groups);
        var calls = _ownCalls.Value = [];

        Assert.Equal(KafkaError.None, ((HeartbeatResponse)await Node.HandleAsync(heartbeat)).Error);
        Assert.Empty(calls);
        Assert.Same(groups, store.Queued.Groups);

        await store.ReadConfirmedAsync(Confirmation.Leader, default);
        Assert.Equal([LogCallKind.ReadRow], calls);
    }

    [Fact]
    public async Task The_next_term_has_another_coordinator_which_knows_the_members_and_the_old_one_can_do_nothing()
    {
        var heartbeat = await JoinAsync();
        var old = Node.Coordinator();
        Assert.Same(old, Node.Coordinator());

        _scene.Plane.Change(s => s with
        {
            Channels = new Dictionary<string, ChannelState>(s.Channels, StringComparer.Ordinal)
            {
                [MetadataChannel.Name] = s.Channels[MetadataChannel.Name] with { Term = old.Store.Term + 1 },
            },
        });
        var channels = Node.Services.GetRequiredService<ChannelTable>();
        await Eventually.HoldsAsync(() => channels.Metadata?.Log.Term > old.Store.Term, "the next term is open");

        Assert.NotSame(old, Node.Coordinator());
        Assert.Equal(KafkaError.None, ((HeartbeatResponse)await Node.HandleAsync(heartbeat)).Error);
        await AssertNotLeaderAsync(() => old.Store.WriteAsync(MetadataWrite.Of(new CreateConsumerGroup("late")), default));
        await AssertNotLeaderAsync(() => old.Store.ReadConfirmedAsync(Confirmation.Leader, default));
        Assert.DoesNotContain("late", Node.Coordinator().Store.Queued.Groups.Keys);
    }

    private static async Task AssertNotLeaderAsync(Func<Task> call) =>
        Assert.Equal(ApiErrorCode.NotLeader, (await Assert.ThrowsAsync<ApiException>(call)).Error.Code);

    private async Task<HeartbeatRequest> JoinAsync()
    {
        var member = (JoinGroupResponse)await Node.HandleAsync(CoordinatorScene.Join());
        var sync = new SyncGroupRequest(Group, member.Generation, member.MemberId, null, null, null, [new(member.MemberId, default)]);
        Assert.Equal(KafkaError.None, ((SyncGroupResponse)await Node.HandleAsync(sync)).Error);
        return new HeartbeatRequest(Group, member.Generation, member.MemberId, null);
    }

    private sealed class CallRecorder(AsyncLocal<List<LogCallKind>> calls) : ILogInterceptor
    {
        public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            calls.Value?.Add(call.Kind);
            return send();
        }
    }
}
