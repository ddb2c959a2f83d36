using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Layers;

/// <summary>Code that decides by an error's wording breaks when somebody improves the sentence.</summary>
public sealed partial class ErrorWordingTests
{
    private const string Sentence = @"\b(Detail|Message|detail|sentence|problem|refusal|rejection)\b[?!]?";
    private const string Comparison = @"\.(Contains|StartsWith|EndsWith|Equals|IndexOf)\(";

    private static readonly string[] Allowed =
    [
        "DevHost/Demo/PromotionDemo.cs", // It checks that the released sentences are sent.
        "DevHost/FunctionsHost/Worker/Workers.cs", // It has only the output of a process that has died.
        "Node/Pairs/Mirroring/Fetcher.cs", // It does not log the same failure twice.
    ];

    [Fact]
    public void No_code_decides_by_the_wording_of_an_error()
    {
        var source = Path.Combine(SourceProject.Repository, "src");
        var found = (
            from path in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            let file = Path.GetRelativePath(source, path).Replace('\\', '/')
            where file.Split('/') is not [_, "bin" or "obj", ..]
            from line in File.ReadLines(path).Index()
            where WordingMatch().IsMatch(line.Item)
            select (File: file, Line: line.Index + 1)).ToList();

        var added = found.Where(match => !Allowed.Contains(match.File)).Select(match => $"src/{match.File}:{match.Line}").ToList();

        Assert.True(added.Count == 0, $"Give the error an ErrorReason, and decide by that:\n{string.Join('\n', added)}");
        Assert.Empty(Allowed.Except(found.Select(match => match.File)));
    }

    [Theory]
    [InlineData(true, "when (e.Message.Contains(exists, StringComparison.Ordinal))")]
    [InlineData(true, "e.Problem?.Detail?.StartsWith(text)")]
    [InlineData(true, "problem.EndsWith(StillWorking)")]
    [InlineData(true, "e.Error.Detail == NotSecondary.Detail")]
    [InlineData(true, "text != e.Error.Detail)")]
    [InlineData(true, "error is { Detail: \"gone\" }")]
    [InlineData(true, "e.Message is \"gone\"")]
    [InlineData(true, "Positions().Match(error.Detail)")]
    [InlineData(true, "Problems.Any(p => p.StartsWith(\"Writes are paused\", StringComparison.Ordinal))")]
    [InlineData(false, "record.Type == WalRecordType.Message && isNew")]
    [InlineData(false, "step.Detail is null")]
    [InlineData(false, "e.Message.TrimEnd('.')")]
    public void The_search_finds_the_ways_to_match_a_sentence(bool isMatch, string code) =>
        Assert.Equal(isMatch, WordingMatch().IsMatch(code));

    [GeneratedRegex(
        $$"""
        {{Sentence}}{{Comparison}}
        | (?<!(WalRecordType|Kind)\.)\b(Detail|Message)\s(==|!=|is\s"|switch)
        | (==|!=)\s(?!WalRecordType|Kind)[\w.?!()]+\.(Detail|Message)\b(?![.?])
        | [{,]\s([\w.]+\.)?(Detail|Message):\s"[^"]*"\s}
        | \.(IsMatch|Match|Matches)\([\w.?!]*{{Sentence}}[,)]
        | {{Comparison}}"[A-Z][a-z]+\s[a-z]+\s[a-z]
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex WordingMatch();
}
