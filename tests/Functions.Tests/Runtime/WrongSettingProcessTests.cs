using System.Collections.Concurrent;
using Baton.DevHost.Processes;

namespace Baton.Functions.Tests.Runtime;

/// <summary>What whoever starts the control plane's process sees of a wrong setting.</summary>
[RealTime("A child process")]
public sealed class WrongSettingProcessTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task It_ends_with_exit_code_2_and_one_line()
    {
        var errors = new ConcurrentQueue<string>();
        await using var app = ChildProcess.Start(new ChildProcessStart(
            "control plane",
            "dotnet",
            [typeof(Composition).Assembly.Location],
            Environment: new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["Cluster__Id"] = "b",
                ["Cluster__Secret"] = "a secret from a file\n",
                ["Failover__HeartbeatTimeoutMs"] = "3s",
            },
            OnErrorLine: errors.Enqueue));

        await app.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);

        Assert.Equal(2, app.ExitCode);
        Assert.Matches(@"^Failover:HeartbeatTimeoutMs is ""3s"": .*milliseconds.* 200 to 600000\b", Assert.Single(errors));
    }
}
