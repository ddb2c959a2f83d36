using System.Globalization;
using System.Text.Json;

namespace Baton.TestLibrary;

/// <summary>An entity of a table. It never changes: a write replaces it.</summary>
/// <param name="Key">Its partition and row keys.</param>
/// <param name="Properties">Each a string, bool, int, long, double, Guid, byte array or DateTime in UTC.</param>
/// <param name="Timestamp">When it was written.</param>
/// <param name="ETag">Which write that was.</param>
internal sealed record ModelRow(ModelRowKey Key, Dictionary<string, object> Properties, DateTime Timestamp, string ETag)
{
    private const string TypeSuffix = "@odata.type";
    private const int MaxProperties = 252;
    private const int MaxPropertyBytes = 64 * 1024;
    private const int MaxBytes = 1024 * 1024;

    /// <summary>The value of a property, also of the three that every entity has. Null if there is none.</summary>
    public object? this[string name] => name switch
    {
        "PartitionKey" => Key.Partition,
        "RowKey" => Key.Row,
        "Timestamp" => Timestamp,
        _ => Properties.GetValueOrDefault(name),
    };

    /// <summary>The properties in the body of a request, with the keys if it has them. The service ignores nulls.</summary>
    public static Dictionary<string, object> Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var properties = new Dictionary<string, object>(StringComparer.Ordinal);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                var name = property.Name;
                if (name != "Timestamp" && !name.Contains("odata.", StringComparison.Ordinal)
                    && property.Value.ValueKind != JsonValueKind.Null)
                {
                    var type = document.RootElement.TryGetProperty(name + TypeSuffix, out var given) ? given.GetString() : null;
                    properties[name] = ValueOf(property.Value, type);
                }
            }

            return properties;
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            throw StorageRefusal.Invalid(e.Message);
        }
    }

    public static DateTime ParseTime(string text) =>
        DateTime.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal | DateTimeStyles.AssumeUniversal);

    /// <summary>Refuses an entity beyond the service's limits. Sizes are counted as Azure counts them: two bytes for a character.</summary>
    public void CheckLimits()
    {
        Key.CheckLimits();
        if (Properties.Count > MaxProperties)
        {
            throw new StorageRefusal(400, "TooManyProperties", "The entity contains more properties than allowed.");
        }

        var total = 4 + (2 * (Key.Partition.Length + Key.Row.Length));
        foreach (var (name, value) in Properties)
        {
            if (name.Length is 0 or > 255 || char.IsDigit(name[0]) || !name.All(c => char.IsLetterOrDigit(c) || c == '_'))
            {
                throw new StorageRefusal(400, "PropertyNameInvalid", $"The property name '{name}' is invalid.");
            }

            var size = SizeOf(value);
            if (size > MaxPropertyBytes)
            {
                throw new StorageRefusal(400, "PropertyValueTooLarge", "The property value exceeds the maximum allowed size (64KB).");
            }

            if (value is DateTime { Year: < 1601 })
            {
                throw new StorageRefusal(400, "OutOfRangeInput", $"The '{name}' parameter is out of range.");
            }

            total += 8 + (2 * name.Length) + size + (value is byte[] or string ? 4 : 0);
        }

        if (total > MaxBytes)
        {
            throw new StorageRefusal(400, "EntityTooLarge", "The entity is larger than the maximum allowed size (1MB).");
        }
    }

    /// <summary>Writes all properties, or the <paramref name="selected"/> ones, with null for those that the entity lacks.</summary>
    public void Write(Utf8JsonWriter json, string[]? selected)
    {
        json.WriteStartObject();
        json.WriteString("odata.etag", ETag);
        foreach (var name in selected ?? ["PartitionKey", "RowKey", "Timestamp", .. Properties.Keys])
        {
            Write(json, name, this[name]);
        }

        json.WriteEndObject();
    }

    private static int SizeOf(object value) =>
        value switch { string text => 2 * text.Length, byte[] bytes => bytes.Length, Guid => 16, int => 4, bool => 1, _ => 8 };

    private static object ValueOf(JsonElement value, string? type) => (type, value.ValueKind) switch
    {
        ("Edm.Binary", _) => value.GetBytesFromBase64(),
        ("Edm.Int64", _) => long.Parse(value.GetString()!, CultureInfo.InvariantCulture),
        ("Edm.DateTime", _) => ParseTime(value.GetString()!),
        ("Edm.Guid", _) => value.GetGuid(),
        ("Edm.Double", JsonValueKind.String) => double.Parse(value.GetString()!, CultureInfo.InvariantCulture),
        (null or "Edm.Int32", JsonValueKind.Number) when value.TryGetInt32(out var number) => number,
        (null or "Edm.Double", JsonValueKind.Number) => value.GetDouble(),
        (null or "Edm.Boolean", JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
        (null or "Edm.String", JsonValueKind.String) => (object)value.GetString()!,
        _ => throw StorageRefusal.Invalid($"A {value.ValueKind} is not a value of the type '{type}'."),
    };

    private static void Write(Utf8JsonWriter json, string name, object? value)
    {
        var type = value switch
        {
            byte[] => "Edm.Binary",
            long => "Edm.Int64",
            double number when !double.IsFinite(number) => "Edm.Double",
            Guid => "Edm.Guid",
            DateTime when name != "Timestamp" => "Edm.DateTime",
            _ => null,
        };
        if (type is not null)
        {
            json.WriteString(name + TypeSuffix, type);
        }

        json.WritePropertyName(name);
        switch (value)
        {
            case null:
                json.WriteNullValue();
                break;
            case byte[] bytes:
                json.WriteBase64StringValue(bytes);
                break;
            case bool flag:
                json.WriteBooleanValue(flag);
                break;
            case int number:
                json.WriteNumberValue(number);
                break;
            case double number when double.IsFinite(number):
                json.WriteRawValue(number.ToString("E16", CultureInfo.InvariantCulture));
                break;
            case DateTime time:
                json.WriteStringValue(time.ToString("O", CultureInfo.InvariantCulture));
                break;
            default:
                json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }
}
