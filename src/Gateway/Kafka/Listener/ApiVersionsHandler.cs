using Baton.Core.Api;
using Baton.Gateway.Kafka.Mirror;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>ApiVersions, versions 0 to 4.</summary>
internal static class ApiVersionsHandler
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

    // Clients keep the features of the highest epoch. One that is not listed is at level 0.
    private static readonly ApiVersionsResponse All = new(
        KafkaError.None, [.. KafkaApi.All.Select(RangeOf)], FinalizedFeaturesEpoch: 1, FinalizedFeatures: [new(GroupVersion, 1, 1)]);

    /// <summary>The response to a version above the highest.</summary>
    public static ApiVersionsResponse TooNew { get; } = new(KafkaError.UnsupportedVersion, [RangeOf(KafkaApi.Of<ApiVersionsRequest>())]);

    /// <exception cref="ApiException">No node has responded yet. That closes the connection, and the client tries another.</exception>
    public static async Task<ApiVersionsResponse> HandleAsync(Brokers brokers, short version, CancellationToken ct)
    {
        if (!await brokers.HasReachedNodeAsync(ct))
        {
            throw new ApiException(ApiErrorCode.Unavailable, "no node has responded to this gateway yet");
        }

        // An older client gets the features that are in force.
        return All with { SupportedFeatures = version >= LevelZeroSince ? Features : [new(GroupVersion, 1, 1)] };
    }

    private static ApiVersionRange RangeOf(KafkaApi api) => new(api.Key, api.LowestTold, api.Highest);
}
