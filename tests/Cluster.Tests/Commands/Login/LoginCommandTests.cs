using System.Runtime.Versioning;
using System.Text;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Commands.Login.LoginScene;

namespace Baton.Cluster.Tests.Commands.Login;

/// <summary>Where a password or a token comes from, where it goes, and what a login is shown.</summary>
public sealed class LoginCommandTests
{
    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    [UnsupportedOSPlatform("windows")]
    public Task A_password_from_standard_input_is_saved_for_the_owner_alone_until_the_logout() => RunAsync(async s =>
    {
        var password = await s.AddUserAsync("ann");
        await s.ExpectAsync($"login {GatewayA} --user ann");
        var login = await s.ExpectAsync($"login {GatewayA} --user ann", 0, "Logged in to a at http://127.0.0.2/ as ann.");

        var file = Assert.Single(s.FilesWith(password));
        Assert.NotEqual(s.Person.ProfilesFile, file);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        var clusters = await s.ExpectAsync("clusters", 0, "login as user ann");
        Assert.DoesNotContain(password, login.Output + clusters.Output, StringComparison.Ordinal);

        await s.ExpectAsync("logout", 0, "Logged out of a.");
        Assert.Empty(s.FilesWith(password));
        await s.ExpectAsync("topics", 2, "baton login");
    });

    [Fact]
    public Task A_password_from_the_environment_is_not_saved_and_the_client_secret_never_replaces_it() => RunAsync(async s =>
    {
        var password = s.Person.Variables["BATON_PASSWORD"] = await s.AddUserAsync("ann");
        await s.ExpectAsync($"login {GatewayA} --user ann");
        await s.ExpectAsync("topics");
        Assert.Empty(s.FilesWith(password));

        s.Person.Variables.Remove("BATON_PASSWORD");
        s.Person.Variables["BATON_CLIENT_SECRET"] = Region.ClientSecret;

        await s.ExpectAsync("topics", 2, "needs BATON_PASSWORD");
    });

    [Fact]
    public Task A_login_that_fails_saves_nothing() => RunAsync(async s =>
    {
        await s.AddUserAsync("ann");

        await s.ExpectAsync($"login {GatewayA} --user bob", 2, "rejected the password");
        await s.ExpectAsync($"login {GatewayA} {GatewayA} --user ann", 2, "--name");
        await s.ExpectAsync($"login {GatewayA} --user ann --name x --name y", 2, "one for each gateway");
        await s.ExpectAsync($"login {GatewayA} --user ann --url {PlaneA}", 2, "takes no password");
        await s.ExpectAsync($"login {GatewayA} --user ann {Entra}", 2, "exclude each other");
        await s.ExpectAsync($"login {GatewayA} --entra https://other.test", 2, "not a client id");
        await s.ExpectAsync($"login {GatewayA}", 2, "--user NAME");
        await s.ExpectAsync("login http://127.0.0.99 --user ann", 2, "unreachable");
        s.Person.Input = [];
        await s.ExpectAsync($"login {GatewayA} --user ann", 2, "No password");

        Assert.Equal([$"{s.Person.ProfilesFile}.lock"], s.FilesWith(""));
    });

    [Fact]
    public Task A_login_does_not_replace_the_keys() => RunAsync(async s =>
    {
        s.Cluster.Operator.Variables["BATON_PASSWORD"] = await s.AddUserAsync("ann");

        await s.Cluster.ExpectAsync($"login {GatewayA} --user ann", 2, "--name");
        await s.Cluster.ExpectAsync($"login {GatewayA} --user ann --name ann");
        await s.Cluster.ExpectAsync("logout");

        await s.Cluster.ExpectAsync("timeline -c a");
    });

    [Fact]
    public Task No_password_or_token_goes_over_plain_http_or_follows_a_redirect() => RunAsync(async s =>
    {
        var (gateway, plain) = (s.Cluster.A.Gateways[0], $"http://{s.Cluster.A.Address}");
        await s.AddUserAsync("ann");
        s.Person.Credential = new SignedInUser(s.Issuer, "ann");
        Tap[] taps = [Tap.Watch(gateway, "GET /metadata/login"), Tap.Watch(gateway, "GET /metadata/topics")];

        await s.ExpectAsync($"login {GatewayA} {plain} --user ann", 2, "has no TLS");
        await s.ExpectAsync($"login {plain} {Entra}", 2, "has no TLS");
        await s.ExpectAsync($"login {GatewayA} {Entra} --url {s.Cluster.A.ControlPlaneUrl}", 2, "has no TLS");
        s.Cluster.Operator.Variables["BATON_TOKEN"] = s.Issuer.AdminToken();
        await s.Cluster.ExpectAsync("topics", 2, "has no TLS");
        s.Cluster.Operator.Variables["BATON_URL"] = $"{s.Cluster.A.ControlPlaneUrl}";
        await s.Cluster.ExpectAsync("timeline", 2, "has no TLS");
        Tap.Intercept(gateway, "GET /metadata/login", (http, _) => Results.Redirect($"{GatewayA}/metadata/topics").ExecuteAsync(http));
        await s.ExpectAsync($"login {GatewayA} --user ann", 2, "redirected");

        Every.Item(taps, tap => Assert.Empty(tap.Requests));
    });

    [Fact]
    public Task A_token_from_the_environment_needs_only_the_gateway() => RunAsync(async s =>
    {
        var token = s.Person.Variables["BATON_TOKEN"] = s.Issuer.Token("ann");
        await s.ExpectAsync($"login {GatewayA}", 0, "as oid:ann.");

        await s.Cluster.ExpectAsync(GrantIn(await s.Person.RunAsync("topics create t")));

        await s.ExpectAsync("topics create t", 0, "Created topic t.");
        Assert.Empty(s.FilesWith(token));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_long_command_renews_its_token_and_outlasts_a_short_outage_of_the_issuer() => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create t");
        var user = new SignedInUser(s.Issuer, "ann", TestIssuer.AdminRole) { LifetimeSeconds = 150 };
        s.Person.Credential = user;
        await s.ExpectAsync($"login {GatewayA} {Entra}");

        var following = s.Person.RunAsync("topics tail t --follow");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(2, user.Requests);
        user.IsDown = true;
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(50));
        user.IsDown = false;
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(90));
        await s.Cluster.ExpectAsync("topics produce t late");
        user.IsDown = true;
        var result = await following;

        Assert.Contains("late", result.Printed, StringComparison.Ordinal);
        Assert.Contains("az login", result.Error, StringComparison.Ordinal);
        Assert.InRange(user.Requests, 4, 12);
        Every.Item(user.Tokens, token => Assert.Empty(s.FilesWith(token)));
    });

    [Fact]
    public Task A_reader_sees_its_own_lag_and_nothing_of_other_topics_and_groups() => RunAsync(async s =>
    {
        foreach (var topic in (string[])["mine", "secret"])
        {
            await s.Cluster.ExpectAsync($"topics create {topic} --config retention.ms=3d");
            await s.Cluster.ExpectAsync($"topics produce {topic} one two three");
            await s.Cluster.ExpectAsync($"groups reset billing --topic {topic} --to-offset 1 --yes");
            await s.Cluster.ExpectAsync($"groups reset secret-group --topic {topic} --to-offset 1 --yes");
        }

        await s.LogInAsync("ann", "--read --topic mine --group billing");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var responses = new List<string>();
        s.Cluster.A.Gateways[0].Middleware.Add(async (http, next) =>
        {
            var bytes = await ResponseFaults.CaptureAsync(http, next);
            responses.Add(Encoding.UTF8.GetString(bytes));
            await http.Response.Body.WriteAsync(bytes);
        });

        var group = JsonNode.Parse((await s.ExpectAsync("groups --json")).Printed)!.AsArray().Single()!;
        var topics = await s.ExpectAsync("topics");
        await s.ExpectAsync("groups describe billing", 0, "topics that you may not describe");
        await s.ExpectAsync("groups reset billing --topic mine --as-of 2s --dry-run");
        await s.ExpectAsync("groups reset billing --topic mine --to-earliest --yes");
        await s.ExpectAsync("topics tail mine", 0, "three");

        Assert.Equal(2, (int)group["lag"]!.AsArray().Single()!["lag"]!["messages"]!);
        Assert.EndsWith("unknown unknown", topics.Row("mine"), StringComparison.Ordinal);
        Assert.Contains(responses, response => response.Contains("billing", StringComparison.Ordinal));
        Assert.DoesNotContain(responses, response => response.Contains("secret", StringComparison.Ordinal));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("--read --topic mine --group billing", "--to-earliest")]
    [InlineData("--read --topic mine --group billing", "--as-of 2s")]
    [ExtraData("--read --group billing", "--to-earliest")]
    public Task A_reset_of_all_topics_is_refused_if_it_would_leave_out_hidden_ones(string rights, string target) => RunAsync(async s =>
    {
        foreach (var topic in (string[])["mine", "secret"])
        {
            await s.Cluster.ExpectAsync($"topics create {topic}");
            await s.Cluster.ExpectAsync($"topics produce {topic} one two three");
            await s.Cluster.ExpectAsync($"groups reset billing --topic {topic} --to-offset 1 --yes");
        }

        await s.LogInAsync("ann", rights);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var refused = await s.ExpectAsync($"groups reset billing {target} --yes", 1, "--topic");

        Assert.DoesNotContain("secret", refused.Output, StringComparison.Ordinal);
        await s.Cluster.ExpectAsync("users grant ann --read --topic mine --topic secret");
        await s.ExpectAsync($"groups reset billing {target} --yes", 0, "Reset 2 offsets");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("logs-2026", null)]
    [InlineData("logs-2026:0", null)]
    [InlineData("logs-2026-0", "--acl allow:Describe:Topic:Prefixed:logs-2026")]
    public Task The_grant_for_a_reset_covers_a_name_that_ends_in_a_number(string named, string? rights) => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create logs-2026");
        await s.LogInAsync("ann", rights);
        var reset = $"groups reset billing --topic {named} --to-earliest --yes";

        await s.Cluster.ExpectAsync(GrantIn(await s.Person.RunAsync(reset)));

        await s.ExpectAsync(reset, 0, "Reset 1 offset");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_refusal_for_a_partition_of_a_hidden_topic_says_how_to_name_it() => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create orders");
        await s.LogInAsync("ann");

        await s.ExpectAsync("groups reset billing --topic orders-0 --to-earliest --yes", 1, "orders:0");
    });

    [Theory]
    [InlineData("reset billing --to-latest")]
    [ExtraData("delete-offsets billing")]
    public Task A_hidden_topic_is_not_taken_for_a_partition_of_another(string command) => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create orders --partitions 2");
        await s.Cluster.ExpectAsync("topics create orders-1");
        await s.Cluster.ExpectAsync("groups reset billing --topic orders --topic orders-1 --to-earliest --yes");
        await s.LogInAsync("ann", "--read --admin --topic orders --group billing");

        await s.ExpectAsync($"groups {command} --topic orders-1 --yes", 1, "write orders:1");

        await s.ExpectAsync($"groups {command} --topic orders:1 --yes");
    });

    [Fact]
    public Task A_monitor_lists_users_without_their_quotas() => RunAsync(async s =>
    {
        await s.LogInAsync("ann", "--monitor");
        await s.Cluster.ExpectAsync("users quota ann --produce 7MiB");

        foreach (var command in (string[])["users", "users show ann"])
        {
            var result = await s.ExpectAsync(command, 0, "SCRAM-SHA-256");
            Assert.Contains("DescribeConfigs", result.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("MiB", result.Output, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task An_administrator_gets_no_verifier_and_can_still_replace_a_password() => RunAsync(async s =>
    {
        await s.AddUserAsync("bob");
        await s.LogInAsync("ann", "--admin --cluster-wide");
        var views = new List<Core.Access.UsersView>();
        Tap.Rewrite<Core.Access.UsersView>(s.Cluster.A.Gateways[0], "GET /metadata/users", (_, view) =>
        {
            views.Add(view);
            return view;
        });

        await s.ExpectAsync("users show bob", 0, "SCRAM-SHA-256");
        await s.ExpectAsync("users rotate bob", 1, "only a superuser");
        s.Person.Variables["BATON_PASSWORD"] = (await s.ExpectAsync("users rotate bob --immediately")).Rows[^1].Split(' ')[^1];

        await s.ExpectAsync($"login {GatewayA} --user bob");
        var verifiers = views.SelectMany(view => view.Users).SelectMany(user => user.Verifiers).ToList();
        Assert.NotEmpty(verifiers);
        Every.Item(verifiers, v => Assert.Equal("", v.Salt + v.Current.StoredKey + v.Current.ServerKey));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_refusal_by_a_deny_suggests_no_grant() => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create t");
        await s.LogInAsync("ann", "--read --topic t --acl deny:Read:Topic:Prefixed:t");

        var refused = await s.ExpectAsync("topics tail t", 1, "An ACL denies Read on topic 't'");

        Assert.DoesNotContain("users grant", refused.Output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Topics_and_groups_work_while_the_control_plane_is_down() => RunAsync(async s =>
    {
        await s.Cluster.ExpectAsync("topics create t");
        await s.LogInAsync("ann", "--read --write --cluster-wide");

        s.Cluster.A.ControlPlane.KillForNow();

        await s.ExpectAsync("topics produce t hello");
        await s.ExpectAsync("topics tail t", 0, "hello");
        await s.ExpectAsync("groups reset g --topic t --to-earliest --yes");
    });
}
