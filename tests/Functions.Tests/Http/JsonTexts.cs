using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Http;

/// <summary>Gives a JSON object a text, unless that is null.</summary>
internal static class JsonTexts
{
    public static void AddText(this JsonObject target, string name, string? text) => target.InsertText(target.Count, name, text);

    public static void InsertText(this JsonObject target, int index, string name, string? text)
    {
        if (text is not null)
        {
            target.Insert(index, name, text);
        }
    }
}
