namespace Baton.Cli.Tests.Local;

/// <summary>Which source <c>install.sh</c> builds. Its <c>dotnet</c> here only says what it was given to pack.</summary>
[Needs(Tool.Unix)]
public sealed class InstallScriptTests : IAsyncLifetime
{
    private const string Setup = """
        set -e
        mkdir ../programs
        printf '#!/bin/sh\necho "$@"\n[ "$1" != pack ] || echo "packed $(cat content)"\n' > ../programs/dotnet
        echo '[ "$2" != "${REFUSED-none}" ]' >> ../programs/dotnet
        chmod +x ../programs/dotnet
        export GIT_CONFIG_GLOBAL=/dev/null
        commit() { echo "$1" > content; git add content; git -c user.name=t -c user.email=t@example.com commit --quiet -m "$1"; }
        git init --quiet --initial-branch main
        commit released
        git tag v1
        git tag 28618c5a # stands for the commit of 0.5.0
        git checkout --quiet -b fix
        commit fixed
        git checkout --quiet main
        echo '<Version>9.1.0</Version>' > Directory.Build.props
        mkdir src && touch src/Package.props
        git add Directory.Build.props src
        commit newest
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("baton-install-").FullName;
    private readonly Newcomer _user;

    public InstallScriptTests() =>
        _user = new Newcomer(_root, $"{Path.Combine(_root, "programs")}:{Environment.GetEnvironmentVariable("PATH")}");

    public async ValueTask InitializeAsync() => await _user.DoAsync("sh", "-c", Setup);

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("", "newest")]
    [InlineData("$(git rev-parse --short v1)", "released")]
    [InlineData("v1", "released")]
    [InlineData("0.5.0", "released")]
    [InlineData("v0.5.0", "released")]
    [InlineData("9.1.0", "newest")]
    [InlineData("fix", "fixed")]
    public async Task It_builds_the_release_commit_tag_or_branch_that_is_named(string version, string content)
    {
        var (exitCode, output) = await InstallAsync(version);

        Assert.Contains($"packed {content}", output, StringComparison.Ordinal);
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task An_unknown_version_is_named_and_nothing_is_built()
    {
        var (exitCode, output) = await InstallAsync("0.0.9");

        Assert.Equal(1, exitCode);
        Assert.Contains("'0.0.9' is not a commit", output, StringComparison.Ordinal);
        Assert.DoesNotContain("packed", output, StringComparison.Ordinal);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("--output feed .", 0, "packed newest")]
    [InlineData("--output feed . v1", 1, "This version has no packages for a feed")]
    [InlineData("--output", 2, "'--output' is not expected here")]
    [InlineData(". --output feed", 2, "'--output' is not expected here")]
    public async Task With_an_output_folder_it_installs_nothing(string arguments, int expectedCode, string expected)
    {
        var (exitCode, output) = await _user.RunAsync(["sh", Path.Combine(DocsPage.Root, "install.sh"), .. arguments.Split(' ')]);

        Assert.Equal(expectedCode, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.DoesNotContain("tool install", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_installed_version_that_cannot_be_removed_is_a_failure()
    {
        var (exitCode, output) = await _user.RunAsync("REFUSED=uninstall", "sh", Path.Combine(DocsPage.Root, "install.sh"), ".");

        Assert.Equal(1, exitCode);
        Assert.Contains("Stop every baton", output, StringComparison.Ordinal);
        Assert.DoesNotContain("tool install", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Its_help_names_every_release_whose_programs_are_kept()
    {
        var help = await _user.DoAsync("sh", Path.Combine(DocsPage.Root, "install.sh"), "--help");
        var archives = Directory.GetFiles(Path.Combine(DocsPage.Root, "tests", "ReleasedPrograms"), "*.tar.gz");

        Assert.NotEmpty(archives);
        Every.Item(archives, file => Assert.Contains($"={Path.GetFileName(file).Split('.')[0]}", help, StringComparison.Ordinal));
    }

    [Fact]
    public async Task It_runs_from_a_checkout_as_Git_for_Windows_makes_it()
    {
        const string checkOut = """
            cp "$0/install.sh" "$0/.gitattributes" . && git add . && rm install.sh && git -c core.autocrlf=true checkout --quiet install.sh
            """;
        await _user.DoAsync("sh", "-c", checkOut, DocsPage.Root);

        Assert.Contains("packed newest", await _user.DoAsync("sh", "install.sh"), StringComparison.Ordinal);
    }

    private Task<(int ExitCode, string Output)> InstallAsync(string version) =>
        _user.RunAsync("sh", "-c", $"sh \"$0\" . {version}", Path.Combine(DocsPage.Root, "install.sh"));
}
