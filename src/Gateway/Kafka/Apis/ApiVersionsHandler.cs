using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ApiVersions, which needs no login. Until a node has responded it closes the connection, and the client tries another.</summary>
internal sealed class ApiVersionsHandler(Brokers brokers, AdvertisedVersions versions)
    : IKafkaHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    private const string GroupVersion = "group.version";

    /// <summary>Before this version, clients reject a feature whose lowest level is 0.</summary>
    private const short LevelZeroSince = 4;

    /// <summary>
    /// What <c>kafka-features describe</c> shows. Clients act on the levels: at <c>transaction.version</c> 2, producers stop sending
    /// AddPartitionsToTxn. The features of KRaft have no meaning here, and are left out.
    /// </summary>
    private static readonly SupportedFeature[] Features =
        [new(GroupVersion, 0, 1), new("share.version", 0, 0), new("streams.version", 0, 0), new("transaction.version", 0, 0)];

    public VersionRange Versions => new(0, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    /// <summary>The response to a version above the highest. The client asks again with what it finds here.</summary>
    public ApiVersionsResponse TooNew => new(KafkaError.UnsupportedVersion, [Versions.Advertised(KafkaApi.ApiVersionsKey)]);

    public RequestFootprint FootprintOf(ApiVersionsRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(ApiVersionsRequest request) => AuditAuthor.None;

    public ApiVersionsRequest OnArrival(ApiVersionsRequest request, KafkaCall call)
    {
        call.Client.Software = new(request.ClientSoftwareName ?? "", request.ClientSoftwareVersion ?? "", call.Header.ClientId ?? "");
        return request;
    }

    public Task<ApiVersionsResponse> AuthorizeAsync(ApiVersionsRequest request, Authorizer<ApiVersionsRequest, ApiVersionsResponse> user) =>
        user.PassAsync(request);

    public ApiVersionsResponse ErrorResponse(ApiVersionsRequest request, KafkaError error, string? message = null) => new(error, []);

    public async Task<ApiVersionsResponse> HandleAsync(ApiVersionsRequest request, RequestContext context)
    {
        if (!await brokers.HasReachedNodeAsync(context.Aborted))
        {
            throw new ApiException(ApiErrorCode.Unavailable, "no node has responded to this gateway yet");
        }

        // An older client gets the features that are in force.
        SupportedFeature[] supported = context.Version >= LevelZeroSince ? Features : [new(GroupVersion, 1, 1)];

        // Clients keep the features of the highest epoch. One that is not listed is at level 0.
        return new(KafkaError.None, versions(), 0, supported, FinalizedFeaturesEpoch: 1, FinalizedFeatures: [new(GroupVersion, 1, 1)]);
    }
}
