extern alias cli;

using cli::Baton.Cli;

namespace Baton.Cli.Tests;

public sealed class ReferencePageTests
{
    private const string Page = "reference/cli.md";

    [Fact]
    public async Task The_reference_says_what_the_help_says()
    {
        var generated = new ReferencePage().Text.ReplaceLineEndings("\n");
        if (Environment.GetEnvironmentVariable("BATON_REFERENCE") == "new")
        {
            await File.WriteAllTextAsync(Path.Combine(DocsPage.Root, "docs", Page), generated);
        }

        Assert.True(
            generated == (await DocsPage.ReadAsync(Page)).ReplaceLineEndings("\n"),
            $"docs/{Page} is stale. Generate it: BATON_REFERENCE=new dotnet test tests/Cli.Tests --filter ReferencePage");
    }

    [Fact]
    public async Task Each_note_ends_the_help_of_its_command()
    {
        foreach (var (command, notes) in HelpNotes.ByCommand)
        {
            var run = await BatonProgram.CallAsync([], [.. command.Split(' ').Skip(1), "--help"]);

            Assert.EndsWith(notes, run.Output.TrimEnd(), StringComparison.Ordinal);
        }
    }
}
