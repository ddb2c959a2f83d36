using Baton.Edge.Connections;
using Baton.Edge.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Edge.Telemetry;

/// <summary>
/// Whether a program sends its metrics, and its part in the traces of failovers, and where to: the standard settings say so. While they
/// are empty nothing is registered, and no library of an exporter is loaded.
/// </summary>
public static class TelemetryExport
{
    /// <summary>Address of an OTLP collector.</summary>
    public const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>How it is spoken to.</summary>
    public const string Protocol = "OTEL_EXPORTER_OTLP_PROTOCOL";

    /// <summary>Connection string of an Application Insights resource of Azure Monitor.</summary>
    public const string AzureMonitor = "APPLICATIONINSIGHTS_CONNECTION_STRING";

    /// <summary>Whether Azure Monitor, which bills every series, gets one for each channel instead of an aggregate.</summary>
    public const string PerChannel = "AzureMonitor:PerChannelMetrics";

    /// <summary>The protocol where none is given.</summary>
    internal const string HttpProtobuf = "http/protobuf";

    private const string Grpc = "grpc";

    /// <summary>Exports, where <paramref name="configuration"/> says where to. To be called when it has all settings.</summary>
    /// <returns>Whether anything is exported.</returns>
    /// <exception cref="InvalidSettingException">What it says is no address, no protocol, or no connection string.</exception>
    public static bool AddTelemetryExport(this IServiceCollection services, IConfiguration configuration, TelemetrySource source)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var (endpoint, azure) = (configuration[Endpoint], configuration[AzureMonitor]);
        var perChannel = false;
        if (configuration[PerChannel] is { Length: > 0 } text && !bool.TryParse(text, out perChannel))
        {
            throw new InvalidSettingException(PerChannel, text, "give true or false.");
        }

        if (string.IsNullOrEmpty(endpoint) && string.IsNullOrEmpty(azure))
        {
            return false;
        }

        Check(endpoint, configuration[Protocol], azure);
        Exporters.Add(services, configuration, source, perChannel);
        return true;
    }

    private static void Check(string? endpoint, string? protocol, string? azure)
    {
        if (!string.IsNullOrEmpty(endpoint)
            && !(Uri.TryCreate(endpoint, UriKind.Absolute, out var address) && address.IsHttp()))
        {
            throw new InvalidSettingException(Endpoint, endpoint, "use the http or https address of an OTLP collector.");
        }

        if (!string.IsNullOrEmpty(protocol) && protocol is not (HttpProtobuf or Grpc))
        {
            throw new InvalidSettingException(Protocol, protocol, $"give {HttpProtobuf} or {Grpc}.");
        }

        if (!string.IsNullOrEmpty(azure) && !azure.Contains("InstrumentationKey=", StringComparison.OrdinalIgnoreCase))
        {
            throw new InvalidSettingException(
                AzureMonitor,
                InvalidSettingException.Hidden,
                "give the connection string of an Application Insights resource, whole, from \"InstrumentationKey=\" on.");
        }
    }
}

/// <summary>Who exports.</summary>
/// <param name="Service">The kind of program, where <c>OTEL_SERVICE_NAME</c> says no other.</param>
/// <param name="Instance">Which of them; null where processes come and go without a name.</param>
/// <param name="Cluster">Its cluster; null where it does not know.</param>
public sealed record TelemetrySource(string Service, string? Instance = null, string? Cluster = null)
{
    /// <summary>
    /// If set, Azure Monitor gets the program's warnings and errors, and the information of these log categories. Null for a program
    /// whose platform stores its log.
    /// </summary>
    public IReadOnlyList<string>? StoredLogCategories { get; init; }
}
