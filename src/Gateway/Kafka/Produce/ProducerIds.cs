using System.Security.Cryptography;
using Baton.Core.Api;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>Producer ids have 62 random bits, so they are unique without being stored.</summary>
internal static class ProducerIds
{
    /// <summary>For an idempotent producer.</summary>
    public static long ForClient() => (long)(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) >> 2);

    /// <summary>For batches that the gateway numbers.</summary>
    public static long ForGateway() => KafkaStamp.FirstGatewayId | ForClient();
}
