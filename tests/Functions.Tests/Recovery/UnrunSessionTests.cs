using Azure;
using Baton.Core.Cluster.Operations;
using Baton.Core.Recovery;
using Baton.Functions.Cluster.Operations;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Tests.Recovery;

/// <summary>What a crash has left of a session, and nobody runs.</summary>
public sealed class UnrunSessionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_session_whose_operation_failed_to_start_is_started_by_the_next_sweep()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Storage.Refuse = call => call is "POST Operations" or "PUT Operations" ? 403 : null;
        await Assert.ThrowsAsync<RequestFailedException>(plane.SweepRecoveriesAsync);
        Assert.True((await plane.SenderAsync())!.HasActiveSession);
        Assert.Empty(plane.Engine.InstanceIds);
        plane.Storage.Refuse = _ => null;

        await plane.SweepRecoveriesAsync();

        Assert.Equal($"{RecoveryScene.Pair.OperationId}-1", Assert.Single(plane.Engine.InstanceIds));
        Assert.Single(await plane.CreatedSessionsAsync());
    }

    [Fact]
    public async Task A_session_that_has_begun_and_has_no_stored_run_is_ended_and_its_replica_released()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        await plane.ChangeSenderAsync(RecoveryScene.Replica, s => s.BeginConnect(s.Session!.Id));
        await plane.Get<WalStore>().PrepareAsync(default);

        await plane.RunSliceAsync();

        Assert.Equal(RecoveryEvents.RunLost, (await plane.SenderAsync())!.Session!.EndedBecause);
        Assert.Equal(["n2 /replicas/ch1/release"], plane.Network.Requests.Select(r => $"{r.NodeId} {r.Path}"));
    }

    [Fact]
    public async Task A_stored_operation_of_one_replica_is_ended_and_a_pair_runs_the_session()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.Operations.RequestAsync("recovery-ch1-n2", "RecoverySession", RecoveryScene.Replica, OperationStarter.Always, default);

        await plane.SweepAsync();
        await plane.SweepRecoveriesAsync();

        Assert.Equal(OperationStatus.Failed, (await plane.Operations.ReadHeadAsync("recovery-ch1-n2", default))!.Status);
        Assert.Equal($"{RecoveryScene.Pair.OperationId}-1", Assert.Single(plane.Engine.InstanceIds));
    }
}
