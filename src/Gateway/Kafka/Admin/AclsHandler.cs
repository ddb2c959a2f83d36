using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>DescribeAcls, CreateAcls and DeleteAcls respond as a broker without an authorizer does. MirrorMaker relies on that.</summary>
internal static class AclsHandler
{
    private const KafkaError Error = KafkaError.SecurityDisabled;
    private const string Message = "Baton has no ACLs: a client that has logged in may do everything";

    public static DescribeAclsResponse Describe() => new(0, Error, Message, []);

    public static CreateAclsResponse Create(CreateAclsRequest request) =>
        new(0, [.. request.Creations.Select(_ => new AclCreationResult(Error, Message))]);

    public static DeleteAclsResponse Delete(DeleteAclsRequest request) =>
        new(0, [.. request.Filters.Select(_ => new AclFilterResult(Error, Message, []))]);
}
