using System.Text.Json;
using System.Text.Json.Nodes;

namespace Baton.Deployment.Requests;

/// <summary>What a request led to, which may be an error or no response at all.</summary>
/// <param name="Request">Its method and address.</param>
/// <param name="Status">The HTTP status; 0 without a response.</param>
/// <param name="Body">The response's body, or why there was no response.</param>
public sealed record Reply(string Request, int Status, string Body)
{
    /// <summary>Whether the status is 2xx.</summary>
    public bool Succeeded => Status is >= 200 and < 300;

    /// <summary>What went wrong; null for a success.</summary>
    public string? Failure => Succeeded ? null : ToString();

    /// <summary>The body as JSON; an empty object if it is something else, such as a proxy's error page.</summary>
    public JsonObject Json => field ??= Parse(Body);

    /// <summary>Whether the body has this text, such as one of Azure's error codes.</summary>
    public bool Mentions(string text) => Body.Contains(text, StringComparison.Ordinal);

    /// <summary>For messages. It omits the body of a success, which may be a secret.</summary>
    public override string ToString() => Status switch
    {
        0 => $"{Request}: {Body}",
        _ when Succeeded => $"{Request} returned {Status}",
        _ => $"{Request} returned {Status} {Body}".TrimEnd(),
    };

    private static JsonObject Parse(string body)
    {
        try
        {
            return JsonNode.Parse(body) as JsonObject ?? [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
