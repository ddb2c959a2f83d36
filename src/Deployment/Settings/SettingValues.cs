using System.Text.RegularExpressions;
using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;
using Baton.Deployment.Secrets;
using Baton.Deployment.Sizes;

namespace Baton.Deployment.Settings;

/// <summary>Refuses values that Azure would refuse only halfway, or not at all.</summary>
internal static class SettingValues
{
    private const string Email = """[^\]\s@,;<>"\\]+@[\p{L}0-9-]+(\.[\p{L}0-9-]+)+""";
    private const string Host = @"[A-Za-z0-9][A-Za-z0-9_-]{0,62}(\.[A-Za-z0-9][A-Za-z0-9_-]{0,62})*\.?";
    private const string Byte = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

    private static readonly (string Name, string Pattern, string Advice)[] Formats =
    [
        // azd puts the value into JSON without escaping it. infra/tags.bicep checks the rest, also for the witness.
        ("BATON_TAGS", """[^"\\]*""", "Write name=value;name=value, without double quotes or backslashes."),
        ("BATON_ALERT_EMAIL", $"{Email}( *, *{Email})*", "Give e-mail addresses, separated by commas."),
        ("BATON_HELD_NODES", "0|1", "Give 1 to keep node-0 on its version, or 0."),
        ("BATON_PURGE_PROTECTION", "true|false", "Give true or false."),
        ("BATON_SECRET_EXPIRY_DAYS", "0|[1-9][0-9]{0,2}", "Give 1 to 999 days, or 0 for no expiry."),
        ("BATON_HOOK_TIMEOUT", "[0-9]{1,5}", "Give seconds, such as 900."),
        ("BATON_NETWORK", Byte, "Give a number from 0 to 255. The cluster's network is 10.NUMBER.0.0/16."),
        ("BATON_SERVICE_CIDR", $@"({Byte}\.){{3}}0/(1[3-9]|2[0-4])", "Give an unused range from /13 to /24, such as 172.16.0.0/16."),
        ("BATON_OUTBOUND_TYPE", "loadBalancer|userDefinedRouting|userAssignedNATGateway",
            "Give loadBalancer, userDefinedRouting or userAssignedNATGateway."),
        ("BATON_KAFKA", "true|false", "Give true to open the Kafka port, or false."),
        ("BATON_KAFKA_HOST", Host, "Give a DNS name without scheme or port, such as kafka-a.example.com."),
        ("BATON_KAFKA_PAIR_HOST", Host, "Give a DNS name without scheme or port, such as kafka.example.com."),
        ("BATON_PAIRED", "true|false", "Give true if this cluster is one of a pair, or false."),
        ("BATON_SERVICE_BUS_EXTENSION", @"[0-9]+(\.[0-9]+){2}(-[0-9A-Za-z.-]+)?", "Give a package's version, such as 5.7.0."),
    ];

    private static readonly string[] ResourceIds =
    [
        "BATON_PEER_NETWORK_ID", "BATON_WITNESS_ID", "BATON_ALERT_ACTION_GROUP_ID", "BATON_DNS_ZONES",
        "BATON_NODE_SUBNET_ID", "BATON_GATEWAY_SUBNET_ID", "BATON_CONTROL_PLANE_SUBNET_ID", "BATON_ENDPOINT_SUBNET_ID",
    ];

    public static Task CheckAsync(HookContext hook)
    {
        var settings = hook.Settings;

        // An empty value stands for the default.
        foreach (var (name, pattern, advice) in Formats.Where(format => settings.Has(format.Name)))
        {
            if (!Regex.IsMatch(settings[name], $@"\A({pattern})\z", RegexOptions.NonBacktracking))
            {
                throw settings.Invalid(name, advice);
            }
        }

        // Git Bash takes an argument that begins with a slash for a file, so azd stores C:/Program Files/Git/subscriptions/...
        if (ResourceIds.FirstOrDefault(name => settings[name] is [_, ':', ..]) is { } mangled)
        {
            throw new DeploymentException($"""
                {mangled} is {settings[mangled]}. Git Bash has turned that resource id into a Windows path. Run:
                export MSYS2_ARG_CONV_EXCL='/subscriptions/'
                azd env set {mangled} /subscriptions/...
                """);
        }

        CheckPairHost(settings);
        CheckHeldNode(settings);
        foreach (var warning in SizeCheck.Run(settings))
        {
            hook.Warn(warning);
        }

        return Task.CompletedTask;
    }

    private static void CheckPairHost(AzdSettings settings)
    {
        var pairHost = settings["BATON_KAFKA_PAIR_HOST"];
        if (pairHost.Length > 0 && pairHost.Equals(settings["BATON_KAFKA_HOST"], StringComparison.OrdinalIgnoreCase))
        {
            throw new DeploymentException(
                $"BATON_KAFKA_PAIR_HOST is {pairHost}, and so is BATON_KAFKA_HOST. That one must always lead to this cluster. "
                + "Give the pair another name.");
        }
    }

    private static void CheckHeldNode(AzdSettings settings)
    {
        if (settings["BATON_HELD_NODES"] != "1")
        {
            return;
        }

        if (!settings.Has("AZURE_AKS_CLUSTER_NAME"))
        {
            throw new DeploymentException("BATON_HELD_NODES is 1, but this environment has no cluster to upgrade. Set it to 0.");
        }

        if (settings["BATON_NODES"] == "1")
        {
            throw new DeploymentException("BATON_HELD_NODES is 1, and so is BATON_NODES. No node would be upgraded. Set it to 0.");
        }

        var rotations = SharedSecret.All.Select(secret => secret.AlternateVariable).Append("BATON_TLS_OTHER_CA");
        if (rotations.FirstOrDefault(settings.Has) is { } name)
        {
            throw new DeploymentException(
                $"BATON_HELD_NODES is 1, and {name} is set. The held node does not restart, so the rotation would lock it out. "
                + "Rotate before or after the upgrade.");
        }
    }
}
