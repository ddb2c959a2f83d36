using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Functions.Tests.Http;

/// <summary>
/// The document's schemas. Each is a <see cref="TypeSchema"/> with the descriptions of the type's comment. What a type cannot say is in
/// that comment too, as in <c>&lt;schema name="messages"&gt;minItems: 1&lt;/schema&gt;</c>. Without a name it is for the whole type.
/// </summary>
/// <param name="assemblies">Where a schema's name is looked up, in this order.</param>
/// <param name="comments">Their comments.</param>
internal sealed class ApiSchemas(IReadOnlyList<Assembly> assemblies, DocComments comments)
{
    private readonly SortedDictionary<string, JsonNode?> _schemas = new(StringComparer.Ordinal)
    {
        ["Id"] = ApiDocument.Parse("{type: string, pattern: '^[a-z0-9][a-z0-9._-]{0,62}$'}"),
        ["Channel"] = ApiDocument.Parse("{type: string, pattern: '^(__metadata|[a-z0-9][a-z0-9._-]{0,62})$'}"),
    };

    /// <summary>Every schema that the results of the other methods refer to.</summary>
    public JsonObject All() => new(_schemas);

    /// <summary>The schema of a value of this type.</summary>
    public JsonObject Of(Type type) => AddReferenced(TypeSchema.OfMember(type));

    /// <summary>Adds members, given in YAML's flow style, to a schema.</summary>
    public JsonObject Extend(JsonObject schema, string members)
    {
        Merge(schema, AddReferenced(ApiDocument.Parse($"{{{members}}}")));
        return schema;
    }

    private static void Merge(JsonObject schema, JsonObject members)
    {
        foreach (var (name, value) in members)
        {
            if (schema[name] is JsonObject inner && value is JsonObject innerMembers)
            {
                Merge(inner, innerMembers);
            }
            else
            {
                schema[name] = value!.DeepClone();
            }
        }

        if (members.ContainsKey("$ref"))
        {
            schema.Remove("type");
        }
    }

    private TNode AddReferenced<TNode>(TNode node)
        where TNode : JsonNode?
    {
        if (node is JsonObject reference && (string?)reference["$ref"] is { } target)
        {
            var name = target.Split('/')[^1];
            reference["$ref"] = TypeSchema.Prefix + name;
            Add(name);
        }

        IEnumerable<JsonNode?> children = node switch
        {
            JsonObject members => members.Select(m => m.Value),
            JsonArray items => items,
            _ => [],
        };
        foreach (var child in children)
        {
            AddReferenced(child);
        }

        return node;
    }

    private void Add(string name)
    {
        if (_schemas.TryAdd(name, null))
        {
            var named = assemblies.SelectMany(a => a.GetTypes()).Where(t => t.Name == name && !t.IsNested);
            _schemas[name] = Describe(named.FirstOrDefault() ?? throw new InvalidDataException($"No type has the name {name}."));
        }
    }

    private JsonObject Describe(Type type)
    {
        var info = BatonJson.RequestOptions.GetTypeInfo(type);
        var schema = info.Kind == JsonTypeInfoKind.Object ? AddReferenced(TypeSchema.Of(type)) : [];
        schema.InsertText(0, "description", comments.SummaryOf(type));
        foreach (var property in info.Properties)
        {
            if (schema["properties"]?[property.Name] is JsonObject member && property.AttributeProvider is MemberInfo declared)
            {
                member.AddText("description", comments.SummaryOf(declared));
            }
        }

        foreach (var extension in comments.Of(type).Elements("schema"))
        {
            var name = (string?)extension.Attribute("name");
            var target = name is null ? schema : schema["properties"]![name] ?? throw new InvalidDataException($"{type} has no {name}.");
            Extend(target.AsObject(), DocComments.TextOf(extension)!);
        }

        if (type == typeof(Problem))
        {
            Extend(schema["properties"]!["code"]!.AsObject(), $"enum: [{string.Join(", ", Enum.GetNames<ApiErrorCode>())}]");
        }

        return schema;
    }
}
