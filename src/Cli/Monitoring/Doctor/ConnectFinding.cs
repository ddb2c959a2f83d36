using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>
/// Kafka Connect in a pair without RPO 0. It is a note: only Connect knows whether it runs sources, and to which topics they write.
/// </summary>
internal static class ConnectFinding
{
    private const string What = "Kafka Connect";

    private const string Risk = "A promotion may keep a source connector's position and lose its records, which it then never sends again.";

    private const string Fix = "On the primary, run `baton rpo 0`, or `baton rpo 0 --topic` for all topics that sources write to: "
        + "the offsets topic alone is not enough. Sources that can be read again may use exactly.once.source.support=enabled instead.";

    /// <summary>Null without Connect, and where every mirrored topic has RPO 0.</summary>
    public static async Task<Finding?> ReadAsync(ClusterApi cluster, MirrorStatus? mirror, CancellationToken ct)
    {
        if (mirror is not { Topics: { } filter, Links.Count: > 0, MaxLagMs: not 0, SupersededBy: null })
        {
            return null;
        }

        try
        {
            var topics = (await TopicListing.ReadAsync(cluster, ct)).Topics;
            if (topics.Select(KafkaNames.Of).Where(filter.Matches).All(t => TopicFilter.MatchesAny(mirror.SyncTopics?.Patterns ?? [], t)))
            {
                return null;
            }

            var groups = await MetadataClient.AllAsync(cluster, MetadataRoutes.ListGroups, a => a.Groups, ct);
            List<string> signs =
            [
                .. groups.Where(g => g.Protocol == "connect").Select(g => $"group {g.Name ?? g.GroupId}"),
                .. topics.Where(IsOffsetsTopic).Select(t => $"topic {KafkaNames.Of(t)}"),
            ];
            return signs.Count == 0 ? null : new(What, Verdict.Note, $"found {InWords.Few(signs)} in a pair without RPO 0. {Risk}", Fix);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return new(What, Verdict.Note, $"not checked. {e.Message}", (e as CannotLookException)?.Advice);
        }
    }

    // Kafka's sample has connect-offsets, Strimzi's connect-cluster-offsets, and Debezium's my_connect_offsets.
    private static bool IsOffsetsTopic(TopicView topic) =>
        TopicFilter.MatchesAny(["*connect*offset*"], KafkaNames.Of(topic)) && TopicPolicy.Of(topic.Config, TopicDefaults.Standard).Compacts;
}
