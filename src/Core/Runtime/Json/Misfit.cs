using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Baton.Core.Runtime.Json;

/// <summary>
/// The first thing in a request's JSON that its type does not take, in words for whoever sent it: the serializer's own name types of this
/// process.
/// </summary>
/// <param name="Path">The member, such as <c>commands[0].offset</c>; empty for the body itself.</param>
/// <param name="Problem">What is wrong with it, as the rest of a sentence.</param>
internal sealed record Misfit(string Path, string Problem)
{
    /// <summary>The <see cref="Problem"/> of a member that must be there, and is not.</summary>
    private const string Missing = "is missing";

    /// <summary>The longest piece of a body that is shown, in characters.</summary>
    private const int ShownLength = 40;

    /// <summary>What is wrong, as a sentence.</summary>
    public string Sentence => $"{(Path.Length == 0 ? "The body" : $"'{Path}'")} {Problem}.";

    /// <summary>Looks for it; null where a <typeparamref name="T"/> fits.</summary>
    public static Misfit? Find<T>(ReadOnlySpan<byte> json)
        where T : IRequestBody
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = BatonJson.RequestOptions.MaxDepth });
        try
        {
            reader.Read();
            if (In(ref reader, typeof(T)) is { } misfit)
            {
                return misfit with { Path = misfit.Path.TrimStart('.') };
            }

            // Nothing may come behind the body.
            reader.Read();
            return null;
        }
        catch (JsonException e)
        {
            var words = e.Message.Split(" LineNumber:")[0].TrimEnd('.');
            return new Misfit("", $"is not valid JSON at line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}: {words}");
        }
        catch (InvalidOperationException)
        {
            return new Misfit("", "has a member whose name is not valid Unicode");
        }
    }

    // Paths are put together on the way back, when there is something to name.
    private static Misfit? In(ref Utf8JsonReader reader, Type type)
    {
        var info = BatonJson.RequestOptions.GetTypeInfo(type);
        return (info.Kind, reader.TokenType) switch
        {
            (JsonTypeInfoKind.None, _) => InValue(ref reader, type),
            (JsonTypeInfoKind.Object, JsonTokenType.StartObject) => InObject(ref reader, info),
            (JsonTypeInfoKind.Dictionary, JsonTokenType.StartObject) => InMap(ref reader, info.ElementType!),
            (JsonTypeInfoKind.Enumerable, JsonTokenType.StartArray) => InList(ref reader, info.ElementType!),
            (_, JsonTokenType.Null) => null,
            _ => Unfit(reader, type),
        };
    }

    private static Misfit? InObject(ref Utf8JsonReader reader, JsonTypeInfo info)
    {
        string? formName = null;
        if (info.PolymorphismOptions is { } forms)
        {
            formName = forms.TypeDiscriminatorPropertyName;
            if (FormOf(reader, forms, out var given) is not { } form)
            {
                var known = string.Join(", ", forms.DerivedTypes.Select(t => t.TypeDiscriminator));
                return new Misfit($".{formName}", given is null ? Missing : $"must be one of {known}, and is {given}");
            }

            info = BatonJson.RequestOptions.GetTypeInfo(form);
        }

        var missing = info.Properties.Where(p => p.IsRequired).ToList();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            var member = info.Properties.FirstOrDefault(p => IsRead(p) && string.Equals(p.Name, name, StringComparison.OrdinalIgnoreCase));
            if (member is null)
            {
                if (name != formName && info.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow)
                {
                    var known = string.Join(", ", info.Properties.Where(IsRead).Select(p => p.Name));
                    return new Misfit($".{Shown(name)}", $"is not a known field; the fields are {known}");
                }

                reader.Skip();
                continue;
            }

            if (!seen.Add(member.Name))
            {
                return new Misfit($".{member.Name}", "appears twice");
            }

            missing.Remove(member);
            var misfit = reader.TokenType == JsonTokenType.Null && !MayBeNull(member)
                ? Unfit(reader, member.PropertyType)
                : In(ref reader, member.PropertyType);
            if (misfit is not null)
            {
                return misfit.Behind($".{member.Name}");
            }
        }

        return missing.Count == 0 ? null : new Misfit($".{missing[0].Name}", Missing);
    }

    private static Misfit? InMap(ref Utf8JsonReader reader, Type element)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            if (!seen.Add(name))
            {
                return new Misfit($".{Shown(name)}", "appears twice");
            }

            if (In(ref reader, element) is { } misfit)
            {
                return misfit.Behind($".{Shown(name)}");
            }
        }

        return null;
    }

    private static Misfit? InList(ref Utf8JsonReader reader, Type element)
    {
        for (var i = 0; reader.Read() && reader.TokenType != JsonTokenType.EndArray; i++)
        {
            if (In(ref reader, element) is { } misfit)
            {
                return misfit.Behind($"[{i}]");
            }
        }

        return null;
    }

    // The serializer itself says whether it takes a text, a number, true or false.
    private static Misfit? InValue(ref Utf8JsonReader reader, Type type)
    {
        var value = reader;
        try
        {
            _ = JsonSerializer.Deserialize(ref reader, type, BatonJson.RequestOptions);
            return null;
        }
        catch (JsonException)
        {
            return Unfit(value, type);
        }
    }

    private static Misfit Unfit(Utf8JsonReader value, Type type) =>
        new("", $"must be {WantedOf(type, value.TokenType)}, and is {Shown(value)}");

    /// <summary>
    /// Which of several forms an object has; null where it does not say, or says one that there is not, which is then
    /// <paramref name="given"/>. The reader is a copy: the member that says so may stand anywhere in the object.
    /// </summary>
    private static Type? FormOf(Utf8JsonReader reader, JsonPolymorphismOptions forms, out string? given)
    {
        given = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isForm = reader.ValueTextEquals(forms.TypeDiscriminatorPropertyName);
            reader.Read();
            if (isForm)
            {
                given = Shown(reader);
                var name = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
                return forms.DerivedTypes.FirstOrDefault(t => name is not null && t.TypeDiscriminator as string == name).DerivedType;
            }

            reader.Skip();
        }

        return null;
    }

    private static bool IsRead(JsonPropertyInfo member) => member.Set is not null || member.AssociatedParameter is not null;

    private static bool MayBeNull(JsonPropertyInfo member) => member.AssociatedParameter?.IsNullable ?? member.IsSetNullable;

    private static string WantedOf(Type type, JsonTokenType given)
    {
        var value = Nullable.GetUnderlyingType(type) ?? type;
        return BatonJson.RequestOptions.GetTypeInfo(value).Kind switch
        {
            JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary => "an object",
            JsonTypeInfoKind.Enumerable => "a list",
            _ when value == typeof(string) => given == JsonTokenType.String ? "valid Unicode" : "a string",
            _ when value == typeof(bool) => "true or false",
            _ when value == typeof(int) => "a whole number below 2^31",
            _ when value == typeof(long) => "a whole number below 2^63",
            _ when value == typeof(byte[]) || value == typeof(ReadOnlyMemory<byte>) => "base64",
            _ when value == typeof(Uri) => "a URL",
            _ when value.IsEnum => $"one of {string.Join(", ", Enum.GetNames(value).Select(JsonNamingPolicy.CamelCase.ConvertName))}",
            _ => "of another type",
        };
    }

    private static string Shown(Utf8JsonReader value) => value.TokenType switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "a list",
        JsonTokenType.String => $"\"{Shown(Encoding.UTF8.GetString(value.ValueSpan))}\"",
        _ => Shown(Encoding.UTF8.GetString(value.ValueSpan)),
    };

    private static string Shown(string text) => text.Length <= ShownLength ? text : $"{text[..ShownLength]}…";

    private Misfit Behind(string path) => this with { Path = path + Path };
}
