using System.Buffers;
using System.Globalization;
using Baton.Core.Log.Producers;

namespace Baton.Core.Log.Channels;

/// <summary>A producer in a <see cref="ProducerTable"/>. A Kafka producer has only a number, so that it costs no string.</summary>
internal readonly record struct ProducerKey(long Number, string? Name = null)
{
    private const int RandomDigits = 16;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>
    /// Whether a gateway or a node made the id, for its own retries. Their names have a prefix and a random part: <c>gw-</c> and
    /// <c>fw-</c> for HTTP requests, <c>group-</c> and <c>kafka-</c> for a connection's offset writes.
    /// </summary>
    public bool IsInternal => Name is null
        ? Number >= KafkaStamp.FirstGatewayId
        : IsGenerated(Name, "gw-") || IsGenerated(Name, "fw-") || IsGenerated(Name, "group-") || IsGenerated(Name, "kafka-");

    /// <summary>Null for a producer of the HTTP API.</summary>
    public long? KafkaId => Name is null ? Number : null;

    /// <summary>The reverse of <see cref="ToString"/>.</summary>
    public static ProducerKey Of(string id) =>
        id is "K0" or ['K', >= '1' and <= '9', ..] or ['K', '-', >= '1' and <= '9', ..] && char.IsAsciiDigit(id[^1])
        && long.TryParse(id.AsSpan(1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? new(number)
            : new(0, id);

    /// <summary>Its id in the log. No producer of the HTTP API can have a Kafka producer's, since theirs have no capitals.</summary>
    public override string ToString() => Name ?? string.Create(CultureInfo.InvariantCulture, $"K{Number}");

    private static bool IsGenerated(string name, string prefix) =>
        name.Length >= prefix.Length + RandomDigits && name.StartsWith(prefix, StringComparison.Ordinal)
        && !name.AsSpan(prefix.Length, RandomDigits).ContainsAnyExcept(HexDigits);
}
