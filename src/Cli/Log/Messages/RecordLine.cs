using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Cli.Promotion.Salvage;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Log.Messages;

/// <summary>A line of <c>topics tail --json</c>, or of <c>salvage --records</c>, which has its record in <see cref="Message"/>.</summary>
internal sealed record RecordLine
{
    /// <summary>What <c>tail</c> says about the bytes of a key or a value.</summary>
    private static readonly HashSet<string> Descriptions = new(
        ["keySchemaId", "keyType", "keyDecoded", "keyDecodeError", "valueSchemaId", "valueType", "valueDecoded", "valueDecodeError"],
        StringComparer.Ordinal);

    public string? Topic { get; init; }

    public int? Partition { get; init; }

    public long? Offset { get; init; }

    public DateTimeOffset? Timestamp { get; init; }

    public byte[]? Key { get; init; }

    public byte[]? Value { get; init; }

    public IReadOnlyList<MessageHeader>? Headers { get; init; }

    public string? Channel { get; init; }

    public ReadMessage? Message { get; init; }

    public RecordRecovery? Recovery { get; init; }

    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Others { get; set; }

    /// <summary>Parses strictly: a misspelt <c>value</c> must not become a tombstone, nor an application's own JSON a record.</summary>
    /// <exception cref="CannotLookException">It is no record.</exception>
    public static RecordLine Parse(byte[] json, long number)
    {
        try
        {
            var line = JsonSerializer.Deserialize<RecordLine>(json, BatonJson.RequestOptions) ?? throw new JsonException();
            return line.Problem() is { } problem ? throw Invalid(number, problem) : line;
        }
        catch (JsonException e)
        {
            throw Invalid(number, e.Path is ['$', '.', .. var field] ? $"is invalid at {Printable.Quote(field)}" : "is no JSON object");
        }
    }

    /// <summary>A file that was saved without <c>recovery</c> still shows which records are of a Kafka transaction.</summary>
    public RecordRecovery RecoveryOrDefault() =>
        Recovery ?? (Message is not null && LostTransactions.IdOf(Message) != 0 ? RecordRecovery.Unknown : RecordRecovery.Manual);

    /// <summary>Null for a broadcast, and for a batch that could not be unpacked.</summary>
    public NewMessage? ToMessage() =>
        Message is { } salvaged ? CopyOf(salvaged) : new NewMessage(Value, Key, Headers, KnownTime(Timestamp));

    private static NewMessage? CopyOf(ReadMessage salvaged)
    {
        if (salvaged.Type is not (WalRecordType.Message or WalRecordType.TxnBody))
        {
            return null;
        }

        var kafka = salvaged.Kafka;
        return new NewMessage(
            kafka?.IsNull == true ? null : salvaged.Payload,
            kafka?.KeyBytes ?? (salvaged.Key is { } text ? Encoding.UTF8.GetBytes(text) : null),
            kafka?.Headers?.Select(header => new MessageHeader(header.Name, header.Value)).ToList(),
            KnownTime(kafka?.At ?? TimeTicks.ToInstant(salvaged.TimeTick)));
    }

    // A message without a timestamp is printed with that of 1970, with which it would expire at once.
    private static DateTimeOffset? KnownTime(DateTimeOffset? time) => time > DateTimeOffset.UnixEpoch ? time : null;

    private static CannotLookException Invalid(long number, string problem) => new(
        $"Line {number} of standard input {problem}.",
        "With --json each line is a record as `salvage --records` or `topics tail --json` prints it, with its bytes in base64. "
        + "To send each line as a value, add --lines.");

    private string? Problem() => this switch
    {
        _ when Others?.Keys.FirstOrDefault(name => !Descriptions.Contains(name)) is { } name =>
            $"has the unknown field {Printable.Quote(name)}",
        { Partition: null, Offset: null, Message: null } => "has neither 'partition' nor 'offset'",
        { Partition: < 0 } => $"has the partition {Partition}",
        { Channel: not null, Message: null } => "has 'channel' without 'message'",
        { Message: null, Key: null, Value: null, Headers: null, Timestamp: null } => "has no 'key', 'value', 'headers' or 'timestamp'",
        { Message: not null } and not { Key: null, Value: null, Headers: null, Timestamp: null } =>
            "has 'key', 'value', 'headers' or 'timestamp' beside 'message'",
        { Message.TimeTick: var tick } when tick < 0 || tick > TimeTicks.FromInstant(DateTimeOffset.MaxValue) =>
            $"has the 'timeTick' {tick}, which is no time",
        _ when Headers?.Any(header => header is null) == true || Message?.Kafka?.Headers?.Any(header => header is null) == true =>
            "has a header that is null",
        _ => null,
    };
}
