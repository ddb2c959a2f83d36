using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Runtime.Settings;

/// <summary>Parses the JSON files that people edit. Comments and trailing commas are allowed, as in <c>appsettings.json</c>.</summary>
public static class JsonFile
{
    private static readonly JsonSerializerOptions Options = new(BatonJson.Options)
    {
        AllowTrailingCommas = true,
        ReadCommentHandling = JsonCommentHandling.Skip,
    };

    /// <summary>Parses a file's text. A field that is left out is null, whatever its type says.</summary>
    /// <param name="text">The text.</param>
    /// <param name="value">What it holds.</param>
    /// <param name="problem">What is wrong, and where. It quotes no value, unlike the parser's message: the file may hold secrets.</param>
    public static bool TryParse<T>(string text, [NotNullWhen(true)] out T? value, [NotNullWhen(false)] out string? problem)
        where T : class
    {
        value = null;
        problem = SyntaxProblem(text);
        if (problem is not null)
        {
            return false;
        }

        try
        {
            value = JsonSerializer.Deserialize<T>(text, Options)!;
            return true;
        }
        catch (JsonException e)
        {
            problem = $"'{e.Path?.TrimStart('$', '.')}' on line {e.LineNumber + 1} has the wrong kind of value.";
            return false;
        }
    }

    private static string? SyntaxProblem(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return "it is empty.";
        }

        try
        {
            using var document = JsonSerializer.Deserialize<JsonDocument>(text, Options);
            return document?.RootElement.ValueKind == JsonValueKind.Object ? null : "it is not a JSON object.";
        }
        catch (JsonException e)
        {
            return $"line {e.LineNumber + 1}, column {e.BytePositionInLine + 1} is not valid JSON. "
                + "Check the double quotes, commas and braces there, and write a backslash as \\\\.";
        }
    }
}
