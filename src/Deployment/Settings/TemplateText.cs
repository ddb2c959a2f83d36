using System.Text.RegularExpressions;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary>
/// azd puts values into JSON and YAML files without escaping them. A double quote, a backslash or a control character would break the
/// file, or silently become another value. So this refuses them in every variable that the project's files name.
/// </summary>
internal static partial class TemplateText
{
    // The witness and the pair's name have their template beside azure.yaml.
    private static readonly (string Folder, string Pattern)[] Templates =
        [(".", "*.parameters.json"), ("infra", "*.parameters.json"), ("deploy/aks", "*.tmpl.yaml")];

    public static Task CheckAsync(HookContext hook)
    {
        var problems = Templates.SelectMany(files => FilesIn(Path.Combine(hook.ProjectFolder, files.Folder), files.Pattern))
            .SelectMany(VariablesOf)
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .Where(name => !name.EndsWith("_ESCAPED", StringComparison.Ordinal))
            .Where(name => hook.Settings[name].Any(c => c is '"' or '\\' || char.IsControl(c)))
            .Select(name => Describe(name, hook.Settings[name]))
            .ToList();
        return problems.Count == 0 ? Task.CompletedTask : throw new DeploymentException(string.Join('\n', problems));
    }

    /// <summary>The variables that azd substitutes in a file.</summary>
    public static IEnumerable<string> VariablesOf(string file) =>
        Variable().Matches(File.ReadAllText(file)).Select(match => match.Groups["name"].Value);

    private static string[] FilesIn(string folder, string pattern) => Directory.Exists(folder) ? Directory.GetFiles(folder, pattern) : [];

    private static string Describe(string name, string value)
    {
        var isFile = EndsWithAny("_CERTIFICATE", "_CA", "_CA_KEY");
        var shown = isFile || EndsWithAny("SECRET", "PASSWORD", "_KEY") ? "(hidden)" : value;
        var advice = isFile
            ? "Give the file in base64 on one line, as from [Convert]::ToBase64String or openssl base64 -A."
            : "Set it without double quotes, backslashes, line breaks or other control characters.";
        return $"{name} is {shown}, which azd cannot pass to a template. {advice}";

        bool EndsWithAny(params string[] ends) => ends.Any(end => name.EndsWith(end, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"(\$\{|\.Env\.)(?<name>[A-Z][A-Z0-9_]*)", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Variable();
}
