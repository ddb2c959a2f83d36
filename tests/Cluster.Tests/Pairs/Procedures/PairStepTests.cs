using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Storage.Cluster;

namespace Baton.Cluster.Tests.Pairs.Procedures;

/// <summary>
/// A fault interrupts a command that changes a pair, under an exactly-once application. The operator repeats the command if it has not
/// had its effect. A step is a write to either cluster's configuration or to the witness, or a control record at a node.
/// </summary>
public sealed class PairStepTests
{
    internal enum Procedure
    {
        Switchover,
        SwitchoverWithRpo0,
        SwitchoverWithWitness,
        SetRpo0,
        SetWitness,
        RotateTokens,
        Detach,
        Reattach,
        Promote,
        Failback,
    }

    public static IEnumerable<object[]> All =>
        from procedure in Enum.GetValues<Procedure>()
        from fault in Enum.GetValues<PairFault>()
        where procedure == Procedure.Promote ? fault == PairFault.LoseB : fault != PairFault.CutAndFailOver
        select new object[] { procedure, fault };

    [Theory]
    [ExtraData(Procedure.Switchover, PairFault.Cut, 1)]
    [InlineData(Procedure.Switchover, PairFault.Cut, 2)]
    [ExtraData(Procedure.Switchover, PairFault.LoseA, 3)]
    [InlineData(Procedure.SwitchoverWithWitness, PairFault.LoseB, 2)]
    [InlineData(Procedure.SetWitness, PairFault.LoseA, 2)]
    [InlineData(Procedure.Promote, PairFault.LoseB, 2)]
    [InlineData(Procedure.Failback, PairFault.Cut, 2)]
    internal async Task A_sample_of_faults_loses_nothing_and_the_procedure_completes(Procedure procedure, PairFault fault, int step) =>
        Assert.True(await RunAsync(procedure, fault, step), "The procedure has fewer steps.");

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(All))]
    internal Task A_fault_after_any_step_loses_nothing_and_the_procedure_completes(Procedure procedure, PairFault fault) =>
        StepPoint.SweepAsync(step => RunAsync(procedure, fault, step));

    private static Task<bool> RunAsync(Procedure procedure, PairFault fault, int step) =>
        StepPoint.RunAsync(Pair.Plan, step, cluster => AttemptAsync(cluster, procedure, fault, step));

    private static async Task<bool> AttemptAsync(TestCluster cluster, Procedure procedure, PairFault fault, int step)
    {
        await cluster.Pair.AttachAsync();
        var load = await KafkaLoad.StartAsync(cluster);
        await PrepareAsync(cluster, procedure);
        var point = new StepPoint(cluster, step, () => cluster.Inject(fault));
        var wasInterrupted = false;
        if (procedure == Procedure.RotateTokens)
        {
            await cluster.A.RotateReplicationSecretAsync(async () => wasInterrupted = await CompleteAsync(cluster, procedure, point));
        }
        else
        {
            wasInterrupted = await CompleteAsync(cluster, procedure, point);
        }

        var alone = procedure switch
        {
            Procedure.Detach => cluster.A,
            Procedure.Promote => cluster.B,
            _ => null,
        };
        await load.MoreAsync();
        await load.AssertExactAsync(only: alone);
        foreach (var region in alone is null ? cluster.Regions : [alone])
        {
            await cluster.Operator.InsistAsync($"status -c {region}");
        }

        return wasInterrupted;
    }

    /// <summary>Returns whether the fault has interrupted it.</summary>
    private static async Task<bool> CompleteAsync(TestCluster cluster, Procedure procedure, StepPoint point)
    {
        ReportSteps(cluster, point);
        var command = $"{CommandOf(cluster, procedure)} --yes";
        var first = cluster.Operator.RunAsync(command);
        if (!await point.InterruptsAsync(first))
        {
            Assert.True((await first).Succeeded, (await first).Output);
            return false;
        }

        await Task.WhenAll(first, cluster.AdvanceAsync(StepPoint.Outage));
        var result = await first;
        await cluster.EventuallyAsync($"`baton {command}` has had its effect", async () =>
        {
            if (!result.Succeeded)
            {
                result = await cluster.Operator.RunAsync(command);
            }

            return procedure is Procedure.RotateTokens or Procedure.Promote ? result.Succeeded : await IsDoneAsync(cluster, procedure);
        });
        return true;
    }

    private static async Task PrepareAsync(TestCluster cluster, Procedure procedure)
    {
        switch (procedure)
        {
            case Procedure.SwitchoverWithRpo0 or Procedure.SetWitness:
                await cluster.ExpectAsync("rpo 0 -c a --yes");
                break;
            case Procedure.SwitchoverWithWitness:
                await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
                break;
            case Procedure.Reattach:
                await cluster.ExpectAsync("detach b --read-only -c a --yes");
                break;
            case Procedure.Promote:
                await cluster.ExpectAsync("rpo 0 -c a --yes");
                cluster.A.KillForNow();
                break;
            case Procedure.Failback:
                await cluster.ExpectAsync("rpo 0 -c a --yes");
                await cluster.Pair.SupersedeAsync();
                break;
        }
    }

    private static string CommandOf(TestCluster cluster, Procedure procedure) => procedure switch
    {
        Procedure.SetRpo0 => "rpo 0 -c a",
        Procedure.SetWitness => $"witness set {cluster.WitnessUrl} --delay 10s -c a",
        Procedure.RotateTokens => "attach b --rotate-tokens -c a",
        Procedure.Detach => "detach b --read-only -c a",
        Procedure.Reattach => "attach b -c a",
        Procedure.Promote => "promote --primary-timeout 1 -c b",
        Procedure.Failback => "attach a -c b",
        _ => "switchover b -c a",
    };

    private static async Task<bool> IsDoneAsync(TestCluster cluster, Procedure procedure)
    {
        var a = await cluster.A.Client.GetAsync<ReplicateConfigurationView>("api/replicate-configuration");
        var b = await cluster.B.Client.GetAsync<ReplicateConfigurationView>("api/replicate-configuration");
        return procedure switch
        {
            Procedure.SetRpo0 => a.Configuration?.MaxLagMs == 0 && b.Configuration?.MaxLagMs == 0,
            Procedure.SetWitness => a.Configuration?.Witness is not null && b.Configuration?.Witness is not null,
            Procedure.Detach => a.Role == ClusterRole.Standalone && b.ReadOnlyCopyOf is not null,
            Procedure.Reattach => a.Role == ClusterRole.Primary && b is { Role: ClusterRole.Secondary, ReadOnlyCopyOf: null },
            _ => a.Role == ClusterRole.Secondary && b.Role == ClusterRole.Primary,
        };
    }

    private static void ReportSteps(TestCluster cluster, StepPoint point)
    {
        foreach (var account in cluster.Accounts)
        {
            account.OnServed = (request, response) =>
            {
                var call = OperationCalls.NameOf(request);
                var isOfPair = account == cluster.WitnessAccount || call.EndsWith(TableNames.ReplicateConfig, StringComparison.Ordinal);
                if (isOfPair && OperationCalls.IsWrite(call) && response.IsSuccessStatusCode)
                {
                    point.Passed($"{call} at {account.Host}");
                }
            };
        }

        foreach (var node in cluster.Regions.SelectMany(region => region.Nodes))
        {
            Tap.Intercept(node, "POST /control", async (http, next) =>
            {
                await next(http);
                point.Passed($"a control record at {node}");
            });
        }
    }
}
