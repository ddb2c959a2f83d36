using System.Text;
using Baton.DevHost.Tests.FunctionsHost;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

public sealed partial class KafkaClusterTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_user_produces_and_consumes_in_its_group_only_and_is_disconnected_when_it_is_removed()
    {
        var (user, group) = ($"user-{_topic}", $"group-{_topic}");
        await _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic }]);
        await _admin.AlterUserScramCredentialsAsync([Clients.Credential(user, "password")]);
        await _admin.CreateAclsAsync(
        [
            Clients.Allow(user, ResourceType.Topic, _topic, AclOperation.Write),
            Clients.Allow(user, ResourceType.Topic, _topic, AclOperation.Read),
            Clients.Allow(user, ResourceType.Group, group, AclOperation.Read),
        ]);
        using var limit = new CancellationTokenSource(Patience);
        using var producer = _clients.Producer(c => Clients.LogIn(c, SaslMechanism.ScramSha512, user, "password"));
        using var member = _clients.Consumer(c => Clients.LogIn(c, SaslMechanism.ScramSha512, user, "password").GroupId = group);
        using var outsider = _clients.Consumer(c => Clients.LogIn(c, SaslMechanism.Plain, user, "password").GroupId = "other");

        await producer.ProduceAsync(_topic, Clients.Message("hello"));
        member.Subscribe(_topic);
        outsider.Subscribe(_topic);
        var read = member.Consume(limit.Token);
        member.Commit(read);

        Assert.Equal("hello", Encoding.UTF8.GetString(read.Message.Value!));
        Assert.Equal(1, member.Committed([read.TopicPartition], Patience).Single().Offset.Value);
        Assert.Equal(ErrorCode.GroupAuthorizationFailed, Assert.Throws<ConsumeException>(() => outsider.Consume(limit.Token)).Error.Code);
        member.Close();

        await _admin.AlterUserScramCredentialsAsync(
            [new UserScramCredentialDeletion { User = user, Mechanism = ScramMechanism.ScramSha512 }]);
        producer.Produce(_topic, Clients.Message("too late"));
        await HostUnderTest.UntilAsync("a client of the user cannot log in again", () => _clients.Errors.Any(IsFailedLogin));
        Assert.Single(_clients.ReadAll(_topic));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task An_admin_client_describes_a_user_and_its_acl_and_deleting_the_acl_stops_the_users_producer()
    {
        var acl = Clients.Allow(User, ResourceType.Topic, _topic, AclOperation.Write);
        await CreateAsync(partitions: 1);
        await _admin.AlterUserScramCredentialsAsync([Clients.Credential(User, Password)]);
        await _admin.CreateAclsAsync([acl]);
        using var producer = _clients.Producer(c => Clients.LogIn(c, SaslMechanism.ScramSha512, User, Password).EnableIdempotence = true);
        await producer.ProduceAsync(_topic, Clients.Message("hello"));

        var credential = (await _admin.DescribeUserScramCredentialsAsync([User])).UserScramCredentialsDescriptions.Single();
        Assert.Equal(ScramMechanism.ScramSha512, credential.ScramCredentialInfos.Single().Mechanism);
        Assert.Equal(acl, (await _admin.DescribeAclsAsync(acl.ToFilter())).AclBindings.Single());
        Assert.Equal(acl, (await _admin.DeleteAclsAsync([acl.ToFilter()])).Single().AclBindings.Single());

        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(_topic, Clients.Message("no")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
    }
}
