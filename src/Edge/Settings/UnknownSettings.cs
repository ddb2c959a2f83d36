using Baton.Core.Runtime.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>Refuses a name in one of Baton's sections that no program knows. Ignoring it could leave a safety setting off.</summary>
public static class UnknownSettings
{
    /// <summary>The templates of 0.11.0 set it to true, and this release must start under them. The next one can refuse it.</summary>
    private const string SetByPreviousTemplates = "Cluster:RequireNodeSecret";

    /// <summary>Call it after the values are trimmed.</summary>
    /// <exception cref="OptionsValidationException">It has the lines of <see cref="Problems"/>.</exception>
    public static void RejectUnknownSettings(this IConfiguration configuration)
    {
        if (Problems(configuration.AsEnumerable()) is { Count: > 0 } problems)
        {
            throw new OptionsValidationException(nameof(UnknownSettings), typeof(string), problems);
        }
    }

    /// <summary>A line for each unknown setting, without its value, which may be a secret. An empty value counts as none.</summary>
    public static IReadOnlyList<string> Problems(IEnumerable<KeyValuePair<string, string?>> settings) =>
    [
        .. settings.Where(s => !string.IsNullOrEmpty(s.Value) && IsUnknown(s.Key) && !IsLeftover(s.Key, s.Value))
            .Select(s => s.Key)
            .Order(StringComparer.Ordinal)
            .Select(Describe),
    ];

    /// <summary>Whether <paramref name="key"/> is in one of Baton's sections, and no program reads it.</summary>
    public static bool IsUnknown(string key) =>
        key.Split(':', 2) is [var section, var name]
        && KnownSettings.BySection.TryGetValue(section, out var known)
        && !known.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether <paramref name="key"/> is unknown, and a typo of a setting of its section.</summary>
    public static bool IsMisspelt(string key) =>
        IsUnknown(key)
        && key.Split(':', 2) is [var section, var name]
        && KnownSettings.BySection[section].Any(known => Spelling.IsTypo(name, known));

    private static bool IsLeftover(string key, string value) =>
        key.Equals(SetByPreviousTemplates, StringComparison.OrdinalIgnoreCase)
        && value.Equals(bool.TrueString, StringComparison.OrdinalIgnoreCase);

    private static string Describe(string key) => Nearest(key) is { } meant
        ? $"{key} is not a setting. Did you mean {meant}?"
        : $"{key} is not a setting: remove it. See docs/reference/settings.md, and CHANGELOG.md for settings that are gone.";

    // Its own section comes first. A nested name, such as an element of an array, is compared by its first part.
    private static string? Nearest(string key)
    {
        var parts = key.Split(':');
        var sections = KnownSettings.BySection.OrderByDescending(s => s.Key.Equals(parts[0], StringComparison.OrdinalIgnoreCase));
        var candidates =
            from section in sections
            let name = Spelling.Closest(parts[1], section.Value)
            where name is not null
            select $"{section.Key}:{name}";
        return candidates.FirstOrDefault();
    }
}
