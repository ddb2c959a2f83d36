using System.Diagnostics;
using Baton.Cli.Tests.Local;

namespace Baton.Cli.Tests.Packages;

/// <summary>
/// An empty folder outside the repository, beside the packages. NuGet and the tool resolver have caches of their own there, because every
/// build has the same version.
/// </summary>
internal sealed class TeamSolution
{
    private readonly Newcomer _user;
    private readonly ITestOutputHelper _output;
    private readonly string[] _variables;

    public TeamSolution(InstalledTool tool, ITestOutputHelper output)
    {
        var root = tool.NewFolder();
        var packages = Path.Combine(root, "packages");
        LinkCachedPackages(packages);
        Directory.CreateSymbolicLink(Path.Combine(root, "baton-packages"), tool.Feed);

        // An app host's build needs dnx, which not every installation of the SDK puts on the PATH.
        _user = new Newcomer(root, $"{tool.SearchPathWithoutTool}:{Newcomer.DotnetRoot}");
        _output = output;
        _variables =
        [
            $"DOTNET_CLI_HOME={root}",
            $"NUGET_PACKAGES={packages}",
            $"ASPIRE_HOME={Path.Combine(root, "aspire")}",
            "ASPIRE_CLI_TELEMETRY_OPTOUT=true",
            "BATON_TOOL=",
            "DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=false",
            "DOTNET_GENERATE_ASPNET_CERTIFICATE=false",
            "DOTNET_CLI_UI_LANGUAGE=en",
            "MSBUILDDISABLENODEREUSE=1",
            "UseSharedCompilation=false",
            "NuGetAudit=false",
            "RunAnalyzers=false",
        ];
    }

    /// <summary>Saves the page's files and runs its commands, in order.</summary>
    /// <returns>The output of the last commands.</returns>
    public async Task<string> FollowAsync(string page)
    {
        var output = "";
        foreach (var step in await PageStep.ReadAsync(page))
        {
            if (step.File is null)
            {
                output = await RunAsync(step.Text);
            }
            else
            {
                await SaveAsync(step.File, step.Text);
            }
        }

        return output;
    }

    public Task SaveAsync(string name, string text)
    {
        var file = Path.Combine(_user.Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        return File.WriteAllTextAsync(file, text);
    }

    public async Task<string> RunAsync(string commands)
    {
        var clock = Stopwatch.StartNew();
        var output = await _user.DoAsync([.. _variables, "sh", "-exc", commands]);
        _output.WriteLine($"{clock.Elapsed.TotalSeconds:0} s: {commands.Trim()}");
        return output;
    }

    // What the machine has, except Baton, need not be downloaded again. Nothing is added to the machine's cache.
    private static void LinkCachedPackages(string folder)
    {
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        foreach (var package in new DirectoryInfo(cache).GetDirectories().Where(p => !p.Name.StartsWith("baton", StringComparison.Ordinal)))
        {
            var versions = Directory.CreateDirectory(Path.Combine(folder, package.Name));
            foreach (var version in package.GetDirectories())
            {
                Directory.CreateSymbolicLink(Path.Combine(versions.FullName, version.Name), version.FullName);
            }
        }
    }
}
