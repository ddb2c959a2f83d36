using Baton.Core.Api;
using Baton.Core.Audit;
using Baton.Edge.Audit;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>Names the Kafka client in the audit entries of its changes.</summary>
internal static class KafkaAuthors
{
    /// <summary>Sets the <see cref="RequestAuthor"/> for the rest of the calling async method, if the request is a change.</summary>
    public static void Begin(object request, KafkaCall call)
    {
        if (request is MetadataRequest or CreateTopicsRequest or DeleteTopicsRequest or CreatePartitionsRequest or AlterConfigsRequest
            or IncrementalAlterConfigsRequest or CreateAclsRequest or DeleteAclsRequest or AlterUserScramCredentialsRequest
            or AlterPartitionReassignmentsRequest or DeleteRecordsRequest or DeleteGroupsRequest or OffsetDeleteRequest
            or AlterClientQuotasRequest or OffsetCommitRequest { MemberId: "" } or OffsetCommitRequest { Generation: < 0 })
        {
            RequestAuthor.Current = new AuthorHeaders(
                $"{Author.Client(call.Client.Login.Identity.Principal, "Kafka")} from {call.Client.Host.TrimStart('/')}",
                call.Header.ClientId is { Length: > 0 } id ? AuthorHeaders.Clean(id, Names.MaxLength) : null,
                request is MetadataRequest ? Author.AutoCreation : null);
        }
    }
}
