using Baton.Core.Limits;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Authorization;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Fetch;
using Baton.Gateway.Kafka.Groups;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Kafka.Produce;
using Baton.Gateway.Kafka.Topics;
using Baton.Gateway.Kafka.Transactions;
using Baton.Gateway.Metadata;
using Baton.Gateway.Metrics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>Reads a request, has it answered by the part that it is for, and writes the answer in the request's version.</summary>
internal sealed class RequestAnswers(
    Brokers brokers,
    PairRouter router,
    ShownBrokers shown,
    TopicDirectory directory,
    MetadataHandler metadata,
    CreateTopicsHandler createTopics,
    DeleteTopicsHandler deleteTopics,
    CreatePartitionsHandler createPartitions,
    AlterPartitionReassignmentsHandler reassignments,
    DescribeConfigsHandler describeConfigs,
    AlterConfigsHandler alterConfigs,
    ListConfigResourcesHandler configResources,
    ProduceAdmission admission,
    ProduceHandler produce,
    InitProducerIdHandler producerIds,
    FetchHandler fetches,
    ClientSessions sessions,
    ListOffsetsHandler offsets,
    RecordDeletions deletions,
    ConfigPropagation propagation,
    FindCoordinatorHandler coordinators,
    GroupRequests groups,
    StartReports starts,
    TransactionRequests transactions,
    DescribeProducersHandler producers,
    ElectLeadersHandler elections,
    DescribeLogDirsHandler logDirs,
    AclsHandler acls,
    ScramCredentialsHandler credentials,
    ClientQuotasHandler quotas,
    LimitMonitor limits,
    IOptions<KafkaSettings> settings,
    GatewayMetrics metrics)
{
    /// <summary>The answer to <paramref name="call"/>, in pieces; none where the client wants none.</summary>
    /// <exception cref="KafkaFormatException">There is none but the connection's end.</exception>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> AnswerAsync(
        KafkaCall call, ReadOnlyMemory<byte> body, ConnectionRequests requests)
    {
        var api = KafkaApi.Find(call.Header.ApiKey);
        try
        {
            return await RespondAsync(api, call, body, requests);
        }
        catch (KafkaFormatException e)
        {
            metrics.KafkaResponded(api?.Name ?? "Unknown", [e.Error]);
            throw;
        }
    }

    private IReadOnlyList<ReadOnlyMemory<byte>> Write(KafkaApi api, short version, int correlationId, object? response)
    {
        IReadOnlyCollection<KafkaError> errors = [];
        var pieces = response is null ? [] : MessageCodec.WriteResponse(api, version, correlationId, response, out errors);
        metrics.KafkaResponded(api.Name, errors);
        return pieces;
    }

    private async Task<IReadOnlyList<ReadOnlyMemory<byte>>> RespondAsync(
        KafkaApi? api, KafkaCall call, ReadOnlyMemory<byte> body, ConnectionRequests requests)
    {
        var header = call.Header;
        if (api?.Key == KafkaApi.ApiVersionsKey && header.Version > api.Highest)
        {
            // A later client: it asks again with what it finds here.
            return Write(api, 0, header.CorrelationId, ApiVersionsHandler.TooNew);
        }

        if (api is null || header.Version < api.Lowest || header.Version > api.Highest)
        {
            throw new KafkaFormatException(
                KafkaError.UnsupportedVersion, $"request {header.ApiKey} version {header.Version} is not supported");
        }

        metrics.KafkaAsked(api.Name);
        call.Client.Login.Admit(api);
        var request = MessageCodec.ReadRequest(api, header.Version, body, out var elements);
        limits.Observe(Caps.KafkaRequestElements, elements);
        Identify(call, request);
        if (call.Client.UsesPairName)
        {
            // Only a connection's first request may wait here: a Produce takes its place in the order before any await.
            if (request is ApiVersionsRequest)
            {
                await brokers.HasReachedNodeAsync(call.Aborted);
            }

            router.CheckName(call.Client);
        }

        if (header.Version == 0 && request is MetadataRequest { Topics.Count: 0 } forAll)
        {
            // The first version has no null: there an empty list stands for all topics.
            request = forAll with { Topics = null };
        }

        call.Client.HasWritten |= request is ProduceRequest or InitProducerIdRequest or DeleteRecordsRequest or JoinGroupRequest
            or ConsumerGroupHeartbeatRequest { MemberEpoch: 0 };
        call.Client.HasCarriedRecords |= request is ProduceRequest or FetchRequest;
        call.Client.HasListedGroups |= request is ListGroupsRequest;
        var order = requests.Order;
        var footprint = RequestFootprint.Of(request, topic => directory.Cached(topic) is null || order.ChangesTopics);
        var answer = request switch
        {
            ProduceRequest batches => await ProduceAsync(batches, footprint, call, requests),
            FetchRequest fetch => await FetchAsync(fetch, footprint, call, requests),
            _ => await order.RunAsync(request, footprint, call, r => AuthorizeAsync(r, call, requests.Queues)),
        };
        router.OnResponse(call.Client);
        return Write(api, header.Version, header.CorrelationId, answer);
    }

    private static void Identify(KafkaCall call, object request)
    {
        var (client, clientId) = (call.Client, call.Header.ClientId ?? "");
        if (request is ApiVersionsRequest versions)
        {
            client.Software = new(versions.ClientSoftwareName ?? "", versions.ClientSoftwareVersion ?? "", clientId);
        }
        else if (clientId != client.Software.ClientId)
        {
            client.Software = client.Software with { ClientId = clientId };
        }
    }

    private async Task<object?> ProduceAsync(
        ProduceRequest request, RequestFootprint footprint, KafkaCall call, ConnectionRequests requests)
    {
        var placed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        requests.Admission = placed.Task;
        try
        {
            using var admitted = await admission.AdmitAsync(request, call, requests.Queues);
            var response = requests.Order.RunAsync(request, footprint, call, r => AuthorizeAsync(r, call, requests.Queues));
            placed.SetResult();
            return requests.Throttle.Complete((ProduceResponse?)await response, isTransactional: request.TransactionalId is not null);
        }
        finally
        {
            placed.TrySetResult();
        }
    }

    private async Task<FetchResponse?> FetchAsync(
        FetchRequest request, RequestFootprint footprint, KafkaCall call, ConnectionRequests requests)
    {
        // The order keeps its result until the connection's next request, so it does not get the records.
        FetchResponse? response = null;
        var previous = requests.Order.QueueFetch(call);
        await requests.Order.RunAsync(request, footprint, call, async _ =>
        {
            await previous;
            response = await sessions.HandleAsync(
                request,
                call.Header.Version,
                call.Client.Login.Identity.Principal,
                full => requests.Throttle.FetchAsync(full, call, cut => AuthorizeAsync(cut, call, requests.Queues)));
            return null;
        });
        return response;
    }

    // When the request starts, not when it arrives: one that has waited for earlier ones meets the ACLs that they left.
    private Task<object?> AuthorizeAsync(object request, KafkaCall call, PartitionQueues queues) =>
        call.Client.Login.Identity.IsSuperuser || request is ApiVersionsRequest or SaslHandshakeRequest or SaslAuthenticateRequest
            ? HandleAsync(request, call, queues)
            : AuthorizeUserAsync(request, call, queues);

    private async Task<object?> AuthorizeUserAsync(object request, KafkaCall call, PartitionQueues queues)
    {
        // A gateway that has just started would take a superseded cluster for a standalone one.
        var view = brokers.Known is null ? await brokers.ReadAsync(call.Aborted) : brokers.Last;
        var verdict = router.Decide(request is ListGroupsRequest ? Ask.UserListGroups : Ask.UserRead, view, call.Client);
        if (request is ListGroupsRequest && ErrorOfEmptyList(verdict) is { } error)
        {
            return new ListGroupsResponse(0, error, []);
        }

        return (verdict == Verdict.Serve ? null : Authorizer.WhenSuperseded(request))
            ?? await new Authorizer(call, directory, settings.Value.CreatesTopics, rest => HandleAsync(rest, call, queues))
                .HandleAsync(request);
    }

    private async Task<object?> HandleAsync(object request, KafkaCall call, PartitionQueues queues)
    {
        KafkaAuthors.Begin(request, call);
        if (request is FetchRequest fetch)
        {
            starts.Fetching(fetch, call);
        }

        var response = await AnswerAsync(request, call, queues);
        if (response is AlterConfigsResponse altered)
        {
            await propagation.AwaitLeadersAsync(altered, call.Aborted);
        }
        else if (response is ListOffsetsResponse listed)
        {
            StartReports.Listed(listed, call.Client);
        }

        return response;
    }

    private async Task<object?> AnswerAsync(object request, KafkaCall call, PartitionQueues queues) => request switch
    {
        ApiVersionsRequest => await ApiVersionsHandler.HandleAsync(brokers, call.Header.Version, call.Aborted),
        SaslHandshakeRequest r => call.Client.Login.Begin(r, call.Header.Version),
        SaslAuthenticateRequest r => await AuthenticateAsync(r, call),
        ProduceRequest r => await produce.AnswerAsync(r, call, queues),
        FetchRequest r => await fetches.HandleAsync(r, call),
        ListOffsetsRequest r => await offsets.HandleAsync(r, call.Client, call.Aborted),
        MetadataRequest r => await metadata.HandleAsync(r, call),
        FindCoordinatorRequest r => await coordinators.HandleAsync(r, call),
        ListGroupsRequest when await ErrorOfEmptyListAsync(call) is { } error => new ListGroupsResponse(0, error, []),
        ListTransactionsRequest when await ErrorOfEmptyListAsync(call) is { } error => new ListTransactionsResponse(0, error, [], []),
        DescribeTransactionsRequest when await router.DecideAsync(Ask.DescribeTransactions, call.Client, null, call.Aborted)
            == Verdict.Redirect => TransactionResponses.With(request, KafkaError.NotCoordinator),
        _ when TransactionRequests.Handles(request) => await transactions.HandleAsync(request, call),
        DescribeProducersRequest r => await producers.HandleAsync(r, call.Aborted),
        InitProducerIdRequest => await producerIds.HandleAsync(call.Aborted),
        CreateTopicsRequest r => await createTopics.HandleAsync(r, call.Aborted),
        DeleteTopicsRequest r => await deleteTopics.HandleAsync(r, call.Aborted),
        CreatePartitionsRequest r => await createPartitions.HandleAsync(r, call.Aborted),
        AlterPartitionReassignmentsRequest r => await reassignments.HandleAsync(r, call.Header.Version, call.Aborted),
        DeleteRecordsRequest r => await deletions.AnswerAsync(r, call.Aborted),
        DescribeConfigsRequest r => await describeConfigs.HandleAsync(r, call.Aborted),
        AlterConfigsRequest r => await alterConfigs.HandleAsync(r, call.Aborted),
        IncrementalAlterConfigsRequest r => await alterConfigs.HandleAsync(r, call.Aborted),
        ListConfigResourcesRequest r => await configResources.HandleAsync(r, call),
        DescribeClusterRequest r => Described(r, await shown.ReadAsync(call), call.Client),
        ElectLeadersRequest r => await elections.HandleAsync(r, call.Aborted),
        DescribeLogDirsRequest r => await logDirs.HandleAsync(r, call.Aborted),
        DescribeAclsRequest r => await acls.HandleAsync(r, call.Header.Version, call.Aborted),
        CreateAclsRequest r => await acls.HandleAsync(r, call.Header.Version, call.Aborted),
        DeleteAclsRequest r => await acls.HandleAsync(r, call.Header.Version, call.Aborted),
        DescribeUserScramCredentialsRequest r => await credentials.HandleAsync(r, call.Aborted),
        AlterUserScramCredentialsRequest r => await credentials.HandleAsync(r, call.Aborted),
        DescribeClientQuotasRequest r => await quotas.HandleAsync(r, call.Aborted),
        AlterClientQuotasRequest r => await quotas.HandleAsync(r, call.Aborted),

        // No partition ever moves between brokers.
        ListPartitionReassignmentsRequest => new ListPartitionReassignmentsResponse(0, KafkaError.None, null, []),
        _ => await groups.AnswerAsync(request, call),
    };

    private async Task<KafkaError?> ErrorOfEmptyListAsync(KafkaCall call)
    {
        var view = router.ViewFor(await brokers.ReadAsync(call.Aborted), call.Client);
        return ErrorOfEmptyList(router.Decide(Ask.ListGroups, view, call.Client));
    }

    /// <summary>Null if the verdict is not to respond with an empty list of groups or transactions.</summary>
    private static KafkaError? ErrorOfEmptyList(Verdict verdict) => verdict switch
    {
        Verdict.ServeNothing => KafkaError.None,
        Verdict.Redirect => KafkaError.CoordinatorNotAvailable,
        _ => null,
    };

    private static async Task<SaslAuthenticateResponse> AuthenticateAsync(SaslAuthenticateRequest request, KafkaCall call)
    {
        var response = await call.Client.Login.StepAsync(request, call.Aborted);
        if (response.Error == KafkaError.SaslAuthenticationFailed)
        {
            call.Client.Close();
        }

        return response;
    }

    private DescribeClusterResponse Described(DescribeClusterRequest request, BrokerView view, KafkaClient client) => new(
        0,
        KafkaError.None,
        null,
        request.EndpointType,
        view.Role.KafkaClusterId,
        router.ControllerFor(view, client),
        [.. view.All.Select(b => new DescribedBroker(b.NodeId, b.Host, b.Port, b.Rack))],
        request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);
}
