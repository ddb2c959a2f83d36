using Baton.Functions.Cluster;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster;

public sealed class CircuitStoreTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task Of_two_instances_that_find_a_half_open_circuit_one_gets_the_call()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        var circuits = plane.Get<CircuitStore>();
        var opened = plane.Time.GetUtcNow();
        await circuits.UpdateAsync("n1", c => c.Failed(opened).Failed(opened).Failed(opened), default);
        Assert.Null(await circuits.TryBeginAsync("n1", opened, default));

        var read = new CountdownEvent(2);
        var both = new TaskCompletionSource();
        plane.Storage.Before = call =>
        {
            if (call == "GET Nodes" || read.IsSet)
            {
                return Task.CompletedTask;
            }

            // The first write waits until the other has read as well.
            if (read.Signal())
            {
                both.SetResult();
            }

            return both.Task;
        };
        var halfOpen = opened + TimeSpan.FromSeconds(5);
        var answers = await Task.WhenAll(circuits.TryBeginAsync("n1", halfOpen, default), circuits.TryBeginAsync("n1", halfOpen, default));

        Assert.Single(answers, a => a is not null);
        read.Dispose();
    }
}
