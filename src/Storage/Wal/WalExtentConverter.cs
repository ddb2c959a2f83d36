using System.Text.Json;
using System.Text.Json.Serialization;

namespace Baton.Storage.Wal;

/// <summary>Segments and pages share one stored form, in which only a page has the field <c>page</c>.</summary>
internal sealed class WalExtentConverter<T> : JsonConverter<T>
    where T : WalExtent
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize<StoredExtent>(ref reader, options)!.ToExtent() as T
        ?? throw new JsonException($"The entry is not a {typeof(T).Name}.");

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, StoredExtent.Of(value), options);
}

/// <summary>The stored form of a <see cref="WalExtent"/>.</summary>
internal sealed record StoredExtent(
    long Term,
    long FirstLsn,
    long? LastLsn,
    long? LengthBytes,
    DateTimeOffset? SealedAt,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] ushort FormatVersion,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long InheritedTerm,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Pass,
    WalTimes? Times,
    string? Places,
    string? Ranges,
    WalPageBlob? Page)
{
    public static StoredExtent Of(WalExtent e) => new(
        e.Term, e.FirstLsn, e.LastLsn, e.LengthBytes, e.SealedAt, e.FormatVersion, e.InheritedTerm, e.Pass, e.Times,
        (e as WalSegment)?.Places, (e as WalSegment)?.Ranges, (e as WalPage)?.Blob);

    public WalExtent ToExtent()
    {
        WalExtent extent = Page is null
            ? new WalSegment(Term, FirstLsn, LastLsn, LengthBytes) { Places = Places, Ranges = Ranges }
            : new WalPage(Term, FirstLsn, LastLsn, LengthBytes, Page);
        return extent with
        {
            SealedAt = SealedAt,
            FormatVersion = FormatVersion,
            InheritedTerm = InheritedTerm,
            Pass = Pass,
            Times = Times,
        };
    }
}
