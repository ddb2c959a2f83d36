using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Tests.Access;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Runtime.Limits;

public sealed class CapsTests
{
    /// <summary>Each case makes the request that brings the usage to the given number.</summary>
    private static readonly Dictionary<string, (Limit Limit, int Status, Func<int, ApiError?> Reach)> Cases = new(StringComparer.Ordinal)
    {
        ["channels"] = (Caps.Channels, 409, n => PartitionInitializer.CheckRoom(n - 1, 1)),
        ["topics"] = (Caps.Topics, 400, n => Last(Many(n, i => new CreateTopic($"t{i}")))),
        ["partitions"] = (Caps.Partitions, 400, n => Last(
            [.. Enumerable.Range(0, n).Chunk(1_000).Select(some => new CreateTopic($"t{some[0]}", some.Length))])),
        ["partitions of a new topic"] = (Caps.PartitionsPerTopic, 400, n => Last([new CreateTopic("t", n)])),
        ["added partitions"] = (Caps.PartitionsPerTopic, 400, n => Last([new CreateTopic("t"), new GrowTopic("t", n)])),
        ["configs of a new topic"] = (Caps.TopicConfigs, 400, n => Last([new CreateTopic("t", 1, 1, Configs("a", n))])),
        ["added configs"] = (Caps.TopicConfigs, 400, n => Last(
            [new CreateTopic("t", 1, 1, Configs("a", n - 1)), new UpdateTopicConfig("t", Configs("b", 1)!)])),
        ["nodes"] = (Caps.Nodes, 400, n => Last(Many(n, i => new RegisterNode($"n{i}", new Uri("http://127.0.0.1"), 1)))),
        ["users"] = (Caps.Users, 400, n => Last(Many(n, i => SampleUsers.Put($"u{i}")))),
        ["ACLs"] = (Caps.Acls, 400, n => Last([.. SampleUsers.ManyAcls("u", n)])),
        ["records"] = (Caps.BatchRecords, 400, n => Append(new KafkaBatch(new byte[1], n))),
        ["largest batch"] = (Caps.BatchBytes with { Max = ChannelLimits.LargestKafkaBatchBytes }, 413, n => Append(new(new byte[n], 1))),
        ["vchannels"] = (Caps.BroadcastVChannels, 400, n => BroadcastSize.Check(new("drop", Many(n, i => $"c_v{i}"), []))),
        ["resource keys"] = (Caps.BroadcastKeys, 400, n => BroadcastSize.Check(
            new("drop", ["c"], Many(n, i => new ResourceKey(ResourceDomain.Collection, $"k{i}"))))),
        ["broadcast payload"] = (Caps.BroadcastBytes, 400, n => BroadcastSize.Check(new("drop", ["c"], [], new byte[n]))),
    };

    public static TheoryData<string> CaseNames => [.. Cases.Keys];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(CaseNames))]
    public void A_limit_accepts_its_value_and_is_named_in_the_error_for_one_more(string name)
    {
        var (limit, status, reach) = Cases[name];

        Assert.Null(reach((int)limit.Max));
        var error = reach((int)limit.Max + 1);

        Assert.Equal(limit, error?.Limit);
        Assert.Equal((status, limit.Name), (error!.Code.Status(), Problem.From(error).Limit));
    }

    [Fact]
    public void The_cluster_state_accepts_its_last_byte_and_no_more()
    {
        // No name shares a prefix with the one before, so each channel reserves 24 + 40 bytes.
        var fitting = Many(StateSize.MaxChannelBytes / 64, i => new WantedChannel($"{i % 2}{i:D39}", 1));
        WantedChannel[] longer = [.. fitting[..^1], new($"{fitting[^1].Name}x", 1)];
        var empty = ClusterState.Empty("a");

        var full = PartitionInitializer.Initialize(empty, fitting, LeaderPolicy.PreferCoordinator).State;

        Assert.Equal(Caps.ClusterStateBytes.Max, StateSize.ReservedBytes(full));
        Assert.Equal(Caps.ClusterStateBytes, StateSize.CheckRoom(empty, longer)?.Limit);
    }

    [Fact]
    public void A_count_that_is_too_low_names_no_limit()
    {
        Assert.Null(Last([new CreateTopic("t", 0)])!.Limit);
        Assert.Null(Append(new KafkaBatch(new byte[1], 0))!.Limit);
    }

    private static T[] Many<T>(int count, Func<int, T> make) => [.. Enumerable.Range(0, count).Select(make)];

    private static Dictionary<string, string> Configs(string prefix, int count) =>
        Enumerable.Range(0, count).ToDictionary(i => $"{prefix}{i}", _ => "v", StringComparer.Ordinal);

    private static ApiError? Last(IReadOnlyList<MetadataCommand> commands) =>
        MetadataRules.Check(Catalogue.Of(commands.SkipLast(1)), commands[^1]);

    private static ApiError? Append(KafkaBatch batch) =>
        new ChannelMachine("a", "c").PrepareAppend(new AppendRequest([]) { Kafka = batch }, new(Catalogue.At(1), TimeSpan.Zero)).Error;
}
