using System.Globalization;

namespace Baton.Core.Pairs.Roles;

/// <summary>Where Kafka clients reach a cluster.</summary>
/// <param name="Host">The advertised host.</param>
/// <param name="Port">The advertised port.</param>
public sealed record KafkaAddress(string Host, int Port)
{
    /// <summary>Reads <c>host:port</c>; null where <paramref name="text"/> is something else.</summary>
    public static KafkaAddress? Parse(string? text)
    {
        var colon = text?.LastIndexOf(':') ?? -1;
        return colon > 0
            && text![..colon].Trim('[', ']') is var host
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port > 0
            ? new KafkaAddress(host, port)
            : null;
    }
}
