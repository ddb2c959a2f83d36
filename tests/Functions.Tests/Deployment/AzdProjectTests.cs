using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Deployment.Tools;

namespace Baton.Functions.Tests.Deployment;

/// <summary>azd builds, and has a value for, everything that the deployment's files refer to.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed partial class AzdProjectTests
{
    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_nodes_and_the_gateways_get_an_image()
    {
        var azd = await AzdEnvironment.Plain.Value;
        var node = (await azd.ManifestsAsync())["StatefulSet"]["template"]!["spec"]!;
        var gateway = Assert.Single((await azd.GatewayAsync()).Resources("Microsoft.App/containerApps"))["properties"]!["template"]!;

        Assert.Equal(azd.Values["SERVICE_NODE_IMAGE_NAME"], (string?)node["containers"]![0]!["image"]);
        Assert.Equal(azd.Values["SERVICE_GATEWAY_IMAGE_NAME"], (string?)gateway["containers"]![0]!["image"]);
    }

    [Theory]
    [InlineData("aks", false)]
    [InlineData("containerapp", true)]
    public void Without_a_Dockerfile_azd_builds_an_image_for_Container_Apps_but_not_for_AKS(string host, bool builds)
    {
        var project = new AzdProject($"services: {{ any: {{ project: ./src/Core, language: csharp, host: {host} }} }}");

        Assert.Equal(builds, project.ImageVariables.Any());
    }

    [Fact]
    public void Only_one_service_is_built_in_the_source_folder_since_azd_builds_them_in_parallel() =>
        Assert.Single(AzdProject.Current.Services, service => !AzdProject.IsBuiltRemotely(service.Value!));

    [Theory]
    [InlineData("src/Node/Program.cs", true)]
    [InlineData("Directory.Packages.props", true)]
    [InlineData("src/Node/obj/project.assets.json", false)]
    [InlineData("src/Functions/local.settings.json", false)]
    [InlineData(".azure/baton-a/.env", false)]
    [InlineData("deploy/.env", false)]
    [InlineData("baton-a.json", false)]
    [InlineData("privkey.pem", false)]
    public void The_registry_gets_the_sources_and_no_credentials(string file, bool isUploaded) =>
        Every.Item(
            AzdProject.Current.Services.Select(s => s.Value!).Where(AzdProject.IsBuiltRemotely),
            service => Assert.Equal(isUploaded, BuiltImage.InContext(AzdProject.Context(service))(file)));

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Azd_has_every_variable_that_a_hook_requires()
    {
        var hooks = Directory.EnumerateFiles(Path.Combine(CompiledInfra.Repository, "src/Deployment"), "*.cs", SearchOption.AllDirectories)
            .Select(File.ReadAllText);
        var required = hooks.SelectMany(hook => RequiredVariable().Matches(hook)).Select(m => m.Groups["name"].Value).ToList();

        Assert.NotEmpty(required);
        Assert.Empty(required.Except((await AzdEnvironment.Plain.Value).Values.Keys, StringComparer.Ordinal));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("", "", "5.7.0")]
    [InlineData("baton-a", "", "5.24.0")]
    [InlineData("baton-a", "5.23.0", "5.23.0")]
    public async Task Only_what_azd_publishes_gets_the_current_Service_Bus_extension(string environment, string chosen, string expected)
    {
        // "dotnet publish" sets this property.
        var evaluate = new ToolCommand("dotnet", "msbuild", "src/Functions", "-p:_IsPublishing=true", "-getItem:PackageVersion")
        {
            Folder = CompiledInfra.Repository,
            Variables = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["AZURE_ENV_NAME"] = environment,
                ["BATON_SERVICE_BUS_EXTENSION"] = chosen,
            },
        };

        var packages = JsonNode.Parse((await new InstalledTools().RunAsync(evaluate, CancellationToken.None)).Output)!["Items"]!;

        var extension = packages["PackageVersion"]!.AsArray()
            .Single(package => (string?)package!["Identity"] == "Microsoft.Azure.Functions.Worker.Extensions.ServiceBus")!;
        Assert.Equal(expected, (string?)extension["Version"]);
    }

    [GeneratedRegex(@"\.Output\(""(?<name>\w+)""\)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex RequiredVariable();
}
