using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Schemas;

/// <summary>Decodes the keys or the values of one request.</summary>
internal sealed class PayloadDecoder(SchemaCache schemas, string topic, bool isKey)
{
    /// <summary>Of bytes that are not decoded. The response has all of them in base64.</summary>
    public const int ShownBytes = 16 * 1024;

    /// <summary>Binary data can look like thousands of schema ids.</summary>
    private const int MaxFailedLookups = 16;

    private static readonly RegisteredSchema NotAsked = RegisteredSchema.Failed("too many other lookups of schema ids have failed");

    private readonly string _subject = $"{topic}-{(isKey ? "key" : "value")}";
    private int _failedLookups;

    /// <summary>Null if the key or value has no schema id.</summary>
    public async ValueTask<PayloadText?> DecodeAsync(TopicMessage message, CancellationToken ct)
    {
        var bytes = isKey ? message.Key : message.Value;
        if (bytes is not null && ForeignSchemaId.Of(bytes, message.Headers, isKey) is { } foreign)
        {
            return PayloadText.Of(bytes, ShownBytes) with { SchemaId = foreign.Id, Reason = foreign.Reason };
        }

        if (bytes is null || PayloadText.SchemaIdOf(bytes) is not { } id)
        {
            return null;
        }

        var key = new SchemaKey(id, _subject);
        var schema = schemas.Find(key);
        if (schema is null && _failedLookups < MaxFailedLookups)
        {
            schema = await schemas.LoadAsync(key, ct);
            _failedLookups += schema.Failure is null ? 0 : 1;
        }

        var text = (schema ?? NotAsked).Decode(bytes, ShownBytes);
        return text.Reason is not null && PayloadText.MayBeInt64(bytes) ? null : text;
    }
}
