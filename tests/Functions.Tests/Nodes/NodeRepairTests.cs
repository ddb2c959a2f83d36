using Baton.Core.Repair;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Timeline;
using Baton.Testing;

namespace Baton.Functions.Tests.Nodes;

/// <summary><c>POST /api/nodes/{nodeId}/repair</c>.</summary>
public sealed class NodeRepairTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_waiting_repair_gets_its_terms_and_its_timeline_entry_once_however_often_it_is_polled()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        var term = await TermAsync();
        var waiting = new ChannelRepair("ch1", RepairStatus.Waiting) { Term = term, Lost = [new(3, 7)], At = DateTimeOffset.UtcNow };
        plane.Nodes[0].Repair = new RepairView(Running: true, 1, [], [waiting]);

        Assert.Equal(200, (await plane.SendAsync("POST nodes/n1/repair", """{"id":"r1"}""")).Status);
        Assert.Equal(200, (await plane.SendAsync("POST nodes/n1/repair", """{"id":"r1"}""")).Status);

        Assert.Equal(term + RepairTerms.Count, await TermAsync());
        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Repair);
        Assert.Equal("The repair of channel ch1 loses LSNs 3 to 7.", entry.Summary);

        async Task<long> TermAsync() => (await plane.StateAsync()).Channels["ch1"].Term;
    }
}
