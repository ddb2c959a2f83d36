using System.Text.Json;

namespace Baton.DevHost.Surroundings;

/// <summary>Baton's part of an <c>appsettings.json</c> that may be an application's.</summary>
internal static class SettingsFile
{
    /// <summary>What <see cref="InheritanceRule"/> takes from the file in a folder, as variables.</summary>
    /// <param name="folder">It need not have such a file.</param>
    /// <param name="tell">Gets a line if the file is used or cannot be read, and one with the ignored names in Baton's sections.</param>
    public static Dictionary<string, string> Read(string folder, Action<string> tell)
    {
        var path = Path.Combine(folder, "appsettings.json");
        var settings = Parse(path, tell).ToList();
        var taken = settings
            .Where(s => s.Value is not null && InheritanceRule.TakesFromFile(s.Key, s.Value))
            .Where(s => !InheritanceRule.IsClientCertificate(s.Key, settings.Select(other => other.Key)))
            .ToList();
        if (taken.Count > 0)
        {
            var sections = taken.Select(s => s.Key.Split(':')[0]).Distinct(StringComparer.OrdinalIgnoreCase);
            tell($"Using Baton's settings, if any, from these sections of {path}: {string.Join(", ", sections)}.");
        }

        var ignored = settings
            .Where(s => s.Value is not null && InheritanceRule.IsApplicationKey(s.Key))
            .Select(s => s.Key)
            .Order(StringComparer.Ordinal)
            .ToList();
        if (ignored.Count > 0)
        {
            tell($"Ignoring these names in {path}, which are not Baton's settings: {string.Join(", ", ignored)}.");
        }

        return taken.ToDictionary(s => s.Key.Replace(":", "__", StringComparison.Ordinal), s => s.Value!, StringComparer.Ordinal);
    }

    private static IEnumerable<KeyValuePair<string, string?>> Parse(string path, Action<string> tell)
    {
        if (!File.Exists(path))
        {
            return [];
        }

        try
        {
            using var file = File.OpenRead(path);
            return new ConfigurationBuilder().AddJsonStream(file).Build().AsEnumerable();
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException or IOException
            or UnauthorizedAccessException)
        {
            // The parser's message may quote the file, secrets included.
            var reason = e is JsonException json ? $"Line {json.LineNumber + 1} is not valid JSON." : e.Message;
            tell($"Ignoring {path}. {reason}");
            return [];
        }
    }
}
