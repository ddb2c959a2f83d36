using System.Text;
using Baton.Core.Http.Messages;
using Baton.Functions.Failover;
using Baton.Functions.Tests.Harness;
using Microsoft.Extensions.Hosting;

namespace Baton.Functions.Tests.Failover;

public sealed class FailoverWarmUpTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_warm_up_and_its_urgent_message_only_read(bool hasNodes)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await (hasNodes ? plane.WithTwoChannelsAsync() : Task.CompletedTask);
        var routine = plane.Sent.In(QueueNames.Routine);
        plane.ClearCalls();

        await WarmUp(plane).StartAsync(CancellationToken.None);
        await WarmUp(plane).ExecuteTask!;

        Assert.Equal(["GET ClusterState"], plane.Storage.Calls);
        Assert.Equal(hasNodes ? ["/health"] : [], plane.Network.Requests.Select(request => request.Path));
        Assert.Equal(routine, plane.Sent.In(QueueNames.Routine));

        plane.ClearCalls();
        var outputs = await plane.HandleAsync(Encoding.UTF8.GetBytes(Assert.Single(plane.Sent.In(QueueNames.Urgent))));

        Assert.Null(outputs.DeadLetter);
        Assert.Empty(plane.Storage.Calls);
    }

    [Fact]
    public async Task A_role_that_does_not_apply_yet_does_not_end_the_worker()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        plane.ClearCalls();
        plane.Storage.Refuse = _ => 403;

        await WarmUp(plane).StartAsync(CancellationToken.None);

        Assert.Null(await Record.ExceptionAsync(() => WarmUp(plane).ExecuteTask!));
        Assert.Equal(["GET ClusterState"], plane.Storage.Calls);
    }

    private static FailoverWarmUp WarmUp(ControlPlane plane) => plane.Get<IEnumerable<IHostedService>>().OfType<FailoverWarmUp>().Single();
}
