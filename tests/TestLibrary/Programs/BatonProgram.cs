extern alias cli;

using System.Diagnostics;
using System.Reflection;
using System.Text;
using Baton.Edge.Connections;

namespace Baton.TestLibrary.Programs;

/// <summary>What a run of <c>baton</c> printed and ended with. Lines end with <c>\n</c> on every system.</summary>
internal sealed record BatonRun(int ExitCode, string Output, string Error)
{
    public string Output { get; init; } = Output.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public string Error { get; init; } = Error.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The lines with one space between a table's cells.</summary>
    public string[] Rows => [.. Lines.Select(l => string.Join(' ', l.Split(' ', StringSplitOptions.RemoveEmptyEntries)))];
}

/// <summary>Runs the real program against one account. No run may print the account's key, whatever it does.</summary>
internal sealed class BatonProgram(string connectionString)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly string _key = connectionString.Split(';').Single(p => p.StartsWith("AccountKey=", StringComparison.Ordinal))["AccountKey=".Length..];

    /// <summary>With the account in the environment, as its help advises.</summary>
    public Task<BatonRun> RunAsync(params string[] arguments) => RunAsync(connectionString, arguments);

    /// <summary>With <paramref name="environment"/> as the account, or with none.</summary>
    public async Task<BatonRun> RunAsync(string? environment, string[] arguments)
    {
        var run = await CallAsync([new("Storage__ConnectionString", environment)], arguments);
        Assert.DoesNotContain(_key, run.Output + run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at Baton", run.Output + run.Error, StringComparison.Ordinal);
        return run;
    }

    /// <summary>Runs it in this process, which saves its start. It has only the variables of <paramref name="environment"/>.</summary>
    public static async Task<BatonRun> CallAsync(IEnumerable<KeyValuePair<string, string?>> environment, string[] arguments)
    {
        using StringWriter output = new(), error = new();
        var variables = environment.ToLookup(variable => variable.Key, variable => variable.Value, StringComparer.Ordinal);
        var ports = new cli::Baton.Cli.MachinePorts(
            TimeProvider.System, new TcpTransport(), name => variables[name].LastOrDefault(), output, TextWriter.Synchronized(error));
        var exitCode = await Task.Run(() => cli::Baton.Cli.CommandLine.RunAsync(arguments, ports)).WaitAsync(Patience);
        return new BatonRun(exitCode, output.ToString(), error.ToString());
    }

    /// <summary>Reads the first line, as <c>| head -1</c> does, and goes.</summary>
    public async Task<BatonRun> RunUntilFirstLineAsync(params string[] arguments)
    {
        using var process = Start(connectionString, arguments);
        var error = process.StandardError.ReadToEndAsync();
        var line = await process.StandardOutput.ReadLineAsync();
        process.StandardOutput.Close();
        await EndAsync(process);
        return new BatonRun(process.ExitCode, line ?? string.Empty, await error);
    }

    /// <summary>Writes to a disk that is full.</summary>
    public async Task<BatonRun> RunOnFullDiskAsync(params string[] arguments)
    {
        using var process = Start(connectionString, arguments, "exec \"$0\" \"$@\" > /dev/full");
        var error = process.StandardError.ReadToEndAsync();
        await EndAsync(process);
        return new BatonRun(process.ExitCode, string.Empty, await error);
    }

    /// <summary>
    /// Starts it for clusters, with <paramref name="environment"/> on top of this process's own. What is written to its input is the
    /// caller's.
    /// </summary>
    public static Process StartFor(IEnumerable<KeyValuePair<string, string?>> environment, IEnumerable<string> arguments) =>
        Start("dotnet", [Program, .. arguments], string.Empty, environment);

    /// <summary>Runs a line in a shell that knows <c>baton</c> as a command, from <paramref name="folder"/>. Unix only.</summary>
    public static Process StartShell(string line, string folder, IEnumerable<KeyValuePair<string, string?>> environment) =>
        Start("/bin/sh", ["-c", $"baton() {{ dotnet '{Program}' \"$@\"; }}\n{line}"], folder, environment);

    /// <summary>Waits for its end, and ends it where that does not come.</summary>
    public static async Task EndAsync(Process process)
    {
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            await process.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    public static string Program =>
        typeof(BatonProgram).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "BatonAssembly").Value!;

    private static Process Start(
        string program, IEnumerable<string> arguments, string folder, IEnumerable<KeyValuePair<string, string?>> environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return Process.Start(start)!;
    }

    private static Process Start(string? environment, string[] arguments, string? shell = null)
    {
        var start = new ProcessStartInfo(shell is null ? "dotnet" : "/bin/sh")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = Encoding.UTF8,
            UseShellExecute = false,
        };
        foreach (var first in shell is null ? new[] { Program } : ["-c", shell, "dotnet", Program])
        {
            start.ArgumentList.Add(first);
        }

        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        start.Environment["Storage__ConnectionString"] = environment;
        return Process.Start(start)!;
    }
}
