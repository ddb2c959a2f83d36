using System.Text;
using Baton.Core.Metadata;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Baton.Gateway.Tests.Kafka.Clients;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Confluent.Kafka as a named user, and as the admin client that manages users.</summary>
public sealed class ConfluentUserTests
{
    // SCRAM escapes both signs.
    private const string User = "cn=app,ou=2C";

    [Theory]
    [InlineData(SaslMechanism.Plain)]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task During_a_rotation_both_passwords_log_in_with_the_users_rights(SaslMechanism mechanism)
    {
        await using var scene = await KafkaScene.StartAsync(("Kafka:TakesAnyone", "false"));
        await scene.ChangeUsersAsync(
            new PutUser(User, [.. TestUsers.Verifiers.Select(v => v.RotatedTo("next"u8))]),
            new CreateAcls([TestUsers.OnTopic(User, Core.Users.AclOperation.All, "mine")]));
        var clients = new Clients(scene.Servers);

        foreach (var password in (string[])[TestUsers.Password, "next"])
        {
            using var producer = clients.Producer(c => LogIn(c, mechanism, User, password));
            await producer.ProduceAsync("mine", Message(password));
            var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync("other", Message("no")));
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
        }

        Assert.Equal(2, scene.Logs["mine-0"].Batches.Count);
        Assert.Empty(clients.Errors);
    }

    [Theory]
    [InlineData(SaslMechanism.Plain)]
    [InlineData(SaslMechanism.ScramSha256)]
    [InlineData(SaslMechanism.ScramSha512)]
    public async Task The_client_secret_and_its_alternate_both_log_in_as_the_superuser(SaslMechanism mechanism)
    {
        const string Alternate = "alternate-secret-of-the-test";
        await using var scene = await KafkaScene.StartAsync(("Kafka:TakesAnyone", "false"), ("Cluster:AlternateClientSecret", Alternate));
        var clients = new Clients(scene.Servers);

        foreach (var secret in (string[])[Harness.TestGateway.ClientSecret, Alternate])
        {
            using var producer = clients.Producer(c => LogIn(c, mechanism, "anyone", secret).MessageTimeoutMs = 60_000);
            await producer.ProduceAsync("t", Message("in"));
        }

        Assert.Empty(clients.Errors);
    }

    [Fact]
    public async Task An_admin_client_creates_a_user_that_works_at_once_and_removes_it()
    {
        await using var scene = await KafkaScene.StartAsync();
        scene.StallUserPolls();
        var clients = new Clients(scene.Servers);
        using var admin = clients.Admin();
        AclBinding[] acls =
            [Allow(User, ResourceType.Topic, "mine", AclOperation.Write), Allow(User, ResourceType.Topic, "mine", AclOperation.Read)];
        await admin.CreateTopicsAsync([new TopicSpecification { Name = "mine" }]);

        await admin.AlterUserScramCredentialsAsync([Credential(User, "password")]);
        await admin.CreateAclsAsync([.. acls, Allow(User, ResourceType.Group, "reader", AclOperation.Read)]);
        using var producer = clients.Producer(c => LogIn(c, SaslMechanism.ScramSha512, User, "password").EnableIdempotence = true);
        await producer.ProduceAsync("mine", Message("hello"));

        var read = clients.ReadAll("mine", configure: c => LogIn(c, SaslMechanism.Plain, User, "password"));
        var credential = (await admin.DescribeUserScramCredentialsAsync([User])).UserScramCredentialsDescriptions.Single();
        Assert.Equal("hello", Encoding.UTF8.GetString(read.Single().Message.Value!));
        Assert.Equal(ScramMechanism.ScramSha512, credential.ScramCredentialInfos.Single().Mechanism);
        Assert.Equal(acls[0], (await admin.DescribeAclsAsync(acls[0].ToFilter())).AclBindings.Single());

        Assert.Equal(acls[0], (await admin.DeleteAclsAsync([acls[0].ToFilter()])).Single().AclBindings.Single());
        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync("mine", Message("no")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);

        await admin.AlterUserScramCredentialsAsync(
            [new UserScramCredentialDeletion { User = User, Mechanism = ScramMechanism.ScramSha512 }]);
        producer.Produce("other", Message("too late"));
        await Eventually.HoldsAsync(
            () => clients.Errors.Any(e => e.Contains("authentication failed", StringComparison.OrdinalIgnoreCase)),
            "the producer has lost its connection, and cannot log in again");
    }

    [Fact]
    public async Task The_client_secret_is_rejected_with_a_users_name_even_for_a_mechanism_that_the_user_lacks()
    {
        await using var scene = await KafkaScene.StartAsync();
        await scene.ChangeUsersAsync(new PutUser(User, [TestUsers.Verifiers[0]]));
        var clients = new Clients(scene.Servers);

        using var producer = clients.Producer(c => LogIn(c, SaslMechanism.ScramSha512, User, Harness.TestGateway.ClientSecret));
        producer.Produce("t", Message("no"));

        await Eventually.HoldsAsync(
            () => clients.Errors.Any(e => e.Contains("authentication failed", StringComparison.OrdinalIgnoreCase)), "it is rejected");
        Assert.Empty(scene.Logs);
    }
}
