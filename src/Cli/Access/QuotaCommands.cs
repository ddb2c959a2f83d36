using System.CommandLine;
using System.Text.Json;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Spectre.Console;

namespace Baton.Cli.Access;

/// <summary><c>users quota</c> and <c>users quotas</c>.</summary>
internal static class QuotaCommands
{
    private const string ShownDefault = "<default>", KafkasPrefix = "User:", PerSecond = "/s";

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

    public static Command List() =>
        ClusterCommand.Create("quotas", "List the quotas of users and client ids, and who is throttled.", ListAsync);

    /// <summary>All quotas.</summary>
    public static async Task<IReadOnlyList<Quota>> ReadAsync(ClusterApi cluster, CancellationToken ct) =>
        (await MetadataClient.AskAsync(cluster, MetadataRoutes.ReadQuotas, ct)).Quotas;

    /// <summary>Sets or removes quotas, all or none.</summary>
    public static Task<MetadataCommandsResponse> WriteAsync(ClusterApi cluster, IReadOnlyList<Quota> quotas, CancellationToken ct) =>
        MetadataClient.PostAsync(cluster, MetadataRoutes.AlterQuotas.Sending(new AlterQuotasRequest(quotas)), ct);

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

        static string Name(string? name) =>
            name switch { null => "-", Quota.Default => ShownDefault, ShownDefault or "-" => $"'{name}'", _ => Printable.Cell(name) };

        static string Rate(IEnumerable<Quota> same, string key) =>
            same.FirstOrDefault(quota => quota.Key == key)?.BytesPerSecond is { } rate ? $"{Lines.Bytes(rate)}/s" : "-";
    }

    private static async Task<int> ListAsync(Asked asked, CancellationToken ct)
    {
        var quotas = await ReadAsync(asked.Cluster, ct);
        var throttled = await ThrottleReport.ReadAsync(asked.Cluster, ct);
        var json = quotas.Select(q => ThrottleReport.Add(JsonSerializer.SerializeToNode(q, BatonJson.Options)!, throttled.By(q)));
        asked.Print(json, () =>
        {
            Print(asked, quotas);
            if (quotas.Count > 0)
            {
                throttled.Print(asked.Output);
            }
        });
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

        if (user is ShownDefault || clientId is ShownDefault)
        {
            await RefuseShownDefaultAsync(asked, changes, ct);
        }

        var warning = changes.Exists(change => change.BytesPerSecond is not null) ? await WarningAboutAsync(asked, user, ct) : null;
        await WriteAsync(asked.Cluster, changes, ct);
        asked.Print(changes, () => changes.ForEach(c => asked.Say($"{(c.BytesPerSecond is null ? "Removed" : "Set")} {TextOf(c)}.")));
        if (warning is not null)
        {
            await Machine.Error.WriteLineAsync(Printable.Plain(warning), ct);
        }

        return ExitCode.Clean;

        Quota[] ChangeOf(string key, Option<string?> option) => parsed.GetValue(option)?.Trim() switch
        {
            null => [],
            var text when text.Equals("off", StringComparison.OrdinalIgnoreCase) => [new(key, user, clientId)],
            var text => SizeText.TryParse(SizeOf(text), out var bytes, out var fix)
                ? [new(key, user, clientId, bytes)]
                : throw new RefusedException(Printable.Plain(SettingText.Line(option.Name, text, fix))),
        };
    }

    private static string SizeOf(string rate) =>
        rate.EndsWith(PerSecond, StringComparison.OrdinalIgnoreCase) ? rate[..^PerSecond.Length] : rate;

    // A quota for that very name would be listed like the default. One that exists can still be removed.
    private static async Task RefuseShownDefaultAsync(Asked asked, List<Quota> changes, CancellationToken ct)
    {
        var existing = (await ReadAsync(asked.Cluster, ct) ?? []).Select(quota => quota with { BytesPerSecond = null });
        if (!changes.Exists(existing.Contains) || changes.Exists(change => change.BytesPerSecond is not null))
        {
            var option = changes[0].User is ShownDefault ? DefaultUser : DefaultClientId;
            throw new CannotLookException($"{ShownDefault} is not a name.", $"For the default, give {option.Name}.");
        }
    }

    // A quota may come before its user, so an unknown name is no error.
    private static async Task<string?> WarningAboutAsync(Asked asked, string? user, CancellationToken ct)
    {
        if (user is null or Quota.Default or Quota.Anonymous || user.StartsWith(TokenNames.OfId(""), StringComparison.Ordinal))
        {
            return null;
        }

        List<string> known;
        try
        {
            known = [Quota.Anonymous, .. (await UsersCommand.ReadAsync(asked, ct)).Users.Select(found => found.Name)];
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden))
        {
            return $"Warning: whether the user {user} exists was not checked: {e.Message}";
        }

        var bare = user.StartsWith(KafkasPrefix, StringComparison.OrdinalIgnoreCase) ? user[KafkasPrefix.Length..] : user;
        return known.Contains(user, StringComparer.Ordinal)
            ? null
            : $"Warning: there is no user {user}, so this quota limits nobody yet.{Spelling.DidYouMean(bare, known)}";
    }

    // An unset shell variable must not limit everyone. Unlike in an ACL, * is no wildcard.
    private static string? NameOf(string? name, Option<bool> isDefault, ParseResult parsed) => (name, parsed.GetValue(isDefault)) switch
    {
        (null, true) => Quota.Default,
        (not (Quota.Default or Acl.Wildcard), false) => name,
        _ => throw new CannotLookException($"The name is '{Printable.Plain(name!)}'.", $"Give either one name or {isDefault.Name}."),
    };
}
