using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Metadata;

/// <summary>The codecs against what releases have stored. It searches the archives' bytes, so no cluster has to start.</summary>
public sealed class ReleasedStateTests
{
    private static readonly string Folder = Path.Combine(DocsPage.Root, "tests", "ReleasedData");

    public static TheoryData<string> Releases => new(
        Directory.GetFiles(Folder, "clusters.tar.gz", SearchOption.AllDirectories)
            .Select(path => Path.GetFileName(Path.GetDirectoryName(path))!));

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Releases))]
    public void The_configs_and_notes_of_a_release_are_encoded_from_their_typed_state_to_the_same_bytes(string release)
    {
        var files = FilesOf(release);
        var objects = files.SelectMany(CommandsIn).SelectMany(ObjectsIn).ToList();
        var states = files.SelectMany(SnapshotsIn).ToList();
        var configs = objects.Select(o => o["config"]).OfType<JsonObject>().Select(SetBy)
            .Concat(states.SelectMany(state => state.Topics.Values).Select(topic => topic.Config))
            .Concat(states.SelectMany(state => state.Restorable.All).Select(topic => topic.Config))
            .ToList();
        var offsets = objects.Where(o => o.ContainsKey("partition") && o.ContainsKey("offset"))
            .Select(o => new GroupOffset((long)o["offset"]!, (string?)o["note"], default))
            .Concat(states.SelectMany(state => state.Groups.Values).SelectMany(g => g.Offsets.Values).SelectMany(topic => topic.Values))
            .Select(OffsetState.Of)
            .ToList();

        Assert.NotEmpty(configs);
        Assert.NotEmpty(offsets);
        Every.Item(configs, stored => Assert.Empty(TopicCodec.Decode(stored).Irregular));
        Every.Item(configs, stored => Assert.Equal(stored.ToDictionary(), TopicCodec.Encode(TopicCodec.Decode(stored)).ToDictionary()));
        Every.Item(offsets, state => Assert.Equal(state, OffsetStateTests.Rebuilt(state)));
    }

    [Fact]
    public void The_search_finds_snapshots_too() => Assert.NotEmpty(FilesOf("bea6c7c").SelectMany(SnapshotsIn));

    private static IReadOnlyDictionary<string, string> SetBy(JsonObject config) =>
        config.Where(c => c.Value is not null).ToDictionary(c => c.Key, c => (string)c.Value!, StringComparer.Ordinal);

    private static List<byte[]> FilesOf(string release)
    {
        var path = Path.Combine(Folder, release, "clusters.tar.gz");
        using var archive = new TarReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        var files = new List<byte[]>();
        while (archive.GetNextEntry() is { } entry)
        {
            using var content = new MemoryStream();
            entry.DataStream?.CopyTo(content);
            files.Add(content.ToArray());
        }

        return files;
    }

    private static IEnumerable<JsonNode> CommandsIn(byte[] file)
    {
        foreach (var start in PositionsOf(file, """{"v":1,"type":"""u8))
        {
            var reader = new Utf8JsonReader(file.AsSpan(start));
            yield return JsonNode.Parse(ref reader)!;
        }
    }

    private static IEnumerable<MetadataState> SnapshotsIn(byte[] file)
    {
        foreach (var start in PositionsOf(file, """{"version":1,"machine":"""u8))
        {
            var reader = new Utf8JsonReader(file.AsSpan(start));
            if ((string?)JsonNode.Parse(ref reader)!["metadata"] is { } encoded)
            {
                var state = MetadataSnapshot.TryDecode(Convert.FromBase64String(encoded), out var problem);
                yield return state ?? throw new InvalidDataException(problem);
            }
        }
    }

    private static List<int> PositionsOf(byte[] file, ReadOnlySpan<byte> text)
    {
        var positions = new List<int>();
        var from = 0;
        while (file.AsSpan(from).IndexOf(text) is >= 0 and var distance)
        {
            positions.Add(from + distance);
            from += distance + text.Length;
        }

        return positions;
    }

    private static IEnumerable<JsonObject> ObjectsIn(JsonNode? node) => node switch
    {
        JsonObject members => members.SelectMany(member => ObjectsIn(member.Value)).Prepend(members),
        JsonArray items => items.SelectMany(ObjectsIn),
        _ => [],
    };
}
