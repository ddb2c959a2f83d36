namespace Baton.DevHost.Tests.Samples;

public sealed class SamplePagesTests
{
    [Theory]
    [InlineData("use/dotnet.md", "Orders")]
    [InlineData("use/testing.md", "Orders.Tests")]
    public async Task The_code_on_the_page_is_that_of_the_compiled_sample(string page, string project)
    {
        var files = Directory.GetFiles(Path.Combine(DocsPage.Root, "samples", project), "*.cs");
        var source = string.Concat(await Task.WhenAll(files.Select(file => File.ReadAllTextAsync(file))));
        var blocks = (await DocsPage.ReadAsync(page)).Split("```csharp\n").Skip(1).Select(rest => rest.Split("```")[0]).ToList();

        Assert.NotEmpty(blocks);
        Assert.All(blocks, block => Assert.Contains(block, source, StringComparison.Ordinal));
    }
}
