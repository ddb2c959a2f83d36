using System.CommandLine;
using Baton.Cli;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands.Login;

/// <summary>Every command of <c>baton</c> with each kind of login that has only the gateway.</summary>
public sealed class CommandTableTests
{
    // It succeeds; it prints a grant; it needs the control plane; it needs a superuser; it is refused otherwise; it cannot run.
    private const char Works = '+', Grant = 'g', Plane = 'p', Superuser = 's', Refused = '1', Failed = '2';

    private const string Source = "--bootstrap-server no-such-host:9092";
    private const string Reader = "--read --topic Orders --group Billing";

    private static readonly string Describer = string.Join(
        ' ',
        from resource in (string[])["Cluster:Literal:kafka-cluster", "Topic:Literal:*", "Group:Literal:*", "TransactionalId:Literal:*"]
        from operation in (string[])["Describe", "DescribeConfigs"]
        select $"--acl allow:{operation}:{resource}");

    /// <summary>They use no login.</summary>
    private static readonly string[] Local =
        ["login", "logout", "connect", "clusters", "deploy", "completion", "wal", "local", "local demo", "local chaos", "local witness"];

    /// <summary>Outcomes of no rights, a reader, cluster-wide Describe and a superuser. A row may need the changes above it.</summary>
    private static readonly (string Line, string Outcomes)[] Table =
    [
        ("status", "gg++"),
        ("topics", "++++"),
        ("topics list", "++++"),
        ("topics describe Orders", "g+++"),
        ("topics tail Orders", "g+g+"),
        ("topics produce Orders hello", "ggg+"),
        ("topics create New", "ggg+"),
        ("topics alter New --partitions 2 --config retention.ms=30d --yes", "ggg+"),
        ("topics delete New --yes", "ggg+"),
        ("topics restore New --yes", "ggg+"),
        ("topics restore Orders --at 1s --yes", "pppp"),
        ("topics erase Orders --yes", "pppp"),
        ("groups", "++++"),
        ("groups list", "++++"),
        ("groups describe Billing", "g+++"),
        ("groups reset Billing --topic Orders --to-earliest --yes", "g+g+"),
        ("groups reset Fresh --topic Orders --to-latest --yes", "ggg+"),
        ("groups alter Billing --config consumer.session.timeout.ms=50000", "ggg+"),
        ("groups delete-offsets Billing --topic Orders --yes", "ggg+"),
        ("groups delete Fresh --yes", "ggg+"),
        ("transactions", "gg++"),
        ("transactions list", "gg++"),
        ("transactions abort 999 --yes", "gg11"),
        ("users", "gg++"),
        ("users list", "gg++"),
        ("users add bob", "ggg+"),
        ("users show bob", "gg++"),
        ("users grant bob --read --topic t", "ggg+"),
        ("users revoke bob --read --topic t", "ggg+"),
        ("users rotate bob --immediately", "ggg+"),
        ("users quota bob --produce 1MB", "ggg+"),
        ("users quotas", "gg++"),
        ("users remove bob --yes", "ggg+"),
        ($"import {Source}", "sss2"),
        ($"import cutover {Source} --yes", "sss2"),
        ($"import verify {Source}", "gg22"),
        ($"import acls {Source} --yes", "gg22"),
        ($"import quotas {Source} --yes", "gg22"),
        ("import abort --yes", "gg++"),
        ("wal verify", "2222"),
        ("wal dump Orders-0", "2222"),
        ("wal history Orders-0", "2222"),
        .. ((string[])
        [
            "timeline", "promote --yes", "confirm-primary --yes", "switchover b --yes", "attach other --yes", "detach --yes", "rpo",
            "witness", "witness set https://witness.test/c/pair --yes", "witness remove --yes", "verify a other", "failover a-node1",
            "pause --for 5m --reason test", "resume", "create channel", "move Orders-0 a-node1", "drain a-node1 --yes", "rebalance",
            "operation", "broadcasts", "recovery", "repair --yes", "salvage", "doctor", "queues", "drill a-node1 --yes",
        ]).Select(line => (line, "pppp")),
    ];

    [Fact, Tier(Tier.Quick)]
    public void Every_command_has_a_row()
    {
        var listed = Table.Select(row => HelpNotes.PathOf(CommandLine.Root.Parse(row.Line.Split(' ')).CommandResult.Command))
            .Concat(Local.Select(path => $"baton {path}"))
            .ToHashSet(StringComparer.Ordinal);

        listed.SymmetricExceptWith(Below(CommandLine.Root).Select(HelpNotes.PathOf));

        Assert.True(listed.Count == 0, $"Not in the table, or not a command: {string.Join(", ", listed)}");

        static IEnumerable<Command> Below(Command command) => command.Subcommands.SelectMany(inner => Below(inner).Prepend(inner));
    }

    [Fact]
    public Task Each_command_works_as_far_as_the_logins_rights_go() => LoginScene.RunAsync(async s =>
    {
        await SetUpAsync(s);
        (string Name, string? Rights)[] users = [("none", null), ("reader", Reader), ("describer", Describer)];
        foreach (var (name, rights) in users)
        {
            await s.AddUserAsync(name, rights);
            await s.ExpectAsync($"login {LoginScene.GatewayA} --user {name} --name {name}");
        }

        s.Person.Credential = new SignedInUser(s.Issuer, "root", TestIssuer.AdminRole);
        foreach (var name in (string[])["root", "a", "other"])
        {
            await s.ExpectAsync($"login {LoginScene.GatewayA} {LoginScene.Entra} --name {name}", 0, "as oid:root, a superuser");
        }

        s.Person.Input = [];
        var wrong = new List<string>();
        foreach (var (line, outcomes) in Table)
        {
            foreach (var (login, expected) in users.Select(user => user.Name).Append("root").Zip(outcomes))
            {
                s.Person.Variables["BATON_CLUSTER"] = login;
                var began = s.Cluster.Now;
                var result = await s.Person.RunAsync(line);
                var isLate = expected == Plane && s.Cluster.Now - began > TimeSpan.FromSeconds(1);
                if (OutcomeOf(result) != expected || isLate)
                {
                    wrong.Add($"{line} as {login}: {OutcomeOf(result)} after {s.Cluster.Now - began}: {result.Output}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_grant_in_a_refusal_makes_the_command_succeed() => LoginScene.RunAsync(async s =>
    {
        await SetUpAsync(s);
        var wrong = new List<string>();
        foreach (var (index, (line, _)) in Table.Where(row => row.Outcomes is [Grant, .., Works]).Index())
        {
            await s.LogInAsync($"user{index}");
            var grant = LoginScene.GrantIn(await s.Person.RunAsync(line));

            await s.Cluster.ExpectAsync(grant);

            if (await s.Person.RunAsync(line) is { Succeeded: false } again)
            {
                wrong.Add($"{line} after {grant}: {again.Output}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    });

    // The names are not valid as stored ones, which a server never translates for a caller without the right.
    private static async Task SetUpAsync(LoginScene s)
    {
        await s.Cluster.ExpectAsync("topics create Orders");
        await s.Cluster.ExpectAsync("topics produce Orders first second");
        await s.Cluster.ExpectAsync("groups reset Billing --topic Orders --to-offset 1 --yes");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
    }

    private static char OutcomeOf(CommandResult result) => result switch
    {
        { Succeeded: true } => Works,
        { ExitCode: 1 } when result.Error.Contains("can run `baton users grant ", StringComparison.Ordinal) => Grant,
        { ExitCode: 1 } when result.Error.Contains("only a superuser", StringComparison.Ordinal) => Superuser,
        { ExitCode: 1 } => Refused,
        _ when result.Error.Contains("--entra CLIENT_ID --url CONTROL_PLANE", StringComparison.Ordinal) => Plane,
        _ => Failed,
    };
}
