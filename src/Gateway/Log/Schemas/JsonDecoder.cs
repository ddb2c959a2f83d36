using System.Text;
using System.Text.Json;

namespace Baton.Gateway.Log.Schemas;

/// <summary>The value of a JSON Schema is JSON. It is rewritten, so that the producer's spaces and escapes do not hide a match.</summary>
internal static class JsonDecoder
{
    public static void Decode(byte[] data, DecodedJson json)
    {
        var reader = new Utf8JsonReader(data);
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    json.Open((char)data[reader.TokenStartIndex]);
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    json.Close((char)data[reader.TokenStartIndex]);
                    break;
                case JsonTokenType.PropertyName:
                    json.Name(reader.GetString()!);
                    break;
                case JsonTokenType.String:
                    json.Text(reader.GetString()!);
                    break;
                default:
                    json.Literal(Encoding.UTF8.GetString(reader.ValueSpan));
                    break;
            }
        }
    }
}
