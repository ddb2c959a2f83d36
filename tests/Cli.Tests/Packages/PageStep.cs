using System.Text.RegularExpressions;

namespace Baton.Cli.Tests.Packages;

/// <summary>A code block of the manual that has a language: commands for <c>sh</c>, or the file that the text before it names.</summary>
/// <param name="File">Null for commands.</param>
/// <param name="Text">The block.</param>
internal sealed partial record PageStep(string? File, string Text)
{
    public static async Task<IReadOnlyList<PageStep>> ReadAsync(string page)
    {
        var steps = new List<PageStep>();
        foreach (Match block in Block().Matches(await DocsPage.ReadAsync(page)))
        {
            var isCommands = block.Groups["language"].Value == "sh";
            Assert.True(isCommands || block.Groups["file"].Success, $"{page} names no file for:\n{block.Value}");
            steps.Add(new PageStep(isCommands ? null : block.Groups["file"].Value, block.Groups["text"].Value));
        }

        Assert.NotEmpty(steps);
        return steps;
    }

    [GeneratedRegex(
        @"(`(?<file>[\w./]+)`:\n\n)?```(?<language>\w+)\n(?<text>.*?)```", RegexOptions.ExplicitCapture | RegexOptions.Singleline, 60_000)]
    private static partial Regex Block();
}
