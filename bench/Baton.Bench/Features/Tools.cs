using System.Diagnostics;
using System.Reflection;
using Baton.Bench.Kafka;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Features;

/// <summary>How a command has ended. Its output is only counted.</summary>
internal sealed record ToolResult(string Command, int ExitCode, long Lines, string Errors)
{
    /// <exception cref="InvalidOperationException">It failed, or printed another number of lines.</exception>
    public void Require(long? lines = null, int exitCode = 0)
    {
        if (ExitCode != exitCode || (lines is not null && Lines != lines))
        {
            throw new InvalidOperationException($"`{Command}` exited with {ExitCode} after {Lines} lines. {Errors}");
        }
    }
}

/// <summary>Runs the CLI and kcat as processes, as users do.</summary>
internal sealed class Tools(string folder, CancellationToken ct)
{
    private static readonly string Cli =
        Assembly.GetExecutingAssembly().GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "Cli").Value!;

    public Task<ToolResult> BatonAsync(LocalCluster cluster, string arguments, string? inputFile = null) =>
        BatonAsync([.. arguments.Split(' '), "--cluster", cluster.ClusterId], inputFile);

    public Task<ToolResult> BatonAsync(string[] arguments, string? inputFile = null) => RunAsync("dotnet", [Cli, .. arguments], inputFile);

    public Task<ToolResult> KcatAsync(LocalCluster cluster, string arguments, string? inputFile = null)
    {
        var settings = KafkaClients.Config(cluster).SelectMany(setting => new[] { "-X", $"{setting.Key}={setting.Value}" });
        return RunAsync("kcat", [.. settings, .. arguments.Split(' ')], inputFile);
    }

    private async Task<ToolResult> RunAsync(string program, string[] arguments, string? inputFile)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["BATON_CONFIG"] = Path.Combine(folder, "config.json") },
        };
        using var process = Process.Start(start)!;
        await using var killing = ct.Register(process.Kill);
        var lines = CountLinesAsync(process.StandardOutput.BaseStream);
        var errors = process.StandardError.ReadToEndAsync(ct);
        await using (var input = inputFile is null ? Stream.Null : File.OpenRead(inputFile))
        {
            // A program that fails closes its input, and its exit code says why.
            await input.CopyToAsync(process.StandardInput.BaseStream, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await process.StandardInput.BaseStream.DisposeAsync();
        await process.WaitForExitAsync(ct);
        return new ToolResult($"{program} {string.Join(' ', arguments)}", process.ExitCode, await lines, await errors);
    }

    private async Task<long> CountLinesAsync(Stream output)
    {
        var (buffer, lines) = (new byte[64 * 1024], 0L);
        while (await output.ReadAsync(buffer, ct) is > 0 and var read)
        {
            lines += buffer.AsSpan(0, read).Count((byte)'\n');
        }

        return lines;
    }
}
