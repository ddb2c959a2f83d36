using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;

namespace Baton.TestLibrary;

/// <summary>
/// The JSON schema of a type that the API takes or gives, as far as the type itself says it: members, their kinds, and which must be
/// there.
/// </summary>
internal static class TypeSchema
{
    /// <summary>Where the document has the schemas of types.</summary>
    public const string Prefix = "#/components/schemas/";

    /// <summary>The schema that the document has under the type's name.</summary>
    public static JsonObject Of(Type type)
    {
        var info = BatonJson.RequestOptions.GetTypeInfo(type);
        if (info.PolymorphismOptions is { } forms)
        {
            return new JsonObject { ["oneOf"] = new JsonArray([.. forms.DerivedTypes.Select(t => OfMember(t.DerivedType))]) };
        }

        var members = info.Properties.Where(p => p.Get is not null).ToList();
        var properties = new JsonObject(members.Select(p => KeyValuePair.Create(p.Name, (JsonNode?)OfMember(p.PropertyType))));
        var required = members.Where(p => p.IsRequired).Select(p => p.Name).ToList();
        if (FormOf(type) is var (member, value))
        {
            properties.Insert(0, member, new JsonObject { ["const"] = value });
            required.Insert(0, member);
        }

        var schema = new JsonObject { ["type"] = "object" };
        if (required.Count > 0)
        {
            schema["required"] = new JsonArray([.. required.Select(r => (JsonNode)r)]);
        }

        if (info.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow)
        {
            schema["additionalProperties"] = false;
        }

        schema["properties"] = properties;
        return schema;
    }

    /// <summary>The schema of a value of this type, which refers to that of an object.</summary>
    public static JsonObject OfMember(Type type)
    {
        var value = Nullable.GetUnderlyingType(type) ?? type;
        var info = BatonJson.RequestOptions.GetTypeInfo(value);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => new JsonObject { ["$ref"] = Prefix + value.Name },
            JsonTypeInfoKind.Enumerable => new JsonObject { ["type"] = "array", ["items"] = OfMember(info.ElementType!) },
            JsonTypeInfoKind.Dictionary => new JsonObject { ["type"] = "object", ["additionalProperties"] = OfMember(info.ElementType!) },
            _ when value.IsEnum => new JsonObject
            {
                ["type"] = "string",
                ["enum"] = new JsonArray([.. Enum.GetNames(value).Select(n => (JsonNode)JsonNamingPolicy.CamelCase.ConvertName(n))]),
            },
            _ when value == typeof(bool) => new JsonObject { ["type"] = "boolean" },
            _ when value == typeof(short) => new JsonObject { ["type"] = "integer", ["format"] = "int16" },
            _ when value == typeof(int) => new JsonObject { ["type"] = "integer", ["format"] = "int32" },
            _ when value == typeof(long) => new JsonObject { ["type"] = "integer", ["format"] = "int64" },
            _ when value == typeof(double) => new JsonObject { ["type"] = "number", ["format"] = "double" },
            _ when value == typeof(string) => new JsonObject { ["type"] = "string" },
            _ when value == typeof(DateTimeOffset) => new JsonObject { ["type"] = "string", ["format"] = "date-time" },
            _ when value == typeof(Uri) => new JsonObject { ["type"] = "string", ["format"] = "uri" },
            _ when value == typeof(byte[]) || value == typeof(ReadOnlyMemory<byte>) =>
                new JsonObject { ["type"] = "string", ["contentEncoding"] = "base64" },
            _ when value == typeof(Guid) => new JsonObject { ["type"] = "string", ["format"] = "uuid" },
            _ when value == typeof(TopicFilter) => new JsonObject { ["$ref"] = Prefix + value.Name },
            _ when value == typeof(JsonElement) => [],
            _ => throw new NotSupportedException($"{value} is in the API, and {nameof(TypeSchema)} does not know its kind."),
        };
    }

    // Of a type that is one of several forms: the member that says which, and what it says.
    private static (string Member, string Value)? FormOf(Type type) =>
        type.BaseType is { } parent && parent != typeof(object)
            && BatonJson.RequestOptions.GetTypeInfo(parent).PolymorphismOptions is { } forms
            ? (forms.TypeDiscriminatorPropertyName, (string)forms.DerivedTypes.Single(t => t.DerivedType == type).TypeDiscriminator!)
            : null;
}
