using System.Net.Http.Headers;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Access;

/// <summary>A user without rights gets the same from every HTTP route, whether or not the topic exists.</summary>
public sealed class HiddenTopicTests
{
    private static readonly string[] Topics = ["layoffs", "Layoffs", "layoffs_v2"];
    private static readonly int[] Partitions = [0, 11, 12, 999, 1_000, int.MaxValue];

    [Fact, Tier(Tier.Nightly)]
    public Task No_route_shows_a_topic_that_is_created_deleted_restored_under_another_name_or_created_again() =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.AddUserAsync("intern");
            var whileAbsent = await ResponsesAsync(s);
            Every.Item(whileAbsent, response => Assert.Matches(": 40[03] ", response));
            Func<string, string>[] changes =
            [
                topic => $"topics create {topic} --partitions 12",
                topic => $"topics delete {topic} --yes",
                topic => $"topics restore {topic} --as old.{topic}",
                topic => $"topics create {topic} --partitions 12",
            ];

            var differences = new List<string>();
            foreach (var change in changes)
            {
                foreach (var topic in Topics)
                {
                    await s.Cluster.Operator.InsistAsync(change(topic));
                }

                differences.AddRange((await ResponsesAsync(s)).Zip(whileAbsent).Where(pair => pair.First != pair.Second)
                    .Select(pair => $"after {change("T")}:\n  {pair.First}\n  {pair.Second}"));
            }

            Assert.True(differences.Count == 0, string.Join('\n', differences));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task No_route_shows_a_topic_whose_leader_is_dead() => KafkaScenario.RunAsync(
        KafkaScenario.Smallest with { Nodes = 2, Settings = ["Placement:AutoRebalance=false"] },
        async s =>
        {
            await s.AddUserAsync("intern");
            var whileAbsent = await ResponsesAsync(s);
            var dying = s.Cluster.A.OtherThan(await s.Http.LeaderAsync(MetadataChannel.Name));
            foreach (var topic in Topics)
            {
                await s.Cluster.Operator.InsistAsync($"topics create {topic}");
                await s.LeadAsync(PartitionChannels.NameOf(KafkaNames.TopicOf(topic), 0, 1), dying);
            }

            s.Cluster.A.ControlPlane.KillForNow();
            dying.KillForNow();

            Assert.Equal(whileAbsent, await ResponsesAsync(s));
        });

    [Fact]
    public Task A_user_with_rights_reaches_the_leader_by_a_name_that_only_a_node_can_check() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 3 }, async s =>
        {
            await s.AddUserAsync("intern", KafkaUsers.OnTopic("intern", AclOperation.Write, "Layoffs"));
            await s.Cluster.Operator.InsistAsync("topics create Layoffs");
            var path = $"channels/{PartitionChannels.NameOf(KafkaNames.TopicOf("Layoffs"), 0, 1)}/messages";

            for (var lsn = 1; lsn <= 10; lsn++)
            {
                var response = await s.Http.ExchangeAsync<AppendResponse>(
                    HttpMethod.Post, s.Gateway.Host, path, new AppendRequest([new MessageBody([1])]), LogIn);
                Assert.Equal(lsn, response.Value.LastLsn);
            }
        });

    private static void LogIn(HttpRequestHeaders headers) => headers.Add("Authorization", TestUsers.Basic("intern", KafkaUsers.Password));

    private static async Task<List<string>> ResponsesAsync(KafkaScenario s)
    {
        var responses = new List<string>();
        foreach (var (path, body) in Topics.SelectMany(RequestsFor))
        {
            var response = await s.Http.ExchangeAsync<object>(
                body is null ? HttpMethod.Get : HttpMethod.Post, s.Gateway.Host, path, body, LogIn);
            responses.Add($"{path}: {response.Status} {response.Problem?.Detail} {response.Problem?.Channel}");
        }

        return responses;
    }

    private static IEnumerable<(string Path, object? Body)> RequestsFor(string topic)
    {
        var stored = KafkaNames.TopicOf(topic);
        foreach (var name in new[] { topic, stored }.Distinct(StringComparer.Ordinal))
        {
            yield return ($"metadata/topics/{name}", null);
            yield return ($"status/topic?name={name}", null);
            yield return ($"topics/{name}/search?partition=1000", null);
            yield return ("metadata/commands", new MetadataCommandsRequest([new DeleteTopic(name)]));
            foreach (var partition in Partitions)
            {
                yield return ($"topics/{name}/partitions/{partition}/messages", null);
                yield return ($"topics/{name}/partitions/{partition}/messages", new ProduceMessagesRequest([new([1])]));
            }
        }

        var channels = Partitions.SelectMany(p => new[] { $"{topic}-{p}", $"{stored}-{p}", PartitionChannels.NameOf(stored, p, 2) });
        foreach (var channel in channels.Distinct(StringComparer.Ordinal))
        {
            yield return ($"channels/{channel}/messages", null);
            yield return ($"channels/{channel}/messages", new AppendRequest([new MessageBody([1])]));
            yield return ($"channels/{channel}/checksum", null);
            yield return ($"channels/{channel}/transactions", new BeginTransactionRequest());
            yield return ($"channels/{channel}/import", new { });
            yield return ("channels/offsets", new { channels = new[] { new { channel } } });
        }
    }
}
