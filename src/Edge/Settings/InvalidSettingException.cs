using Baton.Core.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>A setting that a program cannot start with. Says its name, its value (never a secret's) and what to write instead.</summary>
public sealed class InvalidSettingException(string name, string? value, string fix)
    : OptionsValidationException(name, typeof(string), [SettingText.Line(name, value, fix)])
{
    /// <summary>Stands for the value of a secret.</summary>
    public const string Hidden = "(hidden)";
}
