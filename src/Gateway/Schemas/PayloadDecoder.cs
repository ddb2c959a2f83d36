using Baton.Core.Api;

namespace Baton.Gateway.Schemas;

/// <summary>Decodes the keys or the values of one request.</summary>
internal sealed class PayloadDecoder(SchemaCache schemas)
{
    /// <summary>Of bytes that are not decoded. The response has all of them in base64.</summary>
    public const int ShownBytes = 16 * 1024;

    /// <summary>Binary data can look like thousands of schema ids.</summary>
    private const int MaxFailedLookups = 16;

    private static readonly RegisteredSchema NotAsked = RegisteredSchema.Failed("too many other lookups of schema ids have failed");

    private int _failedLookups;

    /// <summary>Null if the bytes have no schema id.</summary>
    public async ValueTask<PayloadText?> DecodeAsync(byte[]? bytes, CancellationToken ct)
    {
        if (bytes is null || PayloadText.SchemaIdOf(bytes) is not { } id)
        {
            return null;
        }

        var schema = schemas.Find(id);
        if (schema is null && _failedLookups < MaxFailedLookups)
        {
            schema = await schemas.LoadAsync(id, ct);
            _failedLookups += schema.Failure is null ? 0 : 1;
        }

        return (schema ?? NotAsked).Decode(bytes, ShownBytes);
    }
}
