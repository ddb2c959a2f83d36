using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;

namespace Baton.Cli.Topics;

/// <summary>Prints a line for each message: columns for people, and with <c>--json</c> an object.</summary>
internal sealed class MessagePrinter(Asked asked)
{
    private const int FrameBytes = 5;

    private bool _hasPrinted;
    private bool _hasStopped;

    public void Print(int partition, MessagePage page)
    {
        foreach (var message in page.Messages)
        {
            Print(partition, message);
        }
    }

    public void Print(int partition, TopicMessage message)
    {
        if (asked.Json)
        {
            var json = JsonSerializer.SerializeToNode(message, BatonJson.Options)!.AsObject();
            json.Insert(0, "partition", partition);
            if (SchemaIdOf(message.Key) is { } keyId)
            {
                json["keySchemaId"] = keyId;
            }

            if (SchemaIdOf(message.Value) is { } valueId)
            {
                json["valueSchemaId"] = valueId;
            }

            asked.Output.Line(json.ToJsonString());
            return;
        }

        if (!_hasPrinted)
        {
            Row("PARTITION", "OFFSET", "TIME", "KEY", "VALUE");
            _hasPrinted = true;
        }

        var time = message.Timestamp.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        var headers = string.Concat(message.Headers.Select(header => $"  [{Printable.Plain(header.Key)}: {TextOf(header.Value)}]"));
        var schemas = SchemaNote("key", message.Key) + SchemaNote("value", message.Value);
        Row(Lines.Number(partition), Lines.Number(message.Offset), time, TextOf(message.Key), TextOf(message.Value) + headers + schemas);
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

    public void SayIfEmpty()
    {
        if (!_hasPrinted && !_hasStopped)
        {
            asked.Say("No messages.");
        }
    }

    // Confluent's wire format: a zero byte, a 32-bit id from 1 on, and the data.
    private static int? SchemaIdOf(byte[]? bytes) =>
        bytes is [0, ..] and { Length: >= FrameBytes } && BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(1)) is > 0 and var id
            ? id
            : null;

    private static string SchemaNote(string part, byte[]? bytes) =>
        SchemaIdOf(bytes) is { } id ? string.Create(CultureInfo.InvariantCulture, $"  ({part}: schema id {id})") : "";

    private static string TextOf(byte[]? bytes) => bytes switch
    {
        null => "(null)",
        [] => "(empty)",
        _ when Utf8.IsValid(bytes) => Printable.Plain(Encoding.UTF8.GetString(bytes)),
        _ => $"0x{Convert.ToHexStringLower(bytes)}",
    };

    private void Row(string partition, string offset, string time, string key, string value) =>
        asked.Output.Line($"{partition,-9}  {offset,-8}  {time,-24}  {key,-12}  {value}");
}
