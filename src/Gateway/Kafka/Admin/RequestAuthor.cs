using Baton.Core.Api;
using Baton.Core.Audit;
using Baton.Edge.Audit;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// The Kafka client on whose behalf the current request changes the metadata. It flows with the request's tasks, so it also reaches a
/// change that outlives its connection.
/// </summary>
internal static class RequestAuthor
{
    private static readonly AsyncLocal<AuthorHeaders?> Flowing = new();

    /// <summary>Null in a request that changes no topic, group config, user or ACL.</summary>
    public static AuthorHeaders? Current => Flowing.Value;

    /// <summary>Sets it for the rest of the calling async method.</summary>
    public static void Begin(object request, KafkaCall call)
    {
        if (request is MetadataRequest or CreateTopicsRequest or DeleteTopicsRequest or CreatePartitionsRequest or AlterConfigsRequest
            or IncrementalAlterConfigsRequest or CreateAclsRequest or DeleteAclsRequest or AlterUserScramCredentialsRequest)
        {
            Flowing.Value = new AuthorHeaders(
                $"{Author.Client(call.Client.Login.Identity.Principal, "Kafka")} from {call.Client.Host.TrimStart('/')}",
                call.Header.ClientId is { Length: > 0 } id ? AuthorHeaders.Clean(id, Names.MaxLength) : null,
                request is MetadataRequest ? Author.AutoCreation : null);
        }
    }
}
