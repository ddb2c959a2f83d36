using System.IO.Compression;
using System.Xml.Linq;
using Baton.Cli.Tests.Local;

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

    private const string DashboardTests = """
        using Aspire.Hosting;
        using Aspire.Hosting.ApplicationModel;
        using Aspire.Hosting.Testing;
        using Microsoft.Extensions.DependencyInjection;

        [assembly: CollectionBehavior(DisableTestParallelization = true)]

        public sealed class DashboardTests
        {
            [Fact]
            public async Task The_dashboard_shows_server_logs_kills_a_leader_and_stops_the_cluster()
            {
                using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
                var ct = timeout.Token;
                var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(ct);
                await using var app = await builder.BuildAsync(ct);
                await app.StartAsync(ct);
                await app.ResourceNotifications.WaitForResourceHealthyAsync("orders", ct);
                using var orders = app.CreateHttpClient("orders", "http");
                (await orders.PostAsync("/orders?customer=alice&item=tea", null, ct)).EnsureSuccessStatusCode();

                var log = app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync("kafka");
                Assert.True(await log.AnyAsync(lines => lines.Any(line => line.Content.Contains("a-node1: ")), ct));
                Assert.Contains("'typo' does not exist", (await KillAsync("typo")).Message);
                Assert.StartsWith("Killed a-node", (await KillAsync("orders")).Message);
                Assert.True((await app.ResourceCommands.ExecuteCommandAsync("kafka", KnownResourceCommands.StopCommand, ct)).Success);
                await app.ResourceNotifications.WaitForResourceAsync("kafka", KnownResourceStates.Exited, ct);

                #pragma warning disable ASPIRECERTIFICATES001
                Assert.True(builder.Resources.Single(r => r.Name == "orders").HasAnnotationOfType<HttpsCertificateAnnotation>());

                Task<ExecuteCommandResult> KillAsync(string topic) => app.ResourceCommands.ExecuteCommandAsync(
                    "kafka", "kill-leader", new InteractionInputCollection([Input("topic", topic), Input("partition", "0")]), ct);

                InteractionInput Input(string name, string value) => new() { Name = name, InputType = InputType.Text, Value = value };
            }
        }
        """;

    [Fact, Tier(Tier.Gate)]
    public void The_solution_packs_into_three_packages_with_a_licence_a_README_and_no_further_dependencies()
    {
        var packages = Directory.GetFiles(tool.Feed).Order(StringComparer.Ordinal).Select(CheckAndDescribe);

        Assert.Equal(["Baton.Aspire.Hosting: Baton.Testing Aspire.Hosting", "Baton.Cli: ", "Baton.Testing: "], packages);
    }

    // The gate runs the same code from the checkout, in samples/Orders.Tests.
    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public async Task The_testing_page_works_as_printed_in_a_fresh_solution()
    {
        var team = await NewApplicationAsync();

        // The count includes the template's empty test.
        Assert.Matches(@"Passed:\s+3,", await team.FollowAsync("use/testing.md"));

        await team.SaveAsync("XunitV3/XunitV3.csproj", XunitV3Project);
        await team.RunAsync("dotnet build XunitV3");
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Unix)]
    public async Task The_Aspire_page_works_as_printed_in_a_fresh_solution()
    {
        var team = await NewApplicationAsync();
        await team.SaveAsync("AppHost.Tests/DashboardTests.cs", DashboardTests);

        // The count includes the template's empty test.
        Assert.Matches(@"Passed:\s+3,", await team.FollowAsync("use/aspire.md"));

        var manifest = await team.RunAsync("""
            dotnet AppHost/bin/Debug/net11.0/AppHost.dll --publisher manifest --output-path "$PWD/manifest.json"
            cat manifest.json
            """);
        Assert.Contains("{kafka-bootstrap-servers.value}", manifest, StringComparison.Ordinal);
    }

    private async Task<TeamSolution> NewApplicationAsync()
    {
        var team = new TeamSolution(tool, output);
        await team.FollowAsync("start/install.md");
        await team.FollowAsync("use/dotnet.md");
        return team;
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
