namespace Baton.Node.Tests.Layers;

[Tier(Tier.Lint)]
public sealed class LayerPagesTests
{
    [Theory]
    [InlineData("capabilities.md")]
    [InlineData("workflows.md")]
    [InlineData("data-path.md")]
    public void A_page_that_follows_the_code_names_only_files_that_exist(string page)
    {
        var files = new DesignPage(page).SourceFiles;

        Assert.NotEmpty(files);
        Assert.DoesNotContain(files, file => !File.Exists(Path.Combine(SourceProject.Repository, "src", file)));
    }
}
