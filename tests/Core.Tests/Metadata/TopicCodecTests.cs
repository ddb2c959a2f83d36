using System.Collections.Immutable;
using System.Text.Json;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Metadata;

public sealed class TopicCodecTests
{
    private const string RunText = "orders 2027-01-04T16:11:26.949Z orders replace+whole 7";
    private const string SourceText = "restore:orders:1:1799079086949";

    private static readonly DateTimeOffset At = DateTimeOffset.FromUnixTimeMilliseconds(1_799_079_086_949);
    private static readonly RestoreRun Run = new("orders", At, "orders", Replaces: true, StartedMs: 7) { IsWhole = true };
    private static readonly RestoreSource Source = new(new TopicLogs("orders", 1), At);

    // The first values of each key are Baton's. Only a client of the HTTP API stores the last two.
    private static readonly Dictionary<string, string[]> Values = new(StringComparer.Ordinal)
    {
        ["retention.ms"] = ["5", "soon", ""],
        ["baton.import"] = ["c/id", "c/id (ending)", SourceText, $"{SourceText} (ending)", "undo", $"{SourceText} more", "restore:a:01:2"],
        ["baton.restored.by"] = [RunText, "a 2027-01-04T16:11:26.000Z b new 1", "deleted Orders 12", "a 2027-01-04 b other 1", "x"],
        ["baton.restored.from"] = ["orders:1", "orders:1,k.a.b:22", "orders:1,,x", ""],
        ["baton.cutover"] = ["clean", "unclean", "accepted", "Clean", ""],
        ["baton.default.retention.ms"] = ["inherited:5", "overridden:a:b", "other:5", "5"],
        ["kafka.name"] = ["Orders", "not a name", ""],
    };

    [Fact, Tier(Tier.Gate)]
    public void Any_stored_configs_are_written_back_unchanged()
    {
        var random = new Random(Seeds.First);
        for (var i = 0; i < 5_000; i++)
        {
            var stored = Values.Where(_ => random.Next(2) == 0)
                .ToImmutableSortedDictionary(c => c.Key, c => c.Value[random.Next(c.Value.Length)], StringComparer.Ordinal);

            var properties = TopicCodec.Decode(stored);

            Assert.Equal(stored, TopicCodec.Encode(properties));
            Assert.Equal(stored.Where(c => c.Key == "retention.ms"), properties.Settings);
        }
    }

    [Fact]
    public void Each_lifecycle_has_its_released_form()
    {
        var deleted = new DeletedSource("Orders", 12);

        AssertStoredAs(new TopicLifecycle.Open());
        AssertStoredAs(new TopicLifecycle.Importing("c/id", IsEnding: true), "baton.import=c/id (ending)");
        AssertStoredAs(
            new TopicLifecycle.Importing("c/id", IsEnding: false) { From = deleted },
            "baton.import=c/id",
            "baton.restored.by=deleted Orders 12");
        AssertStoredAs(
            new TopicLifecycle.Restoring(Run, Source, IsEnding: true),
            $"baton.import={SourceText} (ending)",
            $"baton.restored.by={RunText}");
        AssertStoredAs(new TopicLifecycle.Restoring(Run, null, IsEnding: false), "baton.import=undo", $"baton.restored.by={RunText}");
        AssertStoredAs(new TopicLifecycle.Restored(Run, null), $"baton.restored.by={RunText}");
        AssertStoredAs(new TopicLifecycle.Restored(null, deleted), "baton.restored.by=deleted Orders 12");
    }

    [Fact]
    public void A_copy_keeps_settings_and_defaults_but_not_the_name_or_the_cutover()
    {
        var source = Topic("a=1", "baton.cutover=odd", "baton.default.a=inherited:1", "baton.restored.from=old:3", "kafka.name=Orders");

        var expected = Stored(
            "a=1",
            "baton.default.a=inherited:1",
            $"baton.import={SourceText}",
            $"baton.restored.by={RunText}",
            "baton.restored.from=old:3,orders:1");
        Assert.Equal(expected, TopicCodec.ForCopy(source, Run, "copy"));
    }

    [Fact]
    public void Operators_see_an_unclean_cutover_and_clients_do_not()
    {
        var topic = Topic("a=1", "baton.cutover=unclean", "baton.restored.from=old:3").Properties;

        Assert.Equal(Stored("a=1", "baton.cutover=unclean"), TopicCodec.ShownToOperators(topic));
        Assert.Equal(Stored("a=1"), TopicCodec.ShownToClients(topic));
    }

    [Fact]
    public void A_topic_decodes_its_configs_once_for_each_change_of_them()
    {
        var topic = Topic("baton.import=c/id");

        Assert.Same(topic.Properties, (topic with { PartitionCount = 2 }).Properties);
        Assert.IsType<TopicLifecycle.Open>((topic with { Config = Stored() }).Lifecycle);
        Assert.Equal(topic, topic with { Config = topic.Config });
    }

    [Fact]
    public void The_JSON_of_a_view_has_no_decoded_state()
    {
        var json = JsonSerializer.SerializeToNode(MetadataViews.Of(Topic("baton.import=c/id")), BatonJson.Options)!.AsObject();

        Assert.Equal("name topicId createdAt replicationFactor config partitions", string.Join(' ', json.Select(member => member.Key)));
    }

    private static void AssertStoredAs(TopicLifecycle lifecycle, params string[] configs)
    {
        Assert.Equal(Stored(configs), TopicCodec.Encode(new TopicProperties { Lifecycle = lifecycle }));
        Assert.Equal(lifecycle, TopicCodec.Decode(Stored(configs)).Lifecycle);
    }

    private static TopicState Topic(params string[] configs) =>
        new("orders", 1, At, 1, 1, 1, Stored(configs), ImmutableSortedDictionary<int, PartitionState>.Empty);

    private static ImmutableSortedDictionary<string, string> Stored(params string[] configs) =>
        configs.Select(text => text.Split('=', 2)).ToImmutableSortedDictionary(c => c[0], c => c[1], StringComparer.Ordinal);
}
