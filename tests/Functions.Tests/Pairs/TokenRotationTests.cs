using Baton.Core.Http.Messages;
using Baton.Functions.Pairs;
using Baton.Functions.Tests.Harness;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Pairs;

public sealed class TokenRotationTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_rotation_gives_running_tasks_the_new_token_and_keeps_their_position()
    {
        await using var plane = await StartAsync();
        var before = await plane.Get<CdcTaskStore>().ListAsync(default);
        var rotation = new UpdateReplicateConfigurationRequest(With("new-token-of-a")) { RotateTokens = true };

        var response = await plane.UpdateAckedAsync(rotation);

        Assert.Equal(UpdateOutcome.Applied, response.Read<UpdateReplicateConfigurationResponse>().Outcome);
        Assert.Equal(["new-token-of-a", "token-of-b"], (await plane.MetaAsync()).Configuration!.Clusters!.Select(c => c!.Token));
        Assert.Equal(2, before.Count);
        Assert.Equal(
            before.Select(r => r.Task with { Token = "new-token-of-a" }),
            (await plane.Get<CdcTaskStore>().ListAsync(default)).Select(r => r.Task));
    }

    [Fact]
    public async Task A_token_changes_only_in_a_normal_update_with_rotateTokens_and_an_address_does_not_change_with_it()
    {
        await using var plane = await StartAsync();
        var moved = new Configuration([Clusters.A with { Uri = "http://elsewhere.example" }, Clusters.B], Clusters.BToA.Topology);
        (UpdateReplicateConfigurationRequest Request, string Error)[] cases =
        [
            (new(With("new-token-of-a")), "token cannot change without rotateTokens"),
            (new(Clusters.BAlone, ForceUpdate: true) { RotateTokens = true }, "cannot rotate tokens"),
            (new(moved) { RotateTokens = true }, "uri cannot change"),
        ];

        foreach (var (request, error) in cases)
        {
            var response = await plane.UpdateAckedAsync(request);
            Assert.Equal(400, response.Status);
            Assert.Contains(error, response.Problem.Detail, StringComparison.Ordinal);
        }

        Assert.Equal(1, (await plane.MetaAsync()).Version);
    }

    private static Configuration With(string tokenOfA, string? tokenOfB = null) =>
        new([Clusters.A with { Token = tokenOfA }, Clusters.B with { Token = tokenOfB }], Clusters.BToA.Topology);

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        Assert.Equal(200, (await plane.UpdateAckedAsync(With("old-token-of-a", "token-of-b"))).Status);
        return plane;
    }
}
