using System.Text.Json.Nodes;
using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;

namespace Baton.Deployment.Settings;

/// <summary>
/// <c>azd env refresh</c> restores only outputs, and a template may have only 64. So further settings share the output
/// <c>BATON_PACKED_SETTINGS</c>. <c>BATON_UNPACKED_SETTINGS</c> is the last value of it that this environment has applied.
/// </summary>
public static class PackedSettings
{
    private const string Packed = "BATON_PACKED_SETTINGS";
    private const string Unpacked = "BATON_UNPACKED_SETTINGS";

    /// <summary>The settings in a value of that output.</summary>
    public static IReadOnlyDictionary<string, string> Decode(string packed) =>
        JsonNode.Parse(Convert.FromBase64String(packed))!["settings"]!.AsObject()
            .ToDictionary(setting => setting.Key, setting => $"{setting.Value}", StringComparer.Ordinal);

    /// <summary>The outputs of a provisioning, whose packed settings are among them already, with the mark that says so.</summary>
    public static IReadOnlyDictionary<string, string> AsUnpacked(AzdSettings outputs) =>
        new Dictionary<string, string>(outputs.Values, StringComparer.Ordinal) { [Unpacked] = outputs[Packed] };

    /// <summary>Takes the settings that the environment lacks, and those that another machine has changed.</summary>
    internal static async Task UnpackAsync(HookContext hook)
    {
        var settings = hook.Settings;
        if (!IsNew(hook))
        {
            return;
        }

        var seen = settings.Has(Unpacked) ? Decode(settings[Unpacked]) : null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal) { [Unpacked] = settings[Packed] };
        var replaced = "";
        foreach (var (name, value) in Decode(settings[Packed]))
        {
            if (!settings.Values.ContainsKey(name))
            {
                values[name] = value;
            }
            else if (seen is not null && value != settings[name] && value != seen.GetValueOrDefault(name))
            {
                replaced += $"{name} was \"{settings[name]}\" here, and is now \"{value}\" as in the cluster's last provisioning.\n";
                values[name] = value;
            }
        }

        await hook.SetAsync(values);

        // The replaced value may be outdated, or a change that was made after the refresh. Only the operator knows.
        if (replaced.Length > 0)
        {
            throw new DeploymentException($"{replaced}Nothing was changed in Azure. Repeat your own changes, if any, and run azd again.");
        }
    }

    /// <summary>Takes all settings of the provisioning that this environment has just made.</summary>
    internal static async Task TakeProvisionedAsync(HookContext hook)
    {
        if (IsNew(hook))
        {
            var values = Decode(hook.Settings[Packed]).ToDictionary(StringComparer.Ordinal);
            values[Unpacked] = hook.Settings[Packed];
            await hook.SetAsync(values);
        }
    }

    private static bool IsNew(HookContext hook) => hook.Settings.Has(Packed) && hook.Settings[Packed] != hook.Settings[Unpacked];
}
