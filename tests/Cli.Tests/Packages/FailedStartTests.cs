using Baton.Testing;

namespace Baton.Cli.Tests.Packages;

/// <summary>Which tool <c>Baton.Testing</c> finds, and what it says when that gives it no cluster.</summary>
public sealed class FailedStartTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("baton-home-").FullName;

    private BatonOptions Options => new()
    {
        Environment = { ["DOTNET_CLI_HOME"] = _home, ["PATH"] = _home, ["TMPDIR"] = _home, ["TMP"] = _home, ["BATON_TOOL"] = "" },
    };

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public Task Without_a_tool_it_says_how_to_install_one() => FailsAsync(Options, "dotnet tool install Baton.Cli");

    [Fact]
    public Task A_wrong_path_is_named() => FailsAsync(Options with { ToolPath = "nowhere" }, "ToolPath is 'nowhere'");

    [Theory, Needs(Tool.Unix)]
    [InlineData("baton")]
    [InlineData(".dotnet/tools/baton")]
    public Task An_old_tool_on_the_PATH_or_among_the_global_tools_is_named_with_its_version(string name)
    {
        var file = WriteTool(name, """[ "$1" = --version ] && echo 0.6.0+8e89aab5""");

        return FailsAsync(Options, $"{file} is version 0.6.0");
    }

    [Fact, Tier(Tier.Gate)]
    public Task Without_Node_it_says_what_to_install() => FailsAsync(Options with { ToolPath = FaultTests.BuiltTool }, "install Node.js");

    [Fact]
    public Task An_option_that_the_tool_rejects_is_named() =>
        FailsAsync(Options with { ToolPath = FaultTests.BuiltTool, Arguments = ["--rpo-zero"] }, "Add --pair");

    [Fact, Needs(Tool.Unix)]
    public async Task A_start_that_takes_too_long_is_stopped()
    {
        var file = WriteTool("baton", """read -r _; : > "$0.stopped" """);
        var options = Options with { StartTimeout = TimeSpan.FromMilliseconds(100) };

        var failure = await Assert.ThrowsAsync<TimeoutException>(() => BatonCluster.StartAsync(options));

        Assert.Contains("StartTimeout", failure.Message, StringComparison.Ordinal);
        Assert.True(File.Exists($"{file}.stopped"));
    }

    private static async Task FailsAsync(BatonOptions options, string expected)
    {
        var failure = await Assert.ThrowsAsync<BatonException>(() => BatonCluster.StartAsync(options));
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    private string WriteTool(string name, string script)
    {
        var file = Path.Combine(_home, name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);

        // Written by a child: while this process has a file open, another test's fork would make it too busy to execute.
        using var writer = System.Diagnostics.Process.Start(
            "sh", ["-c", """printf '#!/bin/sh\n%s\n' "$1" > "$0" && chmod +x "$0" """, file, script]);
        writer.WaitForExit();
        return file;
    }
}
