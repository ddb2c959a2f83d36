using Baton.Cluster.Tests.Harness.Scenarios;
using static Baton.Cluster.Tests.Commands.Deploy.DeployScene;

namespace Baton.Cluster.Tests.Commands.Deploy;

/// <summary><c>baton deploy</c> rebuilds what is deleted, and leaves decisions about data to the operator.</summary>
public sealed class RebuildTests
{
    private const string WithoutWitness = """ "witness": { "enabled": false } """;

    [Theory]
    [InlineData(true)]
    [ExtraData(false)]
    public Task A_deleted_secondary_is_rebuilt_without_touching_the_primary(bool fromAnotherMachine) => DeployedAsync(async s =>
    {
        await s.Templates.DeleteAsync(B);
        if (fromAnotherMachine)
        {
            s.ChangeMachine();
        }

        await s.DeployAsync(0, $"Rebuild {B} in westus2");

        Assert.Equal([$"up {B}", $"provision {WitnessEnvironment}"], s.Azd.Changes);
        await s.AssertProtectedAsync("a");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [ExtraData(false)]
    public Task A_deleted_primary_is_rebuilt_as_the_secondary_of_the_cluster_that_promoted_itself(bool fromAnotherMachine) =>
        DeployedAsync(async s =>
        {
            await s.Templates.DeleteAsync(A);
            await s.Cluster.EventuallyAsync("b has promoted itself", async () => (await s.Cluster.B.Client.MirrorAsync()).TakesWrites);
            if (fromAnotherMachine)
            {
                s.ChangeMachine();
            }

            await s.DeployAsync(0, $"Attach {A} as the secondary of {B}");

            Assert.Equal([$"up {A}", $"provision {B}", $"provision {WitnessEnvironment}"], s.Azd.Changes);
            await s.AssertProtectedAsync("b");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_whose_primary_is_lost_waits_for_the_operator_to_promote_it() => RunAsync(async s =>
    {
        s.Keys = WithoutWitness;
        await s.DeployAsync();
        await s.WriteAsync("a");

        s.Cluster.A.KillForNow();
        await s.AssertStopsAsync($"{A} exists, and may have data");

        await s.Templates.DeleteAsync(A);
        await s.AssertStopsAsync("`baton promote --cluster b`");

        await s.ByHandAsync(A, "eastus");
        await s.AssertStopsAsync("`baton promote --cluster b`");

        await s.Operator.InsistAsync("promote --force --yes -c b");
        s.Keys = "";
        await s.DeployAsync();
        await s.AssertProtectedAsync("b");
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_former_primary_is_attached_only_if_it_has_nothing_to_salvage(bool hasLostRecord) => RunAsync(async s =>
    {
        s.Keys = """ "rpo": "off" """;
        await s.DeployAsync();
        await s.WriteAsync("a");
        await s.Cluster.Pair.UntilEqualAsync();
        s.Cluster.CutOff(s.Cluster.A, TimeSpan.FromSeconds(20));
        if (hasLostRecord)
        {
            await s.Cluster.A.Client.AppendAsync("orders-0", "lost");
        }

        await s.Cluster.Pair.PromoteAsync();
        await s.Cluster.UntilAsync("a is superseded", () => s.Cluster.A.Role.IsSuperseded);
        if (hasLostRecord)
        {
            await s.AssertStopsAsync("`baton salvage --cluster a`, and then run `baton attach a --cluster b`");
            await s.Cluster.ExpectAsync("salvage -c a", 1, "orders");
            await s.Cluster.ExpectAsync("attach a -c b --yes");
        }

        s.Keys = "";
        await s.DeployAsync();
        await s.AssertProtectedAsync("b");
    });

    [Fact]
    public Task Two_clusters_that_take_writes_are_not_attached() => RunAsync(async s =>
    {
        var a = await s.ByHandAsync(A, "eastus");
        await s.ByHandAsync(B, "westus2", SecondOf(a));

        await s.AssertStopsAsync("Both a and b take writes");

        await s.WriteAsync("a");
        await s.WriteAsync("b");
        await s.AssertStopsAsync("`baton attach b --cluster a`");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_deleted_name_is_rebuilt_and_a_deleted_witness_once_the_operator_has_overridden_it() => DeployedAsync(async s =>
    {
        s.Azure.DeleteGroup(WitnessEnvironment);
        s.Azure.DeleteGroup(NameEnvironment);
        await s.Cluster.WitnessContainer().DeleteBlobAsync("pair");
        await s.AssertStopsAsync("`baton witness remove --cluster a`, with --ignore-witness");
        await s.Cluster.ExpectAsync("witness remove --ignore-witness --yes -c a");

        await s.DeployAsync();

        Assert.DoesNotContain(s.Azd.Changes, change => change.StartsWith("up", StringComparison.Ordinal));
        await s.AssertProtectedAsync("a");
    });
}
