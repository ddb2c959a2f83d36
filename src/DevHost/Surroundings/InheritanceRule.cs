using System.IO.Enumeration;
using Baton.Edge.Settings;

namespace Baton.DevHost.Surroundings;

/// <summary>
/// A local cluster starts in an application's folder and shell. It takes Baton's settings and the machine's variables from them, and
/// nothing that configures the application. <c>docs/reference/settings.md</c> states this rule for users.
/// </summary>
internal static class InheritanceRule
{
    private const string LogLevels = "Logging:LogLevel:";

    /// <summary>Azure's setting that stops one function's trigger. An application's own names none of Baton's functions.</summary>
    private const string DisabledFunction = "AzureWebJobs.*.Disabled";

    /// <summary>The settings of nodes and gateways. An application may have keys of its own in these sections.</summary>
    private static readonly string[] Settings =
    [
        "Cdc:*", "Cluster:*", "Follow:*", "Gateway:*", "Kafka:*", "Metadata:*", "Mirror:*", "Node:*", "Oidc:*", "Replicas:*", "Tls:*",
        "Wal:*", "Storage:Max*", "AzureMonitor:PerChannelMetrics",
    ];

    /// <summary>The control plane's settings, and the log levels, which every application's file has.</summary>
    private static readonly string[] SettingsOnlyInVariables =
    [
        "Broadcasts:*", "Failover:*", "ForceUpdate:*", "History:*", "Hooks:*", "Placement:*", "Reconcile:*", "Recovery:*",
        "Route:*", $"{LogLevels}*",
    ];

    /// <summary>Names without a section that configure or instrument an application. Most are also read behind <c>DOTNET_</c>.</summary>
    private static readonly string[] ApplicationVariables =
    [
        // ASP.NET Core and the generic host
        "ASPNETCORE_*", "URLS", "HTTP_PORTS", "HTTPS_PORT*", "PreferHostingUrls", "AllowedHosts", "FORWARDEDHEADERS_*", "ENVIRONMENT",
        "ApplicationName", "ContentRoot", "WebRoot", "HostingStartup*", "StartupTimeoutSeconds", "ShutdownTimeoutSeconds",

        // dotnet watch, debuggers, profilers and coverage
        "STARTUP_HOOKS", "ADDITIONAL_DEPS", "SHARED_STORE", "DOTNET_WATCH*", "HOTRELOAD_*", "MODIFIABLE_ASSEMBLIES", "DiagnosticPorts",
        "DefaultDiagnosticPortSuspend", "CORECLR_*", "COR_*", "ENABLE_PROFILING", "PROFILER*", "DEBUG",

        // Azure Functions, App Service and the application's own Azurite
        "AzureWebJobs*", "AZURE_FUNCTIONS_*", "FUNCTIONS_*", "FunctionTimeout", "WEBSITE*", "WEBJOBS_*", "APPSETTING_*", "APPINSIGHTS_*",
        "CONTAINER_NAME", "AZURITE_ACCOUNTS", "AZURITE_DB",
    ];

    /// <summary>These categories log, as Information, the addresses that the cluster waits for.</summary>
    private static readonly string[] ReadinessCategories = ["Default", "Baton.Gateway", "Baton.Node.Cluster.Leadership.Membership"];

    /// <summary>The setting that a variable stands for.</summary>
    public static string KeyOf(string variable) => variable.Replace("__", ":", StringComparison.Ordinal);

    /// <summary>Whether the servers get an environment variable.</summary>
    public static bool TakesVariable(string name, string value)
    {
        if (KeyVaultReferences.IsReference(value))
        {
            return false;
        }

        if (Matches([DisabledFunction], name))
        {
            return true;
        }

        var key = KeyOf(name);
        var hasSection = key.IndexOf(':', StringComparison.Ordinal) > 0;
        return hasSection
            ? (Matches(Settings, key) || Matches(SettingsOnlyInVariables, key)) && !IsApplicationKey(key) && !HidesReadiness(key, value)
            : !Matches(ApplicationVariables, key) && !Matches(ApplicationVariables.Select(pattern => $"DOTNET_{pattern}"), key);
    }

    /// <summary>Whether nodes and gateways get a value of the current folder's <c>appsettings.json</c>.</summary>
    public static bool TakesFromFile(string key, string value) =>
        Matches(Settings, key) && !IsApplicationKey(key) && !KeyVaultReferences.IsReference(value)
        && key.Split(':') is [_, var name] && name.All(char.IsAsciiLetterOrDigit);

    /// <summary>A key in one of Baton's sections that is like none of its settings. The servers would refuse to start with it.</summary>
    public static bool IsApplicationKey(string key) => UnknownSettings.IsUnknown(key) && !UnknownSettings.IsMisspelt(key);

    /// <summary>Beside a setting that only clients have, a certificate is the client's and not the listener's.</summary>
    public static bool IsClientCertificate(string key, IEnumerable<string> keysOfFile) =>
        Matches(["Kafka:Certificate*", "Kafka:KeyFile"], key)
        && keysOfFile.Any(other => Matches(["Kafka:BootstrapServers", "Kafka:GroupId"], other));

    private static bool HidesReadiness(string key, string value) =>
        key.StartsWith(LogLevels, StringComparison.OrdinalIgnoreCase)
        && Enum.TryParse<LogLevel>(value, ignoreCase: true, out var level) && level > LogLevel.Information
        && ReadinessCategories.Any(category => Matches([$"{key[LogLevels.Length..]}*"], category));

    private static bool Matches(IEnumerable<string> patterns, string key) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, key, ignoreCase: true));
}
