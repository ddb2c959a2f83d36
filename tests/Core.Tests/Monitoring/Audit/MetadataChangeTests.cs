using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;

namespace Baton.Core.Tests.Monitoring.Audit;

public sealed class MetadataChangeTests
{
    [Fact]
    public void Changes_have_kafka_names_and_no_secrets_and_commands_without_an_effect_are_left_out()
    {
        var configure = new UpdateTopicConfig(
            "Orders", new Dictionary<string, string?>(StringComparer.Ordinal) { ["retention.ms"] = "5", ["token"] = "secret" });
        var grant = new CreateAcls([new("ann", AclResource.Topic, "Or", AclPattern.Prefixed, AclOperation.Read)]);
        MetadataCommand[] commands =
        [
            new CreateTopic("Orders"), configure, configure, new GrowTopic("Orders", 3), new DeleteTopic("Orders"),
            new CreateConsumerGroup("g"), Put("one"u8), Put("one"u8), Put("two"u8), grant, grant, new DeleteUser("ann"),
        ];

        Assert.Equal(
            [
                "Created topic Orders (partitions=1)",
                "Changed topic Orders (retention.ms=5, token set)",
                "Changed topic Orders (partitions=3)",
                "Deleted topic Orders",
                "Created user ann",
                "Changed user ann (password)",
                "Created ACL for ann (allow Read on Topic prefix Or)",
                "Deleted user ann",
                "Deleted ACL for ann (allow Read on Topic prefix Or)",
            ],
            MetadataChange.Of(MetadataState.Empty, [.. commands.Select(KafkaNames.Meant)], DateTimeOffset.UnixEpoch)
                .Select(c => $"{c.Verb} {c.Noun} {c.Subject}"));

        static PutUser Put(ReadOnlySpan<byte> password) => new("ann", [ScramVerifier.Of(ScramMechanism.Sha256, password, "salt"u8)]);
    }

    [Theory]
    [InlineData(1, 1, "Deleted 1000 topics: t0, t1, t2, t3, t4, t5, t6, t7, t8, t9 and 990 more.")]
    [InlineData(1_000, ChangeBacklog.Capacity + 1, "Deleted 900 topics: t100, ")]
    public void A_burst_takes_a_bounded_number_of_entries(int authors, int entries, string last)
    {
        var backlog = new ChangeBacklog();
        for (var i = 0; i < 1_000; i++)
        {
            backlog.Add(new MetadataChange("Deleted", "topic", $"t{i}"), new Author($"u{i % authors}"), DateTimeOffset.UnixEpoch);
        }

        var taken = Enumerable.Range(0, 1_000).Select(_ => backlog.Take("id")).OfType<ChangeEntry>().ToList();

        Assert.Equal((entries, "topicDeleted"), (taken.Count, taken[0].Kind));
        Assert.StartsWith(last, taken[^1].Summary, StringComparison.Ordinal);
    }
}
