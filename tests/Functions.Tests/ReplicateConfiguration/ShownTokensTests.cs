using Baton.Functions.Tests.Doubles;
using Baton.Testing;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.ReplicateConfiguration;

public sealed class ShownTokensTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Token = "replication-secret-of-a-cluster";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_configuration_with_tokens_is_put_in_force_and_no_input_or_output_of_an_orchestration_shows_one(bool force)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        var self = Clusters.B with { Token = Token };
        if (force)
        {
            await plane.PutInForceAsync(new Configuration([Clusters.A, self], Clusters.AToB.Topology));
        }

        var wanted = force ? new Configuration([self]) : new Configuration([Clusters.A, self], Clusters.BToA.Topology);

        Assert.Equal(200, (await plane.UpdateAsync(wanted, force)).Status);

        Assert.Contains((await plane.MetaAsync()).Configuration!.Clusters!, c => c!.Token == Token);
        Assert.NotEmpty(plane.Engine.Shown);
        Assert.DoesNotContain(plane.Engine.Shown, s => s.Contains(Token, StringComparison.Ordinal));
    }
}
