using System.CommandLine;
using Baton.Cli.Catalogue;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Settings;
using Baton.Core.Users;
using Spectre.Console;

namespace Baton.Cli.Users;

/// <summary><c>users quota</c> and <c>users quotas</c>.</summary>
internal static class QuotaCommands
{
    private static readonly Argument<string?> UserName =
        new("user") { Description = "The user, or oid:ID for a token. It need not exist yet.", Arity = ArgumentArity.ZeroOrOne };

    private static readonly Option<bool> DefaultUser = new("--default-user") { Description = "Each user that has no quota of its own." };

    private static readonly Option<string?> ClientId = new("--client-id") { Description = "A Kafka client.id.", HelpName = "id" };

    private static readonly Option<bool> DefaultClientId =
        new("--default-client-id") { Description = "Each client id that has no quota of its own." };

    private static readonly Option<string?> Produce =
        new("--produce") { Description = $"{Quota.Produce}: bytes a second, such as 10MiB, or off.", HelpName = "rate" };

    private static readonly Option<string?> Consume = new("--consume") { Description = $"{Quota.Consume}, likewise.", HelpName = "rate" };

    public static Command Set() => ClusterCommand.Create(
        "quota",
        "Limit the throughput of a user, a client id or a user's client id, at each gateway.",
        SetAsync,
        UserName,
        DefaultUser,
        ClientId,
        DefaultClientId,
        Produce,
        Consume,
        ClusterCommand.Reason);

    public static Command List() => ClusterCommand.Create("quotas", "List the quotas of users and client ids.", ListAsync);

    /// <summary>All quotas; null from a version without them.</summary>
    public static async Task<IReadOnlyList<Quota>?> ReadAsync(ClusterApi cluster, CancellationToken ct)
    {
        try
        {
            return (await MetadataClient.AskAsync<QuotasView>(cluster, "quotas", ct)).Quotas;
        }
        catch (Exception e) when (ClusterApi.IsUnknownRoute(e))
        {
            return null;
        }
    }

    /// <summary>Sets or removes quotas, all or none.</summary>
    public static async Task<MetadataCommandsResponse> WriteAsync(ClusterApi cluster, IReadOnlyList<Quota> quotas, CancellationToken ct)
    {
        try
        {
            return await MetadataClient.PostAsync<MetadataCommandsResponse>(cluster, "quotas", new AlterQuotasRequest(quotas), ct);
        }
        catch (Exception e) when (ClusterApi.IsUnknownRoute(e))
        {
            throw Unsupported();
        }
    }

    public static RefusedException Unsupported() => new("this cluster runs a version without quotas. Upgrade its nodes and gateways.");

    /// <summary>Such as <c>producer_byte_rate=1024 for user ann</c>.</summary>
    public static string TextOf(Quota quota) => $"{quota.Key}{(quota.BytesPerSecond is { } rate ? $"={rate}" : "")} for {quota.Entity()}";

    /// <summary>Prints a table below another one, if there are any quotas.</summary>
    public static void PrintAny(Asked asked, IReadOnlyList<Quota> quotas)
    {
        if (quotas.Count > 0)
        {
            asked.Say("");
            Print(asked, quotas);
        }
    }

    private static void Print(Asked asked, IReadOnlyList<Quota> quotas)
    {
        var table = Lines.Columns("USER", "CLIENT ID", "PRODUCE", "CONSUME");
        foreach (var same in quotas.GroupBy(quota => (quota.User, quota.ClientId)))
        {
            table.AddRow(Name(same.Key.User), Name(same.Key.ClientId), Rate(same, Quota.Produce), Rate(same, Quota.Consume));
        }

        asked.Output.Rows(table, "quota");

        static string Name(string? name) => name switch { null => "-", Quota.Default => "<default>", _ => Printable.Cell(name) };

        static string Rate(IEnumerable<Quota> same, string key) =>
            same.FirstOrDefault(quota => quota.Key == key)?.BytesPerSecond is { } rate ? $"{Lines.Bytes(rate)}/s" : "-";
    }

    private static async Task<int> ListAsync(Asked asked, CancellationToken ct)
    {
        var quotas = await ReadAsync(asked.Cluster, ct) ?? throw Unsupported();
        asked.Print(quotas, () => Print(asked, quotas));
        return ExitCode.Clean;
    }

    private static async Task<int> SetAsync(Asked asked, CancellationToken ct)
    {
        var parsed = asked.Parsed;
        var user = NameOf(parsed.GetValue(UserName), DefaultUser, parsed);
        var clientId = NameOf(parsed.GetValue(ClientId), DefaultClientId, parsed);
        List<Quota> changes = [.. ChangeOf(Quota.Produce, Produce), .. ChangeOf(Quota.Consume, Consume)];
        if (changes.Count == 0 || (user ?? clientId) is null)
        {
            throw new CannotLookException(
                "There is nothing to change.", "Give a user or --client-id, and --produce or --consume. `baton users quotas` lists them.");
        }

        await WriteAsync(asked.Cluster, changes, ct);
        asked.Print(changes, () => changes.ForEach(c => asked.Say($"{(c.BytesPerSecond is null ? "Removed" : "Set")} {TextOf(c)}.")));
        return ExitCode.Clean;

        Quota[] ChangeOf(string key, Option<string?> option) => parsed.GetValue(option) switch
        {
            null => [],
            "off" => [new(key, user, clientId)],
            var text => SizeText.TryParse(text, out var bytes, out var fix)
                ? [new(key, user, clientId, bytes)]
                : throw new RefusedException(Printable.Plain(SettingText.Line(option.Name, text, fix))),
        };
    }

    // An unset shell variable must not limit everyone. Unlike in an ACL, * is no wildcard.
    private static string? NameOf(string? name, Option<bool> isDefault, ParseResult parsed) => (name, parsed.GetValue(isDefault)) switch
    {
        (null, true) => Quota.Default,
        (not (Quota.Default or Acl.Wildcard), false) => name,
        _ => throw new CannotLookException($"The name is '{Printable.Plain(name!)}'.", $"Give either one name or {isDefault.Name}."),
    };
}
