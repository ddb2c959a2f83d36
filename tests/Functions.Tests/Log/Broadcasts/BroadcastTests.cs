using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Promotion;
using Microsoft.Extensions.Hosting;

namespace Baton.Functions.Tests.Log.Broadcasts;

public sealed class BroadcastTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData("GET ClusterState")]
    [InlineData(null)]
    public async Task A_control_plane_that_is_stopping_refuses_a_broadcast_before_anything_is_stored(string? stopsAt)
    {
        await using var plane = await StartAsync();
        var lifetime = plane.Get<IHostApplicationLifetime>();
        if (stopsAt is null)
        {
            lifetime.StopApplication();
        }

        plane.Storage.Clear();
        plane.Storage.Before = call =>
        {
            if (call == stopsAt)
            {
                lifetime.StopApplication();
            }

            return Task.CompletedTask;
        };
        var answer = await CreateAsync(plane, Request() with { BroadcastId = 21 });

        Assert.Equal((503, "Unavailable"), (answer.Status, answer.Problem.Code));
        Assert.DoesNotContain(plane.Storage.Calls, call => !call.StartsWith("GET ", StringComparison.Ordinal));
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task Duplicate_acks_change_nothing()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        var ack = new BroadcastAckRequest("ch1_v1", new BroadcastAck(5, 5, 5), Scenes.Drop, new SourcePosition("a", "x1", 5, 5));
        await AckAsync(plane, 10, ack);
        var before = (await plane.Broadcasts.ReadAsync(10, default))!;

        var again = await AckAsync(plane, 10, ack with { Ack = new BroadcastAck(99, 99, 99) });

        Assert.Equal(["ch1_vcontrol", "ch2_v2"], again.Read<BroadcastView>().PendingVChannels);
        Assert.Equal(5, Assert.Single(again.Read<BroadcastView>().Acked).Lsn);
        Assert.Equal(before.ETag, (await plane.Broadcasts.ReadAsync(10, default))!.ETag);
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task The_last_ack_of_a_replicated_broadcast_starts_its_callback_once()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);
        foreach (var vchannel in new[] { "ch1_vcontrol", "ch1_v1", "ch2_v2", "ch2_v2" })
        {
            await AckAsync(plane, 10, new BroadcastAckRequest(vchannel, new BroadcastAck(5, 5, 5), Scenes.Drop, new SourcePosition("a", "x1", 5, 5)));
        }

        await ForcedPromotionTests.FinishedAsync(plane, "broadcast-10");
        var late = await AckAsync(plane, 10, new BroadcastAckRequest("ch2_v2", new BroadcastAck(7, 7, 7), Scenes.Drop));

        Assert.Equal(BroadcastState.Tombstone, late.Read<BroadcastView>().State);
        plane.AssertNoAppends();
        Assert.Equal(["broadcast-10-1"], plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_blocked_operation_is_remembered_by_one_write_and_forgotten_with_its_end()
    {
        await using var plane = await StartAsync();
        var locks = plane.Get<LockStore>();
        Assert.Null(await locks.TryAcquireAsync("one", ResourceLocks.KeysOf(null), default));
        plane.Storage.Clear();

        Assert.Equal(["one"], await locks.TryAcquireAsync("two", ResourceLocks.ExclusiveCluster, default));
        Assert.Equal(["one"], await locks.TryAcquireAsync("two", ResourceLocks.ExclusiveCluster, default));
        Assert.Single(plane.Storage.Calls, c => !c.StartsWith("GET", StringComparison.Ordinal));
        Assert.Equal(["two"], await locks.TryAcquireAsync("three", ResourceLocks.KeysOf(null), default));

        await locks.ReleaseFinishedAsync((owner, _) => Task.FromResult(owner == "two"), default);
        Assert.Null(await locks.TryAcquireAsync("three", ResourceLocks.KeysOf(null), default));
    }

    [Fact]
    public async Task A_secondary_makes_no_broadcasts()
    {
        await using var plane = await StartAsync();
        await plane.PutInForceAsync(Clusters.AToB);

        var answer = await CreateAsync(plane, Request());

        Assert.Equal((409, "ReplicateViolation"), (answer.Status, answer.Problem.Code));
        Assert.Empty(await plane.Broadcasts.ListAsync(null, 10, default));
    }

    [Fact]
    public async Task A_broadcast_that_a_change_of_role_overtook_lets_go_of_its_locks()
    {
        await using var plane = await StartAsync();
        Assert.Null(await plane.Get<LockStore>().TryAcquireAsync("an-update", ResourceLocks.ExclusiveCluster, default));
        await CreateAsync(plane, Request() with { BroadcastId = 21 });
        await plane.PutInForceAsync(Clusters.AToB);
        await plane.Get<LockStore>().ReleaseAsync("an-update", default);

        var head = await ForcedPromotionTests.FinishedAsync(plane, "broadcast-21");

        Assert.Equal((OperationStatus.Failed, ApiErrorCode.ReplicateViolation), (head.Status, head.Error!.Code));
        Assert.Empty(await plane.LocksAsync());
        plane.AssertNoAppends();
    }

    [Theory]
    [InlineData("nowhere_v1", "drop")]
    [InlineData("ch1_v1", "alterReplicateConfig")]
    [InlineData("ch1_v1", "No Kind")]
    public async Task A_broadcast_that_cannot_be_is_refused(string vchannel, string kind)
    {
        await using var plane = await StartAsync();

        var answer = await CreateAsync(plane, new CreateBroadcastRequest(kind, [vchannel]));

        Assert.Equal((400, "InvalidArgument"), (answer.Status, answer.Problem.Code));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"vchannel":"ch1_v1","ack":{"lsn":1,"lastConfirmedLsn":1,"timeTick":1}}""")]
    [InlineData("""{"vchannel":"ch1_v1","ack":{"lsn":1,"lastConfirmedLsn":1,"timeTick":1},"message":{"kind":"drop","vchannels":["ch2_v2"],"resourceKeys":[]}}""")]
    [InlineData("""{"vchannel":"ch1_v1","ack":{"lsn":-1,"lastConfirmedLsn":1,"timeTick":1},"message":{"kind":"drop","vchannels":["ch1_v1"],"resourceKeys":[]}}""")]
    public async Task An_ack_that_makes_no_sense_is_refused(string body)
    {
        await using var plane = await StartAsync();

        var ack = await plane.CallAsync<BroadcastAckReceive>((f, r) => f.RunAsync(r, plane.Engine, default), System.Text.Encoding.UTF8.GetBytes(body), ("id", "10"));
        var create = await plane.CallAsync<BroadcastCreate>((f, r) => f.RunAsync(r, plane.Engine, default), System.Text.Encoding.UTF8.GetBytes("{}"));

        Assert.Equal((400, 400), (ack.Status, create.Status));
        Assert.Empty(await plane.Broadcasts.ListAsync(null, 10, default));
    }

    [Fact]
    public async Task An_id_that_was_heard_of_is_never_given_out_again()
    {
        await using var plane = await StartAsync();
        var ahead = (TestMachine.Time.GetUtcNow().ToUnixTimeMilliseconds() + 60_000) * 1024;
        await plane.AddIncompleteAsync(ahead, []);

        Assert.True(await plane.Broadcasts.AllocateIdAsync(default) > ahead);
    }

    [Fact]
    public async Task Reads_list_by_state_and_name_what_is_missing()
    {
        await using var plane = await StartAsync();
        await plane.AddIncompleteAsync(10, ["ch1_v1"]);

        var one = await plane.CallAsync<BroadcastRead>((f, r) => f.RunAsync(r, default), null, ("id", "10"));
        var none = await plane.CallAsync<BroadcastRead>((f, r) => f.RunAsync(r, default), null, ("id", "11"));
        var replicated = await plane.CallAsync<BroadcastList>((f, r) => f.RunAsync(r, default), null, "?state=replicated");
        var pending = await plane.CallAsync<BroadcastList>((f, r) => f.RunAsync(r, default), null, "?state=pending");
        var wrong = await plane.CallAsync<BroadcastList>((f, r) => f.RunAsync(r, default), null, "?state=2");

        Assert.Equal(["ch1_vcontrol", "ch2_v2"], one.Read<BroadcastView>().PendingVChannels);
        Assert.Equal(404, none.Status);
        Assert.Equal(10, Assert.Single(replicated.Read<List<BroadcastView>>()).BroadcastId);
        Assert.Empty(pending.Read<List<BroadcastView>>());
        Assert.Equal(400, wrong.Status);
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        return plane;
    }

    private static CreateBroadcastRequest Request() => new(Scenes.Drop.Kind, Scenes.Drop.VChannels, Scenes.Drop.Payload, Scenes.Drop.ResourceKeys);

    private static Task<Answer> CreateAsync(ControlPlane plane, CreateBroadcastRequest request) =>
        plane.CallAsync<BroadcastCreate>((f, r) => f.RunAsync(r, plane.Engine, default), request);

    private static Task<Answer> AckAsync(ControlPlane plane, long id, BroadcastAckRequest request) =>
        plane.CallAsync<BroadcastAckReceive>((f, r) => f.RunAsync(r, plane.Engine, default), request, ("id", $"{id}"));
}
