extern alias cli;

using System.Runtime.InteropServices;
using Baton.DevHost.Commands;
using cli::Baton.Cli;

namespace Baton.Cli.Tests.Local;

/// <summary>Types the commands of a page into a shell. Only the ports differ, because the default ones may be taken.</summary>
internal static class FirstSteps
{
    private const string Start = "baton local";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>Runs the page's code blocks in order, and requires that each command which reads prints the message.</summary>
    public static async Task FollowAsync(Newcomer user, string page)
    {
        var commands = CommandsIn(await File.ReadAllTextAsync(Path.Combine(DocsPage.Root, page))).Where(c => !HasItsOwnTest(c)).ToList();
        Assert.Equal(Start, commands[0]);
        Assert.Contains(commands, Reads);

        var kafka = $"{HeldPort.Bind()}";
        var ports = $"--kafka-port {kafka} --port {HeldPort.Bind()} --gateway-port {HeldPort.Bind()} --node-port {HeldPort.Bind(2)}";
        await using var cluster = user.Start($"{Start} {ports}".Split(' '));
        await cluster.WaitForLineAsync(l => l.Contains("Ctrl-C stops", StringComparison.Ordinal), Patience, CancellationToken.None);
        foreach (var command in commands.Where(c => c != Start))
        {
            var (exitCode, output) = await user.RunAsync("sh", "-c", command.Replace(":9092", $":{kafka}", StringComparison.Ordinal));
            var isRight = exitCode == 0 && (!Reads(command) || output.Contains("hello", StringComparison.Ordinal));
            Assert.True(isRight, $"{page}: `{command}` exited with {exitCode}:\n{output}");
        }

        cluster.Signal(PosixSignal.SIGINT);
        await cluster.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        Assert.Equal(0, cluster.ExitCode);
    }

    // Output is indented in these pages. DevHost is the same program as `baton local`.
    private static IEnumerable<string> CommandsIn(string page) => page.ReplaceLineEndings("\n").Split("```")
        .Where((_, index) => index % 2 == 1)
        .Select(block => block.Split('\n'))
        .Where(lines => lines[0] is "" or "sh")
        .SelectMany(lines => lines.Skip(1))
        .Where(line => line is [not (' ' or '#'), ..])
        .Select(line => line.Split(" #")[0].TrimEnd()
            .Replace("dotnet run --project src/DevHost --", Start, StringComparison.Ordinal)
            .Replace("dotnet run --project src/DevHost", Start, StringComparison.Ordinal));

    private static bool Reads(string command) => command.Split(' ').Any(word => word is "tail" or "-C");

    // These build, take minutes or deploy. Here they only have to name what exists; one that does not is run, and fails.
    private static bool HasItsOwnTest(string command) => command.Split(' ') switch
    {
        ["dotnet", "test"] => true,
        ["./install.sh"] => Exists(command),
        ["dotnet", "test", var project] => Exists(project),
        ["dotnet", "run", "--project", var sample] => sample.StartsWith("samples/", StringComparison.Ordinal) && Exists(sample),
        ["azd", "up"] => Exists("azure.yaml"),
        ["baton", "local", "demo" or "chaos", ..] or ["baton", "deploy", ..] =>
            TypedLine.Parse(CommandLine.Root, command.Split(' ')[1..]).Errors.Count == 0,
        _ => false,
    };

    private static bool Exists(string path) => Path.Exists(Path.Combine(DocsPage.Root, path));
}
