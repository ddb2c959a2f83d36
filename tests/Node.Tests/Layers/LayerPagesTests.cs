using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Layers;

[Tier(Tier.Lint)]
public sealed partial class LayerPagesTests
{
    [Fact]
    public void The_picture_of_the_layers_has_the_order_that_is_enforced()
    {
        var picture = Read("architecture.md").Split("## A node's layers")[1].Split("```")[1];

        var drawn = Layer().Matches(picture).Select(m => m.Groups["name"].Value).Reverse();

        Assert.Equal(NodeLayerTests.Layers.Except([Symbol.Root]), drawn);
    }

    [Fact]
    public void The_picture_of_the_gateways_layers_has_the_order_that_is_enforced()
    {
        var picture = Read("gateway.md").Split("## Layers")[1].Split("```")[1];

        var drawn = Layer().Matches(picture).Select(m => m.Groups["name"].Value.Replace('/', '.')).Reverse();

        Assert.Equal(GatewayLayerTests.Layers.Except([Symbol.Root]), drawn);
    }

    [Fact]
    public void The_picture_of_the_storage_layers_has_the_order_that_is_enforced()
    {
        var picture = Read("wal.md").Split("## Layers")[1].Split("```")[1];

        var drawn = Layer().Matches(picture).Select(m => m.Groups["name"].Value.Replace('/', '.')).Reverse();

        Assert.Equal(StorageLayerTests.Layers.Except([Symbol.Root]), drawn);
    }

    [Fact]
    public void The_picture_of_the_control_planes_layers_has_the_order_that_is_enforced()
    {
        var picture = Read("../../src/Functions/README.md").Split("## Layers")[1].Split("```")[1];

        var drawn = Layer().Matches(picture).Select(m => m.Groups["name"].Value).Reverse();

        Assert.Equal(FunctionsLayerTests.Layers.Except([Symbol.Root]), drawn);
    }

    [Fact]
    public void The_data_path_names_only_files_that_exist()
    {
        var files = SourceFile().Matches(Read("data-path.md")).Select(m => m.Groups["path"].Value).ToList();

        Assert.NotEmpty(files);
        Every.Item(files, file => Assert.True(File.Exists(Path.Combine(SourceProject.Repository, "src", file)), file));
    }

    private static string Read(string page) => File.ReadAllText(Path.Combine(SourceProject.Repository, "docs", "design", page));

    [GeneratedRegex(@"^  (?<name>[\w/]+) ", RegexOptions.Multiline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Layer();

    [GeneratedRegex(@"`(?<path>[\w/.]+\.cs)`", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SourceFile();
}
