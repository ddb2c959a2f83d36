using System.Text.Json;
using System.Text.Json.Nodes;

namespace Baton.TestLibrary;

/// <summary>
/// A request's body as people get it wrong: one member, however deep, is left out, has another name, is null or of another type.
/// </summary>
internal static class BodyMistakes
{
    private const string NotWhole = "1.5";
    private static readonly string[] Values = ["null", "\"x\"", "7", NotWhole, "true", "[]", "{}"];

    /// <summary>Every such body, and what is no object at all.</summary>
    public static IEnumerable<string> Of(string json)
    {
        foreach (var value in Values.Append("").Append("{"))
        {
            yield return value;
        }

        var kinds = Places(JsonNode.Parse(json)).Select(place => Kind(place.Value)).ToList();
        for (var i = 0; i < kinds.Count; i++)
        {
            yield return With(i, place => place.Remove());
            yield return With(i, place => place.Rename());

            // A number that is not whole is another kind of number.
            foreach (var value in Values.Where(v => v == NotWhole || Kind(JsonNode.Parse(v)) != kinds[i]))
            {
                yield return With(i, place => place.Value = JsonNode.Parse(value));
            }
        }

        string With(int index, Action<Place> mistake)
        {
            var body = JsonNode.Parse(json)!;
            mistake(Places(body).ElementAt(index));
            return body.ToJsonString();
        }
    }

    private static IEnumerable<Place> Places(JsonNode? node) => node switch
    {
        JsonObject members => members.SelectMany(m => Places(m.Value).Prepend(new Place(members, m.Key, 0))),
        JsonArray items => items.SelectMany((item, i) => Places(item).Prepend(new Place(items, null, i))),
        _ => [],
    };

    private static JsonValueKind Kind(JsonNode? node) =>
        node?.GetValueKind() switch { null => JsonValueKind.Null, JsonValueKind.False => JsonValueKind.True, var kind => kind.Value };

    /// <summary>Where a value stands: a member of an object, or an entry of a list, which has no name.</summary>
    private sealed record Place(JsonNode Holder, string? Name, int Index)
    {
        public JsonNode? Value
        {
            get => Name is null ? Holder[Index] : Holder[Name];
            set
            {
                if (Name is null)
                {
                    Holder[Index] = value;
                }
                else
                {
                    Holder[Name] = value;
                }
            }
        }

        public void Remove()
        {
            if (Name is null)
            {
                Holder.AsArray().RemoveAt(Index);
            }
            else
            {
                Holder.AsObject().Remove(Name);
            }
        }

        /// <summary>An entry of a list is there twice instead.</summary>
        public void Rename()
        {
            var value = Value?.DeepClone();
            if (Name is null)
            {
                Holder.AsArray().Add(value);
            }
            else
            {
                Remove();
                Holder[Name + "x"] = value;
            }
        }
    }
}
