using System.Text.RegularExpressions;
using System.Xml.Linq;
using Baton.Core.Runtime;
using Baton.Deployment;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>The checkout of Baton whose programs and templates azd deploys.</summary>
/// <param name="Folder">Its root.</param>
/// <param name="Defaults">Each setting that the cluster's template reads, with its default.</param>
internal sealed partial record Checkout(string Folder, IReadOnlyDictionary<string, string> Defaults)
{
    public const string ClusterProject = "";

    public static string WitnessProject { get; } = Path.Combine("infra", "witness");

    public static string NameProject { get; } = Path.Combine("infra", "pair-name");

    /// <summary>The checkout that contains a folder.</summary>
    /// <exception cref="DeploymentException">There is none, or it has another version than this program.</exception>
    public static Checkout Around(string folder)
    {
        var root = new DirectoryInfo(folder);
        while (!File.Exists(Path.Combine(root.FullName, WitnessProject, "azure.yaml")))
        {
            root = root.Parent ?? throw new DeploymentException($"{folder} is not in a checkout of Baton. Run the command in one.");
        }

        // The plan compares the servers' versions with this program's, and knows only its own release's templates.
        var version = XDocument.Load(Path.Combine(root.FullName, "Directory.Build.props")).Descendants("Version").FirstOrDefault()?.Value;
        if (version != ProgramVersion.Number)
        {
            throw new DeploymentException(
                $"This is baton {ProgramVersion.Number}, but the checkout has {version}. "
                + "Use its own: dotnet run --project src/Cli -- deploy FILE");
        }

        var parameters = File.ReadAllText(Path.Combine(root.FullName, "infra", "main.parameters.json"));
        var defaults = Parameter().Matches(parameters)
            .DistinctBy(match => match.Groups["name"].Value, StringComparer.Ordinal)
            .ToDictionary(match => match.Groups["name"].Value, match => match.Groups["default"].Value, StringComparer.Ordinal);
        return new(root.FullName, defaults);
    }

    [GeneratedRegex(@"\$\{(?<name>BATON_\w+)=(?<default>[^}]*)\}", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Parameter();
}
