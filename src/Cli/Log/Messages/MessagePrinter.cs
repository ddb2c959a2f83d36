using System.Globalization;
using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Messages;

/// <summary>Prints a line for each message: columns for people, and with <c>--json</c> an object.</summary>
internal sealed class MessagePrinter(Asked asked, string topic)
{
    /// <summary>The default encoder writes ASCII, which survives a shell that decodes a redirected output by its code page.</summary>
    private static readonly JsonSerializerOptions AsciiOptions = new(BatonJson.Options) { Encoder = null };

    private readonly SortedDictionary<int, HeldOffsets> _held = [];
    private bool _hasPrinted;
    private bool _hasStopped;
    private bool _hasNamedRegistry;

    public void Print(int partition, IReadOnlyList<TopicMessage> messages)
    {
        foreach (var message in messages)
        {
            Print(partition, message);
        }
    }

    public void Print(int partition, TopicMessage message)
    {
        if (asked.Json)
        {
            asked.Output.Line(JsonSerializer.Serialize(new JsonLine(topic, partition, message), AsciiOptions));
            return;
        }

        if (!_hasPrinted)
        {
            Row("PARTITION", "OFFSET", "TIME", "KEY", "VALUE");
            _hasPrinted = true;
        }

        var time = message.Timestamp.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        var headers = string.Concat(message.Headers.Select(header => $"  {Printable.Plain(header.Line())}"));
        var (key, value) = (message.Text?.Key, message.Text?.Value);
        var notes = headers + SchemaNote("key", message.Key, key) + SchemaNote("value", message.Value, value);
        var decodedKey = key?.DecodedText() is { } decoded ? Printable.Plain(decoded) : null;
        notes += decodedKey is null ? "" : $"  (key: bytes {KeyText.Of(message.Key)})";
        var shownKey = decodedKey ?? KeyText.Of(message.Key);
        Row(Lines.Number(partition), Lines.Number(message.Offset), time, shownKey, TextOf(message.Value, value) + notes);
        if (!_hasNamedRegistry && (key?.Reason ?? value?.Reason) == PayloadText.NoRegistry)
        {
            _hasNamedRegistry = true;
            Machine.Error.WriteLine($"Data with a schema id is not decoded: {PayloadText.NoRegistry}.");
        }
    }

    /// <summary>Names the places at which the search reached its limit. It writes to standard error, also with JSON.</summary>
    public async Task SayWhereStoppedAsync(List<string> places)
    {
        _hasStopped = places.Count > 0;
        if (_hasStopped)
        {
            asked.Output.Flush();
            await ExitCode.SayAsync($"The search stopped at {InWords.Few([.. places])}. Read older messages with --from earliest.");
        }
    }

    /// <summary>Notes the last page that was read of a partition.</summary>
    public void Reached(int partition, MessagePage page)
    {
        _held.Remove(partition);
        if (page.HighWatermark is { } highWatermark)
        {
            _held[partition] = new HeldOffsets(partition, page.EndOffset, highWatermark);
        }
    }

    /// <summary>Names the offsets behind open transactions, on standard error.</summary>
    public async Task SayWhatIsHeldAsync()
    {
        if (_held.Count > 0)
        {
            asked.Output.Flush();
            await ExitCode.SayAsync(HeldOffsets.Describe(_held.Values));
        }
    }

    public void SayIfEmpty()
    {
        if (!_hasPrinted && !_hasStopped)
        {
            asked.Say("No messages.");
        }
    }

    private static int? SchemaIdOf(byte[]? bytes, PayloadText? text) =>
        PayloadText.MayBeInt64(bytes) && text?.SchemaId is null ? null : PayloadText.SchemaIdOf(bytes);

    // A missing registry is named once, and not in each row.
    private static string SchemaNote(string part, byte[]? bytes, PayloadText? text) =>
        (SchemaIdOf(bytes, text) is { } id ? $"  ({part}: schema id {Lines.Number(id)})" : "")
        + (text?.TypeName is { } type ? $"  ({part}: type {Printable.Plain(type)})" : "")
        + (text?.Reason is { } reason and not PayloadText.NoRegistry ? $"  (not decoded: {Printable.Plain(reason)})" : "");

    // The gateway's text of other bytes is only their start.
    private static string TextOf(byte[]? bytes, PayloadText? text) => (text?.DecodedText() ?? PayloadText.Of(bytes).Text) switch
    {
        null => KeyText.Null,
        "" => KeyText.Empty,
        var shown => Printable.Plain(shown),
    };

    private void Row(string partition, string offset, string time, string key, string value) =>
        asked.Output.Line($"{partition,-9}  {offset,-8}  {time,-24}  {key,-12}  {value}");

    /// <summary>What <see cref="RecordLine"/> reads.</summary>
    private sealed class JsonLine(string topic, int partition, TopicMessage message)
    {
        private readonly PayloadText? _key = message.Text?.Key, _value = message.Text?.Value;

        public int Partition => partition;

        public long Offset => message.Offset;

        public DateTimeOffset Timestamp => message.Timestamp;

        public byte[]? Key => message.Key;

        public byte[]? Value => message.Value;

        public IReadOnlyList<MessageHeader> Headers => message.Headers;

        public int? KeySchemaId => SchemaIdOf(Key, _key);

        public string? KeyType => _key?.TypeName;

        public string? KeyDecoded => _key?.DecodedText();

        public string? KeyDecodeError => _key?.Reason;

        public int? ValueSchemaId => SchemaIdOf(Value, _value);

        public string? ValueType => _value?.TypeName;

        public string? ValueDecoded => _value?.DecodedText();

        public string? ValueDecodeError => _value?.Reason;

        public string Topic => topic;
    }
}
