using Baton.Deployment.Azd;

namespace Baton.Deployment.Clients;

/// <summary>What a Kafka client needs to reach a deployed cluster.</summary>
public static class ClientConfiguration
{
    /// <summary>The port of a cluster's own name.</summary>
    public const int Port = 9092;

    /// <summary>The port of the pair's name.</summary>
    public const int PairPort = 9093;

    /// <summary>The name that a cluster's gateways advertise.</summary>
    /// <exception cref="DeploymentException">The cluster is not provisioned.</exception>
    public static string Host(AzdSettings settings) =>
        settings.Has("BATON_KAFKA_HOST") ? settings["BATON_KAFKA_HOST"] : new Uri(settings.Output("BATON_GATEWAY_URL")).Host;

    /// <summary>A configuration to paste, in librdkafka's names. It says where the password is, and holds no secret.</summary>
    /// <param name="bootstrapServers">Addresses as <c>HOST:PORT</c>, separated by commas.</param>
    /// <param name="files">The files of the cluster, or of either cluster of a pair.</param>
    /// <param name="hasPrivateCa">Whether the Kafka certificate is from the deployment's CA.</param>
    /// <param name="acceptsClientSecret">False if the client secret is turned off.</param>
    public static string Format(string bootstrapServers, ClientFiles files, bool hasPrivateCa = true, bool acceptsClientSecret = true)
    {
        List<string> lines = [$"bootstrap.servers={bootstrapServers}", "security.protocol=SASL_SSL"];

        // In a properties file a backslash escapes, and Windows takes slashes too.
        lines.Add(hasPrivateCa
            ? $"ssl.ca.location={files.Ca.Replace(Path.DirectorySeparatorChar, '/')}"
            : "# Unless a public CA issued your certificate, set ssl.ca.location to its CA.");
        lines.AddRange(acceptsClientSecret
            ?
            [
                "sasl.mechanism=PLAIN",
                "sasl.username=superuser",
                $"# The password is clientSecret in {files.Secrets}.",
                "# It gives every right, so give each application its own login: baton users add --help",
            ]
            : ["sasl.mechanism=SCRAM-SHA-256", "# Create a user and its password with: baton users add --help", "sasl.username=USER"]);
        lines.Add("sasl.password=PASSWORD");
        return string.Join('\n', lines);
    }
}
