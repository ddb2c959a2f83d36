using System.Text.Json;
using System.Text.RegularExpressions;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Access;

/// <summary>Access tokens at the control plane, and the principals that its timeline names.</summary>
public sealed partial class ControlPlaneTokenTests
{
    private const string Reader = "Baton.ControlPlane.Read", Operator = "Baton.ControlPlane.Operate";
    private const string Ann = "token of oid:ann [ann@example.com] (client: laptop)";
    private const string Message = "a-customers-message";

    private static readonly HttpRoute[] Routes = [.. RouteList.In(RouteList.OfControlPlane).Select(definition => definition.Route)];
    private static readonly PauseRequest Pause = new(60_000);

    private static readonly string[] Settings =
    [
        $"Oidc:Issuer={TokenLoginTests.IssuerUrl}", $"Oidc:Audience={TestIssuer.Audience}", $"Oidc:Superusers=role:{TestIssuer.AdminRole}",
    ];

    [GeneratedRegex(@"\{\w+\}", RegexOptions.None, 60_000)]
    private static partial Regex PathValue { get; }

    [Fact, Tier(Tier.Gate)]
    public Task Each_role_opens_its_routes_which_respond_as_they_do_to_a_key() => RunAsync(async (cluster, issuer) =>
    {
        (string[] Roles, TokenRight[] Rights)[] callers =
        [
            ([], []),
            ([TestIssuer.AdminRole], []),
            ([Reader], [TokenRight.Read]),
            ([Operator], [TokenRight.Read, TokenRight.Operate]),
        ];
        List<string> wrong = [];

        foreach (var (route, (roles, rights)) in Routes.SelectMany(route => callers.Select(caller => (route, caller))))
        {
            var expected = rights.Contains(route.TokenRight)
                ? (await cluster.A.Client.ControlAsync<object>(route.Method, $"api/{PathOf(route)}", InvalidBodyOf(route))).Status
                : StatusCodes.Status403Forbidden;
            var response = await SendAsync(cluster.A, issuer.Token("app", roles: roles), route);
            if (response.Status != expected || expected == StatusCodes.Status401Unauthorized)
            {
                wrong.Add($"{route} with [{string.Join(", ", roles)}]: expected {expected}, but got {response}");
            }
        }

        Assert.Empty(wrong);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_stranger_an_expired_token_another_audience_and_an_ID_token_get_and_change_nothing() => RunAsync(async (cluster, issuer) =>
    {
        string With(string claim, string value)
        {
            var claims = issuer.Claims("app", roles: Operator);
            claims[claim] = value;
            return TestIssuer.Sign(claims, "first");
        }

        string[] tokens =
        [
            "",
            FunctionsHost.AdminKey,
            cluster.A.NodeSecret,
            TestIssuer.Sign(issuer.Claims("app", roles: Operator), "foreign", kid: "first"),
            With("iss", "https://other.example/"),
            With("aud", "another-application"),
            With("nonce", "1"),
            issuer.Token("app", -1, Operator),
        ];

        foreach (var token in tokens)
        {
            foreach (var route in Routes)
            {
                Assert.Equal((route, 401), (route, (await SendAsync(cluster.A, token, route)).Status));
            }

            (await SendAsync<object>(cluster.A, token, HttpMethod.Put, "pause", Pause)).AssertProblem(ApiErrorCode.Unauthorized);
        }

        (await cluster.A.Client.ControlAsync<object>(HttpMethod.Put, "api/bearer/pause", Pause)).AssertProblem(ApiErrorCode.Unauthorized);
        (await cluster.A.Client.ControlAsync<object>(HttpMethod.Delete, "api/pause")).AssertProblem(ApiErrorCode.NotFound);
        Assert.DoesNotContain(await AuthorsAsync(cluster.A), entry => entry.By?.Contains("token", StringComparison.Ordinal) == true);
    });

    [Fact]
    public Task No_spelling_of_a_path_lets_a_reader_operate_and_the_refusal_names_the_role() => RunAsync(async (cluster, issuer) =>
    {
        var token = issuer.Token("app", roles: Reader);

        foreach (var path in (string[])["pause", "PAUSE", "pause/", "p%61use", "topology/../pause", "pause?path=topology"])
        {
            var refusal = (await SendAsync<object>(cluster.A, token, HttpMethod.Put, path, Pause)).AssertProblem(ApiErrorCode.Forbidden);
            Assert.Matches($"role:{Operator}.*oid:app.*Oidc:Operators", refusal.Detail);
        }

        foreach (var path in (string[])["", "p%2561use", "topology%2F..%2Fpause", "bearer/pause", "topology"])
        {
            (await SendAsync<object>(cluster.A, token, HttpMethod.Put, path, Pause)).AssertProblem(ApiErrorCode.NotFound);
        }

        Assert.Equal(401, (await SendAsync<object>(cluster.A, token, HttpMethod.Put, "../pause", Pause)).Status);
        (await cluster.A.Client.ControlAsync<object>(HttpMethod.Delete, "api/pause")).AssertProblem(ApiErrorCode.NotFound);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_settings_name_who_reads_and_who_operates() => RunAsync(async (cluster, issuer) =>
    {
        cluster.A.ControlPlane.Settings.AddRange("Oidc:Readers=role:Viewer", "Oidc:Operators=oid:ann");
        await cluster.A.ControlPlane.RestartAsync();

        Assert.Equal((200, 403), await TryAsync(issuer.Token("app", roles: "Viewer")));
        Assert.Equal((403, 403), await TryAsync(issuer.Token("app", roles: [Reader, Operator])));
        Assert.Equal((200, 200), await TryAsync(issuer.Token("ann")));

        async Task<(int Read, int Operate)> TryAsync(string token) => (
            (await SendAsync<object>(cluster.A, token, HttpMethod.Get, "topology")).Status,
            (await SendAsync<object>(cluster.A, token, HttpMethod.Put, "pause", Pause)).Status);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_without_an_issuer_names_the_setting() => TestCluster.RunAsync(new() { Nodes = 1 }, async cluster =>
    {
        var response = await SendAsync<object>(cluster.A, "a.b.c", HttpMethod.Get, "topology");

        Assert.Contains("Oidc:Issuer", response.AssertProblem(ApiErrorCode.Unauthorized).Detail, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_reader_sees_no_secret_and_no_message_of_a_pair_with_a_witness() => RunPairAsync(async (cluster, issuer) =>
    {
        await cluster.Pair.SetWitnessAsync(TimeSpan.FromMinutes(1));
        await cluster.A.Client.AppendAsync("t-0", Message);

        await AssertNothingLeaksAsync(cluster, issuer);
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_key_promotes_while_the_issuer_is_down_since_the_control_plane_started() => RunPairAsync(async (cluster, issuer) =>
    {
        issuer.Fault = () => Results.StatusCode(503);
        await cluster.B.ControlPlane.RestartAsync();
        cluster.CutOff(cluster.A, Pair.PromotionTime);
        var promotion = await PromotionAsync(cluster.B, waitMs: 30_000);

        var byToken = await SendAsync<object>(cluster.B, TokenOfAnn(issuer), HttpMethod.Put, "replicate-configuration", promotion);
        var byKey = await cluster.B.Client.ControlAsync<UpdateReplicateConfigurationResponse>(
            HttpMethod.Put, "api/replicate-configuration", promotion);

        Assert.Contains("admin key", byToken.AssertProblem(ApiErrorCode.Unavailable).Detail, StringComparison.Ordinal);
        Assert.NotNull(byKey.Value.Promotion);
        Assert.Contains(new Entry("promotionFinished", "the admin key"), await AuthorsAsync(cluster.B));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_timelines_name_the_operator_whose_token_has_promoted() => RunPairAsync(async (cluster, issuer) =>
    {
        await cluster.A.Client.AppendAsync("t-0", Message);
        var token = TokenOfAnn(issuer);
        cluster.CutOff(cluster.A, Pair.PromotionTime);

        var accepted = await SendAsync<OperationAccepted>(
            cluster.B, token, HttpMethod.Put, "replicate-configuration", await PromotionAsync(cluster.B, waitMs: 0));

        var path = $"operations/{accepted.Value.OperationId}";
        Assert.Equal($"/api/bearer/{path}", accepted.Value.StatusUrl.AbsolutePath);
        Assert.Equal(Ann, (await SendAsync<Operation>(cluster.B, token, HttpMethod.Get, path)).Value.By);
        await UntilNamedAsync(cluster.B, new Entry("promotionFinished", Ann));
        await UntilNamedAsync(cluster.A, new Entry("ordered", $"cluster b, for {Ann}"));
        await AssertNothingLeaksAsync(cluster, issuer);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_timelines_name_who_has_attached_and_who_has_scheduled_a_switchover() => RunPairAsync(async (cluster, issuer) =>
    {
        var client = $"{Environment.UserName}@{Environment.MachineName}";
        await UntilNamedAsync(cluster.B, new Entry("configurationApplied", $"the admin key (client: {client})"));
        var switchover = new ScheduleSwitchoverRequest("b", cluster.Test.GetUtcNow().AddSeconds(10));

        Assert.Equal(200, (await SendAsync<object>(cluster.A, TokenOfAnn(issuer), HttpMethod.Put, "switchover", switchover)).Status);

        await UntilNamedAsync(cluster.A, new Entry("configurationApplied", Ann));
        await UntilNamedAsync(cluster.B, new Entry("configurationApplied", $"cluster a, for {Ann}"));
    });

    private static async Task AssertNothingLeaksAsync(TestCluster cluster, TestIssuer issuer)
    {
        string[] secrets =
        [
            Message, Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Message)), "sig=test", Region.ClientSecret,
            .. cluster.Regions.SelectMany(region => new[] { region.NodeSecret, region.ReplicationSecret }),
        ];
        foreach (var (region, route) in cluster.Regions.SelectMany(region => Routes.Select(route => (region, route))))
        {
            var response = await SendAsync(region, issuer.Token("app", roles: Reader), route, "?name=t&partitions=true");

            Assert.Equal(route.TokenRight != TokenRight.Read, response.Status == StatusCodes.Status403Forbidden);
            Every.Item(secrets, secret => Assert.False(response.Text.Contains(secret, StringComparison.Ordinal), $"{route}: {secret}"));
        }
    }

    private static string TokenOfAnn(TestIssuer issuer)
    {
        var claims = issuer.Claims("ann", roles: Operator);
        (claims["scp"], claims["preferred_username"]) = ("user_impersonation", "ann@example.com");
        return TestIssuer.Sign(claims, "first");
    }

    private static async Task<object> PromotionAsync(Region region, int waitMs)
    {
        var view = await region.Client.GetAsync<ReplicateConfigurationView>("api/replicate-configuration");
        return new { forceUpdate = true, waitMs, configuration = new { clusters = new[] { view.Configuration!.Find(region.Id) } } };
    }

    private static Task<List<Entry>> AuthorsAsync(Region region) => region.Client.GetAsync<List<Entry>>("api/timeline");

    private static Task UntilNamedAsync(Region region, Entry entry) =>
        region.Client.Cluster.EventuallyAsync($"{region} has {entry}", async () => (await AuthorsAsync(region)).Contains(entry));

    // The path names nothing that exists and the body is invalid, so a command that is let in does no harm.
    private static string PathOf(HttpRoute route) => PathValue.Replace(route.Path[HttpRoute.ApiPrefix.Length..], "1");

    private static int[]? InvalidBodyOf(HttpRoute route) => route.Method == HttpMethod.Get || route.Method == HttpMethod.Head ? null : [];

    private static Task<Response<JsonElement>> SendAsync(Region region, string token, HttpRoute route, string query = "") =>
        SendAsync<JsonElement>(region, token, route.Method, PathOf(route) + query, InvalidBodyOf(route));

    private static Task<Response<T>> SendAsync<T>(Region region, string token, HttpMethod method, string path, object? body = null) =>
        region.Client.ExchangeAsync<T>(method, region.ControlPlane.Host, $"api/bearer/{path}", body, headers =>
        {
            headers.Authorization = new("Bearer", token);
            headers.Add(BatonHeaders.By, "laptop");
        });

    private static Task RunAsync(Func<TestCluster, TestIssuer, Task> test) => TestCluster.RunAsync(
        new() { Nodes = 1, Gateways = 1, Settings = Settings },
        async cluster => await test(cluster, await TokenLoginTests.StartIssuerAsync(cluster)));

    private static Task RunPairAsync(Func<TestCluster, TestIssuer, Task> test) => TestCluster.RunAsync(
        Pair.Plan with { Settings = Settings },
        async cluster =>
        {
            var issuer = await TokenLoginTests.StartIssuerAsync(cluster);
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            await cluster.ExpectAsync("topics create t -c a");
            await cluster.Pair.AttachAsync();
            await test(cluster, issuer);
        });

    private sealed record Entry(string Kind, string? By);
}
