using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using static Baton.Cluster.Tests.Commands.Login.LoginScene;

namespace Baton.Cluster.Tests.Commands.Login;

/// <summary>One login for both clusters of a pair, and its token at their control planes.</summary>
public sealed class PairLoginTests
{
    private const string Both = $"login {GatewayA} {GatewayB}", Planes = $"--url {PlaneA} --url {PlaneB}";
    private const string Reader = "Baton.ControlPlane.Read", Operator = "Baton.ControlPlane.Operate";

    [Fact, Tier(Tier.Nightly)]
    public Task Changes_go_to_the_primary_and_reads_stay_without_any_right_on_the_cluster() => RunAsync(2, async s =>
    {
        await LogInAsync(s);
        await s.ExpectAsync("clusters --use b");

        await s.ExpectAsync("topics produce t hello", 0, "b is a secondary of a, so this command runs with --cluster a.");
        await s.Cluster.Pair.UntilEqualAsync();

        Assert.Empty((await s.ExpectAsync("topics tail t", 0, "hello")).Error);
        await s.ExpectAsync("topics tail t -c a", 0, "hello");
        await s.ExpectAsync("topics produce t again -c b", 1, "with --cluster a.");
        await s.Cluster.Pair.SwitchOverAsync();
        Assert.Empty((await s.ExpectAsync("topics produce t again")).Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_login_with_one_gateway_names_the_other_cluster() => RunAsync(2, async s =>
    {
        await AddAnnAsync(s);

        await s.ExpectAsync($"login {GatewayB} --user ann", 0, "The pair also has cluster a.");

        await s.ExpectAsync("topics produce t hello", 1, "`baton login` has its gateway");
    });

    [Fact]
    public Task After_a_promotion_the_login_goes_on_whether_the_old_primary_is_down_or_back() => RunAsync(2, async s =>
    {
        await LogInAsync(s);
        var release = s.Cluster.A.LoseUntilReleased();
        await s.ExpectAsync("topics", 2, "unreachable");

        await s.Cluster.Pair.PromoteAsync();

        await s.ExpectAsync("topics produce t hello", 0, "a was superseded by b, so this command runs with --cluster b.");
        await s.ExpectAsync("topics tail t", 0, "hello");
        await s.ExpectAsync("topics tail t -c b", 0, "hello");
        await s.ExpectAsync("topics tail t -c a", 2, "unreachable");
        await s.ExpectAsync("status", 2, "unreachable");
        await s.ExpectAsync($"{Both} --user ann", 0, "The default cluster is b.");

        release();
        await s.Cluster.UntilAsync("a is superseded", () => s.Cluster.A.Servers.All(x => x.IsStarted) && s.Cluster.A.Role.IsSuperseded);
        await s.ExpectAsync("clusters --use a");
        await s.ExpectAsync("topics tail t", 0, "hello");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(GatewayA, GatewayB)]
    [InlineData(GatewayB, GatewayA)]
    public Task A_login_needs_the_primary_to_accept_its_password_and_only_warns_of_the_other(string first, string second) =>
        RunAsync(2, async s =>
        {
            await LogInAsync(s);
            Tap.Reject(s.Cluster.B.Gateways[0], "GET /metadata/login", 401);
            await s.ExpectAsync($"login {first} {second} --user ann", 0, $"Warning: The gateway at {GatewayB}/ rejected");

            await s.Cluster.Pair.SwitchOverAsync();

            await s.ExpectAsync($"login {first} {second} --user ann", 2, $"{GatewayB}/ rejected the password");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_password_that_was_changed_after_a_promotion_logs_in_beside_the_old_primary() => RunAsync(2, async s =>
    {
        await LogInAsync(s);
        var release = s.Cluster.A.LoseUntilReleased();
        await s.Cluster.Pair.PromoteAsync();
        s.Person.Variables["BATON_PASSWORD"] = (await s.Cluster.ExpectAsync("users rotate ann --immediately -c b")).Split(' ')[^1];
        await s.ExpectAsync("topics", 2, $"{GatewayB}/ rejected the password");
        release();
        await s.Cluster.UntilAsync("a is superseded", () => s.Cluster.A.Servers.All(x => x.IsStarted) && s.Cluster.A.Role.IsSuperseded);

        await s.ExpectAsync($"{Both} --user ann", 0, "The default cluster is b.");

        await s.ExpectAsync("topics produce t hello");
        await s.Cluster.Pair.AttachAndVerifyAsync();
        await s.Cluster.Pair.SwitchOverAsync();
        await s.ExpectAsync("topics produce t again", 0, "runs with --cluster a.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_of_the_same_id_in_another_pair_is_not_taken_for_the_successor() => RunAsync(2, async s =>
    {
        await LogInAsync(s);
        s.Cluster.A.KillForNow();
        await s.Cluster.Pair.PromoteAsync();

        Tap.Rewrite<Core.Access.LoginView>(s.Cluster.B.Gateways[0], "GET /metadata/login", (_, view) => view with { Lineage = Guid.Empty });

        await s.ExpectAsync("topics produce t hello", 2, "unreachable");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_token_reads_and_promotes_at_the_control_plane_by_its_roles() => RunAsync(2, async s =>
    {
        s.Person.Credential = new SignedInUser(s.Issuer, "ann", Reader);
        await s.ExpectAsync($"{Both} {Entra} {Planes}");
        await s.ExpectAsync("status", 0, "primary of b");
        await s.ExpectAsync("timeline -c b");
        s.Cluster.A.KillForNow();
        await s.ExpectAsync("promote --force --primary-timeout 1 --yes -c b", 1, Operator);

        s.Person.Credential = new SignedInUser(s.Issuer, "ann", Operator);

        await s.ExpectAsync("promote --force --primary-timeout 1 --yes -c b");
        await s.Cluster.ExpectAsync("topics create t -c b");
    });

    [Fact]
    public Task A_key_promotes_while_the_issuer_is_down() => RunAsync(2, async s =>
    {
        var user = new SignedInUser(s.Issuer, "ann");
        s.Person.Credential = user;
        await s.ExpectAsync($"{Both} {Entra} {Planes}");
        s.Cluster.A.KillForNow();
        user.IsDown = true;
        await s.ExpectAsync("promote --force --primary-timeout 1 --yes -c b", 2, "use the cluster's keys");
        var requests = user.Requests;

        s.Person.Variables["BATON_ADMIN_KEY"] = FunctionsHost.AdminKey;
        await s.ExpectAsync("promote --force --primary-timeout 1 --yes -c b");

        Assert.Equal(requests, user.Requests);
    });

    private static async Task AddAnnAsync(LoginScene s)
    {
        await s.Cluster.ExpectAsync("topics create t -c a");
        await s.AddUserAsync("ann", "--read --write --topic t");
        await s.Cluster.ExpectEventuallyAsync("users show ann -c b", 0, "Write");
        await s.Cluster.ExpectEventuallyAsync("verify a b");
    }

    private static async Task LogInAsync(LoginScene s)
    {
        await AddAnnAsync(s);
        await s.ExpectAsync($"{Both} --user ann", 0, "The default cluster is a.");
    }
}
