using System.Net;
using Baton.Core.Runtime.Settings;
using Baton.Edge.Hosting;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>What is wrong with a section of settings. Each says the setting, its value (never a secret's) and the fix.</summary>
public sealed class SettingProblems
{
    private readonly List<string> _problems = [];

    /// <summary>One more, in words of its own.</summary>
    public void Add(string problem) => _problems.Add(problem);

    /// <summary>One more: <paramref name="setting"/> is <paramref name="value"/>, and <paramref name="fix"/> helps.</summary>
    public void Add(string setting, string value, string fix) => Add(SettingText.Line(setting, value, fix));

    /// <summary>A number has to be from <paramref name="least"/> to <paramref name="most"/>.</summary>
    public void CheckRange(string setting, long value, long least, long most)
    {
        if (SettingRange.ProblemOf(setting, value, least, most) is { } problem)
        {
            Add(problem);
        }
    }

    /// <summary>A secret has to be long enough.</summary>
    /// <param name="setting">Its name.</param>
    /// <param name="value">The secret.</param>
    /// <param name="fix">What to give instead of a short one.</param>
    /// <param name="sent">Whether one of Baton's programs shows it to another.</param>
    public void CheckSecret(string setting, string value, string fix, bool sent = true)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (value.Length < SecretForm.MinLength)
        {
            Add($"{setting} has {value.Length} characters: {fix}");
        }
        else if (sent)
        {
            CheckSendable(setting, value);
        }
    }

    /// <summary>A secret that may be absent has to be long enough. The parameters are those of <see cref="CheckSecret"/>.</summary>
    public void CheckOptionalSecret(string setting, string? value, bool sent = true)
    {
        if (!string.IsNullOrEmpty(value))
        {
            CheckSecret(setting, value, $"give a random secret of at least {SecretForm.MinLength}.", sent);
        }
    }

    /// <summary>Two different secrets must not share a value, and neither may their alternates.</summary>
    /// <param name="one">The settings of one secret.</param>
    /// <param name="other">Those of the other.</param>
    /// <param name="risk">What a shared value would allow.</param>
    public void CheckDistinct((string Setting, string? Value)[] one, (string Setting, string? Value)[] other, string risk) =>
        _problems.AddRange(
            from a in one
            from b in other
            where !string.IsNullOrEmpty(a.Value) && string.Equals(a.Value, b.Value, StringComparison.Ordinal)
            select $"{a.Setting} equals {b.Setting}: {risk}; use different secrets.");

    /// <summary>What Baton's programs show each other has to fit into a header.</summary>
    public void CheckSendable(string setting, string value)
    {
        if (!SecretForm.IsSendable(value))
        {
            Add($"{setting} has characters that are not valid in an HTTP header: give a secret of ASCII letters, digits and punctuation.");
        }
    }

    /// <summary>The address that is listened on; null where there is none.</summary>
    public IPAddress? CheckListenAddress(string setting, string value)
    {
        if (IPAddress.TryParse(value, out var address))
        {
            return address;
        }

        Add(setting, value, "give an IP address such as 127.0.0.1 or 0.0.0.0.");
        return null;
    }

    /// <summary>A form of <see cref="LogOutput"/>.</summary>
    public void CheckLogFormat(string setting, string value)
    {
        if (value is not (LogOutput.Text or LogOutput.Json))
        {
            Add(setting, value, $"give {LogOutput.Text} or {LogOutput.Json}.");
        }
    }

    /// <summary>What the check of the section ends with.</summary>
    public ValidateOptionsResult Result() => _problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(_problems);
}
