using System.Globalization;
using System.Runtime.InteropServices;
using Azure.Storage.Blobs;

namespace Baton.DevHost.Tests.Commands;

/// <summary><c>witness</c>, as a user types it.</summary>
public sealed class WitnessCommandTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-witness-").FullName;
    private readonly string _port = HeldPort.Bind().ToString(CultureInfo.InvariantCulture);

    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public async Task The_URL_in_the_printed_file_opens_a_blob_that_outlasts_a_restart()
    {
        BlobClient? first = null;
        await RunAsync(blob => (first = blob).UploadAsync(BinaryData.FromString("kept")));

        await RunAsync(async _ => Assert.Equal("kept", (await first!.DownloadContentAsync()).Value.Content.ToString()));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task RunAsync(Func<BlobClient, Task> useAsync)
    {
        await using var witness = DevHostProcess.Start("witness", "--data", _folder, "--port", _port);
        var command = await witness.WaitForLineAsync(l => l.Contains(" witness set ", StringComparison.Ordinal), Timeout, default);

        await useAsync(new BlobClient(new Uri(await File.ReadAllTextAsync(command.Split(' ')[^1]))));

        witness.Signal(PosixSignal.SIGINT);
        await witness.WaitForExitAsync(default).WaitAsync(Timeout);
        Assert.Equal(0, witness.ExitCode);
        Assert.DoesNotContain("sig=", witness.LastLines(), StringComparison.Ordinal);
    }
}
