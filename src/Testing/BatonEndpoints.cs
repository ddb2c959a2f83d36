using System.Text.Json.Nodes;

namespace Baton.Testing;

/// <summary>The addresses of one cluster. All are on 127.0.0.1.</summary>
public class BatonEndpoints
{
    internal BatonEndpoints(JsonNode ready)
    {
        BootstrapServers = (string)ready["bootstrapServers"]!;
        Gateway = new Uri((string)ready["gateway"]!);
        ControlPlane = new Uri((string)ready["controlPlane"]!);
        SecretsFile = (string)ready["secretsFile"]!;
        CaFile = (string?)ready["caFile"];
        LogFolder = (string)ready["logs"]!;
        ClientSecret = (string)JsonNode.Parse(File.ReadAllText(SecretsFile))!["clientSecret"]!;
    }

    /// <summary>The <c>bootstrap.servers</c> of Kafka clients. They need no login.</summary>
    public string BootstrapServers { get; }

    /// <summary>The HTTP API for clients, which takes <see cref="ClientSecret"/> as a bearer token.</summary>
    public Uri Gateway { get; }

    /// <summary>The HTTP API for operators, whose keys are in <see cref="SecretsFile"/>.</summary>
    public Uri ControlPlane { get; }

    /// <summary>A link that opens the status page and signs in. It contains <see cref="ClientSecret"/>.</summary>
    public Uri StatusPage => new(Gateway, $"status#/?secret={Uri.EscapeDataString(ClientSecret)}");

    /// <summary>The secret of HTTP clients. Each start makes a new one.</summary>
    public string ClientSecret { get; }

    /// <summary>The JSON file with all secrets, as <c>baton connect</c> takes it.</summary>
    public string SecretsFile { get; }

    /// <summary>The CA certificate of a cluster that was started with <c>--tls</c>; otherwise null.</summary>
    public string? CaFile { get; }

    /// <summary>The folder with the servers' logs. It is deleted with the cluster.</summary>
    public string LogFolder { get; }
}
