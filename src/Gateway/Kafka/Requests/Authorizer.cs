using Baton.Core.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>The rights of the user or token that has sent one request, and the way to that request's handler.</summary>
/// <param name="handler">Has the error response.</param>
/// <param name="context">The request's context.</param>
/// <param name="next">Handles what is allowed. A produce reaches it before the first await, which keeps pipelined batches in order.</param>
internal sealed class Authorizer<TRequest, TResponse>(
    IKafkaHandler<TRequest, TResponse> handler, RequestContext context, Serve<TRequest, TResponse> next)
{
    /// <summary>As they were when the request started.</summary>
    public Rights Rights { get; } = context.Client.Login.CurrentRights();

    public RequestContext Context => context;

    /// <summary>Handles a request, or the part of one, that is allowed.</summary>
    public Task<TResponse> PassAsync(TRequest request) => next(request, context);

    public Task<TResponse> DenyAsync(TRequest request, KafkaError error, string? message = null) =>
        Task.FromResult(handler.ErrorResponse(request, error, message));

    /// <summary>Passes or denies the whole request, by one right on the cluster.</summary>
    public Task<TResponse> RequireOnClusterAsync(AclOperation operation, TRequest request) =>
        OnCluster(operation) ? PassAsync(request) : DenyAsync(request, ClusterDenied, Lacks(operation, "the cluster"));

    /// <summary>Passes or denies the whole request, by one right on a group.</summary>
    public Task<TResponse> RequireOnGroupAsync(AclOperation operation, string group, TRequest request) =>
        OnGroup(operation, group) ? PassAsync(request) : DenyAsync(request, GroupDenied);

    public bool OnCluster(AclOperation operation) => Rights.AllowOnCluster(operation);

    public bool OnTopic(AclOperation operation, string name) => Rights.Allow(operation, AclResource.Topic, name);

    public bool OnGroup(AclOperation operation, string name) => Rights.Allow(operation, AclResource.Group, name);

    public bool OnTransaction(AclOperation operation, string id) => Rights.Allow(operation, AclResource.TransactionalId, id);

    public bool MayCreate(string topic) => OnCluster(AclOperation.Create) || OnTopic(AclOperation.Create, topic);

    /// <summary>Why the configs of a topic, a group or a broker are denied; null if they are not.</summary>
    public AdminResult? ConfigDenial(AclOperation operation, sbyte type, string name) => type switch
    {
        ConfigResources.Topic => OnTopic(operation, name) ? null : new(TopicDenied, Lacks(operation)),
        ConfigResources.Group => OnGroup(operation, name) ? null : new(GroupDenied, Lacks(operation, "this group")),
        _ => OnCluster(operation) ? null : new(ClusterDenied, Lacks(operation, "the cluster")),
    };

    /// <summary>The message of a denial.</summary>
    public string Lacks(AclOperation operation, string resource = "this topic") =>
        $"User '{context.Client.Login.Identity.Name}' is not allowed {operation} on {resource}.";

    /// <summary>Those of the superuser's <paramref name="operations"/> that this user has too.</summary>
    public int Allowed(int operations, AclResource resource, string name) => operations == AllowedOperations.NotAsked
        ? operations
        : operations & Enum.GetValues<AclOperation>().Where(o => Rights.Allow(o, resource, name)).Sum(o => 1 << (int)o);

    public int AllowedOnCluster(int operations) => operations == AllowedOperations.NotAsked || OnCluster(AclOperation.Describe)
        ? Allowed(operations, AclResource.Cluster, Acl.ClusterName)
        : 0;
}
