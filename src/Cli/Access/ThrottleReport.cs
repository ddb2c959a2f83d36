using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Access;

/// <summary>Whom the gateway at the saved address has throttled. Gateways do not register, so others cannot be asked.</summary>
/// <param name="View">Null if that is unknown.</param>
/// <param name="Failure">Why it is unknown.</param>
internal sealed record ThrottleReport(ThrottledView? View, string? Failure)
{
    private const int MaxRows = 20;

    /// <summary>A failure does not fail the command, of whose output this is only a part.</summary>
    public static async Task<ThrottleReport> ReadAsync(ClusterApi cluster, CancellationToken ct)
    {
        try
        {
            return new(await cluster.GatewayAsync(StatusRoutes.ReadThrottled, ct), null);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return new(null, e.Message);
        }
    }

    /// <summary>Such as <c>client id app of user ann</c>.</summary>
    public static string NameOf(ThrottledClient client) =>
        $"{(client.ClientId.Length > 0 ? $"client id {client.ClientId} of " : "")}user {client.User}";

    /// <summary>The clients that this quota has throttled; null if there is none.</summary>
    public ThrottledView? By(Quota quota) => Where(client => client.Quota == quota);

    /// <summary>The throttled consumers that have the client id of a member; null if there is none. A member's user is not known.</summary>
    public ThrottledView? In(GroupView group)
    {
        var clientIds = group.Members.Select(member => member.ClientId).ToHashSet(StringComparer.Ordinal);
        return Where(client => client.Quota.Key == Quota.Consume && clientIds.Contains(client.ClientId));
    }

    /// <summary>Adds <c>throttled</c> to an object, unless there is nobody.</summary>
    public static JsonNode Add(JsonNode json, ThrottledView? throttled)
    {
        if (throttled is not null)
        {
            json["throttled"] = JsonSerializer.SerializeToNode(throttled, BatonJson.Options);
        }

        return json;
    }

    /// <summary>Prints a line for each group with throttled members.</summary>
    public void Print(Output output, IEnumerable<(string Name, GroupView Group)> groups)
    {
        var found = groups.Select(g => (g.Name, In(g.Group)?.Clients)).Where(g => g.Clients is not null).ToList();
        if (found.Count > 0)
        {
            output.Line("");
            output.Line(Printable.Plain($"Throttled in the last minute at gateway {View!.GatewayId}, by the client ids of members:"));
        }

        foreach (var (name, clients) in found)
        {
            var all = clients!.Select(c => $"{NameOf(c)} ({Lines.Bytes(c.Quota.BytesPerSecond ?? 0)}/s for {c.Quota.Entity()})");
            output.Line(Printable.Plain($"  throttled: group {name}, {InWords.Few([.. all])}"));
        }
    }

    /// <summary>Prints all clients, or that there is none, or why they are unknown.</summary>
    public void Print(Output output)
    {
        output.Line("");
        if (View is not { GatewayId: var gateway, Clients: var clients })
        {
            output.Line(Printable.Plain($"Who is throttled is unknown. {Failure}"));
            return;
        }

        var who = clients.Count == 0 && View.IsComplete ? "nobody" : "these clients";
        output.Line(Printable.Plain($"Gateway {gateway} throttled {who} in the last minute. No other gateway was asked."));
        foreach (var client in clients.Take(MaxRows))
        {
            var last = Lines.Span(client.ThrottleMs);
            output.Line(Printable.Plain($"  throttled: {NameOf(client)}, last for {last}, by {QuotaCommands.TextOf(client.Quota)}"));
        }

        if (clients.Count > MaxRows)
        {
            output.Line($"  and {Lines.Number(clients.Count - MaxRows)} more: --json");
        }

        if (!View.IsComplete)
        {
            output.Line("  and more than the gateway lists");
        }
    }

    private ThrottledView? Where(Func<ThrottledClient, bool> matches) =>
        View?.Clients.Where(matches).ToList() is { Count: > 0 } clients ? View with { Clients = clients } : null;
}
