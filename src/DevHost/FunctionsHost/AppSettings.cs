using System.Text.RegularExpressions;

namespace Baton.DevHost.FunctionsHost;

/// <summary>The app is wrong, or does not start. The message says what and what to do.</summary>
public sealed class InvalidFunctionAppException(string message, Exception? innerException = null) : Exception(message, innerException);

/// <summary>The app's settings, with this process's environment behind them, as in Azure.</summary>
internal sealed partial class AppSettings(IReadOnlyDictionary<string, string> settings)
{
    public IReadOnlyDictionary<string, string> Own => settings;

    public string? Find(string name) => settings.TryGetValue(name, out var value) ? value : Environment.GetEnvironmentVariable(name);

    /// <summary>Whether the function's trigger is stopped.</summary>
    public bool Disables(string function) => Find($"AzureWebJobs.{function}.Disabled")?.ToUpperInvariant() is "TRUE" or "1";

    /// <summary>Expands <c>%NAME%</c>.</summary>
    public string Expand(string text) => Reference().Replace(
        text,
        match => Find(match.Groups["name"].Value)
            ?? throw new InvalidFunctionAppException(
                $"The setting '{match.Groups["name"].Value}' of \"{text}\" is not set. Set it in the app settings."));

    [GeneratedRegex("%(?<name>[^%]+)%", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Reference();
}
