using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton operation</c>.</summary>
public sealed class OperationCommandTests
{
    [Fact]
    public Task Wait_prints_each_step_of_a_running_operation_and_its_end() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var a = cluster.A.Client;
            await a.CreateChannelAsync("ch", copies: 2);
            await a.UntilReplicatedAsync("ch");
            var move = new MoveChannelRequest((await a.ChannelAsync("ch")).Replicas[0].NodeId);
            var id = (await a.ControlAsync<OperationAccepted>(HttpMethod.Post, "api/channels/ch/move", move)).Value.OperationId;

            var output = await cluster.ExpectAsync($"operation {id} --wait", 0, "\nDone in");

            var steps = (await a.GetAsync<Operation>($"api/operations/{id}")).Steps;
            Assert.NotEmpty(steps);
            Every.Item(steps, step => Assert.Contains($"{step.Name,-12}  {step.Detail}".TrimEnd(), output, StringComparison.Ordinal));
        });
}
