using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Settings;
using Baton.Deployment;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Reads and checks the file of <c>baton deploy</c>. The templates and hooks check the values of azd's settings.</summary>
internal sealed partial class PairFileReader(string path, Checkout checkout)
{
    /// <exception cref="DeploymentException">The file cannot be read, or is invalid.</exception>
    public PairFile Read()
    {
        try
        {
            return Parse(File.ReadAllText(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new DeploymentException($"{path} cannot be read: {e.Message} deploy/pair.example.jsonc is an example.", e);
        }
    }

    /// <exception cref="DeploymentException">The text is invalid.</exception>
    public PairFile Parse(string text)
    {
        if (!JsonFile.TryParse<FileJson>(text, out var json, out var problem))
        {
            throw new DeploymentException($"{path}: {problem}");
        }

        RefuseUnknown(
            "", json.Unknown, "subscription, tenant, name, first, second, thirdRegion, alertEmail, rpo, witness, pairName and settings");
        RefuseUnknown("witness.", json.Witness?.Unknown, "enabled and environment");
        RefuseUnknown("pairName.", json.PairName?.Unknown, "enabled, environment and host");
        var shared = Settings("settings", json.Settings, isShared: true);
        shared.TryAdd("BATON_ALERT_EMAIL", AlertEmail(json.AlertEmail));
        var prefix = json.Name is null ? "baton" : EnvironmentName("name", json.Name);
        var maxLagMs = json.Rpo is { } rpo ? MaxLag(TextOf("rpo", rpo)) : 0;
        var file = new PairFile(
            Id("subscription", json.Subscription),
            Cluster("first", json.First, $"{prefix}-a", shared),
            Cluster("second", json.Second, $"{prefix}-b", shared))
        {
            Tenant = json.Tenant is null ? null : Id("tenant", json.Tenant),
            MaxLagMs = maxLagMs,
            HasRpo = json.Rpo is not null,
            Witness = json.Witness?.Enabled ?? maxLagMs == 0
                ? InThirdRegion(Checkout.WitnessProject, "witness", json.Witness?.Environment ?? $"{prefix}-witness")
                : null,
            PairName = json.PairName?.Enabled ?? true
                ? InThirdRegion(Checkout.NameProject, "pairName", json.PairName?.Environment ?? $"{prefix}-pair")
                : null,
            PairHost = json.PairName?.Host,
            Tags = shared.GetValueOrDefault("BATON_TAGS"),
        };
        Check(file);
        return file;

        AzdEnvironment InThirdRegion(string project, string key, string name) =>
            new(project, EnvironmentName($"{key}.environment", name), Region("thirdRegion", json.ThirdRegion));
    }

    private void Check(PairFile file)
    {
        var first = file.First.Environment;
        var second = file.Second.Environment;
        if (second.Region == first.Region)
        {
            throw Invalid("second.region", second.Region, "that is the first cluster's region. Give another one.");
        }

        if ((file.Witness ?? file.PairName)?.Region is { } third && (third == first.Region || third == second.Region))
        {
            throw Invalid("thirdRegion", third, "that is a cluster's region, and would be lost with it. Give another one.");
        }

        string?[] names = [first.Name, second.Name, file.Witness?.Name, file.PairName?.Name];
        if (names.OfType<string>().CountBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(n => n.Value > 1).Key is { } same)
        {
            throw Invalid("environment", same, "two parts of the pair have it. Each needs its own.");
        }

        if (file is { Witness: not null, MaxLagMs: not 0 })
        {
            throw Invalid("witness.enabled", "true", "a witness needs RPO 0. Remove this key or rpo.");
        }

        if (file.PairHost is { } host && (file.PairName is null || Uri.CheckHostName(host) != UriHostNameType.Dns))
        {
            throw Invalid("pairName.host", host, "give a DNS name without a port, and only for a name that is enabled.");
        }
    }

    private ClusterEntry Cluster(string key, ClusterJson? json, string defaultName, Dictionary<string, string> shared)
    {
        RefuseUnknown($"{key}.", json?.Unknown, "region, environment and settings");
        var name = EnvironmentName($"{key}.environment", json?.Environment ?? defaultName);
        var settings = Settings($"{key}.settings", json?.Settings, isShared: false);
        foreach (var (setting, value) in shared)
        {
            settings.TryAdd(setting, value);
        }

        return new(new(Checkout.ClusterProject, name, Region($"{key}.region", json?.Region)), settings);
    }

    private Dictionary<string, string> Settings(string key, Dictionary<string, JsonElement>? json, bool isShared)
    {
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in json ?? new(StringComparer.Ordinal))
        {
            // The value may be a secret.
            if (ClusterSettings.WhyNotInFile(name, isShared, checkout) is { } why)
            {
                throw new DeploymentException($"{path}: {key}.{name} {why}");
            }

            settings[name] = TextOf($"{key}.{name}", value);
        }

        return settings;
    }

    private string TextOf(string key, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String when !value.GetString()!.Any(char.IsControl) => value.GetString()!,
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        _ => throw Invalid(key, value.GetRawText(), "give one line of text, a number, true or false."),
    };

    private long? MaxLag(string text)
    {
        if (text == "off")
        {
            return null;
        }

        return DurationText.TryParse(text, DurationText.Millisecond, out var ms, out _, MirrorConfiguration.LargestMaxLagMs)
            ? ms
            : throw Invalid("rpo", text, "give 0, a duration such as \"5s\", or \"off\".");
    }

    private string AlertEmail(string? text) => text is not null && (text.Length == 0 || Addresses().IsMatch(text))
        ? text
        : throw Invalid("alertEmail", text, "give the addresses that get the alerts, separated by commas, or \"\" for none.");

    private string Id(string key, string? text) =>
        Guid.TryParseExact(text, "D", out var id) && id != Guid.Empty ? $"{id}" : throw Invalid(key, text, "give its id, a GUID.");

    // Azure accepts both "East US" and "eastus".
    private string Region(string key, string? text) =>
        text?.Replace(" ", "", StringComparison.Ordinal) is { Length: > 0 } name && name.All(char.IsAsciiLetterOrDigit)
            ? name.ToLowerInvariant()
            : throw Invalid(key, text, "give an Azure region, such as eastus.");

    private string EnvironmentName(string key, string text) =>
        Name().IsMatch(text) ? text : throw Invalid(key, text, "give up to 40 letters, digits, dashes, dots and underscores.");

    private void RefuseUnknown(string prefix, Dictionary<string, JsonElement>? unknown, string known)
    {
        if (unknown?.Keys.FirstOrDefault() is { } key)
        {
            throw new DeploymentException($"{path}: {prefix}{key} is unknown. The keys there are {known}.");
        }
    }

    private DeploymentException Invalid(string key, string? value, string fix) => new($"{path}: {SettingText.Line(key, value, fix)}");

    [GeneratedRegex(@"\A[A-Za-z0-9]([A-Za-z0-9._-]{0,38}[A-Za-z0-9])?\z", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Name();

    [GeneratedRegex(@"\A[^\s@,]+@[^\s@,]+( *, *[^\s@,]+@[^\s@,]+)*\z", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Addresses();

    private sealed record FileJson(
        string? Subscription,
        string? Tenant,
        string? Name,
        ClusterJson? First,
        ClusterJson? Second,
        string? ThirdRegion,
        string? AlertEmail,
        JsonElement? Rpo,
        WitnessJson? Witness,
        NameJson? PairName,
        Dictionary<string, JsonElement>? Settings)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Unknown { get; set; }
    }

    private sealed record ClusterJson(string? Region, string? Environment, Dictionary<string, JsonElement>? Settings)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Unknown { get; set; }
    }

    private sealed record WitnessJson(bool? Enabled, string? Environment)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Unknown { get; set; }
    }

    private sealed record NameJson(bool? Enabled, string? Environment, string? Host)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Unknown { get; set; }
    }
}
