using System.IO.Compression;
using System.Text.Json;
using Baton.Core.Repair;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Repair;

/// <summary>An operation's progress, and the key under which it is stored.</summary>
internal sealed record StoredRepair(RepairProgress Progress, string Key);

/// <summary>
/// Keeps a <see cref="RepairProgress"/> in its operation's notes. The reports of thousands of channels exceed a row, so each version has
/// pages under a new key, and one conditional write then names that key. Older pages expire with the operation.
/// </summary>
internal sealed class RepairStore(OperationStore operations, IdSource ids)
{
    private const string HeadNote = "progress";
    private const int PageBytes = 512 * 1024;

    /// <summary>Null before the operation's first activity.</summary>
    public async Task<StoredRepair?> ReadAsync(string id, CancellationToken ct) =>
        await operations.ReadNoteAsync<Head>(id, HeadNote, ct) is { } head ? await ReadAsync(id, head, ct) : null;

    /// <summary>Replaces what was <paramref name="read"/>, unless another attempt has done so. Returns what is stored afterwards.</summary>
    public async Task<StoredRepair> ReplaceAsync(string id, StoredRepair? read, RepairProgress next, CancellationToken ct)
    {
        var pages = Compress(next).Chunk(PageBytes).ToList();
        var head = new Head(ids.NewGuid().ToString("N"), pages.Count);
        await Task.WhenAll(pages.Select((page, index) => operations.KeepNoteAsync(id, head.NoteOf(index), page, ct)));
        var stored = await operations.ChangeNoteAsync<Head>(id, HeadNote, last => last is null || last.Key == read?.Key ? head : last, ct);
        return stored == head ? new StoredRepair(next, head.Key) : await ReadAsync(id, stored, ct);
    }

    private static byte[] Compress(RepairProgress progress)
    {
        using var bytes = new MemoryStream();
        using (var zip = new GZipStream(bytes, CompressionLevel.Fastest))
        {
            JsonSerializer.Serialize(zip, progress, BatonJson.Options);
        }

        return bytes.ToArray();
    }

    private static RepairProgress Decompress(byte[] bytes)
    {
        using var zip = new GZipStream(new MemoryStream(bytes), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<RepairProgress>(zip, BatonJson.Options)!;
    }

    private async Task<StoredRepair> ReadAsync(string id, Head head, CancellationToken ct)
    {
        var pages = await Task.WhenAll(Enumerable.Range(0, head.Pages).Select(async index =>
            await operations.ReadNoteAsync<byte[]>(id, head.NoteOf(index), ct)
            ?? throw new InvalidDataException($"Operation {id} lacks its note {head.NoteOf(index)}.")));
        return new StoredRepair(Decompress([.. pages.SelectMany(page => page)]), head.Key);
    }

    private sealed record Head(string Key, int Pages)
    {
        public string NoteOf(int page) => FormattableString.Invariant($"{HeadNote}-{Key}-{page}");
    }
}
