using Baton.Edge.Settings;
using Microsoft.Extensions.Configuration;

namespace Baton.Edge.Tls;

/// <summary>A setting or command-line option, with the name that errors use. It may hold PEM text, which has line breaks.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value; empty if it is not set.</param>
public readonly record struct TlsSetting(string Name, string Value)
{
    /// <summary>The configuration section.</summary>
    public const string Section = "Tls";

    internal bool IsSet => Value.Length > 0;

    internal static TlsSetting Read(IConfiguration configuration, string name) => new(name, configuration[name] ?? "");

    /// <summary>The error for this setting. PEM text may hold a key, and is not shown.</summary>
    internal InvalidSettingException Invalid(string fix) =>
        new(Name, Value.Contains("-----", StringComparison.Ordinal) ? InvalidSettingException.Hidden : Value, fix);

    /// <summary>The value as the path of a file.</summary>
    internal string ExistingFile() => File.Exists(Value) ? Value : throw Invalid("give the path of an existing PEM file.");
}
