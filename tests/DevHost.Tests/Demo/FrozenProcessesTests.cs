using System.Runtime.InteropServices;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Demo;

[Needs(Tool.Unix)]
public sealed class FrozenProcessesTests
{
    private static readonly PosixSignal[] SignalsToTheGroup =
        [PosixSignal.SIGINT, PosixSignal.SIGHUP, PosixSignal.SIGQUIT, PosixSignal.SIGTERM];

    [Fact]
    public async Task They_continue_at_the_end_of_the_shell_s_input_also_after_signals_to_the_whole_group()
    {
        await using var first = ChildProcess.Start(new("first", "cat", []));
        await using var second = ChildProcess.Start(new("second", "cat", []));

        await using (var frozen = await FrozenProcesses.FreezeAsync([first.Id, second.Id], default))
        {
            await ClusterClient.UntilAsync(
                "both are stopped", () => Task.FromResult(IsStopped(first) && IsStopped(second)), OneCluster.Patience, default);
            Array.ForEach(SignalsToTheGroup, frozen.Shell.Signal);
        }

        await AssertEchoesAsync(first);
        await AssertEchoesAsync(second);
    }

    [Fact]
    public async Task None_stays_frozen_if_one_has_ended()
    {
        await using var running = ChildProcess.Start(new("running", "cat", []));
        await using var ended = ChildProcess.Start(new("ended", "cat", []));
        await ended.StopAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => FrozenProcesses.FreezeAsync([running.Id, ended.Id], default));

        await AssertEchoesAsync(running);
    }

    private static bool IsStopped(ChildProcess process) => ProcessTree.IsStopped(process.Id);

    private static async Task AssertEchoesAsync(ChildProcess cat)
    {
        await cat.SayAsync("awake", default);
        Assert.Equal("awake", await cat.WaitForLineAsync(_ => true, OneCluster.Patience, default));
    }
}
