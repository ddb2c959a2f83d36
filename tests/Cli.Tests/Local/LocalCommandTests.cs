using Baton.DevHost.Clusters;

namespace Baton.Cli.Tests.Local;

/// <summary><c>baton local</c>, installed and used where no checkout is.</summary>
[Collection(nameof(InstalledTool)), Needs(Tool.Unix)]
public sealed class LocalCommandTests(InstalledTool tool)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact, Tier(Tier.Gate)]
    public Task The_commands_of_the_quick_start_work_as_written() =>
        FirstSteps.FollowAsync(new Newcomer(tool.NewFolder(), tool.SearchPath), "docs/start/quick-start.md");

    [Fact, Tier(Tier.Gate), Needs(Tool.Kcat)]
    public Task The_commands_of_the_README_work_as_written() =>
        FirstSteps.FollowAsync(new Newcomer(tool.NewFolder(), tool.SearchPath), "README.md");

    [Fact, Tier(Tier.Nightly)]
    public async Task A_cluster_starts_although_the_first_start_was_killed_half_way_and_the_commands_that_it_names_show_it()
    {
        var folder = tool.NewFolder();
        var slow = new Newcomer(folder, tool.SearchPathWithSlowNpm);
        await using (var first = slow.Start("baton", "local", "demo"))
        {
            await ClusterClient.UntilAsync(
                "npm is under way", () => Task.FromResult(slow.HasFetched("node_modules")), Patience, CancellationToken.None);
            await first.KillAloneAsync();
        }

        await new Newcomer(folder, tool.SearchPath).SeesAClusterAsync();
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_demonstration_ends_with_every_observation_as_expected()
    {
        var output = await new Newcomer(tool.NewFolder(), tool.SearchPath).DoAsync("baton", "local", "demo", "--messages", "20");

        Assert.Contains("observations were as expected", output, StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Without_Node_it_says_in_a_sentence_what_to_install()
    {
        var (exitCode, output) = await new Newcomer(tool.NewFolder(), tool.Programs).RunAsync("baton", "local", "demo");

        Assert.Equal(1, exitCode);
        Assert.Contains("needs 'node', which is not on the PATH: install Node.js 26", output.Split('\n')[^1], StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Its_help_has_the_options_of_the_cluster_and_its_other_commands()
    {
        var output = await new Newcomer(tool.NewFolder(), tool.Programs).DoAsync("baton", "local", "--help");

        Every.Item(
            ["baton local", "--data", "--gateway-port", "demo", "chaos"], o => Assert.Contains(o, output, StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_script_installs_the_last_commit_of_a_git_URL()
    {
        var home = tool.NewFolder();
        var newcomer = new Newcomer(home, $"{Path.Combine(home, ".dotnet", "tools")}:{Environment.GetEnvironmentVariable("PATH")}");

        // What this machine has of packages need not be fetched again.
        var packages = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        await newcomer.DoAsync(
            "DOTNET_CLI_HOME=" + home,
            "NUGET_PACKAGES=" + packages,
            "sh",
            Path.Combine(DocsPage.Root, "install.sh"),
            "file://" + DocsPage.Root);

        await newcomer.SeesAClusterAsync();
    }
}
