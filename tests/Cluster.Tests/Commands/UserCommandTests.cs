using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Node.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Commands;

/// <summary><c>baton users</c>.</summary>
public sealed class UserCommandTests
{
    private const string Writes = "POST /metadata/commands";

    private TestCluster _cluster = null!;

    private Server Gateway => _cluster.A.Gateways[0];

    private MetadataState State => _cluster.A.Nodes[0].Services.GetRequiredService<MetadataCopy>().State;

    [Fact, Tier(Tier.Nightly)]
    public Task Add_prints_a_password_of_which_the_cluster_gets_only_verifiers_for_both_mechanisms() => RunAsync(async () =>
    {
        var writes = Tap.Watch(Gateway, Writes);

        var (added, again) = (await UsersAsync("add ann"), await UsersAsync("add ann"));

        var password = added.Rows[^1].Split(' ')[^1];
        Assert.Matches("^[a-zA-Z0-9]{32}$", password);
        Assert.Equal((0, 2), (added.ExitCode, Accepting(password)));
        Every.Item(writes.Requests, write => Assert.DoesNotContain(password, write.Body, StringComparison.Ordinal));
        Assert.Equal((1, ""), (again.ExitCode, again.Printed));
    });

    [Fact, Tier(Tier.Gate)]
    public Task Tokens_are_granted_rights_without_a_user_and_are_not_shown_what_all_users_may_do() => RunAsync(async () =>
    {
        await UsersAsync("grant * --read --topic public");

        Assert.Equal(0, (await UsersAsync("grant role:Writer --write --topic orders")).ExitCode);
        Assert.Equal(1, (await UsersAsync("grant role: --write --topic orders")).ExitCode);
        var upper = await UsersAsync("grant oid:AAAAAAAA-0000-0000-0000-000000000000 --write --topic t");
        Assert.Contains("lower case", upper.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("public", (await UsersAsync("show role:Writer")).Output, StringComparison.Ordinal);
        Assert.Equal(0, (await UsersAsync("remove role:Writer --yes")).ExitCode);
        Assert.Equal("*", Assert.Single(State.Users.Acls).User);
    });

    [Fact]
    public Task A_rotation_keeps_the_previous_password_until_it_is_finished_or_cancelled() => RunAsync(async () =>
    {
        var first = await PasswordAsync("add ann");
        var second = await PasswordAsync("rotate ann");
        Assert.Equal(1, (await UsersAsync("rotate ann")).ExitCode);
        Assert.Equal((2, 2), (Accepting(first), Accepting(second)));

        await UsersAsync("rotate ann --finish");
        Assert.Equal((0, 2), (Accepting(first), Accepting(second)));
        Assert.Equal(1, (await UsersAsync("rotate ann --finish")).ExitCode);

        var third = await PasswordAsync("rotate ann");
        await UsersAsync("rotate ann --cancel");
        Assert.Equal((2, 0), (Accepting(second), Accepting(third)));

        var fourth = await PasswordAsync("rotate ann --immediately");
        Assert.Equal((0, 2), (Accepting(second), Accepting(fourth)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_rotation_does_not_bring_back_a_user_that_was_removed_meanwhile() => RunAsync(async () =>
    {
        await WriteAsync(Ann());
        Tap.Intercept(Gateway, Writes, async (http, next) =>
        {
            await WriteAsync(new DeleteUser("ann"));
            await next(http);
        });

        var run = await UsersAsync("rotate ann");

        Assert.Equal((1, "", 0), (run.ExitCode, run.Printed, State.Users.Users.Count));
    });

    [Fact]
    public Task Grant_creates_Kafkas_ACLs_for_each_right_and_revoke_removes_them() => RunAsync(async () =>
    {
        (string, string, int)[] grants =
        [
            ("--read --write --topic a --group-prefix g.", "Read, Write on topic a|Read on groups starting with g.", 3),
            ("--write --topic a --transactional-id-prefix t.", "Write on topic a|Write on transactional ids starting with t.", 2),
            ("--admin --topic-prefix a --group g", "Create, Delete, Alter, AlterConfigs on topics starting with a|Delete on group g", 5),
            ("--read --cluster-wide", "Read on all topics|Read on all groups|Describe, DescribeConfigs on the cluster", 4),
            ("--monitor", "Describe on the cluster", 1),
        ];
        await WriteAsync(Ann());

        foreach (var (options, printed, acls) in grants)
        {
            var granted = await UsersAsync($"grant ann {options}");

            Assert.Equal((0, "", acls), (granted.ExitCode, granted.Error, State.Users.Acls.Count()));
            Assert.Equal(printed, string.Join('|', granted.Rows.Skip(1)));
            Assert.Equal((0, 0), ((await UsersAsync($"revoke ann {options}")).ExitCode, State.Users.Acls.Count()));
        }
    });

    [Fact, Tier(Tier.Gate)]
    public Task Revoke_says_when_it_has_not_taken_the_right_away() => RunAsync(async () =>
    {
        await WriteAsync(Ann(), new CreateAcls([Reads("ann", "orders"), Reads("*", "*")]));

        var first = await UsersAsync("revoke ann --read --topic orders");
        var second = await UsersAsync("revoke ann --read --topic orders");

        Assert.Equal((0, 1), (first.ExitCode, second.ExitCode));
        Assert.Matches("still allows Read .*topic orders", first.Error);
    });

    [Fact]
    public Task A_mistake_is_named_and_nothing_is_sent() => RunAsync(async () =>
    {
        (string, int, string)[] mistakes =
        [
            ("grant ann --read", 2, "A right and a resource"),
            ("grant ann --monitor --topic t", 2, "--monitor takes no resource"),
            ("grant anne --monitor", 1, "no user anne"),
            ("grant ann --write --group g", 2, "only to topics"),
            ("grant ann --read --topic orders.*", 1, "--topic-prefix"),
            ("grant anne --read --topic t", 1, "no user anne"),
            ("add a:b", 1, "colon"),
            ("rotate ann --finish --cancel", 2, "exclude each other"),
            ("remove ann", 1, "--yes"),
        ];
        await WriteAsync(Ann());
        var writes = Tap.Watch(Gateway, Writes);

        foreach (var (line, exitCode, named) in mistakes)
        {
            var run = await UsersAsync(line);

            Assert.Equal((line, exitCode, 0), (line, run.ExitCode, writes.Count));
            Assert.Contains(named, run.Error, StringComparison.Ordinal);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task List_and_show_print_the_ACLs_and_no_part_of_a_verifier() => RunAsync(async () =>
    {
        var verifier = Ann().Verifiers[0].RotatedTo("new"u8);
        await WriteAsync(new PutUser("ann", [verifier]), new CreateAcls([Reads("ann", "[a]") with { Deny = true }, Reads("*", "b")]));

        var (list, show, json) = (await UsersAsync("list"), await UsersAsync("show ann"), await UsersAsync("--json"));

        Assert.Equal(["* - none 1", "ann SCRAM-SHA-256 rotating 1"], list.Rows.Skip(1));
        Assert.Equal(["* allow Read topic b", "ann deny Read topic [a]"], show.Rows.Skip(2));
        Assert.Equal(
            ["name", "mechanisms", "isRotating", "acls", "quotas"],
            JsonSerializer.Deserialize<JsonElement>(json.Output)[1].EnumerateObject().Select(p => p.Name));
        Every.Item(
            [verifier.Salt, verifier.Current.StoredKey, verifier.Current.ServerKey],
            part => Assert.DoesNotContain(part, list.Output + show.Output + json.Output, StringComparison.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Remove_takes_a_user_with_its_ACLs_and_ACLs_that_have_no_user() => RunAsync(async () =>
    {
        await WriteAsync(Ann(), new CreateAcls([Reads("ann", "a"), Reads("gone", "a"), Reads("*", "a")]));

        await UsersAsync("remove ann --yes");
        await UsersAsync("remove gone --yes");

        Assert.Empty(State.Users.Users);
        Assert.Equal([Reads("*", "a")], State.Users.Acls);
    });

    private static PutUser Ann() => new("ann", [ScramVerifier.Of(ScramMechanism.Sha256, "old"u8, "salt"u8)]);

    private static Acl Reads(string user, string topic) => new(user, AclResource.Topic, topic, AclPattern.Literal, AclOperation.Read);

    private Task<CommandResult> UsersAsync(string line) => _cluster.Operator.RunAsync($"users {line}");

    private async Task<string> PasswordAsync(string line) =>
        JsonSerializer.Deserialize<JsonElement>((await UsersAsync($"{line} --json")).Printed).GetProperty("password").GetString()!;

    /// <summary>How many of ann's verifiers accept the password.</summary>
    private int Accepting(string password) =>
        State.Users.Users["ann"].Verifiers.Count(verifier => verifier.Match(Encoding.UTF8.GetBytes(password)) is not null);

    private async Task<MetadataCommandsResponse> WriteAsync(params MetadataCommand[] commands) =>
        (await _cluster.A.Nodes[0].PostAsync<MetadataCommandsResponse>("metadata/commands", new MetadataCommandsRequest(commands))).Value;

    private Task RunAsync(Func<Task> test) => TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, cluster =>
    {
        _cluster = cluster;
        return test();
    });
}
