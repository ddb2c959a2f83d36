namespace Baton.Cli.Tests.Local;

/// <summary>Which source <c>install.sh</c> builds. Its <c>dotnet</c> here only says what it was given to pack.</summary>
public sealed class InstallScriptTests : IAsyncLifetime
{
    private const string Setup = """
        set -e
        mkdir ../programs
        printf '#!/bin/sh\n[ "$1" != pack ] || echo "packed $(cat content)"\n' > ../programs/dotnet
        chmod +x ../programs/dotnet
        export GIT_CONFIG_GLOBAL=/dev/null
        commit() { echo "$1" > content; git add content; git -c user.name=t -c user.email=t@example.com commit --quiet -m "$1"; }
        git init --quiet --initial-branch main
        commit released
        git tag v1
        git checkout --quiet -b fix
        commit fixed
        git checkout --quiet main
        commit newest
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("baton-install-").FullName;
    private readonly Newcomer _user;

    public InstallScriptTests() =>
        _user = new Newcomer(_root, $"{Path.Combine(_root, "programs")}:{Environment.GetEnvironmentVariable("PATH")}");

    public Task InitializeAsync() => _user.DoAsync("sh", "-c", Setup);

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("", "newest")]
    [InlineData("$(git rev-parse --short v1)", "released")]
    [InlineData("v1", "released")]
    [InlineData("fix", "fixed")]
    public async Task It_builds_the_commit_tag_or_branch_that_is_named(string version, string content)
    {
        var (exitCode, output) = await InstallAsync(version);

        Assert.Contains($"packed {content}", output, StringComparison.Ordinal);
        Assert.Equal(0, exitCode);
    }

    [Fact]
    public async Task An_unknown_version_is_named_and_nothing_is_built()
    {
        var (exitCode, output) = await InstallAsync("0.4.0");

        Assert.Equal(1, exitCode);
        Assert.Contains("'0.4.0' is not a commit", output, StringComparison.Ordinal);
        Assert.DoesNotContain("packed", output, StringComparison.Ordinal);
    }

    private Task<(int ExitCode, string Output)> InstallAsync(string version) =>
        _user.RunAsync("sh", "-c", $"sh \"$0\" . {version}", Path.Combine(DocsPage.Root, "install.sh"));
}
