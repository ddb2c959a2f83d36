using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>InitProducerId. A producer without a transactional id always gets a new id, and raises its epoch itself.</summary>
internal sealed class InitProducerIdHandler(
    TransactionForwarder coordinator,
    LeaderCalls leaders,
    Brokers brokers,
    PairRouter router,
    IOptions<KafkaSettings> settings,
    ILogger<InitProducerIdHandler> log) : IKafkaHandler<InitProducerIdRequest, InitProducerIdResponse>
{
    /// <summary>Outlasts a failover of the metadata leader. A longer outage must not keep producers from a healthy primary.</summary>
    private static readonly TimeSpan HoldAtSecondary = TimeSpan.FromSeconds(5);

    public VersionRange Versions => new(0, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    private bool IsSecondary => router.Decide(Ask.Writer, brokers.Last) == Verdict.Redirect;

    public RequestFootprint FootprintOf(InitProducerIdRequest request, RequestContext context) =>
        request.TransactionalId is null
            ? new(State.None)
            : new(State.None, Writes: State.Transactions | State.Records | State.Offsets);

    public AuditAuthor AuthorOf(InitProducerIdRequest request) => AuditAuthor.None;

    public InitProducerIdRequest OnArrival(InitProducerIdRequest request, KafkaCall call)
    {
        call.Client.HasWritten = true;
        return request;
    }

    public Task<InitProducerIdResponse> AuthorizeAsync(
        InitProducerIdRequest request, Authorizer<InitProducerIdRequest, InitProducerIdResponse> user)
    {
        if (request.TransactionalId is { } id)
        {
            return user.OnTransaction(AclOperation.Write, id) ? user.PassAsync(request) : user.DenyAsync(request, TransactionDenied);
        }

        var mayWrite = user.OnCluster(AclOperation.IdempotentWrite) || user.Rights.AllowOnAny(AclOperation.Write, AclResource.Topic);
        return mayWrite ? user.PassAsync(request) : user.DenyAsync(request, ClusterDenied);
    }

    public InitProducerIdResponse ErrorResponse(InitProducerIdRequest request, KafkaError error, string? message = null) =>
        TransactionResponses.With(request, error);

    public async Task<InitProducerIdResponse> HandleAsync(InitProducerIdRequest request, RequestContext context)
    {
        if (request.TransactionalId is null)
        {
            return await IssueAsync(request, context.Aborted);
        }

        var how = new TransactionCall<InitProducerIdResponse>(
            TransactionRoutes.InitTransactions,
            request.TransactionalId,
            Failed: error => ErrorResponse(request, error),
            ErrorOf: response => response.Error)
        {
            FencedSince = 4,
        };
        return await coordinator.SendAsync(request, how, context.Call);
    }

    /// <summary>Only the metadata leader's id lets a partition reject a batch that has overtaken the producer's first one.</summary>
    /// <exception cref="ApiException">A secondary has no id. That closes the connection, and the client asks another broker.</exception>
    private async Task<InitProducerIdResponse> IssueAsync(InitProducerIdRequest request, CancellationToken ct)
    {
        var hold = IsSecondary ? HoldAtSecondary : TimeSpan.FromMilliseconds(settings.Value.HoldMs);
        try
        {
            var issued = await leaders.Within(hold, TimeSpan.Zero)
                .PostAsync(null, TransactionRoutes.IssueProducerId.WithEmptyBody(), isAppend: false, ct);
            return new(0, KafkaError.None, issued.ProducerId, 0);
        }
        catch (ApiException e) when (!IsSecondary)
        {
            // A Kafka broker gives this error while its controller has not sent it new ids.
            log.LogWarning("Failed to get a producer id from the metadata leader: {Reason}. The client retries", e.Message);
            return ErrorResponse(request, KafkaError.CoordinatorLoadInProgress);
        }
    }
}
