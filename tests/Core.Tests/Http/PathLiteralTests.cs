using System.Text.RegularExpressions;
using Baton.Core.Http.Routes;

namespace Baton.Core.Tests.Http;

/// <summary>Only its definition spells out an operation's path. Tests do too, since they pin the released routes.</summary>
/// <remarks>So do azd's hooks. They cannot reference Core, which azd builds for the control plane at the same time.</remarks>
public sealed partial class PathLiteralTests
{
    private static readonly HashSet<string> Paths =
    [
        .. RouteList.In([.. RouteList.OfControlPlane, .. RouteList.OfNodesAndGateways]).Select(d => Value.Replace(d.Route.Path, "*")),
    ];

    [GeneratedRegex(@"\{[^{}]*\}", RegexOptions.None, 60_000)]
    private static partial Regex Value { get; }

    // A text that has only a path, up to its end or its query. A single word counts only with a slash or a query.
    [GeneratedRegex("""(?<=")(?:[\w*-]*(?:/[\w*-]+)+(?=["?*])|[a-z]+(?=\?))""", RegexOptions.None, 60_000)]
    private static partial Regex Literal { get; }

    [Theory]
    [InlineData("""Get("api/topology")""", true)]
    [InlineData("""Post($"/channels/{Escape(channel)}/messages?max={max}")""", true)]
    [InlineData("""Get($"route?since={since}")""", true)]
    [InlineData("""MapGet("/health", Health)""", true)]
    [InlineData("""Count("route")""", false)]
    [InlineData("""Throw("call /status/lag instead")""", false)]
    public void A_path_is_recognised(string line, bool isPath) => Assert.Equal(isPath, HasPath(line));

    [Fact, Tier(Tier.Gate)]
    public void No_program_spells_out_a_path()
    {
        var found =
            from file in Directory.EnumerateFiles(Path.Combine(DocsPage.Root, "src"), "*.cs", SearchOption.AllDirectories)
            let name = Path.GetRelativePath(DocsPage.Root, file)
            where !name.Split(Path.DirectorySeparatorChar).Any(folder => folder is "Routes" or "Deployment" or "obj" or "bin")
            from line in File.ReadLines(file)
            where !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && HasPath(line)
            select $"{name}: {line.Trim()}";

        var lines = string.Join('\n', found);
        Assert.True(lines.Length == 0, $"Use the definitions in src/Core/Http/Routes:\n{lines}");
    }

    private static bool HasPath(string line) => line.Contains('"', StringComparison.Ordinal)
        && Literal.Matches(Value.Replace(line, "*")).Any(literal => Paths.Contains($"/{literal.Value.TrimStart('/')}"));
}
