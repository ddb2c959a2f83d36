using Azure;
using Baton.Core.Operations;
using Baton.Core.Recovery;
using Baton.Functions.Compat;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;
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

    // That run was killed between the row, which says that the session is over, and the manifest.
    [Fact]
    public async Task The_pin_of_a_lost_run_of_an_earlier_version_is_released_by_the_next_attempt()
    {
        await using var plane = await storage.StartInSyncAsync();
        var logs = plane.Get<WalStore>();
        await logs.PrepareAsync(default);
        await (await logs.OpenAsync("ch1", 1, "n1", null, default)).DisposeAsync();
        await logs.PinAsync("ch1", "recovery-n2", 1, TimeSpan.FromHours(1), default);
        var input = new RecoverySessionInput(RecoverySessionInput.IdOf(RecoveryScene.Replica), RecoveryScene.Replica);
        await plane.Operations.RequestAsync(input.OperationId, RecoverySessionOrchestration.Name, input, OperationStarter.Always, default);
        plane.Engine.BeforeActivity = name => name == nameof(RunRecoveries) ? new TaskCompletionSource().Task : Task.CompletedTask;
        await TestMachine.AdvanceAsync(OperationSweep.StartGrace);

        await plane.SweepAsync();
        await plane.Engine.EndOfAsync($"{input.OperationId}-2");

        Assert.Equal(OperationStatus.Succeeded, (await plane.Operations.ReadHeadAsync(input.OperationId, default))!.Status);
        Assert.True((await plane.SenderAsync())!.IsInSync);
        Assert.Empty((await logs.ReadManifestAsync("ch1", default))!.Pins);
    }
}
