namespace Baton.Core.Tests.Manual;

/// <summary>The workflow tries what the README promises.</summary>
[Tier(Tier.Lint)]
public sealed class WorkflowTests
{
    [Fact]
    public void Windows_and_macOS_run_the_demo_and_the_tests_as_the_README_prints_them()
    {
        var printed = Read("README.md").Split("```\n").Single(block => block.Contains("\ndotnet test\n", StringComparison.Ordinal));
        var job = Read(".github/workflows/ci.yml").Split("\n  readme:\n")[1].Split("\n\n")[0];

        Assert.Matches(@"os: \[windows-\d+, macos-\d+\]", job);
        Assert.Equal(
            printed.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            job.Split("- run: ").Skip(1).Select(step => step.Split('\n')[0]),
            StringComparer.Ordinal);
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(DocsPage.Root, file)).ReplaceLineEndings("\n");
}
