using Baton.Gateway.Pairs;
using Baton.Gateway.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Gateway.Tests.Kafka;

internal static class KafkaListener
{
    /// <summary>The port that a gateway with <c>Kafka:Port=0</c> was given.</summary>
    public static int KafkaPort(this TestGateway gateway) => gateway.Services.GetRequiredService<AdvertisedBroker>().Port;
}
