using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Core.Access.ScramMechanism;
using ScramClient = Baton.Cli.Kafka.ScramClient;

namespace Baton.Cluster.Tests.Access;

/// <summary>Which mechanisms still accept a password after a change of one of its user's credentials.</summary>
public sealed class ReplacedPasswordTests
{
    private const string App = "app";
    private const string All = "Sha256 Sha512 PLAIN Basic";

    public static TheoryData<ScramMechanism, string> Changes { get; } = new()
    {
        { Sha256, "Kafka sets" }, { Sha256, "Kafka deletes" }, { Sha256, "HTTP sets" }, { Sha256, "HTTP deletes" },
        { Sha512, "Kafka sets" }, { Sha512, "Kafka deletes" }, { Sha512, "HTTP sets" }, { Sha512, "HTTP deletes" },
    };

    [Theory, MemberData(nameof(Changes))]
    public Task A_change_of_one_mechanism_revokes_a_password_of_baton_for_all(ScramMechanism mechanism, string change) =>
        KafkaScenario.RunAsync(async s =>
        {
            var first = await GenerateAsync(s.Cluster, "add");
            Assert.Equal(All, await LoginsAsync(s.Cluster, s.Cluster.A, first));

            await ChangeAsync(s, mechanism, change);

            Assert.Equal("", await LoginsAsync(s.Cluster, s.Cluster.A, first));
            var expected = change.EndsWith("sets", StringComparison.Ordinal) ? $"{mechanism} PLAIN Basic" : "";
            Assert.Equal(expected, await LoginsAsync(s.Cluster, s.Cluster.A, "new"));
        });

    [Theory, Tier(Tier.Nightly), MemberData(nameof(Changes))]
    public Task A_password_that_Kafka_set_outlives_a_change_of_the_other_mechanism(ScramMechanism mechanism, string change) =>
        KafkaScenario.RunAsync(async s =>
        {
            var other = mechanism == Sha256 ? Sha512 : Sha256;
            await GenerateAsync(s.Cluster, "add");
            Assert.Empty(await s.Client.ErrorsAsync(Set(other, "kept")));
            Assert.Empty(await s.Client.ErrorsAsync(Set(mechanism, "old")));

            await ChangeAsync(s, mechanism, change);

            Assert.Equal("", await LoginsAsync(s.Cluster, s.Cluster.A, "old"));
            Assert.Equal($"{other} PLAIN Basic", await LoginsAsync(s.Cluster, s.Cluster.A, "kept"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_rotation_says_if_its_password_is_for_one_mechanism() => KafkaScenario.RunAsync(async s =>
    {
        await GenerateAsync(s.Cluster, "add");
        Assert.Empty(await s.Client.ErrorsAsync(Set(Sha512, "one")));

        var result = await s.Cluster.Operator.RunAsync($"users rotate {App}");

        Assert.Contains("only with SCRAM-SHA-512", result.Error, StringComparison.Ordinal);
        Assert.Equal("Sha512 PLAIN Basic", await LoginsAsync(s.Cluster, s.Cluster.A, result.Printed.Trim().Split(' ')[^1]));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("")]
    [InlineData("--finish")]
    [InlineData("--cancel")]
    public Task A_rotation_makes_one_password_of_two_unless_it_is_cancelled(string end) => KafkaScenario.RunAsync(async s =>
    {
        Assert.Empty(await s.Client.ErrorsAsync(Set(Sha256, "one")));
        Assert.Empty(await s.Client.ErrorsAsync(Set(Sha512, "two")));
        var rotated = await GenerateAsync(s.Cluster, "rotate");
        await (end.Length == 0 ? Task.CompletedTask : s.Cluster.ExpectAsync($"users rotate {App} {end}"));

        await ChangeAsync(s, Sha256, "Kafka sets");

        Assert.Equal("", await LoginsAsync(s.Cluster, s.Cluster.A, rotated));
        Assert.Equal(end == "--cancel" ? "Sha512 PLAIN Basic" : "", await LoginsAsync(s.Cluster, s.Cluster.A, "two"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_mechanism_that_Kafka_adds_keeps_a_stored_password_for_good() => KafkaScenario.RunAsync(async s =>
    {
        await s.ChangeUsersAsync(new PutUser(App, [VerifierOf(Sha256, "stored")]));

        Assert.Empty(await s.Client.ErrorsAsync(Set(Sha512, "added")));
        await ChangeAsync(s, Sha512, "Kafka sets");

        Assert.Equal("Sha256 PLAIN Basic", await LoginsAsync(s.Cluster, s.Cluster.A, "stored"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replacement_ends_no_session_of_the_twin() => KafkaScenario.RunAsync(async s =>
    {
        var first = await GenerateAsync(s.Cluster, "add");
        using var session = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        Assert.True(await LogsInAsync(session, Sha512, first));

        await ChangeAsync(s, Sha256, "Kafka sets");

        Assert.Empty(await session.ErrorsAsync(new MetadataRequest(null)));
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("Kafka deletes")]
    [InlineData("HTTP deletes")]
    [ExtraData("HTTP sets")]
    public Task A_change_whose_response_is_lost_succeeds(string change) => KafkaScenario.RunAsync(async s =>
    {
        var first = await GenerateAsync(s.Cluster, "add");
        var writes = Tap.Intercept(s.Node, "POST /metadata/commands", ResponseFaults.First(1, ResponseFaults.ResetBeforeResponseAsync));

        await ChangeAsync(s, Sha256, change);

        Assert.Equal(2, writes.Requests.Count);
        Assert.Equal("", await LoginsAsync(s.Cluster, s.Cluster.A, first));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_revokes_the_twin_too_and_tells_twins_apart_after_a_promotion() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var first = await GenerateAsync(cluster, "add");
        await pair.UntilEqualAsync();
        Assert.Equal(All, await LoginsAsync(cluster, cluster.B, first));
        using var atA = await cluster.ConnectAsync(cluster.A);

        Assert.Empty(await atA.ErrorsAsync(Set(Sha256, "one")));
        await pair.UntilEqualAsync();
        Assert.Equal("", await LoginsAsync(cluster, cluster.B, first));

        Assert.Empty(await atA.ErrorsAsync(Set(Sha512, "two")));
        await pair.UntilEqualAsync();
        await pair.PromoteAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);
        Assert.Empty(await atB.ErrorsAsync(Set(Sha256, "three")));
        Assert.Equal("", await LoginsAsync(cluster, cluster.B, "one"));
        Assert.Equal("Sha512 PLAIN Basic", await LoginsAsync(cluster, cluster.B, "two"));
    });

    private static async Task<string> GenerateAsync(TestCluster cluster, string command)
    {
        using var printed = JsonDocument.Parse(await cluster.ExpectAsync($"users {command} {App} --json -c {cluster.A}"));
        return printed.RootElement.GetProperty("password").GetString()!;
    }

    private static async Task ChangeAsync(KafkaScenario s, ScramMechanism mechanism, string change)
    {
        if (change.StartsWith("HTTP", StringComparison.Ordinal))
        {
            await s.ChangeUsersAsync(
                change == "HTTP sets" ? new PutUser(App, [VerifierOf(mechanism, "new")]) : new DeleteUser(App, mechanism));
            return;
        }

        var request = change == "Kafka sets" ? Set(mechanism, "new") : new([new(App, (sbyte)mechanism)], []);
        Assert.Empty(await s.Client.ErrorsAsync(request));
    }

    // The salt and the iterations are like those of `baton users`, so they cannot tell who has set a password.
    private static byte[] SaltOf(string password) => SHA256.HashData(Encoding.UTF8.GetBytes(password));

    private static ScramVerifier VerifierOf(ScramMechanism mechanism, string password) =>
        ScramVerifier.Of(mechanism, Encoding.UTF8.GetBytes(password), SaltOf(password));

    private static AlterUserScramCredentialsRequest Set(ScramMechanism mechanism, string password)
    {
        var salted = ScramVerifier.Salted(mechanism, Encoding.UTF8.GetBytes(password), SaltOf(password), ScramVerifier.MinIterations);
        return new([], [new(App, (sbyte)mechanism, ScramVerifier.MinIterations, SaltOf(password), salted)]);
    }

    /// <summary>The mechanisms that accept the password.</summary>
    private static async Task<string> LoginsAsync(TestCluster cluster, Region region, string password)
    {
        var accepting = new List<string>();
        foreach (var mechanism in Enum.GetValues<ScramMechanism>())
        {
            using var scram = await cluster.ConnectWithoutLoginAsync(region);
            accepting.AddRange(await LogsInAsync(scram, mechanism, password) ? [$"{mechanism}"] : []);
        }

        using var plain = await cluster.ConnectWithoutLoginAsync(region);
        accepting.AddRange((await plain.AuthenticateAsync("PLAIN", $"\0{App}\0{password}"))?.Error == KafkaError.None ? ["PLAIN"] : []);

        var basic = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{App}:{password}")));
        var response = await region.Client.ExchangeAsync<object>(
            HttpMethod.Get, region.Address, "metadata/topics", null, headers => headers.Authorization = basic);
        accepting.AddRange(response.Status == 401 ? [] : ["Basic"]);
        return string.Join(' ', accepting);
    }

    private static async Task<bool> LogsInAsync(KafkaConnection connection, ScramMechanism mechanism, string password)
    {
        var client = new ScramClient(mechanism, App, "nonce");
        var challenge = await connection.AuthenticateAsync(mechanism == Sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", client.First);
        var proof = client.Prove(Encoding.UTF8.GetString(challenge!.AuthBytes.Span), password)!;
        var response = await connection.TryCallAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest(Encoding.UTF8.GetBytes(proof)));
        return response?.Error == KafkaError.None;
    }
}
