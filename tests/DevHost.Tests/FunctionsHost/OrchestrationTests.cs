using Baton.DevHost.FunctionsHost;

namespace Baton.DevHost.Tests.FunctionsHost;

[Tier(Tier.Gate)]
public sealed class OrchestrationTests(RunningHost running) : IClassFixture<RunningHost>
{
    [Theory]
    [InlineData("Greet", "Hello Tokyo")]
    [InlineData("GreetLater", "Hello Tokyo")]
    [InlineData("Complain", "System.InvalidOperationException: not Tokyo")]
    public async Task An_orchestration_runs_from_its_start_to_its_result(string orchestration, string result)
    {
        var id = await HostUnderTest.StartAsync(running.Host.Http, orchestration);

        Assert.Equal(("Completed", result), await HostUnderTest.EndedAsync(running.Host.Http, id));
    }

    // The third death of a worker ends the host: no more than two in this class.
    [Theory]
    [InlineData("Greet:after:1:handler")]
    [ExtraData("Say:before:1:handler")]
    public async Task An_orchestration_outlives_the_worker(string crashAt)
    {
        var worker = running.Host.Host.WorkerPid;
        running.Host.Host.CrashAt(CrashPoint.Parse(crashAt));

        var id = await HostUnderTest.StartAsync(running.Host.Http, "Greet");

        Assert.Equal(("Completed", "Hello Tokyo"), await HostUnderTest.EndedAsync(running.Host.Http, id));
        Assert.NotEqual(worker, running.Host.Host.WorkerPid);
    }
}
