using System.Text;
using Baton.Core.Access;
using Baton.DevHost.Tests.FunctionsHost;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <content>SASL as librdkafka does it.</content>
public sealed partial class KafkaClusterTests
{
    private const string Password = "password-of-the-test";

    private static readonly SaslMechanism[] Mechanisms = [SaslMechanism.Plain, SaslMechanism.ScramSha256, SaslMechanism.ScramSha512];

    private static readonly ScramVerifier[] Verifiers =
        [.. Enum.GetValues<ScramMechanism>().Select(m => ScramVerifier.Of(m, Encoding.UTF8.GetBytes(Password), new byte[32]))];

    // SCRAM escapes both signs.
    private string User => $"cn={_topic},ou=2C";

    [Fact, Tier(Tier.Gate)]
    public async Task The_client_secret_and_its_alternate_log_in_over_TLS_and_a_client_with_another_is_told_why_not()
    {
        const string Alternate = "alternate-secret-of-the-test";
        using var certificate = new NewCertificate("localhost");
        await using var gateway = await StartTlsGatewayAsync(certificate, ("Cluster__AlternateClientSecret", Alternate));
        var servers = $"localhost:{gateway.Kafka.Port}";
        var clients = new Clients(servers, certificate.RootFile);

        foreach (var mechanism in Mechanisms)
        {
            foreach (var secret in new[] { Cluster.Secrets.ClientSecret, Alternate })
            {
                using var producer = clients.Producer(c => Clients.LogIn(c, mechanism, "me", secret).MessageTimeoutMs = 120_000);
                await producer.ProduceAsync(_topic, Clients.Message("in"));
            }
        }

        await Task.WhenAll(Mechanisms.Select(m => AssertRejectedAsync(new Clients(servers, certificate.RootFile), m, "me", "another")));

        Assert.Empty(clients.Errors);
        Assert.Equal(Enumerable.Repeat("in", 6), Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task During_a_rotation_both_passwords_log_in_with_the_users_rights()
    {
        await CreateUserAsync([.. Verifiers.Select(v => v.RotatedTo("next"u8))]);

        foreach (var mechanism in Mechanisms)
        {
            foreach (var password in new[] { Password, "next" })
            {
                using var producer = _clients.Producer(c => Clients.LogIn(c, mechanism, User, password));
                await producer.ProduceAsync(_topic, Clients.Message(password));
                var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync("other", Clients.Message("no")));
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
            }
        }

        Assert.Equal(6, Read().Length);
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_client_secret_is_rejected_with_a_users_name_even_for_a_mechanism_that_the_user_lacks()
    {
        await CreateUserAsync([Verifiers.Single(v => v.Mechanism == ScramMechanism.Sha256)]);

        await AssertRejectedAsync(_clients, SaslMechanism.ScramSha512, User, Cluster.Secrets.ClientSecret);

        Assert.DoesNotContain(_admin.GetMetadata(Patience).Topics, topic => topic.Topic == _topic);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task With_the_client_secret_off_SCRAM_rejects_it_and_a_user_re_authenticates_on_its_connection()
    {
        await CreateUserAsync(Verifiers);
        await using var gateway = await ExtraGateway.StartAsync(
            Cluster, ("Kafka__MaxReauthMs", "2000"), ("Cluster__AcceptClientSecret", "false"));
        var clients = new Clients($"{gateway.Kafka}");
        using var producer = clients.Producer(c => Clients.LogIn(c, SaslMechanism.ScramSha512, User, Password));

        // A new connection also sends ApiVersions.
        await HostUnderTest.UntilAsync("the producer has authenticated again on one connection", async () =>
        {
            await producer.ProduceAsync(_topic, Clients.Message("m"));
            return await gateway.RequestsAsync("SaslHandshake") >= await gateway.RequestsAsync("ApiVersions") + 2;
        });

        Assert.DoesNotContain(clients.Errors, IsFailedLogin);
        await AssertRejectedAsync(clients, SaslMechanism.ScramSha256, "root", Cluster.Secrets.ClientSecret);
    }

    private static bool IsFailedLogin(string error) => error.Contains("authentication failed", StringComparison.OrdinalIgnoreCase);

    private Task<ExtraGateway> StartTlsGatewayAsync(NewCertificate certificate, params (string Name, string Value)[] more) =>
        ExtraGateway.StartAsync(
            Cluster,
            [("Kafka__AdvertisedHost", "localhost"), ("Kafka__TakesAnyone", "false"), ("Kafka__Certificate", certificate.Pfx), .. more]);

    private Task CreateUserAsync(ScramVerifier[] verifiers) => Cluster.RunAsync(
        new PutUser(User, verifiers), new CreateAcls([new(User, AclResource.Topic, _topic, AclPattern.Literal, AclOperation.All)]));

    private async Task AssertRejectedAsync(Clients clients, SaslMechanism mechanism, string user, string password)
    {
        using var producer = clients.Producer(c => Clients.LogIn(c, mechanism, user, password));
        producer.Produce(_topic, Clients.Message("out"));
        await HostUnderTest.UntilAsync($"the client is told that its {mechanism} login failed", () => clients.Errors.Any(IsFailedLogin));
    }
}
