using Baton.DevHost.Tests.StatusPage;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

public sealed partial class KafkaClusterTests
{
    [Fact, Tier(Tier.Gate), Needs(Tool.Chromium)]
    public async Task The_status_page_shows_a_user_its_topic_its_messages_and_its_group_with_kafkas_offsets()
    {
        var group = $"Group.{Guid.NewGuid():N}";
        var configs = new Dictionary<string, string>(StringComparer.Ordinal) { ["retention.ms"] = "86400000" };
        await _admin.CreateTopicsAsync(
            [new() { Name = _topic, NumPartitions = 1, Configs = configs }, new() { Name = $"{_topic}.hidden", NumPartitions = 1 }]);
        await _admin.AlterUserScramCredentialsAsync([Clients.Credential(User, Password)]);
        await _admin.CreateAclsAsync(
        [
            Clients.Allow(User, ResourceType.Topic, _topic, AclOperation.Read),
            Clients.Allow(User, ResourceType.Topic, _topic, AclOperation.DescribeConfigs),
            Clients.Allow(User, ResourceType.Group, group, AclOperation.Describe),
        ]);
        using var producer = _clients.Producer();
        foreach (var text in new[] { "first", "second", "<b>third</b>" })
        {
            await producer.ProduceAsync(_topic, Clients.Message(text));
        }

        using var limit = new CancellationTokenSource(Patience);
        using var member = _clients.Consumer(c => (c.GroupId, c.ClientId) = (group, "billing-1"));
        member.Subscribe(_topic);
        member.Commit(member.Consume(limit.Token));

        await using var browser = BrowserScript.Start("topics", Cluster.Gateway, Password, new { user = User, topic = _topic, group });
        await browser.PassesAsync();
        member.Close();
    }
}
