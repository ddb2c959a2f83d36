using Baton.Core.Runtime.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>A program of a cluster.</summary>
public enum ServerKind
{
    /// <summary>The function app.</summary>
    ControlPlane,

    /// <summary>A node.</summary>
    Node,

    /// <summary>A gateway.</summary>
    Gateway,
}

/// <summary>
/// The settings that Baton no longer has. Ignoring one would silently change behaviour, so the program that read it refuses to start.
/// Other programs ignore it, since they may share their variables. The hooks' <c>SettingValues</c> does the same for azd's settings.
/// </summary>
public static class RemovedSettings
{
    private static readonly Row[] Table =
    [
        new(
            ServerKind.ControlPlane,
            "Cluster:RequireNodeSecret",
            Harmless: "true",
            "nodes must now always send Cluster:Secret, as they have since 0.3.0. Set it to true, or remove it."),
        new(
            ServerKind.Gateway,
            "ControlPlane:Key",
            Harmless: null,
            "a gateway no longer takes the function key. Set Cluster:GatewaySecret on the control plane and then on the gateways, "
                + "remove this setting from them, and rotate the key.",
            IsSecret: true),
        new(
            ServerKind.ControlPlane,
            "Replication:RefuseWritesWhenSuperseded",
            Harmless: "true",
            "a primary that was replaced, or may have been, always rejects writes. Remove it. After an outage of both clusters, "
                + "`baton confirm-primary` lets the primary go on without its secondary."),
        new(
            ServerKind.Gateway,
            "Kafka:PairNameShared",
            Harmless: null,
            "Cluster:Paired replaces it. Give that the same value on the control plane and the gateways.",
            Successor: "Cluster:Paired"),
        new(
            ServerKind.Gateway,
            "Kafka:RedirectsReaders",
            Harmless: "true",
            "a secondary now serves its own copy only to clients that ask for it. Give those only its address, and a client.id that "
                + "begins with baton-read-copy. Then remove this setting."),
        new(
            ServerKind.Node,
            "Node:UseJournal",
            Harmless: "true",
            "every log now goes through the journal, which an older log enters when it opens. Remove it."),
    ];

    /// <summary>Call it after the values are trimmed. An empty value counts as none.</summary>
    /// <exception cref="OptionsValidationException">It names each removed setting, and the step to take.</exception>
    public static void RejectRemovedSettings(this IConfiguration configuration, ServerKind server)
    {
        var problems = (
            from row in Table
            where row.Server == server
            let value = configuration[row.Name]
            let harmless = row.Successor is null ? row.Harmless : configuration[row.Successor]
            where !string.IsNullOrEmpty(value) && !value.Equals(harmless, StringComparison.OrdinalIgnoreCase)
            select SettingText.Line(row.Name, row.IsSecret ? InvalidSettingException.Hidden : value, row.Step)).ToList();
        if (problems.Count > 0)
        {
            throw new OptionsValidationException(nameof(RemovedSettings), typeof(string), problems);
        }
    }

    /// <summary>
    /// A removed setting. <c>Harmless</c> is the value that asks for what Baton now always does. The value of its <c>Successor</c> is
    /// harmless too, so that one configuration serves both releases during an upgrade.
    /// </summary>
    private sealed record Row(
        ServerKind Server, string Name, string? Harmless, string Step, bool IsSecret = false, string? Successor = null);
}
