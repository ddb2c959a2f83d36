using Baton.Gateway.Kafka.Login;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>What the gateway knows of a client while its connection lasts.</summary>
/// <param name="host">Its address.</param>
/// <param name="login">How far it has logged in.</param>
internal sealed class KafkaClient(string host, ClientLogin login)
{
    public string Host => host;

    public ClientLogin Login => login;

    /// <summary>It has sent a request that only a primary takes. From then on a secondary directs it there.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Its batches under way.</summary>
    public BatchLines Lines { get; } = new();
}
