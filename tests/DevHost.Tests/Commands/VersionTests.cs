using Baton.Core.Runtime;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Commands;

public sealed class VersionTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task Every_program_prints_the_same_version_without_any_setting()
    {
        using var timeout = new CancellationTokenSource(OneCluster.Patience);
        foreach (var program in new[] { BatonProgram.Program, BuiltApps.DevHost, BuiltApps.Node, BuiltApps.Gateway })
        {
            await using var process = ChildProcess.Start(new ChildProcessStart(program, BuiltApps.Dotnet, [program, "--version"]));
            await process.WaitForExitAsync(timeout.Token);

            Assert.Equal((program, 0, ProgramVersion.Full), (program, process.ExitCode, process.LastLines()));
        }
    }
}
