using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>What a source has that an import does not copy, or that Baton lacks. Everything is named: the list is a checklist.</summary>
internal sealed class SourceInventory(ImportSession session)
{
    private bool _mayIssueTokens = true;

    /// <summary>What stops working unless the operator acts.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>What the source did not tell, each with the reason.</summary>
    public List<string> NotChecked { get; } = [];

    private SourceAdmin Admin => session.Source.Admin;

    public static async Task<SourceInventory> ReadAsync(ImportSession session, ImportPlan plan, ImportedGroups groups, CancellationToken ct)
    {
        var inventory = new SourceInventory(session);
        await inventory.ReadAllAsync(plan, groups, ct);
        return inventory;
    }

    /// <summary>What becomes of a config that is set on the source's brokers; null if clients do not depend on it.</summary>
    internal static string? WarningOf(DescribedConfig config)
    {
        var name = config.Name.StartsWith("listener.name.", StringComparison.Ordinal) ? config.Name.Split('.', 4)[^1] : config.Name;
        var effect = (name, config.Value?.ToUpperInvariant()) switch
        {
            (_, "") => null,
            ("super.users", _) => "those users need ACLs in Baton",
            ("allow.everyone.if.no.acl.found", not "FALSE") => "Baton allows a user nothing without an ACL",
            ("ssl.client.auth", not "NONE") => "Baton has no login by client certificate",
            ("create.topic.policy.class.name" or "alter.config.policy.class.name" or "client.quota.callback.class", _) =>
                "Baton runs no plug-ins",
            ("transaction.two.phase.commit.enable", "TRUE") => "Baton has no two-phase commit",
            ("sasl.enabled.mechanisms", { } list) => string.Join("; ", list.Split(',').Select(m => EffectOf(m.Trim())).OfType<string>()),
            _ => null,
        };
        return effect is null or "" ? null : $"the source sets {config.Name}{(config.Value is null ? "" : $"={config.Value}")}: {effect}";

        static string? EffectOf(string mechanism) => mechanism switch
        {
            "SCRAM-SHA-256" or "SCRAM-SHA-512" => null,
            "PLAIN" => "its PLAIN users cannot be listed, and each needs `baton users add`",
            "OAUTHBEARER" => "Baton accepts only the tokens that its Entra ID settings name",
            _ => $"Baton has no {mechanism}",
        };
    }

    private async Task ReadAllAsync(ImportPlan plan, ImportedGroups groups, CancellationToken ct)
    {
        await ReadUsersAsync(plan, ct);
        Warnings.AddRange(groups.Unsupported);
        await CheckAsync("quotas", () => ReadQuotasAsync(ct));
        await CheckAsync("login mechanisms, super users and plug-ins", async () =>
        {
            var configs = await Admin.BrokerConfigsAsync(ct);
            Warnings.AddRange(configs.Select(WarningOf).OfType<string>().Order(StringComparer.Ordinal));
            _mayIssueTokens = configs.Exists(config => config.Name.StartsWith("delegation.token.", StringComparison.Ordinal));
        });
        await CheckAsync("delegation tokens", () => ReadTokensAsync(ct));
        var names = new SortedSet<string>(groups.Listed.Select(group => group.GroupId), StringComparer.Ordinal);
        await CheckAsync("client metrics subscriptions, and the configs of unused groups", async () =>
        {
            var (subscriptions, configured) = await Admin.ConfigResourcesAsync(ct);
            names.UnionWith(configured);
            Warnings.AddRange(subscriptions.Select(name => $"client metrics subscription {name} will stop working: Baton collects none"));
        });
        await CheckAsync("group configs", () => ReadGroupConfigsAsync(names, ct));
    }

    private async Task ReadUsersAsync(ImportPlan plan, CancellationToken ct)
    {
        var baton = await session.Target.UsersAsync(ct);
        var users = new SortedSet<string>(StringComparer.Ordinal);
        await CheckAsync("SCRAM users", async () => users.UnionWith(await Admin.ScramUsersAsync(ct)));
        var error = await CheckAsync("ACLs", async () =>
        {
            if (await Admin.AclsAsync(ct) is not { } source)
            {
                Warnings.Add("the source has no authorizer, so its users may do everything. In Baton a user needs `baton users grant`");
                return;
            }

            var imported = ImportedAcls.Of(source, plan.SelectedNames(session));
            if (imported.Acls.Except(baton.Acls).Count() is > 0 and var missing)
            {
                Warnings.Add($"Baton lacks {Lines.Count(missing, "ACL")} of the source, which `baton import acls` copies");
            }

            Warnings.AddRange(imported.Problems);
            users.UnionWith(source.Select(ImportedAcls.UserOf).Where(user => user != Acl.Wildcard && !TokenNames.IsReserved(user)));
        });
        if (error == KafkaError.ClusterAuthorizationFailed)
        {
            NotChecked.Add("whether there are more groups. Without Describe on the cluster, a user sees only those that it may describe");
        }

        foreach (var exists in users.GroupBy(name => baton.Users.Any(user => user.Name == name)))
        {
            Warnings.Add(exists.Key
                ? $"these users exist in Baton, and keep the passwords that they have there: {string.Join(", ", exists)}"
                : $"passwords cannot be copied. Set them again with `baton users add`, for: {string.Join(", ", exists)}");
        }
    }

    private async Task ReadQuotasAsync(CancellationToken ct)
    {
        var imported = ImportedQuotas.Of(await Admin.QuotasAsync(ct));
        if (imported.Quotas.Except(await session.Target.QuotasAsync(ct)).Count() is > 0 and var missing)
        {
            Warnings.Add($"Baton lacks {Lines.Count(missing, "quota")} of the source, which `baton import quotas` copies");
        }

        Warnings.AddRange(imported.Problems);
    }

    private async Task ReadTokensAsync(CancellationToken ct)
    {
        if (_mayIssueTokens && await Admin.DelegationTokensAsync(ct) is { } tokens)
        {
            Warnings.AddRange(tokens.Select(t => $"delegation token {t.Id} of {t.Owner} will stop working: give its clients a password"));
            NotChecked.Add("whether there are more delegation tokens. The source lists only those that this user may describe");
        }
    }

    private async Task ReadGroupConfigsAsync(IEnumerable<string> groups, CancellationToken ct)
    {
        var results = await Admin.GroupConfigsAsync(groups, ct);
        Warnings.AddRange(results.SelectMany(group => group.Configs, (group, config) =>
            $"{config.Name}={config.Value} of group {group.Name} is not copied: "
            + (GroupConfig.Keys.Contains(config.Name, StringComparer.Ordinal) ? "set it again in Baton" : "Baton has no such config")));
        foreach (var failed in results.Where(result => result.Error != KafkaError.None).GroupBy(result => result.Error, r => r.Name))
        {
            Report("group configs", SourceException.Of(failed.Key, $"give those of {InWords.Few([.. failed])}", "DescribeConfigs"));
        }
    }

    /// <summary>The copy needs none of these reads, so a failure is only reported. Returns the broker's error.</summary>
    private async Task<KafkaError> CheckAsync(string subject, Func<Task> readAsync)
    {
        try
        {
            await readAsync();
            return KafkaError.None;
        }
        catch (SourceException e)
        {
            Report(subject, e);
            return e.Error;
        }
    }

    private void Report(string subject, SourceException failure) => NotChecked.Add(
        $"{subject}. {failure.Message}{(failure.Error == KafkaError.UnsupportedVersion ? "" : $" {failure.Advice}")}".TrimEnd('.'));
}
