using System.Text.Encodings.Web;

namespace Baton.Core.Runtime.Settings;

/// <summary>How every program tells of a setting that does not fit: on one line, with its name, its value and the fix.</summary>
public static class SettingText
{
    private const int ShownCharacters = 60;

    /// <summary>The line. The value of a secret has no place in it.</summary>
    /// <param name="name">The setting's name.</param>
    /// <param name="value">What it is; null where it is missing.</param>
    /// <param name="fix">What to write instead.</param>
    public static string Line(string name, string? value, string fix) => $"{name} is {(value is null ? "missing" : Shown(value))}: {fix}";

    /// <summary>A value in quotes: cut short, without line breaks, and without keys that somebody put into it.</summary>
    private static string Shown(string value)
    {
        var text = KeysInText.Hide(value);
        var cut = text.Length > ShownCharacters;
        return $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(cut ? text[..ShownCharacters] : text)}{(cut ? "…" : "")}\"";
    }
}
