using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal;

public sealed class StoredExtentTests
{
    private const string Shared = """{"term":3,"firstLsn":1,"lastLsn":9,"lengthBytes":70,"sealedAt":"2026-01-02T03:04:05+00:00","""
        + """
          "formatVersion":3,"inheritedTerm":2,"pass":1,"times":{"firstAppendMs":4,"lastAppendMs":5,"maxTimestamp":6,"recordBytes":7}
          """;

    private const string Page = Shared + ""","page":{"name":"a.page","segments":2,"firstEndLsn":4}}""";

    [Theory]
    [InlineData("""{"term":1,"firstLsn":1}""", typeof(WalSegment))]
    [InlineData(Shared + ""","places":"AA==","ranges":"AQ=="}""", typeof(WalSegment))]
    [InlineData(Page, typeof(WalPage))]
    public void Segments_and_pages_keep_their_released_form(string json, Type type)
    {
        var extent = JsonSerializer.Deserialize<WalExtent>(json, BatonJson.Options);

        Assert.IsType(type, extent);
        Assert.Equal(json, JsonSerializer.Serialize(extent, BatonJson.Options));
        Assert.Equal(json, JsonSerializer.Serialize(extent, type, BatonJson.Options));
    }

    [Fact]
    public void A_page_is_not_read_as_a_segment() =>
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<WalSegment>(Page, BatonJson.Options));
}
