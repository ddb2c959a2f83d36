using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>One Kafka request, which is retried as clients do. Any other error throws.</summary>
internal static class RawCall
{
    public static async Task<TResponse> SendAsync<TResponse>(LocalCluster cluster, object request, Func<TResponse, KafkaError> errorOf)
        where TResponse : class
    {
        TResponse? response = null;
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} serves {request.GetType().Name}",
            async () =>
            {
                using var client = await RawClient.ConnectAsync(cluster.Kafka.Port);
                response = (TResponse?)await client.CallAsync(request);
                return response is null ? "It closed the connection." : IsRetriable(errorOf(response)) ? $"{errorOf(response)}" : null;
            },
            TwoClusters.Patience,
            CancellationToken.None);
        return errorOf(response!) == KafkaError.None
            ? response!
            : throw new InvalidOperationException($"Cluster {cluster.ClusterId} responded with {errorOf(response!)} to {request}.");
    }

    private static bool IsRetriable(KafkaError error) => error
        is KafkaError.LeaderNotAvailable or KafkaError.NotLeaderOrFollower or KafkaError.RequestTimedOut
        or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator;
}
