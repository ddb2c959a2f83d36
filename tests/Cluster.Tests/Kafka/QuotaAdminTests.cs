using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Quotas as metadata: Kafka's admin requests, commands, a pair and an import.</summary>
public sealed class QuotaAdminTests
{
    private static readonly QuotaEntity Ann = new("user", "ann"), EachUser = new("user", null), App = new("client-id", "app");

    [Fact]
    public Task Filters_match_as_in_Kafka() => KafkaScenario.RunAsync(async s =>
    {
        Assert.Empty(await s.Client.ErrorsAsync(Alter(Set(1, Ann), Set(2, App, Ann), Set(3, EachUser), Set(4, App)), version: 0));

        Assert.Equal("1 2 3 4", await RatesAsync(s.Client));
        Assert.Equal("", await RatesAsync(s.Client, isStrict: true));
        Assert.Equal("1 2", await RatesAsync(s.Client, false, new QuotaFilter("user", 0, "ann")));
        Assert.Equal("3", await RatesAsync(s.Client, false, new QuotaFilter("user", 1, null)));
        Assert.Equal("1 3", await RatesAsync(s.Client, true, new QuotaFilter("user", 2, null)));
        Assert.Equal("2", await RatesAsync(s.Client, true, new("client-id", 0, "app"), new("user", 2, null)));
        Assert.Equal("", await RatesAsync(s.Client, false, new QuotaFilter("ip", 2, null)));
        Assert.Equal("UnsupportedVersion", await RatesAsync(s.Client, false, new QuotaFilter("group", 2, null)));
        Assert.Equal("InvalidRequest", await RatesAsync(s.Client, false, new QuotaFilter("user", 0, null)));
        Assert.Equal("InvalidRequest", await RatesAsync(s.Client, false, new("user", 2, null), new("ip", 2, null)));
    });

    [Fact]
    public Task An_invalid_entry_stores_nothing_and_does_not_stop_the_others() => KafkaScenario.RunAsync(async s =>
    {
        QuotaOperation valid = new(Quota.Produce, 1, false), other = new("request_percentage", 5, false);
        QuotaAlteration[] invalid =
        [
            Set(0, Ann), Set(1.5, Ann), Set(double.NaN, Ann), Set(1e30, Ann), Set(1), Set(1, Ann, EachUser), Set(1, Ann with { Name = "" }),
            Set(1, Ann with { Name = "a\tb" }), Set(1, new QuotaEntity("ip", null)), new([Ann], [valid, other]), new([Ann], [valid, valid]),
        ];
        foreach (var entry in invalid)
        {
            Assert.Equal([KafkaError.InvalidRequest], await s.Client.ErrorsAsync(Alter(entry, Set(7, App))));
        }

        Assert.Equal([KafkaError.InvalidRequest], await s.Client.ErrorsAsync(Alter(Set(1, Ann, App), Set(2, App, Ann))));
        Assert.Empty(await s.Client.ErrorsAsync(Alter(Set(1, Ann)) with { ValidateOnly = true }));
        Assert.Equal("7", await RatesAsync(s.Client));

        var removal = new QuotaAlteration([App], [valid with { Remove = true }, other with { Remove = true }]);
        Assert.Empty(await s.Client.ErrorsAsync(Alter(removal)));
        Assert.Equal("", await RatesAsync(s.Client));
    });

    [Fact]
    public Task Commands_set_and_show_quotas_and_the_timeline_has_the_way_back() => KafkaScenario.RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("users quota ann --default-client-id --produce 1MiB -c a", 0, "producer_byte_rate=1048576");
        await s.Http.UntilTimelineSaysAsync("Changed quota for user ann with the default client id (producer_byte_rate=1048576).");
        await s.Cluster.ExpectAsync("timeline -c a", 0, "baton users quota ann --default-client-id --produce off");
        await s.Cluster.ExpectAsync("users -c a", 0, "<default>");
        await s.Cluster.ExpectAsync("users show ann --json -c a", 0, "1048576");
        await s.Cluster.ExpectAsync("users quota * --produce 1 -c a", 2, "--default-user");
        await s.Cluster.ExpectAsync("users quota ann --produce 0 -c a", 1, "greater than 0");

        await s.Cluster.ExpectAsync("users quota ann --default-client-id --produce off -c a");
        Assert.Equal("", await RatesAsync(s.Client));
    });

    [Fact]
    public Task A_quota_as_people_type_it_is_taken_as_meant_or_refused_or_gets_a_warning() => KafkaScenario.RunAsync(async s =>
    {
        await s.AddUserAsync("ann");
        await s.Cluster.ExpectAsync("users quota <default> --produce 1 -c a", 2, "--default-user");
        await s.Cluster.ExpectAsync("users quota --client-id <default> --produce off -c a", 2, "--default-client-id");
        Assert.Equal("", await RatesAsync(s.Client));

        await s.Cluster.ExpectAsync("users quota User:ann --produce 1 -c a", 0, "Did you mean 'ann'?");
        await s.Cluster.ExpectAsync("users quota Ann --produce 1 -c a", 0, "no user Ann");
        var set = await s.Cluster.ExpectAsync("users quota ann --produce 5MiB/s -c a", 0, "=5242880");
        Assert.DoesNotContain("Warning", set, StringComparison.Ordinal);
        await s.Cluster.ExpectAsync("users quota ann --produce OFF -c a", 0, "Removed");

        await s.Client.ErrorsAsync(Alter(Set(1, new QuotaEntity("user", "<default>"))));
        await s.Cluster.ExpectAsync("users quotas -c a", 0, "'<default>'");
        await s.Cluster.ExpectAsync("users quota <default> --produce off -c a", 0, "Removed");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Quotas_survive_a_promotion_and_a_failback() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync("users quota ann --produce 1 --consume 2 -c a");
        using var atB = await cluster.ConnectAsync(cluster.B);
        await cluster.EventuallyAsync("they are mirrored", async () => await RatesAsync(atB) == "1 2");
        Assert.Equal([KafkaError.NotController], await atB.ErrorsAsync(Alter(Set(3, Ann))));

        await pair.SupersedeAsync();
        await cluster.ExpectAsync("users quota ann --produce off -c b");
        await pair.ReattachAsync();
        await pair.SwitchOverAsync();

        using var atA = await cluster.ConnectAsync(cluster.A);
        Assert.Equal("2", await RatesAsync(atA));
    });

    [Fact]
    public Task An_import_names_quotas_and_copies_them_on_request() => Move.RunAsync(async move =>
    {
        await move.Admin.CreateTopicAsync("t", 1);
        await move.CallAsync(Alter(Set(1_000, Ann), Set(2_000, EachUser, App)));

        await move.ExpectAsync("--dry-run", 0, "lacks 2 quotas");
        await move.ExpectAsync("quotas --dry-run", 0, "+ producer_byte_rate=2000 for the default user with client id app");
        await move.ExpectAsync("quotas --yes", 0, "Copied 2 quotas.");
        await move.ExpectAsync("quotas", 0, "Copied 0 quotas.");
    });

    private static QuotaAlteration Set(double rate, params QuotaEntity[] entity) => new(entity, [new(Quota.Produce, rate, false)]);

    private static AlterClientQuotasRequest Alter(params QuotaAlteration[] entries) => new(entries, ValidateOnly: false);

    private static async Task<string> RatesAsync(KafkaConnection client, bool isStrict = false, params QuotaFilter[] filters)
    {
        var response = await client.CallAsync<DescribeClientQuotasResponse>(new DescribeClientQuotasRequest(filters, isStrict));
        return response.Entries is { } all
            ? string.Join(' ', all.SelectMany(e => e.Values, (_, v) => v.Value).Order())
            : $"{response.Error}";
    }
}
