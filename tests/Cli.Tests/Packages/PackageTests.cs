using System.IO.Compression;
using System.Xml.Linq;
using Baton.Cli.Tests.Local;
using Xunit.Abstractions;

namespace Baton.Cli.Tests.Packages;

/// <summary>The three packages, as a team gets them from a feed.</summary>
[Collection(nameof(InstalledTool))]
public sealed class PackageTests(InstalledTool tool, ITestOutputHelper output)
{
    private const string XunitV3Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <TargetFramework>net8.0</TargetFramework>
            <OutputType>Library</OutputType>
            <ImplicitUsings>enable</ImplicitUsings>
            <Nullable>enable</Nullable>
          </PropertyGroup>
          <ItemGroup>
            <FrameworkReference Include="Microsoft.AspNetCore.App" />
            <PackageReference Include="xunit.v3.assert;xunit.v3.extensibility.core" Version="4.0.3" />
            <PackageReference Include="Confluent.Kafka" Version="2.16.0" />
            <PackageReference Include="Baton.Testing" Version="*" />
            <Compile Include="../Orders/Order*.cs;../Orders.Tests/*.cs" Exclude="../Orders.Tests/UnitTest1.cs" />
            <Using Include="Microsoft.Extensions.Hosting;Microsoft.Extensions.Logging" />
          </ItemGroup>
        </Project>
        """;

    [Fact, Tier(Tier.Gate)]
    public void The_solution_packs_into_three_packages_with_a_licence_a_README_and_no_further_dependencies()
    {
        var packages = Directory.GetFiles(tool.Feed).Order(StringComparer.Ordinal).Select(CheckAndDescribe);

        Assert.Equal(["Baton.Aspire.Hosting: Baton.Testing Aspire.Hosting", "Baton.Cli: ", "Baton.Testing: "], packages);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_manuals_commands_and_code_work_as_printed_in_a_fresh_solution()
    {
        var team = new TeamSolution(tool, output);
        await team.FollowAsync("start/install.md");
        await team.FollowAsync("use/dotnet.md");

        // Each count includes the template's empty test.
        Assert.Matches(@"Passed:\s+3,", await team.FollowAsync("use/testing.md"));
        Assert.Matches(@"Passed:\s+2,", await team.FollowAsync("use/aspire.md"));

        await team.SaveAsync("XunitV3/XunitV3.csproj", XunitV3Project);
        await team.RunAsync("dotnet build XunitV3");

        var manifest = await team.RunAsync("""
            dotnet AppHost/bin/Debug/net10.0/AppHost.dll --publisher manifest --output-path "$PWD/manifest.json"
            cat manifest.json
            """);
        Assert.Contains("{kafka-bootstrap-servers.value}", manifest, StringComparison.Ordinal);
    }

    private static string CheckAndDescribe(string file)
    {
        using var package = ZipFile.OpenRead(file);
        using var nuspec = package.Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec").Open();
        var metadata = XDocument.Load(nuspec).Descendants().ToLookup(element => element.Name.LocalName);

        Assert.Equal("MIT", metadata["license"].Single().Value);
        Assert.NotNull(package.GetEntry("LICENSE"));
        Assert.NotNull(package.GetEntry(metadata["readme"].Single().Value));
        return $"{metadata["id"].Single().Value}: {string.Join(' ', metadata["dependency"].Select(d => d.Attribute("id")!.Value))}";
    }
}
