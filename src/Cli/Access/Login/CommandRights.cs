using System.CommandLine;
using Baton.Cli.Coordination.Groups;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Access.AclOperation;

namespace Baton.Cli.Access.Login;

/// <summary>
/// The rights of the commands that make several requests. A server's refusal knows only its own request, so its grant would lead to the
/// next refusal. After one, the cluster is asked for all of the command's rights at once. This table never refuses a command by itself.
/// </summary>
internal static class CommandRights
{
    /// <summary>The refusal that names all missing rights; null if the command has them, or if the cluster does not tell.</summary>
    public static async Task<string?> ExplainAsync(ClusterApi cluster, ParseResult parsed, CancellationToken ct)
    {
        if (!cluster.IsPersonal)
        {
            return null;
        }

        string? hint = null;
        try
        {
            // Only the topics can tell whether "logs-2026" is a topic or a partition.
            var isAboutGroups = PrimaryCommands.PathOf(parsed).StartsWith("groups ", StringComparison.Ordinal);
            List<string> named = isAboutGroups ? [.. PrimaryCommands.ValuesIn(parsed, "--topic")] : [];
            var topics = named.Count > 0 ? (await TopicListing.ReadAsync(cluster, ct)).Topics : [];
            hint = named.Select(text => ResetScope.HintFor(topics, text)).FirstOrDefault(advice => advice is not null);
            if (Of(parsed, named.ConvertAll(text => ResetScope.TopicIn(topics, text))) is [_, ..] rights)
            {
                await RequireAsync(cluster, [.. rights.Take(CheckRightsRequest.MaxRights)], ct);
            }

            return null;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            // Otherwise the command's own refusal is reported.
            return e is RefusedException { Code: nameof(ApiErrorCode.Forbidden) } ? $"{e.Message} {hint}".TrimEnd() : null;
        }
    }

    /// <summary>Returns if the caller may describe the resource with this Kafka name, whether or not that exists.</summary>
    /// <remarks>A server denies a stored name that it does not know, and never tells the Kafka name of one.</remarks>
    /// <exception cref="RefusedException">It may not.</exception>
    public static Task RequireDescribeAsync(ClusterApi cluster, AclResource resource, string name, CancellationToken ct) =>
        RequireAsync(cluster, [new(Describe, resource, name)], ct);

    private static Task<CheckRightsResponse> RequireAsync(ClusterApi cluster, List<NamedRight> rights, CancellationToken ct) =>
        MetadataClient.PostAsync(cluster, MetadataRoutes.CheckRights.Sending(new CheckRightsRequest(rights)), ct);

    private static NamedRight[] Of(ParseResult parsed, List<string> offsetTopics)
    {
        return PrimaryCommands.PathOf(parsed) switch
        {
            "topics create" => OnTopics(Create),
            "topics tail" => OnTopics(Read),
            "topics produce" => OnTopics(Write),
            "topics delete" or "topics erase" => OnTopics(Delete),
            "topics restore" when Values("--as") is [var name] =>
                [.. OnTopics(Delete), .. OnTopics(Read), new(Create, AclResource.Topic, name), new(Describe, AclResource.Topic, name)],
            "topics restore" => [.. OnTopics(Delete), .. OnTopics(Create)],
            "topics alter" =>
            [
                .. OnTopics(Values("--partitions") is [] ? Describe : Alter),
                .. Values("--config", "--delete-config") is [] ? [] : OnTopics(AlterConfigs),
                .. Values("--replication-factor") is [] ? [] : OnCluster(Alter),
            ],
            "groups reset" => [.. OnGroups(Read), .. OnOffsets()],
            "groups delete-offsets" => [.. OnGroups(Delete), .. OnOffsets()],
            "groups delete" => OnGroups(Delete),
            "users" or "users list" or "users show" => OnCluster(Describe),
            "users add" or "users remove" or "users grant" or "users revoke" or "users rotate" or "import acls" => OnCluster(Alter),
            "users quota" or "import quotas" => [.. OnCluster(Describe), .. OnCluster(AlterConfigs)],
            _ => [],
        };

        string[] Values(params string[] names) => [.. PrimaryCommands.ValuesIn(parsed, names)];

        NamedRight[] OnTopics(AclOperation operation) => On(operation, AclResource.Topic, Values("topic"));

        NamedRight[] OnGroups(AclOperation operation) => On(operation, AclResource.Group, Values("group"));

        NamedRight[] OnOffsets() => On(Read, AclResource.Topic, offsetTopics);
    }

    private static NamedRight[] OnCluster(AclOperation operation) => On(operation, AclResource.Cluster, [Acl.ClusterName]);

    private static NamedRight[] On(AclOperation operation, AclResource resource, IEnumerable<string> names) =>
        [.. names.Select(name => new NamedRight(operation, resource, name))];
}
