using System.Net;
using System.Net.Sockets;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Commands;

/// <summary>A start whose port is taken, in a folder that has had a cluster.</summary>
public sealed class SecondStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-second-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Tier(Tier.Gate)]
    [InlineData(true, "is in use by another Baton process")]
    [InlineData(false, "another port with --port")]
    public async Task It_advises_another_port_only_if_that_cluster_has_stopped(bool isRunning, string advice)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = FormattableString.Invariant($"{((IPEndPoint)listener.LocalEndpoint).Port}");
        using var hold = new DataFolder(_folder).Hold();
        if (!isRunning)
        {
            hold.Dispose();
        }

        await using var local = DevHostProcess.Start("--data", _folder, "--port", port);
        await local.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(1, local.ExitCode);
        Assert.Contains(advice, local.LastLines(), StringComparison.Ordinal);
    }
}
